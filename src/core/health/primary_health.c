/*
 * primary_health.c - decides whether the primary is healthy.
 */
#include "core/primary_health.h"

#include "core/liveness.h"

enum primary_health
primary_health_reported(const struct report *report, uint64_t epoch)
{
	if (report->pg_state != PG_RUNNING ||
	    report->pg_role != PG_ROLE_PRIMARY)
		return PRIMARY_NOT_WRITING;
	if (report->lease_epoch != epoch)
		return PRIMARY_NO_LEASE;
	return report->gated ? PRIMARY_GATED : PRIMARY_HEALTHY;
}

/*
 * Returns true if the primary is not reporting.  A report that is merely late
 * counts too if a majority already misses the primary, because an automatic
 * failover then starts and status must not show a healthy primary.
 */
static bool
is_not_reporting(const struct state *state, const struct view *view,
    monotime_t now)
{
	enum liveness liveness = liveness_of(state, view,
	    state_reign(state)->primary_id, now);
	struct primary_evidence evidence;

	if (liveness != LIVENESS_LATE)
		return liveness != LIVENESS_FRESH;
	liveness_primary(state, view, now, &evidence);
	return evidence.unheard && evidence.majority_silent;
}

enum primary_health
primary_health(const struct state *state, const struct view *view,
    monotime_t now)
{
	const struct reign *reign = state_reign(state);
	const struct report *report;
	enum primary_health health;

	if (reign == NULL || state_phase(state) == REIGN_SEALING)
		return PRIMARY_NONE;
	if (state_phase(state) == REIGN_PROMOTING)
		return PRIMARY_PROMOTING;
	if (is_not_reporting(state, view, now))
		return PRIMARY_NOT_REPORTING;
	report = &view_of(view, reign->primary_id)->report;
	health = primary_health_reported(report, reign->epoch);
	return health == PRIMARY_HEALTHY && report->more.health.barred ?
	    PRIMARY_BARRED :
	    health;
}

bool
primary_is_healthy(const struct state *state, const struct view *view,
    monotime_t now)
{
	return primary_health(state, view, now) == PRIMARY_HEALTHY;
}

bool
primary_is_lost(const struct state *state, const struct view *view,
    monotime_t now)
{
	const struct hearing *primary = view_of(view,
	    state_reign(state)->primary_id);
	struct primary_evidence evidence;

	liveness_primary(state, view, now, &evidence);
	return !state->watch.on && evidence.majority_silent &&
	    monotime_diff_ms(now, primary != NULL ? primary->at : view->since) >
	    state->settings.lease_ms;
}
