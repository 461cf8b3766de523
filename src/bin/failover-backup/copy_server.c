/*
 * copy_server.c - starts, recovers and stops the PostgreSQL server of a
 * restored copy.
 *
 * That server must never create a link to a tablespace of another database.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "copy.h"
#include "lib/clock.h"
#include "lib/file.h"
#include "postgres/wal_reader.h"

#define STOP_MS		3600000
#define AUTO_CONF_ASIDE COPY_AUTO_CONF ".restored"

int
copy_start(struct restored_copy *copy)
{
	const struct postgres *pg = &copy->place.pg;
	const struct private_server server = { .pg = pg,
		.config_file = PATH_JOIN(copy->place.dir, "postgresql.conf"),
		.log = PATH_FORMAT("%s/" COPY_LOG, copy->place.dir),
		.service_dir = copy->is_test ? copy->run->conf.state_dir :
					       copy->place.dir,
		.process.prepare = copy->covered != NULL ?
		    copy_cover_tablespaces :
		    NULL,
		.process.arg = copy,
		.waiting = copy_report_replay,
		.arg = copy };
	pid_t pid = 0;
	int result;

	if (postgres_is_running(pg, &pid) && private_server_is_ready(pg, pid))
		return 0;
	/* A killed run may have left the server starting or stopping. */
	if (postgres_stop_alone(pg, STOP_MS, copy->run->errmsg) != 0 ||
	    postgres_free_pidfile(pg, copy->run->errmsg) != 0)
		return -1;
	(void)unlink(PATH_FORMAT("%s/.s.PGSQL.%s.lock", copy->run->dir,
	    copy->port));
	result = private_server_start(server, copy->run->errmsg);
	return result > 0 ? copy_log_explain_exit(copy) : result;
}

int
copy_stop(struct restored_copy *copy)
{
	const struct postgres *pg = &copy->place.pg;

	if (postgres_stop_alone(pg, STOP_MS, copy->run->errmsg) != 0)
		return -1;
	if (!copy->beside)
		(void)rename(PATH_JOIN(pg->data_dir, AUTO_CONF_ASIDE),
		    PATH_JOIN(pg->data_dir, COPY_AUTO_CONF));
	return 0;
}

/* ---- recovery ---- */

/*
 * Creates or removes dummy history files, to make PostgreSQL choose the planned
 * timeline.  PostgreSQL uses the first timeline after its target that has no
 * history file, and ignores the contents of the files.
 */
static int
set_dummy_histories(struct restored_copy *copy, uint32_t from, bool planted)
{
	uint32_t timeline;

	for (timeline = from + 1; timeline < copy->place.timeline; timeline++) {
		const char *path = HISTORY_PATH(copy->place.pg.data_dir,
		    timeline);

		if (!planted)
			(void)unlink(path);
		else if (file_replace_unsynced(path, "", 0600,
			     copy->run->errmsg) != 0)
			return -1;
	}
	return 0;
}

/*
 * Starts recovery, and retries after fixable errors.  Each attempt continues
 * from the last restartpoint.
 */
static int
start_recovery(struct restored_copy *copy, struct pgbackrest *repo,
    const json_t *plan)
{
	char command[4 * PATH_BUFFER_SIZE];

	if (pgbackrest_restore_command(repo, copy->place.pg.data_dir, command,
		sizeof(command)) != 0)
		return -1;
	do {
		if (copy_settings_write(copy, command, plan) != 0)
			return -1;
		if (copy_start(copy) == 0) {
			copy->reached_us = copy_log_last_commit_us(copy);
			return 0;
		}
	} while (copy_log_fix_cause(copy));
	return -1;
}

static int
recover_in_place(struct restored_copy *copy, struct pgbackrest *repo,
    const json_t *plan, int64_t begun_us)
{
	const char *location;
	json_t *unused;

	json_object_foreach(copy->covered, location, unused)
		if (copy_check_location(copy->run, copy->place.pg.major,
			location, begun_us) != 0)
			return -1;
	copy_forget_tablespaces(copy);
	return start_recovery(copy, repo, plan);
}

static int
recover_tablespaces(struct restored_copy *copy, struct pgbackrest *repo,
    const json_t *plan, int64_t begun_us)
{
	run_progress(copy->run,
	    "a tablespace was created after the backup; searching the WAL for "
	    "other new tablespaces");
	if (copy_find_tablespaces(copy, repo, plan) != 0)
		return -1;
	if (!copy->beside)
		return recover_in_place(copy, repo, plan, begun_us);
	/* The copy also stays blocked if its server cannot even be started. */
	if (start_recovery(copy, repo, plan) != 0)
		return copy->blocked ?
		    run_prefix_error(copy->run,
			"restoring a tablespace created after the backup "
			"requires its directory and Linux user namespaces") :
		    -1;
	return copy_stop(copy) == 0 && copy_redirect_links(copy) == 0 ?
	    copy_start(copy) :
	    -1;
}

static int
prepare_recovery(struct restored_copy *copy, const json_t *plan)
{
	char *errmsg = copy->run->errmsg;
	const char *data_dir = copy->place.pg.data_dir;
	const char *path = PATH_JOIN(data_dir, COPY_AUTO_CONF);
	const char *aside = PATH_JOIN(data_dir, AUTO_CONF_ASIDE);
	struct postgres_control control;

	if (postgres_read_control(&copy->place.pg, &control, errmsg) != 0)
		return -1;
	copy->replay = (struct replay_progress){ .from = control.redo_lsn,
		.segment_bytes = control.segment_bytes,
		.reported_at = monotime_now() };
	(void)lsn_parse(restore_plan_read(plan).value, &copy->replay.to);
	copy_settings_read(copy, &control);
	/*
	 * Limits such as max_connections may have been raised since the backup.
	 */
	if (postgres_read_control(&copy->run->pg, &control, errmsg) == 0)
		(void)copy_settings_raise(copy, &control);
	/*
	 * postgresql.auto.conf would override the settings that isolate the
	 * copy.
	 */
	if (rename(path, aside) != 0 && errno != ENOENT)
		return file_fail(errmsg, "rename", path);
	if (copy->beside)
		(void)unlink(aside);
	(void)unlink(PATH_JOIN(data_dir, "standby.signal"));
	return file_write_text(PATH_JOIN(data_dir, "recovery.signal"), "",
	    errmsg);
}

/*
 * The first attempt runs with pg_tblspc read-only, so the server exits if the
 * WAL creates a tablespace.  Recovery then continues in a mount namespace or, for
 * a new cluster, once the locations are known to be free.
 */
int
copy_recover(struct restored_copy *copy, struct pgbackrest *repo,
    const json_t *plan)
{
	const uint32_t line = (uint32_t)restore_plan_read(plan).timeline;
	const char *links = PATH_JOIN(copy->place.pg.data_dir, "pg_tblspc");
	const int64_t begun_us = clock_wall_us();
	int result = -1;

	if (prepare_recovery(copy, plan) != 0 ||
	    set_dummy_histories(copy, line, true) != 0)
		goto out;
	if (chmod(links, 0500) != 0) {
		fail(copy->run->errmsg, "could not make \"%s\" read-only: %s",
		    links, strerror(errno));
		goto out;
	}
	result = start_recovery(copy, repo, plan);
	(void)chmod(links, 0700);
	if (result != 0 && copy->blocked)
		result = recover_tablespaces(copy, repo, plan, begun_us);
	if (result == 0) {
		copy_unlink_dropped(copy);
		result = set_dummy_histories(copy, line, false);
	}
out:
	copy_forget_tablespaces(copy);
	json_decref(copy->settings);
	copy->settings = NULL;
	return result;
}
