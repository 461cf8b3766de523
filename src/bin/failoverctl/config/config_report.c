/*
 * config_report.c - describes configuration changes, both for the user and for
 * the cluster's event log.
 */
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "config_change.h"
#include "core/shorten.h"
#include "core/texts.h"
#include "lib/json_text.h"
#include "lib/path.h"

#define LINE_SIZE  4096
#define NAMES_SIZE (MEMBERS_MAX * (NAME_MAX_LEN + 2) + 1)
/* maximum number of changes per command that the agents log */
#define LOGGED_MAX 1000

static const char *
value_text(const char *text)
{
	return text == NULL ? "unset" : text[0] == '\0' ? "''" : text;
}

/*
 * Formats one change, as in "work_mem on n3: 4MB -> 1GB" or "pg_hba.conf: +
 * host ...".
 */
static void
describe(const struct config_difference *row, char *text, size_t size)
{
	const char *on = row->node[0] != '\0' ? " on " : "";
	const char *subject = PATH_FORMAT("%s%s%s", row->name, on, row->node);

	if (strcmp(row->kind, "rule") != 0)
		shorten_format(text, size, "%s: %s -> %s", subject,
		    value_text(row->from), value_text(row->to));
	else if (row->to != NULL)
		shorten_format(text, size, "%s: + %s", subject, row->to);
	else if (row->from != NULL)
		shorten_format(text, size, "%s: - %s", subject, row->from);
	else
		shorten_format(text, size, "%s: %s", subject, row->text);
}

static const char *
user_name(char *text, size_t size)
{
	const struct passwd *self = getpwuid(getuid());
	const char *behind = getenv("SUDO_USER");

	shorten_format(text, size, "%s%s%s", behind != NULL ? behind : "",
	    behind != NULL ? " as " : "",
	    self != NULL ? self->pw_name : "an unnamed user");
	return text;
}

json_t *
config_record_changes(struct config_change *change)
{
	char user[64], what[ERRMSG_MAX], text[ERRMSG_MAX];
	json_t *lines = json_array(), *events = json_array(), *one;
	size_t i, count = 0;

	user_name(user, sizeof(user));
	json_array_foreach(change->changes, i, one) {
		const struct config_difference row =
		    config_difference_read(one);

		if (row.kind[0] == '\0' || ++count > LOGGED_MAX)
			continue;
		describe(&row, what, sizeof(what));
		shorten_format(text, sizeof(text), "%s changed %s", user, what);
		json_array_append_new(lines, control_text(text));
		if (count <= CONFIGURATION_EVENTS_MAX)
			json_array_append_new(events, control_text(text));
	}
	if (count > CONFIGURATION_EVENTS_MAX) {
		shorten_format(text, sizeof(text),
		    "%s made %zu more changes to the configuration; see the "
		    "log of a data node's agent",
		    user, count - CONFIGURATION_EVENTS_MAX + 1);
		json_array_set_new(events, CONFIGURATION_EVENTS_MAX - 1,
		    control_text(text));
	}
	json_object_set_new(change->next, "changes", lines);
	return events;
}

/*
 * Formats a list of node names such as "n1, n2", in the cluster's member order.
 */
static const char *
join_nodes(const struct config_change *change, const json_t *nodes,
    char text[NAMES_SIZE])
{
	const json_t *node;
	size_t i;

	text[0] = '\0';
	for (const struct config_member *member = change->members;
	     member->name != NULL; member++)
		json_array_foreach(nodes, i, node)
			if (strcmp(json_string_value(node), member->name) == 0)
				text_join(text, NAMES_SIZE, ", ", "%s",
				    member->name);
	return text;
}

static void
print_change(const struct config_change *change, const json_t *one, bool done,
    FILE *out)
{
	const struct config_difference row = config_difference_read(one);
	char what[ERRMSG_MAX], names[NAMES_SIZE], line[LINE_SIZE];

	describe(&row, what, sizeof(what));
	join_nodes(change, row.in_force, names);
	if (!done && row.is_postmaster)
		shorten_format(line, sizeof(line), "%s, needs a restart", what);
	else if (row.needs_restart)
		shorten_format(line, sizeof(line),
		    "%s, needs a restart. Run: failoverctl%s restart --rolling "
		    "--pending",
		    what, change->cli->paste);
	else
		shorten_format(line, sizeof(line), "%s%s%s", what,
		    names[0] != '\0' ? ", in effect on " : "", names);
	cli_say(out, line);
}

void
config_print_changes(const struct config_change *change, const json_t *in_force,
    FILE *out)
{
	char names[NAMES_SIZE];
	bool has_rules = false;
	const json_t *one;
	size_t i;

	json_array_foreach(change->changes, i, one) {
		print_change(change, one, in_force != NULL, out);
		has_rules |= strcmp(config_difference_read(one).kind, "rule") ==
		    0;
	}
	if (has_rules && json_array_size(in_force) > 0)
		fprintf(out, "In effect on %s.\n",
		    join_nodes(change, in_force, names));
	json_array_foreach(change->notes, i, one)
		cli_say(out, json_string_value(one));
}

void
config_report(const struct config_change *change, json_t *in_force)
{
	const bool changed = json_array_size(change->changes) > 0;
	json_t *result;

	if (change->cli->json) {
		result = json_pack("{s:i,s:s,s:n,s:{s:O,s:O,s:O*,s:O*}}",
		    "exit", change->answer.exit, "text",
		    !changed		 ? "no change" :
			in_force != NULL ? "changed" :
					   "",
		    "hint", "data", "changes", change->changes, "notes",
		    change->notes, "in_force", in_force, "proposals",
		    change->proposals);
		cli_print_json(result);
		json_decref(result);
		return;
	}
	config_print_changes(change, in_force, stdout);
	if (!changed && change->answer.exit == 0)
		puts("no change");
	else if (in_force == NULL)
		puts("This was a dry run, so nothing was changed.");
}
