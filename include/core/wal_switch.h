/*
 * wal_switch.h - recognizes WAL switches in the primary's flush position.
 *
 * A switch, for example by archive_timeout or a backup, fills the rest of the
 * segment with padding.  For a moment every standby is then up to a segment
 * behind, although it lacks no commit.  PostgreSQL does not tell where the
 * padding begins, so the result is an estimate.  It must be used only for the
 * lag that is shown, never to choose or promote a standby.
 */
#ifndef FAILOVERD_WAL_SWITCH_H
#define FAILOVERD_WAL_SWITCH_H

#include "core/monotime.h"
#include "core/report.h"

/*
 * Padding is reported only for this long.  A wrong estimate therefore cannot
 * hide a standby that stays behind.
 */
#define WAL_SWITCH_MS 5000

/* The recent switches of one primary.  Must be zeroed initially. */
struct wal_switches {
	lsn_t flush; /* the position at the previous probe */
	/* how far that probe found the position advanced, without padding */
	uint64_t advance_bytes;
	struct wal_switch {
		monotime_t at;
		struct padding_range range;
	} recent[PADDING_RANGES_MAX]; /* newest first */
};

/* Records the flush position of a probe.  segment_bytes is 0 if not known. */
void wal_switch_note(struct wal_switches *switches, lsn_t flush,
    uint64_t segment_bytes, monotime_t now);
void wal_switch_fill_report(const struct wal_switches *switches, monotime_t now,
    struct report_padding *padding);

#endif
