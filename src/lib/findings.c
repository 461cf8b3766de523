/*
 * findings.c - counts and formats the results of preliminary checks.
 */
#include "lib/findings.h"

#include <stdio.h>
#include <string.h>

#include "core/shorten.h"

#define OVERFLOW_LINE                                                          \
	"warn: further findings are omitted because the "                      \
	"output is too long\n"

void
finding_put(struct findings *findings, struct finding finding)
{
	char text[ERRMSG_MAX], line[ERRMSG_MAX + FINDING_HINT_MAX + 16] = "";
	const char *level = finding.level, *hint = finding.hint;
	size_t len;

	shorten_copy(text, sizeof(text), finding.text);
	finding.text = text;
	finding.line = line;
	findings->warned += strcmp(level, "warn") == 0;
	if (strcmp(level, "pass") != 0)
		snprintf(line, sizeof(line), "%.4s: %s%s%.*s\n", level, text,
		    hint != NULL ? ". " : "", FINDING_HINT_MAX,
		    hint != NULL ? hint : "");
	if (strcmp(level, "fail") == 0 && findings->failed++ == 0) {
		snprintf(findings->first, sizeof(findings->first), "%s", text);
		snprintf(findings->hint, sizeof(findings->hint), "%s",
		    hint != NULL ? hint : "");
	}
	len = strlen(line);
	if (findings->len + len + sizeof(OVERFLOW_LINE) <=
	    sizeof(findings->text)) {
		memcpy(findings->text + findings->len, line, len + 1);
		findings->len += len;
	} else if (findings->len + sizeof(OVERFLOW_LINE) <=
		sizeof(findings->text) &&
	    strstr(findings->text, OVERFLOW_LINE) == NULL) {
		memcpy(findings->text + findings->len, OVERFLOW_LINE,
		    sizeof(OVERFLOW_LINE));
		findings->len += strlen(OVERFLOW_LINE);
	}
	if (findings->tell != NULL)
		findings->tell(&finding);
}

void
finding_add(struct findings *findings, const char *level, const char *hint,
    const char *format, ...)
{
	char text[ERRMSG_MAX];

	SHORTEN_ARGUMENTS(text, sizeof(text), format);
	finding_put(findings,
	    (struct finding){ .level = level, .text = text, .hint = hint });
}
