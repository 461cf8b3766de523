/*
 * finding_table.c - the table of findings.
 */
#include "checks/finding_table.h"

#include <string.h>

#define CHECK_ROW(symbol, code, judge, severity, remedy, text)                 \
	{ code, JUDGE_##judge, SEVERITY_##severity, remedy, text },
#define FINDING_ROW(code, severity, remedy, text)                              \
	{ #code, JUDGE_REPORT, SEVERITY_##severity, remedy, text },

const struct finding_row finding_rows[] = { CHECK_LIST(CHECK_ROW)
	    FINDING_LIST(FINDING_ROW) };

unsigned
finding_find(const char *code)
{
	unsigned id = 0;

	while (id < FINDING_COUNT && strcmp(finding_rows[id].code, code) != 0)
		id++;
	return id;
}

const char *
severity_name(enum severity severity)
{
	static const char *const names[] = { "notice", "warning", "degraded",
		"critical" };

	return names[severity];
}
