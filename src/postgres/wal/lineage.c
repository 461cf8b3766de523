/*
 * lineage.c - computes which WAL files recovery would read to reach a timeline.
 *
 * A file from beyond a timeline's fork point must never be counted: its name
 * looks right, but it contains abandoned WAL.
 */
#include "postgres/lineage.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/mutant.h"
#include "core/timeline_history.h"

#define MARK "# failoverd: restored, in the place of timeline "

char *
lineage_mark(const struct lineage_restore *turn, char text[LINEAGE_MARK_MAX])
{
	char lsn[LSN_TEXT_MAX];

	snprintf(text, LINEAGE_MARK_MAX, MARK "%" PRIu32 " %s %" PRId64 "\n",
	    turn->left, lsn_format(turn->left_end, lsn), turn->at_us);
	return text;
}

/*
 * Appends a timeline to the lineage.  The parent of a restored copy is the
 * timeline that its recovery followed, which may start after the point where
 * recovery stopped.  Such a parent contributes no WAL and is removed.
 */
static void
add(struct lineage *lineage, uint32_t timeline, lsn_t begin)
{
	while (lineage->count > 0 && !RULE_OFF("backup-after-point") &&
	    lineage->list[lineage->count - 1].begin.value > begin.value)
		lineage->count--;
	if (lineage->count == LINEAGE_MAX)
		memmove(&lineage->list[0], &lineage->list[1],
		    --lineage->count * sizeof(lineage->list[0]));
	lineage->list[lineage->count].timeline = timeline;
	lineage->list[lineage->count++].begin = begin;
}

void
lineage_read(const char *history, uint32_t timeline, struct lineage *lineage)
{
	struct lineage_restore turn;
	lsn_t begin = { 0 }, end;
	const char *rest;
	uint32_t parent;

	lineage->count = 0;
	lineage->turn = (struct lineage_restore){ 0 };
	for (rest = history; timeline_history_next(&rest, &parent, &end);
	     begin = end)
		add(lineage, parent, begin);
	while ((history = strstr(history, MARK)) != NULL) {
		history += strlen(MARK);
		rest = timeline_history_pair(history, &turn.left,
		    &turn.left_end);
		turn.at_us = rest != NULL ? strtoll(rest, NULL, 10) : 0;
		if (turn.at_us > 0)
			lineage->turn = turn;
	}
	add(lineage, timeline, begin);
}

bool
lineage_has(const struct lineage *lineage, uint32_t timeline, lsn_t end)
{
	size_t i;

	for (i = 0; i < lineage->count; i++)
		if (lineage->list[i].timeline == timeline)
			return i + 1 == lineage->count ||
			    end.value <= lineage->list[i + 1].begin.value;
	return false;
}

/*
 * Returns the range of WAL files that recovery reads from the i-th timeline.
 * The range is empty (from >= to) if a later timeline replaces all of them.
 */
static struct wal_range
files_of(const struct lineage *lineage, size_t i, uint32_t segment_bytes)
{
	return (struct wal_range){ lineage->list[i].timeline,
		wal_segment_begin(lineage->list[i].begin, segment_bytes),
		i + 1 == lineage->count ?
		    (lsn_t){ UINT64_MAX } :
		    wal_segment_begin(lineage->list[i + 1].begin,
			segment_bytes) };
}

static struct wal_range
files_at(const struct lineage *lineage, lsn_t at, uint32_t segment_bytes)
{
	size_t i = lineage->count - 1;

	while (i > 0 &&
	    files_of(lineage, i, segment_bytes).from.value > at.value)
		i--;
	return files_of(lineage, i, segment_bytes);
}

struct wal_range
lineage_file(const struct lineage *lineage, lsn_t at, uint32_t segment_bytes)
{
	return wal_segment_at(files_at(lineage, at, segment_bytes).timeline, at,
	    segment_bytes);
}

lsn_t
lineage_reach(const struct lineage *lineage,
    const struct archived_segments *archived, lsn_t from)
{
	lsn_t at = wal_segment_begin(from, archived->segment_bytes);
	const struct wal_range *range;
	struct wal_range files;
	size_t i;

	/*
	 * The lineage and the archive are both sorted by timeline, then by LSN.
	 */
	for (i = 0; i < archived->count; i++) {
		range = &archived->ranges[i];
		files = files_at(lineage, at, archived->segment_bytes);
		if (range->timeline == files.timeline &&
		    range->from.value <= at.value && at.value < range->to.value)
			at = range->to.value < files.to.value ? range->to :
								files.to;
	}
	return at;
}

lsn_t
lineage_end(const struct lineage *lineage,
    const struct archived_segments *archived)
{
	const struct wal_range *range;
	struct wal_range files;
	lsn_t end = { 0 }, to;
	size_t i, j;

	for (i = 0; i < lineage->count; i++) {
		files = files_of(lineage, i, archived->segment_bytes);
		for (j = 0; j < archived->count; j++) {
			range = &archived->ranges[j];
			to = range->to.value < files.to.value ? range->to :
								files.to;
			if (range->timeline == files.timeline &&
			    lsn_max(range->from, files.from).value < to.value)
				end = lsn_max(end, to);
		}
	}
	return end;
}
