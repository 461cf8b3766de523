/*
 * upgrade_round.c - has the data nodes try an upgrade at the same time, and
 * merges their findings.
 *
 * A node that does not answer is an obstacle, so a dry run never passes for a
 * node that has not run it.
 */
#include <stdlib.h>
#include <string.h>

#include "control_upgrade.h"
#include "core/liveness.h"
#include "core/primary_health.h"
#include "core/shorten.h"
#include "net/control.h"

/* Besides pg_upgrade, a pause includes a stop, a fetch and a promotion. */
#define OVERHEAD_MS	 1500
#define OVERHEAD_PERCENT 15
/* --max-pause defaults to PAUSE_FACTOR estimates, and at least PAUSE_LEAST_MS. */
#define PAUSE_FACTOR   3
#define PAUSE_LEAST_MS 60000

struct trial_round {
	struct request *request;
	json_t *data;
	unsigned waiting;
	void (*again)(struct request *r); /* see upgrade_awaits_trial() */
};

struct trial_answer {
	struct trial_round *round;
	char node[NAME_MAX_LEN + 1];
};

/* Nodes that find the same thing share one entry. */
static void
add_finding(json_t *list, const char *node, const char *text,
    const char *remedy)
{
	json_t *entry;
	size_t i;

	json_array_foreach(list, i, entry)
		if (strcmp(json_text(entry, "text"), text) == 0) {
			json_array_append_new(json_object_get(entry, "nodes"),
			    json_string(node));
			return;
		}
	json_array_append_new(list,
	    json_pack("{s:s,s:s*,s:[s]}", "text", text, "remedy", remedy,
		"nodes", node));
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
	if (line == NULL)
		add_finding(obstacles, node, "the agent is not responding",
		    "Run failoverctl status.");
	else if (json_number_of(line, "exit") != EXIT_DONE)
		add_finding(obstacles, node, json_text(line, "text"),
		    "Remove that cause, and try again.");
	result = json_is_object(result) ? json_copy(result) : json_object();
	json_object_del(result, "findings");
	json_object_set_new(json_object_get(data, "nodes"), node, result);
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
conclude_trial(const struct trial_round *round)
{
	struct request *r = round->request;
	json_t *finding = json_array_get(json_object_get(round->data,
					     "obstacles"),
	    0);
	char text[ERRMSG_MAX];
	size_t i;

	if (finding != NULL) {
		request_result(r, EXIT_REFUSED, format_finding(finding, text),
		    json_text(finding, "remedy"), round->data);
		return;
	}
	json_array_foreach(json_object_get(round->data, "notes"), i, finding)
		request_progress(r, format_finding(finding, text));
	json_decref(round->data);
	if (!request_starts_over(r))
		round->again(r);
}

static void
release_round(struct trial_round *round)
{
	struct request *r = round->request;

	if (--round->waiting > 0)
		return;
	if (request_release(r))
		json_decref(round->data);
	else if (round->again != NULL)
		conclude_trial(round);
	else {
		add_estimate(r, round->data);
		request_result(r, EXIT_DONE, "", NULL, round->data);
	}
	free(round);
}

static void
answered(void *arg, json_t *line)
{
	struct trial_answer *answer = arg;

	take_answer(answer->round->data, answer->node, line);
	release_round(answer->round);
	free(answer);
}

static void
ask(struct trial_round *round, const struct member *member, const char *work)
{
	struct request *r = round->request;
	struct trial_answer *answer = calloc(1, sizeof(*answer));
	json_t *args = json_copy(r->args);

	if (answer == NULL) {
		take_answer(round->data, member->name, NULL);
		json_decref(args);
		return;
	}
	answer->round = round;
	memcpy(answer->node, member->name, sizeof(answer->node));
	json_object_set_new(args, "work", json_string(work));
	round->waiting++;
	if (member->id == local_self(r->local))
		control_ask(r->control, "upgrade-work", args, answered, answer);
	else
		control_ask_node(r->control, member->name, "upgrade-work", args,
		    answered, answer);
}

/* Returns NULL if it has refused r. */
static struct trial_round *
begin_round(struct request *r, json_t *data, void (*again)(struct request *r))
{
	struct trial_round *round = calloc(1, sizeof(*round));

	if (round == NULL) {
		request_result(r, EXIT_REFUSED, "out of memory", NULL, data);
		return NULL;
	}
	*round = (struct trial_round){ r, data, 1, again };
	json_object_update_new(data,
	    json_pack("{s:{},s:[],s:[]}", "nodes", "obstacles", "notes"));
	r->pending++;
	return round;
}

void
upgrade_round(struct request *r, const char *work, json_t *data)
{
	const struct state *state = &r->local->state;
	const char *only = request_text_arg(r, "on");
	const bool discards = strcmp(work, "discard") == 0;
	struct trial_round *round = begin_round(r, data, NULL);

	if (round == NULL)
		return;
	for (uint32_t i = 0; i < state->member_count; i++) {
		const struct member *member = &state->members[i];

		if (only[0] != '\0' ? strcmp(only, member->name) == 0 :
			discards    ? member_has_postgresql(member) :
				      upgrade_takes_part(member))
			ask(round, member, work);
	}
	release_round(round);
}

/* Older agents do not know that work. */
static bool
can_verify(const struct request *r, const struct member *member)
{
	const struct view *view = &r->coordinator->view;

	return liveness_is_reporting(&r->local->state, view, member->id,
		   r->local->now) &&
	    view_of(view, member->id)->report.level >= LEVEL_RECOVERY;
}

bool
upgrade_awaits_trial(struct request *r, uint32_t major,
    const struct member *holder, void (*again)(struct request *r))
{
	const struct state *state = &r->local->state;
	/* In a rollback, the primary stays on its version. */
	const struct member *stays = holder->kept ? state_last_primary(state) :
						    NULL;
	struct trial_round *round;

	if (request_flag_arg(r, "verified") ||
	    !primary_is_healthy(state, &r->coordinator->view, r->local->now))
		return false;
	json_object_update_new(r->args,
	    json_pack("{s:b,s:i,s:b}", "verified", true, "to", (int)major,
		"restores", !holder->kept));
	round = begin_round(r, json_object(), again);
	if (round == NULL)
		return true;
	for (uint32_t i = 0; i < state->member_count; i++) {
		const struct member *member = &state->members[i];

		if (can_verify(r, member) &&
		    (member == holder ||
			(major != state->pg_major && member != stays &&
			    upgrade_takes_part(member))))
			ask(round, member, "verify");
	}
	release_round(round);
	return true;
}
