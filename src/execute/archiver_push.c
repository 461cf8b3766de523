/*
 * archiver_push.c - finds overdue WAL files on this node and archives them.
 *
 * The coordinator chooses which node does the archiving.  This work is
 * independent of the order's steps and of whether PostgreSQL is running.  It
 * needs no lease, because an overdue file is identical on every node and never
 * changes.
 */
#include <stdlib.h>

#include "archive_internal.h"
#include "core/mutant.h"
#include "core/shorten.h"
#include "execute/work_copy.h"
#include "lib/log.h"

/* Search interval while the overdue files are changing. */
#define NEWS_MS 500
/* Search interval otherwise; a file may have arrived. */
#define AGAIN_MS  10000
#define FAILED_MS 3000
#define PUSH_MS	  600000
#define REFUSALS  3U

static bool
is_pusher(const struct execute *ex)
{
	return ex->local->state.archived.pusher_id == local_self(ex->local);
}

/*
 * A node with outdated state does not take part, because that state may not
 * cover the WAL files that were set aside here.
 */
static bool
takes_part(const struct execute *ex)
{
	return state_phase(&ex->local->state) == REIGN_OPEN &&
	    ex->order.kind != ORDER_NOTHING && ex->order.kind != ORDER_LEAVE &&
	    ex->order.kind != ORDER_RETIRE && !local_is_behind(ex->local);
}

/* ---- searching ---- */

static void
searched(struct task *task)
{
	struct unarchived_work *work = (struct unarchived_work *)task;
	const struct unarchived_search *found = &work->search;
	struct execute *ex = work->work.ex;
	struct archiver *archiver = &ex->archive->archiver;

	archiver->search.under_way = false;
	archiver->search.ended = local_clock(ex->local);
	if (task->result != 0) {
		log_warning("archive", "%s", task->errmsg);
		archiver->report.looked_for = 0;
		archiver->push.not_before =
		    monotime_add_ms(archiver->search.ended, AGAIN_MS);
		free(work);
		return;
	}
	archiver->search.tidy = !found->has_aside;
	archiver->search.needed = found->needed;
	archiver->report.looked_for = work->mark;
	archiver->report.offer = found->first;
	archiver->push.next = found->next;
	archiver->push.next_is_aside = found->next_is_aside;
	/*
	 * Wrap around to the first file, so that no failing file blocks the
	 * others.
	 */
	if (found->next.timeline == 0)
		archiver->push.file = (struct wal_range){ 0 };
	if (found->first.timeline == 0)
		archiver->report.push_error[0] = '\0';
	free(work);
	local_ask_turn(ex->local, TURN_STEP);
}

static void
search(struct execute *ex)
{
	const struct state *state = &ex->local->state;
	struct archiver *archiver = &ex->archive->archiver;
	struct unarchived_work *work = execute_work_new(ex,
	    TASK_FIND_UNARCHIVED, sizeof(*work));

	work->mark = archiver->mark;
	archived_missing(state, &work->lacking);
	work->crowded = ex->server->disks.space[SPACE_STATE].level == SPACE_OUT;
	work->search.system_identifier = state->system_identifier;
	work->search.wanted = archiver->overdue;
	work->search.pushed = archiver->report.notes;
	work->search.after = archiver->push.file;
	work->work.task.done = searched;
	archiver->search.under_way = ex->local->world->begin(ex->local->world,
					 &work->work.task) == 0;
	if (!archiver->search.under_way)
		free(work);
}

static bool
search_is_due(const struct execute *ex)
{
	const struct archiver *archiver = &ex->archive->archiver;
	const int64_t since_ms = monotime_is_never(archiver->search.ended) ?
	    AGAIN_MS :
	    monotime_diff_ms(ex->local->now, archiver->search.ended);

	if (archiver->overdue.count == 0)
		return !archiver->search.tidy && since_ms >= AGAIN_MS;
	if (is_pusher(ex) && archiver->report.offer.timeline != 0)
		return true;
	return since_ms >= (archiver->report.looked_for != archiver->mark ?
				   NEWS_MS :
				   AGAIN_MS);
}

/* ---- pushing ---- */

/*
 * An archive_command that rejects duplicates cannot report that a file is
 * already archived.  The file is assumed to be there once it has been rejected
 * repeatedly while other files were accepted in between.
 */
static bool
is_refused_for_good(struct execute *ex)
{
	const struct archived *archived = &ex->local->state.archived;
	struct archiver *archiver = &ex->archive->archiver;

	if (archived->trial != TRIAL_REFUSED ||
	    !wal_range_has(archiver->report.offer, archiver->push.file))
		return false;
	if (!wal_range_has(archiver->push.refused, archiver->push.file)) {
		archiver->push.refused = archiver->push.file;
		archiver->push.refusals = 0;
	} else if (archiver->push.noted_us != archived->noted_us)
		archiver->push.refusals++;
	archiver->push.noted_us = archived->noted_us;
	return archiver->push.refusals >= REFUSALS;
}

static void
push_failed(struct execute *ex, const char *error)
{
	struct archiver *archiver = &ex->archive->archiver;
	char name[WAL_NAME_MAX];

	if (archiver->report.push_error[0] == '\0')
		log_warning("archive", "could not archive %s, will retry: %s",
		    wal_name(archiver->push.file,
			archiver->overdue.segment_bytes, name),
		    error);
	shorten_copy(archiver->report.push_error,
	    sizeof(archiver->report.push_error), error);
	archiver->push.not_before = monotime_add_ms(local_clock(ex->local),
	    FAILED_MS);
}

static void
pushed(void *arg, const struct child_result *result)
{
	struct execute *ex = arg;
	struct archiver *archiver = &ex->archive->archiver;
	const uint32_t bytes = ex->local->state.archived.segment_bytes;
	char name[WAL_NAME_MAX];

	if (result->ok) {
		if (result->last_line[0] != '\0')
			log_warning("archive", "%s", result->last_line);
		log_info("archive",
		    "archived overdue WAL file %s, which no "
		    "primary had archived",
		    wal_name(archiver->push.file, bytes, name));
		archiver->report.push_error[0] = '\0';
		archiver_note(ex, bytes, archiver->push.file, false);
	} else if (result->exit_status > 0 && is_refused_for_good(ex))
		archiver_note(ex, bytes, archiver->push.file, true);
	else
		push_failed(ex,
		    result->exit_status > 0 && result->last_line[0] != '\0' ?
			result->last_line :
			result->error);
	archiver_end(ex);
	local_ask_turn(ex->local, TURN_STEP);
}

static void
push(struct execute *ex)
{
	const struct state *state = &ex->local->state;
	struct archiver *archiver = &ex->archive->archiver;
	char name[WAL_NAME_MAX], errmsg[ERRMSG_MAX];
	const struct spawn spawn = { .kind = SPAWN_PUSH,
		.pg = &ex->server->pg,
		.archive_program = ex->server->archive_program,
		.command = state->settings.archive_command,
		.wal_name = name,
		.wal_is_aside = archiver->push.next_is_aside,
		.timeout_ms = PUSH_MS,
		.done = pushed,
		.arg = ex };

	archiver->push.file = archiver->push.next;
	archiver->push.next = (struct wal_range){ 0 };
	/* The file may have been archived since the search found it. */
	if (archived_knows(&state->archived, archiver->push.file) ||
	    !archived_is_tracked(state, archiver->push.file))
		return;
	wal_name(archiver->push.file, state->archived.segment_bytes, name);
	archiver->push.child = ex->local->world->spawn(ex->local->world, &spawn,
	    errmsg);
	if (archiver->push.child == NULL)
		push_failed(ex, errmsg);
}

void
archiver_push_turn(struct execute *ex)
{
	struct archiver *archiver = &ex->archive->archiver;

	if (!is_pusher(ex) || archiver->overdue.count == 0) {
		archiver->report.push_error[0] = '\0';
		archiver->push.next = (struct wal_range){ 0 };
	}
	if (archiver->overdue.count == 0)
		archiver->report.offer = (struct wal_range){ 0 };
	if (archiver->search.under_way || archiver->push.child != NULL ||
	    !takes_part(ex) ||
	    monotime_before(ex->local->now, archiver->push.not_before))
		return;
	if (archiver->push.next.timeline == 0) {
		if (search_is_due(ex))
			search(ex);
	} else if (archiver->report.notes.count < ARCHIVE_NOTES_MAX &&
	    !RULE_OFF("overdue-pushed"))
		push(ex);
}

/* ---- before the data directory is overwritten ---- */

void
archiver_fill_keep(const struct execute *ex, struct unarchived_keep *keep)
{
	keep->system_identifier = ex->local->state.system_identifier;
	if (!RULE_OFF("unarchived-set-aside"))
		archived_missing(&ex->local->state, &keep->lacking);
}

void
archiver_kept(struct execute *ex, const struct unarchived_keep *keep)
{
	if (keep->kept > 0) {
		ex->archive->archiver.search.tidy = false;
		log_info("archive",
		    "saved %u WAL files that are not archived yet", keep->kept);
	}
	if (keep->why_not[0] != '\0')
		log_warning("archive",
		    "could not save all the WAL files that are not archived "
		    "yet: %s",
		    keep->why_not);
}
