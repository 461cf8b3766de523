/*
 * window_look.c - finds out which of a node's programs are older than the
 * installed ones, and what else about the host matters to a maintenance window.
 */
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/texts.h"
#include "health/window_keeper.h"
#include "lib/child_process.h"
#include "lib/clock.h"
#include "lib/directory.h"
#include "lib/path.h"
#include "lib/zone_file.h"
#include "postgres/postgres_agent_access.h"
#include "postgres/sql_session.h"

#define DELETED " (deleted)"

/*
 * Returns 1 if a process executes a file that has been replaced, 0 if not, or -1.
 * If one of those files is the C library, libc_inode is that of its successor.
 */
static int
runs_old_file(pid_t pid, uint64_t *libc_inode, char *errmsg)
{
	static const char *const no_files[] = { "/memfd:", "/dev/", "/SYSV" };
	char *maps, *rest;
	int found = 0;

	if (file_load(PATH_FORMAT("/proc/%ld/maps", (long)pid), &maps,
		errmsg) != 0)
		return -1;
	for (char *line = strtok_r(maps, "\n", &rest); line != NULL;
	     line = strtok_r(NULL, "\n", &rest)) {
		char *path = strchr(line, '/'), *end = strstr(line, DELETED);
		struct stat installed = { .st_ino = 1 };

		if (path == NULL || end == NULL ||
		    strstr(line, " r-xp ") == NULL ||
		    text_starts_with_any(path, no_files, COUNT_OF(no_files)))
			continue;
		found = 1;
		*end = '\0';
		if (strstr(path, "/libc.so") != NULL ||
		    strstr(path, "/libc-2") != NULL) {
			(void)stat(path, &installed);
			*libc_inode = installed.st_ino;
		}
	}
	free(maps);
	return found;
}

/*
 * The version of the server's collations is that of the C library that it runs
 * with.  A security update keeps the version.
 */
static int
compare_libc(struct window_look *look, char *errmsg)
{
	const char *const argv[] = { "getconf", "GNU_LIBC_VERSION", NULL };
	PGconn *conn = postgres_connect(&look->pg, SESSION_SUPERUSER, errmsg);
	char running[32], *output[2] = { NULL, NULL };
	int result = sql_value(conn,
	    "SELECT pg_collation_actual_version(oid) FROM pg_collation "
	    "WHERE collprovider = 'c' AND collversion IS NOT NULL LIMIT 1",
	    NULL, running, sizeof(running), errmsg);

	PQfinish(conn);
	if (result == 0 && child_capture(argv, output, errmsg) != 0)
		result = -1;
	look->host.has_new_libc = result == 0 && running[0] != '\0' &&
	    strcmp(output[0], PATH_FORMAT("glibc %s\n", running)) != 0;
	free(output[0]);
	free(output[1]);
	return result;
}

/* Of apt's files, the last one that has the option counts. */
static bool
apt_reboots(void)
{
	static const char option[] = "Unattended-Upgrade::Automatic-Reboot ";
	struct walk walk = directory_walk("/etc/apt/apt.conf.d",
	    "@(+([-_a-zA-Z0-9])|*.conf)", NULL);
	char *text, *rest, errmsg[ERRMSG_MAX];
	bool reboots = false;

	while (walk_next(&walk)) {
		if (file_load(walk.path, &text, errmsg) != 0)
			continue;
		for (char *line = strtok_r(text, "\n", &rest); line != NULL;
		     line = strtok_r(NULL, "\n", &rest)) {
			line += strspn(line, " \t");
			if (text_skip(&line, option))
				reboots = strchr("tTyY1", line[*line == '"']) !=
				    NULL;
		}
		free(text);
	}
	return reboots;
}

int
window_look_run(void *job, char *errmsg)
{
	struct window_look *look = job;
	const uint64_t compared = look->libc_inode;
	struct time_zone zone;
	struct window window;
	int agent, server = 0;

	look->zone_error[0] = '\0';
	look->times = zone_file_load(look->setting, &window, &zone,
			  look->zone_error) == 0 ?
	    window_find(&window, &zone, clock_wall_us() / 1000000) :
	    (struct window_times){ 0 };
	agent = runs_old_file(getpid(), &look->libc_inode, errmsg);
	look->libc_inode = 0;
	if (look->postmaster != 0)
		server = runs_old_file(look->postmaster, &look->libc_inode,
		    errmsg);
	look->host.agent_is_old = agent == 1;
	look->host.server_is_old = server == 1;
	look->host.reboots_itself = apt_reboots();
	/* dpkg keeps its journal there until it has finished. */
	look->host.is_installing = directory_count("/var/lib/dpkg/updates",
				       "*") > 0;
	if (look->libc_inode == 0)
		look->host.has_new_libc = false;
	else if (look->libc_inode != compared)
		return compare_libc(look, errmsg);
	return agent < 0 || server < 0 ? -1 : 0;
}
