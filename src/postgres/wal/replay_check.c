/*
 * replay_check.c - finds WAL that is replayed wrongly over files that are newer
 * than that WAL.
 */
#include "postgres/replay_check.h"

#include <stdlib.h>

#include "core/mutant.h"
#include "lib/directory.h"
#include "postgres/control_file.h"

#define AT_TEMPLATE PG_OFFSET(xl_dbase_create_file_copy_rec, src_db_id, 8)

static bool
is_template(const struct replay_check *check, uint32_t database)
{
	for (size_t i = 0; i < check->template_count; i++)
		if (check->templates[i] == database)
			return true;
	return false;
}

static bool
changes_template(const struct replay_check *check,
    const struct decoded_record *record)
{
	for (size_t i = 0; i < record->block_count; i++)
		if (is_template(check, record->blocks[i].database))
			return true;
	switch (record->type) {
	case RECORD_DROP_DATABASE:
		return is_template(check, slice_number(record->main, 0, 4));
	case RECORD_CREATE_FILE:
		return is_template(check, slice_number(record->main, 4, 4));
	case RECORD_TRUNCATE_FILE:
		return is_template(check, slice_number(record->main, 8, 4));
	case RECORD_INPLACE:
		/*
		 * DROP DATABASE removes the files before it writes its record,
		 * but it first marks the row in pg_database.
		 */
		return check->template_count > 0 &&
		    record->blocks[0].tablespace == GLOBAL_TABLESPACE;
	default:
		return false;
	}
}

static void
note_copy(struct replay_check *check, struct slice data)
{
	const uint32_t template = slice_number(data, AT_TEMPLATE, 4);

	if (template == slice_number(data, 0, 4))
		check->hazard = "a database was moved to another tablespace";
	else if (check->template_count == REPLAY_TEMPLATES_MAX)
		check->hazard = "many databases were used as templates";
	else if (!is_template(check, template))
		check->templates[check->template_count++] = template;
}

void
replay_check_note(struct replay_check *check, struct wal_reader *reader,
    const struct decoded_record *record)
{
	if (record == NULL || check->hazard != NULL ||
	    RULE_OFF("replay-checked"))
		return;
	if (record->type == RECORD_COPY_DATABASE) {
		note_copy(check, record->main);
		reader->decode_from.value = 0;
	} else if (record->type == RECORD_DROP_TABLESPACE)
		check->tablespace_dropped = true;
	else if (record->type == RECORD_CREATE_TABLESPACE &&
	    check->tablespace_dropped)
		check->hazard = "a tablespace was dropped and another created";
	else if (changes_template(check, record))
		check->hazard =
		    "a database was created from a template that may have "
		    "changed since";
}

/* From PostgreSQL 17 on, the name has the XID's epoch in front. */
bool
replay_check_is_later_prepare(const char *name, uint32_t next_xid)
{
	char *end;
	const uint32_t xid = (uint32_t)strtoull(name, &end, 16);

	return end != name && *end == '\0' && (int32_t)(xid - next_xid) >= 0 &&
	    !RULE_OFF("later-prepare-replayed");
}

/* ---- a base backup that another program has made ---- */

struct backup_replay {
	const struct postgres_control *control;
	const char *wal_dir;
	lsn_t redo;
	uint32_t next_xid; /* 0 until the backup's checkpoint has been read */
	struct replay_check check;
};

/* A backup from a standby may span timelines.  The latest file has all WAL. */
static int
open_segment(void *arg, lsn_t lsn, int *fd, char *errmsg)
{
	const struct backup_replay *backup = arg;
	const struct postgres_control *control = backup->control;
	struct wal_range file = wal_segment_at(control->timeline, lsn,
	    (uint32_t)control->segment_bytes);

	(void)errmsg;
	if (control->min_recovery_timeline > file.timeline)
		file.timeline = control->min_recovery_timeline;
	for (*fd = -1; *fd < 0 && file.timeline > 0; file.timeline--)
		*fd = wal_open_segment(backup->wal_dir, file, "");
	return 0;
}

static int
note_record(struct wal_reader *reader, const struct wal_reader_record *record,
    char *errmsg)
{
	struct backup_replay *backup = reader->arg;
	const struct decoded_record *decoded = record->decoded;

	(void)errmsg;
	if (decoded == NULL)
		return 0;
	if (decoded->type == RECORD_CHECKPOINT ||
	    decoded->type == RECORD_SHUTDOWN) {
		const struct checkpoint_record checkpoint =
		    wal_decode_checkpoint(record->start, decoded->main,
			decoded->major);

		if (checkpoint.redo.value == backup->redo.value)
			backup->next_xid = checkpoint.next_xid;
	}
	replay_check_note(&backup->check, reader, decoded);
	return backup->check.hazard != NULL;
}

static int
remove_later_prepares(const struct postgres *pg,
    const struct backup_replay *backup, char *errmsg)
{
	struct walk walk = directory_walk(pg->data_dir, "pg_twophase/*",
	    errmsg);

	while (walk_next(&walk))
		if (replay_check_is_later_prepare(walk.name, backup->next_xid))
			walk.result = file_remove(walk.path, errmsg);
	return walk.result;
}

int
replay_check_backup(const struct postgres *pg,
    const struct postgres_control *control, const char **hazard, char *errmsg)
{
	struct backup_replay backup = { .control = control,
		.wal_dir = PATH_JOIN(pg->data_dir, "pg_wal") };
	struct wal_reader reader = { .open = open_segment,
		.visit = note_record,
		.arg = &backup,
		.major = pg->major,
		.segment_bytes = (uint32_t)control->segment_bytes,
		.decode_from = WAL_DECODE_NONE };
	char *label = NULL;

	*hazard = NULL;
	if (file_load(PATH_JOIN(pg->data_dir, "backup_label"), &label, errmsg) <
	    0)
		return -1;
	if (label != NULL)
		(void)backup_label_start(label, &backup.redo);
	free(label);
	if (!lsn_is_known(backup.redo) ||
	    !wal_is_segment_size(control->segment_bytes))
		return 0;
	if (wal_reader_run(&reader, backup.redo, errmsg) != 0)
		return -1;
	*hazard = backup.check.hazard;
	return backup.next_xid == 0 ?
	    0 :
	    remove_later_prepares(pg, &backup, errmsg);
}
