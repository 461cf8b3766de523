/*
 * first_data.c - gives a new cluster what the official PostgreSQL image would.
 *
 * There, POSTGRES_USER replaces the role postgres.  Here it is a second superuser,
 * because nodes that join later need not have the variable.
 */
#include "postgres/first_data.h"

#include <errno.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/texts.h"
#include "first_variables.h"
#include "host/service.h"
#include "lib/child.h"
#include "lib/directory.h"
#include "lib/fail.h"
#include "lib/log.h"
#include "lib/reason.h"
#include "lib/text_buffer.h"
#include "postgres/private_server.h"
#include "postgres/sql_session.h"

#define VOLUME	    "/var/lib/postgresql"
#define REMOTE_RULE "host all all all scram-sha-256\n"
/* The last checkpoint writes all that the scripts have loaded. */
#define STOP_MS 3600000

/*
 * Each script has a shell of its own, in which $0 is the file.  The values come
 * on standard input, which other users cannot see.  Scripts that were written for
 * the official image may use its two names for psql.
 */
#define SHELL_PROLOGUE                                                         \
	"set -eo pipefail; eval \"$(cat)\"; unset PGHOSTADDR PGSERVICE; "      \
	"docker_process_sql() { psql -Xw -v ON_ERROR_STOP=1 \"$@\"; }; "       \
	"psql=(docker_process_sql); "

static const struct {
	const char *pattern, *command;
} kinds[] = {
	{ "*.sh", "if [ -x \"$0\" ]; then \"$0\"; else . \"$0\"; fi" },
	{ "*.sql", "docker_process_sql -f \"$0\"" },
	{ "*.sql.gz", "gzip -dc <\"$0\" | docker_process_sql -f -" },
	{ "*.sql.xz", "xz -dc <\"$0\" | docker_process_sql -f -" },
	{ "*.sql.zst", "zstd -dc <\"$0\" | docker_process_sql -f -" },
};

int
first_data_check_volume(const struct conf *conf, char *errmsg)
{
	struct walk walk;

	if (!service_is_container() ||
	    !path_is_below(conf->state_dir, VOLUME) ||
	    !postgres_is_empty(conf->data_dir))
		return 0;
	if (access(PATH_EXISTING(conf->state_dir), W_OK) != 0)
		return fail(errmsg,
		    "could not write to the volume at " VOLUME
		    ": %s; "
		    "mount it read-write, and give it to user %u",
		    strerror(errno), (unsigned)geteuid());
	walk = directory_search(VOLUME, "/{data,PG_VERSION,*/docker}");
	while (walk_next(&walk))
		if (!path_is_below(conf->state_dir, walk.path) &&
		    !file_is_same(conf->data_dir, walk.path))
			walk.result = fail(errmsg,
			    "\"%s\" exists, but this image "
			    "would not use it; mount an empty volume at " VOLUME
			    ", and load existing data from a dump "
			    "in " FIRST_SCRIPTS,
			    walk.path);
	return walk.result;
}

int
first_data_check(const struct postgres *pg, char *errmsg)
{
	struct first_variables first;

	if (first_variables_read(&first, pg, errmsg) != 0)
		return -1;
	if (first.initdb.count > 0 && !postgres_is_empty(pg->data_dir))
		return fail(errmsg,
		    "POSTGRES_INITDB_ARGS cannot apply, because "
		    "\"%s\" is initialized already",
		    pg->data_dir);
	if (directory_count(FIRST_SCRIPTS, MATCH_VISIBLE) < 0)
		return file_fail(errmsg, "read directory", FIRST_SCRIPTS);
	return 0;
}

int
first_data_initdb(const struct postgres *pg, char *errmsg)
{
	const char *password_file = PATH_JOIN(pg->run_dir, "first.password");
	struct arguments options = { 0 };
	struct first_variables first;
	int result;

	if (first_variables_read(&first, pg, errmsg) != 0)
		return -1;
	/* "docker exec ... psql -U ROLE" is expected to need no password. */
	if (first.password[0] != '\0' && service_is_container())
		ARGUMENTS_ADD(&options, "--auth-local=trust");
	/* With --auth, initdb insists on a password, which create_role() drops. */
	if (first.password[0] != '\0') {
		if (file_write_text(password_file, first.password, errmsg) != 0)
			return -1;
		ARGUMENTS_ADD(&options, "--pwfile", password_file);
	}
	arguments_add(&options, first.initdb.argv);
	result = postgres_initdb(pg, options.argv, errmsg);
	(void)file_remove(password_file, NULL);
	return result;
}

/* Runs the statement that a query returns, if it returns one. */
static int
execute_result(PGconn *conn, const char *query, const char *parameter,
    char *errmsg)
{
	char sql[1024];

	if (sql_value(conn, query, parameter, sql, sizeof(sql), errmsg) != 0)
		return -1;
	return sql[0] != '\0' ? sql_execute(conn, sql, errmsg) : 0;
}

/* The session continues as that role.  The password is sent only as a hash. */
static int
create_role(PGconn *conn, const struct first_variables *first, char *errmsg)
{
	char *hash;
	int result;

	if (execute_result(conn,
		"SELECT format('ALTER ROLE CURRENT_USER PASSWORD NULL; "
		"CREATE ROLE %1$I SUPERUSER CREATEDB CREATEROLE REPLICATION "
		"BYPASSRLS LOGIN; SET ROLE %1$I', $1::text) "
		"WHERE $1::text <> current_user",
		first->user, errmsg) != 0)
		return -1;
	hash = PQencryptPasswordConn(conn, first->password, first->user,
	    "scram-sha-256");
	if (hash == NULL)
		return sql_fail(conn, errmsg);
	result = execute_result(conn,
	    "SELECT format('ALTER ROLE CURRENT_USER PASSWORD %L', $1::text)",
	    hash, errmsg);
	PQfreemem(hash);
	return result;
}

static int
create_objects(const struct postgres *pg, const struct first_variables *first,
    char *errmsg)
{
	struct sql_target target = { .host = pg->run_dir,
		.port = pg->port,
		.user = pg->superuser,
		.database = "postgres",
		.kind = SESSION_MAINTENANCE,
		.major = pg->major };
	char cause[ERRMSG_MAX];
	PGconn *conn = sql_connect(&target, cause);
	int result = 0;

	if (create_role(conn, first, cause) != 0 ||
	    execute_result(conn,
		"SELECT format('CREATE DATABASE %I', $1::text) "
		"WHERE $1::text NOT IN (SELECT datname FROM pg_database)",
		first->database, cause) != 0)
		result = fail(errmsg,
		    "could not create POSTGRES_USER and POSTGRES_DB: %s",
		    cause);
	PQfinish(conn);
	return result;
}

/* Returns shell commands, which the caller frees, or NULL with errmsg. */
static char *
export_variables(const struct postgres *pg, const struct first_variables *first,
    char *errmsg)
{
	const char *const values[][2] = {
		{ "POSTGRES_USER", first->user },
		{ "POSTGRES_PASSWORD", first->password },
		{ "POSTGRES_DB", first->database },
		{ "PGUSER", first->user },
		{ "PGDATABASE", first->database },
		{ "PGHOST", pg->run_dir },
		{ "PGPORT", pg->port },
		{ "PGDATA", pg->data_dir },
	};
	struct text_buffer out = { 0 };

	text_add(&out, "export PATH=");
	text_add_quoted(&out, QUOTE_SHELL, pg->bin_dir);
	text_add(&out, ":\"$PATH\"");
	for (size_t i = 0; i < COUNT_OF(values); i++) {
		text_add(&out, " %s=", values[i][0]);
		text_add_quoted(&out, QUOTE_SHELL, values[i][1]);
	}
	return text_finish(&out, errmsg);
}

static void
take_line(void *reason, const char *line, bool is_error)
{
	log_info("init", "%s", line);
	if (is_error)
		reason_add(reason, line);
}

static int
run_script(const char *path, const char *exports, char *errmsg)
{
	struct arguments args = { 0 };
	struct reason reason = { 0 };
	char cause[ERRMSG_MAX];
	size_t i = 0;

	while (i < COUNT_OF(kinds) && fnmatch(kinds[i].pattern, path, 0) != 0)
		i++;
	if (i == COUNT_OF(kinds)) {
		log_warning("init",
		    "ignoring \"%s\", whose name does not end "
		    "in .sh, .sql, .sql.gz, .sql.xz or .sql.zst",
		    path);
		return 0;
	}
	log_info("init", "running \"%s\"", path);
	ARGUMENTS_ADD(&args, "/bin/bash", "--norc", "-c");
	arguments_format(&args, SHELL_PROLOGUE "%s", kinds[i].command);
	ARGUMENTS_ADD(&args, path);
	if (child_run_lines(args.argv, (const char *const *)environ, exports, 0,
		take_line, &reason, cause) == 0)
		return 0;
	return fail(errmsg, "script \"%s\" failed: %s", path,
	    reason.text[0] != '\0' ? reason.text : cause);
}

static int
run_scripts(const struct postgres *pg, const struct first_variables *first,
    char *errmsg)
{
	char *exports = export_variables(pg, first, errmsg);
	struct walk walk;

	if (exports == NULL)
		return -1;
	walk = directory_walk(FIRST_SCRIPTS, MATCH_VISIBLE, errmsg);
	while (walk_next(&walk))
		walk.result = run_script(walk.path, exports, errmsg);
	free(exports);
	return walk.result;
}

/* Only the agent's user can open the socket, so the server trusts everybody. */
static int
start_server(const struct postgres *pg, char *errmsg)
{
	const char *hba_file = PATH_JOIN(pg->run_dir, FIRST_HBA_FILE);
	json_t *settings = private_server_settings(pg->major);
	int result = file_write_text(hba_file, "local all all trust\n", errmsg);

	/* An extension that a script creates may need its workers. */
	json_object_del(settings, "max_worker_processes");
	private_server_set(settings, "hba_file", hba_file);
	private_server_set(settings, "port", pg->port);
	private_server_set(settings, "unix_socket_directories", pg->run_dir);
	private_server_set(settings, "unix_socket_permissions", "0700");
	if (result == 0)
		result =
		    private_server_start((struct private_server){ .pg = pg,
					     .config_file = pg->config_file,
					     .log = PATH_JOIN(pg->run_dir,
						 "first.log"),
					     .overrides = settings,
					     .process.dies_with_caller = true },
			errmsg);
	json_decref(settings);
	return result == 0 ? 0 : -1;
}

/* The rule comes last, so that those which a script has added take effect. */
static int
admit_clients(const struct postgres *pg, char *errmsg)
{
	struct text_buffer out = { 0 };
	char *rules;

	if (file_load(pg->user_hba_file, &rules, errmsg) != 0)
		return -1;
	text_add(&out, "%s\n" REMOTE_RULE, rules);
	free(rules);
	return text_finish_file(&out, pg->user_hba_file, FILE_SYNC_ALL, errmsg);
}

int
first_data_fill(const struct postgres *pg, char *errmsg)
{
	struct first_variables first;
	char unused[ERRMSG_MAX];
	int result;
	pid_t pid;

	if (first_variables_read(&first, pg, errmsg) != 0)
		return -1;
	if (first.password[0] == '\0')
		return 0;
	if (start_server(pg, errmsg) != 0)
		return -1;
	(void)postgres_is_running(pg, &pid);
	result = create_objects(pg, &first, errmsg);
	if (result == 0)
		result = run_scripts(pg, &first, errmsg);
	/* A script may have restarted the server, which then has another PID. */
	if (postgres_stop_alone(pg, STOP_MS, result == 0 ? errmsg : unused) !=
	    0)
		return -1;
	if (pid > 0)
		(void)child_wait(pid);
	return result == 0 ? admit_clients(pg, errmsg) : -1;
}
