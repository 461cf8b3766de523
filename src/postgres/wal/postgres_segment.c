/*
 * postgres_segment.c - reads a WAL segment to verify that it is complete.
 */
#include "postgres_segment.h"

#include <errno.h>
#include <unistd.h>

#include "lib/file.h"
#include "postgres/wal_reader.h"

/*
 * Returns true if the following segment has been started, which PostgreSQL does
 * only after it has flushed this one.
 */
static bool
next_is_begun(const char *directory, struct wal_range file,
    uint64_t system_identifier)
{
	const struct wal_range next = { file.timeline, file.to,
		{ 2 * file.to.value - file.from.value } };
	struct wal_page_header header;
	int fd = wal_open_segment(directory, next, "");

	if (fd == -1)
		fd = wal_open_segment(directory, next, ".partial");
	fd = wal_check_begun(fd, next, system_identifier, &header);
	file_close(fd);
	return fd != -1;
}

int
postgres_segment_is_complete(const char *directory, struct wal_range file,
    uint64_t system_identifier, char *errmsg)
{
	struct wal_reader reader = { .directory = directory,
		.timeline = file.timeline,
		.segment_bytes = (uint32_t)(file.to.value - file.from.value),
		.reach = file.to };
	struct wal_page_header first;
	const int fd = wal_check_begun(wal_open_segment(directory, file, ""),
	    file, system_identifier, &first);
	off_t size;

	if (fd == -1 && errno == ENOENT)
		return 0;
	if (fd == -1)
		return file_fail(errmsg, "read a WAL file in", directory);
	size = lseek(fd, 0, SEEK_END);
	close(fd);
	if (wal_reader_run(&reader, file.from, errmsg) != 0)
		return -1;
	/* A last record that goes on in the next segment cannot be verified. */
	return size == (off_t)reader.segment_bytes &&
	    reader.ending == WAL_ENDS_AS_ASKED &&
	    (!reader.ends_in_record ||
		next_is_begun(directory, file, system_identifier));
}
