/*
 * execute_late.c - keeps a node with commits of its own from being overwritten.
 *
 * The verdict is not stored.  A restarted agent reads the WAL again, and keeps
 * the data if PostgreSQL has recycled that WAL in the meantime.
 */
#include "core/mutant.h"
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

/*
 * Finds the node's timeline, even if PostgreSQL cannot start.  Returns false while
 * that is under way.
 */
static bool
find_timeline(struct execute *ex, struct step_facts *f, struct rejoin_wal *wal)
{
	const struct server *server = ex->server;
	const struct clone_search *search = &ex->rejoin->clone_search;

	*wal = ex->rejoin->end;
	if (f->end_known)
		return true;
	if (!f->guarded && !server->control_known &&
	    server->control_error[0] == '\0')
		return false;
	if (!search->is_listed) {
		/* A search without a start only lists pg_wal. */
		ex->rejoin->late.search = (struct late_search){ .timeline = 1 };
		f->late_unsearched = true;
		return false;
	}
	*wal = search->newest;
	if (f->guarded || !server->control_known)
		return true;
	if (wal->timeline < server->control.timeline)
		*wal = (struct rejoin_wal){
			.timeline = server->control.timeline
		};
	wal->end = lsn_max(server->control.checkpoint_lsn,
	    server->control.min_recovery_lsn);
	wal_check_rewind(ex->server, &ex->order, wal, wal->end);
	return true;
}

/* Raft's messages queue up behind a slow write, but the peers' marks do not. */
static bool
is_any_peer_ahead(const struct local *local)
{
	for (unsigned i = 0; i < local->link_count; i++) {
		const struct history_link *peer = &local->links[i].history;

		if (!peer->differs && peer->mark.applied > local->state.applied)
			return !RULE_OFF("history-awaited");
	}
	return false;
}

/* The entry that names a timeline may still be on its way to this node. */
static bool
awaits_log(struct execute *ex, struct step_facts *f)
{
	const struct state *state = &ex->local->state;
	const struct raft *raft = raftio_raft(ex->local->raftio);

	if (raft->leader == 0 || state->applied < raft->leader_commit ||
	    local_is_behind(ex->local) || is_any_peer_ahead(ex->local) ||
	    (f->guarded && ex->server->looked.receiver_streaming)) {
		ex->rejoin->plan_since = ex->local->now;
		f->plan_age_ms = 0;
	}
	return f->plan_age_ms < 2 * state->settings.detect_ms;
}

/* Returns true once the WAL is known to have no commits that must be kept. */
static bool
search_before_clone(struct execute *ex, struct step_facts *f)
{
	struct clone_search *search = &ex->rejoin->clone_search;
	const bool in_doubt = ex->local->wal_memory.in_doubt;
	struct rejoin_wal wal;

	/* WAL that has diverged is judged when PostgreSQL has stopped. */
	if ((f->guarded && f->plan == REJOIN_REWIND) ||
	    !find_timeline(ex, f, &wal) || wal_check_has_conflict(ex->server))
		return false;
	if (!in_doubt &&
	    !late_commits_plan_unknown(&ex->local->state, own_member(ex), &wal,
		&ex->rejoin->late.search))
		return true;
	if (awaits_log(ex, f))
		return false;
	if (search->end.value != wal.end.value)
		search->verdict.late = LATE_COMMITS_UNKNOWN;
	search->end = wal.end;
	if (!in_doubt && search->verdict.late != LATE_COMMITS_HELD) {
		f->late_unsearched = search->verdict.late ==
		    LATE_COMMITS_UNKNOWN;
		return !f->late_unsearched;
	}
	wal_check_conflict(ex->server, wal.end,
	    in_doubt ?
		"it could not be compared with the primary's" :
		"this node may have commits on a timeline that the cluster "
		"does not know");
	plan_make(ex, f);
	return false;
}

/* A cause for a clone that is not named here is never reported. */
static bool
may_ask_clone(struct execute *ex, struct step_facts *f)
{
	const bool follows = f->order.kind == ORDER_FOLLOW;
	const bool has_cause = f->plan == REJOIN_RECLONE || f->relapsed ||
	    remedy_needs_clone(ex) || damaged_needs_clone(ex);
	/* A member that was given up has a search of its own. */
	const bool is_exempt = is_unusable(f) || f->clone_half ||
	    f->order.reclone != 0 || late_commits_matter(own_member(ex)) ||
	    late_commits_are_assumed(own_member(ex)) ||
	    (f->plan != REJOIN_RECLONE && RULE_OFF("clone-awaits-search"));

	if (follows && has_cause && !is_exempt)
		return search_before_clone(ex, f);
	ex->rejoin->clone_search = (struct clone_search){ 0 };
	/* Time under another order does not count as waiting for the log. */
	if (!follows && f->plan == REJOIN_RECLONE)
		ex->rejoin->plan_since = ex->local->now;
	/* The WAL was judged before the rewind began. */
	return follows && (is_exempt || f->rewind_unfinished);
}

/*
 * The verdict stays, because a stopped standby does not know the end of its WAL,
 * and would be started and stopped again and again.
 */
static void
hold_unverified(struct execute *ex, struct step_facts *f)
{
	if (f->plan != REJOIN_REWIND && f->plan != REJOIN_RECLONE)
		return;
	f->plan = REJOIN_WAIT;
	if (!f->log_applied || (f->guarded && f->plan_age_ms < STEP_SETTLED_MS))
		return;
	ex->late.late = LATE_COMMITS_HELD;
	ex->late.late_commits = COMMITS_UNCOUNTED;
	ex->rejoin->late.incarnation = ex->order.target_incarnation;
}

void
late_gather(struct execute *ex, struct step_facts *f)
{
	struct late_run *run = &ex->rejoin->late;
	const struct member *self = own_member(ex);
	const bool matters = late_commits_matter(self) ||
	    late_commits_are_assumed(self);

	if (!matters || run->incarnation != self->incarnation) {
		ex->late = (struct report_site){ 0 };
		run->incarnation = 0;
	}
	ex->rejoin->may_ask_clone = may_ask_clone(ex, f);
	if (!matters || f->order.kind != ORDER_FOLLOW)
		return;
	if (is_unusable(f))
		ex->late = (struct report_site){ .late = LATE_COMMITS_NONE };
	else if (late_commits_are_assumed(self))
		hold_unverified(ex, f);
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
	struct clone_search *search = &ex->rejoin->clone_search;
	const bool is_unknown = late->search.after_us == 0;

	if (work->task.result != 0)
		log_warning("rejoin", "%s", work->task.errmsg);
	if (is_unknown && !lsn_is_known(late->search.from)) {
		*search = (struct clone_search){ .is_listed = true,
			.newest = { .timeline = late->found.newest_timeline,
			    .begin = late->found.newest_begin } };
		local_ask_turn(ex->local, TURN_STEP);
		return;
	}
	late_commits_judge(&late->search,
	    work->task.result == 0 ? &late->found : &unread,
	    is_unknown ? &search->verdict : &ex->late);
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
	late->search = run->search;
	execute_work(&late->work, "look for commits that the primary lacks",
	    searched);
}
