/*
 * wal_reader.c - reads and decodes the records of consecutive WAL segments.
 */
#include "postgres/wal_reader.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/fail.h"
#include "postgres/postgres_wal_walk.h"

struct wal_reading {
	struct wal_reader *reader;
	char *errmsg;
	int result; /* of the last callback */
	struct wal_walk walk;
	/* The body belongs to the record that starts at body_start. */
	uint8_t *body;
	size_t body_len, body_capacity;
	uint64_t body_start;
	struct decoded_record decoded;
	uint8_t pages[16 * WAL_PAGE_BYTES_MAX];
};

static struct slice
header_of(const struct wal_reading *r)
{
	return (struct slice){ r->walk.header, WAL_RECORD_HEADER };
}

static bool
is_wanted(const struct wal_reading *r)
{
	return r->walk.start >= r->reader->decode_from.value ||
	    wal_is_about_files(header_of(r));
}

static void
on_bytes(void *arg, const uint8_t *bytes, size_t len)
{
	struct wal_reading *r = arg;

	if (r->body_start != r->walk.start)
		r->body_len = 0;
	r->body_start = r->walk.start;
	if (len == 0 || r->result != 0 || !is_wanted(r))
		return;
	if (r->body_len + len > r->body_capacity) {
		uint8_t *more = realloc(r->body, 2 * (r->body_len + len));

		if (more == NULL) {
			r->result = fail(r->errmsg, "out of memory");
			return;
		}
		r->body = more;
		r->body_capacity = 2 * (r->body_len + len);
	}
	memcpy(r->body + r->body_len, bytes, len);
	r->body_len += len;
}

static void
on_record(void *arg)
{
	struct wal_reading *r = arg;
	struct wal_reader_record record = { { r->walk.start },
		{ r->walk.last_end }, NULL };

	if (r->result != 0)
		return;
	if (is_wanted(r)) {
		r->decoded.lsn = record.start;
		r->decoded.major = r->reader->major;
		if (wal_decode(header_of(r),
			(struct slice){ r->body, r->body_len }, &r->decoded))
			record.decoded = &r->decoded;
		else
			r->reader->malformed = true;
	}
	r->reader->end = record.end;
	r->result = r->reader->visit(r->reader, &record, r->errmsg);
}

/* Returns true if the WAL may continue in the next segment. */
static bool
read_segment(struct wal_reading *r, int fd, struct wal_range file)
{
	uint64_t *const address = &r->reader->last_page.value;
	struct wal_page_header first;

	/* Whoever opens the segments knows which system they belong to. */
	if (pread(fd, &first, sizeof(first), 0) != (ssize_t)sizeof(first) ||
	    !wal_read_first_header(fd, file, first.system_identifier, &first))
		return false;
	r->reader->page_bytes = first.page_bytes;
	*address -= *address % first.page_bytes;
	while (*address < file.to.value) {
		const ssize_t got = pread(fd, r->pages, sizeof(r->pages),
		    (off_t)(*address - file.from.value));

		if (got < 0)
			r->result = fail(r->errmsg, "could not read WAL: %s",
			    strerror(errno));
		if (got < (ssize_t)first.page_bytes)
			return false;
		for (size_t at = 0; at + first.page_bytes <= (size_t)got;
		     at += first.page_bytes, *address += first.page_bytes) {
			if (!wal_walk_page(&r->walk, r->pages + at, *address,
				&first) ||
			    r->result != 0)
				return false;
			if (r->walk.switched)
				return true;
		}
	}
	return true;
}

int
wal_reader_run(struct wal_reader *reader, lsn_t from, char *errmsg)
{
	struct wal_reading *r = calloc(1, sizeof(*r));
	int rc;

	if (r == NULL)
		return fail(errmsg, "out of memory");
	r->reader = reader;
	r->errmsg = errmsg;
	wal_walk_begin(&r->walk);
	r->walk.checks_links = reader->checks_links;
	r->walk.on_bytes = on_bytes;
	r->walk.on_record = on_record;
	r->walk.arg = r;
	for (bool goes_on = true; goes_on;) {
		struct wal_range file = { 0 };
		int fd = -1;

		file.from = wal_segment_begin(from, reader->segment_bytes);
		file.to.value = file.from.value + reader->segment_bytes;
		reader->last_page = from;
		r->result = reader->open(reader->arg, from, &fd, errmsg);
		goes_on = r->result == 0 && fd >= 0 &&
		    read_segment(r, fd, file);
		if (fd >= 0)
			close(fd);
		from = file.to;
	}
	rc = r->result < 0 ? -1 : 0;
	free(r->body);
	free(r);
	return rc;
}
