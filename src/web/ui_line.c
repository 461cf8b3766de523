/*
 * ui_line.c - summarizes a cluster's status, and sorts the summaries by
 * severity.
 */
#include "ui_line.h"

#include <string.h>

#include "lib/json_text.h"

/*
 * The health values, worst first.  "silent" ranks high because a cluster that
 * does not answer may be down completely.
 */
static const struct {
	const char *health;
	enum ui_knows knows;
} healths[] = {
	{ "no-primary", KNOWS_ALL },
	{ "silent", KNOWS_NOTHING },
	{ "unknown", KNOWS_OWN_NODE },
	{ "degraded", KNOWS_ALL },
	{ "asking", KNOWS_NOTHING },
	{ "healthy", KNOWS_ALL },
};

#define HEALTHS (sizeof(healths) / sizeof(healths[0]))

static size_t
rank_of(const json_t *line)
{
	size_t i;

	for (i = 0; i < HEALTHS &&
	     strcmp(healths[i].health, json_text(line, "health")) != 0;
	     i++)
		;
	return i;
}

enum ui_knows
ui_line_knows(const json_t *line)
{
	return rank_of(line) < HEALTHS ? healths[rank_of(line)].knows :
					 KNOWS_NOTHING;
}

json_t *
ui_line_without(const char *address, const char *health, const char *text)
{
	return json_pack("{s:o,s:s,s:n,s:n,s:n,s:n,s:n,s:o,s:n}", "address",
	    control_text(address), "health", health, "cluster", "primary",
	    "nodes", "reachable", "warnings", "text",
	    text != NULL ? control_text(text) : json_null(), "hosts");
}

json_t *
ui_line_of_status(const char *address, const json_t *status)
{
	const json_t *nodes = json_object_get(status, "nodes"), *node;
	const json_t *warnings = json_object_get(status, "warnings");
	json_t *hosts = json_array();
	int reachable = 0;
	size_t i;

	json_array_foreach(nodes, i, node) {
		reachable += json_flag(node, "reachable");
		json_array_append_new(hosts,
		    json_sprintf("%s:%lld", json_text(node, "host"),
			(long long)json_number_of(node, "port")));
	}
	return json_pack("{s:o,s:s,s:s?,s:s?,s:i,s:i,s:i,s:s?,s:o}", "address",
	    address != NULL ? control_text(address) : json_null(), "health",
	    json_text(status, "health"), "cluster",
	    json_text_or(status, "cluster", NULL), "primary",
	    json_text_or(status, "primary", NULL), "nodes",
	    (int)json_array_size(nodes), "reachable", reachable, "warnings",
	    (int)json_array_size(warnings), "text",
	    json_text_or(json_array_get(warnings, 0), "text", NULL), "hosts",
	    hosts);
}

json_t *
ui_line_of(const char *address, const char *body, size_t len)
{
	json_t *status = json_loadb(body, len, 0, NULL);
	json_t *line = ui_line_knows(status) != KNOWS_NOTHING ?
	    ui_line_of_status(address, status) :
	    ui_line_without(address, "silent",
		"the server is not a failoverd agent");

	json_decref(status);
	return line;
}

/*
 * Compares the hosts as well as the names, because production and staging
 * clusters often have the same name.
 */
static bool
is_same_cluster(const json_t *a, const json_t *b)
{
	return json_is_array(json_object_get(a, "hosts")) &&
	    json_equal(json_object_get(a, "hosts"),
		json_object_get(b, "hosts")) &&
	    strcmp(json_text(a, "cluster"), json_text(b, "cluster")) == 0;
}

static bool
is_before(const json_t *a, const json_t *b)
{
	bool a_warns = json_number_of(a, "warnings") > 0;

	if (rank_of(a) != rank_of(b))
		return rank_of(a) < rank_of(b);
	if (a_warns != (json_number_of(b, "warnings") > 0))
		return a_warns;
	return strcmp(json_text(a, "cluster"), json_text(b, "cluster")) < 0;
}

void
ui_line_insert(json_t *lines, json_t *line)
{
	const json_t *other;
	size_t i;

	json_array_foreach(lines, i, other) {
		if (!is_same_cluster(line, other))
			continue;
		if (ui_line_knows(line) < ui_line_knows(other)) {
			json_decref(line);
			return;
		}
		json_array_remove(lines, i);
		break;
	}
	for (i = 0; i < json_array_size(lines) &&
	     !is_before(line, json_array_get(lines, i));
	     i++)
		;
	json_array_insert_new(lines, i, line);
}
