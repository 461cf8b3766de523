/*
 * work_upgrade.c - reads the markers that a major upgrade leaves on a node.
 */
#include "execute/work_upgrade.h"

#include "lib/file.h"
#include "lib/marker.h"
#include "postgres/postgres_restored.h"

/* failover-upgrade can be killed at any moment, even while it writes a marker. */
int
work_read_upgrade(const struct postgres *pg, struct upgrade_look *found,
    char *errmsg)
{
	struct restored copy;

	file_remove_unfinished(MARKER_PATH(pg->state_dir, MARKER_UPGRADE));
	/* After the agent's start, a dry run may be writing this marker. */
	if (found->at_start)
		file_remove_unfinished(MARKER_PATH(pg->state_dir,
		    MARKER_REHEARSAL));
	found->dry_run_left = restored_find(pg, MARKER_REHEARSAL, &copy,
				  errmsg) == 1 &&
	    copy.timeline == REHEARSAL_DRY_RUN;
	return upgrade_marker_read(pg->state_dir, found->marker, errmsg);
}
