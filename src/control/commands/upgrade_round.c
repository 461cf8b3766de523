/*
 * upgrade_round.c - has the data nodes try an upgrade at the same time, and
 * merges their findings.
 *
 * A node that does not answer is an obstacle, so a dry run never passes for a
 * node that has not run it.
 */
#include <string.h>

#include "control_upgrade.h"
#include "core/shorten.h"

/* Besides pg_upgrade, a pause includes a stop, a fetch and a promotion. */
#define OVERHEAD_MS	 1500
#define OVERHEAD_PERCENT 15
/* --max-pause defaults to PAUSE_FACTOR estimates, and at least PAUSE_LEAST_MS. */
#define PAUSE_FACTOR   3
#define PAUSE_LEAST_MS 60000

#define WORK "upgrade-work"

/* Nodes that find the same thing share one entry. */
static void
add_finding(json_t *list, const char *node, const char *text,
    const char *remedy)
{
	json_t *entry = json_find(list, "text", text);

	if (entry != NULL)
		json_array_append_new(json_object_get(entry, "nodes"),
		    json_string(node));
	else
		json_array_append_new(list,
		    json_pack("{s:s,s:s*,s:[s]}", "text", text, "remedy",
			remedy, "nodes", node));
}

static void
take_answer(json_t *data, const char *node, json_t *line)
{
	json_t *result = json_object_get(line, "data"), *finding;
	json_t *obstacles = json_object_get(data, "obstacles");
	size_t i;

	json_array_foreach(json_object_get(result, "findings"), i, finding)
		if (json_object_get(finding, "obstacle") != NULL)
			add_finding(obstacles, node,
			    json_text(finding, "obstacle"),
			    json_text(finding, "remedy"));
		else
			add_finding(json_object_get(data, "notes"), node,
			    json_text(finding, "note"), NULL);
	if (strcmp(json_text(line, "type"), "result") != 0)
		add_finding(obstacles, node, "the agent is not responding",
		    "Run failoverctl status.");
	else if (json_number_of(line, "exit") != EXIT_DONE)
		add_finding(obstacles, node, json_text(line, "text"),
		    "Remove that cause, and try again.");
	result = json_is_object(result) ? json_copy(result) : json_object();
	json_object_del(result, "findings");
	json_object_set_new(json_object_get(data, "nodes"), node, result);
}

/* Returns the merged findings of the nodes.  The caller owns the result. */
static json_t *
merge_answers(const struct request *r)
{
	json_t *data = json_pack("{s:{},s:[],s:[]}", "nodes", "obstacles",
		   "notes"),
	       *line;
	const char *node;

	json_object_foreach(request_answers(r, WORK), node, line)
		take_answer(data, node, line);
	return data;
}

/* The real upgrade runs pg_upgrade only on the primary, so its time counts. */
static void
add_estimate(const struct request *r, json_t *data)
{
	const json_t *primary = json_object_get(json_object_get(data, "nodes"),
	    json_text(data, "primary"));
	const json_int_t upgrade_ms = json_number_of(primary, "upgrade_ms");
	const json_int_t share_ms = upgrade_ms * OVERHEAD_PERCENT / 100;
	const json_int_t pause_ms = upgrade_ms +
	    (share_ms > OVERHEAD_MS ? share_ms : OVERHEAD_MS);
	json_int_t most_ms = json_number_of(r->args, "max_pause_ms");

	if (upgrade_ms == 0)
		return;
	if (most_ms == 0)
		most_ms = PAUSE_FACTOR * pause_ms > PAUSE_LEAST_MS ?
		    PAUSE_FACTOR * pause_ms :
		    PAUSE_LEAST_MS;
	json_object_set_new(data, "pause_ms", json_integer(pause_ms));
	json_object_set_new(data, "max_pause_ms", json_integer(most_ms));
}

static const char *
format_finding(const json_t *finding, char text[ERRMSG_MAX])
{
	const json_t *nodes = json_object_get(finding, "nodes");

	shorten_format(text, ERRMSG_MAX, "%s%s: %s",
	    json_string_value(json_array_get(nodes, 0)),
	    json_array_size(nodes) > 1 ? " and others" : "",
	    json_text(finding, "text"));
	return text;
}

static void
conclude_trial(struct request *r)
{
	json_auto_t *data = merge_answers(r);
	json_t *finding = json_array_get(json_object_get(data, "obstacles"), 0);
	char text[ERRMSG_MAX];
	size_t i;

	if (finding != NULL) {
		request_result(r, EXIT_REFUSED, format_finding(finding, text),
		    json_text(finding, "remedy"), json_incref(data));
		return;
	}
	json_array_foreach(json_object_get(data, "notes"), i, finding)
		request_progress(r, format_finding(finding, text));
	request_run(r);
}

static void
conclude_round(struct request *r)
{
	json_object_update_new(r->begun, merge_answers(r));
	add_estimate(r, r->begun);
	request_data(r, json_incref(r->begun));
}

void
upgrade_round(struct request *r, const char *work, json_t *data)
{
	const struct state *state = &r->local->state;
	const char *only = request_text_arg(r, "on");
	const bool discards = strcmp(work, "discard") == 0;

	r->begun = data;
	json_object_set_new(r->args, "work", json_string(work));
	for (uint32_t i = 0; i < state->member_count; i++) {
		const struct member *member = &state->members[i];

		if (only[0] != '\0' ? strcmp(only, member->name) == 0 :
			discards    ? member_has_postgresql(member) :
				      upgrade_takes_part(member))
			request_ask(r, member->name, WORK, json_copy(r->args));
	}
	request_await_answers(r, WORK, INT64_MAX, conclude_round);
}

bool
upgrade_awaits_trial(struct request *r, uint32_t major,
    const struct member *holder)
{
	const struct state *state = &r->local->state;
	/* In a rollback, the primary stays on its version. */
	const struct member *stays = holder->kept ? state_last_primary(state) :
						    NULL;
	bool asked = false;

	if (request_answers(r, WORK) != NULL || !request_primary_is_healthy(r))
		return false;
	for (uint32_t i = 0; i < state->member_count; i++) {
		const struct member *member = &state->members[i];

		if (request_report(r, member->id) != NULL &&
		    (member == holder ||
			(major != state->pg_major && member != stays &&
			    upgrade_takes_part(member))))
			asked |= request_ask(r, member->name, WORK,
			    json_pack("{s:s,s:i,s:b}", "work", "verify", "to",
				(int)major, "restores", !holder->kept));
	}
	if (asked)
		request_await_answers(r, WORK, INT64_MAX, conclude_trial);
	return asked;
}
