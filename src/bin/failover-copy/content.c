/*
 * content.c - finds out which parts of the files here differ from the source.
 *
 * A small file is compared as a whole, many at a time, and a larger file page
 * by page.  Nothing is written.  Must never take data for the same on less than
 * SHA-256.
 */
#include "copy.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <openssl/evp.h>

#include "lib/fail.h"
#include "lib/file.h"

#define SMALL	    ((uint64_t)256 * 1024) /* is compared as a whole */
#define GROUP_FILES 256
#define BATCH	    64 /* chunks whose pages are compared at a time */
#define HASH_SIZE   32

int
content_measure(struct copy *copy, char *errmsg)
{
	const int fd = open(copy->data_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	struct stat st;

	if (fd < 0)
		return file_fail(errmsg, "open directory", copy->data_dir);
	for (size_t i = 0; i < copy->count; i++) {
		struct entry *entry = &copy->entries[i];

		entry->is_here = !entry->is_directory &&
		    fstatat(fd, entry->path, &st, AT_SYMLINK_NOFOLLOW) == 0 &&
		    S_ISREG(st.st_mode);
		entry->size_here = entry->is_here ? (uint64_t)st.st_size : 0;
	}
	close(fd);
	return 0;
}

int
content_mark(struct entry *entry, uint64_t at, uint64_t len,
    enum page_origin origin, char *errmsg)
{
	uint64_t end;

	if (at >= entry->size)
		return 0;
	end = len < entry->size - at ? at + len : entry->size;
	if (entry->pages == NULL)
		entry->pages = calloc(entry->size / COPY_PAGE / 4 + 1, 1);
	if (entry->pages == NULL)
		return fail(errmsg, "out of memory");
	for (uint64_t page = at / COPY_PAGE; page * COPY_PAGE < end; page++)
		entry->pages[page / 4] |= (uint8_t)((unsigned)origin
		    << (page % 4 * 2));
	return 0;
}

enum page_origin
content_origin(const struct entry *entry, uint64_t at)
{
	const uint64_t page = at / COPY_PAGE;

	if (entry->pages == NULL)
		return PAGE_STAYS;
	return ((unsigned)entry->pages[page / 4] >> (page % 4 * 2)) & 3U;
}

uint64_t
content_bytes(const struct entry *entry)
{
	uint64_t bytes = 0;

	if (entry->is_whole)
		return entry->size;
	for (uint64_t at = 0; entry->pages != NULL && at < entry->size;
	     at += COPY_PAGE)
		if (content_origin(entry, at) != PAGE_STAYS)
			bytes += COPY_PAGE;
	return bytes;
}

/* Returns the number of bytes read, which is 0 if the file is unreadable. */
static size_t
read_at(int fd, char *bytes, size_t len, uint64_t at)
{
	size_t done = 0;

	while (fd >= 0 && done < len) {
		const ssize_t n = pread(fd, bytes + done, len - done,
		    (off_t)(at + done));

		if (n == 0 || (n < 0 && errno != EINTR))
			break;
		done += n > 0 ? (size_t)n : 0;
	}
	return done;
}

static int
open_in(const char *directory, const struct entry *entry)
{
	if (directory == NULL)
		return -1;
	return open(PATH_JOIN(directory, entry->path),
	    O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
}

static bool
has_hash(const char *bytes, size_t len, const char *hash)
{
	unsigned char own[EVP_MAX_MD_SIZE];

	return EVP_Digest(bytes, len, own, NULL, EVP_sha256(), NULL) == 1 &&
	    memcmp(own, hash, HASH_SIZE) == 0;
}

/* ---- large files ---- */

struct comparison {
	struct entry *entry;
	int here_fd, like_fd; /* -1 if there is no such file */
	uint64_t end;	      /* the file is compared up to this offset */
	bool ignores_checksums;
};

static size_t
read_chunk(const struct comparison *file, int fd, char *bytes, size_t len)
{
	const size_t got = read_at(fd, bytes, len, file->end);

	for (size_t at = 0; file->ignores_checksums && at + COPY_PAGE <= got;
	     at += COPY_PAGE)
		memset(bytes + at + PAGE_CHECKSUM_OFFSET, 0, sizeof(uint16_t));
	return got;
}

/* Compares one chunk of the source, given its length and its pages' hashes. */
static int
compare_chunk(struct comparison *file, size_t len, const char *hashes,
    char *errmsg)
{
	static char here[COPY_CHUNK], like[COPY_CHUNK];
	const size_t here_len = read_chunk(file, file->here_fd, here, len);
	const size_t like_len = read_chunk(file, file->like_fd, like, len);
	int rc = 0;

	for (size_t at = 0; at < len && rc == 0; at += COPY_PAGE) {
		const size_t size = len - at < COPY_PAGE ? len - at : COPY_PAGE;
		const char *hash = hashes + at / COPY_PAGE * HASH_SIZE;

		if (at + size <= here_len && has_hash(here + at, size, hash))
			continue;
		rc = content_mark(file->entry, file->end + at, size,
		    at + size <= like_len && has_hash(like + at, size, hash) ?
			PAGE_FROM_LIKE :
			PAGE_FROM_SOURCE,
		    errmsg);
	}
	file->end += len;
	return rc;
}

static int
compare_batch(struct copy *copy, struct comparison *file, char *errmsg)
{
	const char *sql = PATH_FORMAT(
	    "SELECT octet_length(b), (SELECT "
	    "string_agg(sha256(%s), '' ORDER BY p) "
	    "FROM generate_series(1, octet_length(b), 8192) AS p) FROM (SELECT "
	    "pg_read_binary_file($1::text, o, 1048576, true) AS b FROM "
	    "generate_series($2::bigint, $3::bigint, 1048576) AS o) AS s",
	    file->ignores_checksums ?
		"overlay(substring(b FROM p FOR 8192) PLACING "
		"decode('0000', 'hex') FROM 9)" :
		"substring(b FROM p FOR 8192)");
	struct entry *entry = file->entry;
	const uint64_t end = file->end + (uint64_t)BATCH * COPY_CHUNK;
	char first[32], last[32];
	const char *const params[] = { entry->path, first, last };
	PGresult *res;
	int rc = 0;

	snprintf(first, sizeof(first), "%llu", (unsigned long long)file->end);
	snprintf(last, sizeof(last), "%llu",
	    (unsigned long long)(end < entry->size ? end : entry->size) - 1);
	res = copy_ask(copy, sql, 3, params, true, errmsg);
	if (res == NULL)
		return -1;
	for (int i = 0;
	     i < PQntuples(res) && rc == 0 && file->end < entry->size; i++) {
		const size_t hashed = (size_t)PQgetlength(res, i, 1) /
		    HASH_SIZE * COPY_PAGE;
		size_t len = 0;

		for (int k = 0; k < PQgetlength(res, i, 0); k++)
			len = len << 8U | (uint8_t)PQgetvalue(res, i, 0)[k];
		if (len > COPY_CHUNK || len > hashed)
			rc = fail(errmsg,
			    "the source sent too few hashes for \"%s\"",
			    entry->path);
		else
			rc = compare_chunk(file, len, PQgetvalue(res, i, 1),
			    errmsg);
		/* The file has become shorter since it was listed. */
		if (len < COPY_CHUNK && file->end < entry->size)
			entry->size = file->end;
		copy_advance(copy, len);
	}
	PQclear(res);
	return rc;
}

/* What was added to the file since the listing comes with the WAL. */
static int
compare_large(struct copy *copy, struct entry *entry, char *errmsg)
{
	struct comparison file = { entry, open_in(copy->data_dir, entry),
		open_in(copy->like, entry), 0,
		copy->drops_checksums && copy->format.bytes == COPY_PAGE &&
		    tree_relation_suffix(entry->path) != NULL };
	int rc = 0;

	while (rc == 0 && file.end < entry->size &&
	    (file.like_fd >= 0 || file.end < entry->size_here))
		rc = compare_batch(copy, &file, errmsg);
	if (rc == 0 && file.end < entry->size) {
		copy_advance(copy, entry->size - file.end);
		rc = content_mark(entry, file.end, UINT64_MAX, PAGE_FROM_SOURCE,
		    errmsg);
	}
	file_close(file.like_fd);
	file_close(file.here_fd);
	return rc;
}

/* ---- small files ---- */

static bool
is_same_here(const struct copy *copy, const struct entry *entry,
    const char *hash)
{
	static char bytes[SMALL];
	const int fd = open_in(copy->data_dir, entry);
	const size_t len = read_at(fd, bytes, entry->size, 0);

	file_close(fd);
	return len == entry->size && has_hash(bytes, len, hash);
}

static int
compare_group(struct copy *copy, struct entry *const *group, size_t count,
    char *errmsg)
{
	struct file_part parts[GROUP_FILES] = { 0 };
	PGresult *res;

	for (size_t i = 0; i < count; i++)
		parts[i] = (struct file_part){ group[i], 0, COPY_CHUNK };
	res = fetch_ask(copy, "sha256", parts, count, errmsg);
	if (res == NULL)
		return -1;
	for (size_t i = 0; i < count; i++) {
		group[i]->is_whole = PQgetlength(res, (int)i, 0) != HASH_SIZE ||
		    !is_same_here(copy, group[i], PQgetvalue(res, (int)i, 0));
		copy_advance(copy, group[i]->size);
	}
	PQclear(res);
	return 0;
}

int
content_compare(struct copy *copy, char *errmsg)
{
	struct entry *group[GROUP_FILES];
	uint64_t total = 0;
	size_t count = 0;
	int rc = verify_read_formats(copy, errmsg);

	for (size_t i = 0; i < copy->count; i++)
		total += copy->entries[i].is_trusted ? 0 :
						       copy->entries[i].size;
	copy_begin_phase(copy, REJOINING_COMPARING, total);
	for (size_t i = 0; i < copy->count && rc == 0; i++) {
		struct entry *entry = &copy->entries[i];

		if (entry->is_directory || entry->is_trusted)
			continue;
		if (entry->size > SMALL)
			rc = compare_large(copy, entry, errmsg);
		else if (!entry->is_here || entry->size_here != entry->size) {
			entry->is_whole = true;
			copy_advance(copy, entry->size);
		} else if (entry->size > 0)
			group[count++] = entry;
		if (count == GROUP_FILES && rc == 0) {
			rc = compare_group(copy, group, count, errmsg);
			count = 0;
		}
	}
	return rc == 0 && count > 0 ?
	    compare_group(copy, group, count, errmsg) :
	    rc;
}
