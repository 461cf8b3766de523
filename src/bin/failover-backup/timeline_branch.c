/*
 * timeline_branch.c - finds the times that a repository's backups and WAL can
 * restore.
 *
 * A time after the last archived commit must never be offered, unless the
 * branch is known to have had no later commits.
 */
#include <stdlib.h>

#include "core/mutant.h"
#include "owner.h"
#include "wal_scan.h"

bool
catalog_has_file(const struct catalog *catalog, struct wal_range file)
{
	for (size_t i = 0; i < catalog->segments.count; i++)
		if (wal_range_has(catalog->segments.ranges[i], file))
			return true;
	return false;
}

int
branch_read(struct timeline_branch *branch, uint32_t timeline)
{
	struct catalog *catalog = branch->catalog;
	char name[WAL_NAME_MAX], *text = NULL;

	if (catalog_has_file(catalog, wal_history(timeline))) {
		text = pgbackrest_read(&catalog->repo, catalog->directory,
		    wal_name(wal_history(timeline),
			catalog->segments.segment_bytes, name));
		if (text == NULL)
			return -1;
	}
	branch->timeline = timeline;
	lineage_read(text != NULL ? text : "", timeline, &branch->lineage);
	free(text);
	return 1;
}

int
branch_current(struct catalog *catalog, struct timeline_branch *branch)
{
	branch->catalog = catalog;
	branch->end = (struct lineage_restore){ 0 };
	for (size_t i = catalog->segments.count; i-- > 0;) {
		const struct wal_range *range = &catalog->segments.ranges[i];

		if (i + 1 < catalog->segments.count &&
		    range[1].timeline == range->timeline)
			continue;
		if (branch_read(branch, range->timeline) != 1)
			return -1;
		if (owner_has_timeline(branch))
			return 1;
	}
	return 0;
}

int
branch_previous(struct timeline_branch *branch)
{
	branch->end = branch->lineage.turn;
	return branch->end.at_us == 0 || branch->end.left >= branch->timeline ?
	    0 :
	    branch_read(branch, branch->end.left);
}

lsn_t
branch_reach(const struct timeline_branch *branch, const struct backup *backup)
{
	return lineage_reach(&branch->lineage, &branch->catalog->segments,
	    backup->start);
}

bool
branch_can_use(const struct timeline_branch *branch,
    const struct backup *backup)
{
	return (lineage_has(&branch->lineage, backup->timeline, backup->stop) ||
		   RULE_OFF("backup-of-line")) &&
	    branch_reach(branch, backup).value >= backup->stop.value;
}

const struct backup *
branch_backup_for_standby(const struct timeline_branch *branch, lsn_t needed)
{
	const struct catalog *catalog = branch->catalog;
	const lsn_t end = lsn_max(needed,
	    lineage_end(&branch->lineage, &catalog->segments));

	for (size_t i = catalog->count; i-- > 0;) {
		const struct backup *backup = &catalog->backups[i];

		if ((!backup->damaged || RULE_OFF("standby-sound-backup")) &&
		    branch_can_use(branch, backup) &&
		    (branch_reach(branch, backup).value >= end.value ||
			RULE_OFF("standby-has-wal")))
			return backup;
	}
	return NULL;
}

bool
branch_next_window(const struct timeline_branch *branch,
    struct recovery_window *window)
{
	const struct backup *all = branch->catalog->backups;
	size_t i = window->first != NULL ? (size_t)(window->first - all) :
					   branch->catalog->count;

	*window = (struct recovery_window){ 0 };
	while (i-- > 0) {
		if (!branch_can_use(branch, &all[i]))
			continue;
		if (window->first != NULL &&
		    branch_reach(branch, &all[i]).value != window->reach.value)
			break;
		window->first = &all[i];
		window->reach = branch_reach(branch, &all[i]);
	}
	return window->first != NULL;
}

bool
branch_ends_in_gap(const struct timeline_branch *branch,
    const struct recovery_window *window, char name[WAL_NAME_MAX])
{
	const struct archived_segments *segments = &branch->catalog->segments;

	if (window->reach.value >=
		lineage_end(&branch->lineage, segments).value ||
	    RULE_OFF("backup-names-gap"))
		return false;
	wal_name(lineage_file(&branch->lineage, window->reach,
		     segments->segment_bytes),
	    segments->segment_bytes, name);
	return true;
}

bool
branch_has_lost_wal(const struct timeline_branch *branch,
    const struct recovery_window *window, lsn_t archived)
{
	char name[WAL_NAME_MAX];

	return lsn_is_known(archived) ?
	    window->reach.value < archived.value :
	    branch_ends_in_gap(branch, window, name);
}

int
branch_measure(const struct timeline_branch *branch,
    struct recovery_window *window)
{
	const struct archived_segments *segments = &branch->catalog->segments;
	const int64_t begin_us = branch->lineage.turn.at_us;
	const struct wal_span span = { branch, window->first->stop,
		window->reach, window->reach };

	if (wal_find_last(&span, &window->last) < 0)
		return -1;
	window->from_us = window->first->ready_us > begin_us ?
	    window->first->ready_us :
	    begin_us;
	window->to_us = window->last.at_us > window->from_us ?
	    window->last.at_us :
	    window->from_us;
	if (lsn_is_known(branch->end.left_end) &&
	    window->reach.value >=
		wal_segment_begin(branch->end.left_end, segments->segment_bytes)
		    .value &&
	    branch->end.at_us > window->to_us)
		window->to_us = branch->end.at_us;
	/* The whole window lies before the restore that started this branch. */
	else if (window->to_us == begin_us)
		window->to_us = 0;
	/* A cluster that was taken over may have gone on after the restore. */
	if (branch->end.at_us != 0 && window->to_us > branch->end.at_us)
		window->to_us = window->from_us < branch->end.at_us ?
		    branch->end.at_us :
		    0;
	return 0;
}
