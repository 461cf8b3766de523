/*
 * work_upgrade.h - the check of the files that a major upgrade leaves on a node.
 */
#ifndef FAILOVERD_WORK_UPGRADE_H
#define FAILOVERD_WORK_UPGRADE_H

#include "execute/work.h"
#include "upgrade/upgrade_marker.h"
#include "upgrade/upgrade_request.h"

/* TASK_READ_UPGRADE */
struct upgrade_look {
	struct work_look look;
	struct upgrade_marker *marker;
	bool at_start;	   /* The agent reads the markers for the first time. */
	bool dry_run_left; /* The copy of a dry run exists. */
};

/*
 * Must not be called while failover-upgrade works on the marker.  May block.
 * Returns 0, or -1 with errmsg.
 */
int work_read_upgrade(const struct postgres *pg, struct upgrade_look *found,
    char *errmsg);

#endif
