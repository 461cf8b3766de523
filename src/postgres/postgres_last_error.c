/*
 * postgres_last_error.c - finds the error with which PostgreSQL exited in its
 * log.
 *
 * This file only parses text.  Messages may be in any language and are passed
 * on unchanged; errors are classified by their SQLSTATE.
 */
#include "postgres_last_error.h"

#include <stdio.h>
#include <string.h>

#include "core/shorten.h"
#include "core/texts.h"
#include "lib/path.h"
#include "lib/reason.h"

void
postgres_find_last_error(const char *log, struct postgres_last_error *words)
{
	struct reason reason = { 0 };
	const char *from;

	memset(words, 0, sizeof(*words));
	reason_add(&reason, log);
	if (reason.rank < REASON_FATAL)
		return;
	memcpy(words->code, reason.code, sizeof(words->code));
	shorten_copy(words->text, sizeof(words->text), reason.text);
	from = strchr(reason.text, '"');
	if (from != NULL && strchr(from + 1, '"') != NULL)
		snprintf(words->path, sizeof(words->path), "%.*s",
		    (int)strcspn(from + 1, "\""), from + 1);
}

/*
 * Returns true if the missing file is outside the data directory.  A missing
 * data file is not the host's fault.
 */
static bool
is_elsewhere(const struct postgres_last_error *words, const char *data_dir)
{
	return text_starts(words->text, "could not access file ") ||
	    (words->path[0] == '/' && !path_is_below(words->path, data_dir));
}

bool
postgres_is_host_error(const struct postgres_last_error *words,
    const char *data_dir)
{
	/*
	 * These SQLSTATEs mean insufficient resources, a missing permission, an
	 * I/O error, a killed process, and errors in a configuration file or
	 * parameter.
	 */
	static const char *const classes[] = { "53", "42501", "58030", "57P",
		"F0", "22023", "42704" };

	if (text_starts_with_any(words->code, classes, COUNT_OF(classes)))
		return true;
	if (strncmp(words->code, "58P0", 4) == 0)
		return is_elsewhere(words, data_dir);
	/*
	 * These messages concern pg_hba.conf, a library, or an extension that
	 * is needed to replay the WAL.
	 */
	return words->code[0] != '\0' &&
	    (text_starts(words->text, "could not load ") ||
		text_starts(words->text, "resource manager with ID "));
}
