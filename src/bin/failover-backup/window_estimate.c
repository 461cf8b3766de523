/*
 * window_estimate.c - estimates the restorable times on a node without a
 * database.
 *
 * Such a node cannot read WAL.  It uses the time at which the last WAL file was
 * archived in place of the last commit time, and `backup list` says so.
 */
#include <unistd.h>

#include "lib/path.h"
#include "new_cluster.h"

bool
branch_can_measure(const struct backup_run *run)
{
	return run->conf.has_postgresql &&
	    access(PATH_JOIN(run->conf.data_dir, "global/pg_control"), R_OK) ==
	    0;
}

int
branch_measure_or_estimate(const struct timeline_branch *branch,
    struct recovery_window *window)
{
	const uint32_t bytes = branch->catalog->segments.segment_bytes;
	const int64_t begin_us = branch->lineage.turn.at_us;
	const lsn_t last = { window->reach.value - bytes };
	char name[WAL_NAME_MAX];
	int64_t written_us;

	if (branch_can_measure(branch->catalog->repo.run) &&
	    !catalog_is_of_other_version(branch->catalog))
		return branch_measure(branch, window);
	window->from_us = window->first->ready_us > begin_us ?
	    window->first->ready_us :
	    begin_us;
	written_us = pgbackrest_written_us(&branch->catalog->repo,
	    branch->catalog->directory,
	    wal_name(lineage_file(&branch->lineage, last, bytes), bytes, name));
	if (written_us < 0)
		return -1;
	window->to_us = written_us > window->from_us ? written_us :
						       window->from_us;
	/*
	 * An accepted restore ended this branch after all its WAL was archived.
	 */
	if (lsn_is_known(branch->end.left_end) &&
	    window->reach.value >=
		wal_segment_begin(branch->end.left_end, bytes).value)
		window->to_us = branch->end.at_us;
	else if (window->to_us == begin_us)
		window->to_us = 0;
	return 0;
}
