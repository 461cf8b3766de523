/*
 * postgres_timeline.c - the timeline history files of the local cluster.
 *
 * Reads them, reserves numbers that were given up, and takes away what would
 * lead a standby astray; says where the WAL of a timeline ends.  Must never
 * touch the history of the timeline that the WAL here is on, nor of one before.
 */
#include "postgres_timeline.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/mutant.h"
#include "core/wal_end.h"
#include "lib/allocate.h"
#include "lib/directory.h"
#include "lib/fail.h"
#include "lib/file.h"
#include "lib/log.h"
#include "lib/text_buffer.h"
#include "postgres/wal_reader.h"

#define WAL_START	0x1000000u	/* where initdb begins */
#define RESERVED	"never used: reserved by failoverd"
#define WAL_PAGE	8192	/* more than the header of any record */

int
postgres_timeline_begin(const struct postgres *pg, uint32_t timeline,
    uint32_t *parent, lsn_t *begin, char *errmsg)
{
	const char *path = HISTORY_PATH(pg->data_dir, timeline);
	SCOPED_FREE char *text = NULL;
	const char *rest;
	bool found = false;

	*parent = 0;
	begin->value = 0;
	if (timeline <= 1)
		return 0;
	if (file_load(path, &text, errmsg) != 0)
		return -1;
	/* The last line counts. */
	for (rest = text; timeline_history_next(&rest, parent, begin);)
		found = true;
	return found ? 0 : fail(errmsg, "timeline history file \"%.300s\" does "
	    "not name a parent timeline", path);
}

/* Is what stands for timeline harmless: does it fork below replay_lsn? */
static int
check_history(const struct postgres *pg, uint32_t timeline, lsn_t replay_lsn,
    char *errmsg)
{
	char lsn[LSN_TEXT_MAX];
	uint32_t parent;
	lsn_t begin;

	if (postgres_timeline_begin(pg, timeline, &parent, &begin,
	    errmsg) != 0)
		return -1;
	if (begin.value < replay_lsn.value)
		return 0;
	(void)fail(errmsg, "it follows timeline %u, which forks off at %s, but "
	    "has none of its WAL", timeline, lsn_format(begin, lsn));
	return POSTGRES_HISTORY_AHEAD;
}

static int
plant_one(const struct postgres *pg, uint32_t timeline, uint32_t current,
    const char *ancestors, lsn_t fork, char *errmsg)
{
	/* PostgreSQL removes xlogtemp.* at its next start. */
	const char *temporary = PATH_JOIN(pg->data_dir,
	    "pg_wal/xlogtemp.failoverd");
	struct file_writing how = { .mode = file_mode_in(pg->data_dir),
	    .inherit = true, .temporary = temporary };
	struct text_buffer out = { 0 };
	SCOPED_FREE char *text = NULL;
	char lsn[LSN_TEXT_MAX];

	text_add(&out, "%s", ancestors == NULL ? "" : ancestors);
	text_end_line(&out);
	text_add(&out, "%u\t%s\t" RESERVED "\n", current,
	    lsn_format(fork, lsn));
	if ((text = text_finish(&out, errmsg)) == NULL)
		return -1;
	how.bytes = text;
	how.len = strlen(text);
	return file_write(HISTORY_PATH(pg->data_dir, timeline), &how, errmsg);
}

int
postgres_plant_histories(const struct postgres *pg, uint32_t current,
    uint32_t expected, lsn_t replay_lsn, char *errmsg)
{
	const char *path = HISTORY_PATH(pg->data_dir, expected);
	SCOPED_FREE char *ancestors = NULL;
	uint32_t timeline, parent;
	int result = 0;
	lsn_t fork = { WAL_START };

	if (current == 0 || expected <= current || replay_lsn.value < 2)
		return fail(errmsg, "could not prepare timeline %u: the "
		    "current timeline is %u", expected, current);
	if (access(path, F_OK) == 0)
		return fail(errmsg, "could not prepare timeline %u: \"%.300s\" "
		    "already exists", expected, path);
	if (expected == current + 1)
		return 0;
	/*
	 * The planted histories fork as low as the current timeline allows, so
	 * that no standby on it, however far behind, can follow one by mistake.
	 */
	if (current > 1 &&
	    (file_load(HISTORY_PATH(pg->data_dir, current), &ancestors,
	    errmsg) != 0 ||
	    postgres_timeline_begin(pg, current, &parent, &fork, errmsg) != 0))
		return -1;
	if (fork.value >= replay_lsn.value)
		fork.value = replay_lsn.value - 1;
	for (timeline = current + 1; timeline < expected && result == 0;
	    timeline++) {
		if (access(HISTORY_PATH(pg->data_dir, timeline), F_OK) == 0)
			result = check_history(pg, timeline, replay_lsn,
			    errmsg);
		else
			result = plant_one(pg, timeline, current, ancestors,
			    fork, errmsg);
	}
	return result;
}

/* --- Before a start ------------------------------------------------------- */

/* Where that history leaves timeline; 0 = it is not in it. */
static lsn_t
left_at(const char *text, uint32_t timeline)
{
	lsn_t left = { 0 }, end;
	uint32_t parent;

	while (timeline_history_next(&text, &parent, &end))
		if (parent == timeline)
			left = end;
	return left;
}

static bool
is_dead_end(const struct postgres_control *control, const char *text)
{
	bool reserved = strstr(text, RESERVED) != NULL;

	return walend_is_dead_end(reserved, left_at(text, control->timeline),
	    (lsn_t){ control->checkpoint_lsn.value + 1 }) ||
	    (lsn_is_known(control->min_recovery_lsn) &&
	    walend_is_dead_end(reserved, left_at(text,
	    control->min_recovery_timeline), control->min_recovery_lsn));
}

static uint32_t
own_timeline(const struct postgres_control *control)
{
	return control->min_recovery_timeline > control->timeline ?
	    control->min_recovery_timeline : control->timeline;
}

/* Finds the timeline that PostgreSQL would follow, in the same way. */
static uint32_t
newest_timeline(const struct postgres *pg, uint32_t timeline)
{
	while (access(HISTORY_PATH(pg->data_dir, timeline + 1), F_OK) == 0)
		timeline++;
	return timeline;
}

static int
check_sizes(const struct postgres_control *control, char *errmsg)
{
	if (control->segment_bytes == 0 || control->page_bytes < 1024 ||
	    control->page_bytes > WAL_PAGE_BYTES_MAX)
		return fail(errmsg, "the WAL segment size is unknown");
	return 0;
}

/*
 * Returns true if the file has no WAL that the original lacks.  PostgreSQL fills
 * the rest of such a copy with its last page, whose address is then wrong.
 */
static bool
is_mere_copy(const char *path, const char *original)
{
	const int fd = open(path, O_RDONLY | O_CLOEXEC);
	const int other = open(original, O_RDONLY | O_CLOEXEC);
	char page[WAL_PAGE_BYTES_MAX], same[WAL_PAGE_BYTES_MAX];
	struct wal_page_header first = { 0 };
	size_t size = WAL_PAGE_BYTES_MIN;
	uint64_t address, at = 0;
	ssize_t len;

	if (pread(fd, &first, sizeof(first), 0) > 0 &&
	    first.page_bytes > size && first.page_bytes <= sizeof(page))
		size = first.page_bytes;
	for (; (len = read(fd, page, size)) == (ssize_t)size; at += size) {
		size_t used = size;

		memcpy(&address, page + offsetof(struct wal_page_header,
		    address), sizeof(address));
		if (address == 0 ||
		    (first.address != 0 && address != first.address + at))
			continue;
		while (page[used - 1] == '\0')
			used--;
		if (pread(other, same, size, (off_t)at) != len ||
		    memcmp(page, same, used) != 0)
			break;
	}
	close(fd);
	close(other);
	return len == 0 || RULE_OFF("only-copy-dropped");
}

bool
postgres_is_stray_copy(const char *path)
{
	const char *name = basename(path), *directory = PATH_PARENT(path);
	const uint32_t timeline = wal_name_timeline(name);
	struct walk walk;
	bool is_copy;

	if (timeline <= 1 ||
	    entry_exists(directory, PATH_FORMAT("%08X.history", timeline)))
		return false;
	/* A timeline that begins with a segment gets an empty one. */
	is_copy = is_mere_copy(path, "");
	walk = directory_walk(directory, PATH_FORMAT("????????%s", name + 8),
	    NULL);
	while (walk_next(&walk))
		is_copy |= wal_name_timeline(walk.name) < timeline &&
		    is_mere_copy(path, walk.path);
	return is_copy;
}

/* Such a copy would later pass for WAL of whichever primary gets that timeline. */
static int
drop_stray_copies(const struct postgres *pg, uint32_t newest, char *errmsg)
{
	struct walk walk = directory_walk(PATH_JOIN(pg->data_dir, "pg_wal"),
	    "*", NULL);
	int result = 0;

	while (walk_next(&walk))
		if (result == 0 && wal_name_timeline(walk.name) > newest &&
		    postgres_is_stray_copy(walk.path))
			result = file_remove(walk.path, errmsg);
	return result;
}

/* A directory that cannot be listed may have some. */
static bool
has_wal_from(const struct postgres *pg, uint32_t timeline)
{
	struct walk walk = directory_walk(PATH_JOIN(pg->data_dir, "pg_wal"),
	    "????????????????????????", NULL);
	bool has_wal = walk.error != 0;

	while (walk_next(&walk))
		has_wal |= wal_name_timeline(walk.name) >= timeline;
	return has_wal;
}

int
postgres_drop_dead_ends(const struct postgres *pg,
    const struct postgres_control *control, bool was_ahead, char *errmsg)
{
	uint32_t own = own_timeline(control), newest;
	char *text;
	bool dead;

	for (newest = newest_timeline(pg, own); newest > own; newest--) {
		const char *path = HISTORY_PATH(pg->data_dir, newest);

		if (file_load(path, &text, errmsg) != 0)
			return -1;
		dead = is_dead_end(control, text) ||
		    (was_ahead && !has_wal_from(pg, newest));
		free(text);
		if (!dead)
			break;
		if (file_remove(path, errmsg) != 0)
			return -1;
	}
	return drop_stray_copies(pg, newest, errmsg);
}

static void
wal_path(const struct postgres *pg, uint32_t timeline, uint64_t number,
    uint64_t segment_bytes, char path[PATH_BUFFER_SIZE])
{
	/* Any byte names the file, but LSN 0 would name the history. */
	const struct wal_range file = { .timeline = timeline,
	    .from = { number * segment_bytes + 1 } };
	char name[WAL_NAME_MAX];

	path_format(path, "%s/pg_wal/%s", pg->data_dir,
	    wal_name(file, (uint32_t)segment_bytes, name));
}

/* Is there anything in it? */
static bool
is_written(const char *page, ssize_t len)
{
	while (len > 0 && page[len - 1] == '\0')
		len--;
	return len > 0;
}

int
postgres_cut_wal(const struct postgres *pg, uint64_t segment_bytes,
    uint32_t timeline, lsn_t fork, char *errmsg)
{
	uint64_t offset;
	char path[PATH_BUFFER_SIZE], page[WAL_PAGE];
	size_t len = sizeof(page);
	int fd, result = 0;
	ssize_t got;

	if (segment_bytes == 0)
		return fail(errmsg, "the WAL segment size is unknown");
	offset = fork.value % segment_bytes;
	wal_path(pg, timeline, fork.value / segment_bytes, segment_bytes, path);
	fd = open(path, O_RDWR | O_CLOEXEC);
	if (fd == -1)
		return errno == ENOENT ? 0 :
					 file_fail(errmsg, "open file", path);
	if (len > segment_bytes - offset)
		len = segment_bytes - offset;
	got = pread(fd, page, len, (off_t)offset);
	if (got < 0)
		result = file_fail(errmsg, "read file", path);
	else if (is_written(page, got)) {
		memset(page, 0, len);
		if (pwrite(fd, page, len, (off_t)offset) != (ssize_t)len ||
		    fsync(fd) != 0)
			result = file_fail(errmsg, "write file", path);
	}
	close(fd);
	return result;
}

/* A primary writes whole pages, with zeros behind its last record. */
bool
postgres_has_wal_beyond(const struct postgres *pg,
    const struct postgres_control *control, uint32_t timeline, lsn_t fork)
{
	char path[PATH_BUFFER_SIZE], page[WAL_PAGE_BYTES_MAX];
	char errmsg[ERRMSG_MAX];
	uint64_t offset, begin, address;
	ssize_t len;
	int fd;

	if (check_sizes(control, errmsg) != 0 ||
	    file_exists(HISTORY_PATH(pg->data_dir, timeline + 1), errmsg) != 0)
		return true;
	wal_path(pg, timeline, fork.value / control->segment_bytes,
	    control->segment_bytes, path);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd == -1)
		return errno != ENOENT;
	offset = fork.value % control->page_bytes;
	begin = fork.value - offset;
	len = pread(fd, page, control->page_bytes,
	    (off_t)(begin % control->segment_bytes));
	close(fd);
	if (len != (ssize_t)control->page_bytes)
		return true;
	/* With another LSN it is a page of an older file that is used again. */
	memcpy(&address, page + offsetof(struct wal_page_header, address),
	    sizeof(address));
	return address == begin && is_written(page + offset,
	    len - (ssize_t)offset);
}

/* ---- the shutdown checkpoint ---- */

/* Header 24, data header 2, and struct CheckPoint. */
#define CHECKPOINT_BYTES(major) \
	(26u + PG_CONSTANT(sizeof(CheckPoint), (major) < 19 ? 88u : 96u))
#define CHECKPOINT_BYTES_MAX	512u

/* A record begins with its length, which is always in its first page. */
static uint32_t
checkpoint_bytes(const struct postgres *pg,
    const struct postgres_control *control)
{
	const uint64_t at = control->checkpoint_lsn.value;
	const uint64_t page = at - at % control->page_bytes;
	char path[PATH_BUFFER_SIZE];
	uint64_t header[2] = { 0 };
	uint32_t len = 0;
	bool known;
	int fd;

	wal_path(pg, control->timeline, at / control->segment_bytes,
	    control->segment_bytes, path);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	known = fd != -1 && pread(fd, header, sizeof(header),
	    (off_t)(page % control->segment_bytes)) ==
	    (ssize_t)sizeof(header) && header[1] == page &&
	    pread(fd, &len, sizeof(len), (off_t)(at %
	    control->segment_bytes)) == (ssize_t)sizeof(len);
	file_close(fd);
	if (known && len >= CHECKPOINT_BYTES(13) && len <= CHECKPOINT_BYTES_MAX)
		return len;
	return CHECKPOINT_BYTES(pg->major);
}

lsn_t
postgres_checkpoint_end(const struct postgres *pg,
    const struct postgres_control *control)
{
	uint64_t at = control->checkpoint_lsn.value, left, room;

	if (control->page_bytes == 0 || control->segment_bytes == 0)
		return control->checkpoint_lsn;
	/* Records are aligned to 8. */
	for (left = (checkpoint_bytes(pg, control) + 7) & ~7u; left > 0;) {
		room = control->page_bytes - at % control->page_bytes;
		if (room > left)
			room = left;
		at += room;
		left -= room;
		if (left > 0)
			at += wal_page_header_bytes(at, control->segment_bytes);
	}
	return (lsn_t){ at };
}

/* ---- the first file of a timeline ---- */

/*
 * How far a WAL file has been received: up to the last page that says that it
 * is there, and of that one what is written.  Others are of an older file that
 * was used again.  -1: not all of it can be read, and nothing may rest on it.
 */
static int
received_bytes(const char *path, uint64_t begin,
    const struct postgres_control *control, uint64_t *received, char *errmsg)
{
	uint64_t at, address[2], last = UINT64_MAX;
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	char page[WAL_PAGE_BYTES_MAX];
	ssize_t len = 0;
	bool whole = true;

	*received = 0;
	if (fd == -1 && errno == ENOENT)
		return 0;
	/* The second eight bytes of a page are its LSN. */
	for (at = 0; at < control->segment_bytes && whole;
	    at += control->page_bytes) {
		whole = pread(fd, address, sizeof(address), (off_t)at) ==
		    (ssize_t)sizeof(address);
		if (whole && address[1] == begin + at)
			last = at;
	}
	if (whole && last != UINT64_MAX) {
		len = pread(fd, page, control->page_bytes, (off_t)last);
		whole = len == (ssize_t)control->page_bytes;
	}
	file_close(fd);
	if (!whole)
		return fail(errmsg, "could not read all of file \"%.300s\"; "
		    "leaving it unchanged", path);
	while (len > 0 && page[len - 1] == '\0')
		len--;
	*received = len > 0 ? last + (uint64_t)len : 0;
	return 0;
}

/* What has been acknowledged is on the disk before its old place is lost. */
static int
move_durably(const char *from, const char *to, char *errmsg)
{
	if (file_sync(from, false, errmsg) != 0)
		return -1;
	return file_rename(from, to, errmsg) == 0 ? 0 : -1;
}

/* With `undo`, a timeline without WAL of its own is removed, and no other. */
static int
mend_first_file(const struct postgres *pg, uint32_t timeline, bool undo,
    const struct postgres_control *control, char *errmsg)
{
	uint64_t segment_bytes = control->segment_bytes;
	char path[PATH_BUFFER_SIZE], before[PATH_BUFFER_SIZE];
	uint64_t number, begin, received, received_before;
	uint32_t parent;
	lsn_t fork;
	int found;

	if (postgres_timeline_begin(pg, timeline, &parent, &fork,
	    errmsg) != 0)
		return -1;
	number = fork.value / segment_bytes;
	begin = number * segment_bytes;
	if (fork.value == begin && !undo)
		return 0;
	wal_path(pg, timeline, number, segment_bytes, path);
	wal_path(pg, parent, number, segment_bytes, before);
	found = file_exists(path, errmsg);
	if (found < 0 || (found == 0 && !undo))
		return found;
	if (received_bytes(path, begin, control, &received, errmsg) != 0 ||
	    received_bytes(before, begin, control, &received_before,
	    errmsg) != 0)
		return -1;
	if (undo) {
		if (received > fork.value - begin || received > received_before)
			return 0;
		log_warning("act", "removing timeline %u from pg_wal, because "
		    "its promotion was killed before it wrote any WAL",
		    (unsigned)timeline);
		if (found && file_remove(path, errmsg) != 0)
			return -1;
		return file_remove(HISTORY_PATH(pg->data_dir, timeline), errmsg);
	}
	switch (walend_first_file(received, received_before,
	    fork.value - begin)) {
	case WALEND_DROP:
		return file_remove(path, errmsg);
	case WALEND_REPLACE:
		return move_durably(path, before, errmsg);
	case WALEND_KEEP:
		break;
	}
	return 0;
}

int
postgres_undo_promotion(const struct postgres *pg,
    const struct postgres_control *control, char *errmsg)
{
	uint32_t newest = newest_timeline(pg, own_timeline(control));

	if (newest == own_timeline(control))
		return 0;
	if (check_sizes(control, errmsg) != 0)
		return -1;
	return mend_first_file(pg, newest, true, control, errmsg);
}

int
postgres_mend_first_files(const struct postgres *pg,
    const struct postgres_control *control, char *errmsg)
{
	uint32_t timeline;

	if (check_sizes(control, errmsg) != 0)
		return -1;
	for (timeline = 2;; timeline++) {
		if (access(HISTORY_PATH(pg->data_dir, timeline), F_OK) != 0)
			return 0;
		if (mend_first_file(pg, timeline, false, control, errmsg) != 0)
			return -1;
	}
}
