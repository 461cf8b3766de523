/*
 * warnings.c - collects the warnings that pgBackRest logs during a run.
 */
#include <stdio.h>
#include <string.h>

#include "backup/pgbackrest_log.h"
#include "backup_run.h"
#include "core/backup_outcome.h"
#include "core/shorten.h"

void
warnings_add(struct run *run, const char *text)
{
	static const char more[] = "there are more warnings than are kept\n";
	const size_t len = strlen(run->warnings);
	const size_t room = sizeof(run->warnings) - len;

	if (strstr(run->warnings, text) != NULL)
		return;
	/* The agent logs our stderr. */
	fprintf(stderr, OUTCOME_WARNING "%s\n", text);
	if (strstr(run->warnings, more) != NULL)
		return;
	if (strlen(text) + 1 + sizeof(more) <= room)
		snprintf(run->warnings + len, room, "%s\n", text);
	else
		snprintf(run->warnings + len, room, "%s", more);
}

void
warnings_collect(struct run *run, const char *log)
{
	char text[PGBACKREST_WARNING_MAX];

	while (pgbackrest_next_warning(&log, text))
		if (!pgbackrest_is_harmless(text))
			warnings_add(run, text);
}

json_t *
warnings_json(const struct run *run)
{
	char text[PGBACKREST_WARNING_MAX];
	json_t *list = json_array();
	const char *at, *end;

	for (at = run->warnings; (end = strchr(at, '\n')) != NULL; at = end + 1) {
		snprintf(text, sizeof(text), "%.*s", (int)(end - at), at);
		json_array_append_new(list, control_text(text));
	}
	return list;
}

const char *
warnings_summary(const struct run *run, char text[ERRMSG_MAX])
{
	const size_t len = strcspn(run->warnings, "\n");
	const char *hint = memmem(run->warnings, len, " HINT: ", strlen(" HINT: "));
	const bool more = len > 0 && run->warnings[len + 1] != '\0';

	text[0] = '\0';
	if (len > 0)
		shorten_format(text, ERRMSG_MAX, OUTCOME_WARNING "%.*s%s%s",
		    hint != NULL ? (int)(hint - run->warnings) : (int)len,
		    run->warnings, more ? "; there is more in the log of " : "",
		    more ? run->conf.node : "");
	return text;
}
