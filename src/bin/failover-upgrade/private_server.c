/*
 * private_server.c - configures, starts and stops the servers of an upgrade.
 *
 * These servers run without a guard.  So no client may ever reach one of them,
 * and none may archive WAL or run a background worker, which could write.
 */
#include <fnmatch.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "lib/clock.h"
#include "lib/file.h"
#include "lib/json_text.h"
#include "postgres/hba_rules.h"
#include "upgrade_run.h"

#define POLL_US 5000
#define STOP_MS 600000
/* A kept standby has nothing to replay, but would wait for missing WAL for ever. */
#define KEPT_START_MS 20000

/* The node's settings that these servers do not get. */
static const char *const dropped[] = { "primary_*", "recovery_*",
	"restore_command", "promote_trigger_file", "archive_cleanup_command",
	"unix_socket_*", "bonjour*", "stats_temp_directory",
	"synchronized_standby_slots", "sync_replication_slots",
	"default_transaction_*" };

/*
 * The settings that they get instead of the node's.  These are also given on the
 * command line, because postgresql.auto.conf overrides a configuration file.
 */
static const struct {
	unsigned since;
	const char *name, *value;
} forced[] = {
	{ 13, "archive_command", "" },
	{ 15, "archive_library", "" },
	{ 13, "max_worker_processes", "0" },
	{ 13, "autovacuum", "off" },
	{ 13, "synchronous_standby_names", "" },
	{ 13, "max_slot_wal_keep_size", "-1" },
	{ 13, "jit", "off" },
	/* A small server starts faster, and fits beside the node's own. */
	{ 13, "shared_buffers", "128MB" },
	{ 13, "huge_pages", "off" },
	{ 13, "external_pid_file", "" },
	{ 13, "logging_collector", "off" },
	{ 13, "log_destination", "stderr" },
	{ 13, "log_line_prefix", "%e:%d:" },
	{ 13, "log_statement", "none" },
	{ 13, "log_min_messages", "warning" },
	{ 13, "log_min_error_statement", "error" },
	{ 13, "log_error_verbosity", "default" },
	{ 13, "lc_messages", "C" },
};

int
cluster_pair_init(struct upgrade_run *run, struct cluster_pair *pair,
    const char *dir, const char *old_dir, const char *socket_name)
{
	memset(pair, 0, sizeof(*pair));
	pair->old = pair->new = run->pg;
	snprintf(pair->dir, sizeof(pair->dir), "%s", dir);
	snprintf(pair->old.data_dir, sizeof(pair->old.data_dir), "%s", old_dir);
	pair->new.major = run->marker.to.major;
	memcpy(pair->new.bin_dir, run->marker.to.bin_dir,
	    sizeof(pair->new.bin_dir));
	if (path_store(pair->new.data_dir, dir, "data", run->errmsg) != 0 ||
	    path_store(pair->socket_dir, run->pg.run_dir, socket_name,
		run->errmsg) != 0 ||
	    path_make(run, pair->socket_dir) != 0)
		return -1;
	/* The servers trust whoever can reach their socket. */
	return chmod(pair->socket_dir, 0700) == 0 ?
	    0 :
	    file_fail(run->errmsg, "protect directory", pair->socket_dir);
}

/* ---- configuration ---- */

static const char *
file_of(const struct cluster_pair *pair, const struct postgres *pg,
    const char *suffix, char *path)
{
	snprintf(path, LONG_PATH_MAX, "%s/%u.%s", pair->socket_dir, pg->major,
	    suffix);
	return path;
}

const char *
server_log(const struct cluster_pair *pair, const struct postgres *pg,
    char *path)
{
	snprintf(path, LONG_PATH_MAX, "%s/postgresql-%u.log", pair->dir,
	    pg->major);
	return path;
}

/* The standbys' server gets only the rules for the replication role. */
static int
write_rules(struct upgrade_run *run, enum server_use use, const char *path)
{
	struct hba_rules rules = { 0 };
	struct text_buffer out = { 0 };
	char *text = NULL;
	const bool failed = use != SERVER_ISOLATED &&
	    (file_load(run->pg.hba_file, &text, run->errmsg) != 0 ||
		hba_rules_parse(&rules, text, false, run->errmsg) != 0);

	free(text);
	if (failed)
		return -1;
	text_add(&out, "local all all trust\n");
	for (size_t i = 0; i < rules.count; i++)
		if (use != SERVER_FOR_STANDBYS ||
		    strcmp(rules.rules[i].users, REPLICATION_ROLE) == 0)
			text_add(&out, "%s\n", rules.rules[i].text);
	hba_rules_free(&rules);
	return text_finish_file(&out, path, FILE_SYNC_NONE, run->errmsg);
}

static void
set(json_t *settings, const char *name, const char *value)
{
	json_object_set_new(settings, name, json_string_nocheck(value));
}

/* A relative path of a certificate refers to the node's data directory. */
static void
locate_certificates(const struct postgres *node, json_t *settings)
{
	static const char *const files[][2] = { { "ssl_cert_file",
						    "server.crt" },
		{ "ssl_key_file", "server.key" }, { "ssl_ca_file", "" },
		{ "ssl_crl_file", "" }, { "ssl_crl_dir", "" },
		{ "ssl_dh_params_file", "" } };

	for (size_t i = 0; i < sizeof(files) / sizeof(files[0]); i++) {
		const char *value = json_object_get(settings, files[i][0]) ?
		    json_text(settings, files[i][0]) :
		    files[i][1];

		if (value[0] != '\0' && value[0] != '/')
			set(settings, files[i][0],
			    PATH_JOIN(node->data_dir, value));
	}
}

static json_t *
forced_settings(const struct cluster_pair *pair, const struct postgres *pg,
    enum server_use use)
{
	json_t *settings = json_object();
	char path[LONG_PATH_MAX];

	for (size_t i = 0; i < sizeof(forced) / sizeof(forced[0]); i++)
		if (pg->major >= forced[i].since)
			set(settings, forced[i].name, forced[i].value);
	set(settings, "hba_file", file_of(pair, pg, "hba", path));
	if (use != SERVER_USERS_FILES)
		set(settings, "ident_file", "/dev/null");
	/* A standby needs as many as its primary had, and none of them can write. */
	if (use == SERVER_KEPT)
		json_object_del(settings, "max_worker_processes");
	if (use == SERVER_ISOLATED)
		set(settings, "ssl", "off");
	return settings;
}

/* pg_upgrade passes the options through a shell, and pg_ctl does so again. */
static int
format_options(struct upgrade_run *run, json_t *settings, char *options)
{
	const char *name;
	size_t len = 0;
	json_t *value;

	json_object_foreach(settings, name, value) {
		if (strpbrk(json_string_value(value), "'\"$`\\") != NULL)
			return fail(run->errmsg,
			    "pg_upgrade cannot use the path \"%s\", because it "
			    "contains a quote, a backslash or a dollar sign",
			    json_string_value(value));
		len += (size_t)snprintf(options + len, SERVER_OPTIONS_MAX - len,
		    " -c %s='%s'", name, json_string_value(value));
		if (len >= SERVER_OPTIONS_MAX)
			return fail(run->errmsg, "run_dir is too long");
	}
	return 0;
}

static json_t *
inherited_settings(struct upgrade_run *run, const struct postgres *pg)
{
	json_t *settings = pg->major == run->pg.major ?
	    settings_collect(&run->pg) :
	    json_copy(run->settings);
	const char *name;
	json_t *value;
	void *next;

	json_object_foreach_safe(settings, next, name, value)
		for (size_t i = 0; i < sizeof(dropped) / sizeof(dropped[0]);
		     i++)
			if (fnmatch(dropped[i], name, 0) == 0) {
				json_object_del(settings, name);
				break;
			}
	locate_certificates(&run->pg, settings);
	if (json_object_get(settings, "ident_file") == NULL)
		set(settings, "ident_file", run->pg.ident_file);
	return settings;
}

int
server_configure(struct upgrade_run *run, const struct cluster_pair *pair,
    const struct postgres *pg, enum server_use use, char *options)
{
	json_t *settings = inherited_settings(run, pg);
	json_t *own = forced_settings(pair, pg, use);
	char path[LONG_PATH_MAX];
	int result;

	json_object_update(settings, own);
	snprintf(path, sizeof(path), "\"%s\"", pair->socket_dir);
	set(settings, "unix_socket_directories", path);
	if (use != SERVER_FOR_STANDBYS) {
		set(settings, "listen_addresses", "");
		set(settings, "port", REHEARSAL_PORT);
	}
	/*
	 * The node's own cluster keeps its archive_mode, so that no WAL is
	 * removed before the agent has archived it.
	 */
	if (strcmp(pg->data_dir, run->pg.data_dir) != 0)
		set(settings, "archive_mode", "off");
	result = write_rules(run, use, json_text(own, "hba_file"));
	set(own, "config_file", file_of(pair, pg, "conf", path));
	if (result == 0)
		result = settings_write(run, settings, path);
	if (result == 0 && options != NULL)
		result = format_options(run, own, options);
	json_decref(settings);
	json_decref(own);
	return result;
}

/* ---- starting and stopping ---- */

static bool
is_ready(const struct postgres *pg, pid_t pid)
{
	char text[4 * LONG_PATH_MAX], errmsg[ERRMSG_MAX];

	return file_read_text(PATH_JOIN(pg->data_dir, "postmaster.pid"), text,
		   sizeof(text), errmsg) == 0 &&
	    strtol(text, NULL, 10) == pid && strstr(text, "\nready ") != NULL;
}

/*
 * Fails with the server's first fatal error.  An error in a file of rules is
 * only logged, and the fatal error that follows does not repeat the reason.
 */
static int
explain_exit(struct upgrade_run *run, const struct postgres *pg,
    const char *log)
{
	char *text = programs_read_log(log), *rest = text;
	const char *line, *reason = "its log does not say why", *logged = "";
	const char *at;

	while ((line = strsep(&rest, "\n")) != NULL) {
		if (strncmp(line, "F0000:", 6) == 0 && logged[0] == '\0' &&
		    (at = strstr(line, "LOG:  ")) != NULL)
			logged = at + strlen("LOG:  ");
		if ((at = strstr(line, "FATAL:  ")) != NULL ||
		    (at = strstr(line, "PANIC:  ")) != NULL) {
			reason = logged[0] != '\0' ? logged :
						     at + strlen("FATAL:  ");
			break;
		}
	}
	fail(run->errmsg, "PostgreSQL %u did not start: %s", pg->major, reason);
	free(text);
	return -1;
}

int
server_start(struct upgrade_run *run, const struct cluster_pair *pair,
    const struct postgres *pg, enum server_use use)
{
	char file[LONG_PATH_MAX], option[LONG_PATH_MAX + 16];
	char log[LONG_PATH_MAX];
	const char *const argv[] = { "postgres", "-D", pg->data_dir, option,
		NULL };
	const int64_t begun_ms = clock_now_ms();
	pid_t pid;

	snprintf(option, sizeof(option), "--config_file=%s",
	    file_of(pair, pg, "conf", file));
	if (server_configure(run, pair, pg, use, NULL) != 0)
		return -1;
	pid = programs_launch(run, pg->bin_dir, argv, server_log(pair, pg, log),
	    use != SERVER_KEPT);
	while (pid > 0 && !is_ready(pg, pid)) {
		if (waitpid(pid, NULL, WNOHANG) != 0)
			return explain_exit(run, pg, log);
		if (use == SERVER_KEPT &&
		    clock_now_ms() - begun_ms > KEPT_START_MS)
			return fail(run->errmsg,
			    "PostgreSQL %u did not finish its recovery; see "
			    "\"%s\"",
			    pg->major, log);
		(void)usleep(POLL_US);
	}
	return pid > 0 ? 0 : -1;
}

int
server_stop(struct upgrade_run *run, const struct postgres *pg, bool at_once)
{
	pid_t pid = 0;

	if (postgres_is_running(pg, &pid) && pid > 1 && at_once)
		(void)kill(pid, SIGQUIT);
	if (postgres_stop_alone(pg, STOP_MS, run->errmsg) != 0)
		return -1;
	/* The server may be a child of this process. */
	if (pid > 1)
		(void)waitpid(pid, NULL, 0);
	return 0;
}
