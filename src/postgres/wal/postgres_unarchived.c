/*
 * postgres_unarchived.c - finds WAL that is missing from the archive, and sets
 * it aside before the data directory is overwritten.
 *
 * A file's name never proves that it belongs to the cluster, because an
 * operator may have started a timeline with the same number on this node.
 */
#include "postgres/postgres_unarchived.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/shorten.h"
#include "core/space.h"
#include "lib/directory.h"
#include "lib/fail.h"
#include "lib/file.h"
#include "postgres_segment.h"

struct wal_dirs {
	const struct postgres *pg;
	uint64_t system_identifier;
	const char *wal, *aside;
};

/* A sorted list of the files in one directory that the archive is missing. */
struct wal_listing {
	struct wal_range *files;
	size_t count, room;
};

static const struct archive_gap *
lack_of(const struct archive_gaps *lacks, struct wal_range file)
{
	uint32_t i;

	for (i = 0; i < lacks->count; i++)
		if (wal_range_has(lacks->list[i].wal, file))
			return &lacks->list[i];
	return NULL;
}

static bool
names_file(const char *name, uint32_t segment_bytes, struct wal_range *file)
{
	const enum wal_kind kind = wal_parse_name(name, segment_bytes, file);

	return kind == WAL_SEGMENT || kind == WAL_HISTORY;
}

static int
add_file(struct wal_listing *listing, struct wal_range file)
{
	struct wal_range *files;

	if (listing->count == listing->room) {
		const size_t room = 2 * listing->room + 64;

		files = reallocarray(listing->files, room, sizeof(*files));
		if (files == NULL)
			return -1;
		listing->room = room;
		listing->files = files;
	}
	listing->files[listing->count++] = file;
	return 0;
}

/*
 * Lists the files in a directory that the archive is missing.  A missing
 * directory counts as empty.  The caller frees listing->files, even on failure.
 */
static int
list_lacking(const char *directory, const struct archive_gaps *lacks,
    struct wal_listing *listing, char *errmsg)
{
	struct walk walk = directory_walk(directory, "*", errmsg);
	struct wal_range file;

	while (walk_next(&walk))
		if (names_file(walk.name, lacks->segment_bytes, &file) &&
		    lack_of(lacks, file) != NULL &&
		    add_file(listing, file) != 0)
			walk.result = fail(errmsg, "out of memory");
	if (listing->count > 0)
		qsort(listing->files, listing->count, sizeof(file),
		    wal_range_compare);
	return walk.result;
}

/*
 * Returns 1 if a file in pg_wal is complete and belongs to the cluster's
 * history, 0 if not, or -1 with errmsg.
 */
static int
is_good(const struct wal_dirs *dirs, const struct archive_gaps *lacks,
    struct wal_range file, char *errmsg)
{
	const struct archive_gap *lack = lack_of(lacks, file);
	const uint32_t blur = lack->exact ? 1 : lacks->segment_bytes;
	uint32_t parent;
	lsn_t begin;

	if (lsn_is_known(lack->begin) &&
	    (postgres_timeline_begin(dirs->pg, file.timeline, &parent, &begin,
		 errmsg) != 0 ||
		begin.value / blur != lack->begin.value / blur))
		return 0;
	return wal_is_history(file) ?
	    1 :
	    postgres_segment_is_complete(dirs->wal, file,
		dirs->system_identifier, errmsg);
}

/* ---- finding ---- */

static bool
is_better(struct wal_range file, struct wal_range best)
{
	return best.timeline == 0 || wal_is_before(file, best);
}

/*
 * Searches one listing.  A file is verified only if it would change the result.
 */
static int
search_in(const struct wal_dirs *dirs, const struct wal_listing *listing,
    bool aside, struct unarchived_search *search, char *errmsg)
{
	struct wal_range file;
	bool first, next;
	size_t i;
	int good;

	for (i = 0; i < listing->count; i++) {
		file = listing->files[i];
		if (archived_is_noted(&search->pushed, file))
			continue;
		if (!aside && !lsn_is_known(search->needed))
			search->needed = file.from;
		first = is_better(file, search->first);
		next = wal_is_before(search->after, file) &&
		    is_better(file, search->next);
		if (!first && !next)
			continue;
		good = aside ? 1 : is_good(dirs, &search->wanted, file, errmsg);
		if (good < 0)
			return -1;
		if (good == 1 && first)
			search->first = file;
		if (good == 1 && next) {
			search->next = file;
			search->next_is_aside = aside;
		}
	}
	return 0;
}

/*
 * pg_wal is searched first.  A file is set aside before it leaves pg_wal, so
 * this order cannot miss it.
 */
int
postgres_find_unarchived(const struct postgres *pg,
    struct unarchived_search *search, char *errmsg)
{
	struct wal_listing in_wal = { 0 }, aside = { 0 };
	const struct wal_dirs dirs = { pg, search->system_identifier,
		PATH_JOIN(pg->data_dir, "pg_wal"),
		PATH_JOIN(pg->state_dir, UNARCHIVED_DIRECTORY) };
	int result = -1;

	if (list_lacking(dirs.wal, &search->wanted, &in_wal, errmsg) == 0 &&
	    search_in(&dirs, &in_wal, false, search, errmsg) == 0 &&
	    list_lacking(dirs.aside, &search->wanted, &aside, errmsg) == 0)
		result = search_in(&dirs, &aside, true, search, errmsg);
	free(in_wal.files);
	free(aside.files);
	return result;
}

/* ---- setting aside ---- */

/*
 * Checks that the agent's disk keeps enough free space after writing `bytes`.
 */
static int
check_room(const char *directory, uint64_t bytes, char *errmsg)
{
	struct space space = { 0 };

	if (file_free_space(directory, &space.free_bytes, &space.total_bytes,
		errmsg) != 0)
		return -1;
	space.free_bytes -= bytes < space.free_bytes ? bytes : space.free_bytes;
	if (space_judge(&space, SPACE_ENOUGH, bytes, 0) == SPACE_ENOUGH)
		return 0;
	return fail(errmsg, "not enough free space in \"%s\"", directory);
}

/*
 * Sets one WAL file aside.  Returns 1 if the copy exists now, 0 if the file is
 * incomplete or not the cluster's, or -1 with errmsg.
 */
static int
keep_file(const struct wal_dirs *dirs, const struct archive_gaps *lacks,
    struct wal_range file, char *errmsg)
{
	const char *part = PATH_JOIN(dirs->aside, ".part");
	char name[WAL_NAME_MAX];
	const char *from = PATH_JOIN(dirs->wal,
	    wal_name(file, lacks->segment_bytes, name));
	const char *to = PATH_JOIN(dirs->aside, name);
	int good;

	if (access(to, F_OK) == 0)
		return 1;
	good = is_good(dirs, lacks, file, errmsg);
	if (good != 1)
		return good;
	if (directory_make(dirs->aside, 0700, errmsg) != 0 ||
	    check_room(dirs->aside, lacks->segment_bytes, errmsg) != 0)
		return -1;
	good = file_copy(from, part, errmsg);
	if (good == 0)
		good = file_rename_unsynced(part, to, errmsg);
	if (good != 0)
		(void)unlink(part);
	return good == 0 ? 1 : -1;
}

void
postgres_keep_unarchived(const struct postgres *pg,
    struct unarchived_keep *keep)
{
	struct wal_listing listing = { 0 };
	char errmsg[ERRMSG_MAX];
	const struct wal_dirs dirs = { pg, keep->system_identifier,
		PATH_JOIN(pg->data_dir, "pg_wal"),
		PATH_JOIN(pg->state_dir, UNARCHIVED_DIRECTORY) };
	int result;
	size_t i;

	if (keep->lacking.count == 0)
		return;
	result = list_lacking(dirs.wal, &keep->lacking, &listing, errmsg);
	for (i = 0; i < listing.count && result >= 0; i++) {
		result = keep_file(&dirs, &keep->lacking, listing.files[i],
		    errmsg);
		keep->kept += result == 1;
	}
	free(listing.files);
	if (keep->kept > 0 &&
	    (file_sync_directory(dirs.aside, errmsg) != 0 ||
		file_sync_parent(dirs.aside, errmsg) != 0))
		result = -1;
	if (result < 0)
		shorten_copy(keep->why_not, sizeof(keep->why_not), errmsg);
}

/* ---- discarding ---- */

/*
 * Returns true if the archive may be missing the file.  A full list may have
 * been truncated, so any file after its last entry counts as missing.
 */
static bool
may_be_lacking(const struct archive_gaps *lacking, struct wal_range file)
{
	return lack_of(lacking, file) != NULL ||
	    (lacking->count == ARCHIVE_GAPS_MAX &&
		wal_is_before(lacking->list[lacking->count - 1].wal, file));
}

bool
postgres_tidy_unarchived(const struct postgres *pg,
    const struct archive_gaps *lacking, bool crowded)
{
	const char *path = PATH_JOIN(pg->state_dir, UNARCHIVED_DIRECTORY);
	struct walk walk = directory_walk(path, MATCH_VISIBLE, NULL);
	struct wal_range file, newest = { 0 };
	char name[WAL_NAME_MAX];

	while (walk_next(&walk))
		if (!names_file(walk.name, lacking->segment_bytes, &file) ||
		    !may_be_lacking(lacking, file))
			(void)unlink(walk.path);
		else if (wal_is_before(newest, file))
			newest = file;
	if (crowded && newest.timeline != 0)
		(void)unlink(PATH_JOIN(path,
		    wal_name(newest, lacking->segment_bytes, name)));
	return newest.timeline != 0;
}

int
postgres_give_up_archiving(const struct postgres *pg, lsn_t end,
    uint32_t segment_bytes, char *errmsg)
{
	const char *path = PATH_JOIN(pg->data_dir, "pg_wal/archive_status");
	struct walk walk = directory_walk_existing(path, "+([0-9A-F]).ready",
	    errmsg);
	struct wal_range file;

	while (walk_next(&walk)) {
		const char *name = PATH_FORMAT("%.*s",
		    (int)strcspn(walk.name, "."), walk.name);

		if (wal_parse_name(name, segment_bytes, &file) == WAL_SEGMENT &&
		    file.to.value <= end.value)
			(void)rename(walk.path,
			    PATH_FORMAT("%s/%s.done", path, name));
	}
	return walk.result;
}

void
postgres_rename_partial_wal(const struct postgres *pg)
{
	const char *wal = PATH_JOIN(pg->data_dir, "pg_wal");
	struct walk walk = directory_walk(wal, "+([0-9A-F]).partial", NULL);

	while (walk_next(&walk)) {
		const char *name = PATH_FORMAT("%.*s",
		    (int)strcspn(walk.name, "."), walk.name);
		const char *segment = PATH_JOIN(wal, name);
		const char *status = PATH_FORMAT("%s/archive_status/%s", wal,
		    name);
		const char *done = PATH_FORMAT("%s.done", status);

		/* A file without a status file is not PostgreSQL's. */
		if (access(segment, F_OK) != 0 &&
		    (rename(PATH_FORMAT("%s.partial.ready", status), done) ==
			    0 ||
			rename(PATH_FORMAT("%s.partial.done", status), done) ==
			    0))
			(void)rename(walk.path, segment);
	}
}
