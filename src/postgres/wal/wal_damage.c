/*
 * wal_damage.c - tells the end of a stopped server's WAL from damage.
 *
 * Pages on disk may have been changed by records that follow the damage.  A
 * write that a crash has torn can look the same, and counts as damage too.
 */
#include "postgres/wal_reader.h"

#include <string.h>
#include <unistd.h>

/* So many later segments are searched, and so many pages at the start of each. */
#define LATER_SEGMENTS 64
#define FIRST_PAGES    2

struct damage_search {
	const char *directory;
	const struct timeline_history *history;
	const struct wal_reader *reader;
	union {
		struct wal_page_header header;
		uint64_t words[WAL_PAGE_BYTES_MAX / sizeof(uint64_t)];
	} page;
};

static int
open_at(const struct damage_search *e, uint64_t address)
{
	return wal_open_segment(e->directory,
	    timeline_history_file(e->history, (lsn_t){ address },
		e->reader->segment_bytes),
	    "");
}

/* A recycled segment of an earlier timeline can have the right addresses. */
static bool
is_written(const struct damage_search *e, uint64_t address)
{
	return e->page.header.address == address &&
	    e->page.header.timeline >=
	    timeline_history_at(e->history, (lsn_t){ address });
}

/* Searches pages of one segment.  An unreadable page may have been written. */
static bool
has_written_page(struct damage_search *e, uint64_t from, uint64_t to)
{
	const int fd = open_at(e, from);
	bool found = false;

	if (fd < 0)
		return false;
	for (; from < to && !found; from += e->reader->page_bytes)
		found = pread(fd, &e->page, sizeof(e->page.header),
			    (off_t)(from % e->reader->segment_bytes)) !=
			(ssize_t)sizeof(e->page.header) ||
		    is_written(e, from);
	close(fd);
	return found;
}

static bool
has_later_page(struct damage_search *e)
{
	const struct wal_reader *reader = e->reader;
	uint64_t next =
	    wal_segment_begin(reader->last_page, reader->segment_bytes).value +
	    reader->segment_bytes;
	bool found = has_written_page(e,
	    reader->last_page.value + reader->page_bytes, next);

	for (int i = 0; i < LATER_SEGMENTS && !found; i++) {
		found = has_written_page(e, next,
		    next + (uint64_t)FIRST_PAGES * reader->page_bytes);
		next += reader->segment_bytes;
	}
	return found;
}

/* A page of a missing segment reads as zeroes. */
static bool
read_page(struct damage_search *e, uint64_t address)
{
	const int fd = open_at(e, address);
	ssize_t got;

	memset(&e->page, 0, sizeof(e->page));
	if (fd < 0)
		return true;
	got = pread(fd, &e->page, e->reader->page_bytes,
	    (off_t)(address % e->reader->segment_bytes));
	close(fd);
	return got == (ssize_t)e->reader->page_bytes;
}

/*
 * A primary writes whole pages.  Its last record is therefore followed by
 * zeroes, or by a record that goes on in a new or recycled page.
 */
static bool
ends_like_primary(struct damage_search *e)
{
	const struct wal_reader *reader = e->reader;
	const uint64_t last = reader->last_page.value;
	uint64_t next = reader->end.value; /* where the next record starts */
	const uint64_t page = next - next % reader->page_bytes;
	const size_t word = sizeof(e->page.words[0]);

	if (!read_page(e, last))
		return false;
	if (!is_written(e, last)) {
		const uint64_t found = e->page.header.address;

		if (found != 0 &&
		    (found > last ||
			(last - found) % reader->segment_bytes != 0))
			return false;
		if (page == last)
			return true;
	} else if (page != last)
		return false;
	if (!read_page(e, page))
		return false;
	if (next == page)
		next += wal_page_header_bytes(page, reader->segment_bytes);
	/* A record only seems to go on if a later one links back to it. */
	for (size_t i = (next - page) / word; i < reader->page_bytes / word;
	     i++)
		if (page == last ? e->page.words[i] != 0 :
				   e->page.words[i] == next)
			return false;
	return true;
}

bool
wal_is_damaged(const struct wal_reader *reader, const char *directory,
    const struct timeline_history *history, bool is_standby)
{
	struct damage_search e = {
		.directory = directory, .history = history, .reader = reader
	};

	return has_later_page(&e) || (!is_standby && !ends_like_primary(&e));
}
