/*
 * copy_tablespaces.c - handles tablespaces that were created after the backup.
 *
 * Recovery creates them at the path recorded in the WAL, which the node's own
 * database is using.  So recovery runs in a mount namespace in which a
 * directory of the copy is mounted over each such path.  Afterwards the links
 * in pg_tblspc are changed to point to those directories.  A new cluster keeps the
 * paths, and must never share one with another database.
 */
#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include "catalog.h"
#include "copy.h"
#include "core/mutant.h"
#include "lib/directory.h"
#include "lib/file.h"
#include "postgres/tablespaces.h"

static const char *
cover_of(const struct restored_copy *copy, size_t number,
    char path[PATH_BUFFER_SIZE])
{
	return path_format(path, "%s/tablespace-%zu", copy->place.dir, number);
}

/*
 * Creates missing mount points: a tablespace may since have been dropped and
 * its directory removed.
 */
static void
make_mount_points(json_t *locations)
{
	const char *location;
	json_t *unused;

	json_object_foreach(locations, location, unused)
		json_object_set_new_nocheck(locations, location,
		    json_boolean(mkdir(location, 0700) == 0));
}

void
copy_forget_tablespaces(struct restored_copy *copy)
{
	const char *location;
	json_t *made;

	json_object_foreach(copy->covered, location, made)
		if (json_is_true(made))
			(void)rmdir(location);
	json_decref(copy->covered);
	copy->covered = NULL;
}

int
copy_find_tablespaces(struct restored_copy *copy, struct pgbackrest *repo,
    const json_t *plan)
{
	const struct restore_plan planned = restore_plan_read(plan);
	static struct catalog catalog;
	static struct timeline_branch branch;
	struct recovery_window window = { 0 };

	catalog.repo = *repo;
	branch.catalog = &catalog;
	if (catalog_read(&catalog) != 0 ||
	    branch_read(&branch, (uint32_t)planned.timeline) != 1)
		return -1;
	window.first = catalog_find(&catalog, planned.label);
	if (window.first == NULL)
		return fail(copy->run->errmsg,
		    "the backup expired during the restore");
	window.reach = branch_reach(&branch, window.first);
	copy->covered = wal_tablespaces(&branch, &window);
	make_mount_points(copy->covered);
	return copy->covered != NULL ? 0 : -1;
}

int
copy_check_location(struct backup_run *run, unsigned major,
    const char *location, int64_t since_us)
{
	struct walk walk = directory_walk(run->conf.data_dir, MATCH_TABLESPACES,
	    NULL);
	struct stat st;

	while (walk_next(&walk))
		walk.result = file_is_same(walk.path, location);
	if (walk.result == 1 || RULE_OFF("tablespace-unshared"))
		return 0;
	walk = directory_walk(location, MATCH_VERSION(major), NULL);
	while (walk_next(&walk))
		walk.result = stat(walk.path, &st) != 0 ||
		    st.st_mtim.tv_sec * INT64_C(1000000) +
			    st.st_mtim.tv_nsec / 1000 <
			since_us ||
		    directory_count(walk.path, "*") != 0;
	if (walk.result != 1)
		return 0;
	return run_fail_hint(run,
	    "Tablespaces are restored to their former paths. Use another host, "
	    "or move that directory away if no database needs it.",
	    "tablespace directory \"%s\" belongs to another database",
	    walk.path);
}

static int
write_own(const char *path, const char *text)
{
	const int fd = open(path, O_WRONLY | O_CLOEXEC);
	const int result = fd != -1 ? file_write_all(fd, text, strlen(text)) :
				      -1;

	file_close(fd);
	return result;
}

/*
 * A location that does not exist is skipped, because the node's database cannot
 * be using it.  Recovery reports an error if it needs the location.
 */
int
copy_cover_tablespaces(const void *arg)
{
	const struct restored_copy *copy = arg;
	char user[48], group[48], cover[PATH_BUFFER_SIZE];
	const char *location;
	size_t number = 0;
	json_t *unused;

	snprintf(user, sizeof(user), "%u %u 1", geteuid(), geteuid());
	snprintf(group, sizeof(group), "%u %u 1", getegid(), getegid());
	if (unshare(CLONE_NEWUSER | CLONE_NEWNS) != 0 ||
	    write_own("/proc/self/setgroups", "deny") != 0 ||
	    write_own("/proc/self/uid_map", user) != 0 ||
	    write_own("/proc/self/gid_map", group) != 0)
		return -1;
	json_object_foreach(copy->covered, location, unused)
		if ((mkdir(cover_of(copy, number++, cover), 0700) != 0 &&
			errno != EEXIST) ||
		    (mount(cover, location, NULL, MS_BIND, NULL) != 0 &&
			errno != ENOENT))
			return -1;
	return 0;
}

static int
redirect_link(struct restored_copy *copy, const char *path)
{
	char target[PATH_BUFFER_SIZE] = "", cover[PATH_BUFFER_SIZE];
	const char *location;
	size_t number = 0;
	json_t *unused;

	if (!file_read_link(path, target, sizeof(target)))
		return 0;
	json_object_foreach(copy->covered, location, unused) {
		cover_of(copy, number++, cover);
		if (strcmp(location, target) == 0 &&
		    (unlink(path) != 0 || symlink(cover, path) != 0))
			return file_fail(copy->run->errmsg, "change link",
			    path);
	}
	return 0;
}

int
copy_redirect_links(struct restored_copy *copy)
{
	const char *data_dir = copy->place.pg.data_dir;
	struct walk walk = directory_walk(data_dir, MATCH_TABLESPACES,
	    copy->run->errmsg);

	while (walk_next(&walk))
		walk.result = redirect_link(copy, walk.path);
	copy_forget_tablespaces(copy);
	if (walk.result != 0)
		return -1;
	return file_sync_directory(PATH_JOIN(data_dir, "pg_tblspc"),
	    copy->run->errmsg);
}

void
copy_unlink_dropped(struct restored_copy *copy)
{
	const char *data_dir = copy->place.pg.data_dir;
	char errmsg[ERRMSG_MAX];
	PGresult *rows;
	PGconn *conn;

	if (directory_count(data_dir, MATCH_TABLESPACES) == 0)
		return;
	conn = copy_open_session(copy, "", SESSION_MAINTENANCE);
	rows = sql_query(conn,
	    "SELECT name FROM pg_ls_dir('pg_tblspc') name"
	    " WHERE name ~ '^[0-9]+$'"
	    " AND name NOT IN (SELECT oid::text FROM pg_tablespace)",
	    NULL, errmsg);
	for (int i = 0; i < PQntuples(rows); i++)
		(void)unlink(PATH_FORMAT("%s/pg_tblspc/%s", data_dir,
		    PQgetvalue(rows, i, 0)));
	PQclear(rows);
	PQfinish(conn);
}
