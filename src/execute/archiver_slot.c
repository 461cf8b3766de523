/*
 * archiver_slot.c - makes a running server keep WAL that is not archived yet.
 *
 * The WAL is held by a replication slot that has no consumer and is advanced by
 * the agent.  The slot must never stop the database, so the oldest files are
 * abandoned before the disk is full.
 */
#include <string.h>

#include "archive_internal.h"
#include "core/mutant.h"
#include "lib/log.h"

#define MOVE_MS 2000
/* Time for the archiver to load a new command. */
#define TAKEN_MS 200

bool
archiver_has_slot(const struct state *state)
{
	return archived_is_kept(state) && lsn_is_known(state->archived.from);
}

static bool
has_passed(const struct execute *ex, monotime_t since, int64_t ms)
{
	return monotime_is_never(since) ||
	    monotime_diff_ms(ex->local->now, since) >= ms;
}

/*
 * Returns the start of the first local segment that is not archived yet, or 0
 * if that is currently unknown.
 */
static lsn_t
first_needed(const struct archiver *archiver)
{
	if (archiver->overdue.count == 0)
		return archiver->due;
	if (archiver->report.looked_for != archiver->mark)
		return (lsn_t){ 0 };
	return lsn_is_known(archiver->search.needed) ? archiver->search.needed :
						       archiver->due;
}

/* ---- advancing the slot ---- */

static void
moved(struct execute *ex, const char *error, int row_count, int column_count,
    const char *const *rows)
{
	struct archive_part *part = ex->archive;

	(void)column_count;
	(void)rows;
	if (error != NULL) {
		log_warning("archive", "could not advance slot %s: %s",
		    ARCHIVE_SLOT, error);
		part->archiver.slot.at.value = 0;
	} else if (row_count == 0) {
		/* The slot was invalidated or dropped, so have it recreated. */
		if (monotime_is_never(part->slots.retry_at))
			part->slots.retry_at = ex->local->now;
	} else if (part->archiver.slot.wants_room)
		execute_checkpoint(ex);
	part->archiver.slot.wants_room = false;
}

/*
 * A slot that reaches max_slot_wal_keep_size loses all its WAL at once, so the
 * query also keeps the slot within three quarters of that limit.
 */
static void
move(struct execute *ex, lsn_t to)
{
	char lsn[LSN_TEXT_MAX];
	const char *const params[] = { lsn_format(to, lsn) };

	ex->archive->archiver.slot.at = to;
	ex->archive->archiver.slot.moved = ex->local->now;
	execute_sql(ex, "advance the archive's replication slot",
	    SQL_MOVE_ARCHIVE_SLOT,
	    "SELECT CASE WHEN restart_lsn < upto THEN "
	    "pg_replication_slot_advance(slot_name, upto)::text END "
	    "FROM (SELECT slot_name, restart_lsn, least(here, greatest("
	    "$1::pg_lsn, CASE WHEN kept > 0 AND here - restart_lsn > kept THEN "
	    "(to_hex((here - '0/0' - kept)::bigint >> 32) || '/' || "
	    "to_hex((here - '0/0' - kept)::bigint & 4294967295))::pg_lsn END)) "
	    "AS upto FROM pg_get_replication_slots(), (SELECT CASE WHEN "
	    "pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE "
	    "pg_current_wal_flush_lsn() END AS here, setting::bigint * 786432 "
	    "AS kept FROM pg_show_all_settings() WHERE name = "
	    "'max_slot_wal_keep_size') s "
	    "WHERE slot_name = '" ARCHIVE_SLOT
	    "' AND restart_lsn IS NOT NULL "
	    "AND wal_status IS DISTINCT FROM 'lost') AS ours",
	    1, params, 5000, moved);
}

/* ---- when the disk fills ---- */

static void
gave_up(struct work *work)
{
	struct execute *ex = work->ex;

	if (work->task.result != 0)
		log_error("archive", "%s", work->task.errmsg);
	ex->archive->archiver.slot.wants_room = true;
}

static void
give_up(struct execute *ex, lsn_t end)
{
	struct give_up_work *work = execute_work_new(ex, TASK_GIVE_UP_WAL,
	    sizeof(*work));
	char lsn[LSN_TEXT_MAX];

	log_warning("archive",
	    "the WAL disk is nearly full; no longer keeping unarchived WAL "
	    "before %s",
	    lsn_format(end, lsn));
	ex->archive->archiver.slot.given_up = work->end = end;
	ex->archive->archiver.slot.gave_up = ex->local->now;
	work->segment_bytes = ex->local->state.archived.segment_bytes;
	execute_work(&work->work, "abandon unarchived WAL", gave_up);
}

/* Returns true if free space has been measured since WAL was last abandoned. */
static bool
has_seen_room(struct execute *ex)
{
	struct archive_part *part = ex->archive;
	const struct disks *disks = &ex->server->disks;

	if (ex->checkpoint.running || part->archiver.slot.wants_room)
		part->archiver.slot.gave_up = ex->local->now;
	return !disks->looks.busy &&
	    monotime_before(part->archiver.slot.gave_up, disks->asked);
}

bool
archiver_slot_turn(struct execute *ex)
{
	const struct state *state = &ex->local->state;
	const uint32_t bytes = state->archived.segment_bytes;
	const struct disks *disks = &ex->server->disks;
	struct archiver *archiver = &ex->archive->archiver;
	lsn_t needed = first_needed(archiver), end, oldest, keep;
	struct report report;

	if (!archiver_has_slot(state) || local_is_behind(ex->local) ||
	    !lsn_is_known(needed))
		return false;
	memset(&report, 0, sizeof(report));
	probe_fill_report(ex->server->probe, ex->local->now, &report);
	end = lsn_max(report.flush_lsn, report.replay_lsn);
	if (RULE_OFF("unarchived-kept"))
		needed = end;
	needed = lsn_max(needed, archiver->slot.given_up);
	oldest = lsn_max(needed, disks->wal_from);
	keep = archive_keep_from(&disks->space[SPACE_WAL], oldest, end, bytes);
	if (keep.value > oldest.value && has_seen_room(ex)) {
		give_up(ex, keep);
		return true;
	}
	/*
	 * Even a slot that is already at the wanted LSN may have to be
	 * advanced, because it can approach max_slot_wal_keep_size.
	 */
	if (!archiver->slot.wants_room &&
	    (!has_passed(ex, archiver->slot.moved, MOVE_MS) ||
		(archiver->slot.at.value == needed.value &&
		    end.value < needed.value + 2 * (uint64_t)bytes)))
		return false;
	move(ex, needed);
	/* On a standby, the slot cannot advance beyond the replay position. */
	if (end.value < needed.value)
		archiver->slot.at.value = 0;
	return true;
}

/* ---- testing a new archive_command ---- */

static void
switched(struct execute *ex, const char *error, int row_count, int column_count,
    const char *const *rows)
{
	(void)ex;
	(void)row_count;
	(void)column_count;
	(void)rows;
	if (error != NULL)
		log_warning("archive", "could not switch to a new WAL file: %s",
		    error);
}

/*
 * The restore point ensures that even an idle server has a segment to switch.
 */
bool
archiver_trial_turn(struct execute *ex)
{
	struct archive_part *part = ex->archive;
	const struct state *state = &ex->local->state;

	if (!archived_is_kept(state) ||
	    state->archived.trial != TRIAL_NOT_YET ||
	    part->tried_command == part->archiver.report.command ||
	    !has_passed(ex, ex->in_force.written, TAKEN_MS))
		return false;
	part->tried_command = part->archiver.report.command;
	execute_sql(ex, "test archive_command", SQL_SWITCH_WAL,
	    "SELECT pg_create_restore_point('failoverd'), pg_switch_wal() "
	    "WHERE current_setting('archive_mode') <> 'off'",
	    0, NULL, 2000, switched);
	return true;
}
