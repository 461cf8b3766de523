/*
 * work_upgrade.c - reads the markers that a major upgrade leaves on a node.
 */
#include "execute/work_upgrade.h"

#include "postgres/postgres_restored.h"

int
work_read_upgrade(const struct postgres *pg, struct upgrade_look *found,
    char *errmsg)
{
	struct restored copy;

	found->dry_run_left = restored_find(pg, REHEARSAL_MARKER, &copy,
				  errmsg) == 1 &&
	    copy.timeline == REHEARSAL_DRY_RUN;
	return upgrade_marker_read(pg->state_dir, found->marker, errmsg);
}
