/*
 * rewind.c - stages a rewind: the pages that the diverged WAL has changed, and
 * the source's WAL since the fork.
 *
 * The result is a base backup that starts at the last common checkpoint, as
 * that of pg_rewind is.  The node need not have been shut down cleanly.  Its
 * data directory stays unchanged; see stage.h.
 */
#include "rewind.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "host/postgres_setting.h"
#include "lib/clock.h"
#include "lib/fail.h"
#include "lib/file.h"
#include "lib/stop_point.h"
#include "postgres/wal_reader.h"

/* A rewind waits this long for the source's checkpoint after its promotion. */
#define CHECKPOINT_WAIT_MS 300000
#define CHECKPOINT_POLL_MS 50
/* A pg_control that is read while it is written has a wrong checksum. */
#define CONTROL_TRIES 3

static int
must_compare(const char *why)
{
	fprintf(stderr, "failover-copy: all files are compared, because %s\n",
	    why);
	return REWIND_MUST_COMPARE;
}

/* ---- pg_control and the timelines ---- */

static int
read_source_control(struct rewind *rewind, char *errmsg)
{
	struct control_file *control = &rewind->source;
	char path[] = CONTROL_FILE_PATH;
	struct entry entry = { .path = path };
	const struct file_part part = { &entry, 0, CONTROL_FILE_BYTES };

	for (int i = 0; i < CONTROL_TRIES; i++) {
		PGresult *res = fetch_ask(rewind->copy, "", &part, 1, errmsg);

		if (res == NULL)
			return -1;
		if (PQgetlength(res, 0, 0) == CONTROL_FILE_BYTES)
			memcpy(control->bytes, PQgetvalue(res, 0, 0),
			    CONTROL_FILE_BYTES);
		PQclear(res);
		if (control_file_parse(control)) {
			rewind->facts.source_redo = control->checkpoint.redo;
			return 0;
		}
	}
	return must_compare("the source's pg_control has an unknown format");
}

static int
read_controls(struct rewind *rewind, char *errmsg)
{
	struct control_file *own = &rewind->own;
	int rc;

	if (control_file_read(rewind->copy->data_dir, own, errmsg) != 0)
		return -1;
	rc = read_source_control(rewind, errmsg);
	if (rc < 0)
		return rc;
	if (own->values.system_identifier !=
	    rewind->source.values.system_identifier)
		return fail(errmsg,
		    "the source server belongs to another database system");
	if (rc == 0 && !control_file_parse(own))
		return must_compare("this node's pg_control is damaged");
	return rc;
}

/*
 * No page on disk was changed on a timeline that pg_control does not name.  The
 * caller frees *text.
 */
static int
find_fork(struct rewind *rewind, char **text)
{
	const struct control_file *own = &rewind->own;
	char ignored[ERRMSG_MAX];

	rewind->history.timeline = own->values.min_recovery_timeline >
		own->checkpoint.timeline ?
	    own->values.min_recovery_timeline :
	    own->checkpoint.timeline;
	if (rewind->history.timeline > 1 &&
	    file_load(HISTORY_PATH(rewind->copy->data_dir,
			  rewind->history.timeline),
		text, ignored) != 0)
		return must_compare("this node's timeline has no history file");
	rewind->history.text = *text != NULL ? *text : "";
	return timeline_history_fork(&rewind->history, &rewind->copy->history,
		   &rewind->facts.fork) ?
	    0 :
	    must_compare("the timeline histories do not show a fork");
}

/* ---- the last common checkpoint ---- */

static int
note_checkpoint(struct wal_reader *reader,
    const struct wal_reader_record *record, char *errmsg)
{
	struct rewind *rewind = reader->arg;
	const struct decoded_record *decoded = record->decoded;

	(void)errmsg;
	/* find_checkpoint() has already searched from facts.wal_end on. */
	if (record->start.value >= rewind->facts.wal_end.value ||
	    record->end.value > rewind->facts.fork.value)
		return 1;
	if (decoded != NULL &&
	    (decoded->type == RECORD_CHECKPOINT ||
		decoded->type == RECORD_SHUTDOWN))
		rewind->checkpoint = wal_decode_checkpoint(record->start,
		    decoded->main, decoded->major);
	return 0;
}

/* Searches backwards from the fork, one segment at a time. */
static int
find_checkpoint(struct rewind *rewind, char *errmsg)
{
	lsn_t *const searched = &rewind->facts.wal_end;
	struct wal_reader reader = own_wal_reader(rewind);

	reader.visit = note_checkpoint;
	if (rewind->own.checkpoint.lsn.value < rewind->facts.fork.value)
		rewind->checkpoint = rewind->own.checkpoint;
	for (*searched = rewind->facts.fork;
	     !lsn_is_known(rewind->checkpoint.lsn);) {
		const lsn_t from = wal_segment_begin((lsn_t){ searched->value -
							 1 },
		    rewind->copy->segment_bytes);

		if (!own_wal_is_begun(rewind, from))
			return must_compare(
			    "this node no longer has the WAL "
			    "since the last common checkpoint");
		if (wal_reader_run(&reader, from, errmsg) != 0)
			return -1;
		*searched = from;
	}
	searched->value = 0;
	rewind->facts.redo = rewind->checkpoint.redo;
	return 0;
}

static int
await_source_checkpoint(struct rewind *rewind, char *errmsg)
{
	const int64_t begun_ms = clock_now_ms();
	int rc = 0;

	if (!rewind_rule_source_is_flushed(&rewind->facts))
		copy_begin_phase(rewind->copy, REJOINING_CHECKPOINT, 0);
	while (rc == 0 && !rewind_rule_source_is_flushed(&rewind->facts) &&
	    clock_now_ms() - begun_ms < CHECKPOINT_WAIT_MS) {
		clock_pause_ms(CHECKPOINT_POLL_MS);
		rc = read_source_control(rewind, errmsg);
		copy_advance(rewind->copy, 0);
	}
	return rc;
}

/* ---- what has changed ---- */

static int
note_record(struct wal_reader *reader, const struct wal_reader_record *record,
    char *errmsg)
{
	struct rewind *rewind = reader->arg;
	struct rewind_facts *facts = &rewind->facts;

	facts->wal_end = record->end;
	if (record->end.value == facts->fork.value)
		facts->fork_between_records = true;
	if (record->decoded == NULL)
		return 0;
	if (record->decoded->type == RECORD_FULL_PAGE_WRITES)
		facts->full_page_writes = false;
	if (record->start.value >= facts->fork.value)
		return changed_pages_by_record(rewind, record->decoded, errmsg);
	replay_check_note(&rewind->replay, reader, record->decoded);
	return 0;
}

static int
gather_settings(struct rewind *rewind, char *errmsg)
{
	const struct control_file *own = &rewind->own;
	struct rewind_facts *facts = &rewind->facts;
	PGresult *res = copy_ask(rewind->copy,
	    "SELECT WHERE current_setting('full_page_writes') = 'on'", 0, NULL,
	    false, errmsg);

	if (res == NULL)
		return -1;
	facts->full_page_writes = PQntuples(res) == 1 &&
	    rewind->checkpoint.full_page_writes &&
	    rewind->source.checkpoint.full_page_writes;
	PQclear(res);
	facts->inconsistent = lsn_is_known(own->values.backup_start_lsn) ||
	    access(PATH_JOIN(rewind->copy->data_dir, "backup_label"), F_OK) ==
		0;
	facts->hints_logged = own->values.checksums ||
	    own->values.wal_log_hints;
	facts->loses_checksums = own->values.checksums &&
	    !rewind->source.values.checksums;
	facts->commit_timestamps_differ = own->values.commit_timestamps !=
	    rewind->source.values.commit_timestamps;
	facts->was_standby = own->is_standby ||
	    rewind->checkpoint.timeline != rewind->history.timeline;
	facts->flushed_to = lsn_max(own->values.min_recovery_lsn,
	    (lsn_t){ own->checkpoint.lsn.value + 1 });
	return 0;
}

/* Applies the rule to what is known once the reader has run. */
static int
apply_rule(struct rewind *rewind, const struct wal_reader *reader)
{
	struct rewind_facts *facts = &rewind->facts;
	const char *obstacle;

	facts->unknown_record = facts->unknown_record || reader->malformed;
	facts->replay_hazard = rewind->replay.hazard;
	obstacle = rewind_rule_obstacle(facts);
	return obstacle != NULL ? must_compare(obstacle) : 0;
}

static int
find_changes(struct rewind *rewind, char *errmsg)
{
	struct copy *copy = rewind->copy;
	struct rewind_facts *facts = &rewind->facts;
	struct wal_reader reader = own_wal_reader(rewind);

	if (gather_settings(rewind, errmsg) != 0 ||
	    tree_read(copy, errmsg) != 0 ||
	    content_measure(copy, errmsg) != 0 ||
	    changed_pages_by_size(rewind, errmsg) != 0)
		return -1;
	copy_begin_phase(copy, REJOINING_READING_WAL,
	    facts->fork.value - facts->redo.value);
	reader.visit = note_record;
	if (wal_reader_run(&reader, facts->redo, errmsg) != 0)
		return -1;
	/* A standby notes in pg_control how far the changes of its pages go. */
	facts->wal_after_end = reader.end.value < facts->flushed_to.value ||
	    wal_is_damaged(&reader, PATH_JOIN(copy->data_dir, "pg_wal"),
		&rewind->history, rewind->own.is_standby);
	backup_leave_out_prepares(copy, rewind->checkpoint.next_xid);
	copy->common_end = facts->wal_end.value < facts->fork.value ?
	    facts->wal_end :
	    facts->fork;
	return apply_rule(rewind, &reader);
}

/*
 * A comparison of all files needs only the WAL that is written while it runs.
 * It is the better choice if the WAL since the fork is gone, is larger than the
 * database, or is what does not fit on the disk.
 */
static int
check_costs(struct rewind *rewind, char *errmsg)
{
	struct copy *copy = rewind->copy;
	lsn_t flushed;
	int rc = wal_source_has(copy, copy->common_end, errmsg);

	if (rc == 0)
		return must_compare(
		    "the source no longer has the WAL since "
		    "the fork");
	if (rc < 0 || wal_ask_flushed(copy, &flushed, errmsg) != 0)
		return -1;
	if (flushed.value >
	    copy->common_end.value + copy->total + 2ULL * copy->segment_bytes)
		return must_compare(
		    "the WAL since the fork is larger than the "
		    "database");
	if (tree_shape(copy, errmsg) != 0 ||
	    content_compare(copy, errmsg) != 0 ||
	    room_check(copy, true, copy->segment_bytes, errmsg) != 0)
		return -1;
	rc = room_check(copy, true, wal_room(copy, copy->common_end, flushed),
	    errmsg);
	return rc == ROOM_SHORT ?
	    must_compare("there is no room for the WAL since the fork") :
	    rc;
}

/* ---- filling the stage ---- */

static int
write_label(const struct rewind *rewind, char *errmsg)
{
	const struct checkpoint_record *checkpoint = &rewind->checkpoint;
	const uint32_t segment_bytes = rewind->copy->segment_bytes;
	char redo[LSN_TEXT_MAX], lsn[LSN_TEXT_MAX], name[WAL_NAME_MAX];
	char text[256];
	const struct wal_range file = wal_segment_at(checkpoint->timeline,
	    checkpoint->redo, segment_bytes);

	/* A backup "from standby" ends at pg_control's minimum recovery point. */
	snprintf(text, sizeof(text),
	    "START WAL LOCATION: %s (file %s)\n"
	    "CHECKPOINT LOCATION: %s\n"
	    "BACKUP METHOD: pg_rewind\n"
	    "BACKUP FROM: standby\n",
	    lsn_format(checkpoint->redo, redo),
	    wal_name(file, segment_bytes, name),
	    lsn_format(checkpoint->lsn, lsn));
	return copy_write_file(rewind->copy, "backup_label", text, strlen(text),
	    errmsg);
}

static int
stage_wal(struct rewind *rewind, lsn_t end, char *errmsg)
{
	struct copy *copy = rewind->copy;
	int rc = room_check(copy, false, wal_room(copy, copy->common_end, end),
	    errmsg);

	if (rc == 0 && copy->common_end.value % copy->segment_bytes != 0) {
		const int fd = own_wal_open(rewind, copy->common_end);

		rc = wal_begin_segment(copy, fd, copy->common_end, errmsg);
		file_close(fd);
	}
	return rc != 0 || own_wal_keep_restored(rewind, errmsg) != 0 ?
	    -1 :
	    wal_fetch(copy, copy->common_end, end, errmsg);
}

static int
open_staged(void *arg, lsn_t lsn, int *fd, char *errmsg)
{
	const struct rewind *rewind = arg;

	(void)errmsg;
	copy_advance(rewind->copy, 0);
	*fd = wal_open_staged(rewind->copy, lsn);
	return 0;
}

static int
note_source_record(struct wal_reader *reader,
    const struct wal_reader_record *record, char *errmsg)
{
	struct rewind *rewind = reader->arg;

	(void)errmsg;
	if (record->decoded != NULL) {
		replay_check_note(&rewind->replay, reader, record->decoded);
		changed_pages_check_source(rewind, record->decoded);
	}
	return 0;
}

static int
check_staged_wal(struct rewind *rewind, lsn_t end, char *errmsg)
{
	struct wal_reader reader = { .open = open_staged,
		.visit = note_source_record,
		.arg = rewind,
		.major = copy_major(rewind->copy),
		.segment_bytes = rewind->copy->segment_bytes };

	if (rewind->replay.template_count == 0)
		reader.decode_from = WAL_DECODE_NONE;
	if (wal_reader_run(&reader, rewind->copy->common_end, errmsg) != 0)
		return -1;
	return reader.end.value < end.value ?
	    must_compare(
		"the source's WAL since the fork cannot be read to its end") :
	    apply_rule(rewind, &reader);
}

/*
 * The fetched pages may hold any change that the source has made so far.  The
 * node is therefore consistent only after it has replayed the WAL up to a point
 * that is taken after the last page was read.
 */
static int
fill_stage(struct rewind *rewind, char *errmsg)
{
	struct copy *copy = rewind->copy;
	lsn_t end;
	int rc;

	if (fetch_differences(copy, errmsg) != 0 ||
	    wal_mark_end(copy, &end, errmsg) != 0 ||
	    stage_wal(rewind, end, errmsg) != 0 ||
	    write_label(rewind, errmsg) != 0)
		return -1;
	rc = check_staged_wal(rewind, end, errmsg);
	if (rc != 0)
		return rc;
	control_file_set_standby(&rewind->source, end, copy->history.timeline);
	if (copy->drops_checksums)
		control_file_set_checksums(&rewind->source, false);
	if (copy_write_file(copy, CONTROL_FILE_PATH, rewind->source.bytes,
		CONTROL_FILE_BYTES, errmsg) != 0)
		return -1;
	return copy_end_stage(copy, errmsg);
}

int
rewind_stage(struct copy *copy, const char *conf, char *errmsg)
{
	static struct rewind rewind;
	char *history_text = NULL;
	int rc;

	STOP_POINT(copy->data_dir, "rewind-begun");
	rewind.copy = copy;
	if (!postgres_find_setting(conf, "restore_command", NULL,
		rewind.restore_command, sizeof(rewind.restore_command)))
		rewind.restore_command[0] = '\0';
	if (wal_read_history(copy, errmsg) != 0 ||
	    stage_begin(copy->stage, copy->data_dir, errmsg) != 0)
		return -1;
	copy_begin_phase(copy, REJOINING_READING_WAL, 0);
	rc = read_controls(&rewind, errmsg);
	if (rc == 0)
		rc = find_fork(&rewind, &history_text);
	if (rc == 0)
		rc = find_checkpoint(&rewind, errmsg);
	if (rc == 0)
		rc = await_source_checkpoint(&rewind, errmsg);
	if (rc == 0)
		rc = find_changes(&rewind, errmsg);
	if (rc == 0)
		rc = check_costs(&rewind, errmsg);
	if (rc == 0)
		rc = fill_stage(&rewind, errmsg);
	free(history_text);
	if (rc != 0) {
		stage_close(copy->stage);
		tree_free(copy);
		copy->common_end.value = 0;
	}
	return rc;
}
