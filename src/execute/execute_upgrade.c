/*
 * execute_upgrade.c - carries out this node's part in a major upgrade.
 *
 * This file gathers the facts for the table in upgrade_steps.c, and has
 * failover-upgrade do the work that the table chooses.
 */
#include "execute_upgrade.h"

#include <stdlib.h>
#include <string.h>

#include "core/shorten.h"
#include "core/upgrade_steps.h"
#include "execute/work_copy.h"
#include "execute/work_upgrade.h"
#include "execute_primary.h"
#include "execute_rejoin.h"
#include "lib/allocate.h"
#include "lib/json_text.h"
#include "lib/log.h"

/* Work that has failed is repeated after these times. */
#define AGAIN_MS	 1000
#define ANALYZE_AGAIN_MS 60000
/* Data that is left behind is checked this often, and within this time. */
#define CHECK_EVERY_MS 5000
#define CHECK_MOST_MS  30000

struct upgrade_part {
	bool known;   /* The marker has been read since it may have changed. */
	bool started; /* The marker has been read once by this agent. */
	struct upgrade_marker marker;
	bool dry_run_left;

	/* The last check of left-behind data, and the one that is running. */
	struct report_way_back way_back, checking;
	uint64_t checked_epoch; /* the change of version that they are about */
	monotime_t check_at;
	/* The programs of an empty data directory suit this change of version. */
	uint64_t adapted_epoch;

	struct child *child;
	enum upgrade_work working;
	uint32_t job_id; /* of the running work, or of the error */
	bool cancelled;
	monotime_t begun, retry_at, analyze_at;
	/* why this node cannot go on with that job, or "" */
	char error[TEXT_MAX_LEN + 1];
	uint64_t analyzed_epoch;
	char unanalyzed[TEXT_MAX_LEN + 1];
};

struct upgrade_part *
upgrade_part_new(void)
{
	return allocate(sizeof(struct upgrade_part));
}

/* ---- the marker ---- */

/* Everything that was known about the data directory is invalid now. */
static void
forget_data(struct execute *ex)
{
	guarded_forget_control(ex->server);
	ex->markers_known = ex->history.known = false;
}

static int
follow_switch(struct execute *ex, char *errmsg)
{
	struct work_look locate = { 0 };

	upgrade_side_apply(&ex->upgrade->marker.to, &ex->local->conf);
	forget_data(ex);
	wal_check_forget(ex->server);
	run_seal_forget(&ex->server->seal);
	relapse_forget(ex);
	if (execute_perform(ex, TASK_LOCATE, &locate) == 0)
		return 0;
	memcpy(errmsg, locate.task.errmsg, ERRMSG_MAX);
	return -1;
}

static bool
read_marker(struct execute *ex)
{
	struct upgrade_part *part = ex->upgrade;
	const uint8_t before = part->marker.phase;
	struct upgrade_look found = { .marker = &part->marker,
		.at_start = !part->started };
	char *errmsg = found.look.task.errmsg;

	if (part->known)
		return true;
	if (execute_perform(ex, TASK_READ_UPGRADE, &found.look) != 0 ||
	    (part->marker.phase == UPGRADING_SWITCHED && part->started &&
		before != UPGRADING_SWITCHED &&
		follow_switch(ex, errmsg) != 0)) {
		part->marker.phase = before;
		execute_result(ex, ORDER_RUNNING, "%s", errmsg);
		return false;
	}
	if (!part->started)
		part->dry_run_left = found.dry_run_left;
	part->known = part->started = true;
	local_ask_turn(ex->local, TURN_REPORT);
	return true;
}

/* ---- the work ---- */

static bool
is_for_job(enum upgrade_work work)
{
	return work >= UPGRADE_WORK_PREPARE && work <= UPGRADE_WORK_FETCH;
}

static void
fail_job(struct execute *ex, uint32_t job_id, const char *why)
{
	ex->upgrade->job_id = job_id;
	shorten_copy(ex->upgrade->error, sizeof(ex->upgrade->error), why);
	local_ask_turn(ex->local, TURN_REPORT);
}

static void
note_failure(struct execute *ex, enum upgrade_work work, const char *why)
{
	struct upgrade_part *part = ex->upgrade;

	log_error("upgrade", "%s failed: %s", upgrade_work_name(work), why);
	if (is_for_job(work))
		fail_job(ex, part->job_id, why);
	else if (work == UPGRADE_WORK_ANALYZE)
		part->analyze_at = monotime_add_ms(ex->local->now,
		    ANALYZE_AGAIN_MS);
	else if (work != UPGRADE_WORK_DISCARD) {
		part->retry_at = monotime_add_ms(ex->local->now, AGAIN_MS);
		shorten_copy(part->error, sizeof(part->error), why);
	}
}

static void
note_success(struct execute *ex, enum upgrade_work work)
{
	struct upgrade_part *part = ex->upgrade;

	log_info("upgrade", "%s took %lld ms", upgrade_work_name(work),
	    (long long)monotime_diff_ms(ex->local->now, part->begun));
	if (work == UPGRADE_WORK_ADAPT) {
		part->adapted_epoch = part->checked_epoch;
		/* An empty directory may need no switch, which would read this anew. */
		ex->server->pg.major = 0;
	}
	if (work == UPGRADE_WORK_ANALYZE)
		part->analyzed_epoch = ex->local->state.upgrade.epoch;
	/* Preparing has revoked some privileges of the replication role. */
	if (work == UPGRADE_WORK_UNDO)
		primary_renew_roles(ex);
	if (work == UPGRADE_WORK_UNDO && !ex->server->guarded)
		forget_data(ex);
	if (!is_for_job(work) && state_open_upgrade(&ex->local->state) == NULL)
		part->error[0] = '\0';
}

static void
note_check(struct execute *ex, const char *error)
{
	struct upgrade_part *part = ex->upgrade;

	shorten_copy(part->checking.error, sizeof(part->checking.error), error);
	if (error[0] != '\0' &&
	    strcmp(part->checking.error, part->way_back.error) != 0)
		log_warning("upgrade",
		    "the previous version cannot be started: %s", error);
	part->way_back = part->checking;
	part->check_at = monotime_add_ms(ex->local->now, CHECK_EVERY_MS);
}

static void
work_done(void *arg, const struct child_result *result)
{
	struct execute *ex = arg;
	struct upgrade_part *part = ex->upgrade;
	const enum upgrade_work work = part->working;
	const char *error = result->exit_status == EXIT_FAILURE ?
	    result->last_line :
	    result->error;

	ex->local->now = local_clock(ex->local);
	if (work == UPGRADE_WORK_KEEP)
		note_check(ex, result->ok ? "" : error);
	else if (result->ok)
		note_success(ex, work);
	else if (!part->cancelled)
		note_failure(ex, work, error);
	upgrade_end(ex);
	part->known = false;
	local_ask_turn(ex->local, TURN_STEP);
}

static void
read_line(void *arg, const char *line, bool from_stderr)
{
	json_t *finding = from_stderr ? NULL : json_loads(line, 0, NULL);
	struct upgrade_part *part = ((struct execute *)arg)->upgrade;
	struct report_way_back *check = &part->checking;

	if (json_object_get(finding, "timeline") != NULL) {
		check->system_identifier = (uint64_t)json_number_of(finding,
		    "system");
		check->timeline = (uint32_t)json_number_of(finding, "timeline");
		check->lsn.value = (uint64_t)json_number_of(finding, "lsn");
	}
	if (json_object_get(finding, "unanalyzed") != NULL)
		shorten_copy(part->unanalyzed, sizeof(part->unanalyzed),
		    json_text(finding, "unanalyzed"));
	if (json_text(finding, "note")[0] != '\0')
		log_info("upgrade", "%s", json_text(finding, "note"));
	json_decref(finding);
}

static void
fill_request(const struct execute *ex, struct upgrade_request *request)
{
	const struct state *state = &ex->local->state;
	const struct upgrade *upgrade = &state->upgrade;
	const struct job *job = state_open_upgrade(state);
	const struct member *primary = state_member(state,
	    state_reign(state)->primary_id);

	request->job_id = job != NULL ? job->id : 0;
	request->major = is_for_job(request->work) ? upgrade->plan.major :
						     state->pg_major;
	upgrade_request_from_state(state, local_self(ex->local), request);
	request->restored_timeline = ex->order.restore;
	request->checkpoint = upgrade->progress.checkpoint;
	if (is_for_job(request->work)) {
		request->system_identifier =
		    upgrade->progress.next.system_identifier;
		request->catalog_version =
		    upgrade->progress.next.catalog_version;
	}
	if (primary != NULL)
		memcpy(request->source, primary->pg_address,
		    sizeof(request->source));
}

static void
begin_work(struct execute *ex, const struct upgrade_step *step)
{
	struct upgrade_part *part = ex->upgrade;
	struct upgrade_request request = { .work = step->work };
	const struct spawn spawn = { .kind = SPAWN_UPGRADE,
		.pg = &ex->server->pg,
		.upgrade_program = ex->server->upgrade_program,
		.upgrade = &request,
		.conf = &ex->local->conf,
		.line = read_line,
		.done = work_done,
		.arg = ex };
	char errmsg[ERRMSG_MAX];

	if (monotime_before(ex->local->now, part->retry_at) ||
	    (step->holds_order && (ex->busy != NULL || rejoin_has_child(ex))))
		return;
	fill_request(ex, &request);
	if (is_for_job(step->work)) {
		part->job_id = request.job_id;
		part->error[0] = '\0';
	}
	if (step->work == UPGRADE_WORK_DISCARD)
		part->dry_run_left = false;
	if (step->work == UPGRADE_WORK_KEEP)
		part->checking = (struct report_way_back){
			.applied_index = ex->local->state.applied
		};
	else
		log_info("upgrade", "%s", step->why);
	part->begun = ex->local->now;
	part->child = ex->local->world->spawn(ex->local->world, &spawn, errmsg);
	if (part->child == NULL)
		note_failure(ex, step->work, errmsg);
	else
		part->working = step->work;
}

void
upgrade_end(struct execute *ex)
{
	struct upgrade_part *part = ex->upgrade;

	if (part->child != NULL)
		ex->local->world->stop_child(ex->local->world, part->child,
		    true);
	part->child = NULL;
	part->working = UPGRADE_WORK_NONE;
	part->cancelled = false;
}

/* ---- the facts ---- */

static void
gather_job(const struct execute *ex, const struct member *self,
    struct upgrade_facts *f)
{
	const struct upgrade_part *part = ex->upgrade;
	const struct state *state = &ex->local->state;
	const struct job *job = state_open_upgrade(state);
	const uint32_t own_id = is_for_job(part->working) ? part->job_id :
							    part->marker.job_id;

	f->job_open = job != NULL && job->id == own_id;
	f->job_over = !f->job_open && own_id < state->next_job_id;
	if (job == NULL || self == NULL)
		return;
	f->takes_part = upgrade_takes_part(self) &&
	    (part->job_id != job->id || part->error[0] == '\0');
	f->is_primary = state_reign(state)->primary_id == self->id;
	f->stays_behind = state->upgrade.plan.keep_id == self->id;
	f->primary_stopped = state->upgrade.progress.job_id == job->id;
	f->primary_converted = f->primary_stopped &&
	    state->upgrade.progress.next.major != 0;
}

/* Without a data directory, failoverd.conf may still name the old programs. */
static bool
has_other_version(const struct execute *ex)
{
	const struct state *state = &ex->local->state;
	const struct member *self = state_member(state, local_self(ex->local));

	if (state->upgrade.epoch == 0 || self == NULL ||
	    self->phase != MEMBER_READY)
		return false;
	if (ex->server->pg.major != 0)
		return ex->server->pg.major != state->pg_major;
	return ex->order.reclone != 0 && !ex->server->guarded &&
	    ex->upgrade->adapted_epoch != state->upgrade.epoch;
}

/* Each step of a rollback needs a check that has begun during that step. */
static bool
is_checked(const struct execute *ex)
{
	const struct upgrade_part *part = ex->upgrade;
	const struct job *job = state_running_job(&ex->local->state,
	    JOB_ROLLBACK);

	return monotime_before(ex->local->now, part->check_at) &&
	    part->way_back.applied_index >= (job != NULL ? job->step_index : 1);
}

static void
expire_check(struct execute *ex)
{
	struct upgrade_part *part = ex->upgrade;

	if (part->checked_epoch != ex->local->state.upgrade.epoch ||
	    part->marker.phase != UPGRADING_NOT)
		part->way_back.applied_index = part->checking.applied_index = 0;
	part->checked_epoch = ex->local->state.upgrade.epoch;
	if (part->working == UPGRADE_WORK_KEEP &&
	    monotime_diff_ms(ex->local->now, part->begun) > CHECK_MOST_MS)
		note_check(ex,
		    "the disk of its data directory is not responding");
}

static void
gather(const struct execute *ex, struct upgrade_facts *f)
{
	const struct upgrade_part *part = ex->upgrade;
	const struct state *state = &ex->local->state;
	const struct member *self = state_member(state, local_self(ex->local));

	*f = (struct upgrade_facts){ .phase = part->marker.phase,
		.working = (uint8_t)part->working,
		.committed = part->marker.to.system_identifier ==
		    state->system_identifier,
		.needs_copy = part->marker.needs_copy,
		.other_version = has_other_version(ex),
		.kept = self != NULL && self->kept,
		.checked = is_checked(ex),
		.copy_wanted = ex->order.reclone != 0 || ex->order.restore != 0,
		.state_current = !local_is_behind(ex->local) &&
		    local_has_met_peers(ex->local),
		.has_primary = state_phase(state) == REIGN_OPEN,
		.guarded = ex->server->guarded,
		.armed = ex->server->armed,
		.analysis_due = state->upgrade.epoch != 0 &&
		    !state->upgrade.analyzed &&
		    part->analyzed_epoch != state->upgrade.epoch &&
		    ex->order.kind == ORDER_PRIMARY &&
		    ex->result == ORDER_DONE &&
		    !monotime_before(ex->local->now, part->analyze_at),
		.dry_run_left = part->dry_run_left };
	gather_job(ex, self, f);
}

/* ---- the turn ---- */

/* The result of the order to stop must stay "done" while pg_upgrade runs. */
static void
explain_hold(struct execute *ex, const struct upgrade_facts *facts)
{
	if (facts->job_open && ex->order.kind == ORDER_STOP)
		return;
	if (facts->kept && !facts->guarded && facts->phase == UPGRADING_NOT)
		execute_result(ex, ORDER_DONE, "%s", "");
	else if (ex->upgrade->error[0] != '\0' && !facts->job_open)
		execute_result(ex, ORDER_RUNNING, "major upgrade: %s",
		    ex->upgrade->error);
	else
		execute_result(ex, ORDER_RUNNING,
		    "PostgreSQL stays stopped during a change of the major "
		    "version");
}

static void
take_step(struct execute *ex, const struct upgrade_step *step)
{
	struct upgrade_part *part = ex->upgrade;

	switch (step->action) {
	case UPGRADE_DO_WORK:
		begin_work(ex, step);
		break;
	case UPGRADE_DO_CANCEL:
		if (!part->cancelled)
			ex->local->world->stop_child(ex->local->world,
			    part->child, false);
		part->cancelled = true;
		break;
	case UPGRADE_DO_FAIL:
		fail_job(ex, part->marker.job_id, step->why);
		break;
	case UPGRADE_DO_KILL:
		guarded_kill(ex->server, step->why);
		break;
	case UPGRADE_DO_STOP:
		guarded_stop(ex->server);
		break;
	case UPGRADE_DO_RELEASE:
		fence_release(ex->lease, ex->server->armed_epoch);
		break;
	case UPGRADE_DO_NOTHING:
		break;
	}
}

bool
upgrade_turn(struct execute *ex)
{
	const bool held = ex->upgrade_holds;
	struct upgrade_facts facts;
	struct upgrade_step step;

	if (!ex->local->conf.has_postgresql ||
	    state_reign(&ex->local->state) == NULL)
		return false;
	/* A server that is running must still be stopped when it is told to. */
	if (!read_marker(ex))
		return !ex->server->guarded;
	expire_check(ex);
	gather(ex, &facts);
	step = upgrade_next(&facts);
	take_step(ex, &step);
	ex->upgrade_holds = step.holds_order;
	if (step.holds_order)
		explain_hold(ex, &facts);
	else if (held)
		execute_result(ex, ORDER_RUNNING, "%s", "");
	return step.holds_order;
}

void
upgrade_fill_report(const struct execute *ex, struct report *report)
{
	const struct upgrade_part *part = ex->upgrade;
	const struct upgrade_marker *marker = &part->marker;
	const struct job *job = state_open_upgrade(&ex->local->state);
	struct report_upgrade *upgrade = &report->more.upgrade;

	upgrade->analyzed_epoch = part->analyzed_epoch;
	/* A position in the WAL of another version must never be counted. */
	if (ex->upgrade_holds)
		report->has_position = false;
	if (ex->upgrade_holds && part->way_back.applied_index != 0 &&
	    part->checked_epoch == ex->local->state.upgrade.epoch) {
		report->more.way_back = part->way_back;
		/* A disk that was reverted has brought the other version back. */
		if (ex->order.kind == ORDER_FOLLOW && ex->order.reclone == 0)
			report->plan = REJOIN_RECLONE;
		report->more.copy_end = (struct position){ 0 };
		report->end_timeline = 0;
	}
	if (job == NULL)
		memcpy(upgrade->error, part->unanalyzed,
		    sizeof(upgrade->error));
	else if (part->job_id == job->id && part->error[0] != '\0') {
		upgrade->job_id = job->id;
		memcpy(upgrade->error, part->error, sizeof(upgrade->error));
	} else if (marker->job_id == job->id) {
		upgrade->job_id = job->id;
		upgrade->phase = marker->phase;
		upgrade->catalog_version = marker->from.catalog_version;
		upgrade->next_catalog_version = marker->to.catalog_version;
		upgrade->next_identifier = marker->to.system_identifier;
		upgrade->next_checkpoint = marker->to.checkpoint;
		if (!ex->server->guarded && ex->server->control_known)
			upgrade->checkpoint =
			    ex->server->control.checkpoint_lsn;
	}
}
