/*
 * postgres_copiers.c - kills the programs that a killed agent has left copying
 * into the data directory.
 *
 * Anybody can give a process such arguments, and a client can put them into the
 * title of a backend.  Neither must ever be killed or waited for.
 */
#include "postgres/postgres.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "core/texts.h"
#include "guard/procfs.h"
#include "lib/clock.h"
#include "lib/fail.h"
#include "lib/file.h"

/*
 * Returns 1 if the process is a copy or rewind program that writes to the data
 * directory, 0 if it is not, or -1 with errno.  The NULs between the arguments are
 * compared too, because a title has none.
 */
static int
is_copier(const struct postgres *pg, pid_t pid, struct procfs_entry *entry)
{
	static const char *const names[] = { "pg_rewind", "pg_basebackup",
		"failover-copy" };
	char wanted[CONF_PATH_MAX + 32], arguments[CONF_PATH_MAX * 2];
	ssize_t len;

	if (procfs_read(pid, entry) != 0)
		return procfs_is_gone(errno) ? 0 : -1;
	if (entry->state == 'Z' || !procfs_runs_as(pid, geteuid()))
		return 0;
	len = file_read_proc(pid, "cmdline", arguments, sizeof(arguments));
	if (len < 0)
		return procfs_is_gone(errno) ? 0 : -1;
	for (size_t i = 0; i < COUNT_OF(names); i++) {
		const int size = snprintf(wanted, sizeof(wanted),
		    "/%s%c-D%c%s%c", names[i], '\0', '\0', pg->data_dir, '\0');

		if (memmem(arguments, (size_t)len, wanted, (size_t)size) !=
		    NULL)
			return 1;
	}
	return 0;
}

/*
 * Sends SIGKILL to all copy and rewind programs.  Returns their number, or -1.
 */
static int
kill_copiers(const struct postgres *pg, char *errmsg)
{
	struct procfs_entry entry;
	struct procfs_walk walk;
	int count = 0, found = 0;
	pid_t pid;

	if (procfs_walk_open(&walk) != 0)
		return fail(errmsg, "could not read /proc: %s",
		    strerror(errno));
	while (found >= 0 && (pid = procfs_walk_next(&walk)) != 0) {
		found = pid < 0 ? -1 : is_copier(pg, pid, &entry);
		if (found < 0)
			fail(errmsg, "could not read /proc: %s",
			    strerror(errno));
		else if (found > 0)
			(void)procfs_signal(&entry, SIGKILL);
		count += found;
	}
	procfs_walk_close(&walk);
	return found < 0 ? -1 : count;
}

int
postgres_end_copiers(const struct postgres *pg, char *errmsg)
{
	int count, looks;

	for (looks = 0; looks < 500; looks++) {
		count = kill_copiers(pg, errmsg);
		if (count <= 0)
			return count;
		clock_pause_ms(10);
	}
	return fail(errmsg,
	    "could not terminate a program that is writing to data directory "
	    "\"%s\"",
	    pg->data_dir);
}
