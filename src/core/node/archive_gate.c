/*
 * archive_gate.c - decides which files PostgreSQL's archiver may push, and when
 * a node stops keeping unarchived WAL.
 *
 * Only WAL that leads to the current primary may be pushed, and never by a
 * primary that may have been replaced.
 */
#include "core/archive_gate.h"

#include "core/mutant.h"

/*
 * Release WAL this long before the disk is full, to leave time for the
 * checkpoint that frees the space.
 */
#define FULL_SOON_S 300
/* this much free space is enough on any disk */
#define ROOM_BYTES    (UINT64_C(20) << 30U)
#define KEPT_PER_FREE 3U
/* releasing fewer segments than this would not help */
#define KEPT_LEAST 4U

enum archive_verdict
archive_judge(const struct state *state, const struct archive_ask *ask)
{
	if (ask->kind == WAL_PARTIAL || ask->follows)
		return ARCHIVE_PASS;
	if (state_phase(state) != REIGN_OPEN ||
	    (!ask->leads && !RULE_OFF("archive-under-lease")))
		return ARCHIVE_WAIT;
	if (ask->kind == WAL_OTHER)
		return ARCHIVE_PUSH;
	if (ask->pushed || archived_knows(&state->archived, ask->file) ||
	    !archived_is_on_line(state, ask->file))
		return ARCHIVE_PASS;
	/*
	 * Skip a file from an earlier epoch of this node, because another node
	 * may be pushing it.  A file written by a restored copy is pushed,
	 * because no slot has kept that WAL.
	 */
	if (ask->file.timeline != state_reign(state)->timeline &&
	    ask->file.timeline != state->restore.timeline &&
	    archived_is_tracked(state, ask->file))
		return ARCHIVE_PASS;
	return ARCHIVE_PUSH;
}

/*
 * Returns true if WAL kept for the archive threatens to fill the disk.  If
 * other files fill the disk, a gap in the archive would not help.
 */
static bool
is_pressing(const struct space *wal, uint64_t kept_bytes)
{
	if (wal->total_bytes == 0 || wal->free_bytes >= ROOM_BYTES)
		return false;
	if (wal->level == SPACE_OUT || space_full_in_s(wal) < FULL_SOON_S)
		return kept_bytes >= wal->free_bytes;
	return kept_bytes / KEPT_PER_FREE >= wal->free_bytes;
}

lsn_t
archive_keep_from(const struct space *wal, lsn_t kept, lsn_t end,
    uint32_t segment_bytes)
{
	const uint64_t bytes = end.value > kept.value ? end.value - kept.value :
							0;

	if (!is_pressing(wal, bytes) ||
	    bytes < (uint64_t)KEPT_LEAST * segment_bytes)
		return kept;
	return lsn_max(kept,
	    wal_segment_begin((lsn_t){ kept.value + bytes / 2 },
		segment_bytes));
}
