/*
 * base_copy.c - takes a base backup of the node's own server, from its files.
 *
 * In a sparse copy, the large files of tables and indexes have their size but no
 * contents.  pg_upgrade only links those files, and recovery writes whole pages
 * into them.  The copy must never have a link to a tablespace of the node.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/quantity.h"
#include "core/texts.h"
#include "core/wal_file.h"
#include "lib/directory.h"
#include "lib/file.h"
#include "postgres/control_file.h"
#include "postgres/postgres_host_files.h"
#include "postgres/stage.h"
#include "upgrade_run.h"

/* Extensions keep their own catalogs in small tables, so those are copied. */
#define SPARSE_FROM_BYTES (1024L * 1024)
/* The copy must leave this much room for the node's own server. */
#define RESERVE_BYTES (UINT64_C(512) * 1024 * 1024)
#define CONTROL	      "global/pg_control"

struct base_copy {
	struct upgrade_run *run;
	const struct cluster_pair *pair;
	struct data_rule rule;
	json_t *sparse; /* The keys are the relations' paths. */
	bool measuring; /* The files are only counted. */
	uint64_t bytes;
	lsn_t wal_from, wal_to;
	uint32_t segment_bytes;
};

/* ---- files ---- */

static bool
stays_sparse(const struct base_copy *copy, const char *relative, off_t size)
{
	const char *name = strrchr(relative, '/');
	char relation[PATH_BUFFER_SIZE];

	if (name == NULL || size < SPARSE_FROM_BYTES)
		return false;
	path_format(relation, "%.*s",
	    (int)((size_t)(name - relative) + strcspn(name, "._")), relative);
	return json_object_get(copy->sparse, relation) != NULL;
}

/* A file that has been dropped meanwhile is dropped by recovery too. */
static int
copy_file(struct base_copy *copy, const char *relative, off_t size)
{
	const bool sparse = stays_sparse(copy, relative, size);
	const char *from = PATH_JOIN(copy->run->pg.data_dir, relative);
	int in, out, result;

	copy->bytes += sparse ? 0 : (uint64_t)size;
	if (copy->measuring)
		return 0;
	in = open(from, O_RDONLY | O_CLOEXEC);
	if (in < 0)
		return errno == ENOENT ?
		    0 :
		    file_fail(copy->run->errmsg, "open", from);
	out = open(PATH_JOIN(copy->pair->old.data_dir, relative),
	    O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0666);
	result = out < 0 ? -1 :
	    sparse	 ? ftruncate(out, size) :
			   file_copy_all(in, out);
	if (result != 0)
		file_fail(copy->run->errmsg, "copy file", from);
	(void)close(in);
	file_close(out);
	return result;
}

/* ---- directories ---- */

/* These are left out as by pg_basebackup; see PostgreSQL's basebackup.c. */
static bool
is_left_out(const char *relative, const char *name)
{
	static const char *const prefixes[] = { "pg_wal/", "pg_replslot/",
		"pg_dynshmem/", "pg_notify/", "pg_serial/", "pg_snapshots/",
		"pg_subtrans/", "pg_stat/", "postmaster.", "backup_",
		"tablespace_map", "standby.signal", "recovery.signal",
		STAGE_NAME, CONTROL };

	return text_starts_with_any(relative, prefixes, COUNT_OF(prefixes)) ||
	    text_starts(name, "pgsql_tmp") ||
	    text_starts(name, "pg_internal.init");
}

/* A tablespace may also hold the directory of another version's cluster. */
static bool
is_of_other_version(const struct base_copy *copy, const char *relative,
    const char *name)
{
	char own[32];

	return strncmp(relative, "pg_tblspc/", 10) == 0 &&
	    strchr(relative + 10, '/') == name - 1 &&
	    strcmp(name,
		file_list_version_name(&copy->run->marker.from, own)) != 0;
}

static int
make_directory(struct base_copy *copy, const char *relative, bool is_link)
{
	const char *path = PATH_JOIN(copy->pair->old.data_dir, relative);
	char location[PATH_BUFFER_SIZE];

	if (!is_link || strncmp(relative, "pg_tblspc/", 10) != 0)
		return path_make(copy->run, path);
	path_format(location, "%s/tablespace-%s", copy->pair->dir,
	    relative + 10);
	if (path_make(copy->run, location) != 0)
		return -1;
	return symlink(location, path) == 0 ?
	    0 :
	    file_fail(copy->run->errmsg, "create symbolic link", path);
}

static int
copy_directory(struct base_copy *copy, const char *directory)
{
	struct walk walk = directory_walk(directory, MATCH_CONTENTS,
	    copy->run->errmsg);
	const char *relative = walk.path + strlen(copy->run->pg.data_dir) + 1;
	struct stat st, link;

	while (walk_next(&walk)) {
		if (!data_rule_is_database(&copy->rule, relative) ||
		    is_left_out(relative, walk.name) ||
		    is_of_other_version(copy, relative, walk.name))
			continue;
		if (lstat(walk.path, &link) != 0 || stat(walk.path, &st) != 0) {
			if (errno != ENOENT)
				walk.result = file_fail(copy->run->errmsg,
				    "stat", walk.path);
		} else if (S_ISREG(st.st_mode))
			walk.result = copy_file(copy, relative, st.st_size);
		else if (S_ISDIR(st.st_mode)) {
			if (!copy->measuring)
				walk.result = make_directory(copy, relative,
				    S_ISLNK(link.st_mode));
			if (walk.result == 0)
				walk.result = copy_directory(copy, walk.path);
		}
	}
	return walk.result;
}

static int
check_room(struct base_copy *copy)
{
	struct upgrade_run *run = copy->run;
	char needed[TEXT_NUMBER_MAX], left[TEXT_NUMBER_MAX];
	uint64_t free_bytes;

	copy->measuring = true;
	if (copy_directory(copy, run->pg.data_dir) != 0)
		return -1;
	copy->measuring = false;
	if (file_free_space(copy->pair->dir, &free_bytes, NULL, run->errmsg) !=
	    0)
		return -1;
	if (free_bytes >= copy->bytes + RESERVE_BYTES)
		return 0;
	finding_obstacle(run,
	    run->request.work == UPGRADE_WORK_REHEARSE ?
		"Free space there, or choose another place with --data-dir." :
		"Free space there.",
	    "the copy in %s needs %s, but only %s are free", copy->pair->dir,
	    text_bytes(needed, (int64_t)(copy->bytes + RESERVE_BYTES)),
	    text_bytes(left, (int64_t)free_bytes));
	return -1;
}

/* ---- WAL ---- */

static int
copy_wal(struct base_copy *copy)
{
	struct walk walk = directory_walk(copy->run->pg.data_dir, "pg_wal/*",
	    copy->run->errmsg);

	while (walk_next(&walk)) {
		struct wal_range file;
		const enum wal_kind kind = wal_parse_name(walk.name,
		    copy->segment_bytes, &file);

		if (kind == WAL_HISTORY ||
		    (kind == WAL_SEGMENT &&
			file.to.value > copy->wal_from.value &&
			file.from.value <= copy->wal_to.value))
			walk.result = copy_file(copy,
			    PATH_JOIN("pg_wal", walk.name), 0);
	}
	return walk.result;
}

/* Ends the backup, and copies its label and its WAL. */
static int
finish(struct base_copy *copy, PGconn *conn)
{
	struct upgrade_run *run = copy->run;
	PGresult *end = sql_query(conn,
	    run->pg.major >= 15 ?
		"SELECT labelfile, lsn FROM pg_backup_stop(false)" :
		"SELECT labelfile, lsn FROM pg_stop_backup(false, false)",
	    NULL, run->errmsg);
	int result;

	if (end == NULL)
		return -1;
	if (backup_label_start(PQgetvalue(end, 0, 0), &copy->wal_from) != 0 ||
	    lsn_parse(PQgetvalue(end, 0, 1), &copy->wal_to) != 0)
		result = fail(run->errmsg, "could not read the backup's label");
	else
		result = file_write_text(PATH_JOIN(copy->pair->old.data_dir,
					     "backup_label"),
		    PQgetvalue(end, 0, 0), run->errmsg);
	PQclear(end);
	if (result != 0 ||
	    path_make(run,
		PATH_JOIN(copy->pair->old.data_dir, "pg_wal/archive_status")) !=
		0)
		return -1;
	return copy_wal(copy);
}

/* ---- the backup ---- */

static void
remember_relation(void *sparse, const char *database, const PGresult *rows,
    int row)
{
	(void)database;
	json_object_set_new(sparse, PQgetvalue(rows, row, 0), json_true());
}

static int
begin(struct base_copy *copy, PGconn *conn, bool sparse)
{
	struct upgrade_run *run = copy->run;

	/* Without a free slot, the copy fails only if its WAL is removed. */
	(void)sql_execute(conn,
	    "SELECT pg_create_physical_replication_slot('upgrade_dry_run', "
	    "true, true)",
	    run->errmsg);
	if (sql_execute(conn,
		run->pg.major >= 15 ?
		    "SELECT pg_backup_start('upgrade', true)" :
		    "SELECT pg_start_backup('upgrade', true, false)",
		run->errmsg) != 0)
		return -1;
	if (!sparse)
		return 0;
	/* OID 2613 is pg_largeobject, and 2683 is its index. */
	return session_each_database(run, conn,
	    "SELECT path FROM (SELECT pg_relation_filepath(oid) AS path "
	    "FROM pg_class WHERE oid >= 16384 OR oid IN (2613, 2683)) AS r "
	    "WHERE path IS NOT NULL",
	    remember_relation, copy->sparse);
}

int
base_copy_take(struct upgrade_run *run, PGconn *conn,
    const struct cluster_pair *pair, bool sparse)
{
	json_auto_t *relations = json_object();
	struct base_copy copy = {
		.run = run, .pair = pair, .sparse = relations
	};
	struct postgres_control control;

	/* A standby's pg_control says where its backup ends, so it comes last. */
	if (postgres_read_control(&run->pg, &control, run->errmsg) != 0 ||
	    host_files_read_rule(&run->pg, &copy.rule, run->errmsg) != 0 ||
	    begin(&copy, conn, sparse) != 0 || check_room(&copy) != 0 ||
	    path_make(run, pair->old.data_dir) != 0 ||
	    make_directory(&copy, "pg_stat_tmp", false) != 0 ||
	    copy_directory(&copy, run->pg.data_dir) != 0 ||
	    copy_file(&copy, CONTROL, 0) != 0)
		return -1;
	copy.segment_bytes = (uint32_t)control.segment_bytes;
	return finish(&copy, conn);
}
