/*
 * backuplog_fuzz.c - pgBackRest's log, and a command line that runs it.
 *
 * A warning must be one line, and a command must never grow.
 */
/* NOLINTBEGIN(bugprone-suspicious-include) */
#include "../../src/backup/pgbackrest/pgbackrest_async.c"
#include "../../src/backup/pgbackrest/pgbackrest_log.c"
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
	pgbackrest_remove_async(text);
	assert(strlen(text) <= size);
	free(text);
	return 0;
}
