/*
 * control_upgrade.c - the control command `upgrade`, which tries, starts,
 * cancels, finishes or rolls back a major upgrade.  decide_upgrade.c takes the
 * steps of an upgrade that has started.
 */
#include "control_upgrade.h"

#include <stdio.h>
#include <string.h>

#include "core/liveness.h"
#include "net/control.h"

static struct upgrade_update *
new_command(const struct request *r, struct command *command,
    enum upgrade_change change)
{
	request_new_command(command, CMD_UPGRADE);
	command->based_on = r->local->state.version;
	command->u.upgrade.change = (uint8_t)change;
	return &command->u.upgrade;
}

/* ---- trying and starting ---- */

static void
try_it(struct request *r)
{
	struct upgrade_plan plan;

	if (upgrade_make_plan(r, &plan) &&
	    !request_awaits_level(r, LEVEL_UPGRADE))
		upgrade_round(r, "try", upgrade_describe_plan(r, &plan));
}

static void
rehearse(struct request *r)
{
	const struct member *member = state_member_named(&r->local->state,
	    request_text_arg(r, "on"));
	struct upgrade_plan plan;

	if (member == NULL || !member->has_data)
		request_result(r, EXIT_REFUSED,
		    "the rehearsal needs a data node of this cluster",
		    "Name one with --node.", NULL);
	else if (upgrade_make_plan(r, &plan))
		upgrade_round(r, "rehearse", upgrade_describe_plan(r, &plan));
}

static void
planned(void *arg, bool effect, const char *why)
{
	struct request *r = arg;
	const struct state *state = &r->local->state;
	struct command command;

	if (request_release(r))
		return;
	if (!effect) {
		request_not_agreed(r, why);
		return;
	}
	request_new_command(&command, CMD_JOB_START);
	command.u.job = (struct job){ .kind = JOB_SWITCHOVER,
		.step = JOB_STEP_PREPARE,
		.member_id = state_reign(state)->primary_id,
		.at_us = json_number_of(r->args, "at_us"),
		.args = UPGRADE_JOB };
	snprintf(command.why, sizeof(command.why),
	    "the upgrade from PostgreSQL %u to %u %s", state->pg_major,
	    state->upgrade.plan.major,
	    command.u.job.at_us != 0 ? "is scheduled" :
				       "is being prepared on every node");
	snprintf(command.u.job.text, sizeof(command.u.job.text), "%s",
	    command.why);
	request_start_job(r, &command);
}

static void
start(struct request *r)
{
	struct command command;

	if (!upgrade_make_plan(r,
		&new_command(r, &command, UPGRADE_PLAN)->plan) ||
	    request_awaits_level(r, LEVEL_UPGRADE))
		return;
	r->pending++;
	raftio_propose(r->local->raftio, &command, planned, r);
}

static void
cancel(struct request *r)
{
	const struct state *state = &r->local->state;
	struct command command;

	for (uint32_t i = 0; i < state->job_count; i++) {
		const struct job *job = &state->jobs[i];

		if (job->status != JOB_RUNNING || !job_is_upgrade(job))
			continue;
		new_command(r, &command, UPGRADE_CANCEL)->progress.job_id =
		    job->id;
		snprintf(command.why, sizeof(command.why),
		    "the upgrade was cancelled by the operator, and the "
		    "cluster stays on PostgreSQL %u",
		    state->pg_major);
		request_agree(r, &command);
		return;
	}
	upgrade_round(r, "discard", json_object());
}

/* ---- afterwards ---- */

/* Returns the kept member if its agent is there, or else refuses the request. */
static const struct member *
find_kept(struct request *r, const char *hint)
{
	const struct state *state = &r->local->state;
	const struct member *kept = state_kept_member(state);
	char text[NAME_MAX_LEN + 64];

	if (kept == NULL)
		request_result(r, EXIT_REFUSED,
		    "no node has stayed behind on another version", hint, NULL);
	else if (!liveness_is_reporting(state, &r->coordinator->view, kept->id,
		     r->local->now)) {
		snprintf(text, sizeof(text), "the agent of %s is not reporting",
		    kept->name);
		request_result(r, EXIT_REFUSED, text, "Run failoverctl status.",
		    NULL);
		return NULL;
	}
	return kept;
}

static json_t *
describe_kept(const struct state *state, const struct member *kept)
{
	const struct repository *first = &state->repositories[0];
	const bool lacks_backup = repository_is_set(state, 0) &&
	    first->full_us < state->upgrade.taken_us;
	const bool backup_failed = first->backup.failures > 0;

	return json_pack("{s:s,s:s,s:i,s:i,s:I,s:b,s:b,s:s}", "kept",
	    kept->name, "primary", state_reign(state)->name, "major",
	    (int)state->pg_major, "previous",
	    (int)state->upgrade.previous.major, "taken_us",
	    (json_int_t)state->upgrade.taken_us, "required",
	    state->settings.durability == DURABILITY_REQUIRED, "lacks_backup",
	    lacks_backup, "backup_error",
	    backup_failed ? first->backup.text : "");
}

static void
finish(struct request *r)
{
	const struct state *state = &r->local->state;
	const struct member *kept = find_kept(r, "There is nothing to finish.");
	struct command command;

	if (kept == NULL)
		return;
	if (request_flag_arg(r, "dry_run")) {
		request_result(r, EXIT_DONE, "", NULL,
		    describe_kept(state, kept));
		return;
	}
	(void)new_command(r, &command, UPGRADE_FINISH);
	snprintf(command.why, sizeof(command.why),
	    "%s is copied to PostgreSQL %u, by order of the operator",
	    kept->name, state->pg_major);
	request_agree(r, &command);
}

static void
roll_back(struct request *r)
{
	static const char restore[] =
	    "The way back is failoverctl restore --to a time before the change "
	    "of version.";
	const struct state *state = &r->local->state;
	const struct member *kept = find_kept(r, restore);
	struct command command;

	if (kept == NULL)
		return;
	if (state->upgrade.went_back)
		request_result(r, EXIT_REFUSED,
		    "the upgrade has already been rolled back",
		    "Run failoverctl upgrade --finish.", NULL);
	else if (kept->no_failover || kept->maintenance_us != 0 ||
	    kept->apply_delay_ms != 0)
		request_result(r, EXIT_REFUSED,
		    "the node that has stayed behind may not become primary",
		    "End its maintenance, and remove its tags no_failover and "
		    "apply_delay.",
		    NULL);
	else if (!request_flag_arg(r, "accept_data_loss") ||
	    request_flag_arg(r, "dry_run"))
		request_result(r, EXIT_DONE, "", NULL,
		    describe_kept(state, kept));
	else {
		(void)new_command(r, &command, UPGRADE_ROLL_BACK);
		snprintf(command.why, sizeof(command.why),
		    "the cluster returns to PostgreSQL %u on %s, by order of "
		    "the operator; data loss accepted",
		    state->upgrade.previous.major, kept->name);
		request_agree(r, &command);
	}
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
			actions[i].run(r);
			return;
		}
	request_result(r, EXIT_USAGE_ERROR, "unrecognized upgrade action", NULL,
	    NULL);
}
