/*
 * backup_check.c - checks that the WAL of a comparison's backup can be replayed
 * over the compared files; see replay_check.h.
 *
 * That WAL is read only if pg_database or pg_tablespace has changed meanwhile.
 * A template is locked until the row of its copy is visible.
 */
#include "copy.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/texts.h"
#include "postgres/replay_check.h"

#define TWOPHASE "pg_twophase/"

struct backup_wal {
	struct copy *copy;
	lsn_t to;
	struct replay_check check;
};

/* The digest is "" if the catalogs cannot be read. */
static void
digest_catalogs(struct copy *copy, char digest[CATALOG_DIGEST_SIZE])
{
	char ignored[ERRMSG_MAX];
	PGresult *res = copy_ask(copy,
	    "SELECT encode(sha256(string_agg(r, ' ' ORDER BY r)::bytea), "
	    "'hex') FROM (SELECT concat(oid, '/', xmin) FROM pg_database "
	    "UNION ALL SELECT oid::text FROM pg_tablespace) AS c(r)",
	    0, NULL, false, ignored);

	snprintf(digest, CATALOG_DIGEST_SIZE, "%s",
	    PQntuples(res) == 1 ? PQgetvalue(res, 0, 0) : "");
	PQclear(res);
}

void
backup_check_begin(struct copy *copy)
{
	digest_catalogs(copy, copy->catalog_digest);
	copy->prepares_redo.value = 0;
}

static bool
is_prepare(const struct copy *copy, size_t i)
{
	return i < copy->count && text_starts(copy->entries[i].path, TWOPHASE);
}

void
backup_leave_out_prepares(struct copy *copy, uint32_t next_xid)
{
	for (size_t i = tree_position(copy, TWOPHASE); is_prepare(copy, i);)
		if (replay_check_is_later_prepare(copy->entries[i].path +
			    strlen(TWOPHASE),
			next_xid))
			tree_leave_out(copy, &copy->entries[i]);
		else
			i++;
}

int
backup_list_files(struct copy *copy, char *errmsg)
{
	PGresult *res;

	if (tree_read(copy, errmsg) != 0)
		return -1;
	if (!is_prepare(copy, tree_position(copy, TWOPHASE)))
		return 0;
	res = copy_ask(copy,
	    "SELECT redo_lsn, split_part(next_xid, ':', 2) "
	    "FROM pg_control_checkpoint()",
	    0, NULL, false, errmsg);
	if (res == NULL)
		return -1;
	if (PQntuples(res) == 1 &&
	    lsn_parse(PQgetvalue(res, 0, 0), &copy->prepares_redo) == 0)
		backup_leave_out_prepares(copy,
		    (uint32_t)strtoul(PQgetvalue(res, 0, 1), NULL, 10));
	PQclear(res);
	return 0;
}

static int
open_segment(void *arg, lsn_t lsn, int *fd, char *errmsg)
{
	const struct backup_wal *wal = arg;

	return wal_open_at_source(wal->copy, lsn, wal->to, fd, errmsg);
}

static int
note_record(struct wal_reader *reader, const struct wal_reader_record *record,
    char *errmsg)
{
	struct backup_wal *wal = reader->arg;

	(void)errmsg;
	replay_check_note(&wal->check, reader, record->decoded);
	return wal->check.hazard != NULL || record->end.value >= wal->to.value;
}

int
backup_check_end(struct copy *copy, lsn_t from, lsn_t to, const char **hazard,
    char *errmsg)
{
	struct backup_wal wal = { .copy = copy, .to = to };
	struct wal_reader reader = { .open = open_segment,
		.visit = note_record,
		.arg = &wal,
		.major = copy_major(copy),
		.decode_from = WAL_DECODE_NONE };
	char digest[CATALOG_DIGEST_SIZE];

	*hazard = copy->prepares_redo.value > from.value ?
	    "a checkpoint wrote prepared transactions to disk" :
	    NULL;
	digest_catalogs(copy, digest);
	if (*hazard != NULL ||
	    (digest[0] != '\0' && strcmp(digest, copy->catalog_digest) == 0))
		return 0;
	if (wal_read_history(copy, errmsg) != 0)
		return -1;
	reader.segment_bytes = copy->segment_bytes;
	copy_begin_phase(copy, REJOINING_FETCHING_WAL, to.value - from.value);
	if (wal_reader_run(&reader, from, errmsg) != 0)
		return -1;
	*hazard = wal.check.hazard;
	if (*hazard == NULL &&
	    (reader.malformed || reader.end.value < to.value))
		*hazard = "a database or tablespace was created or changed";
	return 0;
}
