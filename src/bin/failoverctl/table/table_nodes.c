/*
 * table_nodes.c - the table of nodes in `status`, which must never cut an LSN.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "core/quantity.h"
#include "core/texts.h"
#include "lib/allocate.h"
#include "lib/json_text.h"
#include "table_internal.h"

enum {
	COL_NODE,
	COL_HOST,
	COL_ROLE,
	COL_STATE,
	COL_TL,
	COL_LSN,
	COL_LAG,
	COL_SYNC,
	COL_SEEN,
	COL_SITE
};

/* Cut in the order host, node, state: an address can be looked up. */
static const struct column status_columns[] = {
	[COL_NODE] = { .title = "Node", .shrink_to = 8, .cut = 2 },
	[COL_HOST] = { .title = "Host", .shrink_to = 8, .cut = 1 },
	[COL_ROLE] = { .title = "Role" },
	[COL_STATE] = { .title = "State", .shrink_to = 9, .cut = 3 },
	[COL_TL] = { .title = "TL", .right = true },
	[COL_LSN] = { .title = "LSN" },
	[COL_LAG] = { .title = "Lag" },
	[COL_SYNC] = { .title = "Sync" },
	[COL_SEEN] = { .title = "Seen", .right = true },
	[COL_SITE] = { .title = "Site" },
};

static enum tone
state_tone(const char *state)
{
	static const struct {
		const char *state;
		enum tone tone;
	} tones[] = {
		{ "running", TONE_GOOD },
		{ "streaming", TONE_GOOD },
		{ "failed", TONE_ALARM },
		{ "fenced", TONE_ALARM },
		{ "stopped", TONE_ALARM },
		{ "read-only", TONE_ALARM },
	};
	size_t i;

	for (i = 0; i < sizeof(tones) / sizeof(*tones); i++)
		if (strcmp(state, tones[i].state) == 0)
			return tones[i].tone;
	return TONE_CARE;
}

/* "host", or "host:port" where some node does not use 5432. */
static void
fill_host(struct cell *cell, const json_t *node, bool with_port)
{
	const char *host = table_text(node, "host");
	int64_t port;

	if (host == NULL) {
		snprintf(cell->text, sizeof(cell->text), "?");
		return;
	}
	if (!with_port || !table_number(node, "port", &port) || port == 0)
		snprintf(cell->text, sizeof(cell->text), "%s", host);
	else if (strchr(host, ':') != NULL && host[0] != '[')
		snprintf(cell->text, sizeof(cell->text), "[%.*s]:%" PRId64,
		    ADDRESS_MAX_LEN, host, port);
	else
		snprintf(cell->text, sizeof(cell->text), "%.*s:%" PRId64,
		    ADDRESS_MAX_LEN, host, port);
	text_clean(cell->text);
}

static void
fill_lag(struct cell *cell, const json_t *node)
{
	char size[TEXT_NUMBER_MAX] = "?", time[TEXT_NUMBER_MAX] = "?";
	int64_t bytes, ms;
	bool known_bytes = table_number(node, "lag_bytes", &bytes);
	bool known_ms = table_number(node, "lag_ms", &ms);

	if (!known_bytes && !known_ms) {
		snprintf(cell->text, sizeof(cell->text), "?");
		return;
	}
	if (known_bytes)
		text_bytes(size, bytes);
	if (known_ms)
		text_duration(time, ms);
	snprintf(cell->text, sizeof(cell->text), "%s %s", size, time);
}

static void
fill_seen(struct cell *cell, const json_t *node)
{
	char age[TEXT_NUMBER_MAX] = "?";
	int64_t ms;

	if (table_number(node, "age_ms", &ms))
		text_age(age, ms);
	snprintf(cell->text, sizeof(cell->text), "%s", age);
	if (json_is_false(json_object_get(node, "reachable")))
		cell->tone = TONE_ALARM;
}

static void
fill_node(struct cell row[GRID_COLUMNS], const json_t *node, bool with_port)
{
	static const struct {
		size_t column;
		const char *key;
	} plain[] = {
		{ COL_NODE, "name" },
		{ COL_ROLE, "role" },
		{ COL_STATE, "state" },
		{ COL_TL, "timeline" },
		{ COL_LSN, "lsn" },
		{ COL_SYNC, "sync" },
	};
	const char *role = json_text(node, "role");
	size_t i;

	for (i = 0; i < sizeof(plain) / sizeof(*plain); i++)
		table_value(node, plain[i].key, "?", row[plain[i].column].text,
		    CELL_MAX);
	table_value(node, "site", "-", row[COL_SITE].text, CELL_MAX);
	fill_host(&row[COL_HOST], node, with_port);
	fill_lag(&row[COL_LAG], node);
	fill_seen(&row[COL_SEEN], node);
	row[COL_STATE].tone = state_tone(row[COL_STATE].text);
	if (json_flag(node, "observed"))
		snprintf(row[COL_SYNC].text, CELL_MAX, "-");
	if (strcmp(role, "primary") == 0) {
		row[COL_ROLE].tone = TONE_BOLD;
		snprintf(row[COL_LAG].text, CELL_MAX, "-");
		if (table_text(node, "sync") == NULL)
			snprintf(row[COL_SYNC].text, CELL_MAX, "-");
	} else if (strcmp(role, "witness") == 0 || strcmp(role, "kept") == 0) {
		for (i = COL_TL; i <= COL_SYNC; i++)
			snprintf(row[i].text, CELL_MAX, "-");
	}
}

/* The standby that this one streams from; NULL when it is not one. */
static const json_t *
cascade_of(const json_t *nodes, const json_t *node)
{
	const json_t *upstream = json_find(nodes, "name",
	    json_text(node, "upstream"));

	return upstream != node &&
		strcmp(json_text(upstream, "role"), "standby") == 0 ?
	    upstream :
	    NULL;
}

/*
 * Below whom is it, and how deep?  Reports of different moments may name each
 * other: more steps than nodes are none.
 */
static size_t
depth_of(const json_t *nodes, const json_t *node)
{
	size_t depth = 0;

	while ((node = cascade_of(nodes, node)) != NULL)
		if (++depth > json_array_size(nodes))
			return 0;
	return depth;
}

/* Each node, and below it those that stream from it. */
static size_t
sort_nodes(const json_t *nodes, const json_t *above, const json_t **sorted,
    size_t count)
{
	const json_t *node;
	size_t i;

	json_array_foreach(nodes, i, node) {
		if ((depth_of(nodes, node) == 0 ?
			    NULL :
			    cascade_of(nodes, node)) != above)
			continue;
		sorted[count++] = node;
		count = sort_nodes(nodes, node, sorted, count);
	}
	return count;
}

/* The name, moved to the right below the standby that it streams from. */
static void
indent_name(struct cell *cell, size_t depth)
{
	char name[CELL_MAX];
	size_t blanks = depth > 8 ? 14 : 2 * depth - 2;

	memcpy(name, cell->text, sizeof(name));
	snprintf(cell->text, sizeof(cell->text), "%*s+-%.*s", (int)blanks, "",
	    (int)(CELL_MAX - blanks - 3), name);
}

static void
fill_nodes(struct grid *grid, const json_t *nodes, bool with_port)
{
	const json_t **sorted = allocate(grid->rows * sizeof(const json_t *));
	size_t i, count, depth;

	count = sort_nodes(nodes, NULL, sorted, 0);
	for (i = 0; i < count; i++) {
		fill_node(grid->cell[i], sorted[i], with_port);
		depth = depth_of(nodes, sorted[i]);
		if (depth > 0)
			indent_name(&grid->cell[i][COL_NODE], depth);
	}
	free(sorted);
}

void
table_nodes(FILE *out, const json_t *nodes, const struct table_style *style)
{
	struct grid grid;
	bool with_port = false, with_site = false;
	const json_t *node;
	size_t i;
	int64_t port;

	json_array_foreach(nodes, i, node)
		with_site = with_site || table_text(node, "site") != NULL;
	if (json_array_size(nodes) == 0)
		return;
	grid_init(&grid, status_columns, COL_SITE + with_site,
	    json_array_size(nodes), style);
	json_array_foreach(nodes, i, node)
		if (table_number(node, "port", &port) && port != 0 &&
		    port != 5432)
			with_port = true;
	fill_nodes(&grid, nodes, with_port);
	fputc('\n', out);
	grid_print(out, &grid);
}
