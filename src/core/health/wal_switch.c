/*
 * wal_switch.c - recognizes WAL switches in the primary's flush position.
 */
#include "core/wal_switch.h"

#include <string.h>

/*
 * A jump to the end of a segment counts as a switch if it is this many times
 * longer than the WAL written just before it and just after it.
 */
#define JUMP_FACTOR 8

void
wal_switch_note(struct wal_switches *switches, lsn_t flush,
    uint64_t segment_bytes, monotime_t now)
{
	const lsn_t before = switches->flush;
	const uint64_t before_bytes = switches->advance_bytes;
	uint64_t after_bytes, jump_bytes;

	switches->flush = flush;
	switches->advance_bytes = 0;
	if (segment_bytes == 0 || !lsn_is_known(before) ||
	    flush.value <= before.value)
		return;
	switches->advance_bytes = flush.value - before.value;
	after_bytes = flush.value % segment_bytes;
	if (after_bytes >= switches->advance_bytes)
		return;
	jump_bytes = switches->advance_bytes - after_bytes;
	if (after_bytes > 0 &&
	    (jump_bytes / JUMP_FACTOR < after_bytes ||
		jump_bytes / JUMP_FACTOR < before_bytes))
		return;
	switches->advance_bytes = after_bytes;
	memmove(&switches->recent[1], &switches->recent[0],
	    sizeof(switches->recent) - sizeof(switches->recent[0]));
	switches->recent[0] = (struct wal_switch){ now,
		{ before, { flush.value - after_bytes } } };
}

void
wal_switch_fill_report(const struct wal_switches *switches, monotime_t now,
    struct report_padding *padding)
{
	memset(padding, 0, sizeof(*padding));
	for (unsigned i = 0; i < PADDING_RANGES_MAX; i++) {
		const struct wal_switch *recent = &switches->recent[i];

		if (lsn_is_known(recent->range.end) &&
		    monotime_diff_ms(now, recent->at) < WAL_SWITCH_MS)
			padding->ranges[padding->range_count++] = recent->range;
	}
}
