/*
 * checksums.c - writes the checksum of every page, and then turns checksums on.
 *
 * Only two bytes of a page change, so a torn write does no harm.  A page that is torn
 * already gets a valid checksum, but recovery replaces it before anybody reads it.
 */
#include "postgres/checksums.h"

#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/mutant.h"
#include "core/texts.h"
#include "lib/allocate.h"
#include "lib/fail.h"
#include "lib/stop_point.h"
#include "postgres/control_file.h"
#include "postgres/page_scan.h"
#include "postgres/tablespaces.h"

#define BATCH_BYTES ((size_t)1024 * 1024)

struct conversion {
	const char *data_dir;
	struct control_file control;
	struct page_format format;
	struct checksum_progress *progress;
	uint8_t *chunk;
	char *errmsg;
};

/* The file is named as within the data directory. */
typedef int file_fn(struct conversion *c, int fd, const char *file);

static int
check_stop(const struct conversion *c)
{
	return c->progress->must_stop ?
	    fail(c->errmsg, "the work was interrupted") :
	    0;
}

static int
measure_file(struct conversion *c, int fd, const char *file)
{
	struct stat st;

	if (page_may_be_encrypted(c->data_dir, file))
		return fail(c->errmsg, "pg_tde may have encrypted file \"%s\"",
		    file);
	if (fstat(fd, &st) != 0)
		return file_fail(c->errmsg, "stat file", file);
	c->progress->total_bytes += (uint64_t)st.st_size;
	return 0;
}

/* Returns 1 if a page has changed, 0 if none has, or -1. */
static int
convert_chunk(const struct conversion *c, const char *file, off_t offset,
    size_t len)
{
	const size_t bytes = c->format.bytes;
	int has_changed = 0;

	/* A base backup can end in half a page, which its WAL writes again. */
	for (size_t at = 0; at + bytes <= len; at += bytes) {
		const uint32_t block = (uint32_t)(((size_t)offset + at) /
		    bytes);
		const int result = page_set_checksum(&c->format, file, block,
		    c->chunk + at);

		if (result < 0 && !RULE_OFF("invalid-page-unchanged"))
			return fail(c->errmsg,
			    "block %u of file \"%s\" is invalid", block, file);
		has_changed |= result > 0;
	}
	return has_changed;
}

/* Writeback starts at once, so that it overlaps with the reads. */
static int
convert_file(struct conversion *c, int fd, const char *file)
{
	for (off_t offset = 0; check_stop(c) == 0;) {
		const ssize_t len = file_read_all(fd, c->chunk, BATCH_BYTES);
		int has_changed;

		if (len <= 0)
			return len == 0 ?
			    0 :
			    file_fail(c->errmsg, "read file", file);
		has_changed = convert_chunk(c, file, offset, (size_t)len);
		if (has_changed < 0)
			return -1;
		if (has_changed > 0 &&
		    (lseek(fd, offset, SEEK_SET) < 0 ||
			file_write_all(fd, c->chunk, (size_t)len) != 0))
			return file_fail(c->errmsg, "write file", file);
		(void)sync_file_range(fd, offset, len, SYNC_FILE_RANGE_WRITE);
		offset += len;
		c->progress->done_bytes += (uint64_t)len;
	}
	return -1;
}

/* An earlier attempt may have written the file, and left it unflushed. */
static int
flush_file(struct conversion *c, int fd, const char *file)
{
	return fdatasync(fd) == 0 ? 0 :
				    file_fail(c->errmsg, "fsync file", file);
}

static int
visit_file(struct conversion *c, const char *path, file_fn *visit)
{
	const int fd = open(path, O_RDWR | O_CLOEXEC);
	int result;

	if (fd < 0)
		return file_fail(c->errmsg, "open file", path);
	result = visit(c, fd, path + strlen(c->data_dir) + 1);
	if (close(fd) != 0 && result == 0)
		return file_fail(c->errmsg, "write file", path);
	return result;
}

/* The directory of a tablespace may be shared with other major versions. */
static int
visit_relations(struct conversion *c, file_fn *visit)
{
	const char *const patterns[] = { "global/" MATCH_RELATION,
		"base/" MATCH_NUMBER "/" MATCH_RELATION,
		PATH_FORMAT(MATCH_TABLESPACES "/PG_*_%u/" MATCH_NUMBER
					      "/" MATCH_RELATION,
		    c->control.values.catalog_version) };
	int result = 0;

	for (size_t i = 0; i < COUNT_OF(patterns) && result == 0; i++) {
		struct walk walk = directory_walk(c->data_dir, patterns[i],
		    c->errmsg);

		while (walk_next(&walk))
			walk.result = check_stop(c) != 0 ?
			    -1 :
			    visit_file(c, walk.path, visit);
		result = walk.result;
	}
	return result;
}

static int
convert(struct conversion *c)
{
	if (visit_relations(c, measure_file) != 0 ||
	    visit_relations(c, convert_file) != 0)
		return -1;
	STOP_POINT(c->data_dir, "checksums-written");
	if (visit_relations(c, flush_file) != 0)
		return -1;
	return control_file_store_checksums(c->data_dir, true, c->errmsg);
}

int
checksums_add(const char *data_dir, struct checksum_progress *progress,
    char *errmsg)
{
	SCOPED_FREE uint8_t *chunk = allocate(BATCH_BYTES);
	struct conversion c = { data_dir, .progress = progress, .chunk = chunk,
		.errmsg = errmsg };
	const struct postgres_control *values = &c.control.values;

	if (control_file_read(data_dir, &c.control, errmsg) != 0)
		return -1;
	if (!control_file_parse(&c.control))
		return fail(errmsg, "pg_control has an unknown format");
	if (values->checksums)
		return 0;
	/* Replay would mark pages as all-visible without an image in the WAL. */
	if (!values->wal_log_hints && !RULE_OFF("checksums-need-hints"))
		return fail(errmsg, "the primary runs without wal_log_hints");
	c.format = (struct page_format){ .bytes = values->block_bytes,
		.per_file = values->blocks_per_file };
	return convert(&c);
}
