/*
 * postgres_restored_take.c - a restored copy becomes the data directory.
 *
 * By renaming where both are on one file system, else by copying.  Must never
 * remove a part of the copy before that is durably in its place.
 */
#include "postgres_restored.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "child.h"
#include "fail.h"
#include "file.h"
#include "log.h"
#include "postgres_file.h"
#include "tablespaces.h"

#define CLEARED	"cleared"	/* in its directory: the old data are gone */

static bool
is_there(const char *directory, const char *name)
{
	char path[CONF_PATH_MAX], errmsg[ERRMSG_MAX];
	struct stat st;

	return postgres_path(path, directory, name, errmsg) == 0 &&
	    lstat(path, &st) == 0;
}

static int
is_entry(const struct dirent *entry)
{
	return strcmp(entry->d_name, ".") != 0 &&
	    strcmp(entry->d_name, "..") != 0;
}

typedef int entry_fn(const char *from, const char *to, const char *name,
    const void *arg, char *errmsg);

/* A directory that is not there has none. */
static int
each_entry(const char *from, const char *to, entry_fn *visit, const void *arg,
    char *errmsg)
{
	struct dirent **entries = NULL;
	const int count = scandir(from, &entries, is_entry, NULL);
	int i, result = 0;

	if (count < 0)
		return errno == ENOENT ? 0 : fail(errmsg, "could not read "
		    "\"%s\": %s", from, strerror(errno));
	for (i = 0; i < count; i++) {
		if (result == 0)
			result = visit(from, to, entries[i]->d_name, arg, errmsg);
		free(entries[i]);
	}
	free(entries);
	return result;
}

/* ---- before ---- */

static int
copy_conf(const char *from, const char *to, const char *name, const void *arg,
    char *errmsg)
{
	char source[CONF_PATH_MAX], target[CONF_PATH_MAX];
	const char *dot = strrchr(name, '.');
	struct stat st;

	(void)arg;
	if (dot == NULL || strcmp(dot, ".conf") != 0)
		return 0;
	if (postgres_path(source, from, name, errmsg) != 0 ||
	    postgres_path(target, to, name, errmsg) != 0)
		return -1;
	if (stat(source, &st) != 0 || !S_ISREG(st.st_mode))
		return 0;
	(void)unlink(target);
	return postgres_file_copy(source, target, errmsg);
}

int
restored_prepare(const struct postgres *pg, const struct restored *copy,
    const struct lineage_turn *turn, char *errmsg)
{
	if (is_there(copy->dir, CLEARED))
		return 0;
	if (postgres_stop_alone(&copy->pg, POSTGRES_ALONE_MS, errmsg) != 0 ||
	    restored_note_turn(copy, turn, errmsg) != 0)
		return -1;
	return each_entry(pg->data_dir, copy->pg.data_dir, copy_conf, NULL,
	    errmsg);
}

/* ---- moving ---- */

static int
run(const char *const *argv, char *errmsg)
{
	static const char *const env[] = { "LC_ALL=C", NULL };

	return child_run(argv, env, NULL, 0, NULL, 0, errmsg) == 0 ? 0 : -1;
}

/* What has its name there is whole: a copy gets it last. */
static int
move_entry(const char *from, const char *to, const char *name, const void *arg,
    char *errmsg)
{
	char source[CONF_PATH_MAX], target[CONF_PATH_MAX], half[CONF_PATH_MAX];
	const char *const forget[] = { "/bin/rm", "-rf", "--", half, NULL };
	const char *const copy[] = { "/bin/cp", "-a", "--", source, half, NULL };
	const char *const flush[] = { "/bin/sync", "-f", "--", to, NULL };

	(void)arg;
	if (postgres_path(source, from, name, errmsg) != 0 ||
	    postgres_path(target, to, name, errmsg) != 0 ||
	    postgres_path(half, to, "failoverd.moving", errmsg) != 0)
		return -1;
	if (is_there(to, name) || rename(source, target) == 0)
		return 0;
	if (errno == EXDEV) {
		if (run(forget, errmsg) != 0 || run(copy, errmsg) != 0 ||
		    run(flush, errmsg) != 0)
			return -1;
		if (rename(half, target) == 0)
			return 0;
	}
	return fail(errmsg, "could not move \"%.300s\" to \"%.300s\": %s",
	    source, to, strerror(errno));
}

static int
move_all(const char *from, const char *to, char *errmsg)
{
	if (mkdir(to, 0700) != 0 && errno != EEXIST)
		return fail(errmsg, "could not create directory \"%s\": %s", to,
		    strerror(errno));
	return each_entry(from, to, move_entry, NULL, errmsg) != 0 ? -1 :
	    file_sync_directory(to, errmsg);
}

/* What is behind that name goes to place, and the name becomes a link to it. */
static int
move_behind_link(const char *directory, const char *name, const char *place,
    char *errmsg)
{
	char path[CONF_PATH_MAX], fresh[CONF_PATH_MAX], old[CONF_PATH_MAX];
	struct stat st;

	if (postgres_path(path, directory, name, errmsg) != 0 ||
	    postgres_path(fresh, directory, "../link.new", errmsg) != 0 ||
	    postgres_path(old, directory, "../pg_wal.moved", errmsg) != 0)
		return -1;
	if (file_is_same(path, place))
		return 0;
	if (move_all(path, place, errmsg) != 0)
		return -1;
	(void)unlink(fresh);
	if ((lstat(path, &st) == 0 && S_ISDIR(st.st_mode) &&
	    rename(path, old) != 0) || symlink(place, fresh) != 0 ||
	    rename(fresh, path) != 0)
		return fail(errmsg, "could not make the link \"%s\": %s", path,
		    strerror(errno));
	return file_sync_directory(directory, errmsg);
}

struct places {
	const char *data_dir;
	char text[PLACES_SIZE];
};

/* One that has been dropped since has no place here any more. */
static int
move_tablespace(const char *from, const char *to, const char *name,
    const void *arg, char *errmsg)
{
	const struct places *places = arg;
	char place[CONF_PATH_MAX];
	struct stat st;

	(void)to;
	if (postgres_path(place, from, name, errmsg) != 0)
		return -1;
	if (lstat(place, &st) != 0 || !S_ISLNK(st.st_mode))
		return 0;
	if (!places_find(places->text, name, place) && snprintf(place,
	    sizeof(place), "%s.tablespace-%s", places->data_dir, name) >=
	    (int)sizeof(place))
		return fail(errmsg, "the path of tablespace %s is too long", name);
	return move_behind_link(from, name, place, errmsg);
}

/* ---- the old data ---- */

/* What is kept elsewhere can exist only once. */
static int
clear(const struct postgres *pg, const struct restored *copy, bool has_places,
    char *errmsg)
{
	char path[CONF_PATH_MAX], suffix[32];

	if (is_there(copy->dir, CLEARED))
		return 0;
	snprintf(suffix, sizeof(suffix), "before-restore-%" PRIu32,
	    copy->timeline);
	if (!has_places && !postgres_is_empty(pg->data_dir) &&
	    postgres_set_aside(pg, suffix, errmsg) == 0)
		log_warning("backup", "the old data directory is kept as "
		    "\"%s.%s\"", pg->data_dir, suffix);
	else if (postgres_remove_data(pg, errmsg) != 0)
		return -1;
	return postgres_path(path, copy->dir, CLEARED, errmsg) != 0 ? -1 :
	    file_write_text(path, "", errmsg);
}

int
restored_put_in_place(const struct postgres *pg, const struct restored *copy,
    char *errmsg)
{
	struct places places = { .data_dir = pg->data_dir };
	char path[CONF_PATH_MAX];
	int found;

	if (postgres_path(path, pg->state_dir, "markers/" PLACES_FILE,
	    errmsg) != 0)
		return -1;
	found = file_exists(path, errmsg);
	if (found < 0 || (found == 1 && file_read_text(path, places.text,
	    sizeof(places.text), errmsg) != 0) ||
	    clear(pg, copy, found == 1, errmsg) != 0)
		return -1;
	if (places_find(places.text, PLACES_WAL, path) &&
	    !is_there(pg->data_dir, PLACES_WAL) &&
	    move_behind_link(copy->pg.data_dir, PLACES_WAL, path, errmsg) != 0)
		return -1;
	if (postgres_path(path, copy->pg.data_dir, "pg_tblspc", errmsg) != 0 ||
	    each_entry(path, NULL, move_tablespace, &places, errmsg) != 0)
		return -1;
	return move_all(copy->pg.data_dir, pg->data_dir, errmsg);
}
