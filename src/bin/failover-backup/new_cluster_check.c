/*
 * new_cluster_check.c - checks that this host can run the database of a lost
 * cluster.
 *
 * As much as possible is checked before the restore, which may take hours.
 * Afterwards PostgreSQL is started once to test the configuration.  That server
 * must never accept a client, archive WAL or run a background job.
 */
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "copy.h"
#include "core/typed.h"
#include "host/layout.h"
#include "lib/file.h"
#include "new_cluster.h"

#define POLL_US	    10000
#define STOP_MS	    3600000
#define DEBIAN_DATA "/var/lib/postgresql/"

/* ---- before the restore ---- */

static bool
has_programs(struct backup_run *run, unsigned major)
{
	char program[PATH_BUFFER_SIZE], *output = NULL;
	const char *const argv[] = { program, "--version", NULL },
			  *number = NULL;
	bool found;

	if (run->conf.bin_dir[0] == '\0' &&
	    layout_find_programs("", major, program))
		return true;
	path_format(program, "%s/%s", run->pg.bin_dir, "postgres");
	if (program_run(run, argv, &output) == 0)
		number = strstr(output, ") ");
	found = number != NULL && strtoul(number + 1, NULL, 10) == major;
	free(output);
	return found;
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
	if (strncmp(dir, DEBIAN_DATA, strlen(DEBIAN_DATA)) == 0)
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
 * Adds a tablespace's path to paths if it is not writable.  The backup manifest
 * has a line pg_tblspc/OID={"path":...} for each tablespace.
 */
static void
note_unwritable(const char *line, char paths[ERRMSG_MAX / 2])
{
	char there[CONF_PATH_MAX], quoted[ERRMSG_MAX / 2];
	const char *value = strchr(line, '='), *path;
	json_t *target;

	if (strncmp(line, "pg_tblspc/", strlen("pg_tblspc/")) != 0 ||
	    value == NULL)
		return;
	target = json_loads(value + 1, 0, NULL);
	path = json_text(target, "path");
	nearest_directory(path, there);
	typed_quote(path, quoted, sizeof(quoted) - 2);
	/*
	 * Paths that do not fit in the message are reported on the next
	 * attempt.
	 */
	if (path[0] == '/' && access(there, W_OK | X_OK) != 0 &&
	    strlen(paths) + strlen(quoted) + 2 <= ERRMSG_MAX / 2)
		(void)stpcpy(stpcpy(paths + strlen(paths), " "), quoted);
	json_decref(target);
}

int
new_cluster_check_tablespaces(struct pgbackrest *repo, const char *label)
{
	char file[PATH_SIZE], paths[ERRMSG_MAX / 2] = "", hint[ERRMSG_MAX];
	const char *const argv[] = { PGBACKREST, repo->config, "repo-get", file,
		NULL };
	const struct passwd *user = getpwuid(geteuid());
	char *manifest = NULL, *rest;

	snprintf(file, sizeof(file), "backup/%s/%s/backup.manifest",
	    repo->spec.stanza, label);
	/*
	 * A damaged manifest is not an error, because the restore can use its
	 * second copy.
	 */
	if (program_run(repo->run, argv, &manifest) == 0)
		for (rest = manifest; rest != NULL;)
			note_unwritable(strsep(&rest, "\n"), paths);
	free(manifest);
	if (paths[0] == '\0')
		return 0;
	snprintf(hint, sizeof(hint), "Run as root: install -d -o %s -m 700%s",
	    user != NULL ? user->pw_name : "postgres", paths);
	return run_fail_hint(repo->run, hint,
	    "the database has tablespaces in directories that this user cannot "
	    "create or write to:%s",
	    paths);
}

/* ---- after the restore ---- */

/*
 * For an invalid setting, the first LOG line is more informative than the FATAL
 * line.
 */
static int
explain_failed_start(struct backup_run *run, const char *log)
{
	const char *reason = NULL;
	char hint[ERRMSG_MAX], *text = NULL;

	if (file_load(log, &text, run->errmsg) != 0)
		return -1;
	reason = strstr(text,
	    strstr(text, "contains errors") != NULL ? "LOG:  " :
		strstr(text, "PANIC:  ") != NULL    ? "PANIC:  " :
						      "FATAL:  ");
	reason = reason != NULL ? strchr(reason, ':') + strlen(":  ") : text;
	fail(hint,
	    "Provide what is missing, or change the setting in \"%s\" or in "
	    "the .conf files of the data directory. Then run the same command "
	    "again; the restored data will be reused.",
	    run->pg.config_file);
	run_fail_hint(run, hint,
	    "the database is restored, but PostgreSQL cannot start with its "
	    "configuration on this host: %.*s",
	    (int)strcspn(reason, "\n"), reason);
	free(text);
	return -1;
}

json_t *
verb_try_start(struct backup_run *run)
{
	char program[PATH_BUFFER_SIZE], config[PATH_SIZE], sockets[PATH_SIZE];
	char hba[PATH_SIZE], rules[CONF_PATH_MAX], log[CONF_PATH_MAX];
	const char *const argv[] = { program, "-D", run->pg.data_dir, config,
		hba, sockets, "-p", RESTORED_PORT,
		"--listen_addresses=", "--archive_mode=off",
		"--wal_level=replica", "--wal_log_hints=on",
		"--max_worker_processes=0",
		"--max_logical_replication_workers=0", "--autovacuum=off",
		"--logging_collector=off", "--log_destination=stderr",
		"--lc_messages=C", NULL };
	pid_t pid;

	if (run_scratch(run, "pg_hba.conf", rules) != 0 ||
	    run_scratch(run, COPY_LOG, log) != 0 ||
	    file_write_text(rules, "local all all reject\n", run->errmsg) != 0)
		return NULL;
	path_format(program, "%s/%s", run->pg.bin_dir, "postgres");
	snprintf(config, sizeof(config), "--config_file=%s",
	    run->pg.config_file);
	snprintf(hba, sizeof(hba), "--hba_file=%s", rules);
	snprintf(sockets, sizeof(sockets), "--unix_socket_directories=\"%s\"",
	    run->dir);
	pid = program_launch(run, argv, log, NULL, NULL);
	if (pid == -1)
		return NULL;
	while (!copy_server_is_ready(&run->pg, pid)) {
		if (waitpid(pid, NULL, WNOHANG) != 0) {
			(void)explain_failed_start(run, log);
			return NULL;
		}
		(void)usleep(POLL_US);
	}
	return postgres_stop_alone(&run->pg, STOP_MS, run->errmsg) == 0 ?
	    json_object() :
	    NULL;
}
