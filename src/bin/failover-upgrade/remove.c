/*
 * remove.c - removes the new cluster of an upgrade that has failed, or the old
 * cluster of one that has succeeded.
 *
 * The two clusters share the files of tables as hard links, so removing either
 * leaves the other whole.  The node's own server must never be stopped here.
 */
#include <fcntl.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "lib/clock.h"
#include "lib/directory.h"
#include "lib/file.h"
#include "postgres/tablespaces.h"
#include "upgrade_run.h"

#define POLL_US	    20000
#define LEFTOVER_MS 60000

/* A server in the node's data directory is pg_upgrade's only by its socket. */
static bool
is_private(const struct upgrade_run *run, const struct cluster_pair *pair)
{
	char host[CONF_PATH_MAX], port[16], errmsg[ERRMSG_MAX];
	pid_t pid;

	return strcmp(pair->old.data_dir, run->pg.data_dir) != 0 ||
	    (postgres_read_pidfile(&pair->old, &pid, host, sizeof(host), port,
		 sizeof(port), errmsg) == 0 &&
		file_is_same(host, pair->socket_dir));
}

/*
 * A pg_ctl of an earlier run may still start a server, so the servers are looked
 * for until nothing holds the lock.  The lock is reopened, because this run's
 * own programs share the one that it already has.
 */
int
leftovers_stop(struct upgrade_run *run, const struct cluster_pair *pair)
{
	const bool is_copy = strcmp(pair->old.data_dir, run->pg.data_dir) != 0;
	const int64_t until_ms = clock_now_ms() + LEFTOVER_MS;
	const char *path = PATH_JOIN(pair->socket_dir, "lock");

	file_close(run->lock_fd);
	run->lock_fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (run->lock_fd < 0)
		return file_fail(run->errmsg, "open", path);
	while (server_stop(run, &pair->new, true) == 0 &&
	    (!is_private(run, pair) ||
		server_stop(run, &pair->old, is_copy) == 0)) {
		if (flock(run->lock_fd, LOCK_EX | LOCK_NB) == 0)
			return 0;
		if (clock_now_ms() > until_ms)
			return fail(run->errmsg,
			    "programs of an earlier upgrade are still running "
			    "in \"%s\"",
			    pair->dir);
		(void)usleep(POLL_US);
	}
	return -1;
}

static int
remove_cluster(struct upgrade_run *run, const char *version_pattern)
{
	const char *data_dir = run->pg.data_dir;

	if (directory_clear(data_dir,
		PATH_JOIN(MATCH_TABLESPACES, version_pattern),
		run->errmsg) != 0 ||
	    entry_remove(PATH_JOIN(data_dir, "pg_wal/" WORK_NAME),
		run->errmsg) != 0 ||
	    entry_remove(PATH_JOIN(data_dir, WORK_NAME), run->errmsg) != 0 ||
	    entry_remove(PATH_JOIN(run->pg.run_dir, "upgrade"), run->errmsg) !=
		0)
		return -1;
	return upgrade_marker_remove(run->conf.state_dir, run->errmsg);
}

/*
 * pg_upgrade renames the old pg_control before it links any file.  Once that is
 * undone, the old server may start, so the files are removed by a second run.
 */
int
work_undo(struct upgrade_run *run)
{
	const char *control = PATH_JOIN(run->pg.data_dir, "global/pg_control");
	const char *renamed = PATH_FORMAT("%s.old", control);
	struct cluster_pair pair;

	if (cluster_pair_of_node(run, &pair) != 0 ||
	    leftovers_stop(run, &pair) != 0)
		return -1;
	if (access(control, F_OK) != 0 && access(renamed, F_OK) == 0 &&
	    file_rename(renamed, control, run->errmsg) != 0)
		return -1;
	if (run->marker.phase >= UPGRADING_CONVERTING)
		return marker_advance(run, UPGRADING_PREPARING);
	return remove_cluster(run, MATCH_VERSION(run->marker.to.major));
}

int
work_clean(struct upgrade_run *run)
{
	char name[32];

	if (run->request.is_primary && !run->marker.needs_copy &&
	    run->marker.to.major == run->request.major &&
	    physical_slots_create(run) != 0)
		return -1;
	(void)file_list_version_name(&run->marker.from, name);
	return remove_cluster(run, name);
}
