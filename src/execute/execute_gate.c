/*
 * execute_gate.c - the restart gate of this node.
 *
 * Owns the marker that outlives the agent: while it is there, clients of a
 * primary stay out.  When it opens is core/gate.c's to say.  The marker is
 * made before the gate closes and removed when it opens, so a crash between
 * the two leaves it closed.
 */
#include "core/gate.h"

#include <stdlib.h>
#include <string.h>

#include "core/mutant.h"
#include "core/rejoin.h"
#include "core/wal_end.h"
#include "execute/wal_check.h"
#include "lib/allocate.h"
#include "lib/log.h"
#include "lib/marker.h"
#include "start_internal.h"

bool
gate_is_closed(struct execute *ex)
{
	struct start_part *part = ex->start;

	if (!part->gate.known) {
		struct gate_look found = { 0 };

		part->gate.known = execute_perform(ex, TASK_READ_GATE,
		    &found.look) == 0;
		part->gate.portless = found.portless;
		part->gate.closed = found.closed;
	}
	return part->gate.closed;
}

void
gate_forget(struct execute *ex)
{
	ex->start->gate.known = false;
}

struct gate_task {
	struct task task;
	const char *state_dir;
};

static int
close_run(struct task *task)
{
	return marker_write(((struct gate_task *)task)->state_dir, MARKER_GATE,
	    "clients stay out\n", task->errmsg);
}

static void
close_done(struct task *task)
{
	if (task->result != 0)
		log_warning("act", "%s", task->errmsg);
	free(task);
}

void
gate_close(struct execute *ex)
{
	struct gate_task *work;

	if (ex->local->state.sync.k == 0 || gate_is_closed(ex) ||
	    RULE_OFF("gate-after-stop"))
		return;
	ex->start->gate.closed = ex->start->gate.known = true;
	ex->start->gate.recovered = (lsn_t){ 0 };
	work = allocate(sizeof(*work));
	work->state_dir = ex->local->conf.state_dir;
	if (!local_begin(ex->local, &work->task, TASK_CLOSE_GATE, close_run,
	    close_done))
		free(work);
}

bool
gate_is_portless(const struct execute *ex)
{
	return ex->server->guarded && ex->start->gate.portless;
}

/* Where the next primary went on, unless pg_control is beyond that already. */
static bool
find_fork(struct execute *ex, struct start_work *start)
{
	const struct postgres_control *control = &ex->server->control;
	struct walend_timelines timelines = { .checkpoint = control->timeline,
	    .min_recovery = control->min_recovery_timeline };
	struct rejoin_wal wal = { .timeline = walend_timeline(&timelines) };
	struct rejoin_found found = { 0 };

	wal.end = lsn_max((lsn_t){ control->checkpoint_lsn.value + 1 },
	    control->min_recovery_lsn);
	if (!execute_timeline_begin(ex, wal.timeline, &wal.begin))
		return false;
	if (rejoin_plan(&ex->local->state, &wal, &found) == REJOIN_ATTACH)
		start->gate_end.fork = found.fork;
	start->gate_timeline = wal.timeline;
	return true;
}

bool
gate_for_start(struct execute *ex, struct start_work *start)
{
	const struct server *server = ex->server;
	const struct postgres_control *control = &server->control;
	struct gate_end *end = &start->gate_end;

	end->closed = gate_is_closed(ex);
	end->clean = server->control_known && control->shut_down;
	if (!start->files.standby || !server->control_known)
		return true;
	/* A copy, or a standby that crashed, never was read-write. */
	end->copied = control->backup_label;
	end->held = ex->late.late == LATE_COMMITS_HELD;
	/* A conflicting node stays open, so that its rows can be saved. */
	end->went_back = wal_check_went_back(server) &&
	    !wal_check_has_conflict(server);
	end->doubted = doubt_holds(ex) && !wal_check_has_conflict(server);
	end->clean = end->clean ||
	    strcmp(control->state, "in archive recovery") == 0;
	start->portless = gate_shuts_port(&ex->order,
	    raftio_kept_promise(ex->local->raftio));
	if (ex->order.kind != ORDER_FOLLOW || end->copied ||
	    (end->clean && !end->closed && !end->went_back))
		return true;
	return find_fork(ex, start);
}

void
gate_started(struct execute *ex, const struct start_work *start)
{
	struct start_part *part = ex->start;

	/* One that did not start may have got as far as the markers. */
	part->gate.known = start->work.task.result == 0 && !start->blamed;
	part->gate.closed = start->files.gated;
	part->gate.portless = start->portless;
	part->gate.recovered = (lsn_t){ 0 };
}

void
gate_follow(struct execute *ex)
{
	struct ssn ssn = ssn_of_standby();

	ex->start->gate.closed = false;
	log_info("act", "restart gate: open, clients are admitted; streaming "
	    "from %s",
	    state_name(ex->order.upstream_id, &ex->local->state));
	start_rewrite(ex, ex->order.upstream_id, &ssn);
}

void
gate_look(struct execute *ex)
{
	struct start_part *part = ex->start;
	struct report report;
	char text[LSN_TEXT_MAX];

	if (!gate_is_closed(ex) || local_is_behind(ex->local))
		return;
	memset(&report, 0, sizeof(report));
	probe_fill_report(ex->server->probe, ex->local->now, &report);
	if (report.probe != PROBE_OK || report.pg_role != PG_ROLE_PRIMARY)
		return;
	if (!lsn_is_known(part->gate.recovered)) {
		part->gate.recovered = report.flush_lsn;
		log_info("act", "restart gate: rejecting clients until %u of "
		    "the synchronous standbys have flushed %s",
		    ex->order.sync.k, lsn_format(report.flush_lsn, text));
	}
	if (!gate_may_open(&ex->order.sync, report.walsenders,
	    report.walsender_count, part->gate.recovered))
		return;
	part->gate.closed = false;
	log_info("act", "restart gate: open, clients are admitted");
}
