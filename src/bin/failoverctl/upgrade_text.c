/*
 * upgrade_text.c - prints what a dry run or a rehearsal of an upgrade has found.
 */
#include "upgrade_text.h"

#include <string.h>

#include "core/limits.h"
#include "core/shorten.h"
#include "core/texts.h"
#include "lib/json_text.h"
#include "text.h"

#define NAMES_SIZE ((size_t)MEMBERS_MAX * (NAME_MAX_LEN + 5))

/* Writes "n1, n2 and n3".  Returns text. */
static const char *
join_names(const json_t *names, char text[NAMES_SIZE])
{
	const size_t count = json_array_size(names);

	text[0] = '\0';
	for (size_t i = 0; i < count && i < MEMBERS_MAX; i++)
		text_append(text, NAMES_SIZE, "%s%.*s",
		    i == 0	       ? "" :
			i + 1 == count ? " and " :
					 ", ",
		    NAME_MAX_LEN, json_string_value(json_array_get(names, i)));
	return text;
}

static void
print_clean(FILE *out, const char *indent, const char *prefix, const char *text)
{
	char line[NAMES_SIZE + ERRMSG_MAX];

	shorten_format(line, sizeof(line), "%s%s%s", prefix,
	    prefix[0] != '\0' ? ": " : "", text);
	text_clean(line);
	fprintf(out, "%s%s\n", indent, line);
}

/* The names of the nodes are left out if every node has reported the finding. */
void
upgrade_print_findings(FILE *out, json_t *data, const char *key)
{
	const size_t asked = json_object_size(json_object_get(data, "nodes"));
	char names[NAMES_SIZE];
	json_t *finding;
	size_t i;

	json_array_foreach(json_object_get(data, key), i, finding) {
		const json_t *nodes = json_object_get(finding, "nodes");

		print_clean(out, "  ",
		    json_array_size(nodes) < asked ? join_names(nodes, names) :
						     "",
		    json_text(finding, "text"));
		if (json_text(finding, "remedy")[0] != '\0')
			print_clean(out, "    ", "",
			    json_text(finding, "remedy"));
	}
}

static void
print_nodes(FILE *out, json_t *data)
{
	const json_t *upgraded = json_object_get(data, "upgraded");
	const json_t *copied = json_object_get(data, "copied");
	const char *kept = json_text(data, "kept");
	char names[NAMES_SIZE];

	fprintf(out, "  %s %s upgraded", join_names(upgraded, names),
	    json_array_size(upgraded) == 1 ? "is" : "are");
	if (kept[0] != '\0')
		fprintf(out, "; %s stays on %lld, stopped, as the way back\n",
		    kept, (long long)json_number_of(data, "major"));
	else
		fputs(json_flag(data, "has_backup") ?
			"; the way back is a restore to a time before\n" :
			"; there is no way back\n",
		    out);
	if (json_flag(data, "kept_is_needed"))
		fprintf(out,
		    "  too few standbys remain, so commits are not replicated "
		    "synchronously until %s has followed\n",
		    kept);
	if (json_array_size(copied) > 0)
		fprintf(out,
		    "  delayed or in maintenance, so not tried, and copied "
		    "afterwards: %s\n",
		    join_names(copied, names));
}

void
upgrade_print_plan(FILE *out, json_t *data)
{
	json_t *nodes = json_object_get(data, "nodes"), *tried = json_array();
	const json_t *primary = json_object_get(nodes,
	    json_text(data, "primary"));
	char names[NAMES_SIZE], pause[TEXT_NUMBER_MAX], most[TEXT_NUMBER_MAX];
	const char *node;
	json_t *result;
	size_t i;

	json_object_foreach(nodes, node, result) {
		size_t at = 0;

		while (at < json_array_size(tried) &&
		    strcmp(json_string_value(json_array_get(tried, at)), node) <
			0)
			at++;
		json_array_insert_new(tried, at, json_string(node));
	}
	fprintf(out, "%s can go from %s to %s. pg_upgrade was tried on %s.\n",
	    json_text(data, "cluster"), json_text(primary, "from"),
	    json_text(primary, "to"), join_names(tried, names));
	json_decref(tried);
	fprintf(out, "  writes pause for about %s, %s at most; %s\n",
	    text_duration(pause, json_number_of(data, "pause_ms")),
	    text_duration(most, json_number_of(data, "max_pause_ms")),
	    json_flag(data, "has_poolers") ? "PgBouncer holds its clients" :
					     "all sessions are closed");
	print_nodes(out, data);
	upgrade_print_findings(out, data, "notes");
	json_array_foreach(json_object_get(json_object_get(data, "losses"),
			       "messages"),
	    i, result)
		if (json_is_string(result))
			print_clean(out, "  ", "", json_string_value(result));
	if (json_flag(data, "own_archive"))
		fputs(
		    "  for you afterwards: tell your archive about the new "
		    "version, and take a base backup\n",
		    out);
}
