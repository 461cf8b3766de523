/*
 * postgres_divergent.c - a data directory whose WAL has left the chain.
 *
 * Keeps that WAL before a rewind takes it back, tells whether a rewind that
 * broke off has changed anything, and whether the whole may be set aside.
 * Must never change the data directory.
 */
#include "postgres/postgres.h"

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
#include "postgres/postgres_others.h"
#include "postgres/tablespaces.h"
#include "postgres/wal_reader.h"

#define LOOK_DEPTH_MAX	64
#define KEPT_BYTES_MAX	(UINT64_C(1) << 30)	/* of one divergence */
#define KEPT_MAX	4			/* divergences */
#define ROOM_BYTES	(UINT64_C(64) << 20)	/* that stays free */
#define COUNTED_MAX	(UINT64_C(8) << 30)	/* more would delay the rewind */

/* ---- has anything been changed? ---- */

struct look {
	uint64_t sum, bytes;
	char others[CONF_PATH_MAX];	/* that a rewind does not pass */
};

static int look_below(const char *directory, int depth, struct look *look,
    char *errmsg);

static bool
leads_to_data(const char *name, int depth)
{
	if (depth == LOOK_DEPTH_MAX)
		return strcmp(name, "pg_wal") == 0;
	return depth == LOOK_DEPTH_MAX - 1 &&
	    name[strspn(name, "0123456789")] == '\0';
}

/*
 * Directories list their entries in any order, so what is found is added up.
 * Of a link to the WAL or to a tablespace both count: itself and what it leads
 * to.  What is behind another link, or in a directory of others, does not.
 */
static int
look_at(const char *path, dev_t device, int depth, struct look *look,
    char *errmsg)
{
	const char *name = basename(path);
	uint64_t hash = FNV_BEGIN;
	struct look below = { 0 };
	struct stat st, target;

	if (lstat(path, &st) == -1)
		return file_fail(errmsg, "stat", path);
	target = st;
	if (S_ISLNK(st.st_mode) && leads_to_data(name, depth) &&
	    stat(path, &target) == -1)
		return file_fail(errmsg, "stat", path);
	if (postgres_is_foreign_dir(name, &st, device))
		snprintf(look->others, sizeof(look->others), "%.500s", path);
	else if (S_ISDIR(target.st_mode)) {
		if (look_below(path, depth - 1, &below, errmsg) != 0)
			return -1;
		if (below.others[0] != '\0')
			memcpy(look->others, below.others,
			    sizeof(look->others));
	}
	hash = fnv_add(hash, name, strlen(name) + 1);
	hash = fnv_add(hash, &st.st_ino, sizeof(st.st_ino));
	hash = fnv_add(hash, &st.st_size, sizeof(st.st_size));
	hash = fnv_add(hash, &st.st_mtim, sizeof(st.st_mtim));
	hash = fnv_add(hash, &st.st_ctim, sizeof(st.st_ctim));
	hash = fnv_add(hash, &below.sum, sizeof(below.sum));
	look->sum += hash;
	look->bytes += below.bytes + (uint64_t)target.st_size;
	return 0;
}

static int
look_below(const char *directory, int depth, struct look *look, char *errmsg)
{
	struct walk walk = directory_walk(directory, "*", errmsg);
	struct stat st = { 0 };

	errno = ELOOP;
	if (depth == 0 || stat(directory, &st) != 0)
		walk.result = file_fail(errmsg, "scan directory", directory);
	while (walk_next(&walk))
		walk.result = look_at(walk.path, st.st_dev, depth, look,
		    errmsg);
	return walk.result;
}

int
postgres_look_of(const struct postgres *pg, char look[POSTGRES_LOOK_MAX],
    char others[CONF_PATH_MAX], char *errmsg)
{
	struct look seen = { 0 };
	SCOPED_FREE char *boot = NULL;

	look[0] = others[0] = '\0';
	/* A power cut may leave what was written without the time of it. */
	if (file_load("/proc/sys/kernel/random/boot_id", &boot, errmsg) != 0)
		return -1;
	boot[strcspn(boot, "\n")] = '\0';
	if (look_below(pg->data_dir, LOOK_DEPTH_MAX, &seen, errmsg) != 0)
		return -1;
	snprintf(look, POSTGRES_LOOK_MAX, "%.64s %016llx", boot,
	    (unsigned long long)seen.sum);
	memcpy(others, seen.others, sizeof(seen.others));
	return 0;
}

/* ---- may it be kept as a whole? ---- */

/* The one thing that can be at one place only. */
static bool
has_elsewhere(const struct postgres *pg)
{
	struct stat st;

	return (lstat(PATH_JOIN(pg->data_dir, "pg_wal"), &st) == 0 &&
		   S_ISLNK(st.st_mode)) ||
	    directory_count(pg->data_dir, MATCH_TABLESPACES) != 0;
}

bool
postgres_may_set_aside(const struct postgres *pg, const char *suffix,
    char *errmsg)
{
	char aside[CONF_PATH_MAX];
	struct look seen = { 0 };
	uint64_t room;

	if (has_elsewhere(pg)) {
		fail(errmsg, "the database has tablespaces or a separate WAL "
		    "directory");
		return false;
	}
	if (snprintf(aside, sizeof(aside), "%s.%s", pg->data_dir, suffix) >=
	    (int)sizeof(aside) || access(aside, F_OK) == 0) {
		fail(errmsg, "an earlier copy of the data directory already "
		    "exists in \"%.300s\"",
		    aside);
		return false;
	}
	if (look_below(pg->data_dir, LOOK_DEPTH_MAX, &seen, errmsg) != 0)
		return false;
	if (seen.others[0] != '\0') {
		fail(errmsg, "\"%s\" does not belong to PostgreSQL and must "
		    "not be moved", seen.others);
		return false;
	}
	if (file_free_space(pg->data_dir, &room, NULL, errmsg) != 0)
		return false;
	if (room < seen.bytes + seen.bytes / 4 + ROOM_BYTES) {
		fail(errmsg, "not enough disk space to keep %llu bytes of old "
		    "data: only %llu bytes are free",
		    (unsigned long long)seen.bytes, (unsigned long long)room);
		return false;
	}
	return true;
}

/* ---- keeping WAL ---- */

/*
 * Of its own timeline only: every other one that was left within the same
 * segment has a file for that, too.
 */
static bool
is_divergent(const struct postgres_divergence *d, const char *name)
{
	char whole[WAL_NAME_MAX];
	struct wal_range file;
	enum wal_kind kind = wal_parse_name(name, d->segment_bytes, &file);

	snprintf(whole, sizeof(whole), "%.24s", name);
	if (kind == WAL_PARTIAL)
		kind = wal_parse_name(whole, d->segment_bytes, &file);
	return kind == WAL_HISTORY || (kind == WAL_SEGMENT &&
	    file.timeline == d->timeline && file.to.value > d->from.value &&
	    file.from.value <= d->to.value);
}

/* Copies the divergent WAL into a directory, or measures it if that is NULL. */
static int
walk_wal(const struct postgres *pg, const struct postgres_divergence *d,
    const char *to, uint64_t *bytes, char *errmsg)
{
	struct walk walk = directory_walk_existing(PATH_JOIN(pg->data_dir,
						       "pg_wal"),
	    "*", errmsg);

	while (walk_next(&walk)) {
		if (!is_divergent(d, walk.name))
			continue;
		if (to == NULL)
			*bytes += entry_measure(walk.path).bytes;
		else
			walk.result = file_copy(walk.path,
			    PATH_JOIN(to, walk.name), errmsg);
	}
	return walk.result;
}

/* A subdirectory is an operator's work, and stays. */
static void
remove_kept(const char *directory)
{
	struct walk walk = directory_walk(directory, MATCH_VISIBLE, NULL);

	while (walk_next(&walk))
		(void)unlink(walk.path);
	(void)rmdir(directory);
}

/* Before another one: the oldest go until there is room for it. */
static void
make_room(const char *divergent)
{
	char oldest[PATH_BUFFER_SIZE] = "";
	unsigned count, tries = 0;
	struct stat st;

	do {
		struct walk walk = directory_walk(divergent, MATCH_VISIBLE,
		    NULL);
		time_t first = 0;

		count = 0;
		while (walk_next(&walk))
			if (stat(walk.path, &st) == 0 &&
			    (count++ == 0 || st.st_mtime < first)) {
				first = st.st_mtime;
				memcpy(oldest, walk.path, sizeof(oldest));
			}
		if (count >= KEPT_MAX)
			remove_kept(oldest);
	} while (count > KEPT_MAX && ++tries < 4 * KEPT_MAX);
}

static int
keep(const struct postgres *pg, struct postgres_divergence *d, char *errmsg)
{
	const char *divergent = PATH_JOIN(pg->state_dir, "divergent");
	char name[64];
	uint64_t bytes = 0, room;

	if (walk_wal(pg, d, NULL, &bytes, errmsg) != 0 ||
	    directory_make(divergent, 0700, errmsg) != 0)
		return -1;
	make_room(divergent);
	if (file_free_space(divergent, &room, NULL, errmsg) != 0)
		return -1;
	if (bytes > KEPT_BYTES_MAX || room < 2 * bytes + ROOM_BYTES)
		return fail(errmsg, "the diverged WAL is too large to keep "
		    "(%llu bytes, with %llu bytes free)",
		    (unsigned long long)bytes,
		    (unsigned long long)room);
	snprintf(name, sizeof(name), "%08X-%016llX", d->timeline,
	    (unsigned long long)d->from.value);
	if (path_store(d->kept, divergent, name, errmsg) != 0)
		return -1;
	remove_kept(d->kept);
	if (mkdir(d->kept, 0700) == -1)
		return file_fail(errmsg, "create directory", d->kept);
	if (walk_wal(pg, d, d->kept, &bytes, errmsg) != 0 ||
	    file_sync_directory(d->kept, errmsg) != 0)
		return -1;
	return file_sync_directory(divergent, errmsg);
}

static void
count_commits(const struct postgres *pg, struct postgres_divergence *d)
{
	const char *directory = PATH_JOIN(pg->data_dir, "pg_wal");
	char errmsg[ERRMSG_MAX];
	struct wal_reader reader = { .directory = directory,
	    .timeline = d->timeline, .to = d->to, .major = pg->major,
	    .segment_bytes = (uint32_t)d->segment_bytes };
	uint64_t commits = 0;

	d->counted = d->to.value - d->from.value <= COUNTED_MAX &&
	    wal_count_commits(&reader, d->from, INT64_MIN, &commits,
	    errmsg) == 0 && reader.ending == WAL_ENDS_AS_ASKED;
	d->commits = d->counted ? commits : 0;
}

void
postgres_keep_wal(const struct postgres *pg, struct postgres_divergence *d)
{
	d->counted = false;
	d->commits = 0;
	d->kept[0] = d->why_not[0] = '\0';
	if (d->segment_bytes == 0 || !lsn_is_known(d->from) ||
	    d->to.value <= d->from.value) {
		snprintf(d->why_not, sizeof(d->why_not), "the WAL position at "
		    "which this node diverged is unknown");
		return;
	}
	count_commits(pg, d);
	if (keep(pg, d, d->why_not) != 0) {
		if (d->kept[0] != '\0')
			remove_kept(d->kept);
		d->kept[0] = '\0';
	}
}
