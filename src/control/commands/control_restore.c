/*
 * control_restore.c - the control command `restore`, which requests, removes or
 * accepts a restored copy.  decide_restore.c takes the subsequent steps.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../control_internal.h"
#include "backup/messages.h"
#include "core/liveness.h"
#include "core/primary_health.h"
#include "net/control.h"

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
 * Returns why the node with the copy cannot become primary, or NULL if it can.
 */
static const char *
why_not_promotable(const struct request *r, const struct member *member)
{
	const struct state *state = &r->local->state;

	if (state->restore.step != RESTORE_READY)
		return "has not finished restoring the backup";
	if (member == NULL ||
	    liveness_of(state, &r->coordinator->view, member->id,
		r->local->now) != LIVENESS_FRESH)
		return "has the restored copy, but is not reporting";
	if (member->no_failover || member->apply_delay_ms != 0)
		return "has the restored copy, but is tagged no_failover or "
		       "apply_delay";
	if (member->maintenance_us != 0 || member->leaving)
		return "has the restored copy, but is in maintenance or being "
		       "removed";
	return NULL;
}

/*
 * Accepts the copy without a switchover, and so without first archiving the
 * primary's last commits.
 */
static void
take_at_once(struct request *r)
{
	struct command command;

	if (!request_flag_arg(r, "accept_data_loss")) {
		request_result(r, EXIT_REFUSED,
		    "the primary is not healthy, so its last commits cannot be "
		    "archived before the database is replaced",
		    "Add --accept-data-loss to continue without those commits.",
		    NULL);
		return;
	}
	(void)new_command(r, &command, RESTORE_TAKE);
	command.u.restore.stop_ms = MS_UNKNOWN;
	command.u.restore.lost_bytes = BYTES_UNKNOWN;
	snprintf(command.why, sizeof(command.why),
	    "the restored copy replaces the database at the operator's "
	    "request; data loss accepted");
	request_agree(r, &command);
}

static void
previous_noted(void *arg, bool effect, const char *why)
{
	struct request *r = arg;

	if (request_release(r))
		return;
	if (!effect)
		request_not_agreed(r, why);
	else if (!request_starts_over(r))
		control_restore(r);
}

/*
 * Accepting a copy from before a major upgrade changes the version too, which the
 * state must know first.  Returns true if the request is refused or has to wait.
 */
static bool
awaits_other_version(struct request *r)
{
	const struct state *state = &r->local->state;
	json_t *plan = json_loads(state->restore.plan, 0, NULL);
	const uint64_t system =
	    (uint64_t)restore_plan_read(plan).system_identifier;
	struct command command;

	json_decref(plan);
	if (system == 0 || system == state->system_identifier ||
	    state->upgrade.restored_timeline == state->restore.timeline)
		return false;
	if (system != state->upgrade.previous.system_identifier) {
		request_result(r, EXIT_REFUSED,
		    "the copy is not of the version that the cluster ran last "
		    "before this one, so it cannot be accepted",
		    "Extract what you need with pg_dump, and run failoverctl "
		    "restore --cancel.",
		    NULL);
		return true;
	}
	request_new_command(&command, CMD_UPGRADE);
	command.based_on = state->version;
	command.u.upgrade.change = UPGRADE_RESTORED;
	r->pending++;
	raftio_propose(r->local->raftio, &command, previous_noted, r);
	return true;
}

static void
accept_copy(struct request *r)
{
	const struct state *state = &r->local->state;
	const struct member *member = state_member(state,
	    state->restore.member_id);
	const char *why = why_not_promotable(r, member);
	char text[ERRMSG_MAX];
	struct command command;

	if (why != NULL) {
		snprintf(text, sizeof(text), "%s %s",
		    state_name(state->restore.member_id, state), why);
		request_result(r, EXIT_REFUSED, text, NULL, NULL);
		return;
	}
	if (awaits_other_version(r))
		return;
	if (request_flag_arg(r, "accept_data_loss") ||
	    !primary_is_healthy(state, &r->coordinator->view, r->local->now)) {
		take_at_once(r);
		return;
	}
	request_new_command(&command, CMD_JOB_START);
	command.u.job = (struct job){ .kind = JOB_SWITCHOVER,
		.step = JOB_STEP_PREPARE,
		.member_id = member->id,
		.args = RESTORE_JOB,
		.text =
		    "stopping the restored copy and running a checkpoint on "
		    "the primary" };
	snprintf(command.why, sizeof(command.why),
	    "accepting the restored copy on %s", member->name);
	request_start_job(r, &command);
}

void
control_restore(struct request *r)
{
	const char *what = request_text_arg(r, "what");

	if (strcmp(what, "begin") == 0)
		begin(r);
	else if (r->local->state.restore.step == RESTORE_NONE)
		request_result(r, EXIT_REFUSED, "there is no restored copy",
		    "Run failoverctl restore --to TIME first.", NULL);
	else if (strcmp(what, "accept") == 0)
		accept_copy(r);
	else if (strcmp(what, "cancel") == 0)
		cancel(r);
	else
		request_result(r, EXIT_USAGE_ERROR,
		    "the restore action must be \"begin\", \"accept\" or "
		    "\"cancel\"",
		    NULL, NULL);
}
