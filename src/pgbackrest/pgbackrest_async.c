/*
 * pgbackrest_async.c - removes pgBackRest's archive-async option from an
 * archive_command.
 */
#include "pgbackrest/pgbackrest_async.h"

#include <string.h>

#define BLANKS	  " \t"
#define WORD_ENDS BLANKS ";&|<>)'\""

/*
 * Returns the end of an option value in a shell command.  A quote at the start
 * belongs to the value; a later quote closes a string around the command.
 */
static char *
end_of_value(char *at)
{
	if ((*at == '\'' || *at == '"') && strchr(at + 1, *at) != NULL)
		at = strchr(at + 1, *at) + 1;
	for (; strchr(WORD_ENDS, *at) == NULL; at++)
		if (*at == '\\' && at[1] != '\0')
			at++;
	return at;
}

static void
remove_option(char *command, const char *option, bool needs_value)
{
	char *at = command, *end;

	while ((at = strstr(at, option)) != NULL) {
		end = at + strlen(option);
		if (at == command || strchr(BLANKS "'\"", at[-1]) == NULL ||
		    strchr("=" WORD_ENDS, *end) == NULL) {
			at = end;
			continue;
		}
		if (strchr(BLANKS, at[-1]) == NULL)
			end = end_of_value(--at);
		else if (*end == '=')
			end = end_of_value(end + 1);
		else if (needs_value)
			end = end_of_value(end + strspn(end, BLANKS));
		if (end == at)
			return;
		memmove(at, end, strlen(end) + 1);
	}
}

void
pgbackrest_remove_async(char *command)
{
	static const char assignment[] = PGBACKREST_ASYNC_VARIABLE "=";
	char *at = command;

	while ((at = strstr(at, assignment)) != NULL) {
		at += strlen(assignment);
		at += strspn(at, "'\"");
		if (*at == 'y')
			*at = 'n';
	}
	if (strstr(command, "archive-push") == NULL)
		return;
	remove_option(command, "--archive-async", false);
	remove_option(command, "--spool-path", true);
}
