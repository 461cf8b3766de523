/*
 * archiver.c - answers PostgreSQL's archiver, and records archived files.
 *
 * A file that this node has archived is remembered until the replicated state
 * includes it.  Forgetting one is harmless: the file eventually becomes overdue
 * and is archived again.
 */
#include "execute/archiver.h"

#include <string.h>

#include "archive_internal.h"
#include "core/shorten.h"

/* ---- notes of archived files ---- */

void
archiver_note(struct execute *ex, uint32_t segment_bytes, struct wal_range wal,
    bool lost)
{
	struct archive_notes *notes = &ex->archive->archiver.report.notes;
	uint32_t i;

	/*
	 * The epoch history does not record where timelines older than its
	 * first entry end.
	 */
	if (wal.timeline < ex->local->state.reigns[0].timeline)
		return;
	if (!wal_is_history(wal))
		notes->segment_bytes = segment_bytes;
	for (i = 0; i < notes->count; i++)
		if (notes->list[i].lost == lost &&
		    wal_range_join(&notes->list[i].wal, wal))
			return;
	if (notes->count < ARCHIVE_NOTES_MAX)
		notes->list[notes->count++] = (struct archive_note){ wal,
			lost };
}

static void
drop_known_notes(const struct state *state, struct archive_notes *notes)
{
	uint32_t i, kept = 0;

	for (i = 0; i < notes->count; i++)
		if (archived_is_kept(state) &&
		    state_takes_note(&state->archived, notes->segment_bytes,
			notes->list[i].wal))
			notes->list[kept++] = notes->list[i];
	memset(&notes->list[kept], 0,
	    (notes->count - kept) * sizeof(notes->list[0]));
	notes->count = kept;
}

static void
follow_state(struct execute *ex)
{
	const struct state *state = &ex->local->state;
	struct archiver *archiver = &ex->archive->archiver;
	struct report_archive *report = &archiver->report;
	const uint64_t command = archived_command_mark(state);

	archiver->applied = state->applied;
	/* After a restore, the same LSNs are used again. */
	if (archiver->restore_epoch < state->restore.epoch) {
		archiver->restore_epoch = state->restore.epoch;
		archiver->slot.given_up.value = 0;
		memset(&report->notes, 0, sizeof(report->notes));
	}
	drop_known_notes(state, &report->notes);
	if (report->command != command) {
		report->command = command;
		report->notes.trial = TRIAL_NOT_YET;
		report->error[0] = report->push_error[0] = '\0';
		archiver->push.not_before = monotime_never();
	}
	if (state_phase(state) != REIGN_OPEN)
		return;
	archiver->due = archived_due(state);
	archived_overdue(state, &archiver->overdue);
	if (archiver->mark == archived_mark(&archiver->overdue))
		return;
	archiver->mark = archived_mark(&archiver->overdue);
	archiver->marked = ex->local->now;
}

void
archiver_turn(struct execute *ex)
{
	if (ex->archive->archiver.applied != ex->local->state.applied)
		follow_state(ex);
	if (ex->local->conf.has_postgresql)
		archiver_push_turn(ex);
}

void
archiver_end(struct execute *ex)
{
	struct archive_part *part = ex->archive;
	struct world *world = ex->local->world;

	if (part->archiver.push.child != NULL)
		world->stop_child(world, part->archiver.push.child, true);
	part->archiver.push.child = NULL;
}

const struct archive_gaps *
archiver_overdue(const struct execute *ex, int64_t *still_ms)
{
	const struct archive_part *part = ex->archive;

	*still_ms = part->archiver.overdue.count == 0 ?
	    0 :
	    monotime_diff_ms(ex->local->now, part->archiver.marked);
	return &part->archiver.overdue;
}

/* ---- PostgreSQL's archiver ---- */

enum archive_verdict
archiver_ask(struct execute *ex, const char *name, uint64_t bytes, bool *twice)
{
	const struct state *state = &ex->local->state;
	const struct archive_notes *notes = &ex->archive->archiver.report.notes;
	struct archive_ask ask = { .leads = fence_is_fresh(ex->lease) };
	enum archive_verdict verdict;

	ask.kind = wal_parse_name(name, bytes, &ask.file);
	ask.follows = ex->order.kind == ORDER_FOLLOW && !ex->server->armed;
	ask.pushed = archived_is_noted(notes, ask.file);
	verdict = archive_judge(state, &ask);
	*twice = false;
	if (verdict != ARCHIVE_PUSH || ask.kind != WAL_SEGMENT ||
	    !archived_is_kept(state))
		return verdict;
	*twice = state->archived.trial == TRIAL_NOT_YET &&
	    notes->trial == TRIAL_NOT_YET;
	/*
	 * An empty note for the coordinator makes the cluster track the archive
	 * from this first file, even if the file is never archived.
	 */
	if (!lsn_is_known(state->archived.from)) {
		ask.file.to = ask.file.from;
		archiver_note(ex, (uint32_t)bytes, ask.file, false);
	}
	return verdict;
}

void
archiver_tell(struct execute *ex, const char *name, uint64_t bytes,
    const char *error, enum archive_trial trial, uint64_t command_mark)
{
	struct report_archive *report = &ex->archive->archiver.report;
	struct wal_range file;
	const enum wal_kind kind = wal_parse_name(name, bytes, &file);

	shorten_copy(report->error, sizeof(report->error), error);
	if (error[0] != '\0' || !archived_is_kept(&ex->local->state))
		return;
	if (trial != TRIAL_NOT_YET &&
	    archived_command_is_current(&ex->local->state,
		ex->local->conf.run_dir, name, command_mark))
		report->notes.trial = (uint8_t)trial;
	if (kind == WAL_SEGMENT || kind == WAL_HISTORY)
		archiver_note(ex, (uint32_t)bytes, file, false);
}

const char *
archiver_error(const struct execute *ex)
{
	return ex->server->armed ? ex->archive->archiver.report.error : "";
}
