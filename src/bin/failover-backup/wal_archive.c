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

#include "lib/file.h"
#include "postgres/wal_reader.h"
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
	const struct wal_span *span;
	bool (*visit)(void *arg, const struct decoded_record *record);
	void *arg;
	struct wal_range file; /* the one being read */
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
		return file_fail(run->errmsg, "open file", path);
	(void)unlink(path);
	slot->file = file;
	return slot->fd;
}

bool
wal_archive_begins_otherwise(const struct wal_span *span, const char *path)
{
	struct catalog *catalog = span->branch->catalog;
	const uint32_t bytes = catalog->segments.segment_bytes;
	const off_t end = (off_t)(span->from.value % bytes);
	const int archived = fetch(catalog,
	    lineage_file(&span->branch->lineage, span->from, bytes));
	const int own = open(path, O_RDONLY | O_CLOEXEC);
	char ours[8192], theirs[sizeof(ours)];
	bool differs = false;
	ssize_t len;

	if (own == -1)
		return false;
	for (off_t at = 0; archived != -1 && !differs && at < end; at += len) {
		len = pread(own, ours, sizeof(ours), at);
		if (len > end - at)
			len = end - at;
		if (len <= 0 || pread(archived, theirs, (size_t)len, at) != len)
			break;
		differs = memcmp(ours, theirs, (size_t)len) != 0;
	}
	close(own);
	return differs;
}

static int
open_segment(void *arg, lsn_t lsn, int *fd, char *errmsg)
{
	struct archive_reader *r = arg;
	struct catalog *catalog = r->span->branch->catalog;

	r->file = lineage_file(&r->span->branch->lineage, lsn,
	    catalog->segments.segment_bytes);
	*fd = fetch(catalog, r->file);
	if (*fd == -1)
		return -1;
	*fd = fcntl(*fd, F_DUPFD_CLOEXEC, 0);
	return *fd != -1 ?
	    0 :
	    fail(errmsg, "could not open a WAL file: %s", strerror(errno));
}

static int
visit_record(struct wal_reader *reader, const struct wal_reader_record *record,
    char *errmsg)
{
	struct archive_reader *r = reader->arg;

	(void)errmsg;
	if (record->start.value < r->span->from.value)
		return 0;
	if (record->decoded == NULL)
		r->error = "a WAL record has an unknown format";
	else if (!r->visit(r->arg, record->decoded))
		r->error = "out of memory";
	return r->error != NULL;
}

int
wal_archive_read(const struct wal_span *span,
    bool (*visit)(void *arg, const struct decoded_record *record), void *arg)
{
	const struct catalog *catalog = span->branch->catalog;
	const uint32_t bytes = catalog->segments.segment_bytes;
	struct archive_reader r = { .span = span, .visit = visit, .arg = arg };
	struct wal_reader reader = { .open = open_segment,
		.visit = visit_record,
		.arg = &r,
		.system_identifier = catalog->system_identifier,
		.segment_bytes = bytes,
		.to = span->to,
		.reach = span->reach,
		.major = catalog->major,
		.decode_from = span->from };
	char name[WAL_NAME_MAX], *errmsg = catalog->repo.run->errmsg;

	if (span->from.value >= span->to.value ||
	    span->from.value >= span->reach.value)
		return 0;
	/* The span may begin in the empty pages that follow a WAL switch. */
	if (wal_reader_run(&reader, wal_segment_begin(span->from, bytes),
		errmsg) != 0)
		return -1;
	if (reader.ending == WAL_ENDS_AT_SEGMENT)
		r.error = "the file header is invalid";
	/* An invalid page is the normal end of the WAL only in the last segment. */
	if (reader.ending == WAL_ENDS_AT_PAGE &&
	    r.file.to.value < span->reach.value)
		r.error = "the file is damaged";
	if (r.error == NULL)
		return 0;
	return fail(errmsg, "could not read archived WAL file %s: %s",
	    wal_name(r.file, bytes, name), r.error);
}
