/*
 * primary_health.h - is the primary well?
 *
 * The one answer for operators: `status` says "no-primary" exactly when
 * `switchover` is refused and `failover` is considered.  It promotes nobody:
 * whether a failover is safe is for the seal and the promotion rule to say.
 */
#ifndef FAILOVERD_PRIMARY_HEALTH_H
#define FAILOVERD_PRIMARY_HEALTH_H

#include "core/view.h"

/* Of those that hold, the first after PRIMARY_WELL is the answer. */
enum primary_health {
	PRIMARY_WELL,
	PRIMARY_NONE,		/* no cluster yet, or the epoch is sealed */
	PRIMARY_PROMOTING,	/* chosen, and its epoch is not open yet */
	PRIMARY_UNHEARD,	/* its agent: never, or not for too long */
	PRIMARY_NOT_WRITING,	/* PostgreSQL does not run, or is read-only */
	PRIMARY_NO_LEASE,	/* of this epoch */
	PRIMARY_GATED,		/* the restart gate lets no client in */
	PRIMARY_BARRED		/* a fault makes new sessions fail */
};

/* By what a coordinator has heard. */
enum primary_health primary_health(const struct state *state,
	    const struct view *view, monotime_t now);
bool	primary_is_well(const struct state *state, const struct view *view,
	    monotime_t now);
/*
 * By a report of the primary of that epoch alone, however old it is.  Never
 * PRIMARY_BARRED: a restart has ended even if it did not cure that.
 */
enum primary_health primary_health_reported(const struct report *report,
	    uint64_t epoch);

#endif
