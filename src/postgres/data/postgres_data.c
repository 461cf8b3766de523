/*
 * postgres_data.c - the data directory of the local cluster.
 *
 * Owns making, copying, rewinding and setting aside a data
 * directory.  Must never touch one that is in use,
 * and never remove one that does not look like one.
 */
#include "postgres/postgres.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/archive_command.h"
#include "host/postgres_setting.h"
#include "lib/child.h"
#include "lib/directory.h"
#include "lib/fail.h"
#include "lib/file.h"
#include "lib/tunables.h"
#include "postgres/postgres_conninfo.h"
#include "postgres/postgres_others.h"
#include "postgres/postgres_session.h"
#include "postgres/sql_session.h"
#include "postgres/tablespaces.h"

#define INITDB_TIMEOUT_MS	300000
#define SOURCE_TIMEOUT_MS	10000
#define RESTORE_TIMEOUT_S	300		/* one WAL file from an archive */

/* --- Making one ----------------------------------------------------------- */

static int
run_initdb(const struct postgres *pg, const char *locale,
    const char *const *options, char *errmsg)
{
	struct arguments args = { 0 };

	ARGUMENTS_ADD(&args, PATH_JOIN(pg->bin_dir, "initdb"), "-D",
	    pg->data_dir, "-U", pg->superuser, "--data-checksums",
	    "--encoding=UTF8", PATH_FORMAT("--locale=%s", locale),
	    "--auth-local=peer", "--auth-host=scram-sha-256");
	if (options != NULL)
		arguments_add(&args, options);
	return child_run(args.argv, NULL, NULL, INITDB_TIMEOUT_MS, NULL, 0,
	    errmsg) == 0 ? 0 : -1;
}

int
postgres_initdb(const struct postgres *pg, const char *const *options,
    char *errmsg)
{
	if (!postgres_is_empty(pg->data_dir))
		return fail(errmsg, "directory \"%.300s\" is not "
		    "empty", pg->data_dir);
	postgres_remove_lost_found(pg);
	if (run_initdb(pg, "C.UTF-8", options, errmsg) == 0)
		return 0;
	/* Older systems do not know that one; initdb cleaned up. */
	if (strstr(errmsg, "locale") == NULL)
		return -1;
	return run_initdb(pg, "C", options, errmsg);
}

bool
postgres_is_empty(const char *data_dir)
{
	return directory_count(data_dir, MATCH_VISIBLE) == 0;
}

/* --- Copying and rewinding ------------------------------------------------ */

/* Sets the environment, and returns the arguments, which are still empty. */
static struct arguments *
begin_child(const struct postgres *pg, struct postgres_child *child)
{
	char options[POSTGRES_SESSION_OPTIONS_MAX];

	memset(child, 0, sizeof(*child));
	ARGUMENTS_ADD(&child->env, CHILD_PLAIN_ENV,
	    TUNABLES "=" TUNABLES_NO_REP_MOVSB);
	/* For the second connection, which streams WAL, as well. */
	arguments_format(&child->env, "PGPASSFILE=%s", pg->passfile);
	postgres_session_options(pg->major, SESSION_REPLICATION, options);
	arguments_format(&child->env, "PGOPTIONS=%s", options);
	return &child->args;
}

int
postgres_basebackup_child(const struct postgres *pg, const char *program,
    const struct postgres_copy *copy, struct postgres_child *child,
    char *errmsg)
{
	char conninfo[POSTGRES_CONNINFO_MAX], asking[POSTGRES_CONNINFO_MAX];
	struct arguments *args = begin_child(pg, child);

	if (postgres_conninfo(pg, copy->host, copy->address, copy->port,
	    CLONE_NAME, NULL, conninfo, errmsg) != 0 ||
	    postgres_conninfo(pg, copy->host, copy->address, copy->port,
	    CLONE_NAME, "postgres", asking, errmsg) != 0)
		return -1;
	if (copy->places[0] != '\0')
		ARGUMENTS_ADD(args, program, "-b", "-P", copy->places, asking);
	/* Only the verbose one says when it no longer waits for the source. */
	ARGUMENTS_ADD(args, PATH_JOIN(pg->bin_dir, "pg_basebackup"), "-D",
	    pg->data_dir, "--wal-method=stream", "--checkpoint=fast",
	    "--progress", "--no-password", "--status-interval=1", "--no-clean",
	    "--verbose", "-d", conninfo);
	if (copy->accepts_corrupt)
		ARGUMENTS_ADD(args, "--no-verify-checksums");
	if (copy->slot[0] != '\0')
		ARGUMENTS_ADD(args, "--slot", copy->slot);
	if (copy->max_rate_kb != 0)
		arguments_format(args, "--max-rate=%u", copy->max_rate_kb);
	/* An empty node has no version; clone-standby checks the cluster's. */
	if ((pg->major == 0 || pg->major >= 15) && copy->compress[0] != '\0' &&
	    strcmp(copy->compress, "none") != 0)
		arguments_format(args, "--compress=server-%s", copy->compress);
	return 0;
}

static void
add_page_options(struct arguments *args, const struct postgres_copy *copy)
{
	char text[LSN_TEXT_MAX];

	if (copy->accepts_corrupt)
		ARGUMENTS_ADD(args, "-c");
	else if (lsn_is_known(copy->shared_end))
		ARGUMENTS_ADD(args, "-s", lsn_format(copy->shared_end, text));
}

int
postgres_delta_child(const struct postgres *pg, const char *program,
    const struct postgres_copy *copy, const char *like,
    struct postgres_child *child, char *errmsg)
{
	struct arguments *args = begin_child(pg, child);
	char conninfo[POSTGRES_CONNINFO_MAX];

	if (postgres_conninfo(pg, copy->host, copy->address, copy->port,
	    CLONE_NAME, "postgres", conninfo, errmsg) != 0)
		return -1;
	ARGUMENTS_ADD(args, program, "-D", pg->data_dir);
	add_page_options(args, copy);
	if (copy->data_rule != NULL)
		ARGUMENTS_ADD(args, "-k", copy->data_rule, "-g");
	ARGUMENTS_ADD(args, "-S", copy->slot);
	if (like != NULL)
		ARGUMENTS_ADD(args, "-l", like);
	if (copy->places[0] != '\0')
		ARGUMENTS_ADD(args, "-P", copy->places);
	if (copy->max_rate_kb != 0) {
		ARGUMENTS_ADD(args, "-r");
		arguments_format(args, "%u", copy->max_rate_kb);
	}
	if (copy->archived)
		ARGUMENTS_ADD(args, "-a");
	ARGUMENTS_ADD(args, conninfo);
	return 0;
}

void
postgres_verify_child(const struct postgres *pg, bool every_byte,
    struct postgres_child *child)
{
	struct arguments *args = begin_child(pg, child);

	ARGUMENTS_ADD(args, PATH_JOIN(pg->bin_dir, "pg_verifybackup"), "--quiet");
	if (!every_byte)
		ARGUMENTS_ADD(args, "--skip-checksums", "--no-parse-wal");
	ARGUMENTS_ADD(args, pg->data_dir);
}

int
postgres_source_timeline(const struct postgres *pg, const char *host,
    const char *address, const char *port, uint32_t *timeline, char *errmsg)
{
	char conninfo[POSTGRES_CONNINFO_MAX];
	struct sql_target target = { .conninfo = conninfo,
		.kind = SESSION_REPLICATION, .major = pg->major };
	PGresult *row;
	PGconn *conn;

	*timeline = 0;
	if (postgres_conninfo(pg, host, address, port, "failoverd_rewind", NULL,
	    conninfo, errmsg) != 0)
		return -1;
	conn = sql_connect_when_full(&target, errmsg);
	row = sql_query_within(conn, "SELECT CASE WHEN pg_is_in_recovery() THEN"
	    " '0' ELSE left(pg_walfile_name(pg_current_wal_flush_lsn()), 8) END",
	    NULL, SOURCE_TIMEOUT_MS, errmsg);
	/* A source that hangs or goes away is no reason to clone again. */
	if (row == NULL && conn != NULL &&
	    PQtransactionStatus(conn) != PQTRANS_IDLE) {
		char cause[ERRMSG_MAX];

		fail(cause, "%s", errmsg);
		fail(errmsg, "connection to server was lost: %s", cause);
	}
	PQfinish(conn);
	if (row == NULL)
		return -1;
	errmsg[0] = '\0';
	*timeline = (uint32_t)strtoul(PQgetvalue(row, 0, 0), NULL, 16);
	PQclear(row);
	return 0;
}

int
postgres_write_rewind_conf(const struct postgres *pg,
    const char *restore_command, char *errmsg)
{
	const char *path = PATH_JOIN(pg->state_dir, "rewind.conf");
	char *command;
	char here[2048];
	struct text_buffer shell = { 0 }, out = { 0 };

	if (restore_command[0] == '\0')
		return file_remove(path, errmsg);
	if (archive_with_run_dir(restore_command, pg->run_dir, here,
	    sizeof(here)))
		restore_command = here;
	text_add(&shell, "timeout -k 5 %d sh -c ", RESTORE_TIMEOUT_S);
	text_add_quoted(&shell, QUOTE_SHELL, restore_command);
	if ((command = text_finish(&shell, errmsg)) == NULL)
		return -1;
	postgres_put_setting(&out, "restore_command", command);
	free(command);
	return text_finish_file(&out, path, FILE_SYNC_NONE, errmsg);
}

int
postgres_rewind_child(const struct postgres *pg, const char *program,
    const struct postgres_copy *copy, struct postgres_child *child,
    char *errmsg)
{
	struct arguments *args = begin_child(pg, child);
	char conninfo[POSTGRES_CONNINFO_MAX];

	if (postgres_conninfo(pg, copy->host, copy->address, copy->port,
	    "failoverd_rewind", "postgres", conninfo, errmsg) != 0)
		return -1;
	ARGUMENTS_ADD(args, program, "-D", pg->data_dir);
	add_page_options(args, copy);
	if (copy->data_rule != NULL)
		ARGUMENTS_ADD(args, "-k", copy->data_rule);
	if (copy->compares)
		ARGUMENTS_ADD(args, "-C");
	ARGUMENTS_ADD(args, "-w", PATH_JOIN(pg->state_dir, "rewind.conf"));
	if (copy->places[0] != '\0')
		ARGUMENTS_ADD(args, "-P", copy->places);
	ARGUMENTS_ADD(args, conninfo);
	return 0;
}

/* " 12345/67890 kB (18%), ..." of both programs. */
bool
postgres_parse_progress(const char *line, uint64_t *done_bytes,
    uint64_t *total_bytes)
{
	unsigned long long done, total;
	int end = 0;

	*done_bytes = *total_bytes = 0;
	if (sscanf(line, " %llu/%llu kB (%n", &done, &total, &end) != 2 ||
	    end == 0 || done > UINT64_MAX / 1024 || total > UINT64_MAX / 1024)
		return false;
	*done_bytes = done * 1024;
	*total_bytes = total * 1024;
	return true;
}

/* --- Setting aside, removing ---------------------------------------------- */

/* Of a symbolic link the directory itself moves, the link stays. */
static int
aside_paths(const struct postgres *pg, const char *suffix,
    char path[PATH_MAX], char aside[CONF_PATH_MAX], char *errmsg)
{
	if (realpath(pg->data_dir, path) == NULL)
		return file_fail(errmsg, "find directory", pg->data_dir);
	if (strchr(suffix, '/') != NULL || suffix[0] == '\0' ||
	    snprintf(aside, CONF_PATH_MAX, "%s.%s", path, suffix) >=
	    CONF_PATH_MAX)
		return fail(errmsg, "could not rename \"%.200s\": suffix "
		    "\"%.200s\" is invalid or too long", path, suffix);
	return 0;
}

int
postgres_aside_path(const struct postgres *pg, const char *suffix,
    char aside[CONF_PATH_MAX], char *errmsg)
{
	char path[PATH_MAX];

	return aside_paths(pg, suffix, path, aside, errmsg);
}

int
postgres_set_aside(const struct postgres *pg, const char *suffix,
    char *errmsg)
{
	char path[PATH_MAX], aside[CONF_PATH_MAX];
	struct stat st;

	if (postgres_check_stopped(pg, errmsg) != 0)
		return -1;
	if (access(pg->data_dir, F_OK) == -1 && errno == ENOENT)
		return 0;
	if (aside_paths(pg, suffix, path, aside, errmsg) != 0)
		return -1;
	if (access(aside, F_OK) == 0)
		return fail(errmsg, "\"%.300s\" already exists; remove or "
		    "rename it", aside);
	if (file_move_directory(path, aside, errmsg) != 0)
		return -1;
	if (mkdir(path, 0700) == -1)
		return file_fail(errmsg, "create directory", path);
	/* The group that could read the old directory may read the new one. */
	if (stat(aside, &st) == 0 && (st.st_mode & 0777) == 0750 &&
	    chown(path, (uid_t)-1, st.st_gid) == 0)
		(void)chmod(path, st.st_mode & 02750);
	return file_sync_parent(aside, errmsg);
}

int
postgres_put_back(const struct postgres *pg, const char *suffix,
    char *errmsg)
{
	char path[PATH_MAX], aside[CONF_PATH_MAX];
	int found;

	/* After a crash there may be no empty one in its place yet. */
	(void)mkdir(pg->data_dir, 0700);
	if (access(pg->data_dir, F_OK) == -1 && errno == ENOENT)
		return 0;
	if (aside_paths(pg, suffix, path, aside, errmsg) != 0)
		return -1;
	found = file_exists(aside, errmsg);
	if (found <= 0)
		return found;
	/* rename() replaces an empty directory, and no other. */
	if (file_move_directory(aside, path, errmsg) != 0)
		return -1;
	return file_sync_parent(aside, errmsg);
}

int
postgres_remove_tablespace(const struct postgres *pg, const char *path,
    char *errmsg)
{
	return directory_clear(path, MATCH_VERSION(pg->major), errmsg);
}

/* Whoever cannot remove everything had better remove nothing. */
static int
check_removable(const struct postgres *pg, char *errmsg)
{
	struct walk walk = directory_walk(pg->data_dir, "*", errmsg);
	struct stat st, parent;

	while (walk_next(&walk))
		if (stat(pg->data_dir, &parent) == 0 &&
		    lstat(walk.path, &st) == 0 &&
		    postgres_is_foreign_dir(walk.name, &st, parent.st_dev))
			walk.result = fail(errmsg,
			    "\"%.300s\" does not belong to PostgreSQL; move it "
			    "elsewhere",
			    walk.path);
	return walk.result;
}

int
postgres_check_removable(const struct postgres *pg, char *errmsg)
{
	static const char *const marks[] = { "PG_VERSION", "backup_label",
	    "backup_manifest", "backup_manifest.tmp", "pg_wal", "base",
	    "global", "pg_tblspc", "pg_subtrans" };
	bool known = false;
	size_t i;

	if (postgres_check_stopped(pg, errmsg) != 0)
		return -1;
	if (access(pg->data_dir, F_OK) == -1 && errno == ENOENT)
		return 0;
	for (i = 0; i < sizeof(marks) / sizeof(marks[0]); i++)
		known = known || entry_exists(pg->data_dir, marks[i]);
	if (!known && !postgres_is_empty(pg->data_dir))
		return fail(errmsg, "\"%.300s\" does not look like a "
		    "data directory; remove its contents by hand",
		    pg->data_dir);
	postgres_remove_lost_found(pg);
	return check_removable(pg, errmsg);
}

int
postgres_remove_data(const struct postgres *pg, char *errmsg)
{
	/* Tablespaces and WAL are emptied before the links to them go. */
	if (postgres_check_removable(pg, errmsg) != 0 ||
	    directory_clear(pg->data_dir, MATCH_TABLESPACE_DATA(pg->major),
		errmsg) != 0 ||
	    directory_clear(PATH_JOIN(pg->data_dir, "pg_wal"), "*", errmsg) !=
		0 ||
	    directory_clear(pg->data_dir, "!(pg_wal)", errmsg) != 0)
		return -1;
	/* pg_wal goes last, so that a retry recognizes a data directory. */
	return directory_clear(pg->data_dir, "*", errmsg);
}
