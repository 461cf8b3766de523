/*
 * tree.c - the files of the source, and the same names here.
 *
 * Decides what a copy leaves out, as pg_basebackup does.  Must never follow a
 * link but those of tablespaces and WAL, nor touch what others have put beside
 * a tablespace.
 */
#include "copy.h"

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/fail.h"
#include "lib/file.h"

#define TABLESPACES	"pg_tblspc"
#define LOST_FOUND	"lost+found"	/* of a file system, and root's */

/*
 * Directories whose content is a server's own are listed without it, that of
 * the WAL with the histories of timelines alone; files that every server makes
 * anew, or that say that this is no backup, are not listed, nor what is of the
 * disk and not of the database.
 */
static const char list_sql[] =
    "WITH RECURSIVE tree (path, name, size, isdir) AS ("
    " SELECT n, n, s.size, s.isdir"
    "  FROM unnest(string_to_array($1::text, '/')) AS n,"
    "  pg_stat_file(n, true) AS s"
    " WHERE n !~ '^[.]' AND n <> '" LOST_FOUND "'"
    " UNION ALL"
    " SELECT t.path || '/' || n, n, s.size, s.isdir FROM tree AS t,"
    "  pg_ls_dir(t.path, true, false) AS n,"
    "  pg_stat_file(t.path || '/' || n, true) AS s"
    " WHERE t.isdir AND n <> '" LOST_FOUND "'"
    "  AND t.path NOT IN ('pg_wal/archive_status',"
    "  'pg_replslot',"
    "  'pg_dynshmem', 'pg_notify', 'pg_serial', 'pg_snapshots',"
    "  'pg_stat_tmp', 'pg_subtrans')) "
    "SELECT path, size, isdir, CASE WHEN path ~ '^" TABLESPACES "/[0-9]+$'"
    " THEN pg_tablespace_location(name::oid) END"
    " FROM tree WHERE size IS NOT NULL AND name !~ '^pgsql_tmp' AND"
    " name !~ '^[.]s[.]PGSQL[.]' AND"
    " (path !~ '^pg_wal/' OR name ~ '^[0-9A-F]{8}[.]history$') AND"
    " path !~ '/pgsql_tmp/' AND name !~ '^pg_internal.init' AND path NOT IN"
    " ('postmaster.pid', 'postmaster.opts', 'backup_label', 'tablespace_map',"
    " 'backup_manifest', 'current_logfiles', 'standby.signal',"
    " 'recovery.signal', 'global/pg_control') ORDER BY path COLLATE \"C\"";

void
tree_path(const char *directory, const char *relative, char *path)
{
	snprintf(path, 2 * CONF_PATH_MAX, "%s/%s", directory, relative);
}

bool
tree_is_hosts(const struct copy *copy, const char *relative)
{
	return copy->rule != NULL && !data_rule_is_copied(copy->rule,
	    copy->data_dir, relative);
}

/* The source's own files are not even listed: some may be unreadable. */
static PGresult *
list_files(struct copy *copy, char *errmsg)
{
	PGresult *res = copy_ask(copy, "SELECT pg_ls_dir('.', true, false)", 0,
	    NULL, false, errmsg);
	const char *separator = "";
	char *names = NULL;
	size_t size = 0;
	FILE *out;
	int i;

	if (res == NULL)
		return NULL;
	out = open_memstream(&names, &size);
	for (i = 0; out != NULL && i < PQntuples(res); i++)
		if (!tree_is_hosts(copy, PQgetvalue(res, i, 0))) {
			fprintf(out, "%s%s", separator, PQgetvalue(res, i, 0));
			separator = "/";
		}
	PQclear(res);
	res = NULL;
	if (out == NULL || fclose(out) != 0)
		fail(errmsg, "out of memory");
	else
		res = copy_ask(copy, list_sql, 1,
		    (const char *const[]){ names }, false, errmsg);
	free(names);
	return res;
}

/* Comes from another host: never a way out of the data directory. */
static bool
is_inside(const char *path)
{
	return path[0] != '\0' && path[0] != '/' && strcmp(path, "..") != 0 &&
	    strncmp(path, "../", 3) != 0 && strstr(path, "/../") == NULL &&
	    strlen(path) < CONF_PATH_MAX && (strlen(path) < 3 ||
	    strcmp(path + strlen(path) - 3, "/..") != 0);
}

int
tree_read(struct copy *copy, char *errmsg)
{
	PGresult *res = list_files(copy, errmsg);
	int i, rows = res != NULL ? PQntuples(res) : 0;

	if (res == NULL)
		return -1;
	copy->entries = calloc((size_t)rows + 1, sizeof(*copy->entries));
	for (i = 0; copy->entries != NULL && i < rows; i++) {
		struct entry *entry = &copy->entries[copy->count];

		if (!is_inside(PQgetvalue(res, i, 0)) ||
		    PQgetlength(res, i, 3) >= CONF_PATH_MAX) {
			PQclear(res);
			return fail(errmsg, "the source server's data "
			    "directory contains a file with an invalid name");
		}
		entry->path = strdup(PQgetvalue(res, i, 0));
		entry->size = strtoull(PQgetvalue(res, i, 1), NULL, 10);
		entry->is_directory = PQgetvalue(res, i, 2)[0] == 't';
		if (!PQgetisnull(res, i, 3) && PQgetvalue(res, i, 3)[0] == '/')
			entry->location = strdup(PQgetvalue(res, i, 3));
		if (entry->path == NULL)
			break;
		copy->total += entry->is_directory ? 0 : entry->size;
		copy->count++;
	}
	PQclear(res);
	return copy->entries != NULL && i == rows ? 0 :
	    fail(errmsg, "out of memory");
}

void
tree_free(struct copy *copy)
{
	size_t i;

	for (i = 0; i < copy->count; i++) {
		free(copy->entries[i].path);
		free(copy->entries[i].location);
	}
	free(copy->entries);
	copy->entries = NULL;
	copy->count = 0;
}

static int
by_path(const void *key, const void *entry)
{
	return strcmp(key, ((const struct entry *)entry)->path);
}

static const struct entry *
find(const struct copy *copy, const char *path)
{
	return bsearch(path, copy->entries, copy->count,
	    sizeof(*copy->entries), by_path);
}

static int
give_up(const char *what, const char *path, char *errmsg)
{
	return fail(errmsg, "could not %s \"%.300s\": %s", what, path,
	    strerror(errno));
}

/* ---- what goes ---- */

static int prune(struct copy *copy, const char *relative, char *errmsg);

static int
remove_one(const char *path, char *errmsg)
{
	struct stat st;

	if (lstat(path, &st) != 0)
		return errno == ENOENT ? 0 : give_up("stat", path, errmsg);
	if (S_ISDIR(st.st_mode) && (file_empty_directory(path, errmsg) != 0 ||
	    rmdir(path) != 0))
		return give_up("remove directory", path, errmsg);
	if (!S_ISDIR(st.st_mode) && unlink(path) != 0)
		return give_up("remove", path, errmsg);
	return 0;
}

/* Now, or when the stage is put in place. */
static int
drop(const struct copy *copy, const char *relative, const char *path,
    char *errmsg)
{
	if (copy->stage == NULL)
		return remove_one(path, errmsg);
	stage_remove(copy->stage, relative);
	return 0;
}

/* Of one that the source has no more: only what is this server's. */
static int
empty_tablespace(const struct copy *copy, const char *relative,
    const char *path, char *errmsg)
{
	char ours[32], inside[3 * CONF_PATH_MAX], below[3 * CONF_PATH_MAX];
	DIR *dir = opendir(path);
	struct dirent *entry;
	int rc = 0;

	snprintf(ours, sizeof(ours), "PG_%d_", PQserverVersion(copy->conn) /
	    10000);
	while (dir != NULL && rc == 0 && (entry = readdir(dir)) != NULL) {
		if (strncmp(entry->d_name, ours, strlen(ours)) != 0)
			continue;
		snprintf(inside, sizeof(inside), "%s/%s", path,
		    entry->d_name);
		snprintf(below, sizeof(below), "%s/%s", relative,
		    entry->d_name);
		rc = drop(copy, below, inside, errmsg);
	}
	if (dir != NULL)
		closedir(dir);
	return rc;
}

/* Beside the directory of this server there may be those of others. */
static bool
is_others(const char *directory, const char *name)
{
	const char *number = directory + strlen(TABLESPACES "/");

	if (strcmp(name, LOST_FOUND) == 0)
		return true;
	if (directory[0] == '\0')
		return name[0] == '.' || strcmp(name, STAGE_NAME) == 0;
	return strncmp(directory, TABLESPACES "/", strlen(TABLESPACES "/")) ==
	    0 && strchr(number, '/') == NULL;
}

/* Another user's directory, or a file system that is mounted there. */
static bool
is_foreign(const struct copy *copy, const char *directory, const char *path)
{
	char above[2 * CONF_PATH_MAX];
	struct stat st, parent;

	tree_path(copy->data_dir, directory, above);
	return lstat(path, &st) == 0 && S_ISDIR(st.st_mode) &&
	    stat(above, &parent) == 0 && (st.st_uid != geteuid() ||
	    st.st_dev != parent.st_dev);
}

/* What the source did not list, and has been fetched all the same. */
static bool
is_staged(const struct copy *copy, const char *relative)
{
	char path[2 * CONF_PATH_MAX];

	stage_path(copy->data_dir, relative, path);
	return copy->stage != NULL && access(path, F_OK) == 0;
}

static int
prune_one(struct copy *copy, const char *relative, const char *name,
    char *errmsg)
{
	char inside[CONF_PATH_MAX], path[2 * CONF_PATH_MAX];
	const struct entry *entry;
	struct stat st;

	if (snprintf(inside, sizeof(inside), "%s%s%s", relative,
	    relative[0] != '\0' ? "/" : "", name) >= (int)sizeof(inside))
		return fail(errmsg, "path \"%.300s\" is too long", inside);
	tree_path(copy->data_dir, inside, path);
	entry = find(copy, inside);
	if (entry == NULL && (is_others(relative, name) ||
	    tree_is_hosts(copy, inside) ||
	    is_foreign(copy, relative, path) || is_staged(copy, inside)))
		return 0;
	if (entry == NULL && strcmp(relative, TABLESPACES) == 0 &&
	    empty_tablespace(copy, inside, path, errmsg) != 0)
		return -1;
	if (entry == NULL)
		return drop(copy, inside, path, errmsg);
	/* Through a link, of a tablespace or of the WAL. */
	if (stat(path, &st) != 0 || S_ISDIR(st.st_mode) !=
	    entry->is_directory)
		return copy->stage == NULL ? remove_one(path, errmsg) :
		    fail(errmsg, "\"%.300s\" has a different file type on the "
		    "source server than on this node",
		    inside);
	return entry->is_directory ? prune(copy, inside, errmsg) : 0;
}

static int
prune(struct copy *copy, const char *relative, char *errmsg)
{
	char path[2 * CONF_PATH_MAX];
	struct dirent *entry;
	int rc = 0;
	DIR *dir;

	tree_path(copy->data_dir, relative, path);
	dir = opendir(path);
	if (dir == NULL)
		return errno == ENOENT ? 0 : give_up("open directory", path,
		    errmsg);
	while (rc == 0 && (entry = readdir(dir)) != NULL)
		if (strcmp(entry->d_name, ".") != 0 &&
		    strcmp(entry->d_name, "..") != 0)
			rc = prune_one(copy, relative, entry->d_name, errmsg);
	closedir(dir);
	return rc;
}

/* ---- what comes ---- */

/*
 * Nobody has said that this place is ours, so what a server has there is
 * somebody's: it may even be the source, on the same host.
 */
static int
check_free(const struct copy *copy, const char *path, char *errmsg)
{
	char prefix[32];
	DIR *dir = opendir(path);
	struct dirent *entry;
	int rc = 0;

	snprintf(prefix, sizeof(prefix), "PG_%d_", PQserverVersion(
	    copy->conn) / 10000);
	while (dir != NULL && rc == 0 && (entry = readdir(dir)) != NULL)
		if (strncmp(entry->d_name, prefix, strlen(prefix)) == 0)
			rc = fail(errmsg, "tablespace directory \"%.300s\" is "
			    "in use by another server; if that server no "
			    "longer exists, empty the directory", path);
	if (dir != NULL)
		closedir(dir);
	return rc;
}

static int
make_link(const struct copy *copy, const char *path, const char *target,
    bool is_ours, char *errmsg)
{
	char now[CONF_PATH_MAX];
	ssize_t n = readlink(path, now, sizeof(now) - 1);

	if (mkdir(target, 0700) != 0 && errno != EEXIST)
		return give_up("create directory", target, errmsg);
	now[n > 0 ? n : 0] = '\0';
	if (strcmp(now, target) == 0)
		return 0;
	if ((!is_ours && check_free(copy, target, errmsg) != 0) ||
	    remove_one(path, errmsg) != 0)
		return -1;
	return symlink(target, path) == 0 ? 0 : give_up("create link", path,
	    errmsg);
}

static int
make_directory(const char *path, char *errmsg)
{
	struct stat st;

	if (lstat(path, &st) == 0) {
		if (S_ISDIR(st.st_mode))
			return 0;
		if (remove_one(path, errmsg) != 0)
			return -1;
	}
	return mkdir(path, 0700) == 0 ? 0 : give_up("create directory", path,
	    errmsg);
}

/* Where a directory is that is no part of the data directory; false: it is
 * one. */
static bool
is_elsewhere(const struct copy *copy, const struct entry *entry,
    char place[CONF_PATH_MAX], bool *is_ours)
{
	const char *name = entry->location != NULL ?
	    strrchr(entry->path, '/') + 1 : entry->path;

	*is_ours = (entry->location != NULL ||
	    strcmp(name, PLACES_WAL) == 0) &&
	    places_find(copy->places, name, place);
	if (!*is_ours && entry->location != NULL)
		strcpy(place, entry->location);
	return *is_ours || entry->location != NULL;
}

/* Beside the old data new directories and links do no harm. */
static int
make_staged(const struct copy *copy, const struct entry *entry,
    const char *path, char *errmsg)
{
	char staged[2 * CONF_PATH_MAX];
	struct stat st;

	if (lstat(path, &st) == 0 && !S_ISDIR(st.st_mode) &&
	    (stat(path, &st) != 0 || !S_ISDIR(st.st_mode)))
		return fail(errmsg, "\"%.300s\" has a different file type on "
		    "the source server than on this node", entry->path);
	stage_path(copy->data_dir, entry->path, staged);
	return mkdir(staged, 0700) == 0 ? 0 : give_up("create directory",
	    staged, errmsg);
}

/* Links first: what is behind them is looked through as well. */
int
tree_shape(struct copy *copy, char *errmsg)
{
	char path[2 * CONF_PATH_MAX], place[CONF_PATH_MAX];
	bool is_ours;
	size_t i;
	int rc = 0;

	for (i = 0; i < copy->count && rc == 0; i++) {
		const struct entry *entry = &copy->entries[i];

		if (!entry->is_directory)
			continue;
		tree_path(copy->data_dir, entry->path, path);
		if (copy->stage != NULL && make_staged(copy, entry, path,
		    errmsg) != 0)
			return -1;
		if (copy->stage != NULL && access(path, F_OK) == 0)
			continue;
		if (is_elsewhere(copy, entry, place, &is_ours))
			rc = make_link(copy, path, place, is_ours, errmsg);
		else
			rc = make_directory(path, errmsg);
	}
	return rc;
}

int
tree_prune(struct copy *copy, char *errmsg)
{
	return prune(copy, "", errmsg);
}
