/*
 * program.c - runs child programs, and collects pgBackRest's warnings.
 *
 * Unlike the children of child.h, these stay in the parent's process group, so
 * that they are killed with it.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "backup_run.h"
#include "core/backup_outcome.h"
#include "core/shorten.h"
#include "pgbackrest/pgbackrest_log.h"

/* Calls warnings_add() for each warning in the log, except harmless ones. */
static void
warnings_collect(struct backup_run *run, const char *log)
{
	char text[PGBACKREST_WARNING_MAX];

	while (pgbackrest_next_warning(&log, text))
		if (!pgbackrest_is_harmless(text))
			warnings_add(run, text);
}

/*
 * Newer versions of pgBackRest log to stdout until they have read their
 * options.  This removes those messages from the output and collects their
 * warnings.
 */
static void
take_early_warnings(struct backup_run *run, char *printed)
{
	const size_t len = pgbackrest_log_length(printed);
	const char first = printed[len];

	printed[len] = '\0';
	warnings_collect(run, printed);
	printed[len] = first;
	memmove(printed, printed + len, strlen(printed + len) + 1);
}

int
program_run(struct backup_run *run, const char *const *argv, char **output)
{
	char *printed[2];
	const int status = child_capture(argv, printed, run->errmsg);

	if (status >= 0) {
		take_early_warnings(run, printed[0]);
		warnings_collect(run, printed[1]);
	}
	free(printed[1]);
	if (output != NULL)
		*output = printed[0];
	else
		free(printed[0]);
	return status > CHILD_SIGNAL_STATUS ? -1 : status;
}

/* ---- warnings of pgBackRest ---- */

void
warnings_add(struct backup_run *run, const char *text)
{
	static const char more[] = "further warnings were omitted\n";
	const size_t len = strlen(run->warnings);
	const size_t room = sizeof(run->warnings) - len;

	if (strstr(run->warnings, text) != NULL)
		return;
	/* The agent copies this program's stderr to its log. */
	fprintf(stderr, OUTCOME_WARNING "%s\n", text);
	if (strstr(run->warnings, more) != NULL)
		return;
	if (strlen(text) + 1 + sizeof(more) <= room)
		snprintf(run->warnings + len, room, "%s\n", text);
	else
		snprintf(run->warnings + len, room, "%s", more);
}

json_t *
warnings_json(const struct backup_run *run)
{
	char text[PGBACKREST_WARNING_MAX];
	json_t *list = json_array();
	const char *at, *end;

	for (at = run->warnings; (end = strchr(at, '\n')) != NULL;
	     at = end + 1) {
		snprintf(text, sizeof(text), "%.*s", (int)(end - at), at);
		json_array_append_new(list, control_text(text));
	}
	return list;
}

const char *
warnings_summary(const struct backup_run *run, char text[ERRMSG_MAX])
{
	const size_t len = strcspn(run->warnings, "\n");
	const char *hint = memmem(run->warnings, len,
	    " HINT: ", strlen(" HINT: "));
	const bool more = len > 0 && run->warnings[len + 1] != '\0';

	text[0] = '\0';
	if (len > 0)
		shorten_format(text, ERRMSG_MAX, OUTCOME_WARNING "%.*s%s%s",
		    hint != NULL ? (int)(hint - run->warnings) : (int)len,
		    run->warnings,
		    more ? "; more warnings are in the log of " : "",
		    more ? run->conf.node : "");
	return text;
}
