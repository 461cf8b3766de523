/*
 * pgbackrest_log.c - extracts the warnings from pgBackRest's log output.
 *
 * Old pgBackRest versions start a warning on stderr with "WARN: ".  Otherwise a
 * warning starts with "P00 WARN: ", possibly after a timestamp.  Continuation
 * lines are indented.
 */
#include "pgbackrest/pgbackrest_log.h"

#include <string.h>

#include "core/texts.h"

#define LEVEL "WARN: "

static const char *
end_of_message(const char *at)
{
	do {
		at += strcspn(at, "\n");
		at += *at == '\n';
	} while (*at == ' ');
	return at;
}

static void
join_lines(const char *at, const char *end, char text[PGBACKREST_WARNING_MAX])
{
	size_t len = 0;

	for (; at < end && len + sizeof("...") < PGBACKREST_WARNING_MAX; at++)
		if ((unsigned char)*at > ' ')
			text[len++] = *at;
		else if (len > 0 && at + 1 < end && (unsigned char)at[1] > ' ')
			text[len++] = ' ';
	text[len] = '\0';
	if (at < end)
		memcpy(text + len, "...", sizeof("..."));
}

/*
 * Returns the text of the log message that starts at line, or NULL if the
 * message is not a warning.
 */
static const char *
warning_at(const char *line)
{
	line += strspn(line, "0123456789-:. P");
	return text_starts(line, LEVEL) ? line + strlen(LEVEL) : NULL;
}

bool
pgbackrest_next_warning(const char **log, char text[PGBACKREST_WARNING_MAX])
{
	while (**log != '\0') {
		const char *warning = warning_at(*log);

		*log = end_of_message(*log);
		if (warning != NULL) {
			join_lines(warning, *log, text);
			return true;
		}
	}
	return false;
}

size_t
pgbackrest_log_length(const char *output)
{
	const char *at = output;

	while (warning_at(at) != NULL)
		at = end_of_message(at);
	return (size_t)(at - output);
}

bool
pgbackrest_is_harmless(const char *warning)
{
	/*
	 * These warnings only mean that the backup copies or compares more
	 * files than requested.
	 */
	static const char *const harmless[] = { "no prior backup exists",
		"enabling delta checksum",
		/*
		 * The previous backup was interrupted, which was already
		 * reported.
		 */
		"resumable backup", "cannot be resumed",
		/*
		 * A WAL file is pushed twice during a test, and after a
		 * failover.
		 */
		"archive with the same checksum",
		/* Sockets in the data directory hold no data. */
		"exclude special file",
		/*
		 * failoverd restores all files of a copy into one directory on
		 * purpose.
		 */
		"at the same location", "in backup manifest mapped to",
		"postgresql.auto.conf does not exist" };
	size_t i;

	for (i = 0; i < sizeof(harmless) / sizeof(harmless[0]); i++)
		if (strstr(warning, harmless[i]) != NULL)
			return true;
	return false;
}
