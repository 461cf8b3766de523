/*
 * postgres_late_commits.c - reads the times of the commit records in pg_wal.
 *
 * pg_waldump prints those times only as text, in the local time zone.  Nothing
 * here writes.
 */
#include "postgres/postgres_late_commits.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "host/postgres_file.h"
#include "lib/fail.h"
#include "postgres/postgres_entries.h"
#include "postgres/postgres_wal_walk.h"
#include "postgres/wal_decode.h"

/* These follow xlogrecord.h, rmgrlist.h and xact.h of PostgreSQL 13 to 18. */
#define AT_INFO		     16
#define AT_MANAGER	     17
#define MANAGER_TRANSACTION  1
#define OPERATION_MASK	     0x70U
#define OPERATION_COMMIT     0x00U
#define OPERATION_COMMIT_2PC 0x30U
#define DATA_SHORT	     255
#define DATA_LONG	     254
#define ORIGIN		     253
#define TOP_TRANSACTION	     252

struct commit_reader {
	const struct late_search *search;
	struct late_found *found;
	struct wal_walk walk;
	/* The time is the first field, so the start of each record is enough. */
	uint8_t body[32];
	size_t body_len;
	uint64_t body_of; /* LSN of the record that body belongs to */
};

static void
on_bytes(void *arg, const uint8_t *bytes, size_t len)
{
	struct commit_reader *r = arg;

	if (r->body_of != r->walk.start)
		r->body_len = 0;
	r->body_of = r->walk.start;
	if (len > sizeof(r->body) - r->body_len)
		len = sizeof(r->body) - r->body_len;
	memcpy(r->body + r->body_len, bytes, len);
	r->body_len += len;
}

/* Returns INT64_MAX if the record is not understood, so that it counts. */
static int64_t
commit_time_us(struct slice body)
{
	while (body.data != NULL && body.len > 0) {
		const uint32_t id = slice_take_number(&body, 1);

		if (id < TOP_TRANSACTION)
			break;
		slice_take(&body, id == DATA_SHORT ? 1 : id == ORIGIN ? 2 : 4);
		if (id >= DATA_LONG && body.data != NULL && body.len >= 8)
			return wal_decode_time(body, 0);
	}
	return INT64_MAX;
}

static void
on_record(void *arg)
{
	struct commit_reader *r = arg;
	const unsigned operation = r->walk.header[AT_INFO] & OPERATION_MASK;

	if (r->walk.start >= r->search->from.value &&
	    r->walk.header[AT_MANAGER] == MANAGER_TRANSACTION &&
	    (operation == OPERATION_COMMIT ||
		operation == OPERATION_COMMIT_2PC) &&
	    commit_time_us((struct slice){ r->body, r->body_len }) >
		r->search->after_us)
		r->found->commits++;
}

/* Returns 1 if the WAL goes on in the next segment, 0 if not, or -1. */
static int
read_segment(struct commit_reader *r, int fd, struct wal_range file,
    uint64_t system_identifier)
{
	uint8_t page[WAL_PAGE_BYTES_MAX];
	struct wal_page_header first;
	uint64_t address = lsn_max(file.from, r->search->from).value;

	if (!wal_read_first_header(fd, file, system_identifier, &first))
		return 0;
	address -= address % first.page_bytes;
	for (; address < file.to.value; address += first.page_bytes) {
		const ssize_t got = pread(fd, page, first.page_bytes,
		    (off_t)(address - file.from.value));

		if (got < 0)
			return -1;
		if (got != (ssize_t)first.page_bytes ||
		    !wal_walk_page(&r->walk, page, address, &first))
			return 0;
		if (r->walk.switched)
			break;
	}
	return 1;
}

static int
read_timeline(struct commit_reader *r, const char *directory,
    const struct postgres_control *control, char *errmsg)
{
	const uint32_t segment_bytes = (uint32_t)control->segment_bytes;
	struct wal_range file = { .timeline = r->search->timeline,
		.to = wal_segment_begin(r->search->from, segment_bytes) };
	int result = 1, error = 0;

	while (result == 1) {
		int fd;

		file.from = file.to;
		file.to.value += segment_bytes;
		fd = wal_open_segment(directory, file, "");
		if (fd < 0 && errno == ENOENT)
			return 0;
		result = fd < 0 ?
		    -1 :
		    read_segment(r, fd, file, control->system_identifier);
		error = errno;
		if (fd >= 0)
			close(fd);
	}
	return result == 0 ?
	    0 :
	    fail(errmsg, "could not read the WAL in \"%.300s\": %s", directory,
		strerror(error));
}

struct segment_list {
	uint64_t segment_bytes;
	uint32_t newest_timeline;
};

static int
note_timeline(const char *directory, const char *name, void *arg, char *errmsg)
{
	struct segment_list *list = arg;
	struct wal_range file;

	(void)directory;
	(void)errmsg;
	if (wal_parse_name(name, list->segment_bytes, &file) == WAL_SEGMENT &&
	    file.timeline > list->newest_timeline)
		list->newest_timeline = file.timeline;
	return 0;
}

int
postgres_find_late_commits(const struct postgres *pg,
    const struct late_search *search, struct late_found *found, char *errmsg)
{
	struct commit_reader reader = { .search = search, .found = found };
	struct postgres_control control;
	char directory[CONF_PATH_MAX];
	struct segment_list list = { 0 };
	lsn_t reached;

	*found = (struct late_found){ .is_complete = true };
	if (postgres_read_control(pg, &control, errmsg) != 0 ||
	    postgres_path(directory, pg->data_dir, "pg_wal", errmsg) != 0)
		return -1;
	if (!wal_is_segment_size(control.segment_bytes))
		return fail(errmsg, "pg_control has no valid WAL segment size");
	list.segment_bytes = control.segment_bytes;
	if (entry_each(directory, note_timeline, &list, errmsg) != 0)
		return -1;
	found->newest_timeline = list.newest_timeline;
	if (!lsn_is_known(search->from))
		return 0;
	wal_walk_begin(&reader.walk);
	reader.walk.on_bytes = on_bytes;
	reader.walk.on_record = on_record;
	reader.walk.arg = &reader;
	if (read_timeline(&reader, directory, &control, errmsg) != 0)
		return -1;
	reached = lsn_max(control.checkpoint_lsn, control.min_recovery_lsn);
	found->is_complete = reached.value <= search->from.value ||
	    reader.walk.last_end >= reached.value;
	return 0;
}
