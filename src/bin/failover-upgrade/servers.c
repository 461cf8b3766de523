/*
 * servers.c - configures, starts and stops the private servers of an upgrade.
 */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "lib/file.h"
#include "lib/json_text.h"
#include "postgres/hba_rules.h"
#include "upgrade_run.h"

#define STOP_MS 600000
/* A kept standby has nothing to replay, but would wait for missing WAL for ever. */
#define KEPT_START_MS 20000

/*
 * They get these besides private_server_settings().  All are also given on the
 * command line, because postgresql.auto.conf overrides a configuration file.
 */
static const char *const forced[][2] = {
	{ "max_slot_wal_keep_size", "-1" },
	{ "jit", "off" },
	/* A small server starts faster, and fits beside the node's own. */
	{ "shared_buffers", "128MB" },
	{ "external_pid_file", "" },
	{ "log_line_prefix", "%e:%d:" },
	{ "log_statement", "none" },
	{ "log_min_error_statement", "error" },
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
	return path_format(path, "%s/%u.%s", pair->socket_dir, pg->major,
	    suffix);
}

const char *
server_log(const struct cluster_pair *pair, const struct postgres *pg,
    char *path)
{
	return path_format(path, "%s/postgresql-%u.log", pair->dir, pg->major);
}

static bool
is_isolated(enum server_use use)
{
	return use == SERVER_ISOLATED || use == SERVER_LINKED;
}

/* The standbys' server gets only the rules for the replication role. */
static int
write_rules(struct upgrade_run *run, enum server_use use, const char *path)
{
	struct hba_rules rules = { 0 };
	struct text_buffer out = { 0 };
	char *text = NULL;
	const bool failed = !is_isolated(use) &&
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

static json_t *
forced_settings(const struct cluster_pair *pair, const struct postgres *pg,
    enum server_use use)
{
	json_t *settings = private_server_settings(pg->major);
	char path[PATH_BUFFER_SIZE];

	for (size_t i = 0; i < sizeof(forced) / sizeof(forced[0]); i++)
		private_server_set(settings, forced[i][0], forced[i][1]);
	if (use == SERVER_FOR_STANDBYS)
		json_object_del(settings, "listen_addresses");
	private_server_set(settings, "hba_file",
	    file_of(pair, pg, "hba", path));
	if (use != SERVER_USERS_FILES)
		private_server_set(settings, "ident_file", "/dev/null");
	/* A standby needs as many as its primary had, and none of them can write. */
	if (use == SERVER_KEPT)
		json_object_del(settings, "max_worker_processes");
	if (is_isolated(use))
		private_server_set(settings, "ssl", "off");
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

	private_server_drop_settings(settings, "default_transaction_*");
	private_server_locate_tls(settings, &run->pg, settings);
	if (json_object_get(settings, "ident_file") == NULL)
		private_server_set(settings, "ident_file", run->pg.ident_file);
	return settings;
}

static void
set_socket(json_t *settings, const struct cluster_pair *pair,
    enum server_use use)
{
	private_server_set(settings, "unix_socket_directories",
	    PATH_FORMAT("\"%s\"", pair->socket_dir));
	if (use != SERVER_FOR_STANDBYS)
		private_server_set(settings, "port", REHEARSAL_PORT);
}

int
server_configure(struct upgrade_run *run, const struct cluster_pair *pair,
    const struct postgres *pg, enum server_use use, char *options)
{
	json_t *settings = inherited_settings(run, pg);
	json_t *own = forced_settings(pair, pg, use);
	char path[PATH_BUFFER_SIZE];
	int result;

	json_object_update(settings, own);
	set_socket(settings, pair, use);
	/*
	 * The node's own cluster keeps its archive_mode, so that no WAL is
	 * removed before the agent has archived it.
	 */
	if (strcmp(pg->data_dir, run->pg.data_dir) != 0)
		private_server_set(settings, "archive_mode", "off");
	result = write_rules(run, use, json_text(own, "hba_file"));
	private_server_set(own, "config_file", file_of(pair, pg, "conf", path));
	if (result == 0)
		result = settings_write(run, settings, path);
	if (result == 0 && options != NULL)
		result = format_options(run, own, options);
	json_decref(settings);
	json_decref(own);
	return result;
}

/* ---- starting and stopping ---- */

int
server_start(struct upgrade_run *run, const struct cluster_pair *pair,
    const struct postgres *pg, enum server_use use)
{
	char file[PATH_BUFFER_SIZE], log[PATH_BUFFER_SIZE], reason[ERRMSG_MAX];
	struct private_server server = { .pg = pg,
		.config_file = file_of(pair, pg, "conf", file),
		.service_dir = pair->dir,
		.binary_upgrade = use == SERVER_LINKED,
		.log = server_log(pair, pg, log) };
	int result;

	if (use == SERVER_KEPT) {
		server.process.kept_fd = run->lock_fd;
		server.process.dies_with_caller = true;
		server.timeout_ms = KEPT_START_MS;
	}
	if (server_configure(run, pair, pg, use, NULL) != 0)
		return -1;
	server.overrides = forced_settings(pair, pg, use);
	set_socket(server.overrides, pair, use);
	result = private_server_start(server, reason);
	json_decref(server.overrides);
	if (result > 0)
		return fail(run->errmsg, "PostgreSQL %u did not start: %s",
		    pg->major, reason);
	return result == 0 ? 0 : fail(run->errmsg, "%s", reason);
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
		(void)child_wait(pid);
	return 0;
}
