/*
 * bootstrap_backup.c - the data directory of a new cluster, out of a backup.
 *
 * Recovery is a single-user run: nobody can connect before the cluster is
 * founded, and it ends with a clean shutdown.  Nothing tells whether the
 * original is lost, so the result is always isolated like a copy.
 */
#include "membership/bootstrap_backup.h"

#include <stdlib.h>
#include <string.h>

#include "execute/backup.h"
#include "host/postgres_setting.h"
#include "lib/child.h"
#include "lib/directory.h"
#include "lib/fail.h"
#include "lib/harmless.h"
#include "lib/log.h"
#include "postgres/postgres_agent_access.h"
#include "postgres/postgres_alone.h"
#include "postgres/postgres_isolate.h"
#include "postgres/private_server.h"

#define UNTIL_END	"end"
#define UNTIL_BACKUP	"immediate"
#define STOP_MS		600000

int
found_backup_check(const char *until, const struct settings *settings,
    char *errmsg)
{
	const char *p;

	if (settings->clone_command[0] == '\0')
		return fail(errmsg, "--from-backup requires the setting "
		    "clone_command, which fetches the backup");
	if (settings->restore_command[0] == '\0')
		return fail(errmsg, "--from-backup requires the setting "
		    "restore_command, which fetches the WAL of the backup");
	for (p = until; *p != '\0'; p++)
		if ((unsigned char)*p < ' ')
			break;
	if (*p != '\0' || until[0] == '\0' || strlen(until) > RECOVER_MAX)
		return fail(errmsg, "--from-backup must be \"end\", "
		    "\"immediate\" or a time such as \"2026-01-31 "
		    "12:00:00+00\"");
	return 0;
}

static int
fetch(const struct postgres *pg, const struct conf *conf,
    const struct settings *settings, char *errmsg)
{
	struct backup_order order = { .purpose = "found" };
	struct backup_child child;
	char error[ERRMSG_MAX];
	int result;

	if (directory_make(conf->data_dir, 0700, errmsg) != 0)
		return -1;
	order.cluster = conf->cluster;
	order.node = conf->node;
	order.data_dir = conf->data_dir;
	order.major = pg->major;
	if (backup_child(settings->clone_command, &order, &child, errmsg) != 0)
		return -1;
	log_info("init", "fetching the backup with %s",
	    child.words.argv[0]);
	result = child_run(child.words.argv, child.env.argv, child.request,
	    (uint32_t)settings->clone_command_timeout_ms, NULL, 0, error);
	free(child.request);
	if (result == 0)
		return 0;
	harmless_output(error, settings->clone_command);
	return fail(errmsg, "clone_command: %s", error);
}

/* recovery.signal, and nothing of what the backup tool wrote. */
static int
prepare(const struct postgres *pg, char *errmsg)
{
	char changes[2048];

	if (postgres_take_over(pg, false, changes, sizeof(changes), errmsg) !=
		0 ||
	    postgres_set_standby(pg, false, errmsg) != 0)
		return -1;
	return file_replace(PATH_JOIN(pg->data_dir, "recovery.signal"), "",
	    0600, errmsg);
}

/* An include of ours stands there already: so has the file to. */
static int
write_owned(const struct postgres *pg, const struct conf *conf,
    const struct settings *settings, const char *until, char *errmsg)
{
	struct postgres_owned owned = { 0 };
	struct text_buffer out = { 0 };
	char *text;

	owned.self_name = conf->node;
	owned.restore_command = settings->restore_command;
	owned.archive_command = "";
	text = postgres_owned_text(pg, &owned, errmsg);
	if (text == NULL)
		return -1;
	text_add(&out, "%s", text);
	free(text);
	if (strcmp(until, UNTIL_END) != 0)
		postgres_put_setting(&out, strcmp(until, UNTIL_BACKUP) == 0 ?
		    "recovery_target" : "recovery_target_time", until);
	postgres_put_setting(&out, "recovery_target_action", "promote");
	return text_finish_file(&out, pg->owned_file, FILE_SYNC_ALL, errmsg);
}

static int
recover(const struct postgres *pg, const struct settings *settings,
    char *errmsg)
{
	char found[64], error[ERRMSG_MAX];

	if (postgres_single_user(pg, NULL, NULL,
	    (uint32_t)settings->clone_command_timeout_ms, found, error) == 0)
		return 0;
	return fail(errmsg, "recovery from the backup failed: %s", error);
}

static int
start_private(const struct postgres *pg, char *errmsg)
{
	const char *rules = PATH_JOIN(pg->run_dir, "restored.hba");
	const struct private_server server = { .pg = pg,
		.config_file = pg->config_file,
		.log = PATH_JOIN(pg->run_dir, "restored.log"),
		.overrides = private_server_settings(pg->major),
		.process.dies_with_caller = true };
	json_t *own = server.overrides;
	int result = file_write_text(rules, "local all all trust\n", errmsg);

	private_server_set(own, "hba_file", rules);
	private_server_set(own, "ssl", "off");
	private_server_set(own, "unix_socket_directories",
	    PATH_FORMAT("\"%s\"", pg->run_dir));
	private_server_set(own, "unix_socket_permissions", "0700");
	if (result == 0)
		result = private_server_start(server, errmsg);
	json_decref(own);
	return result;
}

static int
isolate(const struct postgres *pg, json_t *notes, char *errmsg)
{
	struct sql_target target = { .host = pg->run_dir, .port = pg->port,
		.user = AGENT_ROLE, .kind = SESSION_MAINTENANCE,
		.major = pg->major };
	char unused[ERRMSG_MAX];
	PGconn *conn;
	pid_t pid = 0;
	bool done;

	if (postgres_make_agent_role(pg, true, errmsg) != 0 ||
	    start_private(pg, errmsg) != 0)
		return -1;
	(void)postgres_is_running(pg, &pid);
	conn = sql_connect(&target, errmsg);
	done = isolate_subscriptions(conn, false, notes, errmsg) == 0 &&
	    isolate_databases(conn, notes, errmsg) == 0;
	PQfinish(conn);
	if (postgres_stop_alone(pg, STOP_MS, done ? errmsg : unused) != 0)
		return -1;
	if (pid > 0)
		(void)child_wait(pid);
	return done ? isolate_workers(pg, notes, errmsg) : -1;
}

int
found_backup(struct postgres *pg, const struct conf *conf,
    const struct settings *settings, const char *until, json_t *notes,
    char *errmsg)
{
	struct postgres_control control;

	if (fetch(pg, conf, settings, errmsg) != 0 ||
	    postgres_locate(pg, conf, errmsg) != 0 ||
	    postgres_read_control(pg, &control, errmsg) != 0)
		return -1;
	if (!control.exists)
		return fail(errmsg, "clone_command did not create a data "
		    "directory in \"%.300s\"", conf->data_dir);
	if (prepare(pg, errmsg) != 0 || write_owned(pg, conf, settings, until,
	    errmsg) != 0 || isolate_archive(pg,
	    settings->archive_command[0] != '\0', notes, errmsg) != 0 ||
	    recover(pg, settings, errmsg) != 0)
		return -1;
	return isolate(pg, notes, errmsg);
}
