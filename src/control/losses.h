/*
 * losses.h - lists the replication slots, unlogged data and sessions that are
 * lost when the primary is replaced or restarted.
 */
#ifndef FAILOVERD_LOSSES_H
#define FAILOVERD_LOSSES_H

#include <jansson.h>

enum losses_method {
	LOSSES_SWITCHOVER,
	LOSSES_SCHEDULED, /* a switchover scheduled for later */
	LOSSES_FAILOVER,
	LOSSES_RESTORE,	 /* a restore or a rollback replaces the database */
	LOSSES_UPGRADE,	 /* the dry run itself judges the primary's slots */
	LOSSES_COPIES,	 /* only the logical slots that await a copy count */
	LOSSES_IN_PLACE, /* the primary is restarted and stays primary */
	/* a restart that is done in place if a switchover would lose data */
	LOSSES_RESTART
};

/*
 * Returns true if the primary has slots that survive only if a standby has a
 * copy of them.
 */
bool losses_depend_on_standbys(const json_t *inventory);
/* Returns true if every standby gets another database too. */
bool losses_replace_standbys(enum losses_method method);

/*
 * Builds the JSON object "losses" of failoverctl(1), which the caller owns.
 * inventories maps node names to results of postgres_inventory(), for the
 * primary and for each standby that may take over.  An inventory with "error"
 * may also have "reported_slots", the logical slots in the node's last report.
 */
json_t *losses_report(enum losses_method method, const char *primary,
    json_t *inventories);

/*
 * Returns true if the report of possible losses says that the primary will be
 * restarted without a switchover.
 */
bool losses_in_place(const json_t *report);

/*
 * Returns true if the arguments of a request say that a dry run has already shown
 * this message of the report.  The number of sessions may have changed since.
 */
bool losses_was_shown(const json_t *report, const json_t *message,
    const json_t *args);

#endif
