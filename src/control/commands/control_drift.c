/*
 * control_drift.c - requests that compare the nodes' configurations
 * immediately.
 *
 * A slow node never delays a command for long: the node's previous result is
 * used instead.
 */
#include "../control_internal.h"
#include "core/primary_health.h"
#include "core/shorten.h"
#include "execute/drift_watch.h"
#include "execute/text_fetch.h"
#include "net/control.h"
#include "status/status.h"

#define ROUND_MS 10000 /* timeout for comparing the configuration of one node */
/* how long the commands "check" and "reload" wait for the nodes' answers */
#define NORMAL_WAIT_MS 3000
/*
 * how long a change of the primary waits for the nodes to compare their
 * configurations
 */
#define SHORT_WAIT_MS 300

static bool
has_waited(const struct request *r, int64_t ms)
{
	return monotime_diff_ms(r->local->now, r->waiting_since) > ms;
}

/*
 * Starts comparing this node's configuration with the primary's, and makes the
 * request wait for the result.  A node without PostgreSQL has nothing to
 * compare.
 */
static void
await_round(struct request *r, bool scan, void (*waiting)(struct request *))
{
	r->comparing.round = r->server->probe == NULL ?
	    0 :
	    drift_watch_ask(r->parts->drift, scan);
	r->waiting = waiting;
	r->waiting_since = r->local->now;
}

/* ---- one node ---- */

static void
await_summary(struct request *r)
{
	const struct drift_watch *watch = r->parts->drift;

	if (watch->summarized >= r->comparing.round && watch->summary != NULL)
		request_result(r, EXIT_DONE, "", NULL,
		    text_fetch_piece(watch->summary, r->args));
	else if (has_waited(r, ROUND_MS) ||
	    (watch->ended == watch->begun &&
		watch->ended >= r->comparing.round))
		request_result(r, EXIT_CANNOT_TELL,
		    "could not compare the configuration: PostgreSQL is not "
		    "responding, or the primary is changing",
		    NULL, NULL);
}

void
control_config_summary(struct request *r)
{
	if (request_is_for_another(r))
		return;
	if (json_number_of(r->args, "offset") == 0) {
		await_round(r, request_flag_arg(r, "scan"), await_summary);
		return;
	}
	r->waiting = await_summary;
	r->waiting_since = r->local->now;
	await_summary(r);
}

/*
 * The main loop sends this node's report before it answers requests, so the
 * coordinator already has the result of the configuration comparison when this
 * answer arrives.
 */
static void
await_comparison(struct request *r)
{
	if (r->parts->drift->ended >= r->comparing.round ||
	    has_waited(r, ROUND_MS))
		request_result(r, EXIT_DONE, "", NULL, NULL);
}

void
control_config_compare(struct request *r)
{
	await_round(r, true, await_comparison);
}

/* ---- all nodes ---- */

static void
node_compared(void *arg, json_t *line)
{
	struct request *r = arg;

	(void)line;
	if (!request_release(r)) {
		r->comparing.unanswered--;
		local_ask_turn(r->local, TURN_STEP);
	}
}

static void
send_differences(struct request *r)
{
	json_t *warnings = status_differences(r->coordinator), *one;
	char text[2 * ERRMSG_MAX];
	const char *command;
	size_t i;

	json_array_foreach(warnings, i, one) {
		command = json_text(one, "command");
		shorten_format(text, sizeof(text), "WARNING: %s%s%s",
		    json_text(one, "text"), command[0] != '\0' ? " Run: " : "",
		    command);
		request_progress(r, text);
	}
	r->last_progress[0] = '\0';
	json_decref(warnings);
}

static void
await_nodes(struct request *r)
{
	if ((r->comparing.unanswered > 0 ||
		r->parts->drift->ended < r->comparing.round) &&
	    !has_waited(r, r->comparing.patience_ms))
		return;
	r->waiting = NULL;
	r->waiting_since = monotime_never();
	r->comparing.then(r);
}

void
request_compare(struct request *r, void (*then)(struct request *))
{
	const struct state *state = &r->local->state;
	const struct member *member;
	uint32_t primary;

	if (state_phase(state) != REIGN_OPEN) {
		then(r);
		return;
	}
	primary = state_reign(state)->primary_id;
	r->comparing.then = then;
	r->comparing.patience_ms = NORMAL_WAIT_MS;
	await_round(r, primary != local_self(r->local), await_nodes);
	for (member = state->members;
	     member < state->members + state->member_count; member++) {
		if (!member->has_data || member->id == primary ||
		    member->id == local_self(r->local))
			continue;
		r->pending++;
		r->comparing.unanswered++;
		control_ask_node(r->control, member->name, "config-compare",
		    json_object(), node_compared, r);
	}
}

bool
request_names_differences(struct request *r, void (*again)(struct request *))
{
	const struct state *state = &r->local->state;

	if (r->comparing.then != NULL || state_phase(state) != REIGN_OPEN ||
	    !primary_is_healthy(state, &r->coordinator->view, r->local->now)) {
		send_differences(r);
		return false;
	}
	request_compare(r, again);
	r->comparing.patience_ms = SHORT_WAIT_MS;
	return true;
}

static void
answer_differences(struct request *r)
{
	if (request_starts_over(r))
		return;
	send_differences(r);
	request_result(r, EXIT_DONE, "", NULL, NULL);
}

void
control_config_differences(struct request *r)
{
	request_compare(r, answer_differences);
}
