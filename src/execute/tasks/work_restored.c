/*
 * work_restored.c - replaces the data directory with a restored copy.
 *
 * The marker of an incomplete clone exists from before the old data is touched
 * until everything is in place, so that no server is started in between.
 */
#include <inttypes.h>
#include <stdio.h>

#include "postgres/postgres_restored.h"
#include "work_host_files.h"
#include "work_internal.h"

/*
 * Records the tablespaces again, since one may have been added.  A repeated
 * attempt skips this, because partly removed data would give an incomplete
 * list.
 */
static int
note_places(const struct postgres *pg, char *errmsg)
{
	const int begun = marker_exists(pg->state_dir, MARKER_CLONE, errmsg);

	if (begun != 0)
		return begun < 0 ? -1 : 0;
	return postgres_note_places(pg, errmsg);
}

/*
 * A reclone that the restore interrupted may have moved the host's files away.
 */
static int
return_host_files(const struct postgres *pg, char *errmsg)
{
	if (host_files_take(pg, false, errmsg) != 0 ||
	    host_files_return(pg, errmsg) < 0)
		return -1;
	return host_files_forget(pg, errmsg);
}

int
work_take_restored(const struct postgres *pg, struct restored_work *work,
    char *errmsg)
{
	const struct restore *restore = &work->restore;
	const struct lineage_restore turn = { restore->taken_us,
		restore->left_timeline, restore->left_end };
	struct restored copy;
	char text[16];
	const int found = restored_find_whole(pg, restore->timeline, &copy,
	    errmsg);

	work->gone = found == 0;
	if (found != 1)
		return -1;
	snprintf(text, sizeof(text), "%" PRIu32 "\n", restore->timeline);
	if (postgres_end_copiers(pg, errmsg) != 0 ||
	    postgres_check_stopped(pg, errmsg) != 0 ||
	    return_host_files(pg, errmsg) != 0 ||
	    note_places(pg, errmsg) != 0 ||
	    restored_prepare(pg, &copy, &turn, errmsg) != 0 ||
	    marker_write(pg->state_dir, MARKER_CLONE,
		"a restored copy is put in place\n", errmsg) != 0 ||
	    file_record_forget(pg->state_dir, errmsg) != 0 ||
	    restored_put_in_place(pg, &copy, errmsg) != 0 ||
	    marker_remove(pg->state_dir, MARKER_REWIND, errmsg) != 0 ||
	    marker_write(pg->state_dir, MARKER_RESTORED, text, errmsg) != 0)
		return -1;
	return marker_remove(pg->state_dir, MARKER_CLONE, errmsg);
}
