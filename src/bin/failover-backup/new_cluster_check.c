/*
 * new_cluster_check.c - checks that this host can run the database of a lost
 * cluster.
 *
 * As much as possible is checked before the restore, which may take hours.
 * Afterwards PostgreSQL is started once to test the configuration.  That server
 * must never accept a client, archive WAL or run a background job.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "copy.h"
#include "core/texts.h"
#include "core/typed.h"
#include "host/layout.h"
#include "lib/allocate.h"
#include "lib/file.h"
#include "lib/owner.h"
#include "new_cluster.h"

#define STOP_MS	    3600000
#define DEBIAN_DATA "/var/lib/postgresql/"

/* ---- before the restore ---- */

static bool
has_programs(struct backup_run *run, unsigned major)
{
	char bin_dir[CONF_PATH_MAX], version[32];

	return (run->conf.bin_dir[0] == '\0' &&
		   layout_find_programs("", major, bin_dir)) ||
	    postgres_program_version(run->pg.bin_dir, version, run->errmsg) ==
	    major;
}

int
new_cluster_check_version(struct backup_run *run, unsigned major)
{
	const char *dir = run->conf.data_dir;
	char hint[ERRMSG_MAX], *end = NULL;
	unsigned long named = 0;

	snprintf(hint, sizeof(hint),
	    "As root, run \"apt-get install postgresql-%u\" or \"dnf install "
	    "postgresql%u-server\".",
	    major, major);
	if (!has_programs(run, major))
		return run_fail_hint(run, hint,
		    "the backups need PostgreSQL %u, which is not installed on "
		    "this host",
		    major);
	if (text_starts(dir, DEBIAN_DATA))
		named = strtoul(dir + strlen(DEBIAN_DATA), &end, 10);
	if (named == 0 || named == major || *end != '/')
		return 0;
	snprintf(hint, sizeof(hint), "Add --data-dir " DEBIAN_DATA "%u/main.",
	    major);
	return run_fail_hint(run, hint,
	    "the backups need PostgreSQL %u, but \"%s\" is a directory of "
	    "PostgreSQL %lu",
	    major, dir, named);
}

/*
 * Fails if a tablespace's path is in use, and adds it to paths if it is not
 * writable.  The backup manifest has a line pg_tblspc/OID={"path":...} for each.
 */
static int
check_tablespace(const struct catalog *catalog, const char *line,
    char paths[ERRMSG_MAX / 2])
{
	char quoted[ERRMSG_MAX / 2];
	const char *value = strchr(line, '='), *path;
	json_auto_t *target = NULL;

	if (!text_starts(line, "pg_tblspc/") || value == NULL)
		return 0;
	target = json_loads(value + 1, 0, NULL);
	path = json_text(target, "path");
	typed_quote(path, quoted, sizeof(quoted) - 2);
	/*
	 * Paths that do not fit in the message are reported on the next
	 * attempt.
	 */
	if (path[0] == '/' && access(PATH_EXISTING(path), W_OK | X_OK) != 0 &&
	    strlen(paths) + strlen(quoted) + 2 <= ERRMSG_MAX / 2)
		(void)stpcpy(stpcpy(paths + strlen(paths), " "), quoted);
	else if (path[0] == '/')
		return copy_check_location(catalog->repo.run, catalog->major,
		    path, INT64_MAX);
	return 0;
}

int
new_cluster_check_tablespaces(struct catalog *catalog, const char *label)
{
	struct pgbackrest *repo = &catalog->repo;
	char paths[ERRMSG_MAX / 2] = "", hint[ERRMSG_MAX];
	SCOPED_FREE char *manifest = pgbackrest_read_backup(repo,
	    PATH_JOIN(label, "backup.manifest"));
	int result = 0;

	/*
	 * A damaged manifest is not an error, because the restore can use its
	 * second copy.
	 */
	for (char *rest = manifest; rest != NULL && result == 0;)
		result = check_tablespace(catalog, strsep(&rest, "\n"), paths);
	if (result != 0 || paths[0] == '\0')
		return result;
	snprintf(hint, sizeof(hint), "Run as root: install -d -o %s -m 700%s",
	    owner_name("postgres"), paths);
	return run_fail_hint(repo->run, hint,
	    "the database has tablespaces in directories that this user cannot "
	    "create or write to:%s",
	    paths);
}

/* ---- after the restore ---- */

json_t *
verb_try_start(struct backup_run *run)
{
	char rules[CONF_PATH_MAX], log[CONF_PATH_MAX], hint[ERRMSG_MAX];
	struct private_server server = {
		.pg = &run->pg, .config_file = run->pg.config_file, .log = log
	};
	json_t *own;
	int result;

	if (run_scratch(run, "pg_hba.conf", rules) != 0 ||
	    run_scratch(run, COPY_LOG, log) != 0 ||
	    file_write_text(rules, "local all all reject\n", run->errmsg) != 0)
		return NULL;
	own = server.overrides = private_server_settings(run->pg.major);
	/* The test has to show if this host lacks the huge pages. */
	json_object_del(own, "huge_pages");
	private_server_set(own, "hba_file", rules);
	private_server_set(own, "unix_socket_directories",
	    PATH_FORMAT("\"%s\"", run->dir));
	private_server_set(own, "port", RESTORED_PORT);
	private_server_set(own, "archive_mode", "off");
	private_server_set(own, "wal_level", "replica");
	private_server_set(own, "wal_log_hints", "on");
	result = private_server_start(server, run->errmsg);
	json_decref(own);
	fail(hint,
	    "Provide what is missing, or change the setting in \"%s\" or in "
	    "the .conf files of the data directory. Then run the same command "
	    "again; the restored data will be reused.",
	    run->pg.config_file);
	if (result > 0)
		run_fail_hint(run, hint,
		    "the database is restored, but PostgreSQL cannot start "
		    "with its configuration on this host: %s",
		    run->errmsg);
	return result == 0 &&
		postgres_stop_alone(&run->pg, STOP_MS, run->errmsg) == 0 ?
	    json_object() :
	    NULL;
}
