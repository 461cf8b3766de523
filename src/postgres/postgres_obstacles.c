/*
 * postgres_obstacles.c - clears what a power cut or a volume manager leaves in
 * the way of a start.  A lock that a server may be using must never be removed.
 */
#include "postgres/postgres_obstacles.h"

#include <errno.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "core/texts.h"
#include "guard/procfs.h"
#include "host/postgres_value.h"
#include "lib/file.h"
#include "lib/log.h"

static bool
is_own_empty_file(const char *path)
{
	struct stat st;

	return lstat(path, &st) == 0 && S_ISREG(st.st_mode) &&
	    st.st_size == 0 && st.st_uid == geteuid();
}

/* The lock of a server that is starting is empty for an instant. */
static bool
stays_empty(const char *path)
{
	return is_own_empty_file(path) && sleep(1) == 0 &&
	    is_own_empty_file(path);
}

static void
remove_lock(const char *path)
{
	if (is_own_empty_file(path) && unlink(path) == 0)
		log_warning("act",
		    "removed the empty lock file \"%s\", which no server uses",
		    path);
}

/* Group access is kept only if the data were created with it. */
static void
restrict_mode(const char *data_dir)
{
	struct stat top, base;
	mode_t mode = 0700;

	if (stat(data_dir, &top) != 0 || (top.st_mode & 0027) == 0)
		return;
	if (stat(PATH_JOIN(data_dir, "base"), &base) == 0 &&
	    (base.st_mode & 0777) == 0750)
		mode = top.st_mode & 02750;
	if (chmod(data_dir, mode) == 0)
		log_warning("act",
		    "changed the mode of \"%s\" from %04o, which PostgreSQL "
		    "refuses, to %04o",
		    data_dir, top.st_mode & 07777, mode);
}

/* Without a list of processes, nobody knows. */
static bool
is_directory_unused(const struct postgres *pg)
{
	struct procfs_entry process;

	return procfs_read(getpid(), &process) == 0 &&
	    !postgres_find_orphan(pg, &process);
}

/* PostgreSQL needs these directories, but nothing that is in them. */
const char *
postgres_make_directories(const struct postgres *pg)
{
	static const char *const names[] = { "pg_logical",
		"pg_logical/mappings", "pg_dynshmem", "pg_logical/snapshots",
		"pg_notify", "pg_serial", "pg_snapshots", "pg_stat",
		"pg_stat_tmp", "pg_subtrans", "pg_wal/archive_status" };
	const char *made = NULL;
	struct stat st;

	if (stat(PATH_JOIN(pg->data_dir, "global"), &st) != 0)
		return NULL;
	/* Only a running server still has the replication origins to save. */
	for (size_t i = postgres_is_running(pg, NULL) ? 0 : 2;
	     i < COUNT_OF(names); i++) {
		const char *path = PATH_JOIN(pg->data_dir, names[i]);

		if (mkdir(path, 0700) == 0 &&
		    chmod(path, 0700 | (st.st_mode & 0050)) == 0)
			made = names[i];
	}
	return made;
}

void
postgres_clear_obstacles(const struct postgres *pg)
{
	const char *lock = PATH_JOIN(pg->data_dir, "postmaster.pid");

	restrict_mode(pg->data_dir);
	(void)postgres_make_directories(pg);
	if (stays_empty(lock) && is_directory_unused(pg))
		remove_lock(lock);
}

static bool
is_socket_unused(const char *directory, const char *port)
{
	struct sockaddr_un to = { .sun_family = AF_UNIX };
	bool is_unused;
	int fd;

	if (snprintf(to.sun_path, sizeof(to.sun_path), "%s/.s.PGSQL.%s",
		directory, port) >= (int)sizeof(to.sun_path))
		return false;
	fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (fd < 0)
		return false;
	is_unused = connect(fd, (struct sockaddr *)&to, sizeof(to)) != 0 &&
	    (errno == ECONNREFUSED || errno == ENOENT);
	close(fd);
	return is_unused;
}

void
postgres_clear_socket_locks(const char *directories, const char *port)
{
	char dir[CONF_PATH_MAX];

	while (postgres_next_item(&directories, dir, sizeof(dir))) {
		const char *lock = PATH_FORMAT("%s/.s.PGSQL.%s.lock", dir,
		    port);

		if (dir[0] == '/' && stays_empty(lock) &&
		    is_socket_unused(dir, port))
			remove_lock(lock);
	}
}
