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
#include <unistd.h>

#include "archive_program.h"
#include "core/archive_command.h"
#include "pgbackrest/pgbackrest_async.h"

#define LOG_MAX 65536 /* how many bytes are read from the end of a log */

static void
unset_variables(void)
{
	char name[128];
	size_t i = 0;

	while (environ[i] != NULL)
		if (strncmp(environ[i], "PGBACKREST_", strlen("PGBACKREST_")) !=
			0 ||
		    sscanf(environ[i], "%127[^=]", name) != 1 ||
		    getenv(name) == NULL || unsetenv(name) != 0)
			i++;
}

void
pgbackrest_prepare(char *command)
{
	/*
	 * An adopted server may have PGBACKREST_* environment variables that
	 * point to another repository.
	 */
	if (strstr(command, "$" REPOSITORY_VARIABLE) != NULL)
		unset_variables();
	(void)setenv(PGBACKREST_ASYNC_VARIABLE, "n", 1);
	pgbackrest_remove_async(command);
}

void
pgbackrest_read_log(int fd, struct pgbackrest_messages *messages)
{
	static char log[LOG_MAX + 1];
	const off_t size = lseek(fd, 0, SEEK_END);
	const ssize_t got = pread(fd, log, LOG_MAX,
	    size > LOG_MAX ? size - LOG_MAX : 0);
	char text[PGBACKREST_WARNING_MAX];
	const char *at = log;

	log[got > 0 ? got : 0] = '\0';
	messages->has_error = strstr(log, "ERROR: [") != NULL;
	while (!messages->dropped && pgbackrest_next_warning(&at, text))
		if (!pgbackrest_is_harmless(text)) {
			snprintf(messages->warning, sizeof(messages->warning),
			    "%s", text);
			messages->dropped = strstr(text, "dropped WAL file") !=
			    NULL;
		}
}
