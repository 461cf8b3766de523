/*
 * work_child.c - starts child processes on a real host.
 *
 * They copy, verify, rewind or upgrade a data directory, or archive one of its
 * WAL files.
 */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/archive_command.h"
#include "host/layout.h"
#include "lib/path.h"
#include "upgrade/upgrade_request.h"
#include "work_internal.h"

static int
fill_copy(const struct spawn *spawn, struct postgres_child *child, char *errmsg)
{
	struct postgres_copy copy = *spawn->copy;
	const char *places = MARKER_PATH(spawn->pg->state_dir,
	    MARKER_TABLESPACES);
	const char *rule = MARKER_PATH(spawn->pg->state_dir, MARKER_DATA_RULE);

	copy.places = access(places, F_OK) == 0 ? places : "";
	copy.data_rule = spawn->staged ? rule : NULL;
	if (spawn->kind == SPAWN_REWIND)
		return postgres_rewind_child(spawn->pg, spawn->copy_program,
		    &copy, child, errmsg);
	if (spawn->kind == SPAWN_DELTA)
		return postgres_delta_child(spawn->pg, spawn->copy_program,
		    &copy, spawn->like, child, errmsg);
	return postgres_basebackup_child(spawn->pg, spawn->copy_program, &copy,
	    child, errmsg);
}

/*
 * A node with an empty data directory has found the newest programs on its host,
 * which may be unable to read a backup of the cluster's version.  The child may
 * point into pg.
 */
static int
fill_child(struct spawn spawn, struct postgres *pg,
    struct postgres_child *child, char *errmsg)
{
	char bin_dir[CONF_PATH_MAX];

	*pg = *spawn.pg;
	spawn.pg = pg;
	if (spawn.major != 0 && layout_find_programs("", spawn.major, bin_dir))
		memcpy(pg->bin_dir, bin_dir, sizeof(pg->bin_dir));
	if (spawn.kind != SPAWN_VERIFY)
		return fill_copy(&spawn, child, errmsg);
	postgres_verify_child(pg, spawn.every_byte, child);
	return 0;
}

static struct child *
start_backup(uv_loop_t *loop, const struct spawn *spawn, struct child_spec spec,
    char *errmsg)
{
	struct backup_child backup;
	struct child *child;

	if (backup_child(spawn->command, spawn->order, &backup, errmsg) != 0)
		return NULL;
	spec.argv = backup.words.argv;
	spec.env = backup.env.argv;
	spec.stdin_text = backup.request;
	spec.users_command = spawn->command;
	child = child_start(loop, &spec, errmsg);
	free(backup.request);
	return child;
}

/* failover-backup exits when its stdin is closed, so it ends with the agent. */
static struct child *
start_restore(uv_loop_t *loop, const struct spawn *spawn,
    struct child_spec spec, char *errmsg)
{
	const char *const argv[] = { spawn->backup_program,
		PATH_JOIN(spawn->pg->run_dir, REPOSITORY_DIRECTORY), "standby",
		PATH_FORMAT("%u", spawn->timeline), NULL };

	spec.argv = argv;
	spec.env = (const char *const *)environ;
	spec.interactive = true;
	return child_start(loop, &spec, errmsg);
}

/* Runs archive_command with the environment that PostgreSQL would give it. */
static struct child *
start_push(uv_loop_t *loop, const struct spawn *spawn, struct child_spec spec,
    char *errmsg)
{
	const char *directory = spawn->wal_is_aside ?
	    PATH_JOIN(spawn->pg->state_dir, UNARCHIVED_DIRECTORY) :
	    "pg_wal";
	char command[4096];
	const char *const argv[] = { spawn->archive_program, "-o",
		spawn->pg->data_dir, PATH_JOIN(directory, spawn->wal_name),
		spawn->wal_name, command, NULL };

	(void)archive_with_run_dir(spawn->command, spawn->pg->run_dir, command,
	    sizeof(command));
	spec.argv = argv;
	spec.env = (const char *const *)environ;
	return child_start(loop, &spec, errmsg);
}

struct child *
work_spawn(uv_loop_t *loop, const struct spawn *spawn, char *errmsg)
{
	struct child_spec spec = { .timeout_ms = spawn->timeout_ms,
		.line = spawn->line,
		.done = spawn->done,
		.arg = spawn->arg };
	struct postgres_child program = { 0 };
	struct postgres pg;

	if (spawn->kind == SPAWN_BACKUP)
		return start_backup(loop, spawn, spec, errmsg);
	if (spawn->kind == SPAWN_RESTORE)
		return start_restore(loop, spawn, spec, errmsg);
	if (spawn->kind == SPAWN_UPGRADE)
		return upgrade_request_start(loop, spawn->upgrade_program,
		    spawn->upgrade, spawn->conf, spec, errmsg);
	if (spawn->kind == SPAWN_PUSH)
		return start_push(loop, spawn, spec, errmsg);
	if (fill_child(*spawn, &pg, &program, errmsg) != 0)
		return NULL;
	spec.argv = program.args.argv;
	spec.env = program.env.argv;
	/* A copy may print a progress line every second for days. */
	spec.output_max = SIZE_MAX;
	return child_start(loop, &spec, errmsg);
}
