/*
 * postgres_wal_tail.c - finds the last record in pg_wal without PostgreSQL.
 *
 * Page headers lead to the last page that was written.  The records are read
 * only from a few pages before it, so the time does not depend on the amount of
 * WAL.  Nothing here writes.
 */
#include "postgres/postgres_wal_tail.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/mutant.h"
#include "lib/directory.h"
#include "lib/fail.h"
#include "postgres/wal_reader.h"
#include "postgres_timeline.h"

/*
 * A reader for the WAL pages of one timeline.  It keeps the last segment open.
 */
struct wal_pages {
	const char *directory;
	uint64_t system_identifier;
	uint32_t timeline, segment_bytes;
	int fd; /* -1 = no segment is open */
	/* first page header of the open segment */
	struct wal_page_header first;
	int error; /* errno of a call that failed, or 0 */
};

static void
close_segment(struct wal_pages *pages)
{
	file_close(pages->fd);
	pages->fd = -1;
}

/*
 * Opens the segment that contains address.  Returns false if it was never
 * written.
 */
static bool
open_segment_at(struct wal_pages *pages, uint32_t timeline, uint64_t address)
{
	const struct wal_range file = wal_segment_at(timeline,
	    (lsn_t){ address }, pages->segment_bytes);

	close_segment(pages);
	pages->timeline = timeline;
	pages->fd = wal_check_begun(wal_open_segment(pages->directory, file,
					""),
	    file, pages->system_identifier, &pages->first);
	if (pages->fd == -1 && errno != ENOENT)
		pages->error = errno;
	return pages->fd != -1;
}

/*
 * Returns the last written page of the open segment, up to address.  Later
 * pages are empty or still have the page addresses of a recycled segment.
 */
static uint64_t
last_written_page(struct wal_pages *pages, uint64_t address)
{
	const uint64_t begin = pages->first.address;
	const uint64_t size = pages->first.page_bytes;
	uint64_t low = 0, high = (address - begin) / size, middle;
	struct wal_page_header header;

	while (low < high) {
		middle = (low + high + 1) / 2;
		header.address = 0;
		if (pread(pages->fd, &header, sizeof(header),
			(off_t)(middle * size)) < 0)
			pages->error = errno;
		if (header.address == begin + middle * size)
			low = middle;
		else
			high = middle - 1;
	}
	return begin + low * size;
}

static int
note_record(struct wal_reader *reader, const struct wal_reader_record *record,
    char *errmsg)
{
	struct wal_tail *tail = reader->arg;

	(void)errmsg;
	if (!lsn_is_known(reader->to) ||
	    record->end.value <= reader->to.value) {
		tail->timeline = reader->timeline;
		tail->end = record->end;
		tail->crc = record->crc;
	}
	return 0;
}

/*
 * Finds the last record up to address, whose segment must be open.  A record
 * can be verified only from its start, so the scan is retried from earlier and
 * earlier pages.
 */
static int
find_record(struct wal_pages *pages, uint64_t address, lsn_t limit,
    struct wal_tail *tail, char *errmsg)
{
	const uint64_t last = last_written_page(pages, address);
	uint64_t earliest = pages->first.address, from = last;
	uint64_t step = pages->first.page_bytes;
	struct wal_reader reader = { .directory = pages->directory,
		.timeline = pages->timeline,
		.visit = note_record,
		.arg = tail,
		.system_identifier = pages->system_identifier,
		.segment_bytes = pages->segment_bytes,
		.to = limit,
		.reach = { last + step },
		.checks_first_link = true };

	for (;; step *= 2) {
		if (wal_reader_run(&reader, (lsn_t){ from }, errmsg) != 0)
			return -1;
		if (lsn_is_known(tail->end) || pages->error != 0)
			return 0;
		if (from == earliest) {
			if (earliest == 0 ||
			    !open_segment_at(pages, pages->timeline,
				earliest - 1))
				return 0;
			earliest = pages->first.address;
		}
		from = from - earliest > step ? from - step : earliest;
	}
}

/*
 * Finds the newest written segment of a timeline, or of any timeline if
 * timeline is 0, and determines the segment size.  newest->timeline stays 0 if
 * there is no segment.
 */
static void
find_newest_segment(struct wal_pages *pages, uint32_t timeline,
    struct wal_range *newest)
{
	struct walk walk = directory_walk(pages->directory, "*", NULL);
	struct wal_range file;
	struct stat st;

	memset(newest, 0, sizeof(*newest));
	if (walk.result != 0)
		pages->error = walk.error;
	walk.order = WALK_DESCENDING;
	while (walk_next(&walk)) {
		if (pages->segment_bytes == 0 && strlen(walk.name) == 24 &&
		    stat(walk.path, &st) == 0 &&
		    wal_is_segment_size((uint64_t)st.st_size))
			pages->segment_bytes = (uint32_t)st.st_size;
		if (pages->segment_bytes == 0 ||
		    wal_parse_name(walk.name, pages->segment_bytes, &file) !=
			WAL_SEGMENT ||
		    (timeline != 0 && file.timeline != timeline) ||
		    file.timeline < newest->timeline ||
		    (file.timeline == newest->timeline &&
			file.from.value < newest->from.value))
			continue;
		if (open_segment_at(pages, file.timeline, file.from.value) &&
		    !postgres_is_stray_copy(walk.path))
			*newest = file;
	}
}

static int
close_pages(struct wal_pages *pages, const struct postgres *pg,
    struct wal_tail *tail, char *errmsg)
{
	char unused[ERRMSG_MAX];
	uint32_t parent;

	close_segment(pages);
	if (pages->error != 0)
		return fail(errmsg, "could not read the WAL in \"%s\": %s",
		    pages->directory, strerror(pages->error));
	/* Without a history file, the start of the timeline is left unknown. */
	if (tail->timeline > 1 &&
	    postgres_timeline_begin(pg, tail->timeline, &parent, &tail->begin,
		unused) != 0)
		tail->begin.value = 0;
	return 0;
}

/*
 * Returns the end of the contiguous sequence of segments that starts at from.
 */
static uint64_t
end_of_run(struct wal_pages *pages, uint32_t timeline, lsn_t from)
{
	uint64_t end = 0, address = from.value;

	while (open_segment_at(pages, timeline, address))
		address = end = pages->first.address + pages->segment_bytes;
	return end;
}

int
postgres_find_wal_tail(const struct postgres *pg, uint64_t system_identifier,
    uint32_t timeline, lsn_t from, struct wal_tail *tail, char *errmsg)
{
	struct wal_pages pages = { .directory = PATH_JOIN(pg->data_dir,
				       "pg_wal"),
		.system_identifier = system_identifier,
		.fd = -1 };
	struct wal_range newest;
	int result = 0;
	uint64_t end;

	memset(tail, 0, sizeof(*tail));
	find_newest_segment(&pages, timeline, &newest);
	end = newest.timeline != 0 && lsn_is_known(from) ?
	    end_of_run(&pages, newest.timeline, from) :
	    newest.to.value;
	if (end != 0 && open_segment_at(&pages, newest.timeline, end - 1))
		result = find_record(&pages, end - 1, (lsn_t){ 0 }, tail,
		    errmsg);
	return close_pages(&pages, pg, tail, errmsg) != 0 ? -1 : result;
}

/*
 * Returns the timeline whose segment file contains lsn.  Up to the fork point,
 * a timeline's first segment is a copy of its parent's.
 */
static uint32_t
timeline_of_segment(const struct wal_chain *chain, lsn_t lsn,
    uint32_t segment_bytes)
{
	uint32_t i;

	for (i = 0; i < chain->count; i++)
		if (chain->list[i].begin.value / segment_bytes <=
		    lsn.value / segment_bytes)
			return chain->list[i].timeline;
	return 0;
}

int
postgres_find_wal_record(const struct postgres *pg, uint64_t system_identifier,
    const struct wal_chain *chain, lsn_t limit, struct wal_tail *tail,
    char *errmsg)
{
	const lsn_t last_byte = { limit.value - 1 };
	struct wal_pages pages = { .directory = PATH_JOIN(pg->data_dir,
				       "pg_wal"),
		.system_identifier = system_identifier,
		.fd = -1 };
	struct wal_range newest;
	int result = 0;

	memset(tail, 0, sizeof(*tail));
	find_newest_segment(&pages, 0, &newest);
	if (newest.timeline != 0 && lsn_is_known(limit) &&
	    open_segment_at(&pages,
		timeline_of_segment(chain, last_byte, pages.segment_bytes),
		last_byte.value))
		result = find_record(&pages, last_byte.value, limit, tail,
		    errmsg);
	return close_pages(&pages, pg, tail, errmsg) != 0 ? -1 : result;
}

void
postgres_read_crash_end(const struct postgres *pg,
    struct postgres_control *control)
{
	const bool promoted = control->min_recovery_timeline >
	    control->timeline;
	char ignored[ERRMSG_MAX];
	struct wal_tail tail;

	if (control->exists && !control->backup_label &&
	    strcmp(control->state, "in production") == 0 &&
	    postgres_find_wal_tail(pg, control->system_identifier,
		promoted ? control->min_recovery_timeline : control->timeline,
		promoted ? control->min_recovery_lsn : control->checkpoint_lsn,
		&tail, ignored) == 0)
		control->crash_end_lsn = tail.end;
}
