/*
 * execute_late.c - keeps a node with late commits from being rewound.
 *
 * The verdict is not stored.  A restarted agent reads the WAL again, and keeps
 * the data if PostgreSQL has recycled that WAL in the meantime.
 */
#include "core/wal_end.h"
#include "lib/log.h"
#include "rejoin_internal.h"

static const struct member *
own_member(const struct execute *ex)
{
	return state_member(&ex->local->state, local_self(ex->local));
}

/* Returns false while this node's timeline is not known. */
static bool
plan_search(struct execute *ex, const struct step_facts *f)
{
	const struct postgres_control *control = &ex->server->control;
	const struct walend_timelines timelines = {
		.checkpoint = control->timeline,
		.min_recovery = control->min_recovery_timeline
	};
	struct rejoin_wal wal = ex->rejoin->end;

	ex->rejoin->late.search.timeline = 0;
	if (ex->rejoin->late.next_timeline != 0) {
		wal = (struct rejoin_wal){
			.timeline = ex->rejoin->late.next_timeline
		};
	} else if (!f->end_known) {
		if (f->guarded || !f->control_known)
			return false;
		wal.timeline = walend_timeline(&timelines);
		if (!execute_timeline_begin(ex, wal.timeline, &wal.begin))
			return false;
	}
	late_commits_plan(&ex->local->state, wal.timeline, wal.begin,
	    &ex->rejoin->late.search);
	return true;
}

/* Such a data directory has no commits of this cluster that could be read. */
static bool
is_unusable(const struct step_facts *f)
{
	return !f->guarded && f->control_known &&
	    (!f->data_exists || f->data_foreign || f->clone_half);
}

/* Holds back the clone of a node whose unknown timeline may have commits. */
static void
gather_unknown(struct execute *ex, struct step_facts *f)
{
	struct late_run *run = &ex->rejoin->late;
	const struct rejoin_wal *wal = &ex->rejoin->end;
	const struct state *state = &ex->local->state;
	const struct raft *raft = raftio_raft(ex->local->raftio);

	if (f->order.kind != ORDER_FOLLOW || f->plan != REJOIN_RECLONE ||
	    is_unusable(f) ||
	    !late_commits_plan_unknown(state, own_member(ex), wal,
		&run->search)) {
		run->unknown_end.value = 0;
		return;
	}
	/* The entry that names the timeline may still be on its way here. */
	if (raft->leader == 0 || state->applied < raft->leader_commit ||
	    local_is_behind(ex->local) ||
	    (f->guarded && ex->server->looked.receiver_streaming)) {
		ex->rejoin->plan_since = ex->local->now;
		f->plan_age_ms = 0;
	}
	if (f->plan_age_ms < 2 * state->settings.detect_ms)
		return;
	if (run->unknown_end.value != wal->end.value)
		run->unknown.late = LATE_COMMITS_UNKNOWN;
	run->unknown_end = wal->end;
	f->late_unsearched = run->unknown.late == LATE_COMMITS_UNKNOWN;
	if (run->unknown.late == LATE_COMMITS_HELD) {
		wal_check_conflict(ex->server, wal->end,
		    "this node may have commits on a timeline that the cluster "
		    "does not know");
		plan_make(ex, f);
	}
}

void
late_gather(struct execute *ex, struct step_facts *f)
{
	struct late_run *run = &ex->rejoin->late;
	const struct member *self = own_member(ex);

	if (!late_commits_matter(self) ||
	    run->incarnation != self->incarnation) {
		ex->late = (struct report_site){ 0 };
		run->incarnation = 0;
	}
	gather_unknown(ex, f);
	if (!late_commits_matter(self) || f->order.kind != ORDER_FOLLOW)
		return;
	if (is_unusable(f))
		ex->late = (struct report_site){ .late = LATE_COMMITS_NONE };
	else if (run->incarnation == 0)
		/* Without pg_control, the next step is to read that file. */
		f->late_unsearched = plan_search(ex, f) ||
		    (!f->guarded && f->control_known);
	if (ex->late.late != LATE_COMMITS_HELD)
		return;
	f->plan = REJOIN_REFUSE;
	/* A restart takes an upstream away, and opens the restart gate. */
	f->upstream_other = f->upstream_other || f->gated ||
	    !ex->in_force.sync.known;
}

static void
searched(struct work *work)
{
	const struct late_work *late = (struct late_work *)work;
	struct execute *ex = work->ex;
	const struct late_found unread = { .is_complete = false };
	const bool is_unknown = late->search.after_us == 0;

	if (work->task.result != 0)
		log_warning("rejoin", "%s", work->task.errmsg);
	late_commits_judge(&late->search,
	    work->task.result == 0 ? &late->found : &unread,
	    is_unknown ? &ex->rejoin->late.unknown : &ex->late);
	if (is_unknown) {
		local_ask_turn(ex->local, TURN_STEP);
		return;
	}
	ex->rejoin->late.next_timeline = 0;
	/* A standby's pg_control names a timeline only long after its WAL does. */
	if (ex->late.late == LATE_COMMITS_NONE &&
	    late->found.newest_timeline > late->search.timeline) {
		ex->late.late = LATE_COMMITS_UNKNOWN;
		ex->rejoin->late.next_timeline = late->found.newest_timeline;
		local_ask_turn(ex->local, TURN_STEP);
		return;
	}
	ex->rejoin->late.incarnation = ex->order.target_incarnation;
	if (ex->late.late == LATE_COMMITS_HELD)
		log_error("rejoin",
		    "force-quorum went on without commits that this node may "
		    "hold, so its data is kept; run \"failoverctl rejoin %s\" "
		    "to discard them",
		    ex->local->conf.node);
	local_ask_turn(ex->local, TURN_REPORT);
}

void
late_search(struct execute *ex)
{
	const struct late_run *run = &ex->rejoin->late;
	struct late_work *late;

	/* The timeline's history file is still being read. */
	if (run->search.timeline == 0)
		return;
	late = execute_work_new(ex, TASK_FIND_LATE_COMMITS, sizeof(*late));
	if (late == NULL)
		return;
	late->search = run->search;
	execute_work(&late->work, "look for commits that the primary lacks",
	    searched);
}
