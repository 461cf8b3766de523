/*
 * backup_run.c - the context of one run of failover-backup: its node and
 * cluster, its messages, its scratch directory and its database sessions.
 */
#include "backup_run.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "channel.h"
#include "core/shorten.h"
#include "lib/directory.h"
#include "lib/file.h"

int
run_init(struct backup_run *run, const char *dir)
{
	const char *cluster = PATH_JOIN(dir, "cluster.json");

	snprintf(run->dir, sizeof(run->dir), "%s", dir);
	/* PGBACKREST_* variables would override the files that this program writes. */
	child_leave_agent();
	if (conf_read(&run->conf, PATH_JOIN(dir, "node.conf"), run->errmsg) !=
	    0)
		return -1;
	run->cluster = json_load_file(cluster, 0, NULL);
	if (run->cluster == NULL)
		return fail(run->errmsg, "could not read \"%s\"", cluster);
	/*
	 * A standby that is kept on another version acts as a witness, because
	 * pgBackRest would take its pg_control file to mean that version's archive.
	 */
	if (json_flag(run_member(run, run->conf.node), "kept"))
		run->conf.has_postgresql = false;
	postgres_session_export((unsigned)json_number_of(run->cluster, "major"),
	    SESSION_PROGRAM);
	return 0;
}

/* ---- progress and errors ---- */

void
run_progress(struct backup_run *run, const char *format, ...)
{
	char text[ERRMSG_MAX];

	SHORTEN_ARGUMENTS(text, sizeof(text), format);
	text[strcspn(text, "\r\n")] = '\0';
	if (run->caller != NULL)
		(void)channel_send(run->caller,
		    backup_reply_json(&(struct backup_reply){
			.progress = text }));
	else if (run->is_clone)
		fprintf(stderr, "%s\n", text);
	else {
		printf("%c%s\n", BACKUP_PROGRESS_MARK, text);
		(void)fflush(stdout);
	}
}

int
run_fail_hint(struct backup_run *run, const char *hint, const char *format, ...)
{
	char text[ERRMSG_MAX];

	SHORTEN_ARGUMENTS(text, sizeof(text), format);
	snprintf(run->hint, sizeof(run->hint), "%s", hint);
	return fail(run->errmsg, "%s", text);
}

int
run_prefix_error(struct backup_run *run, const char *words)
{
	char cause[ERRMSG_MAX];

	memcpy(cause, run->errmsg, sizeof(cause));
	return fail(run->errmsg, "%s: %s", words, cause);
}

/* ---- files ---- */

/*
 * Removes the scratch directories of killed runs, including an earlier run that
 * had this process's PID.
 */
static void
sweep(const char *parent)
{
	struct walk walk = directory_walk(parent, MATCH_NUMBER, NULL);

	while (walk_next(&walk)) {
		const pid_t pid = (pid_t)strtol(walk.name, NULL, 10);

		if (pid > 0 && (pid == getpid() || kill(pid, 0) != 0))
			(void)entry_remove(walk.path, NULL);
	}
}

int
run_scratch(struct backup_run *run, const char *name, char path[CONF_PATH_MAX])
{
	char parent[CONF_PATH_MAX], pid[24];

	if (run->scratch[0] != '\0')
		return path_store(path, run->scratch, name, run->errmsg);
	snprintf(pid, sizeof(pid), "%ld", (long)getpid());
	/* A clone that is cancelled must leave nothing in the state directory. */
	if (path_store(parent, run->is_clone ? run->dir : run->conf.state_dir,
		"scratch", run->errmsg) != 0 ||
	    path_store(path, parent, pid, run->errmsg) != 0)
		return -1;
	(void)mkdir(parent, 0700);
	sweep(parent);
	if (mkdir(path, 0700) != 0)
		return file_fail(run->errmsg, "create directory", path);
	memcpy(run->scratch, path, sizeof(run->scratch));
	return path_store(path, run->scratch, name, run->errmsg);
}

void
run_end(struct backup_run *run)
{
	if (run->scratch[0] != '\0')
		(void)entry_remove(run->scratch, NULL);
	run->scratch[0] = '\0';
}

int64_t
free_bytes(const char *path)
{
	uint64_t bytes;

	if (file_free_space(PATH_EXISTING(path), &bytes, NULL, NULL) != 0)
		return -1;
	return (int64_t)bytes;
}

/* ---- the cluster ---- */

json_t *
run_member(const struct backup_run *run, const char *node)
{
	return json_object_get(json_object_get(run->cluster, "members"), node);
}

bool
run_has_data(const struct backup_run *run, const char *node)
{
	return json_flag(run_member(run, node), "data");
}

const char *
run_primary(struct backup_run *run)
{
	const char *primary = json_text(run->cluster, "primary");

	if (primary[0] != '\0')
		return primary;
	fail(run->errmsg, "the cluster currently has no primary");
	return NULL;
}
