/*
 * pages.c - verifies the page checksums of given files in this node's database.
 *
 * pgBackRest finds corrupt pages only on the node that it copies.  This check
 * shows which other nodes have them, and when a node has been repaired.  The
 * algorithm is described in PostgreSQL's storage/checksum_impl.h.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "backup_run.h"
#include "lib/file.h"

#define PAGE_BYTES_MAX	32768
#define CHECKSUM_OFFSET 8 /* pd_checksum */
#define LANES		32
#define FNV_PRIME	16777619U
#define REREAD_US	100000

struct geometry {
	size_t page_bytes;
	uint32_t segment_pages;
};

static uint16_t
page_checksum(const uint8_t *page, size_t bytes, uint32_t block)
{
	uint32_t lanes[LANES] = { 0x5b1f36e9, 0xb8525960, 0x02ab50aa,
		0x1de66d2a, 0x79ff467a, 0x9bb9f8a3, 0x217e7cd2, 0x83e13d2c,
		0xf8d4474f, 0xe39eb970, 0x42c6ae16, 0x993216fa, 0x7b093b5d,
		0x98daff3c, 0xf718902a, 0x0b1c9cdb, 0xe58f764b, 0x187636bc,
		0x5d7b3bb1, 0xe73de7de, 0x92bec979, 0xcca6c0b2, 0x304a0979,
		0x85aa43d4, 0x783125bb, 0x6ca8eaa2, 0xe407eac6, 0x4b5cfc3e,
		0x9fbf8c76, 0x15ca20be, 0xf2ca9fd3, 0x959bd756 };
	uint32_t sum = block;
	size_t at;

	/* The algorithm adds two rounds of zeroes after the page. */
	for (at = 0; at < bytes + 2 * sizeof(lanes); at += sizeof(lanes[0])) {
		uint32_t *lane = &lanes[at / sizeof(lanes[0]) % LANES],
			 word = 0;

		if (at < bytes)
			memcpy(&word, page + at, sizeof(word));
		if (at == CHECKSUM_OFFSET)
			memset(&word, 0, sizeof(uint16_t));
		word ^= *lane;
		*lane = word * FNV_PRIME ^ word >> 17;
	}
	for (at = 0; at < LANES; at++)
		sum ^= lanes[at];
	return (uint16_t)(sum % UINT16_MAX + 1);
}

/* A page that was never written is all zeroes, and has no checksum. */
static bool
page_is_sound(const uint8_t *page, size_t bytes, uint32_t block)
{
	uint16_t stored;

	memcpy(&stored, page + CHECKSUM_OFFSET, sizeof(stored));
	return stored == page_checksum(page, bytes, block) ||
	    (page[0] == 0 && memcmp(page, page + 1, bytes - 1) == 0);
}

/*
 * A page with a bad checksum is read twice.  If it has changed, PostgreSQL was
 * just writing it, and it does not count as corrupt.
 */
static bool
has_corrupt_page(int fd, size_t bytes, uint32_t block)
{
	static uint8_t page[PAGE_BYTES_MAX], again[PAGE_BYTES_MAX];
	ssize_t got;
	off_t at;

	for (at = 0; (got = pread(fd, page, bytes, at)) > 0;
	     at += (off_t)bytes, block++) {
		if ((size_t)got == bytes && page_is_sound(page, bytes, block))
			continue;
		(void)usleep(REREAD_US);
		if (pread(fd, again, bytes, at) == got &&
		    memcmp(page, again, (size_t)got) == 0)
			return true;
	}
	return got < 0;
}

/*
 * Verifies a file such as "base/5/16384.2".  Returns 1 if the file is corrupt,
 * 0 if not, or -1 on error.
 */
static int
verify_file(struct backup_run *run, const char *name, struct geometry geometry)
{
	const char *dot = strrchr(name, '.');
	const uint32_t segment = dot != NULL ?
	    (uint32_t)strtoul(dot + 1, NULL, 10) :
	    0;
	const char *path = PATH_JOIN(run->pg.data_dir, name);
	bool corrupt;
	int fd;

	if (name[0] == '\0' || strstr(name, "..") != NULL)
		return fail(run->errmsg,
		    "\"%s\" is not a file of the "
		    "database, so its page checksums cannot be verified",
		    name);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd == -1)
		return errno == ENOENT ?
		    0 :
		    file_fail(run->errmsg, "open file", path);
	corrupt = has_corrupt_page(fd, geometry.page_bytes,
	    segment * geometry.segment_pages);
	(void)close(fd);
	return corrupt;
}

static int
read_geometry(struct backup_run *run, struct geometry *geometry)
{
	PGconn *conn = postgres_connect(&run->pg, SESSION_MAINTENANCE,
	    run->errmsg);
	char text[64] = "", *rest;
	const int result = sql_value(conn,
	    "SELECT current_setting('block_size') || ' ' || setting"
	    " FROM pg_show_all_settings() WHERE name = 'segment_size'"
	    " AND current_setting('data_checksums') = 'on'",
	    NULL, text, sizeof(text), run->errmsg);

	PQfinish(conn);
	geometry->page_bytes = strtoul(text, &rest, 10);
	geometry->segment_pages = (uint32_t)strtoul(rest, NULL, 10);
	if (result == 0 &&
	    (geometry->page_bytes == 0 ||
		geometry->page_bytes > PAGE_BYTES_MAX))
		return fail(run->errmsg, "data checksums are not enabled on %s",
		    run->conf.node);
	return result;
}

/* Returns a page_check that names the first corrupt file of the request. */
json_t *
verb_pages(struct backup_run *run)
{
	struct geometry geometry;
	const char *name;
	json_t *unused;

	if (read_geometry(run, &geometry) != 0)
		return NULL;
	json_object_foreach(run->request.files, name, unused) {
		const int found = verify_file(run, name, geometry);

		if (found != 0)
			return found < 0 ? NULL :
					   page_check_json(&(struct page_check){
					       .corrupt_file = name });
	}
	return page_check_json(&(struct page_check){ .corrupt_file = "" });
}
