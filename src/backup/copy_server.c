/*
 * copy_server.c - the PostgreSQL of a restored copy.
 *
 * Of the user's configuration it gets only what its data need.  Must never have a
 * worker, an archive_command or a port: it would take rows from the real cluster's
 * subscriptions, write into its archive, or be found by its clients.  Nor may it
 * make a link to a tablespace of the node's own database.
 */
#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "copy.h"
#include "file.h"
#include "postgres_file.h"
#include "postgres_way_in.h"
#include "probe_sql.h"

#define POLL_US		10000
#define FULL_BYTES	(INT64_C(1024) * 1024)
#define STOP_MS		3600000
#define CHANGED		"postgresql.auto.conf"
#define CHANGED_ASIDE	"postgresql.auto.conf.restored"

/* Cut where it does not fit, which copy_choose_directory() rules out. */
static const char *
join(char path[PATH_SIZE], const char *directory, const char *name)
{
	snprintf(path, PATH_SIZE, "%.511s/%.400s", directory, name);
	return path;
}

/* ---- its configuration ---- */

static void
put(FILE *out, const char *name, const char *value)
{
	char quoted[8 * PATH_SIZE];

	if (postgres_quote_setting(value, quoted, sizeof(quoted)) == 0)
		fprintf(out, "%s = %s\n", name, quoted);
}

/* As they were when the backup was taken. */
static void
put_users(FILE *out, const struct copy *copy)
{
	static const char *const names[] = { "shared_preload_libraries",
		"dynamic_library_path", "extension_control_path", "timezone",
		"log_timezone", "track_commit_timestamp" };
	static const char *const files[] = { CHANGED_ASIDE,
		SAVED_DIRECTORY "/postgresql.conf", "postgresql.conf" };
	const size_t last = sizeof(files) / sizeof(files[0]);
	const struct postgres *pg = &copy->run->pg;
	char path[PATH_SIZE], value[PATH_SIZE];
	size_t i, j;

	for (i = 0; i < sizeof(names) / sizeof(names[0]); i++)
		for (j = 0; j <= last; j++)
			if (postgres_find_setting(j == last ? pg->config_file :
			    join(path, copy->place.pg.data_dir, files[j]), names[i],
			    pg->owned_file, value, sizeof(value))) {
				put(out, names[i], value);
				break;
			}
}

static void
put_target(FILE *out, const json_t *plan)
{
	const char *kind = json_text(plan, "kind");

	if (json_number_of(plan, "line") == 0)
		put(out, "recovery_target_timeline", "current");
	else
		fprintf(out, "recovery_target_timeline = %lld\n",
		    json_number_of(plan, "line"));
	put(out, "recovery_target_action", "promote");
	put(out, "recovery_target_inclusive", strcmp(kind, "before") == 0 ?
	    "off" : "on");
	if (strcmp(kind, "immediate") == 0)
		put(out, "recovery_target", kind);
	else if (strcmp(kind, "end") != 0)
		put(out, strcmp(kind, "time") == 0 ? "recovery_target_time" :
		    "recovery_target_lsn", json_text(plan, "value"));
}

static int
write_conf(struct copy *copy, const char *restore_command, const json_t *plan)
{
	char path[PATH_SIZE], *errmsg = copy->run->errmsg, *text = NULL;
	struct postgres_control control, own = { 0 };
	size_t size = 0;
	FILE *out;
	int result;

	if (postgres_read_control(&copy->place.pg, &control, errmsg) != 0 ||
	    file_write_text(join(path, copy->place.dir, "pg_hba.conf"),
	    "local all all trust\n", errmsg) != 0)
		return -1;
	/* It may have been raised since the backup. */
	if (postgres_read_control(&copy->run->pg, &own, errmsg) == 0 &&
	    own.max_prepared_transactions > control.max_prepared_transactions)
		control.max_prepared_transactions = own.max_prepared_transactions;
	out = open_memstream(&text, &size);
	if (out == NULL)
		return fail(errmsg, "out of memory");
	put(out, "hba_file", path);
	put(out, "ident_file", "/dev/null");
	snprintf(path, sizeof(path), "\"%s\"", copy->run->dir);
	put(out, "unix_socket_directories", path);
	put(out, "restore_command", restore_command);
	fprintf(out, "listen_addresses = ''\nport = %s\nhot_standby = off\n"
	    "max_worker_processes = 0\nmax_logical_replication_workers = 0\n"
	    "autovacuum = off\nwal_log_hints = on\narchive_mode = %s\n"
	    "max_connections = 40\nmax_prepared_transactions = %u\n"
	    "max_locks_per_transaction = %u\nlc_messages = 'C'\n", copy->port,
	    copy->keeps_wal ? "on" : "off", control.max_prepared_transactions,
	    control.max_locks_per_transaction);
	put_users(out, copy);
	put_target(out, plan);
	result = fclose(out) != 0 ? fail(errmsg, "out of memory") :
	    file_write_text(join(path, copy->place.dir, "postgresql.conf"), text,
	    errmsg);
	free(text);
	return result;
}

/* ---- starting it ---- */

/*
 * The first line of its log that has that word, behind the word.  The engine gives
 * its reason on the next, after a colon.
 */
static const char *
logged(char *log, const char *word, int *len)
{
	char *at = strstr(log, word);
	size_t end;

	if (at == NULL)
		return NULL;
	at += strlen(word);
	end = strcspn(at, "\n");
	if (end > 0 && at[end] == '\n' && at[end - 1] == ':') {
		const char *reason = at + end + strspn(at + end, "\n ");

		at[end] = ' ';
		memmove(at + end + 1, reason, strlen(reason) + 1);
	}
	*len = (int)strcspn(at, "\n");
	return at;
}

static int
explain_end(struct copy *copy, const char *path)
{
	static const char *const words[] = { "ERROR: [", "PANIC:  ", "FATAL:  " };
	const char *const argv[] = { "tail", "-n", "40", "--", path, NULL };
	const int64_t room = free_bytes(copy->place.dir);
	const char *said = NULL;
	struct run *run = copy->run;
	char *log = NULL;
	int len = 0;
	size_t i;

	if (program_run(run, argv, &log) != 0) {
		free(log);
		return run_blame(run, "the server of the copy has ended");
	}
	copy->blocked = strstr(log, "Tablespace/CREATE: ") != NULL;
	for (i = 0; i < 3 && said == NULL; i++)
		said = logged(log, words[i], &len);
	/* Its log is on the same disk, and may not say so. */
	if (strstr(log, strerror(ENOSPC)) != NULL || (room >= 0 && room < FULL_BYTES))
		fail(run->errmsg, "the disk of \"%s\" is full; make room, or name "
		    "another place with --data-dir", copy->place.dir);
	else
		fail(run->errmsg, "the server of the copy has ended: %s%.*s",
		    i == 1 ? "[" : "", len, said != NULL ? said : "");
	free(log);
	return -1;
}

/* Neither starting nor recovering, as the last line of postmaster.pid says. */
static bool
is_ready(const struct copy *copy, pid_t pid)
{
	char path[PATH_SIZE], text[4 * PATH_SIZE], errmsg[ERRMSG_MAX];

	return file_read_text(join(path, copy->place.pg.data_dir,
	    "postmaster.pid"), text, sizeof(text), errmsg) == 0 &&
	    strtol(text, NULL, 10) == pid && strstr(text, "\nready ") != NULL;
}

int
copy_start(struct copy *copy)
{
	const struct postgres *pg = &copy->place.pg;
	char program[PATH_SIZE], config[PATH_SIZE], log[PATH_SIZE];
	const char *const argv[] = { program, "-D", pg->data_dir, config, NULL };
	pid_t pid = 0;

	if (postgres_is_running(pg, &pid) && is_ready(copy, pid))
		return 0;
	/* It was being stopped, or started, for a run that has been ended. */
	if (postgres_stop_alone(pg, STOP_MS, copy->run->errmsg) != 0 ||
	    postgres_free_pidfile(pg, copy->run->errmsg) != 0)
		return -1;
	snprintf(config, sizeof(config), "%s/.s.PGSQL.%s.lock", copy->run->dir,
	    copy->port);
	(void)unlink(config);
	join(program, pg->bin_dir, "postgres");
	snprintf(config, sizeof(config), "--config-file=%s/postgresql.conf",
	    copy->place.dir);
	pid = program_launch(copy->run, argv, join(log, copy->place.dir,
	    "postgresql.log"), copy->covered != NULL ? copy_cover_tablespaces : NULL,
	    copy);
	if (pid == -1)
		return -1;
	while (!is_ready(copy, pid)) {
		if (waitpid(pid, NULL, WNOHANG) != 0)
			return explain_end(copy, log);
		(void)usleep(POLL_US);
	}
	return 0;
}

int
copy_stop(struct copy *copy)
{
	const struct postgres *pg = &copy->place.pg;
	char path[PATH_SIZE], aside[PATH_SIZE];

	if (postgres_stop_alone(pg, STOP_MS, copy->run->errmsg) != 0)
		return -1;
	if (!copy->beside)
		(void)rename(join(aside, pg->data_dir, CHANGED_ASIDE),
		    join(path, pg->data_dir, CHANGED));
	return 0;
}

/* ---- recovery ---- */

/*
 * PostgreSQL takes the first timeline after its target that has no history file.
 * What stands in them does not matter to that, and they go again.
 */
static int
plant_histories(struct copy *copy, uint32_t from, bool planted)
{
	char path[PATH_SIZE], name[32];
	uint32_t timeline;

	for (timeline = from + 1; timeline < copy->place.timeline; timeline++) {
		snprintf(name, sizeof(name), "pg_wal/%08" PRIX32 ".history",
		    timeline);
		join(path, copy->place.pg.data_dir, name);
		if (!planted)
			(void)unlink(path);
		else if (postgres_file_show(path, "", 0600, copy->run->errmsg) != 0)
			return -1;
	}
	return 0;
}

static int
recover_covered(struct copy *copy, struct engine *engine, const json_t *plan)
{
	run_say(copy->run, "a tablespace was made since the backup; looking for more");
	if (copy_find_tablespaces(copy, engine, plan) != 0)
		return -1;
	if (copy_start(copy) != 0)
		return copy->blocked || strstr(copy->run->errmsg, "could not run") !=
		    NULL ? run_blame(copy->run, "a new tablespace needs its "
		    "directory and user namespaces") : -1;
	return copy_stop(copy) == 0 && copy_bend_links(copy) == 0 ?
	    copy_start(copy) : -1;
}

/* At first it can make no link to a tablespace, and ends where it would. */
int
copy_recover(struct copy *copy, struct engine *engine, const json_t *plan)
{
	const char *data_dir = copy->place.pg.data_dir;
	char path[PATH_SIZE], aside[PATH_SIZE], command[4 * PATH_SIZE];
	const uint32_t line = (uint32_t)json_number_of(plan, "timeline");
	char *errmsg = copy->run->errmsg;
	int result;

	(void)rename(join(path, data_dir, CHANGED), join(aside, data_dir,
	    CHANGED_ASIDE));
	(void)unlink(join(path, data_dir, "standby.signal"));
	if (engine_restore_command(engine, data_dir, command,
	    sizeof(command)) != 0 || write_conf(copy, command, plan) != 0 ||
	    plant_histories(copy, line, true) != 0 || file_write_text(join(path,
	    data_dir, "recovery.signal"), "", errmsg) != 0)
		return -1;
	if (copy->beside && chmod(join(path, data_dir, "pg_tblspc"), 0500) != 0)
		return fail(errmsg, "could not protect \"%s\": %s", path,
		    strerror(errno));
	result = copy_start(copy);
	(void)chmod(join(path, data_dir, "pg_tblspc"), 0700);
	if (copy->beside)
		(void)unlink(aside);
	if (result != 0 && copy->beside && copy->blocked)
		result = recover_covered(copy, engine, plan);
	return result != 0 ? -1 : plant_histories(copy, line, false);
}

/* ---- a session ---- */

static PGconn *
connect_as(struct copy *copy, const char *user, const char *database)
{
	const char *const keys[] = { "host", "port", "user", "dbname", NULL };
	const char *const values[] = { copy->run->dir, copy->port, user,
		database[0] != '\0' ? database : "template1", NULL };
	PGconn *conn = PQconnectdbParams(keys, values, 0);
	const char *said = PQerrorMessage(conn);

	if (PQstatus(conn) == CONNECTION_OK)
		return conn;
	fail(copy->run->errmsg, "%.*s", (int)strcspn(said, "\n"), said);
	PQfinish(conn);
	return NULL;
}

PGconn *
copy_connect(struct copy *copy, const char *database)
{
	PGconn *conn = connect_as(copy, AGENT_ROLE, database);

	if (conn != NULL)
		return conn;
	conn = connect_as(copy, copy->run->pg.superuser, "");
	if (conn != NULL && session_do(copy->run, conn, AGENT_ROLE_CREATE, NULL,
	    0) == 0)
		(void)session_do(copy->run, conn, AGENT_ROLE_ALTER, NULL, 0);
	PQfinish(conn);
	return connect_as(copy, AGENT_ROLE, database);
}
