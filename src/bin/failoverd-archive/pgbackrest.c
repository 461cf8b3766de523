/*
 * pgbackrest.c - special handling for an archive_command that runs pgBackRest.
 *
 * With archive-async, pgBackRest pushes every file that has a .ready file, from
 * a background process.  That bypasses the lease check, and fails for an
 * overdue file, which has no .ready file.  archive-async is therefore turned
 * off.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "archive_program.h"
#include "core/archive_command.h"
#include "lib/child_process.h"
#include "pgbackrest/pgbackrest_async.h"

void
pgbackrest_prepare(char *command)
{
	/*
	 * An adopted server may have PGBACKREST_* environment variables that
	 * point to another repository.
	 */
	if (strstr(command, "$" REPOSITORY_VARIABLE) != NULL)
		child_unset_variables("PGBACKREST_*");
	(void)setenv(PGBACKREST_ASYNC_VARIABLE, "n", 1);
	pgbackrest_remove_async(command);
}

void
pgbackrest_read_log(const char *log, struct pgbackrest_messages *messages)
{
	char text[PGBACKREST_WARNING_MAX];

	while (!messages->dropped && pgbackrest_next_warning(&log, text))
		if (!pgbackrest_is_harmless(text)) {
			snprintf(messages->warning, sizeof(messages->warning),
			    "%s", text);
			messages->dropped = strstr(text, "dropped WAL file") !=
			    NULL;
		}
}
