/*
 * table_status.c - what `status` looks like.
 *
 * Pure.  It must never show a number for something that is not known, and
 * never cut an LSN.
 */
#include "table_internal.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "../text.h"
#include "../when.h"
#include "core/pending.h"
#include "core/texts.h"
#include "lib/allocate.h"
#include "lib/clock.h"
#include "lib/json_text.h"
#include "lib/path.h"
#include "lib/version.h"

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
	    upstream : NULL;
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

static void
print_nodes(FILE *out, const json_t *nodes, const struct table_style *style)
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

static void
print_headline(FILE *out, const json_t *data, const struct table_style *style)
{
	static const struct {
		const char *health, *words;
		enum tone tone;
	} words[] = {
		{ "healthy", "healthy", TONE_GOOD },
		{ "degraded", "degraded", TONE_CARE },
		{ "no-primary", "NO PRIMARY", TONE_ALARM },
		{ "unknown", "health unknown", TONE_ALARM },
	};
	const char *health = json_text(data, "health");
	const json_t *observed = json_object_get(data, "observed");
	char cluster[NAME_MAX_LEN + 1], primary[NAME_MAX_LEN + 1];
	char coordinator[NAME_MAX_LEN + 1], epoch[TEXT_NUMBER_MAX];
	char durability[NAME_MAX_LEN + 1];
	size_t i, last = sizeof(words) / sizeof(*words) - 1;
	bool no_writes;

	for (i = 0; i < last; i++)
		if (strcmp(health, words[i].health) == 0)
			break;
	table_value(data, "cluster", "?", cluster, sizeof(cluster));
	table_value(data, "primary",
	    strcmp(health, "no-primary") == 0 ?
	    "none" : "?", primary, sizeof(primary));
	table_value(data, "coordinator", "?", coordinator, sizeof(coordinator));
	table_value(data, "epoch", "?", epoch, sizeof(epoch));
	table_value(data, "durability", "?", durability, sizeof(durability));
	if (json_is_object(observed)) {
		table_value(observed, "manager", "", durability,
		    sizeof(durability));
		table_say(out, style, words[i].tone, 2,
		    "%s: observed%s%s%s%s. Primary "
		    "%s, coordinator %s. failoverd changes nothing.",
		    cluster, durability[0] != '\0' ? ", run by " : "",
		    durability, i > 0 ? "; " : "", i > 0 ? words[i].words : "",
		    primary, coordinator);
		return;
	}
	/* A primary there is, by agreement; it does not take writes. */
	no_writes = table_text(data, "primary") != NULL &&
	    (strcmp(words[i].health, "no-primary") == 0 ||
		json_is_false(json_object_get(json_object_get(data, "writes"),
		    "possible")));
	table_say(out, style, no_writes ? TONE_ALARM : words[i].tone, 2,
	    "%s: %s. Primary %s, "
	    "coordinator %s, epoch %s, durability %s.",
	    cluster, no_writes ? "NO WRITES" : words[i].words, primary,
	    coordinator, epoch, durability);
}

static void
print_pause(FILE *out, const json_t *data, const struct table_style *style)
{
	char until[40] = "";
	int64_t value;

	if (table_number(data, "paused_until", &value))
		clock_local_text(until, sizeof(until), " until %Y-%m-%d %H:%M",
		    value);
	table_say(out, style, TONE_CARE, 2,
	    "Paused: no automatic failover%s. "
	    "Run: failoverctl resume",
	    until);
}

/* Who is worked on, until when, and how that is ended before. */
static void
print_maintenance(FILE *out, const json_t *data,
    const struct table_style *style)
{
	json_t *nodes = json_object_get(data, "maintenance"), *until;
	char stamp[40], name[NAME_MAX_LEN + 1];
	const char *key;

	json_object_foreach(nodes, key, until) {
		table_stamp(nodes, key, stamp, sizeof(stamp));
		snprintf(name, sizeof(name), "%s", key);
		text_clean(name);
		table_say(out, style, TONE_CARE, 2,
		    "Maintenance: %s until %s. "
		    "Run: failoverctl maintenance %s off",
		    name, stamp, name);
	}
}

/* Shows the open or next maintenance window, and what is left for it to do. */
static void
print_window(FILE *out, const json_t *window, const struct table_style *style)
{
	json_t *steps = json_object_get(window, "steps");
	const bool is_open = json_flag(window, "open");
	const char *stopped = table_text(window, "stopped");
	const char *held = table_text(window, "held");
	const char *setting = table_text(window, "setting");
	char opens[40], closes[40];
	char when[ERRMSG_MAX] = "", plan[ERRMSG_MAX] = "";
	int64_t opens_s, closes_s;

	json_join(steps, "; ", plan, sizeof(plan));
	if (table_number(window, "opens", &opens_s) &&
	    table_number(window, "closes", &closes_s))
		text_append(when, sizeof(when), "%s until %s",
		    is_open ? "open" :
			      clock_local_text(opens, sizeof(opens),
				  "%a %Y-%m-%d %H:%M", opens_s),
		    clock_local_text(closes, sizeof(closes),
			"%a %Y-%m-%d %H:%M %Z", closes_s));
	/* The agent needs a moment to work out the times of a new setting. */
	else if (setting != NULL && strcmp(setting, "off") != 0)
		text_append(when, sizeof(when), "%s", setting);
	if (when[0] != '\0')
		table_say(out, style, TONE_NONE, 2, "%s window: %s%s%s.",
		    is_open || json_number_of(window, "opens") == 0 ?
			"Maintenance" :
			"Next maintenance",
		    text_clean(when),
		    plan[0] != '\0'	     ? ". It will " :
			json_is_array(steps) ? ". Nothing is due" :
					       "",
		    text_clean(plan));
	if (stopped != NULL || held != NULL)
		table_say(out, style, TONE_CARE, 2,
		    "No step can begin now: %s.",
		    stopped != NULL ? stopped : held);
}

/* Returns the names of the nodes that have a vote, or that have none. */
static json_t *
names_by_vote(const json_t *data, bool votes)
{
	json_t *names = json_array(), *node, *voter;
	size_t i;

	json_array_foreach(json_object_get(data, "nodes"), i, node) {
		voter = json_object_get(node, "voter");
		if (votes ? json_is_true(voter) : json_is_false(voter))
			json_array_append(names, json_object_get(node, "name"));
	}
	return names;
}

void
table_voters(FILE *out, const json_t *data, const struct table_style *style)
{
	json_auto_t *voters = names_by_vote(data, true);
	json_auto_t *others = names_by_vote(data, false);
	const size_t count = json_array_size(voters);
	char with[TABLE_LINE_MAX], without[TABLE_LINE_MAX];

	json_join(voters, ", ", with, sizeof(with));
	json_join(others, ", ", without, sizeof(without));
	if (count > 0 && json_array_size(others) == 0)
		table_say(out, style, TONE_NONE, 2, "Voting: %s.", with);
	else if (count > 0)
		table_say(out, style, TONE_NONE, 2,
		    "Voting: %s. Not voting: "
		    "%s%s.",
		    with, without,
		    count == VOTERS_MAX ?
			", because no more voters are possible" :
			json_array_size(json_object_get(data, "sites")) > 1 ?
			", because the votes are placed by site" :
			count % 2 == 1 && json_array_size(others) == 1 ?
			", because the number of voters is kept odd" :
			"");
}

/* Stale, quorum, pause, maintenance: only what is out of the ordinary. */
static void
print_condition(FILE *out, const json_t *data, const char *text,
    const struct table_style *style)
{
	const json_t *quorum = json_object_get(data, "quorum");
	const size_t members = json_array_size(json_object_get(data, "nodes"));
	int64_t voters = 0, reachable, needed;

	if (json_flag(data, "stale"))
		table_say(out, style, TONE_ALARM, 2, "STALE: %s",
		    text != NULL && text[0] != '\0' ?
			text :
			"no coordinator is responding; showing this node's "
			"last "
			"known state.");
	if (table_number(quorum, "voters", &voters) &&
	    table_number(quorum, "reachable", &reachable) &&
	    table_number(quorum, "needed", &needed) &&
	    (reachable < voters || style->verbose))
		table_say(out, style,
		    reachable < needed	   ? TONE_ALARM :
			reachable < voters ? TONE_CARE :
					     TONE_NONE,
		    2,
		    "Voters: %" PRId64 " of %" PRId64 " reachable, %" PRId64
		    " needed.",
		    reachable, voters, needed);
	/* In a cluster of two, a warning names the only voter. */
	if (members > 2 && (size_t)voters < members)
		table_voters(out, data, style);
	if (json_flag(data, "paused"))
		print_pause(out, data, style);
	print_maintenance(out, data, style);
	print_window(out, json_object_get(data, "window"), style);
}

/* Does a warning say it, in these words? */
static bool
is_warned(const json_t *data, const char *name, const char *message)
{
	const json_t *warnings = json_object_get(data, "warnings"), *warning;
	size_t i;

	json_array_foreach(warnings, i, warning)
		if (text_starts(json_text(warning, "text"),
		    PATH_FORMAT("%s: %s", name, message)))
			return true;
	return false;
}

/*
 * A standby was given what its primary had more of; once it leads, a restart
 * takes that back, which may not be what is wanted.
 */
static void
print_pending(FILE *out, const struct table_style *style, const char *name,
    const char *pending)
{
	bool raises, lowers = false;

	if (pending != NULL)
		pending_direction(pending, &raises, &lowers);
	if (lowers) {
		table_say(out, style, TONE_CARE, 2,
		    "%s: restarting PostgreSQL "
		    "would lower these settings: %s. To keep the current "
		    "values, use ALTER SYSTEM SET on that node. To accept the "
		    "lower values, run: failoverctl restart %s",
		    name, pending, name);
		return;
	}
	table_say(out, style, TONE_CARE, 2,
	    "%s: changed settings require a "
	    "restart of PostgreSQL%s%s. Run: failoverctl restart %s",
	    name, pending != NULL ? ": " : "", pending != NULL ? pending : "",
	    name);
}

/* What a node has to say beyond its row. */
static void
print_remarks(FILE *out, const json_t *data, const struct table_style *style)
{
	const json_t *nodes = json_object_get(data, "nodes"), *node;
	const char *message, *progress;
	const json_t *start;
	char name[NAME_MAX_LEN + 1];
	size_t i;

	json_array_foreach(nodes, i, node) {
		table_value(node, "name", "?", name, sizeof(name));
		message = table_text(node, "message");
		if (message != NULL && message[0] != '\0' &&
		    !is_warned(data, name, message))
			table_say(out, style, TONE_NONE, 2, "%s: %s", name,
			    message);
		/* A clone's message already shows its progress. */
		progress = table_text(json_object_get(node, "rejoin"), "text");
		if (progress != NULL &&
		    (message == NULL || strcmp(json_text(node, "state"), "cloning") != 0 ||
 json_number_of(json_object_get(node, "rejoin"), "done_bytes") == 0))
			table_say(out, style, TONE_NONE, 2, "%s: %s", name,
			    progress);
		/* A restart is no advice for a node that would not start again. */
		start = json_object_get(json_object_get(node, "proofs"),
		    "start");
		if (json_flag(node, "pending_restart") &&
		    strcmp(json_text(start, "state"), "failed") != 0)
			print_pending(out, style, name,
			    table_text(node, "pending"));
	}
}

/* "no_sync, upstream=n2" */
static void
join_tags(json_t *tags, char *out, size_t size)
{
	char value[64];
	const char *key;
	json_t *item;

	out[0] = '\0';
	json_object_foreach(tags, key, item) {
		table_value(tags, key, "", value, sizeof(value));
		text_join(out, size, ", ", "%s%s%s", key,
		    json_is_true(item) ? "" : "=",
		    json_is_true(item) ? "" : value);
	}
}

/* ", behind: write 0 B, flush 0 B, replay 12 MB 3.0 s" */
static void
put_lag(const json_t *lag, char *line, size_t size)
{
	static const char *const parts[] = { "write", "flush", "replay" };
	char bytes[TEXT_NUMBER_MAX], time[TEXT_NUMBER_MAX];
	size_t i;
	const json_t *part;
	int64_t value;

	for (i = 0; i < sizeof(parts) / sizeof(*parts); i++) {
		part = json_object_get(lag, parts[i]);
		if (!table_number(part, "bytes", &value))
			return;
		text_bytes(bytes, value);
		time[0] = '\0';
		if (value > 0 && table_number(part, "ms", &value))
			text_duration(time, value);
		text_append(line, size, "%s %s %s%s%s",
		    i == 0 ? ", behind:" : ",", parts[i], bytes,
		    time[0] != '\0' ? " " : "", time);
	}
}

/* Appends the agent's version, and says if another node has a newer one. */
static void
put_agent(const json_t *node, const json_t *nodes, char *line, size_t size)
{
	const char *own = json_text(node, "agent_version"), *newest = own;
	char text[VERSION_TEXT_MAX];
	const json_t *other;
	size_t i;

	if (own[0] == '\0')
		return;
	json_array_foreach(nodes, i, other)
		if (strverscmp(json_text(other, "agent_version"), newest) > 0)
			newest = json_text(other, "agent_version");
	text_join(line, size, ", ", "agent %s%s%.31s%s",
	    version_format(own, json_text(node, "agent_commit"), text),
	    newest != own ? " (older than " : "", newest != own ? newest : "",
	    newest != own ? ")" : "");
}

static void
print_proofs(FILE *out, const json_t *node, const struct table_style *style)
{
	char line[TABLE_LINE_MAX] = "";
	const char *name;
	json_t *proof;

	json_object_foreach(json_object_get(node, "proofs"), name, proof)
		text_join(line, sizeof(line), ", ", "%s %s (%lld s)", name,
		    json_text(proof, "state"),
		    (long long)json_number_of(proof, "age_ms") / 1000);
	if (line[0] != '\0')
		table_say(out, style, TONE_NONE, 4, "Proofs of %s: %s",
		    json_text(node, "name"), line);
}

/* status --verbose: what the table has no column for. */
static void
print_details(FILE *out, const json_t *nodes, const struct table_style *style)
{
	static const char *const keys[][2] = {
		{ "receive_lsn", "received" },
		{ "replay_lsn", "replayed" },
		{ "upstream", "from" },
		{ "slot", "slot" },
		{ "incarnation", "incarnation" },
	};
	char line[TABLE_LINE_MAX], value[ADDRESS_MAX_LEN + 1];
	const json_t *node, *guard;
	int64_t version;
	size_t i, k;

	if (json_array_size(nodes) > 0)
		fputc('\n', out);
	json_array_foreach(nodes, i, node) {
		line[0] = '\0';
		for (k = 0; k < sizeof(keys) / sizeof(*keys); k++) {
			table_value(node, keys[k][0], "", value, sizeof(value));
			if (value[0] != '\0')
				text_join(line, sizeof(line), ", ", "%s %s",
				    keys[k][1], value);
		}
		put_agent(node, nodes, line, sizeof(line));
		if (table_number(node, "server_version", &version))
			text_join(line, sizeof(line), ", ",
			    "PostgreSQL %" PRId64 ".%" PRId64,
			    version / 10000, version % 10000);
		join_tags(json_object_get(node, "tags"), value, sizeof(value));
		if (value[0] != '\0')
			text_join(line, sizeof(line), ", ", "tags %s", value);
		put_lag(json_object_get(node, "lag"), line, sizeof(line));
		guard = json_object_get(node, "guard");
		json_join(json_object_get(guard, "has"), ", ", value,
		    sizeof(value));
		if (json_is_object(guard))
			text_join(line, sizeof(line), ", ", "guard with %s",
			    value[0] != '\0' ?
				value :
				"none of the requested protections");
		table_say(out, style, TONE_NONE, 4, "%s: %s",
		    json_text_or(node, "name", "?"), line);
		print_proofs(out, node, style);
	}
}

/* Who would take over, how soon, and what it could cost. */
static void
print_next(FILE *out, const json_t *data, const struct table_style *style)
{
	const char *text = table_text(json_object_get(data, "next"), "text");
	char primary[NAME_MAX_LEN + 1];

	if (text == NULL)
		return;
	table_value(data, "primary", "the primary", primary, sizeof(primary));
	table_say(out, style, TONE_NONE, 2, "If %s died now: %s.", primary,
	    text);
}

static void
print_virtual_ip(FILE *out, const json_t *data, const struct table_style *style)
{
	const json_t *ip = json_object_get(data, "virtual_ip");
	const char *address = table_text(ip, "address");
	const char *holder = table_text(ip, "holder");
	int64_t port;

	if (address == NULL || !table_number(ip, "port", &port))
		return;
	if (holder == NULL)
		holder = json_flag(data, "stale") ? "an unknown node or none" :
						    "no node";
	table_say(out, style, TONE_NONE, 2,
	    "Virtual IP %s, port %" PRId64 ", is on %s.", address, port,
	    holder);
}

static void
print_gateways(FILE *out, const json_t *data, const struct table_style *style)
{
	const json_t *list = json_object_get(data, "gateways");
	const size_t most = 4,
		     count = json_array_size(list) +
	    (size_t)json_number_of(data, "gateways_left_out");
	char names[TABLE_LINE_MAX] = "";

	for (size_t i = 0; i < count && i < most; i++) {
		const json_t *one = json_array_get(list, i);
		const char *path = json_text_or(one, "path", "unchecked");

		text_join(names, sizeof(names), ", ", "%s",
		    json_text(one, "name"));
		if (strcmp(path, "ok") != 0)
			text_append(names, sizeof(names), " (%s)", path);
	}
	if (count > most)
		text_append(names, sizeof(names), " and %zu more",
		    count - most);
	if (count > 0)
		table_say(out, style, TONE_NONE, 2, "Gateways: %s.", names);
}

static void
print_warning(FILE *out, const json_t *warning, const struct table_style *style)
{
	const char *command = json_text(warning, "command");
	const char *run_on = json_text(warning, "run_on");
	const int64_t silenced = json_number_of(warning, "silenced_until");
	const bool in_progress = json_is_object(json_object_get(warning,
	    "in_progress"));
	char until[WHEN_TEXT_MAX], code[TABLE_LINE_MAX] = "";

	if (style->verbose && table_text(warning, "code") != NULL)
		snprintf(code, sizeof(code), " (%s %s)",
		    json_text(warning, "code"), json_text(warning, "subject"));
	table_say(out, style, in_progress || silenced ? TONE_NONE : TONE_CARE,
	    2, "%s%s%s: %s%s%s%s%s",
	    silenced	    ? "Silenced until " :
		in_progress ? "In progress" :
		strcmp(json_text(warning, "severity"), "critical") == 0 ?
			      "CRITICAL" :
			      "WARNING",
	    silenced ? when_text(silenced * 1000000, until) : "", code,
	    json_text(warning, "text"),
	    command[0] == '\0'	  ? "" :
		run_on[0] != '\0' ? " Run on " :
				    " Run",
	    run_on, command[0] != '\0' ? ": " : "", command);
}

static void
print_warnings(FILE *out, const json_t *data, const struct table_style *style)
{
	const json_t *warnings = json_object_get(data, "warnings"), *warning;
	size_t i;

	if (json_array_size(warnings) > 0)
		fputc('\n', out);
	json_array_foreach(warnings, i, warning)
		if (table_text(warning, "text") != NULL)
			print_warning(out, warning, style);
}

static void
print_end_of_life(FILE *out, const json_t *data,
    const struct table_style *style)
{
	const json_t *version = json_object_get(data, "postgresql");
	const json_t *end = json_object_get(version, "end_of_life");

	if (table_text(end, "date") != NULL)
		table_say(out, style, TONE_NONE, 2,
		    "PostgreSQL %d %s its end "
		    "of life on %s; see failover-upgrade(7).",
		    (int)json_number_of(version, "major"),
		    json_flag(end, "passed") ? "reached" : "reaches",
		    table_text(end, "date"));
}

void
table_status(FILE *out, const json_t *data, const char *text,
    const struct table_style *style)
{
	const json_t *nodes = json_object_get(data, "nodes");

	print_headline(out, data, style);
	print_condition(out, data, text, style);
	print_virtual_ip(out, data, style);
	print_gateways(out, data, style);
	print_next(out, data, style);
	print_nodes(out, nodes, style);
	table_sites(out, json_object_get(data, "sites"), style);
	print_remarks(out, data, style);
	print_end_of_life(out, data, style);
	if (style->verbose)
		print_details(out, nodes, style);
	print_warnings(out, data, style);
}
