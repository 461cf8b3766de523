/*
 * decide_named.c - decides how long a promotion waits for the requested node.
 *
 * The cluster accepts no writes meanwhile, so the wait is always limited, and
 * is long only for a node that reports and is still sealing.
 */
#include "decide_internal.h"

#include "core/mutant.h"

/*
 * Returns true if the requested node is still sealing.  That takes time,
 * because a seal stores a promise, syncs files and may restart PostgreSQL.
 */
static bool
is_being_sealed(const struct facts *f)
{
	const struct state *state = f->state;
	const struct hearing *hearing = view_of(f->in->view, f->named_id);
	const struct report *report;

	if (!decide_is_reporting(f, f->named_id))
		return RULE_OFF("named-answers");
	report = &hearing->report;
	if (report->sealed_epoch == state->seal && report->has_position &&
	    report->promise >= state->seal)
		return false;
	if (report->order_index >= state->seal_index &&
	    report->order_result == ORDER_FAILED)
		return false;
	/* The target of a switchover answered a moment ago, so it hangs. */
	if (state->sealing.cause == CAUSE_SWITCHOVER &&
	    report->pg_state == PG_RUNNING &&
	    report->sample_age_ms > state->settings.detect_ms)
		return false;
	/* Once PostgreSQL has exited, the agent first reads pg_control. */
	if (report->pg_state == PG_UNKNOWN)
		return !RULE_OFF("named-reads-control");
	return report->more.copy != COPY_BROKEN &&
	    (report->pg_state == PG_RUNNING ||
		report->pg_state == PG_STOPPING ||
		report->pg_state == PG_STOPPED ||
		report->pg_state == PG_STARTING);
}

static bool
lacks_room(const struct hearing *hearing)
{
	return hearing != NULL &&
	    (space_find_full(hearing->report.space) == SPACE_DATA ||
		!space_takes_wal(&hearing->report.space[SPACE_WAL],
		    hearing->report.wal_needed));
}

bool
decide_awaits_named(const struct facts *f)
{
	const struct settings *settings = &f->state->settings;
	int64_t waited_ms = monotime_diff_ms(f->in->now, f->in->phase_since);

	if (lacks_room(view_of(f->in->view, f->named_id)))
		return false;
	if (f->crashed)
		return waited_ms < settings->promote_timeout_ms &&
		    (settings->on_crash == ON_CRASH_RESTART ||
			is_being_sealed(f));
	/* A node whose promotion has just failed is not waited for again. */
	if (f->state->sealing.cause == CAUSE_BURNT)
		return f->named_id != f->reign->primary_id &&
		    waited_ms < settings->detect_ms && is_being_sealed(f);
	/* A new coordinator's election has taken long enough for its target. */
	if (f->state->sealing.cause == CAUSE_SWITCHOVER &&
	    view_of(f->in->view, f->named_id) == NULL)
		return waited_ms < STANDBY_WAIT_MS;
	return waited_ms < settings->detect_ms ||
	    (waited_ms < settings->promote_timeout_ms && is_being_sealed(f) &&
		!RULE_OFF("named-awaited"));
}
