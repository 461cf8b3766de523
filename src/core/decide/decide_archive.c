/*
 * decide_archive.c - records archived files, chooses the node that pushes
 * overdue files, and declares files lost.
 *
 * Only one node pushes at a time, because a user's archive_command may not
 * support concurrent calls.  A file must never be declared lost until every
 * node that might have it has searched for it.
 */
#include "decide_internal.h"

#include <string.h>

#include "core/mutant.h"

/*
 * Minimum interval for recording archived files, because each record causes a
 * disk write on every member.
 */
#define NOTE_EVERY_US INT64_C(1000000)
/* another node is tried after pushes have failed for this long */
#define TRY_OTHER_US INT64_C(15000000)

static bool
has_passed(const struct facts *f, int64_t since_us, int64_t for_us)
{
	return f->in->time_us < since_us || f->in->time_us - since_us >= for_us;
}

/*
 * Returns the archive part of the member's report, or NULL if it is not fresh.
 */
static const struct report_archive *
archive_report_of(const struct facts *f, const struct member *member)
{
	const struct hearing *hearing = view_of(f->in->view, member->id);

	return decide_is_fresh(f, member->id) ? &hearing->report.more.archive :
						NULL;
}

/* ---- recording archived files ---- */

static void
add_notes(const struct state *state, const struct report_archive *reported,
    struct archive_notes *fresh)
{
	const struct archive_notes *notes = &reported->notes;
	uint32_t i;

	for (i = 0; i < notes->count && fresh->count < ARCHIVE_NOTES_MAX; i++) {
		if (!state_takes_note(&state->archived, notes->segment_bytes,
			notes->list[i].wal))
			continue;
		fresh->list[fresh->count++] = notes->list[i];
		if (!wal_is_history(notes->list[i].wal))
			fresh->segment_bytes = notes->segment_bytes;
	}
	if (state->archived.trial == TRIAL_NOT_YET &&
	    notes->trial != TRIAL_NOT_YET &&
	    reported->command == archived_command_mark(state))
		fresh->trial = notes->trial;
}

/*
 * Collects the files that members have newly archived.  The primary comes last,
 * because a busy primary always has new files and would fill the command.
 */
static bool
collect_notes(const struct facts *f, struct archive_notes *fresh)
{
	const struct report_archive *reported, *primary = NULL;
	uint32_t i;

	memset(fresh, 0, sizeof(*fresh));
	for (i = 0; i < f->state->member_count; i++) {
		reported = archive_report_of(f, &f->state->members[i]);
		if (f->state->members[i].id == f->reign->primary_id)
			primary = reported;
		else if (reported != NULL)
			add_notes(f->state, reported, fresh);
	}
	if (primary != NULL)
		add_notes(f->state, primary, fresh);
	return fresh->count > 0 || fresh->trial != TRIAL_NOT_YET;
}

static bool
want_noted(const struct facts *f, struct decision *d,
    const struct archive_notes *fresh)
{
	char name[WAL_NAME_MAX];
	uint32_t i;

	decide_command(f, d, CMD_ARCHIVED, "%s", "");
	for (i = 0; i < fresh->count; i++)
		if (fresh->list[i].lost)
			decide_command(f, d, CMD_ARCHIVED,
			    "archive_command rejected %s, and the file will "
			    "not be retried; check whether the archive already "
			    "has this file",
			    wal_name(fresh->list[i].wal, fresh->segment_bytes,
				name));
	d->command.based_on = 0;
	d->command.u.archived = *fresh;
	return true;
}

/* ---- choosing the node that pushes ---- */

static bool
offers(const struct report_archive *reported, const struct archived *archived)
{
	return reported != NULL && reported->offer.timeline != 0 &&
	    !archived_knows(archived, reported->offer);
}

/*
 * Prefers the primary, whose WAL has certainly not diverged; otherwise chooses
 * the node that has the oldest overdue file.
 */
static uint32_t
best_pusher(const struct facts *f)
{
	const struct report_archive *reported, *best = NULL;
	const struct member *member;
	uint32_t i, id = 0;

	for (i = 0; i < f->state->member_count; i++) {
		member = &f->state->members[i];
		reported = archive_report_of(f, member);
		if (!offers(reported, &f->state->archived))
			continue;
		if (member->id == f->reign->primary_id)
			return member->id;
		if (best == NULL ||
		    wal_is_before(reported->offer, best->offer)) {
			best = reported;
			id = member->id;
		}
	}
	return id;
}

/*
 * Returns the next node that has overdue files, because the archive may be
 * unreachable only from the current pusher.
 */
static uint32_t
pusher_after(const struct facts *f, const struct member *pusher)
{
	const struct state *state = f->state;
	const uint32_t first = (uint32_t)(pusher - state->members);
	const struct member *member;
	uint32_t i;

	for (i = 1; i < state->member_count; i++) {
		member = &state->members[(first + i) % state->member_count];
		if (offers(archive_report_of(f, member), &state->archived))
			return member->id;
	}
	return pusher->id;
}

static uint32_t
choose_pusher(const struct facts *f, uint64_t mark)
{
	const struct archived *archived = &f->state->archived;
	const struct member *pusher = state_member(f->state,
	    archived->pusher_id);
	const struct report_archive *reported = pusher != NULL ?
	    archive_report_of(f, pusher) :
	    NULL;

	if (reported == NULL ||
	    (reported->looked_for == mark && !offers(reported, archived)))
		return best_pusher(f);
	return reported->push_error[0] != '\0' &&
		has_passed(f, archived->pusher_us, TRY_OTHER_US) ?
	    pusher_after(f, pusher) :
	    pusher->id;
}

/* ---- files that no node has ---- */

/*
 * Returns the leading part of the oldest overdue range that no node has.  The
 * result is empty if some node may have the first file.
 */
static struct wal_range
find_lost(const struct facts *f, const struct archive_gaps *overdue)
{
	const uint64_t mark = archived_mark(overdue);
	struct wal_range lost = overdue->list[0].wal;
	const struct report_archive *reported;
	const struct member *member;
	uint32_t i;

	for (i = 0; i < f->state->member_count; i++) {
		member = &f->state->members[i];
		if (!member->has_data || member->phase != MEMBER_READY)
			continue;
		reported = archive_report_of(f, member);
		if (reported == NULL && RULE_OFF("archive-lost-to-all"))
			continue;
		if (reported == NULL || reported->looked_for != mark)
			lost.to = lost.from;
		else if (wal_range_has(lost, reported->offer))
			lost.to = reported->offer.from;
	}
	return lost;
}

static bool
want_lost(const struct facts *f, struct decision *d, struct wal_range lost,
    struct trace *trace)
{
	const uint32_t bytes = f->state->archived.segment_bytes;
	char first[WAL_NAME_MAX], last[WAL_NAME_MAX];

	wal_name(lost, bytes, first);
	wal_name(wal_last_file(lost, bytes), bytes, last);
	trace_add(trace,
	    "%s is missing from the archive and no node has it -> declared "
	    "lost",
	    first);
	if (wal_file_count(lost, bytes) == 1)
		decide_command(f, d, CMD_ARCHIVED,
		    "the archive has a gap: no node still has %s; take a new "
		    "base backup",
		    first);
	else
		decide_command(f, d, CMD_ARCHIVED,
		    "the archive has a gap: no node still has %s to %s; take a "
		    "new base backup",
		    first, last);
	d->command.based_on = 0;
	d->command.u.archived = (struct archive_notes){
		.segment_bytes = bytes, .count = 1, .list = { { lost, true } }
	};
	return true;
}

bool
decide_archive(const struct facts *f, struct decision *d, struct trace *trace)
{
	const struct state *state = f->state;
	struct archive_gaps overdue;
	struct archive_notes fresh;
	struct wal_range lost;
	uint32_t id;

	if (!archived_is_kept(state))
		return false;
	if (collect_notes(f, &fresh))
		return (has_passed(f, state->archived.noted_us,
			    NOTE_EVERY_US) ||
			   state_replacing_job(state) != NULL) &&
		    want_noted(f, d, &fresh);
	archived_overdue(state, &overdue);
	if (overdue.count == 0)
		return false;
	lost = find_lost(f, &overdue);
	if (lost.from.value < lost.to.value)
		return want_lost(f, d, lost, trace);
	id = choose_pusher(f, archived_mark(&overdue));
	if (id == 0 || id == state->archived.pusher_id)
		return false;
	trace_add(trace,
	    "%s has WAL that is missing from the archive -> it will archive "
	    "that WAL",
	    state_name(id, state));
	decide_command(f, d, CMD_PUSHER, "%s", "");
	d->command.based_on = 0;
	d->command.u.member_id = id;
	return true;
}
