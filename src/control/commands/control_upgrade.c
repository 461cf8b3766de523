/*
 * control_upgrade.c - the control command `upgrade`, which tries, starts,
 * cancels, finishes or rolls back a major upgrade.  decide_upgrade.c takes the
 * steps of an upgrade that has started.
 */
#include "control_upgrade.h"

#include <string.h>

#include "../control_losses.h"
#include "core/liveness.h"

/* A restarted agent knows its PostgreSQL and has its lease within this time. */
#define AGENTS_MS 5000

/* ---- trying and starting ---- */

static void
try_it(struct request *r)
{
	struct database_verdict verdict;

	if (upgrade_make_plan(r, &verdict) &&
	    !request_awaits_losses(r, LOSSES_UPGRADE, 0))
		upgrade_round(r, "try",
		    upgrade_describe_plan(r, &verdict.command.u.upgrade.plan));
}

static void
rehearse(struct request *r)
{
	const struct member *member = state_member_named(&r->local->state,
	    request_text_arg(r, "on"));
	struct database_verdict verdict;

	if (member == NULL || !member->has_data)
		request_refuse(r, "Name one with --node.",
		    "the rehearsal needs a data node of this cluster");
	else if (upgrade_make_plan(r, &verdict))
		upgrade_round(r, "rehearse",
		    upgrade_describe_plan(r, &verdict.command.u.upgrade.plan));
}

static void
planned(struct request *r)
{
	struct database_verdict verdict;
	struct decide_input in;

	coordinator_input(r->coordinator, &in);
	upgrade_make_job(&in, json_number_of(r->args, "at_us"), &verdict);
	request_start_job(r, &verdict.command);
}

static void
start(struct request *r)
{
	struct database_verdict verdict;

	if (upgrade_make_plan(r, &verdict))
		request_propose(r, &verdict.command, planned);
}

static void
cancel(struct request *r)
{
	struct database_verdict verdict;
	struct decide_input in;

	coordinator_input(r->coordinator, &in);
	if (upgrade_judge_cancel(&in, &verdict))
		request_agree(r, &verdict.command);
	else
		upgrade_round(r, "discard", json_object());
}

/* ---- afterwards ---- */

static bool
lacks_backup(const struct state *state)
{
	return repository_is_set(state, 0) &&
	    state->repositories[0].full_us < state->upgrade.taken_us;
}

static void
describe(struct request *r, const struct database_verdict *verdict)
{
	const struct state *state = &r->local->state;
	const struct repository *first = &state->repositories[0];
	const struct member *last = state_last_primary(state);
	const bool last_is_lost = last == NULL || last == verdict->member ||
	    !liveness_is_reporting(state, &r->coordinator->view, last->id,
		r->local->now);

	request_data(r,
	    json_pack("{s:s,s:s,s:i,s:i,s:I,s:b,s:b,s:s,s:b,s:b,s:b}", "kept",
		verdict->member->name, "primary",
		last != NULL ? last->name : state_reign(state)->name, "major",
		(int)state->pg_major, "previous",
		(int)state->upgrade.previous.major, "taken_us",
		(json_int_t)state->upgrade.taken_us, "required",
		state->settings.durability == DURABILITY_REQUIRED,
		"lacks_backup", lacks_backup(state), "backup_error",
		first->backup.failures > 0 ? first->backup.text : "",
		"primary_is_lost", last_is_lost, "may_lag",
		!verdict->member->kept, "skips_archive",
		archived_is_kept(state) &&
		    verdict->command.type != CMD_JOB_START));
}

static void
finish(struct request *r)
{
	struct database_verdict verdict;
	struct decide_input in;

	coordinator_input(r->coordinator, &in);
	if (!upgrade_judge_finish(&in, &verdict))
		request_refuse(r, verdict.hint, "%s", verdict.text);
	else if (!request_flag_arg(r, "dry_run"))
		request_agree(r, &verdict.command);
	else if (lacks_backup(in.state) ||
	    !upgrade_awaits_trial(r, in.state->pg_major, verdict.member))
		describe(r, &verdict);
}

static void
roll_back(struct request *r)
{
	struct database_verdict verdict;
	struct decide_input in;

	coordinator_input(r->coordinator, &in);
	if (!upgrade_judge_rollback(&in, &verdict))
		request_refuse(r, verdict.hint, "%s", verdict.text);
	else if (!request_flag_arg(r, "accept_data_loss") ||
	    request_flag_arg(r, "dry_run")) {
		if (!upgrade_awaits_trial(r, in.state->upgrade.previous.major,
			verdict.member) &&
		    !request_awaits_losses(r, LOSSES_RESTORE, 0))
			describe(r, &verdict);
	} else if (verdict.command.type == CMD_JOB_START)
		request_start_job(r, &verdict.command);
	else
		request_agree(r, &verdict.command);
}

static bool
awaits_agents(struct request *r)
{
	struct decide_input in;

	coordinator_input(r->coordinator, &in);
	return request_awaits_restart(r) ||
	    (upgrade_is_early(&in) && request_retries(r, AGENTS_MS));
}

void
control_upgrade(struct request *r)
{
	static const struct {
		const char *what;
		void (*run)(struct request *r);
	} actions[] = { { "try", try_it }, { "rehearse", rehearse },
		{ "start", start }, { "cancel", cancel }, { "finish", finish },
		{ "rollback", roll_back } };

	for (size_t i = 0; i < sizeof(actions) / sizeof(actions[0]); i++)
		if (strcmp(request_text_arg(r, "what"), actions[i].what) == 0) {
			if (actions[i].run == cancel || !awaits_agents(r))
				actions[i].run(r);
			return;
		}
	request_answer(r, EXIT_USAGE_ERROR, NULL,
	    "unrecognized upgrade action");
}
