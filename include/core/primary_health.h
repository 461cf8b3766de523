/*
 * primary_health.h - decides whether the primary is healthy.
 *
 * All operator commands share this answer: `status` shows "no-primary" exactly
 * when `switchover` is refused and `failover` is considered.  The answer never
 * causes a promotion; the seal and the promotion rule decide whether a failover
 * is safe.
 */
#ifndef FAILOVERD_PRIMARY_HEALTH_H
#define FAILOVERD_PRIMARY_HEALTH_H

#include "core/view.h"

/* If several problems apply, the first one in this list is returned. */
enum primary_health {
	PRIMARY_HEALTHY,
	PRIMARY_NONE, /* no cluster yet, or the epoch is sealed */
	/* a node is chosen, but its epoch is not open yet */
	PRIMARY_PROMOTING,
	/* the primary's agent has never reported, or not recently */
	PRIMARY_NOT_REPORTING,
	PRIMARY_NOT_WRITING, /* PostgreSQL is stopped or read-only */
	PRIMARY_NO_LEASE,    /* the primary has no lease for this epoch */
	PRIMARY_GATED,	     /* the restart gate keeps clients out */
	PRIMARY_BARRED	     /* a fault makes new sessions fail */
};

/* Judges the primary by the coordinator's view of the reports. */
enum primary_health primary_health(const struct state *state,
    const struct view *view, monotime_t now);
bool primary_is_healthy(const struct state *state, const struct view *view,
    monotime_t now);
/*
 * Judges the primary of the given epoch by one report, however old.  Never
 * returns PRIMARY_BARRED, because a restart counts as complete even if new
 * sessions still fail.
 */
enum primary_health primary_health_reported(const struct report *report,
    uint64_t epoch);

/*
 * The PostgreSQL of a silent agent can commit until its lease has run out.
 * Returns true once it has.
 */
bool primary_is_lost(const struct state *state, const struct view *view,
    monotime_t now);

#endif
