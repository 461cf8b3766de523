/*
 * default_cluster.c - sets aside the unused default cluster that the PostgreSQL
 * packages created on this host.
 *
 * Must never stop a cluster that contains user data, and must never delete a
 * cluster.
 */
#include "default_cluster.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "check.h"
#include "host/service.h"
#include "lib/child.h"
#include "lib/clock.h"
#include "lib/directory.h"
#include "lib/file.h"
#include "lib/json_text.h"
#include "lib/marker.h"
#include "postgres/since_initdb.h"

#define CHECK_MS      10000
#define STOP_MS	      60000
#define UNIT_MS	      20000
#define UNIT_PAUSE_MS 200
#define CREATION_S    5

bool
unused_check(const struct job *job, const char *data_dir, char why[ERRMSG_MAX])
{
	char bin_dir[CONF_PATH_MAX];

	snprintf(why, ERRMSG_MAX, "PostgreSQL %d is not installed on this host",
	    job->pg_major);
	return job_find_bin_dir(job, bin_dir) == 0 &&
	    is_unused_since_initdb(data_dir, bin_dir, job->conf.pg_user, why);
}

/*
 * Returns true, with the version and cluster name, if data_dir is a cluster in
 * the standard location of Debian's tools.
 */
static bool
is_debian(const char *data_dir, char version[16], char name[64])
{
	return access("/usr/bin/pg_ctlcluster", X_OK) == 0 &&
	    sscanf(data_dir, "/var/lib/postgresql/%15[0-9]/%63[^/]", version,
		name) == 2;
}

/*
 * Waits until the systemd unit of a Debian cluster is inactive.  After the
 * server exits, systemd still runs the unit's stop command, which must not hit
 * the next server in that directory.
 */
static void
await_unit(const char *data_dir)
{
	char unit[128], version[16], name[64], state[64], errmsg[ERRMSG_MAX];
	const char *const argv[] = { "/usr/bin/systemctl", "show", "--property",
		"ActiveState", "--value", unit, NULL };
	int waited;

	if (!service_has_systemd() || !is_debian(data_dir, version, name))
		return;
	snprintf(unit, sizeof(unit), "postgresql@%s-%s.service", version, name);
	for (waited = 0; waited < UNIT_MS; waited += UNIT_PAUSE_MS) {
		if (child_run(argv, NULL, NULL, CHECK_MS, state, sizeof(state),
			errmsg) != 0 ||
		    strncmp(state, "inactive", 8) == 0 ||
		    strncmp(state, "failed", 6) == 0)
			return;
		clock_pause_ms(UNIT_PAUSE_MS);
	}
}

/*
 * Stops the unused cluster.  Whether it was running is first recorded in the
 * job's marker file, so that undoing the job can start it again.
 */
static int
stop(struct job *job, struct problem *problem)
{
	const char *data_dir = job->conf.data_dir;
	char bin_dir[CONF_PATH_MAX], program[PATH_BUFFER_SIZE];
	const char *const argv[] = { program, "-D", data_dir, "-m", "fast",
		"-w", "-s", "stop", NULL };
	char errmsg[ERRMSG_MAX] = "";
	const bool runs = check_postmaster(data_dir) != 0;

	if (job_find_bin_dir(job, bin_dir) != 0 ||
	    marker_note_unused(&job->marker, data_dir, runs, problem) != 0)
		return -1;
	if (!runs)
		return 0;
	path_format(program, "%s/pg_ctl", bin_dir);
	if (child_run(argv, NULL, NULL, STOP_MS, NULL, 0, errmsg) != 0 &&
	    check_postmaster(data_dir) != 0)
		return problem_set(problem,
		    "could not stop the unused cluster in \"%s\": %s", data_dir,
		    errmsg);
	await_unit(data_dir);
	return 0;
}

/* ---- moving the data directory aside ---- */

static void
aside_path(const struct marker *marker, const char *data_dir,
    char path[PATH_BUFFER_SIZE])
{
	path_format(path, "%s.before-clone-%s", data_dir, marker->owner.job);
}

static int
set_aside(struct job *job, struct problem *problem)
{
	const char *data_dir = job->conf.data_dir;
	char aside[PATH_BUFFER_SIZE], errmsg[ERRMSG_MAX];

	aside_path(&job->marker, data_dir, aside);
	if (file_move_directory(data_dir, aside, errmsg) != 0 ||
	    directory_make(data_dir, 0700, errmsg) != 0)
		return problem_set(problem, "%s", errmsg);
	return 0;
}

/* ---- moving Debian's configuration files aside ---- */

/*
 * Subdirectory of the set-aside data directory that receives the cluster's
 * configuration files from /etc/postgresql.
 */
#define CONFIG_ASIDE "etc-of-this-host"

static bool
config_path(const char *data_dir, char path[CONF_PATH_MAX])
{
	char version[16], name[64];

	path[0] = '\0';
	if (!is_debian(data_dir, version, name))
		return false;
	snprintf(path, CONF_PATH_MAX, "/etc/postgresql/%s/%s", version, name);
	return true;
}

/*
 * pg_createcluster writes all configuration files at once, so a file counts as
 * unedited if its modification time is close to that of start.conf.
 */
bool
unused_has_plain_config(const struct job *job)
{
	static const char *const names[] = { "postgresql.conf", "pg_hba.conf",
		"pg_ident.conf" };
	char dir[CONF_PATH_MAX];
	struct stat made, st;
	size_t i;

	if ((json_object_get(job->facts, "config") == NULL &&
		json_object_get(job->facts, "config_too_large") == NULL) ||
	    !config_path(job->conf.data_dir, dir))
		return false;
	if (stat(PATH_JOIN(dir, "start.conf"), &made) != 0)
		return false;
	for (i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
		if (stat(PATH_JOIN(dir, names[i]), &st) != 0 ||
		    st.st_uid != geteuid() ||
		    labs((long)(st.st_mtime - made.st_mtime)) > CREATION_S)
			return false;
	}
	return directory_count(PATH_JOIN(dir, "conf.d"), MATCH_VISIBLE) == 0;
}

static int
set_config_aside(const struct job *job, struct problem *problem)
{
	char dir[CONF_PATH_MAX], aside[PATH_BUFFER_SIZE];
	char errmsg[ERRMSG_MAX];

	if (!unused_has_plain_config(job) ||
	    !config_path(job->conf.data_dir, dir))
		return 0;
	aside_path(&job->marker, job->conf.data_dir, aside);
	if (file_move_entries(dir, PATH_JOIN(aside, CONFIG_ASIDE), errmsg) != 0)
		return problem_set(problem, "%s", errmsg);
	(void)rmdir(dir);
	return 0;
}

void
unused_put_config_back(const char *data_dir)
{
	const char *from = PATH_JOIN(data_dir, CONFIG_ASIDE);
	char dir[CONF_PATH_MAX];
	char ignored[ERRMSG_MAX];

	if (data_dir[0] == '\0' || access(from, F_OK) != 0 ||
	    !config_path(data_dir, dir))
		return;
	if (file_move_entries(from, dir, ignored) == 0)
		(void)rmdir(from);
}

/* ---- setting the cluster aside and restoring it ---- */

/*
 * Returns 1 if the data directory holds an unused cluster that must be set
 * aside, 0 if there is nothing to do here, and -1 if it holds user data and
 * --replace was not given.
 */
static int
must_set_aside(const struct job *job, struct problem *problem)
{
	const char *data_dir = job->conf.data_dir;
	char noted[CONF_PATH_MAX], why[ERRMSG_MAX];

	/*
	 * If this job's agent is already running, the files in the data
	 * directory may be the start of the copy.
	 */
	if (!job->conf.has_postgresql || job->adopt || job->with_data ||
	    (!job->by_agent && agent_find(job->conf.run_dir) != 0) ||
	    directory_count(data_dir, MATCH_VISIBLE) <= 0)
		return 0;
	(void)unused_directory(&job->marker, noted);
	if (strcmp(noted, data_dir) == 0 || unused_check(job, data_dir, why))
		return 1;
	return job->replace ?
	    0 :
	    problem_set(problem, "the data directory \"%s\" is not empty: %s",
		data_dir, why);
}

int
unused_set_aside(struct job *job, char *summary, size_t size,
    struct problem *problem)
{
	const char *data_dir = job->conf.data_dir;
	const char *path = MARKER_PATH(job->conf.state_dir, MARKER_UNUSED);
	char text[64];
	int found;

	summary[0] = '\0';
	if (access(path, F_OK) == 0)
		return 0;
	found = must_set_aside(job, problem);
	if (found <= 0)
		return found;
	if (stop(job, problem) != 0 || set_aside(job, problem) != 0 ||
	    set_config_aside(job, problem) != 0)
		return -1;
	snprintf(text, sizeof(text), "%s\n", job->owner.job);
	if (marker_write_file(&job->marker, path, text, problem) != 0)
		return -1;
	snprintf(summary, size,
	    "the unused cluster in \"%s\" was set aside as "
	    "\"%s.before-clone-%s\"",
	    data_dir, data_dir, job->owner.job);
	return 0;
}

bool
unused_directory(const struct marker *marker, char data_dir[CONF_PATH_MAX])
{
	snprintf(data_dir, CONF_PATH_MAX, "%s",
	    json_text(marker->content, "unused"));
	return json_flag(marker->content, "unused_ran");
}

void
unused_put_back(const struct marker *marker)
{
	char data_dir[CONF_PATH_MAX], aside[PATH_BUFFER_SIZE];

	(void)unused_directory(marker, data_dir);
	aside_path(marker, data_dir, aside);
	/*
	 * rename() replaces only an empty directory, so no data can be
	 * overwritten.
	 */
	if (data_dir[0] != '\0' && access(aside, F_OK) == 0)
		(void)rename(aside, data_dir);
}

/*
 * Errors are ignored: a server that fails to start does not mean that undoing
 * the job has failed.
 */
void
unused_start(const struct job *job, const char *data_dir)
{
	char version[16], name[64], bin_dir[CONF_PATH_MAX];
	char program[PATH_BUFFER_SIZE], errmsg[ERRMSG_MAX];
	const char *const debian[] = { "/usr/bin/pg_ctlcluster", version, name,
		"start", NULL };
	const char *const plain[] = { program, "-D", data_dir, "-l",
		"/dev/null", "-s", "start", NULL };

	if (data_dir[0] == '\0' || check_postmaster(data_dir) != 0)
		return;
	if (is_debian(data_dir, version, name)) {
		(void)child_run(debian, NULL, NULL, STOP_MS, NULL, 0, errmsg);
		return;
	}
	if (job_find_bin_dir(job, bin_dir) != 0)
		return;
	path_format(program, "%s/pg_ctl", bin_dir);
	(void)child_run(plain, NULL, NULL, STOP_MS, NULL, 0, errmsg);
}
