/*
 * fetch_catalogs.c - builds a standby's new cluster from its own tables and the
 * primary's new catalogs.
 *
 * The files of tables and indexes are only linked, and are never written here.
 */
#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "lib/directory.h"
#include "lib/file.h"
#include "lib/stop_point.h"
#include "postgres/control_file.h"
#include "postgres/postgres_conninfo.h"
#include "postgres/probe_sql.h"
#include "upgrade/upgrade_files.h"
#include "upgrade_run.h"

/* Returns each file in parts of 8 MB, without the zeros at the end of a part. */
#define SQL_FETCH                                                              \
	"SELECT path, at, rtrim(pg_read_binary_file(CASE path "                \
	"WHEN 'global/pg_control' THEN '" CONTROL_COPY_NAME                    \
	"' ELSE path END, "                                                    \
	"at, 8388608, false), '\\x00') FROM (SELECT split_part(line, ' ', 3) " \
	"AS path, split_part(line, ' ', 2)::bigint AS size FROM "              \
	"string_to_table(convert_from(pg_read_binary_file('" FILE_LIST_NAME    \
	"'), 'SQL_ASCII'), chr(10)) AS line WHERE line LIKE 'f %') AS f, "     \
	"generate_series(0::bigint, size - 1, 8388608) AS at"

struct fetch_catalogs {
	struct upgrade_run *run;
	struct cluster_pair pair;
	json_t *linked;	     /* The keys are the paths of relations. */
	json_t *directories; /* The keys are the directories that hold them. */
	json_t *files;	     /* The keys are the files to fetch. */
	const char *directory; /* the one whose files are being linked */
};

static int
blame(struct upgrade_run *run, const PGconn *conn)
{
	char line[ERRMSG_MAX];

	sql_fail(conn, line);
	return fail(run->errmsg, "could not fetch the new catalogs: %s", line);
}

/* Connects to the database in which the replication role has its privileges. */
static PGconn *
connect_to_primary(struct upgrade_run *run)
{
	char text[POSTGRES_CONNINFO_MAX], reason[ERRMSG_MAX];
	struct sql_target target = { .conninfo = text,
		.kind = SESSION_REPLICATION,
		.major = run->marker.to.major };
	PGconn *conn = NULL;

	if (postgres_conninfo_of(&run->pg, run->request.source,
		"failoverd_upgrade", text, reason) == 0)
		conn = sql_connect(&target, reason);
	if (conn == NULL)
		fail(run->errmsg, "could not fetch the new catalogs: %s",
		    reason);
	return conn;
}

/* A refusal says nothing, because another server will answer then. */
int
fetch_try_address(struct upgrade_run *run)
{
	char text[POSTGRES_CONNINFO_MAX], reason[ERRMSG_MAX];
	struct sql_target target = { .conninfo = text,
		.kind = SESSION_REPLICATION };
	PGconn *conn = NULL;

	if (postgres_conninfo_of(&run->pg, run->request.source,
		"failoverd_upgrade", text, reason) == 0)
		conn = sql_connect(&target, reason);
	if (conn == NULL && target.refusal[0] == '\0')
		return fail(run->errmsg, "could not reach the primary: %s",
		    reason);
	PQfinish(conn);
	return 0;
}

/*
 * A standby connects to the database "postgres", which the new cluster has even
 * if the old one had none.  No agent has granted anything there in that case.
 */
int
fetch_allow(struct upgrade_run *run, PGconn *conn)
{
	struct sql_target target = sql_target_of(conn, SESSION_MAINTENANCE);
	char may[8];
	PGconn *home;
	int result;

	target.database = "postgres";
	home = sql_connect(&target, run->errmsg);
	result = sql_value(home,
	    "SELECT has_function_privilege('" REPLICATION_ROLE
	    "', 'pg_read_binary_file(text)', 'EXECUTE')",
	    NULL, may, sizeof(may), run->errmsg);
	if (result == 0 && may[0] != 't')
		result = sql_execute(home,
		    run->marker.to.major >= 15 ? PROBE_SQL_GRANT_REWIND :
						 PROBE_SQL_GRANT_REWIND_14,
		    run->errmsg);
	PQfinish(home);
	return result;
}

int
fetch_try_reading(struct upgrade_run *run, PGconn *conn)
{
	struct sql_target target = sql_target_of(conn, SESSION_REPLICATION);
	char reason[ERRMSG_MAX];
	PGconn *standby;
	int result;

	target.user = REPLICATION_ROLE;
	target.database = NULL;
	standby = sql_connect(&target, reason);
	result = sql_execute(standby,
	    "SELECT FROM pg_read_binary_file('" FILE_LIST_NAME
	    "') list, "
	    "pg_read_binary_file('PG_VERSION', 0, 1, false) part",
	    reason);
	PQfinish(standby);
	return result == 0 ?
	    0 :
	    fail(run->errmsg, "a standby could not fetch the new catalogs: %s",
		reason);
}

/* ---- the directories, and the standby's own files ---- */

static int
link_tablespace(struct fetch_catalogs *fetch, const char *relative,
    const char *path)
{
	const char *own = PATH_JOIN(fetch->run->pg.data_dir, relative);
	char location[PATH_BUFFER_SIZE];

	if (!file_read_link(own, location, sizeof(location)))
		return file_fail(fetch->run->errmsg, "read symbolic link", own);
	return symlink(location, path) == 0 ?
	    0 :
	    file_fail(fetch->run->errmsg, "create symbolic link", path);
}

/* The room is allocated, because PostgreSQL expects that of a WAL segment. */
static int
create_file(struct upgrade_run *run, const char *path, uint64_t size)
{
	const int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC,
	    0666);

	if (fd < 0)
		return file_fail(run->errmsg, "create file", path);
	errno = size > 0 ? posix_fallocate(fd, 0, (off_t)size) : 0;
	if (errno != 0) {
		file_close(fd);
		return file_fail(run->errmsg, "create file", path);
	}
	return close(fd) == 0 ? 0 : file_fail(run->errmsg, "close file", path);
}

static int
take_entry(struct fetch_catalogs *fetch, struct upgrade_file *file)
{
	const char *path = PATH_JOIN(fetch->pair.new.data_dir, file->path);
	char *slash = strrchr(file->path, '/');

	switch (file->kind) {
	case UPGRADE_FILE_DIRECTORY:
		return path_make(fetch->run, path);
	case UPGRADE_FILE_TABLESPACE:
		return link_tablespace(fetch, file->path, path);
	case UPGRADE_FILE_NEW:
		json_object_set_new(fetch->files, file->path, json_true());
		return create_file(fetch->run, path, file->size);
	default:
		json_object_set_new(fetch->linked, file->path, json_true());
		if (slash != NULL)
			*slash = '\0';
		json_object_set_new(fetch->directories, file->path,
		    json_true());
		return 0;
	}
}

/* The standby's own free space and visibility maps are linked too. */
static int
link_files(struct fetch_catalogs *fetch, const char *old_directory)
{
	struct walk walk = directory_walk(old_directory, "*",
	    fetch->run->errmsg);
	const char *to = PATH_JOIN(fetch->pair.new.data_dir, fetch->directory);

	while (walk_next(&walk)) {
		const char *relation = PATH_FORMAT("%s/%.*s", fetch->directory,
		    (int)strcspn(walk.name, "._"), walk.name);

		if (json_object_get(fetch->linked, relation) != NULL &&
		    link(walk.path, PATH_JOIN(to, walk.name)) != 0)
			walk.result = file_fail(fetch->run->errmsg, "link file",
			    walk.path);
	}
	return walk.result;
}

static int
link_own_files(struct fetch_catalogs *fetch)
{
	struct upgrade_run *run = fetch->run;
	char old[PATH_BUFFER_SIZE];
	const char *relation;
	json_t *unused;

	json_object_foreach(fetch->directories, fetch->directory, unused) {
		upgrade_files_old_path(&run->marker, fetch->directory, old,
		    sizeof(old));
		if (link_files(fetch, PATH_JOIN(run->pg.data_dir, old)) != 0)
			return -1;
	}
	json_object_foreach(fetch->linked, relation, unused)
		if (!entry_exists(fetch->pair.new.data_dir, relation))
			return fail(run->errmsg,
			    "this standby lacks the file %s, which the primary "
			    "has",
			    relation);
	return 0;
}

static int
follow_list(struct fetch_catalogs *fetch, PGconn *conn)
{
	struct upgrade_run *run = fetch->run;
	PGresult *list = PQexecParams(conn,
	    "SELECT pg_read_binary_file('" FILE_LIST_NAME "')", 0, NULL, NULL,
	    NULL, NULL, 1);
	const char *rest = PQntuples(list) == 1 ? PQgetvalue(list, 0, 0) : NULL;
	int result = rest != NULL ? 0 : blame(run, conn), more = 0;
	struct upgrade_file file;

	while (result == 0 && (more = upgrade_files_next(&rest, &file)) > 0)
		result = take_entry(fetch, &file);
	PQclear(list);
	if (more < 0)
		return fail(run->errmsg,
		    "the primary's list of files is invalid");
	return result;
}

/* ---- the primary's files ---- */

static int
write_part(struct fetch_catalogs *fetch, const PGresult *row)
{
	const char *relative = PQgetvalue(row, 0, 0);
	const size_t len = (size_t)PQgetlength(row, 0, 2);
	const char *path = PATH_JOIN(fetch->pair.new.data_dir, relative);
	uint64_t at;
	int fd, result;

	if (json_object_get(fetch->files, relative) == NULL ||
	    PQgetlength(row, 0, 1) != sizeof(at) || PQgetisnull(row, 0, 2))
		return fail(fetch->run->errmsg,
		    "the primary has sent a file that it had not listed");
	memcpy(&at, PQgetvalue(row, 0, 1), sizeof(at));
	fd = open(path, O_WRONLY | O_CLOEXEC);
	errno = fd >= 0 ? ENOSPC : errno;
	result = fd >= 0 &&
		pwrite(fd, PQgetvalue(row, 0, 2), len, (off_t)be64toh(at)) ==
		    (ssize_t)len ?
	    0 :
	    file_fail(fetch->run->errmsg, "write file", path);
	file_close(fd);
	return result;
}

static int
receive_files(struct fetch_catalogs *fetch, PGconn *conn)
{
	PGresult *row;
	int result = 0;

	while (result == 0 && (row = PQgetResult(conn)) != NULL) {
		if (PQresultStatus(row) == PGRES_SINGLE_TUPLE)
			result = write_part(fetch, row);
		else if (PQresultStatus(row) != PGRES_TUPLES_OK)
			result = blame(fetch->run, conn);
		PQclear(row);
	}
	return result;
}

/* The standby's own tables may lack the data checksums that the primary has. */
static int
keep_checksums_off(const struct fetch_catalogs *fetch,
    const struct postgres_control *fetched)
{
	struct upgrade_run *run = fetch->run;
	struct postgres_control own;

	if (postgres_read_control(&run->pg, &own, run->errmsg) != 0)
		return -1;
	return fetched->checksums && !own.checksums ?
	    control_file_store_checksums(fetch->pair.new.data_dir, false,
		run->errmsg) :
	    0;
}

/* The primary already sends its files while the standby's own are linked. */
static int
build_cluster(struct fetch_catalogs *fetch, PGconn *conn)
{
	struct upgrade_run *run = fetch->run;
	struct postgres_control control;

	if (path_make(run, fetch->pair.new.data_dir) != 0 ||
	    follow_list(fetch, conn) != 0)
		return -1;
	STOP_POINT(run->conf.state_dir, "upgrade-fetching");
	if (!PQsendQueryParams(conn, SQL_FETCH, 0, NULL, NULL, NULL, NULL, 1) ||
	    !PQsetSingleRowMode(conn))
		return blame(run, conn);
	if (link_own_files(fetch) != 0 || receive_files(fetch, conn) != 0 ||
	    postgres_read_control(&fetch->pair.new, &control, run->errmsg) != 0)
		return -1;
	if (control.system_identifier != run->marker.to.system_identifier)
		return fail(run->errmsg,
		    "the fetched catalogs belong to another database system");
	if (keep_checksums_off(fetch, &control) != 0 ||
	    postgres_set_standby(&fetch->pair.new, true, run->errmsg) != 0)
		return -1;
	return cluster_sync(run, fetch->pair.new.data_dir);
}

int
work_fetch(struct upgrade_run *run)
{
	struct fetch_catalogs fetch = { .run = run };
	PGconn *conn;
	int result;

	run->marker.to.system_identifier = run->request.system_identifier;
	run->marker.to.catalog_version = run->request.catalog_version;
	if (cluster_pair_of_node(run, &fetch.pair) != 0 ||
	    marker_advance(run, UPGRADING_CONVERTING) != 0 ||
	    (conn = connect_to_primary(run)) == NULL)
		return -1;
	fetch.linked = json_object();
	fetch.directories = json_object();
	fetch.files = json_object();
	result = build_cluster(&fetch, conn);
	PQfinish(conn);
	json_decref(fetch.linked);
	json_decref(fetch.directories);
	json_decref(fetch.files);
	return result != 0 ? -1 : marker_advance(run, UPGRADING_READY);
}
