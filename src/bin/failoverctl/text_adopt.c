/*
 * text_adopt.c - prints the preview that "failoverctl adopt" shows before it
 * changes anything.
 */
#include "text_adopt.h"

#include <string.h>

#include "core/limits.h"
#include "core/texts.h"
#include "lib/json_text.h"
#include "takeover/manager_account.h"

#define LINE_SIZE 2048

const char *
text_adopt_unpaused(json_t *previews)
{
	const char *node;
	json_t *preview;

	json_object_foreach(previews, node, preview)
		if (strcmp(json_text(preview, "manager"), "Patroni") == 0 &&
		    !json_flag(preview, "paused"))
			return node;
	return NULL;
}

bool
text_adopt_running(json_t *previews, char *text, size_t size)
{
	const json_t *first = NULL;
	const char *node;
	json_t *preview;

	json_object_foreach(previews, node, preview) {
		if (!json_flag(preview, "runs"))
			continue;
		if (first == NULL) {
			first = preview;
			snprintf(text, size, "%s to stop on",
			    json_text(preview, "manager"));
		}
		text_append(text, size, "%s%s", first == preview ? " " : ", ",
		    node);
	}
	if (first == NULL)
		return false;
	text_append(text, size, "%s%s",
	    strncmp(json_text(first, "end"), "systemctl", 9) == 0 ?
		"; to stop it, run as root on each node listed: " :
		"; to stop it: ",
	    json_text(first, "end"));
	text_clean(text);
	return true;
}

static void
print_line(FILE *out, const char *indent, char *line)
{
	text_clean(line);
	fprintf(out, "%s%s\n", indent, line);
}

/*
 * Appends words to a comma-separated line.  Unless prefix is empty, each word
 * is preceded by prefix and a space.
 */
static void
join(char *line, const char *prefix, const json_t *words)
{
	for (size_t i = 0; i < json_array_size(words); i++)
		text_join(line, LINE_SIZE, ", ", "%s%s%s", prefix,
		    prefix[0] != '\0' ? " " : "",
		    json_is_string(json_array_get(words, i)) ?
			json_string_value(json_array_get(words, i)) :
			"?");
}

static void
print_list(FILE *out, const char *title, const json_t *words)
{
	char line[LINE_SIZE] = "";

	join(line, "", words);
	if (line[0] != '\0')
		print_line(out, title, line);
}

static void
print_lines(FILE *out, const char *title, const char *text)
{
	char line[LINE_SIZE];
	size_t len;

	for (; *text != '\0'; text += len + (text[len] == '\n')) {
		len = strcspn(text, "\n");
		snprintf(line, sizeof(line), "%.*s", (int)len, text);
		print_line(out, title, line);
	}
}

/*
 * Prints how the previous manager's configuration on one node will be
 * translated.  For a node other than the one being adopted (own), prints only
 * the additional keys that will not be kept.
 */
static void
print_account(FILE *out, const char *node, const json_t *preview,
    const json_t *own)
{
	const json_t *account = json_object_get(preview, "configuration");
	const char *source = json_text(preview, "configuration_source");
	char title[LINE_SIZE];
	json_t *entry, *lines, *line;
	size_t i, j;

	snprintf(title, sizeof(title), "%sconfiguration of %s on %s%s%s:",
	    preview == own ? "" : "also in the ", json_text(preview, "manager"),
	    node, source[0] != '\0' ? ", from " : "", source);
	json_array_foreach(account, i, entry) {
		if (preview != own &&
		    (strcmp(json_text(entry, "fate"), "not kept") != 0 ||
			json_contains(json_object_get(own, "configuration"),
			    entry)))
			continue;
		if (title[0] != '\0')
			print_line(out, "  ", title);
		title[0] = '\0';
		lines = manager_account_lines(entry);
		json_array_foreach(lines, j, line)
			fprintf(out, "    %s\n", json_string_value(line));
		json_decref(lines);
	}
}

static void
print_head(FILE *out, const char *node, json_t *previews)
{
	const json_t *own = json_object_get(previews, node);
	char line[LINE_SIZE], running[ERRMSG_MAX];

	snprintf(line, sizeof(line), "%s: %s", node,
	    json_text(own, "manager")[0] != '\0' ? json_text(own, "manager") :
						   "no failover manager was "
						   "found");
	if (json_text(own, "version")[0] != '\0')
		text_append(line, sizeof(line), " %s",
		    json_text(own, "version"));
	if (text_adopt_unpaused(previews) != NULL)
		text_append(line, sizeof(line),
		    "; first run: patronictl pause --wait");
	else if (text_adopt_running(previews, running, sizeof(running)))
		text_append(line, sizeof(line), "; adoption will wait for %s",
		    running);
	print_line(out, "", line);
}

void
text_adopt_preview(FILE *out, const char *node, json_t *previews, bool primary,
    bool undo)
{
	const json_t *own = json_object_get(previews, node);
	long long sessions = json_number_of(own, "sessions");
	char tags[LINE_SIZE] = "", title[NAME_MAX_LEN + 8];
	const char *name;
	json_t *preview;

	if (undo) {
		fprintf(out,
		    "%s: %sits original files will be restored. PostgreSQL "
		    "will be restarted without a guard, which interrupts %s. "
		    "The agent will keep observing the node.\n",
		    node,
		    primary ? "" :
			      "the node will stop being a synchronous standby, "
			      "and ",
		    primary ? "writes" : "reads on that node");
		fputs(
		    "  any setting that PostgreSQL now needs to start is added "
		    "to postgresql.auto.conf and logged\n"
		    "  its data checksums are turned off if another node has "
		    "none, unless add_checksums is off\n",
		    out);
		if (!primary)
			fputs(
			    "  this standby's inactive copies of the primary's "
			    "replication slots are dropped\n",
			    out);
		return;
	}
	print_head(out, node, previews);
	if (json_number_of(own, "interrupt_ms") > 0)
		fprintf(out,
		    "  interrupts %s for about %.1f s, terminates %lld "
		    "session%s\n",
		    primary ? "writes" : "reads on that node",
		    (double)json_number_of(own, "interrupt_ms") / 1000,
		    sessions, sessions == 1 ? "" : "s");
	print_list(out, "  kept: ", json_object_get(own, "kept"));
	json_object_foreach(previews, name, preview)
		if (primary || preview == own)
			join(tags, name, json_object_get(preview, "tags"));
	if (tags[0] != '\0')
		print_line(out, "  kept as tags: ", tags);
	print_list(out, "  differs: ", json_object_get(own, "differs"));
	print_account(out, node, own, own);
	json_object_foreach(previews, name, preview)
		if (preview != own)
			print_account(out, name, preview, own);
	print_lines(out, "  changes ", json_text(own, "changes"));
	print_lines(out, "  ", json_text(own, "findings"));
	/*
	 * Show the failed checks of the other nodes too, so that the user
	 * learns of them before adopting this node.
	 */
	json_object_foreach(previews, name, preview) {
		snprintf(title, sizeof(title), "  %s: ", name);
		if (preview != own && json_number_of(preview, "failed") > 0)
			print_lines(out, title, json_text(preview, "findings"));
	}
}
