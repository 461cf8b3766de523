/*
 * tree.c - the files of the source, and the same names here.
 *
 * Decides what a copy leaves out, as pg_basebackup does.  Must never follow a
 * link but those of tablespaces and WAL, nor touch what others have put beside
 * a tablespace.
 */
#include "copy.h"

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/texts.h"
#include "lib/allocate.h"
#include "lib/directory.h"
#include "lib/fail.h"
#include "lib/file.h"
#include "lib/text_buffer.h"
#include "postgres/tablespaces.h"

#define DIGITS		"0123456789"
#define TABLESPACES	"pg_tblspc"

/*
 * Directories whose content is a server's own are listed without it, that of
 * the WAL with the histories of timelines alone.  Entries that belong to the
 * disk, such as lost+found, are not listed.
 */
static const char list_sql[] =
    "WITH RECURSIVE tree (path, size, isdir) AS ("
    " SELECT n, s.size, s.isdir"
    "  FROM unnest(string_to_array($1::text, '/')) AS n,"
    "  pg_stat_file(n, true) AS s"
    " WHERE n !~ '^[.]' AND n <> '" LOST_FOUND "'"
    " UNION ALL"
    /* OFFSET 0 has pg_stat_file() called once, and without a tuplestore. */
    " SELECT p, (s).size, (s).isdir FROM (SELECT t.path || '/' || n AS p,"
    "  pg_stat_file(t.path || '/' || n, true) AS s FROM tree AS t,"
    "  pg_ls_dir(t.path, true, false) AS n"
    " WHERE t.isdir AND n <> '" LOST_FOUND "' AND n NOT LIKE 'pgsql\\_tmp%'"
    "  AND (t.path <> 'pg_wal' OR"
    "  n ~ '^([0-9A-F]{8}[.]history|archive_status)$')"
    "  AND t.path NOT IN ('pg_wal/archive_status',"
    "  'pg_replslot',"
    "  'pg_dynshmem', 'pg_notify', 'pg_serial', 'pg_snapshots',"
    "  'pg_stat_tmp', 'pg_subtrans') OFFSET 0) AS e) "
    "SELECT path, size, isdir, CASE WHEN isdir AND"
    " path ~ '^" TABLESPACES "/[0-9]+$'"
    " THEN pg_tablespace_location(split_part(path, '/', 2)::oid) END"
    " FROM tree WHERE size IS NOT NULL";

/* A backup must not contain these files, which each server writes itself. */
static const char *const unlisted[] = { "postmaster.pid", "postmaster.opts",
	"backup_label", "tablespace_map", "backup_manifest", "current_logfiles",
	"standby.signal", "recovery.signal", "global/pg_control" };

/* Is that path neither taken from the source nor removed here? */
static bool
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
	struct text_buffer out = { 0 };
	char *names;

	if (res == NULL)
		return NULL;
	for (int i = 0; i < PQntuples(res); i++)
		if (!tree_is_hosts(copy, PQgetvalue(res, i, 0)))
			text_add(&out, "%s%s", out.len > 0 ? "/" : "",
			    PQgetvalue(res, i, 0));
	PQclear(res);
	names = text_finish(&out, errmsg);
	if (names == NULL)
		return NULL;
	res = copy_ask(copy, list_sql, 1, (const char *const[]){ names }, false,
	    errmsg);
	free(names);
	return res;
}

/* The journal of a stage has one line for each file. */
static int
check_name(const char *path, char *errmsg)
{
	return strchr(path, '\n') == NULL ? 0 : fail(errmsg, "the file name "
	    "that begins with \"%.*s\" contains a line break; rename that file",
	    (int)strcspn(path, "\n"), path);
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

size_t
tree_position(const struct copy *copy, const char *path)
{
	size_t low = 0, high = copy->count, middle;

	while (low < high) {
		middle = (low + high) / 2;
		if (strcmp(copy->entries[middle].path, path) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

struct entry *
tree_find(const struct copy *copy, const char *path)
{
	const size_t i = tree_position(copy, path);

	return i < copy->count && strcmp(copy->entries[i].path, path) == 0 ?
	    &copy->entries[i] : NULL;
}

/* Returns the name of a file in a directory of relations, or else NULL. */
static const char *
name_among_relations(const char *path)
{
	const char *p;
	int slashes = 0;

	for (p = path; *p != '\0'; p++)
		slashes += *p == '/';
	return (slashes == 1 && text_starts(path, "global/")) ||
		(slashes == 2 && text_starts(path, "base/")) ||
		(slashes == 4 && text_starts(path, TABLESPACES "/")) ?
	    strrchr(path, '/') + 1 :
	    NULL;
}

/* Like tree_relation_suffix(), but for a file's name without its directory. */
static const char *
after_relation_number(const char *name)
{
	static const char *const forks[] = { "_fsm", "_vm", "_init", "" };
	const char *suffix = name + strspn(name, DIGITS), *rest;
	size_t i = 0;

	while (!text_starts(suffix, forks[i]))
		i++;
	rest = suffix + strlen(forks[i]);
	if (rest[0] == '.' && rest[1] != '\0')
		rest += 1 + strspn(rest + 1, DIGITS);
	return suffix != name && *rest == '\0' ? suffix : NULL;
}

const char *
tree_relation_suffix(const char *path)
{
	const char *name = name_among_relations(path);

	return name != NULL ? after_relation_number(name) : NULL;
}

/* Recovery removes the files of temporary and of unlogged relations. */
static bool
is_left_out(const struct copy *copy, const char *path)
{
	const char *name = name_among_relations(path), *suffix;
	char init[PATH_BUFFER_SIZE];

	if (name == NULL || !isdigit((unsigned char)name[name[0] == 't'])) {
		if (text_is_among(path, unlisted, COUNT_OF(unlisted)))
			return true;
		return strstr(path, "/pg_internal.init") != NULL ||
		    strstr(path, "/.s.PGSQL.") != NULL;
	}
	if (name[0] == 't') {
		name += 1 + strspn(name + 1, DIGITS);
		return name[0] == '_' && after_relation_number(name + 1) != NULL;
	}
	suffix = after_relation_number(name);
	if (suffix == NULL || text_starts(suffix, "_init"))
		return false;
	strcpy(mempcpy(init, path, (size_t)(suffix - path)), "_init");
	return tree_find(copy, init) != NULL;
}

static int
by_path(const void *a, const void *b)
{
	return strcmp(((const struct entry *)a)->path,
	    ((const struct entry *)b)->path);
}

static int
sort_and_filter(struct copy *copy, char *errmsg)
{
	bool *left_out = calloc(copy->count + 1, sizeof(*left_out));
	size_t i, kept = 0;

	if (left_out == NULL)
		return fail(errmsg, "out of memory");
	qsort(copy->entries, copy->count, sizeof(*copy->entries), by_path);
	for (i = 0; i < copy->count; i++)
		left_out[i] = is_left_out(copy, copy->entries[i].path);
	for (i = 0; i < copy->count; i++) {
		if (left_out[i]) {
			free(copy->entries[i].path);
			continue;
		}
		copy->total += copy->entries[i].size;
		copy->entries[kept++] = copy->entries[i];
	}
	copy->count = kept;
	free(left_out);
	return 0;
}

int
tree_read(struct copy *copy, char *errmsg)
{
	PGresult *res;
	int i, rows;

	copy_begin_phase(copy, REJOINING_LISTING, 0);
	res = list_files(copy, errmsg);
	rows = res != NULL ? PQntuples(res) : 0;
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
		if (copy->stage != NULL &&
		    check_name(PQgetvalue(res, i, 0), errmsg) != 0) {
			PQclear(res);
			return -1;
		}
		entry->path = strdup(PQgetvalue(res, i, 0));
		entry->is_directory = PQgetvalue(res, i, 2)[0] == 't';
		if (!entry->is_directory)
			entry->size = strtoull(PQgetvalue(res, i, 1), NULL, 10);
		if (!PQgetisnull(res, i, 3) && PQgetvalue(res, i, 3)[0] == '/')
			entry->location = allocate_text(PQgetvalue(res, i, 3));
		if (entry->path == NULL)
			break;
		copy->count++;
	}
	PQclear(res);
	return copy->entries != NULL && i == rows ?
	    sort_and_filter(copy, errmsg) : fail(errmsg, "out of memory");
}

void
tree_leave_out(struct copy *copy, struct entry *entry)
{
	const struct entry *const end = copy->entries + copy->count;
	struct entry *next = entry + 1, *gone;

	while (next < end && text_starts(next->path, entry->path) &&
	    next->path[strlen(entry->path)] == '/')
		next++;
	for (gone = entry; gone < next; gone++) {
		copy->total -= gone->size;
		copy->count--;
		free(gone->path);
		free(gone->location);
		free(gone->pages);
	}
	memmove(entry, next, (size_t)(end - next) * sizeof(*entry));
}

void
tree_free(struct copy *copy)
{
	size_t i;

	for (i = 0; i < copy->count; i++) {
		free(copy->entries[i].path);
		free(copy->entries[i].location);
		free(copy->entries[i].pages);
	}
	free(copy->entries);
	copy->entries = NULL;
	copy->count = 0;
	copy->total = 0;
}

/* Returns the source's tablespace that this node has in a directory, or NULL. */
static const struct entry *
tablespace_in(const struct copy *copy, const char *directory)
{
	size_t i;

	for (i = 0; i < copy->count; i++) {
		if (copy->entries[i].location == NULL)
			continue;
		if (file_is_same(PATH_JOIN(copy->data_dir,
				     copy->entries[i].path),
			directory))
			return &copy->entries[i];
	}
	return NULL;
}

/* ---- what goes ---- */

static int prune(struct copy *copy, const char *relative, char *errmsg);

/* Now, or when the stage is put in place. */
static int
drop(const struct copy *copy, const char *relative, const char *path,
    char *errmsg)
{
	if (copy->stage == NULL)
		return entry_remove(path, errmsg);
	if (check_name(relative, errmsg) != 0)
		return -1;
	stage_remove(copy->stage, relative);
	return 0;
}

/* Of one that the source has no more: only what is this server's. */
static int
empty_tablespace(const struct copy *copy, const char *relative,
    const char *path, char *errmsg)
{
	struct walk walk = directory_walk(path, MATCH_VERSION(copy_major(copy)),
	    errmsg);

	while (walk_next(&walk))
		walk.result = drop(copy, PATH_JOIN(relative, walk.name),
		    walk.path, errmsg);
	return walk.error == ENOTDIR ? 0 : walk.result;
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
	return text_starts(directory, TABLESPACES "/") &&
	    strchr(number, '/') == NULL;
}

/* Another user's directory, or a file system that is mounted there. */
static bool
is_foreign(const struct copy *copy, const char *directory, const char *path)
{
	struct stat st, parent;

	return lstat(path, &st) == 0 && S_ISDIR(st.st_mode) &&
	    stat(PATH_JOIN(copy->data_dir, directory), &parent) == 0 &&
	    (st.st_uid != geteuid() || st.st_dev != parent.st_dev);
}

/* What the source did not list, and has been fetched all the same. */
static bool
is_staged(const struct copy *copy, const char *relative)
{
	char path[PATH_BUFFER_SIZE];

	stage_path(copy->data_dir, relative, path);
	return copy->stage != NULL && access(path, F_OK) == 0;
}

static int
prune_one(struct copy *copy, const char *relative, const char *name,
    char *errmsg)
{
	char inside[CONF_PATH_MAX], path[PATH_BUFFER_SIZE];
	const struct entry *entry;
	struct stat st;

	if (snprintf(inside, sizeof(inside), "%s%s%s", relative,
	    relative[0] != '\0' ? "/" : "", name) >= (int)sizeof(inside))
		return fail(errmsg, "path \"%s\" is too long", inside);
	entry = tree_find(copy, inside);
	if (entry != NULL && entry->is_here)
		return 0;
	path_format(path, "%s/%s", copy->data_dir, inside);
	if (entry == NULL && (is_others(relative, name) ||
	    tree_is_hosts(copy, inside) || wal_is_kept(copy, inside) ||
	    is_foreign(copy, relative, path) || is_staged(copy, inside)))
		return 0;
	if (entry == NULL && strcmp(relative, TABLESPACES) == 0 &&
	    tablespace_in(copy, path) == NULL &&
	    empty_tablespace(copy, inside, path, errmsg) != 0)
		return -1;
	if (entry == NULL)
		return drop(copy, inside, path, errmsg);
	/* Through a link, of a tablespace or of the WAL. */
	if (stat(path, &st) != 0 || S_ISDIR(st.st_mode) !=
	    entry->is_directory)
		return copy->stage == NULL ?
		    entry_remove(path, errmsg) :
		    fail(errmsg,
			"\"%s\" has a different file type on the "
			"source server than on this node",
			inside);
	return entry->is_directory ? prune(copy, inside, errmsg) : 0;
}

static int
prune(struct copy *copy, const char *relative, char *errmsg)
{
	struct walk walk = directory_walk(PATH_JOIN(copy->data_dir, relative),
	    "*", errmsg);

	while (walk_next(&walk))
		walk.result = prune_one(copy, relative, walk.name, errmsg);
	return walk.result;
}

/* ---- what comes ---- */

/*
 * Nobody has said that this place is ours, so what a server has there is
 * somebody's: it may even be the source, on the same host.
 */
static int
check_free(const struct copy *copy, const char *path, char *errmsg)
{
	const int count = directory_count(path,
	    MATCH_VERSION(copy_major(copy)));

	if (count < 0)
		return file_fail(errmsg, "read directory", path);
	if (count == 0)
		return 0;
	return fail(errmsg,
	    "tablespace directory \"%s\" is in use by another server; if "
	    "that server no longer exists, empty the directory",
	    path);
}

static int
make_link(const struct copy *copy, const char *path, const char *target,
    bool is_ours, char *errmsg)
{
	char now[PATH_BUFFER_SIZE];

	if (directory_make_unsynced(target, COPY_DIRECTORY_MODE, errmsg) != 0)
		return -1;
	if (file_read_link(path, now, sizeof(now)) && strcmp(now, target) == 0)
		return 0;
	if ((!is_ours && check_free(copy, target, errmsg) != 0) ||
	    entry_remove(path, errmsg) != 0)
		return -1;
	return symlink(target, path) == 0 ?
	    0 :
	    file_fail(errmsg, "create link", path);
}

static int
make_directory(const char *path, char *errmsg)
{
	struct stat st;

	if (lstat(path, &st) == 0) {
		if (S_ISDIR(st.st_mode))
			return 0;
		if (entry_remove(path, errmsg) != 0)
			return -1;
	}
	return mkdir(path, COPY_DIRECTORY_MODE) == 0 ?
	    0 :
	    file_fail(errmsg, "create directory", path);
}

/*
 * Returns true if the files in a new tablespace's directory are those of a
 * tablespace that only this node still has.  A source with a leftover link has
 * two names for one directory.
 */
static bool
is_inherited(const struct copy *copy, char *location)
{
	const struct entry *user = tablespace_in(copy, location);
	char name[PLACE_NAME_MAX], path[PATH_BUFFER_SIZE];
	char link[PATH_BUFFER_SIZE];
	const char *rest = copy->places;
	struct walk walk;

	if (user != NULL)
		return strcmp(user->location, location) == 0;
	while ((rest = places_next(rest, name, path)) != NULL) {
		snprintf(link, sizeof(link), TABLESPACES "/%s", name);
		if (strcmp(name, PLACES_WAL) != 0 && file_is_same(path, location))
			return tree_find(copy, link) == NULL;
	}
	walk = directory_walk(copy->data_dir, MATCH_TABLESPACES, NULL);
	while (walk_next(&walk))
		walk.result = file_is_same(walk.path, location);
	return walk.result > 0;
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
	if (!*is_ours && entry->location != NULL) {
		strcpy(place, entry->location);
		*is_ours = is_inherited(copy, place);
	}
	return *is_ours || entry->location != NULL;
}

/* Beside the old data new directories and links do no harm. */
static int
make_staged(const struct copy *copy, const struct entry *entry,
    const char *path, char *errmsg)
{
	char staged[PATH_BUFFER_SIZE];
	struct stat st;

	if (lstat(path, &st) == 0 && !S_ISDIR(st.st_mode) &&
	    (stat(path, &st) != 0 || !S_ISDIR(st.st_mode)))
		return fail(errmsg, "\"%s\" has a different file type on "
		    "the source server than on this node", entry->path);
	stage_path(copy->data_dir, entry->path, staged);
	return mkdir(staged, COPY_DIRECTORY_MODE) == 0 ?
	    0 :
	    file_fail(errmsg, "create directory", staged);
}

/* Links first: what is behind them is looked through as well. */
int
tree_shape(struct copy *copy, char *errmsg)
{
	char path[PATH_BUFFER_SIZE], place[CONF_PATH_MAX];
	bool is_ours;
	size_t i;
	int rc = 0;

	for (i = 0; i < copy->count && rc == 0; i++) {
		const struct entry *entry = &copy->entries[i];

		if (!entry->is_directory)
			continue;
		path_format(path, "%s/%s", copy->data_dir, entry->path);
		if (copy->stage != NULL && make_staged(copy, entry, path,
		    errmsg) != 0)
			return -1;
		if (copy->stage != NULL && access(path, F_OK) == 0)
			continue;
		/* The stage syncs every directory that its journal names. */
		if (copy->stage != NULL)
			stage_directory(copy->stage, entry->path);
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
