/*
 * postgres_divergent.c - a data directory whose WAL has left the chain.
 *
 * Keeps that WAL before a rewind takes it back, tells whether a rewind that
 * broke off has changed anything, and whether the whole may be set aside.
 * Must never change the data directory.
 */
#include "postgres/postgres.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "host/postgres_file.h"
#include "lib/fail.h"
#include "lib/file.h"
#include "postgres/postgres_others.h"
#include "postgres/wal_reader.h"

#define LOOK_DEPTH_MAX	64
#define KEPT_BYTES_MAX	(UINT64_C(1) << 30)	/* of one divergence */
#define KEPT_MAX	4			/* divergences */
#define ROOM_BYTES	(UINT64_C(64) << 20)	/* that stays free */
#define COUNTED_MAX	(UINT64_C(8) << 30)	/* more would delay the rewind */

/* ---- has anything been changed? ---- */

static void
mix(uint64_t *hash, const void *bytes, size_t len)
{
	const uint8_t *p = bytes;
	size_t i;

	for (i = 0; i < len; i++)
		*hash = (*hash ^ p[i]) * 1099511628211u;
}

struct look {
	uint64_t sum, bytes;
	char others[CONF_PATH_MAX];	/* that a rewind does not pass */
};

static int	look_below(int dirfd, int depth, struct look *look);

static void
note_others(int dirfd, const char *name, struct look *look)
{
	char link[64], directory[CONF_PATH_MAX], errmsg[ERRMSG_MAX];
	ssize_t n;

	snprintf(link, sizeof(link), "/proc/self/fd/%d", dirfd);
	n = readlink(link, directory, sizeof(directory) - 1);
	directory[n > 0 ? n : 0] = '\0';
	if (postgres_path(look->others, directory, name, errmsg) != 0)
		snprintf(look->others, sizeof(look->others), "%.300s", name);
}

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
look_at(int dirfd, const char *name, int depth, struct look *look)
{
	uint64_t hash = 14695981039346656037u;
	struct look below = { 0 };
	struct stat st, target, parent;
	int fd;

	if (fstatat(dirfd, name, &st, AT_SYMLINK_NOFOLLOW) == -1 ||
	    fstat(dirfd, &parent) == -1)
		return -1;
	target = st;
	if (S_ISLNK(st.st_mode) && leads_to_data(name, depth) &&
	    fstatat(dirfd, name, &target, 0) == -1)
		return -1;
	if (postgres_is_foreign_dir(name, &st, parent.st_dev))
		note_others(dirfd, name, look);
	else if (S_ISDIR(target.st_mode)) {
		fd = openat(dirfd, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
		if (fd == -1 || look_below(fd, depth - 1, &below) != 0)
			return -1;
		if (below.others[0] != '\0')
			memcpy(look->others, below.others,
			    sizeof(look->others));
	}
	mix(&hash, name, strlen(name) + 1);
	mix(&hash, &st.st_ino, sizeof(st.st_ino));
	mix(&hash, &st.st_size, sizeof(st.st_size));
	mix(&hash, &st.st_mtim, sizeof(st.st_mtim));
	mix(&hash, &st.st_ctim, sizeof(st.st_ctim));
	mix(&hash, &below.sum, sizeof(below.sum));
	look->sum += hash;
	look->bytes += below.bytes + (uint64_t)target.st_size;
	return 0;
}

/* Closes dirfd. */
static int
look_below(int dirfd, int depth, struct look *look)
{
	struct dirent *entry;
	int result = 0, error;
	DIR *dir;

	dir = depth > 0 ? fdopendir(dirfd) : NULL;
	if (dir == NULL) {
		close(dirfd);
		return -1;
	}
	while (result == 0 && (errno = 0, entry = readdir(dir)) != NULL) {
		if (strcmp(entry->d_name, ".") == 0 ||
		    strcmp(entry->d_name, "..") == 0)
			continue;
		result = look_at(dirfd, entry->d_name, depth, look);
	}
	if (result == 0 && errno != 0)
		result = -1;
	error = errno;
	closedir(dir);
	errno = error;
	return result;
}

static int
look_through(const struct postgres *pg, struct look *look, char *errmsg)
{
	int fd = open(pg->data_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (fd != -1 && look_below(fd, LOOK_DEPTH_MAX, look) == 0)
		return 0;
	return fail(errmsg, "could not scan directory \"%.300s\": %s",
	    pg->data_dir, strerror(errno));
}

int
postgres_look_of(const struct postgres *pg, char look[POSTGRES_LOOK_MAX],
    char others[CONF_PATH_MAX], char *errmsg)
{
	struct look seen = { 0 };
	char *boot;

	look[0] = others[0] = '\0';
	/* A power cut may leave what was written without the time of it. */
	if (postgres_file_read("/proc/sys/kernel/random/boot_id", &boot,
	    errmsg) != 0)
		return -1;
	boot[strcspn(boot, "\n")] = '\0';
	if (look_through(pg, &seen, errmsg) != 0) {
		free(boot);
		return -1;
	}
	snprintf(look, POSTGRES_LOOK_MAX, "%.64s %016llx", boot,
	    (unsigned long long)seen.sum);
	memcpy(others, seen.others, sizeof(seen.others));
	free(boot);
	return 0;
}

/* ---- may it be kept as a whole? ---- */

/* The one thing that can be at one place only. */
static bool
has_elsewhere(const struct postgres *pg)
{
	char path[CONF_PATH_MAX], errmsg[ERRMSG_MAX];
	struct stat st;

	return postgres_path(path, pg->data_dir, "pg_wal", errmsg) != 0 ||
	    (lstat(path, &st) == 0 && S_ISLNK(st.st_mode)) ||
	    postgres_path(path, pg->data_dir, "pg_tblspc", errmsg) != 0 ||
	    !postgres_is_empty(path);
}

bool
postgres_may_set_aside(const struct postgres *pg, const char *suffix,
    char *errmsg)
{
	char aside[CONF_PATH_MAX];
	struct look seen = { 0 };
	struct statvfs fs;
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
	if (look_through(pg, &seen, errmsg) != 0)
		return false;
	if (seen.others[0] != '\0') {
		fail(errmsg, "\"%s\" does not belong to PostgreSQL and must "
		    "not be moved", seen.others);
		return false;
	}
	if (statvfs(pg->data_dir, &fs) == -1) {
		fail(errmsg, "could not determine the free space in "
		    "\"%.300s\": %s", pg->data_dir, strerror(errno));
		return false;
	}
	room = (uint64_t)fs.f_bavail * fs.f_frsize;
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

typedef int wal_file_fn(const char *directory, const char *name,
	    const char *to, uint64_t *bytes, char *errmsg);

static int
weigh_file(const char *directory, const char *name, const char *to,
    uint64_t *bytes, char *errmsg)
{
	char path[CONF_PATH_MAX];
	struct stat st;

	(void)to;
	if (postgres_path(path, directory, name, errmsg) != 0)
		return -1;
	if (stat(path, &st) == 0)
		*bytes += (uint64_t)st.st_size;
	return 0;
}

static int
keep_file(const char *directory, const char *name, const char *to,
    uint64_t *bytes, char *errmsg)
{
	char path[CONF_PATH_MAX], copy[CONF_PATH_MAX];

	(void)bytes;
	if (postgres_path(path, directory, name, errmsg) != 0 ||
	    postgres_path(copy, to, name, errmsg) != 0)
		return -1;
	return postgres_file_copy(path, copy, errmsg);
}

static int
walk_wal(const struct postgres *pg, const struct postgres_divergence *d,
    wal_file_fn *visit, const char *to, uint64_t *bytes, char *errmsg)
{
	char directory[CONF_PATH_MAX];
	struct dirent *entry;
	int result = 0;
	DIR *dir;

	if (postgres_path(directory, pg->data_dir, "pg_wal", errmsg) != 0)
		return -1;
	dir = opendir(directory);
	if (dir == NULL)
		return fail(errmsg, "could not open directory \"%.300s\": %s",
		    directory, strerror(errno));
	while (result == 0 && (errno = 0, entry = readdir(dir)) != NULL)
		if (is_divergent(d, entry->d_name))
			result = visit(directory, entry->d_name, to, bytes,
			    errmsg);
	if (result == 0 && errno != 0)
		result = fail(errmsg, "could not read directory \"%.300s\": "
		    "%s", directory, strerror(errno));
	closedir(dir);
	return result;
}

static void
remove_kept(const char *directory)
{
	char path[CONF_PATH_MAX], errmsg[ERRMSG_MAX];
	struct dirent *entry;
	DIR *dir = opendir(directory);

	while (dir != NULL && (entry = readdir(dir)) != NULL)
		if (entry->d_name[0] != '.' && postgres_path(path, directory,
		    entry->d_name, errmsg) == 0)
			(void)unlink(path);
	if (dir != NULL)
		closedir(dir);
	(void)rmdir(directory);
}

/* Before another one: the oldest go until there is room for it. */
static void
make_room(const char *divergent)
{
	char path[CONF_PATH_MAX], oldest[CONF_PATH_MAX] = "";
	char errmsg[ERRMSG_MAX];
	struct dirent *entry;
	unsigned count, tries = 0;
	struct stat st;
	time_t first;
	DIR *dir;

	do {
		count = 0;
		first = 0;
		dir = opendir(divergent);
		while (dir != NULL && (entry = readdir(dir)) != NULL) {
			if (entry->d_name[0] == '.' || postgres_path(path,
			    divergent, entry->d_name, errmsg) != 0 ||
			    stat(path, &st) != 0)
				continue;
			if (count++ == 0 || st.st_mtime < first) {
				first = st.st_mtime;
				memcpy(oldest, path, sizeof(oldest));
			}
		}
		if (dir != NULL)
			closedir(dir);
		if (count >= KEPT_MAX)
			remove_kept(oldest);
	} while (count > KEPT_MAX && ++tries < 4 * KEPT_MAX);
}

static int
keep(const struct postgres *pg, struct postgres_divergence *d, char *errmsg)
{
	char divergent[CONF_PATH_MAX], name[64];
	uint64_t bytes = 0, room;
	struct statvfs fs;

	if (postgres_path(divergent, pg->state_dir, "divergent",
	    errmsg) != 0 ||
	    walk_wal(pg, d, weigh_file, NULL, &bytes, errmsg) != 0)
		return -1;
	if (mkdir(divergent, 0700) == -1 && errno != EEXIST)
		return fail(errmsg, "could not create directory "
		    "\"%.300s\": %s", divergent, strerror(errno));
	make_room(divergent);
	if (statvfs(divergent, &fs) == -1)
		return fail(errmsg, "could not determine the free space in "
		    "\"%.300s\": %s", divergent, strerror(errno));
	room = (uint64_t)fs.f_bavail * fs.f_frsize;
	if (bytes > KEPT_BYTES_MAX || room < 2 * bytes + ROOM_BYTES)
		return fail(errmsg, "the diverged WAL is too large to keep "
		    "(%llu bytes, with %llu bytes free)",
		    (unsigned long long)bytes,
		    (unsigned long long)room);
	snprintf(name, sizeof(name), "%08X-%016llX", d->timeline,
	    (unsigned long long)d->from.value);
	if (postgres_path(d->kept, divergent, name, errmsg) != 0)
		return -1;
	remove_kept(d->kept);
	if (mkdir(d->kept, 0700) == -1)
		return fail(errmsg, "could not create directory "
		    "\"%.300s\": %s", d->kept, strerror(errno));
	if (walk_wal(pg, d, keep_file, d->kept, &bytes, errmsg) != 0 ||
	    file_sync_directory(d->kept, errmsg) != 0)
		return -1;
	return file_sync_directory(divergent, errmsg);
}

static void
count_commits(const struct postgres *pg, struct postgres_divergence *d)
{
	char directory[CONF_PATH_MAX], errmsg[ERRMSG_MAX];
	struct wal_reader reader = { .directory = directory,
	    .timeline = d->timeline, .to = d->to,
	    .segment_bytes = (uint32_t)d->segment_bytes };
	uint64_t commits = 0;

	d->counted = d->to.value - d->from.value <= COUNTED_MAX &&
	    postgres_path(directory, pg->data_dir, "pg_wal", errmsg) == 0 &&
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
