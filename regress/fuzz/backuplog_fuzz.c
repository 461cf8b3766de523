/*
 * backuplog_fuzz.c - fuzzes the code that reads a program's log and the code
 * that removes the async option from a pgBackRest command line.
 *
 * A warning or reason taken from the log must be a single line, and the command line
 * must never get longer.
 */
/* NOLINTBEGIN(bugprone-suspicious-include) */
#include "../../src/lib/reason.c"
#include "../../src/pgbackrest/pgbackrest_async.c"
#include "../../src/pgbackrest/pgbackrest_log.c"
/* NOLINTEND(bugprone-suspicious-include) */

#include <stdlib.h>

#include "fuzz.h"

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char *text = malloc(size + 1), warning[PGBACKREST_WARNING_MAX];
	const char *at = text;

	if (text == NULL)
		return 0;
	memcpy(text, data, size);
	text[size] = '\0';
	assert(pgbackrest_log_length(text) <= strlen(text));
	while (pgbackrest_next_warning(&at, warning))
		assert(strchr(warning, '\n') == NULL);
	reason_find(text, warning, sizeof(warning));
	assert(strchr(warning, '\n') == NULL);
	pgbackrest_remove_async(text);
	assert(strlen(text) <= size);
	free(text);
	return 0;
}
