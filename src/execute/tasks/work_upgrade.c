/*
 * work_upgrade.c - reads the markers that a major upgrade leaves on a node.
 */
#include "execute/work_upgrade.h"

#include "lib/file.h"
#include "postgres/postgres_restored.h"
#include "work_marker.h"

/* failover-upgrade can be killed at any moment, even while it writes a marker. */
static void
remove_unfinished(const struct postgres *pg, const char *name)
{
	char path[MARKER_PATH_MAX];

	marker_path(pg, name, path);
	file_remove_unfinished(path);
}

int
work_read_upgrade(const struct postgres *pg, struct upgrade_look *found,
    char *errmsg)
{
	struct restored copy;

	remove_unfinished(pg, UPGRADE_MARKER);
	/* After the agent's start, a dry run may be writing this marker. */
	if (found->at_start)
		remove_unfinished(pg, REHEARSAL_MARKER);
	found->dry_run_left = restored_find(pg, REHEARSAL_MARKER, &copy,
				  errmsg) == 1 &&
	    copy.timeline == REHEARSAL_DRY_RUN;
	return upgrade_marker_read(pg->state_dir, found->marker, errmsg);
}
