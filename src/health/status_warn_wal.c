/*
 * status_warn_wal.c - the `status` warnings about a data directory whose WAL is
 * older than, or different from, what the cluster expected.
 */
#include "health/status_warn.h"

static void
warn_of_conflict(struct assessment *s, const struct member *member,
    const struct report_wal_state *wal, bool has_primary)
{
	char end[LSN_TEXT_MAX];

	lsn_format(wal->end, end);
	if (has_primary)
		status_warn_run(s, FINDING_wal_conflict,
		    FAILOVERCTL("reclone %s", member->name),
		    "%s has WAL up to %s that the primary does not have. That "
		    "WAL may contain acknowledged commits, so the node will "
		    "not be rewound. Copy any rows that you need from the node "
		    "before recloning it",
		    member->name, end);
	else
		status_warn_run(s, FINDING_wal_conflict, "failoverctl explain",
		    "%s cannot be the primary because its WAL, which ends at "
		    "%s, differs from the WAL that the cluster wrote. The data "
		    "directory is left unchanged",
		    member->name, end);
}

static void
warn_of_going_back(struct assessment *s, const struct member *member,
    const struct report_wal_state *wal, bool has_primary)
{
	char end[LSN_TEXT_MAX], expected[LSN_TEXT_MAX];

	status_warn_run(s, FINDING_wal_went_back,
	    has_primary ? NULL : "failoverctl explain",
	    "%s: its data directory is older than expected, as if restored "
	    "from a snapshot or a backup. Its WAL ends at %s instead of %s. %s",
	    member->name, lsn_format(wal->end, end),
	    lsn_format(wal->expected, expected),
	    has_primary ?
		"A failover will not rely on this node until it has caught up" :
		"The missing commits must come from other nodes");
}

bool
status_warn_of_wal(struct assessment *s, const struct member *member,
    const struct report *report)
{
	const struct report_wal_state *wal = &report->more.wal_state;
	const bool has_primary = state_phase(s->state) == REIGN_OPEN &&
	    member->id != s->reign->primary_id;

	if (wal->fault == WAL_FAULT_CONFLICT)
		warn_of_conflict(s, member, wal, has_primary);
	else if (wal->fault == WAL_FAULT_WENT_BACK)
		warn_of_going_back(s, member, wal, has_primary);
	return wal->fault == WAL_FAULT_CONFLICT;
}
