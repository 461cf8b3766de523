/*
 * wal_archive.c - fetches segments from the archive and reads their records.
 *
 * Damaged WAL must never be mistaken for WAL without commits.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "postgres/postgres_wal_walk.h"
#include "wal_scan.h"

#define CACHE_FILES    4
#define CACHE_BYTES    (UINT32_C(64) * 1024 * 1024)
#define PROGRESS_EVERY 64 /* files between progress lines */

/*
 * The cached WAL files are open but already unlinked.  A free slot has timeline
 * 0.
 */
static struct cached_segment {
	struct wal_range file;
	int fd;
} cache[CACHE_FILES];

struct archive_reader {
	struct wal_walk walk;
	const struct wal_span *span;
	bool (*visit)(void *arg, const struct decoded_record *record);
	void *arg;
	struct decoded_record record;
	uint8_t *body;
	size_t len, room;
	const char *error;
};

static void
release(struct cached_segment *slot)
{
	if (slot->file.timeline != 0)
		(void)close(slot->fd);
	*slot = (struct cached_segment){ 0 };
}

void
wal_archive_release(void)
{
	for (size_t i = 0; i < CACHE_FILES; i++)
		release(&cache[i]);
}

static long long
distance(const struct cached_segment *slot, struct wal_range file)
{
	return slot->file.timeline == 0 ?
	    INT64_MAX :
	    llabs((long long)(slot->file.from.value - file.from.value));
}

/*
 * Fetches a WAL file.  Returns a descriptor that belongs to the cache, or -1.
 */
static int
fetch(struct catalog *catalog, struct wal_range file)
{
	const uint32_t bytes = catalog->segments.segment_bytes;
	const size_t slots = bytes > CACHE_BYTES / CACHE_FILES ? 2 :
								 CACHE_FILES;
	struct backup_run *run = catalog->repo.run;
	char name[WAL_NAME_MAX], path[CONF_PATH_MAX];
	struct cached_segment *slot = cache;
	static unsigned fetched;
	int result;

	for (size_t i = 0; i < slots; i++) {
		if (cache[i].file.timeline == file.timeline &&
		    distance(&cache[i], file) == 0)
			return cache[i].fd;
		if (distance(&cache[i], file) > distance(slot, file))
			slot = &cache[i];
	}
	release(slot);
	if (++fetched % PROGRESS_EVERY == 0)
		run_progress(run, "searching the archive: %u files read",
		    fetched);
	if (run_scratch(run, wal_name(file, bytes, name), path) != 0)
		return -1;
	result = pgbackrest_get(&catalog->repo, name, path);
	if (result != 0)
		return result != 1 ?
		    -1 :
		    fail(run->errmsg,
			"WAL file %s was removed from the archive while "
			"the archive was being searched",
			name);
	slot->fd = open(path, O_RDONLY | O_CLOEXEC);
	if (slot->fd == -1)
		return fail(run->errmsg, "could not open file \"%s\": %s", path,
		    strerror(errno));
	(void)unlink(path);
	slot->file = file;
	return slot->fd;
}

static void
keep_bytes(void *arg, const uint8_t *bytes, size_t len)
{
	struct archive_reader *r = arg;
	uint8_t *larger;

	if (r->record.lsn.value != r->walk.start)
		r->len = 0;
	r->record.lsn.value = r->walk.start;
	if (r->len + len >= r->room) {
		larger = realloc(r->body, 2 * (r->len + len) + 1);
		if (larger == NULL) {
			r->error = "out of memory";
			return;
		}
		r->body = larger;
		r->room = 2 * (r->len + len) + 1;
	}
	memcpy(r->body + r->len, bytes, len);
	r->len += len;
}

static void
visit_record(void *arg)
{
	struct archive_reader *r = arg;

	if (r->error != NULL || r->walk.start < r->span->from.value ||
	    r->walk.start >= r->span->to.value)
		return;
	if (!wal_decode((struct slice){ r->walk.header, WAL_RECORD_HEADER },
		(struct slice){ r->body, r->len }, &r->record))
		r->error = "a WAL record has an unknown format";
	else if (!r->visit(r->arg, &r->record))
		r->error = "out of memory";
}

/* The last record of the span may end in a later segment. */
static bool
needs_page(const struct archive_reader *r, uint64_t address)
{
	return r->error == NULL && address < r->span->reach.value &&
	    r->walk.start < r->span->to.value &&
	    (address < r->span->to.value ||
		(r->walk.left > 0 && r->walk.read != UINT32_MAX));
}

static int
read_segment(struct archive_reader *r, lsn_t begin)
{
	struct catalog *catalog = r->span->branch->catalog;
	const uint32_t bytes = catalog->segments.segment_bytes;
	const struct wal_range file = lineage_file(&r->span->branch->lineage,
	    begin, bytes);
	const int fd = fetch(catalog, file);
	static uint8_t page[WAL_PAGE_BYTES_MAX];
	struct wal_page_header first = { 0 };
	char name[WAL_NAME_MAX];
	bool valid = true;

	if (fd == -1)
		return -1;
	if (!wal_read_first_header(fd, file, catalog->system_identifier,
		&first))
		r->error = "the file header is invalid";
	r->walk.switched = false;
	for (uint32_t at = 0; valid && at < bytes && !r->walk.switched &&
	     needs_page(r, begin.value + at);
	     at += first.page_bytes)
		valid = pread(fd, page, first.page_bytes, at) ==
			(ssize_t)first.page_bytes &&
		    wal_walk_page(&r->walk, page, begin.value + at, &first);
	/*
	 * An invalid page is the normal end of the WAL only in the last
	 * segment.
	 */
	if (!valid && file.to.value < r->span->reach.value)
		r->error = "the file is damaged";
	return r->error == NULL ? 0 :
				  fail(catalog->repo.run->errmsg,
				      "could not read archived WAL file %s: %s",
				      wal_name(file, bytes, name), r->error);
}

int
wal_archive_read(const struct wal_span *span,
    bool (*visit)(void *arg, const struct decoded_record *record), void *arg)
{
	const struct catalog *catalog = span->branch->catalog;
	struct archive_reader r = { .span = span,
		.visit = visit,
		.arg = arg,
		.record.major = catalog->major };
	lsn_t at = wal_segment_begin(span->from,
	    catalog->segments.segment_bytes);
	int result = 0;

	wal_walk_begin(&r.walk);
	r.walk.on_bytes = keep_bytes;
	r.walk.on_record = visit_record;
	r.walk.arg = &r;
	for (; result == 0 && needs_page(&r, at.value);
	     at.value += catalog->segments.segment_bytes)
		result = read_segment(&r, at);
	free(r.body);
	return result;
}
