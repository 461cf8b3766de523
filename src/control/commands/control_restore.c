/*
 * control_restore.c - the control command `restore`, which requests, removes or
 * accepts a restored copy.  decide_restore.c takes the subsequent steps.
 */
#include <stdio.h>
#include <string.h>

#include "control_upgrade.h"
#include "pgbackrest/messages.h"

static struct restore *
new_command(struct request *r, struct command *command,
    enum restore_change change)
{
	request_new_command(command, CMD_RESTORE);
	command->based_on = r->local->state.version;
	command->u.restore.change = (uint8_t)change;
	command->u.restore.restore.timeline = r->local->state.restore.timeline;
	return &command->u.restore.restore;
}

static void
begin(struct request *r)
{
	const struct member *member = state_member_named(&r->local->state,
	    request_text_arg(r, "on"));
	const json_t *plan = json_object_get(r->args, "plan");
	struct command command;
	struct restore *restore = new_command(r, &command, RESTORE_BEGIN);
	const size_t len = json_dumpb(plan, restore->plan, PLAN_MAX_LEN,
	    JSON_COMPACT);

	if (request_lacks_repository(r))
		return;
	if (member == NULL || len == 0 || len > PLAN_MAX_LEN) {
		request_result(r, EXIT_REFUSED,
		    member == NULL ? "the node chosen for the restore is not a "
				     "member" :
				     "the directory paths for the restore are "
				     "too long",
		    NULL, NULL);
		return;
	}
	restore->member_id = member->id;
	restore->timeline = (uint32_t)restore_plan_read(plan).newest_timeline;
	snprintf(command.why, sizeof(command.why),
	    "%s is restoring a copy of the database, as requested by the "
	    "operator",
	    member->name);
	request_agree(r, &command);
}

static void
cancel(struct request *r)
{
	struct command command;
	struct restore *restore = new_command(r, &command, RESTORE_CANCEL);

	snprintf(command.why, sizeof(command.why),
	    "the restored copy is being removed at the operator's request");
	memcpy(restore->text, command.why, sizeof(restore->text));
	request_agree(r, &command);
}

/*
 * Accepting a copy from before a major upgrade changes the version too, which the
 * state must know first.  Returns true if the request is refused or has to wait.
 */
static bool
awaits_other_version(struct request *r, const struct member *holder)
{
	const struct state *state = &r->local->state;
	json_auto_t *plan = json_loads(state->restore.plan, 0, NULL);
	const uint64_t system =
	    (uint64_t)restore_plan_read(plan).system_identifier;
	struct command command;

	if (system == 0 || system == state->system_identifier)
		return false;
	if (system != state->upgrade.previous.system_identifier) {
		request_refuse(r,
		    "Extract what you need with pg_dump, and run failoverctl "
		    "restore --cancel.",
		    "the copy cannot be accepted, because the major version "
		    "has changed more than once since its time");
		return true;
	}
	if (upgrade_awaits_trial(r, state->upgrade.previous.major, holder))
		return true;
	if (state->upgrade.restored_timeline == state->restore.timeline)
		return false;
	request_new_command(&command, CMD_UPGRADE);
	command.based_on = state->version;
	command.u.upgrade.change = UPGRADE_RESTORED;
	request_propose(r, &command, request_run);
	return true;
}

/* The job starts the copy once more, so only the direct way needs a trial. */
static void
accept_copy(struct request *r)
{
	struct database_verdict verdict;
	struct decide_input in;

	coordinator_input(r->coordinator, &in);
	if (!restore_judge_accept(&in, request_flag_arg(r, "accept_data_loss"),
		&verdict)) {
		request_refuse(r, verdict.hint, "%s", verdict.text);
		return;
	}
	if (awaits_other_version(r, verdict.member))
		return;
	if (verdict.command.type == CMD_JOB_START)
		request_start_job(r, &verdict.command);
	else if (!upgrade_awaits_trial(r, in.state->pg_major, verdict.member))
		request_agree(r, &verdict.command);
}

void
control_restore(struct request *r)
{
	const char *what = request_text_arg(r, "what");

	if (strcmp(what, "begin") == 0)
		begin(r);
	else if (r->local->state.restore.step == RESTORE_NONE)
		request_refuse(r, "Run failoverctl restore --to TIME first.",
		    "there is no restored copy");
	else if (strcmp(what, "accept") == 0)
		accept_copy(r);
	else if (strcmp(what, "cancel") == 0)
		cancel(r);
	else
		request_answer(r, EXIT_USAGE_ERROR, NULL,
		    "the restore action must be \"begin\", \"accept\" or "
		    "\"cancel\"");
}
