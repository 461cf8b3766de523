/*
 * execute_handover.c - observes, adopts or hands back this node's PostgreSQL.
 *
 * This file gathers the facts for the table in handover_steps.c and carries out
 * the step that the table chooses.  A server that was running must never be
 * left stopped, so a failed adoption is undone here without waiting for a
 * coordinator.
 */
#include <stdio.h>

#include "core/handover_steps.h"
#include "core/mutant.h"
#include "core/window_rule.h"
#include "execute/work_handover.h"
#include "execute_rejoin.h"
#include "handover_internal.h"
#include "lib/file.h"
#include "lib/log.h"
#include "net/server_ca.h"

#define FALLS_MAX 3
#define START_MS  5000 /* time allowed for the postmaster to start */
/* Time allowed until it accepts writes or streams. */
#define SERVE_MS 60000
#define AGAIN_MS 5000
#define FLUSH_MS 600000
#define DROP_MS	 5000

static bool
read_markers(struct execute *ex)
{
	struct handover_part *run = ex->handover;
	struct handover_look found = { 0 };

	if (run->known)
		return true;
	if (execute_perform(ex, TASK_READ_HANDOVER, &found.look) != 0) {
		execute_result(ex, ORDER_RUNNING, "%s", found.look.task.errmsg);
		return false;
	}
	run->watched = found.watched;
	run->moving = found.moving;
	run->known = true;
	return true;
}

/* ---- progress of an adoption ---- */

static void
give_up(struct execute *ex, const char *why)
{
	snprintf(ex->handover->failure, sizeof(ex->handover->failure), "%.*s",
	    TEXT_MAX_LEN, why);
	log_error("adopt", "%s", why);
}

static void
follow_attempt(struct execute *ex)
{
	const struct member *self = state_member(&ex->local->state,
	    local_self(ex->local));
	struct handover_part *run = ex->handover;

	if (self == NULL || self->handover != HANDOVER_TAKE ||
	    self->handover_index == run->attempt)
		return;
	run->attempt = self->handover_index;
	run->failure[0] = '\0';
	run->stopped = run->taken = monotime_never();
	run->falls = run->interrupted_ms = 0;
	run->ran = run->served = false;
}

void
handover_note_result(struct execute *ex)
{
	struct handover_part *run = ex->handover;

	if (ex->order.handover != HANDOVER_TAKE || run->served ||
	    ex->result != ORDER_DONE || !ex->server->guarded)
		return;
	run->served = true;
	if (!monotime_is_never(run->stopped))
		run->interrupted_ms = record_elapsed_ms(ex->local->now,
		    run->stopped);
}

/*
 * Abandons the adoption if PostgreSQL does not come up under its guard.  Once
 * the server has served under failoverd, only an order can undo the adoption.
 */
static void
judge_start(struct execute *ex)
{
	struct handover_part *run = ex->handover;
	bool runs = guarded_is_running(ex->server);
	int64_t ms;

	if (run->watched || ex->order.handover != HANDOVER_TAKE ||
	    run->served || run->failure[0] != '\0' ||
	    local_is_behind(ex->local))
		return;
	/* The timeout restarts while a standby is still replaying WAL. */
	if (monotime_is_never(run->taken) ||
	    run->replayed.value != ex->server->looked.replay_lsn.value)
		run->taken = ex->local->now;
	run->replayed = ex->server->looked.replay_lsn;
	ms = monotime_diff_ms(ex->local->now, run->taken);
	run->falls += run->ran && !runs;
	run->ran = runs;
	if (run->falls >= FALLS_MAX || ms > SERVE_MS ||
	    (ms > START_MS && !runs) || ex->result == ORDER_FAILED ||
	    (ex->order.kind == ORDER_PRIMARY && run->falls > 0))
		give_up(ex,
		    ex->message[0] != '\0' ? ex->message :
					     "PostgreSQL did not start under "
					     "its guard; see its log");
}

/* ---- the steps ---- */

static void
files_changed(struct execute *ex)
{
	ex->handover->known = ex->markers_known = false;
	gate_forget(ex);
	ex->history.known = false;
	guarded_forget_control(ex->server);
	local_ask_turn(ex->local, TURN_REPORT);
}

static void
taken(struct work *work)
{
	struct execute *ex = work->ex;

	files_changed(ex);
	ex->handover->stopped = ((struct take_work *)work)->stopped;
	if (work->task.result != 0)
		give_up(ex, work->task.errmsg);
}

static void
take(struct execute *ex)
{
	bool primary = ex->order.kind == ORDER_PRIMARY;
	struct ssn ssn = primary ? sync_of_order(ex) : ssn_of_standby();
	struct work_look locate = { 0 };
	struct take_work *work;

	if (execute_perform(ex, TASK_LOCATE, &locate) != 0) {
		give_up(ex, locate.task.errmsg);
		return;
	}
	work = execute_work_new(ex, TASK_TAKE, sizeof(*work));
	work->state = ex->local->state;
	work->timeline = primary ? ex->order.timeline : 0;
	work->work.outlasts_order = true;
	start_fill(&work->work, &work->files, ex->order.upstream_id, &ssn);
	execute_result(ex, ORDER_RUNNING, "%s", "adopting PostgreSQL");
	execute_work(&work->work, "adopt", taken);
}

static void
moved(struct work *work)
{
	struct execute *ex = work->ex;

	files_changed(ex);
	if (work->task.result == 0)
		return;
	ex->handover->retry_at = monotime_add_ms(ex->local->now, AGAIN_MS);
	execute_result(ex, ORDER_RUNNING, "%s: %s",
	    work->task.kind == TASK_GIVE_BACK ?
		"could not hand PostgreSQL back to run without failoverd yet" :
		"could not complete the adoption of PostgreSQL yet",
	    work->task.errmsg);
}

/* Starts the task.  Returns false if it is too early to retry. */
static bool
move(struct execute *ex, enum task_kind kind, const char *name)
{
	struct window_record record;
	struct give_work *work;

	if (monotime_before(ex->local->now, ex->handover->retry_at))
		return false;
	work = execute_work_new(ex, kind, sizeof(*work));
	work->leads = ex->order.leads || ex->order.kind == ORDER_PRIMARY;
	work->keeps_certificate =
	    server_ca_was_asked_for(&ex->local->state.settings);
	window_read_record(&ex->local->state, &record);
	work->drops_checksums = !ex->local->state.watch.failed &&
	    record.checksums.of_all == CHECKSUMS_OFF &&
	    ex->local->state.settings.add_checksums != ADD_CHECKSUMS_OFF;
	work->work.outlasts_order = true;
	adopt_fill_servers(ex, &work->servers);
	execute_work(&work->work, name, moved);
	return true;
}

static void
flushed(struct execute *ex, const char *error, int row_count, int column_count,
    const char *const *rows)
{
	(void)row_count;
	(void)column_count;
	(void)rows;
	if (error != NULL)
		log_warning("adopt", "checkpoint before shutdown failed: %s",
		    error);
	execute_again(ex, 0);
}

static void
copies_dropped(struct execute *ex, const char *error, int row_count,
    int column_count, const char *const *rows)
{
	if (error != NULL)
		log_warning("adopt",
		    "could not drop this standby's copies of the primary's "
		    "replication slots: %s",
		    error);
	for (int i = 0; i < row_count; i++, rows += column_count)
		log_info("adopt",
		    "dropped this standby's copy of the primary's replication "
		    "slot \"%s\"",
		    rows[0]);
	execute_again(ex, 0);
}

/*
 * Nothing advances a standby's copies of the primary's slots once it has been
 * handed back, so they would retain WAL forever.  Only the running server knows
 * whether a consumer streams from one of them, in which case that slot stays.
 */
static void
drop_slot_copies(struct execute *ex)
{
	const char *record = PATH_JOIN(ex->local->conf.state_dir,
	    SLOT_COPIES_FILE);
	const char *const params[] = { record };

	execute_sql(ex, "drop this standby's copies of the primary's slots",
	    SQL_DROP_SLOT_COPIES,
	    "SELECT slot_name, pg_drop_replication_slot(slot_name) "
	    "FROM pg_get_replication_slots() WHERE slot_type = 'physical' "
	    "AND NOT active AND pg_is_in_recovery() AND slot_name::text = ANY "
	    "(string_to_array(pg_read_file($1, 0, 65536, true), chr(10)))",
	    1, params, DROP_MS, copies_dropped);
}

static void
stop(struct execute *ex, const char *why)
{
	execute_result(ex, ORDER_RUNNING, "%s", why);
	if (ex->handover->prepared == ex->order.index ||
	    guarded_state(ex->server) != PG_RUNNING) {
		guarded_stop(ex->server);
		return;
	}
	ex->handover->prepared = ex->order.index;
	if (ex->order.leads)
		execute_sql(ex, "checkpoint", SQL_CHECKPOINT,
		    PROBE_SQL_CHECKPOINT, 0, NULL, FLUSH_MS, flushed);
	else
		drop_slot_copies(ex);
}

static void
look_on(struct execute *ex)
{
	if (ex->order.kind != ORDER_WATCH && ex->handover->failure[0] != '\0' &&
	    ex->order.kind != ORDER_LEAVE)
		execute_result(ex, ORDER_FAILED, "%s", ex->handover->failure);
	else
		execute_result(ex, ORDER_DONE, "%s", "");
}

bool
handover_turn(struct execute *ex)
{
	struct handover_part *run = ex->handover;
	struct hand_facts facts;
	enum hand_step step;
	const char *why;

	if (!ex->local->conf.has_postgresql)
		return false;
	if (!read_markers(ex))
		return !ex->server->guarded;
	follow_attempt(ex);
	judge_start(ex);
	watch_turn(ex, run->watched && !ex->server->guarded);
	facts = (struct hand_facts){ .order = ex->order,
		.watched = run->watched && !RULE_OFF("watched-marker"),
		.moving = run->moving,
		.log_applied = !local_is_behind(ex->local),
		.guarded = ex->server->guarded,
		.may_write = fence_may_write(ex->lease, ex->order.epoch),
		.failed = run->failure[0] != '\0',
		.at_rest = ex->result == ORDER_DONE };
	step = hand_next(&facts, &why);
	if (step == HAND_PASS || ex->busy != NULL)
		return step != HAND_PASS && step != HAND_KEEP;
	switch (step) {
	case HAND_OBSERVE:
		look_on(ex);
		break;
	case HAND_TAKE:
		take(ex);
		break;
	case HAND_KEEP:
		return move(ex, TASK_KEEP_TAKEN, "finish adoption");
	case HAND_STOP:
		stop(ex, why);
		break;
	case HAND_GIVE:
		if (!monotime_before(ex->local->now, run->retry_at))
			execute_result(ex, ORDER_RUNNING, "%s", "");
		(void)move(ex, TASK_GIVE_BACK, "hand back PostgreSQL");
		break;
	default:
		execute_result(ex, ORDER_RUNNING, "%s", why);
	}
	return true;
}

/* ---- state ---- */

void
handover_fill_report(const struct execute *ex, struct report *report)
{
	const struct handover_part *part = ex->handover;

	if (ex->order.handover == HANDOVER_TAKE)
		report->more.manager.interrupted_ms = part->interrupted_ms;
	report->strays = part->strays;
	report->more.counted.strays_us = part->strays_us;
}
