/*
 * control_forecast.c - refuses a command that would stop writes or lose the last
 * copy of a commit, and tells when a host may be switched off.
 *
 * The judgement is that of forecast_change(); this file adds no rule.
 */
#include "control_forecast.h"

#include <string.h>

#include "core/shorten.h"
#include "core/sites.h"
#include "lib/log.h"
#include "lib/path.h"

#define POLL_MS 100
/* The votes move one at a time, a little more than a lease apart. */
#define VOTES_LEASES   8
#define VOTES_GRACE_MS 30000

static const struct {
	const char *name, *remedy;
} harms[] = {
	[HARM_NO_MAJORITY] = { "no_majority",
	    "First bring back the other voters and end their maintenance, or "
	    "run failoverctl remove for those that are permanently lost." },
	[HARM_NO_PRIMARY] = { "no_primary",
	    "Wait until failoverctl status shows a healthy primary and a "
	    "standby that can take over." },
	[HARM_COMMITS_WAIT] = { "commits_wait",
	    "First bring back or add a standby, or run failoverctl config set "
	    "durability=preferred." },
	[HARM_LAST_COPY] = { "last_copy",
	    "Run failoverctl status to see how the commits can be kept." },
};

/* ---- before a change ---- */

/* Two commands that are each harmless may not be so together. */
static bool
has_unapplied_entries(const struct request *r)
{
	const struct raft *raft = raftio_raft(r->local->raftio);

	return raft->applied < raft_last_index(raft);
}

static void
refuse(struct request *r, const struct consequence *consequence)
{
	request_result(r, EXIT_REFUSED, consequence->text,
	    PATH_FORMAT("%s To go on regardless, add --force.",
		harms[consequence->harm].remedy),
	    json_pack("{s:s}", "harm", harms[consequence->harm].name));
}

bool
request_may_change(struct request *r, const struct change *change)
{
	struct consequence consequence;
	struct decide_input input;

	if (has_unapplied_entries(r)) {
		request_wait(r, request_run);
		return false;
	}
	if (request_is_held_by_window(r))
		return false;
	coordinator_input(r->coordinator, &input);
	forecast_change(&input, change, &consequence);
	/* With --replace-node, the operator has declared the node lost. */
	if (consequence.harm != HARM_NONE && !request_flag_arg(r, "force") &&
	    !request_flag_arg(r, "replace_node")) {
		refuse(r, &consequence);
		return false;
	}
	/* A command that is run again has already warned. */
	if (strcmp(r->forecast.warning, consequence.text) == 0)
		return true;
	shorten_copy(r->forecast.warning, sizeof(r->forecast.warning),
	    consequence.text);
	if (consequence.text[0] == '\0')
		return true;
	if (!request_flag_arg(r, "dry_run"))
		log_info("control", "%s: %s", r->cmd, consequence.text);
	request_notice(r, PATH_FORMAT("WARNING: %s.", consequence.text));
	return true;
}

bool
request_may_propose(struct request *r, const struct command *command)
{
	return request_may_change(r, &(struct change){ .command = command });
}

void
request_propose_checked(struct request *r, const struct command *command,
    request_fn *then)
{
	char why[TEXT_MAX_LEN + 1];
	struct decide_input input;

	if (!request_may_propose(r, command))
		return;
	if (!request_flag_arg(r, "dry_run")) {
		request_propose(r, command, then);
		return;
	}
	coordinator_input(r->coordinator, &input);
	if (forecast_has_effect(&input, command, why))
		request_done(r, NULL, DRY_RUN_ACCEPTED);
	else
		request_refuse(r, NULL, "%s", why);
}

/* ---- before a host is switched off ---- */

void
control_stop_forecast(struct request *r)
{
	const struct state *state = &r->local->state;
	const char *site = request_text_arg(r, "site");
	struct consequence consequence;
	struct change change = { 0 };
	struct decide_input input;

	if (has_unapplied_entries(r)) {
		request_wait(r, request_run);
		return;
	}
	for (uint32_t i = 0; i < state->member_count; i++) {
		const struct member *member = &state->members[i];

		if (site[0] != '\0' ? site_has(site, member) :
				      member == request_member(r))
			change.stopped.lost[change.stopped.lost_count++] =
			    member->id;
	}
	coordinator_input(r->coordinator, &input);
	forecast_change(&input, &change, &consequence);
	request_result(r, EXIT_DONE,
	    consequence.harm != HARM_NONE ?
		consequence.text :
		consequence.awaits_votes ?
		"all writes would stop, because the votes have not moved to "
		"other nodes" :
		"",
	    NULL, json_pack("{s:b}", "awaits_votes", consequence.awaits_votes));
}

static void
ask_forecast(struct request *r)
{
	r->forecast.ask_at = monotime_add_ms(r->local->now, POLL_MS);
	request_forget_answers(r, "stop-forecast");
	request_ask(r, r->local->conf.node, "stop-forecast",
	    json_copy(json_object_get(r->args, "hosts")));
}

static void
watch_votes(struct request *r)
{
	const json_t *line = json_object_get(request_answers(r,
						 "stop-forecast"),
	    r->local->conf.node);
	const json_int_t status = json_number_of(line, "exit");
	const json_t *data = json_object_get(line, "data");

	if (request_lacks_answers(r, "stop-forecast"))
		return;
	if ((status == EXIT_DONE && !json_flag(data, "awaits_votes")) ||
	    request_has_waited(r,
		VOTES_GRACE_MS +
		    VOTES_LEASES * r->local->state.lease_longest_ms))
		r->forecast.then(r, json_text(line, "text"));
	else {
		request_progress(r, "waiting for the votes to move");
		if (!monotime_before(r->local->now, r->forecast.ask_at))
			ask_forecast(r);
	}
}

void
request_await_votes(struct request *r, json_t *hosts,
    void (*then)(struct request *r, const char *danger))
{
	json_object_set_new(r->args, "hosts", hosts);
	r->forecast.then = then;
	request_wait(r, watch_votes);
	ask_forecast(r);
}
