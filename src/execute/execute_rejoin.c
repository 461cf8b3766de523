/*
 * execute_rejoin.c - gathers the facts about the data directory for execute.c.
 */
#include "core/shorten.h"
#include "rejoin_internal.h"

#define CHECK_AGAIN_MS 500

static void
read_markers(struct execute *ex)
{
	struct rejoin_part *part = ex->rejoin;
	struct markers_look found = { 0 };

	part->markers.run = ex->run;
	ex->markers_known = execute_perform(ex, TASK_READ_MARKERS,
				&found.look) == 0;
	shorten_copy(part->markers.error, sizeof(part->markers.error),
	    ex->markers_known ? "" : found.look.task.errmsg);
	if (!ex->markers_known)
		return;
	part->markers.clone = found.clone;
	part->markers.clone_half = found.clone_half;
	part->markers.cloned = found.cloned;
	part->markers.restored = found.restored;
	part->markers.rewind = found.rewind;
	part->markers.adopt = found.adopt;
	/* An earlier agent may have started the server in spite of a doubt. */
	if (ex->server->guarded)
		guarded_take_verdict(ex->server, &found.started);
}

static void
gather_markers(struct execute *ex, struct step_facts *f)
{
	struct rejoin_part *part = ex->rejoin;

	/* The markers are read only when they may have changed. */
	if (part->markers.run != ex->run || !ex->markers_known)
		read_markers(ex);
	/*
	 * If the marker files could not be read, pg_control alone does not show
	 * whether the data directory is usable.
	 */
	if (!ex->markers_known) {
		f->control_known = false;
		return;
	}
	f->clone_marker = part->markers.clone || part->markers.adopt;
	f->clone_half = part->markers.clone_half;
	f->rewind_marked = part->markers.rewind && !f->guarded &&
	    !part->rewind.judged;
	f->rewind_unfinished = rewind_is_hopeless(ex) ||
	    (part->markers.rewind && !f->guarded);
	f->restore_wanted = ex->order.restore != 0 &&
	    ex->order.restore != part->lost_restore &&
	    (part->markers.clone_half ||
		part->markers.restored != ex->order.restore);
	f->relapsed = relapse_is_resting(ex);
	f->reclone_wanted = ex->order.reclone != 0 &&
	    (part->markers.clone_half ||
		part->markers.cloned != ex->order.reclone);
}

void
rejoin_gather(struct execute *ex, struct step_facts *f)
{
	plan_make(ex, f);
	gather_markers(ex, f);
	f->doubted = doubt_holds(ex);
	late_gather(ex, f);
	ex->rejoin->foreign = f->data_foreign;
}

struct wal_cut
rejoin_wal_cut(const struct execute *ex)
{
	const struct rejoin_part *part = ex->rejoin;

	if (!part->end_known || part->plan != REJOIN_ATTACH)
		return (struct wal_cut){ 0 };
	return (struct wal_cut){ part->end.timeline, part->found.fork };
}

void
rejoin_ask_for_clone(struct execute *ex, const char *why)
{
	bool asked = ex->local->state.settings.reclone == RECLONE_ASK;
	const char *words = relapse_is_resting(ex) ? relapse_words(ex) : "";

	execute_result(ex, ORDER_FAILED, "%s%s%s; %s%.40s",
	    rewind_is_hopeless(ex) ? ex->rejoin->rewind.error :
		why[0] != '\0'	   ? why :
				     ex->rejoin->found.why,
	    words[0] != '\0' ? ": " : "", words,
	    asked ? "clone it again: failoverctl reclone " :
		    "it has to be cloned again",
	    asked ? ex->local->conf.node : "");
}

/* A comparison overwrites the node's WAL, so the primary has its say first. */
void
rejoin_check_wal(struct execute *ex, const char *why)
{
	struct server *server = ex->server;
	const struct agent_link *primary = wal_compare_primary_link(server);
	const struct wal_tail *tail = &server->wal.start.tail;
	struct rejoin_wal end;

	execute_result(ex, ORDER_RUNNING, "%s", why);
	if (primary == NULL || local_is_behind(ex->local) ||
	    monotime_before(ex->local->now, ex->rejoin->checked.again_at) ||
	    wal_check_start(server, &ex->order, false, true) != START_ALLOWED)
		return;
	wal_check_started(server);
	ex->rejoin->checked.again_at = monotime_add_ms(ex->local->now,
	    CHECK_AGAIN_MS);
	if (primary->wal.verdict_due)
		return;
	end = (struct rejoin_wal){ tail->timeline, tail->begin, tail->end,
		false };
	switch (doubt_judge_wal(&server->files.doubt, &ex->local->state, &end,
	    primary->wal.agreed, primary->wal.verdict_flush)) {
	case DOUBTED_WAL_UNKNOWN:
		break;
	case DOUBTED_WAL_KEPT:
		wal_check_conflict(server, end.end,
		    "the primary cannot confirm the commits that a server has "
		    "made here since");
		break;
	case DOUBTED_WAL_EXPENDABLE:
		ex->rejoin->checked = (struct checked_wal){ ex->run,
			server->files.doubt.id, end, monotime_never() };
		execute_again(ex, 0);
	}
}

bool
rejoin_has_child(const struct execute *ex)
{
	return ex->rejoin->clone.child != NULL;
}
