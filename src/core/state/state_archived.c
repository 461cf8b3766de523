/*
 * state_archived.c - applies the commands that record archived files and choose
 * the node that pushes missing ones.
 *
 * The ranges are kept sorted, which archived.c relies on.  When the array is
 * full, the oldest range is forgotten, and earlier WAL is no longer tracked.
 */
#include "state_internal.h"

#include <string.h>

static void
remove_range(struct archived *archived, uint32_t number)
{
	archived->count--;
	memmove(&archived->ranges[number], &archived->ranges[number + 1],
	    (archived->count - number) * sizeof(archived->ranges[0]));
	memset(&archived->ranges[archived->count], 0,
	    sizeof(archived->ranges[0]));
}

/*
 * Forgets the oldest range.  A history file is forgotten together with the
 * segments that follow it, because it would otherwise appear to be missing.
 */
static void
forget_oldest(struct archived *archived)
{
	struct wal_range gone;

	do {
		gone = archived->ranges[0].wal;
		remove_range(archived, 0);
	} while (wal_is_history(gone) && archived->count > 0);
	if (!wal_is_history(gone))
		archived->from = lsn_max(archived->from, gone.to);
}

static void
add_range(struct archived *archived, struct archived_range range)
{
	const struct archived_range *other;
	uint32_t i = 0;

	while (i < archived->count) {
		other = &archived->ranges[i];
		if ((other->lost_us != 0) == (range.lost_us != 0) &&
		    wal_range_join(&range.wal, other->wal))
			remove_range(archived, i);
		else
			i++;
	}
	if (archived->count == ARCHIVED_MAX)
		forget_oldest(archived);
	for (i = archived->count++;
	     i > 0 && wal_is_before(range.wal, archived->ranges[i - 1].wal);
	     i--)
		archived->ranges[i] = archived->ranges[i - 1];
	archived->ranges[i] = range;
}

static bool
is_well_formed(struct wal_range wal, uint32_t segment_bytes)
{
	if (wal.timeline == 0)
		return false;
	if (wal_is_history(wal))
		return wal.to.value == 1;
	return wal_is_segment_size(segment_bytes) &&
	    wal.from.value <= wal.to.value &&
	    wal.from.value % segment_bytes == 0 &&
	    wal.to.value % segment_bytes == 0;
}

bool
state_archived_is_sound(const struct archived *archived)
{
	const struct archived_range *ranges = archived->ranges;
	uint32_t i;

	if (lsn_is_known(archived->from) &&
	    !is_well_formed((struct wal_range){ 1, archived->from,
				archived->from },
		archived->segment_bytes))
		return false;
	for (i = 0; i < archived->count; i++)
		if (!is_well_formed(ranges[i].wal, archived->segment_bytes) ||
		    (i > 0 && wal_is_before(ranges[i].wal, ranges[i - 1].wal)))
			return false;
	return true;
}

bool
state_takes_note(const struct archived *archived, uint32_t segment_bytes,
    struct wal_range wal)
{
	return is_well_formed(wal, segment_bytes) &&
	    (wal_is_history(wal) || !lsn_is_known(archived->from) ||
		segment_bytes == archived->segment_bytes) &&
	    !archived_knows(archived, wal);
}

static void
take_note(struct archived *archived, uint32_t segment_bytes,
    const struct archive_note *note, int64_t time_us)
{
	const struct wal_range wal = note->wal;
	const int64_t lost_us = time_us != 0 ? time_us : 1;

	if (!wal_is_history(wal) && !lsn_is_known(archived->from)) {
		archived->from = wal.from;
		archived->segment_bytes = segment_bytes;
	}
	if (wal.from.value == wal.to.value)
		return;
	add_range(archived,
	    (struct archived_range){ wal, note->lost ? lost_us : 0 });
	if (note->lost)
		archived->lost_files += wal_file_count(wal, segment_bytes);
}

bool
state_apply_archived(struct state *state, const struct command *command,
    uint64_t index, char *why)
{
	const struct archive_notes *notes = &command->u.archived;
	struct archived *archived = &state->archived;
	bool effect = false;
	uint32_t i;

	(void)index;
	if (!archived_is_kept(state))
		return state_ignored(why, "WAL archiving is not configured");
	for (i = 0; i < notes->count; i++) {
		if (!state_takes_note(archived, notes->segment_bytes,
			notes->list[i].wal))
			continue;
		take_note(archived, notes->segment_bytes, &notes->list[i],
		    command->time_us);
		effect = true;
	}
	if (archived->trial == TRIAL_NOT_YET && notes->trial != TRIAL_NOT_YET) {
		archived->trial = notes->trial;
		effect = true;
	}
	if (!effect)
		return state_ignored(why,
		    "these WAL files are already recorded as archived");
	archived->noted_us = command->time_us;
	return true;
}

bool
state_apply_pusher(struct state *state, const struct command *command,
    uint64_t index, char *why)
{
	(void)index;
	if (!archived_is_kept(state))
		return state_ignored(why, "WAL archiving is not configured");
	state->archived.pusher_id = command->u.member_id;
	state->archived.pusher_us = command->time_us;
	return true;
}

/* A new archive_command continues where the previous command stopped. */
void
state_archive_command_changed(struct state *state)
{
	state->archived.trial = TRIAL_NOT_YET;
	if (state->settings.archive_command[0] == '\0')
		memset(&state->archived, 0, sizeof(state->archived));
}
