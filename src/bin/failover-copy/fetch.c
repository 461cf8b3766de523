/*
 * fetch.c - fetches the files and pages that were found to differ.
 *
 * One query carries parts of many files.  With a stage, nothing outside the
 * stage is written.
 */
#include "copy.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/fail.h"
#include "lib/file.h"
#include "lib/stop_point.h"
#include "lib/text_buffer.h"

#define BATCH_PARTS 1024
#define BATCH_BYTES ((uint64_t)16 * COPY_CHUNK)

struct fetcher {
	struct copy *copy;
	struct file_part parts[BATCH_PARTS];
	size_t count;
	uint64_t bytes;
	/* The file that was written last stays open. */
	const struct entry *open_entry;
	int fd;
	char path[PATH_BUFFER_SIZE];
};

PGresult *
fetch_ask(struct copy *copy, const char *function,
    const struct file_part *parts, size_t count, char *errmsg)
{
	struct text_buffer out = { 0 };
	PGresult *res = NULL;
	char *sql;

	text_add(&out,
	    "SELECT %s(pg_read_binary_file(p, o, l, true)) FROM "
	    "(VALUES ",
	    function);
	for (size_t i = 0; i < count; i++) {
		const char *path = parts[i].entry->path;
		char *name = PQescapeLiteral(copy->conn, path, strlen(path));

		out.failed |= name == NULL;
		if (name != NULL)
			text_add(&out, "%s(%s, %llu::bigint, %llu::bigint)%s",
			    i > 0 ? ", " : "", name,
			    (unsigned long long)parts[i].at,
			    (unsigned long long)parts[i].len,
			    i + 1 == count ? ") AS v(p, o, l)" : "");
		PQfreemem(name);
	}
	sql = text_finish(&out, NULL);
	if (sql == NULL)
		fail(errmsg, "could not build the query that reads files");
	else
		res = copy_ask(copy, sql, 0, NULL, true, errmsg);
	free(sql);
	if (res == NULL || (size_t)PQntuples(res) == count)
		return res;
	fail(errmsg, "the source sent %d parts of files instead of %zu",
	    PQntuples(res), count);
	PQclear(res);
	return NULL;
}

/* ---- writing ---- */

/* Writeback starts at once, so that it overlaps with the next query. */
static int
close_file(struct fetcher *f, char *errmsg)
{
	const int fd = f->fd;

	f->open_entry = NULL;
	f->fd = -1;
	if (fd < 0)
		return 0;
	(void)sync_file_range(fd, 0, 0, SYNC_FILE_RANGE_WRITE);
	return close(fd) == 0 ? 0 : file_fail(errmsg, "write file", f->path);
}

/* Any other file may be a private key, which the group must not read. */
static mode_t
mode_of(const struct copy *copy, const char *path)
{
	static const struct data_rule no_extensions;
	const char *dot = strrchr(path, '.');

	return data_rule_is_database(copy->rule != NULL ? copy->rule :
							  &no_extensions,
		   path) ||
		(dot != NULL && strcmp(dot, ".conf") == 0) ?
	    COPY_FILE_MODE :
	    0600;
}

static int
open_file(struct fetcher *f, const struct entry *entry, char *errmsg)
{
	if (f->open_entry == entry)
		return 0;
	if (close_file(f, errmsg) != 0)
		return -1;
	copy_output_path(f->copy, entry->path, f->path);
	f->fd = open(f->path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC,
	    mode_of(f->copy, entry->path));
	if (f->fd < 0)
		return file_fail(errmsg, "open file", f->path);
	f->open_entry = entry;
	return 0;
}

static int
write_part(struct fetcher *f, const struct entry *entry, const char *bytes,
    size_t len, uint64_t at, char *errmsg)
{
	if (open_file(f, entry, errmsg) != 0)
		return -1;
	if (lseek(f->fd, (off_t)at, SEEK_SET) < 0 ||
	    file_write_all(f->fd, bytes, len) != 0)
		return file_fail(errmsg, "write file", f->path);
	if (f->copy->stage != NULL && entry->is_here && !entry->is_whole)
		stage_range(f->copy->stage, entry->path, at, len);
	copy_advance(f->copy, len);
	return 0;
}

/* Sets the final length of a file, and tells the stage how to install it. */
static int
finish_file(struct fetcher *f, const struct entry *entry, char *errmsg)
{
	struct stage_journal *stage = f->copy->stage;

	if (open_file(f, entry, errmsg) != 0)
		return -1;
	if (stage != NULL && entry->is_here && !entry->is_whole) {
		if (entry->size != entry->size_here)
			stage_length(stage, entry->path, entry->size);
		return 0;
	}
	if (stage != NULL)
		stage_file(stage, entry->path);
	return ftruncate(f->fd, (off_t)entry->size) == 0 ?
	    0 :
	    file_fail(errmsg, "truncate file", f->path);
}

static void
drop_file(const struct copy *copy, const struct entry *entry)
{
	if (copy->stage == NULL)
		(void)unlink(PATH_JOIN(copy->data_dir, entry->path));
	else if (entry->is_here)
		stage_remove(copy->stage, entry->path);
}

/*
 * A file may have been shortened or removed since it was listed.  The WAL has a
 * record of that, so the file simply ends where the source's file now ends.
 */
static int
take_part(struct fetcher *f, const struct file_part *part, const PGresult *res,
    int row, char *errmsg)
{
	struct entry *entry = part->entry;
	const size_t got = (size_t)PQgetlength(res, row, 0);

	copy_count_sent(f->copy, got);
	if (entry->is_whole && PQgetisnull(res, row, 0)) {
		drop_file(f->copy, entry);
		return 0;
	}
	if (!entry->is_whole && part->at >= entry->size)
		return 0;
	if (entry->is_whole || got < part->len)
		entry->size = part->at + got;
	if (verify_fetched(f->copy, part, PQgetvalue(res, row, 0), got,
		errmsg) != 0 ||
	    write_part(f, entry, PQgetvalue(res, row, 0), got, part->at,
		errmsg) != 0)
		return -1;
	return entry->is_whole ? finish_file(f, entry, errmsg) : 0;
}

static int
flush_batch(struct fetcher *f, char *errmsg)
{
	PGresult *res;
	int rc = 0;

	if (f->count == 0)
		return 0;
	res = fetch_ask(f->copy, "", f->parts, f->count, errmsg);
	if (res == NULL)
		return -1;
	for (size_t i = 0; i < f->count && rc == 0; i++)
		rc = take_part(f, &f->parts[i], res, (int)i, errmsg);
	PQclear(res);
	STOP_POINT(f->copy->data_dir, "copy-fetching");
	f->count = 0;
	f->bytes = 0;
	return rc == 0 ? close_file(f, errmsg) : rc;
}

/* ---- collecting the parts ---- */

static int
add_part(struct fetcher *f, struct file_part part, char *errmsg)
{
	f->parts[f->count++] = part;
	f->bytes += part.entry->is_whole ? part.entry->size : part.len;
	return f->count < BATCH_PARTS && f->bytes < BATCH_BYTES ?
	    0 :
	    flush_batch(f, errmsg);
}

static int
copy_from_like(struct fetcher *f, struct file_part part, char *errmsg)
{
	static char bytes[COPY_CHUNK];
	ssize_t got;
	int fd;

	fd = open(PATH_JOIN(f->copy->like, part.entry->path),
	    O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
	got = fd >= 0 ? pread(fd, bytes, part.len, (off_t)part.at) : -1;
	file_close(fd);
	if (got != (ssize_t)part.len)
		return add_part(f, part, errmsg);
	return write_part(f, part.entry, bytes, part.len, part.at, errmsg);
}

/* Adds each run of pages with the same origin as one part. */
static int
add_pages(struct fetcher *f, struct entry *entry, char *errmsg)
{
	uint64_t at = 0;
	int rc = 0;

	while (rc == 0 && at < entry->size) {
		const enum page_origin origin = content_origin(entry, at);
		struct file_part part = { entry, at, 0 };

		do
			at += COPY_PAGE;
		while (at < entry->size && at - part.at < COPY_CHUNK &&
		    content_origin(entry, at) == origin);
		part.len = (at < entry->size ? at : entry->size) - part.at;
		if (origin == PAGE_FROM_LIKE)
			rc = copy_from_like(f, part, errmsg);
		else if (origin != PAGE_STAYS)
			rc = add_part(f, part, errmsg);
	}
	return rc;
}

static int
fetch_entries(struct copy *copy, struct entry *entries, size_t count,
    char *errmsg)
{
	static struct fetcher f;
	char ignored[ERRMSG_MAX];
	int rc = 0;

	f = (struct fetcher){ .copy = copy, .fd = -1 };
	for (size_t i = 0; i < count && rc == 0; i++)
		if (entries[i].is_whole)
			rc = add_part(&f,
			    (struct file_part){ &entries[i], 0, COPY_CHUNK },
			    errmsg);
		else if (entries[i].pages != NULL)
			rc = add_pages(&f, &entries[i], errmsg);
	if (rc == 0)
		rc = flush_batch(&f, errmsg);
	for (size_t i = 0; i < count && rc == 0; i++) {
		const struct entry *entry = &entries[i];

		if (!entry->is_directory && !entry->is_whole &&
		    (!entry->is_here || entry->size != entry->size_here))
			rc = finish_file(&f, entry, errmsg);
	}
	return close_file(&f, rc == 0 ? errmsg : ignored) == 0 ? rc : -1;
}

int
fetch_differences(struct copy *copy, char *errmsg)
{
	uint64_t total = 0;

	for (size_t i = 0; i < copy->count; i++)
		total += content_bytes(&copy->entries[i]);
	copy_begin_phase(copy, REJOINING_FETCHING, total);
	return fetch_entries(copy, copy->entries, copy->count, errmsg);
}

int
fetch_small_file(struct copy *copy, const char *path, char *errmsg)
{
	char name[PATH_BUFFER_SIZE];
	struct entry entry = { .path = name, .is_whole = true };

	path_format(name, "%s", path);
	return fetch_entries(copy, &entry, 1, errmsg);
}
