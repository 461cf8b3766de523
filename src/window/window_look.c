/*
 * window_look.c - finds out which of a node's programs are older than the
 * installed ones, and what else about the host matters to a maintenance window.
 */
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "core/texts.h"
#include "lib/child_process.h"
#include "lib/clock.h"
#include "lib/directory.h"
#include "lib/path.h"
#include "postgres/postgres_agent_access.h"
#include "postgres/sql_session.h"
#include "window/window_keeper.h"

#define CLOCK_CHANGE_MAX_S 7200
#define TWO_DAYS_S	   172800

#define DELETED " (deleted)"

#define SQL_OF_COLLATIONS                                                      \
	"SELECT pg_collation_actual_version(oid) FROM pg_collation "           \
	"WHERE collprovider = 'c' AND collversion IS NOT NULL "
/* A locale that was installed after initdb is not in pg_collation. */
#define SQL_OF_DATABASES                                                       \
	"UNION ALL SELECT pg_database_collation_actual_version(oid) "          \
	"FROM pg_database "                                                    \
	"WHERE datlocprovider = 'c' AND datcollversion IS NOT NULL "

/*
 * Returns 1 if a process executes a file that has been replaced, 0 if not, or -1.
 * failover-commit.so does not count, because an upgrade of failoverd restarts no
 * server.  If one of those files is the C library, libc_inode is that of its successor.
 */
static int
runs_old_file(pid_t pid, uint64_t *libc_inode, char *errmsg)
{
	static const char *const no_files[] = { "/memfd:", "/dev/zero",
		"/SYSV" };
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
		    strstr(path, "/failover-commit.so") != NULL ||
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
	    PQserverVersion(conn) >= 150000 ? SQL_OF_COLLATIONS SQL_OF_DATABASES
		"LIMIT 1" :
					      SQL_OF_COLLATIONS "LIMIT 1",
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

/*
 * Only root may open dpkg's lock files, so the kernel's list is read.  On btrfs and
 * overlayfs, that list has another minor device number than the file.
 */
static bool
is_locked(const char *path)
{
	char *locks, *rest, errmsg[ERRMSG_MAX];
	struct stat st;
	bool found = false;

	if (stat(path, &st) != 0 ||
	    file_load("/proc/locks", &locks, errmsg) != 0)
		return false;
	for (char *line = strtok_r(locks, "\n", &rest); line != NULL && !found;
	     line = strtok_r(NULL, "\n", &rest)) {
		const char *pattern = PATH_FORMAT("* WRITE * %02x:*:%llu *",
		    major(st.st_dev), (unsigned long long)st.st_ino);

		found = fnmatch(pattern, line, 0) == 0;
	}
	free(locks);
	return found;
}

/*
 * dpkg's journal also stays if dpkg was interrupted, and apt keeps its lock between
 * its runs of dpkg.
 */
static bool
is_installing(void)
{
	return directory_count("/var/lib/dpkg/updates", "*") > 0 ||
	    is_locked("/var/lib/dpkg/lock-frontend") ||
	    is_locked("/var/lib/rpm/.rpm.lock");
}

/* The C library knows only the time zone of the whole process, so date is asked. */
static int
ask_offset(const char *zone, int64_t at_s, int32_t *zone_s, char *errmsg)
{
	const char *const argv[] = { "env", PATH_FORMAT("TZ=:%s", zone), "date",
		"-d", PATH_FORMAT("@%lld", (long long)at_s), "+%z", NULL };
	char *output[2] = { NULL, NULL };
	const int status = zone[0] != '\0' ?
	    child_capture(argv, output, errmsg) :
	    0;
	const long hhmm = output[0] != NULL ? strtol(output[0], NULL, 10) : 0;

	*zone_s = (int32_t)(hhmm / 100 * 3600 + hhmm % 100 * 60);
	free(output[0]);
	free(output[1]);
	return status == 0 ? 0 : -1;
}

/*
 * The openings are listed with an offset from before any that could still be open,
 * and each is then moved to the offset of its own time.  So an opening has the same
 * times whenever it is asked for, also if the clocks show its hour twice.
 */
struct window_times
window_look_times(const char *setting, int64_t now_s, char *errmsg)
{
	struct window_times times = { .closes_s = now_s - CLOCK_CHANGE_MAX_S };
	int32_t earlier_s, zone_s;
	struct window window;

	errmsg[0] = '\0';
	if (window_parse(setting, &window, errmsg) != 0 ||
	    clock_check_zone(window.zone, errmsg) != 0 ||
	    ask_offset(window.zone, now_s - TWO_DAYS_S, &earlier_s, errmsg) !=
		0)
		return (struct window_times){ 0 };
	do {
		times = window_find(&window, times.closes_s, earlier_s);
		if (times.opens_s == 0 ||
		    ask_offset(window.zone, times.opens_s, &zone_s, errmsg) !=
			0)
			return (struct window_times){ 0 };
	} while (times.closes_s + earlier_s - zone_s <= now_s);
	return (struct window_times){ times.opens_s + earlier_s - zone_s,
		times.closes_s + earlier_s - zone_s };
}

int
window_look_run(void *job, char *errmsg)
{
	struct window_look *look = job;
	const int64_t now_s = clock_wall_us() / 1000000;
	const uint64_t compared = look->libc_inode;
	int agent, server = 0;

	if (now_s >= look->times.closes_s || now_s / 3600 != look->hour)
		look->times = window_look_times(look->setting, now_s, errmsg);
	look->hour = now_s / 3600;
	look->host.lacks_zone = look->times.opens_s == 0;
	agent = runs_old_file(getpid(), &look->libc_inode, errmsg);
	look->libc_inode = 0;
	if (look->postmaster != 0)
		server = runs_old_file(look->postmaster, &look->libc_inode,
		    errmsg);
	look->host.agent_is_old = agent == 1;
	look->host.server_is_old = server == 1;
	look->host.is_installing = is_installing();
	if (look->libc_inode == 0)
		look->host.has_new_libc = false;
	else if (look->libc_inode != compared)
		return compare_libc(look, errmsg);
	return agent < 0 || server < 0 ? -1 : 0;
}
