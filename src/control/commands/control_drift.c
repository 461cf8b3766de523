/*
 * control_drift.c - requests that compare the nodes' configurations
 * immediately.
 *
 * A slow node never delays a command for long: the node's previous result is
 * used instead.
 */
#include "../control_internal.h"
#include "configuration/configuration_messages.h"
#include "execute/drift_watch.h"
#include "execute/rule_sharing.h"
#include "execute/text_fetch.h"
#include "status/status.h"

#define ROUND_MS 10000 /* timeout for comparing the configuration of one node */
/* how long the commands "check" and "reload" wait for the nodes' answers */
#define NORMAL_WAIT_MS 3000
/*
 * how long a change of the primary waits for the nodes to compare their
 * configurations
 */
#define SHORT_WAIT_MS 300

/*
 * Starts comparing this node's configuration with the primary's, and makes the
 * request wait for the result.  A node without PostgreSQL has nothing to
 * compare.
 */
static void
await_round(struct request *r, bool scan, void (*waiting)(struct request *))
{
	r->drift_round = r->server->probe == NULL ?
	    0 :
	    drift_watch_ask(r->parts->drift, scan);
	request_wait(r, waiting);
}

/* ---- one node ---- */

static void
await_summary(struct request *r)
{
	const struct drift_watch *watch = r->parts->drift;

	if (watch->summarized >= r->drift_round && watch->summary != NULL)
		request_data(r, text_fetch_piece(watch->summary, r->args));
	else if (request_has_waited(r, ROUND_MS) ||
	    (watch->ended == watch->begun && watch->ended >= r->drift_round))
		request_answer(r, EXIT_CANNOT_TELL, NULL,
		    "could not compare the configuration: PostgreSQL is not "
		    "responding, or the primary is changing");
}

void
control_config_summary(struct request *r)
{
	const struct config_fetch args = config_fetch_read(r->args);

	if (args.offset == 0) {
		await_round(r, args.scan.value, await_summary);
		return;
	}
	request_wait(r, await_summary);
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
	if (r->parts->drift->ended >= r->drift_round ||
	    request_has_waited(r, ROUND_MS))
		request_data(r, NULL);
}

void
control_config_compare(struct request *r)
{
	await_round(r, true, await_comparison);
}

/* ---- all nodes ---- */

static void
send_differences(struct request *r)
{
	struct assessment s = { .state = &r->local->state,
		.reign = state_reign(&r->local->state),
		.view = &r->coordinator->view };

	if (s.reign != NULL)
		status_warn_of_differences(&s);
	WARNING_EACH(&s, one)
		request_notice(r,
		    PATH_FORMAT("WARNING: %s%s%s", one->text,
			one->command[0] != '\0' ? " Run: " : "", one->command));
	assessment_free(&s);
}

static bool
awaits_comparison(struct request *r, int64_t patience_ms)
{
	const struct state *state = &r->local->state;

	if (state_phase(state) != REIGN_OPEN ||
	    !request_ask(r, r->local->conf.node, "config-compare",
		json_object()))
		return false;
	for (uint32_t i = 0; i < state->member_count; i++)
		if (state->members[i].has_data)
			request_ask(r, state->members[i].name, "config-compare",
			    json_object());
	request_await_answers(r, "config-compare", patience_ms, request_run);
	return true;
}

bool
request_awaits_comparison(struct request *r)
{
	return awaits_comparison(r, NORMAL_WAIT_MS);
}

/* An edit that the primary has not shared yet would be undone by the next one. */
static bool
awaits_rules(struct request *r)
{
	if (!request_ask(r, state_reign(&r->local->state)->name, "config-rules",
		MESSAGE_JSON_OF(config_rules, .awaits = true, .hba = "",
		    .ident = "")))
		return false;
	request_await_answers(r, "config-rules", RULE_SHARING_WAIT_MS,
	    request_run);
	return true;
}

bool
request_names_differences(struct request *r)
{
	if (r->has_named_differences)
		return false;
	if (request_primary_is_healthy(r) &&
	    (awaits_rules(r) || awaits_comparison(r, SHORT_WAIT_MS)))
		return true;
	r->has_named_differences = true;
	send_differences(r);
	return false;
}

void
control_config_differences(struct request *r)
{
	if (request_awaits_comparison(r))
		return;
	send_differences(r);
	request_data(r, NULL);
}
