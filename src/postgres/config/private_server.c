/*
 * private_server.c - runs the program postgres without a guard.
 *
 * No client may ever reach such a server, and it may neither archive WAL nor run
 * a background worker, which could write.
 */
#include "postgres/private_server.h"

#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/texts.h"
#include "host/postgres_value.h"
#include "lib/child.h"
#include "lib/clock.h"
#include "lib/fail.h"
#include "lib/file.h"
#include "lib/path.h"
#include "lib/reason.h"
#include "postgres/postgres_log_file.h"
#include "postgres/postgres_obstacles.h"
#include "postgres/postgres_restored.h"
#include "postgres/postgres_session.h"
#include "postgres/postgres_tls.h"

#define POLL_US	   5000
#define ASK_MS	   20000
#define OUTPUT_MAX 16384
#define FOUND	   ": found = \""

/* ---- settings ---- */

static const char *const dropped[] = { "data_directory", "config_file",
	"external_pid_file", "stats_temp_directory", "unix_socket_*",
	"bonjour*", "primary_*", "recovery_*", "restore_command",
	"promote_trigger_file", "archive_cleanup_command",
	"synchronized_standby_slots", "sync_replication_slots" };

static const char *const forced[][2] = {
	{ "listen_addresses", "" },
	{ "archive_command", "" },
	{ "synchronous_standby_names", "" },
	{ "max_worker_processes", "0" },
	{ "max_logical_replication_workers", "0" },
	{ "autovacuum", "off" },
	/* The huge pages are reserved for the node's own server. */
	{ "huge_pages", "off" },
	/* The log has to show why the server exits. */
	{ "logging_collector", "off" },
	{ "log_destination", "stderr" },
	{ "log_min_messages", "warning" },
	{ "log_error_verbosity", "default" },
	{ "lc_messages", "C" },
};

void
private_server_set(json_t *settings, const char *name, const char *value)
{
	json_object_set_new(settings, name, json_string_nocheck(value));
}

json_t *
private_server_settings(unsigned major)
{
	json_t *settings = json_object();

	for (size_t i = 0; i < COUNT_OF(forced); i++)
		private_server_set(settings, forced[i][0], forced[i][1]);
	if (major >= 15)
		private_server_set(settings, "archive_library", "");
	return settings;
}

void
private_server_drop_settings(json_t *settings, const char *also)
{
	const char *name;
	json_t *value;
	void *next;

	for (size_t i = 0; i <= COUNT_OF(dropped); i++)
		json_object_foreach_safe(settings, next, name, value)
			if (fnmatch(i > 0 ? dropped[i - 1] : also, name,
				FNM_EXTMATCH) == 0)
				json_object_del(settings, name);
}

void
private_server_locate_tls(json_t *settings, const struct postgres *node,
    json_t *values)
{
	static const char *const files[][2] = {
		{ "ssl_cert_file", "server.crt" },
		{ "ssl_key_file", "server.key" },
		{ "ssl_ca_file", "" },
		{ "ssl_crl_file", "" },
		{ "ssl_crl_dir", "" },
		{ "ssl_dh_params_file", "" },
	};
	char value[CONF_PATH_MAX];
	size_t i = 0;

	/* If only owned.conf turns ssl on, it has the first two paths too. */
	postgres_next_value(node, values, "ssl", "off", value, sizeof(value));
	if (postgres_boolean(value) != 1 && postgres_tls_is_issued(node))
		i = 2;
	for (; i < COUNT_OF(files); i++) {
		postgres_next_value(node, values, files[i][0], files[i][1],
		    value, sizeof(value));
		if (value[0] != '\0' && value[0] != '/')
			private_server_set(settings, files[i][0],
			    PATH_JOIN(node->data_dir, value));
	}
}

void
private_server_add_options(struct arguments *args, json_t *settings)
{
	const char *name;
	json_t *value;

	json_object_foreach(settings, name, value)
		arguments_format(args, "--%s=%s", name,
		    json_string_value(value));
}

/* ---- a server ---- */

bool
private_server_is_ready(const struct postgres *pg, pid_t pid)
{
	char text[OUTPUT_MAX], errmsg[ERRMSG_MAX];

	return file_read_text(PATH_JOIN(pg->data_dir, "postmaster.pid"), text,
		   sizeof(text), errmsg) == 0 &&
	    strtol(text, NULL, 10) == pid && strstr(text, "\nready ") != NULL;
}

/*
 * postgres_fdw and dblink would send the caller's PGOPTIONS to other servers.  With
 * an undefined service they cannot connect at all.  Unlike a change to the catalogs,
 * that leaves no trace in a copy that is accepted.
 */
static int
prepare(const void *arg)
{
	const struct private_server *server = arg;
	const struct child_process *given = &server->process;

	(void)unsetenv("PGOPTIONS");
	if (server->service_dir != NULL &&
	    (setenv("PGSERVICEFILE",
		 PATH_JOIN(server->service_dir, RESTORED_SERVICE_FILE),
		 1) != 0 ||
		setenv("PGSERVICE", RESTORED_SERVICE, 1) != 0))
		return -1;
	return given->prepare != NULL ? given->prepare(given->arg) : 0;
}

static pid_t
launch(struct private_server *server, char *errmsg)
{
	struct child_process process = server->process;
	struct arguments args = { 0 };

	ARGUMENTS_ADD(&args, PATH_JOIN(server->pg->bin_dir, "postgres"), "-D",
	    server->pg->data_dir);
	if (server->binary_upgrade)
		ARGUMENTS_ADD(&args, "-b");
	arguments_format(&args, "--config_file=%s", server->config_file);
	private_server_add_options(&args, server->overrides);
	process.argv = args.argv;
	process.prepare = prepare;
	process.arg = server;
	process.has_own_session = !process.dies_with_caller;
	return child_spawn_logged(process, server->log, errmsg);
}

/* postmaster.opts has the last command line, and no copy includes it. */
bool
private_server_others_ran(const struct postgres *pg, const char *own_path)
{
	char errmsg[ERRMSG_MAX], *text = NULL;
	const int result = file_load(PATH_JOIN(pg->data_dir, "postmaster.opts"),
	    &text, errmsg);
	const bool others = result == 0 ? strstr(text, own_path) == NULL :
					  result != FILE_MISSING;

	free(text);
	return others;
}

int
private_server_start(struct private_server server, char *errmsg)
{
	const int64_t begun_ms = clock_now_ms();
	const pid_t pid = launch(&server, errmsg);

	while (pid > 0 && !private_server_is_ready(server.pg, pid)) {
		if (waitpid(pid, NULL, WNOHANG) != 0) {
			child_log_reason(server.log, 0, errmsg);
			return 1;
		}
		if (server.timeout_ms != 0 &&
		    clock_now_ms() - begun_ms > server.timeout_ms)
			return fail(errmsg,
			    "PostgreSQL %u did not finish its recovery; see "
			    "\"%s\"",
			    server.pg->major, server.log);
		if (server.waiting != NULL)
			server.waiting(server.arg);
		(void)usleep(POLL_US);
	}
	return pid > 0 ? 0 : -1;
}

/* ---- postgres as a short program ---- */

/* Splits options as the server does, in place.  Returns the end of argv. */
static const char **
split_options(char *options, const char **argv)
{
	char *to = options;

	*argv++ = to;
	for (const char *from = options; *from != '\0'; from++)
		if (*from == ' ') {
			*to++ = '\0';
			*argv++ = to;
		} else {
			from += *from == '\\';
			*to++ = *from;
		}
	*to = '\0';
	return argv;
}

int
postgres_single_user(const struct postgres *pg, const char *database,
    const char *sql, uint32_t timeout_ms, char found[64], char *errmsg)
{
	char options[POSTGRES_SESSION_OPTIONS_MAX];
	char output[OUTPUT_MAX], errors[OUTPUT_MAX];
	const char *argv[ARGUMENTS_MAX] = { PATH_JOIN(pg->bin_dir, "postgres"),
		"--single", "-D", pg->data_dir,
		PATH_FORMAT("--config_file=%s", pg->config_file),
		"--synchronous_standby_names=", "--log_destination=stderr" };
	const char **last, *at, *end;
	int status = 1;

	postgres_clear_obstacles(pg);
	postgres_session_options(pg->major, SESSION_PROGRAM, options);
	last = split_options(options, argv + 7);
	*last++ = "--log_min_messages=warning";
	*last++ = "--";
	*last = database != NULL ? database : "template1";
	for (int tries = database != NULL ? 1 : 2; tries > 0; tries--) {
		status = child_run_with_stderr(argv, NULL, sql, timeout_ms,
		    output, sizeof(output), errors, sizeof(errors), errmsg);
		if (strstr(errmsg, "database \"template1\"") == NULL)
			break;
		*last = "template0";
	}
	at = strstr(output, FOUND);
	end = at != NULL ? strstr(at += strlen(FOUND), "\"\t(typeid") : NULL;
	snprintf(found, 64, "%.*s", end != NULL ? (int)(end - at) : 0,
	    end != NULL ? at : "");
	if (status != 0)
		return -1;
	reason_find(errors, errmsg, ERRMSG_MAX);
	return 0;
}

unsigned
postgres_program_version(const char *bin_dir, char version[32], char *errmsg)
{
	const char *const argv[] = { PATH_JOIN(bin_dir, "postgres"),
		"--version", NULL };
	char output[256];

	version[0] = '\0';
	if (child_run(argv, (const char *const *)environ, NULL, ASK_MS, output,
		sizeof(output), errmsg) != 0)
		return 0;
	if (sscanf(output, "%*s (PostgreSQL) %31s", version) != 1 ||
	    version[0] < '1' || version[0] > '9')
		fail(errmsg,
		    "unexpected output from \"%s --version\": \"%.*s\"",
		    argv[0], (int)strcspn(output, "\n"), output);
	return (unsigned)strtoul(version, NULL, 10);
}
