/*
 * postgres_segment.c - reads a WAL segment to verify that it is complete.
 */
#include "postgres_segment.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/fail.h"
#include "postgres/postgres_wal_walk.h"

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
	bool begun;

	if (fd == -1)
		fd = wal_open_segment(directory, next, ".partial");
	if (fd == -1)
		return false;
	begun = wal_read_first_header(fd, next, system_identifier, &header);
	close(fd);
	return begun;
}

/*
 * Like postgres_segment_is_complete(), but does not verify a last record that
 * continues in the next segment.
 */
static int
walk_segment(int fd, struct wal_range file, uint64_t system_identifier,
    struct wal_walk *walk)
{
	uint8_t page[WAL_PAGE_BYTES_MAX];
	struct wal_page_header first;
	struct stat st;
	uint32_t at;

	if (fstat(fd, &st) != 0)
		return -1;
	errno = 0;
	if (!wal_read_first_header(fd, file, system_identifier, &first) ||
	    st.st_size != (off_t)first.segment_bytes)
		return errno != 0 ? -1 : 0;
	wal_walk_begin(walk);
	for (at = 0; at < first.segment_bytes && !walk->switched;
	     at += first.page_bytes) {
		if (pread(fd, page, first.page_bytes, at) !=
		    (ssize_t)first.page_bytes)
			return errno != 0 ? -1 : 0;
		if (!wal_walk_page(walk, page, file.from.value + at, &first))
			return 0;
	}
	return 1;
}

int
postgres_segment_is_complete(const char *directory, struct wal_range file,
    uint64_t system_identifier, char *errmsg)
{
	const int fd = wal_open_segment(directory, file, "");
	struct wal_walk walk = { 0 };
	int whole;

	if (fd == -1 && errno == ENOENT)
		return 0;
	whole = fd == -1 ? -1 :
			   walk_segment(fd, file, system_identifier, &walk);
	if (whole < 0)
		fail(errmsg, "could not read a WAL file in \"%.300s\": %s",
		    directory, strerror(errno));
	if (fd != -1)
		close(fd);
	if (whole == 1 && walk.left > 0)
		return next_is_begun(directory, file, system_identifier);
	return whole;
}
