/*
 * table_status.c - what `status` looks like.
 *
 * Pure.  It must never show a number for something that is not known.
 */
#include "table_internal.h"

#include <inttypes.h>
#include <string.h>
#include <time.h>

#include "../text.h"
#include "../when.h"
#include "core/pending.h"
#include "core/texts.h"
#include "lib/clock.h"
#include "lib/json_text.h"
#include "lib/path.h"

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
	table_nodes(out, nodes, style);
	table_sites(out, json_object_get(data, "sites"), style);
	print_remarks(out, data, style);
	print_end_of_life(out, data, style);
	if (style->verbose)
		table_details(out, nodes, style);
	print_warnings(out, data, style);
}
