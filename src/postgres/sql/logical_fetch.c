/*
 * logical_fetch.c - copies the primary's logical slots to a stopped standby.
 *
 * PostgreSQL reads a slot's file only when it starts.  A copy must never keep it
 * from starting, nor replace an existing slot.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "host/postgres_setting.h"
#include "host/postgres_value.h"
#include "lib/crc32c.h"
#include "lib/directory.h"
#include "lib/fail.h"
#include "lib/log.h"
#include "logical_internal.h"

/*
 * Without the snapshot that was saved at restart_lsn, decoding would silently
 * skip transactions until it has built another.  Without the mappings it could
 * not read catalogs that VACUUM FULL has rewritten.  The state comes last, so
 * that it shows whether the slot has moved on meanwhile.
 */
/* clang-format off */
static const char files_sql[] =
    "SELECT path, pg_read_binary_file(path, 0,"
    "  (pg_stat_file(path, false)).size, false)"
    " FROM (SELECT path FROM pg_get_replication_slots(), LATERAL ("
    "  (SELECT 'pg_logical/snapshots/' || n"
    "   FROM pg_ls_dir('pg_logical/snapshots', false, false) n,"
    "    CAST(replace(substring(n, '^([0-9A-F-]+)[.]snap$'), '-', '/')"
    "     AS pg_lsn) lsn"
    "   WHERE lsn BETWEEN restart_lsn AND confirmed_flush_lsn"
    "   ORDER BY lsn LIMIT 100)"
    "  UNION ALL SELECT 'pg_logical/mappings/' || n"
    "   FROM pg_ls_dir('pg_logical/mappings', false, false) n"
    "   WHERE replace(substring(n, '^map-.*-([0-9A-F]+_[0-9A-F]+)-'),"
    "    '_', '/')::pg_lsn >= restart_lsn"
    "  UNION ALL SELECT 'pg_replslot/' || slot_name || '/state') f (path)"
    "  WHERE slot_name = $1 AND NOT pg_is_in_recovery()"
    "  ORDER BY path ~ '^pg_replslot/' OFFSET 0) files";
/* clang-format on */

/*
 * A slot that PostgreSQL once synchronized keeps that flag for good.  A standby
 * drops such a slot unless the primary's has failover = true.
 */
static void
clear_synced(unsigned char *state, size_t len)
{
	uint32_t checksum;

	if (len <= STATE_AT_SYNCED)
		return;
	state[STATE_AT_SYNCED] = 0;
	checksum = crc32c_of(state + STATE_AT_CHECKED, len - STATE_AT_CHECKED);
	memcpy(state + STATE_AT_CHECKSUM, &checksum, sizeof(checksum));
}

/* If restart is not NULL, the file is a slot's state and must have that LSN. */
static int
write_file(const struct postgres *pg, const char *path, const char *hex,
    const lsn_t *restart, char *errmsg)
{
	struct file_writing how = { .mode = file_mode_in(pg->data_dir),
		/* PostgreSQL stops if it finds a stray file among the mappings. */
		.temporary = PATH_JOIN(pg->data_dir,
		    "pg_logical/failoverd.tmp") };
	unsigned char *bytes = PQunescapeBytea((const unsigned char *)hex,
	    &how.len);
	int result;

	how.bytes = bytes;
	if (bytes == NULL)
		return fail(errmsg, "out of memory");
	if (restart != NULL && pg->major >= 17)
		clear_synced(bytes, how.len);
	if (restart != NULL &&
	    (how.len < STATE_AT_RESTART + sizeof(restart->value) ||
		memcmp(bytes + STATE_AT_RESTART, &restart->value,
		    sizeof(restart->value)) != 0))
		result = fail(errmsg, "the slot moved on while it was read");
	else
		result = file_write(path, &how, errmsg);
	PQfreemem(bytes);
	return result;
}

/* PostgreSQL removes a directory NAME.tmp that an interruption has left. */
static int
fetch_slot(const struct postgres *pg, PGconn *conn,
    const struct logical_slot *slot, uint64_t epoch, char *errmsg)
{
	const char *stage = PATH_FORMAT("%s.tmp", SLOT_PATH(pg, slot->name));
	PGresult *files = sql_query_within(conn, files_sql, slot->name,
	    LOGICAL_QUERY_MS, errmsg);
	const int last = PQntuples(files) - 1;
	int result = last < 0 ? -1 : 0;

	if (files != NULL && last < 0)
		fail(errmsg, "the primary no longer has it");
	for (int i = 0; i < last && result == 0; i++)
		result = write_file(pg,
		    PATH_JOIN(pg->data_dir, PQgetvalue(files, i, 0)),
		    PQgetvalue(files, i, 1), NULL, errmsg);
	if (result != 0 ||
	    directory_make_all(stage,
		file_mode_in(pg->data_dir) == 0600 ? 0700 : 0750,
		errmsg) != 0 ||
	    write_file(pg, PATH_JOIN(stage, "state"),
		PQgetvalue(files, last, 1), &slot->position.restart,
		errmsg) != 0 ||
	    logical_write_mark(stage, SLOT_MARK_NEW, epoch, errmsg) != 0 ||
	    file_rename(stage, SLOT_PATH(pg, slot->name), errmsg) != 0)
		result = -1;
	PQclear(files);
	return result;
}

static bool
has_room(const struct postgres *pg)
{
	char value[32];

	if (!postgres_find_setting(pg->owned_file, "max_replication_slots",
		NULL, value, sizeof(value)))
		postgres_user_value(pg, "max_replication_slots", "10", value,
		    sizeof(value));
	return directory_count(pg->data_dir, SLOT_DIRECTORIES) <
	    postgres_integer(value, "");
}

static int
fetch_missing(const struct postgres *pg, PGconn *conn, uint64_t epoch,
    char *errmsg)
{
	struct logical_list originals;
	int result = logical_list(conn, &originals, errmsg);

	EACH_SLOT(slot, &originals) {
		if (slot->is_failover || slot->position.identity == 0 ||
		    entry_exists(SLOT_PATH(pg, slot->name), ".") ||
		    !has_room(pg))
			continue;
		if (fetch_slot(pg, conn, slot, epoch, errmsg) == 0)
			log_info("slots",
			    "copied logical replication slot \"%s\" from the "
			    "primary",
			    slot->name);
		else
			result = -1;
	}
	free(originals.each);
	return result;
}

/* PostgreSQL does not start with a logical slot once wal_level is lowered. */
static void
remove_copies(const struct postgres *pg)
{
	struct walk walk = directory_walk(pg->data_dir, SLOT_DIRECTORIES, NULL);

	while (walk_next(&walk))
		if (logical_read_mark(pg, walk.name).kind != SLOT_UNMARKED &&
		    logical_remove(walk.path, NULL) == 0)
			log_warning("slots",
			    "dropped the copy of logical replication slot "
			    "\"%s\", "
			    "because wal_level is not logical",
			    walk.name);
}

void
logical_fetch(const struct postgres *pg, const char *primary, uint64_t epoch)
{
	char level[32], errmsg[ERRMSG_MAX];
	PGconn *conn;
	int result = -1;

	postgres_user_value(pg, "wal_level", "replica", level, sizeof(level));
	if (strcasecmp(level, "logical") != 0) {
		remove_copies(pg);
		return;
	}
	if (primary[0] == '\0')
		return;
	conn = logical_connect(pg, primary, errmsg);
	for (int tries = 0; tries < 3 && result != 0; tries++)
		result = fetch_missing(pg, conn, epoch, errmsg);
	if (result != 0)
		log_warning("slots",
		    "could not copy a logical replication slot: %s", errmsg);
	PQfinish(conn);
}
