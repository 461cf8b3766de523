/*
 * content.c - makes the files here like those of the source.
 *
 * Small files are sent whole, many at a time; of larger ones the hashes of
 * their pages, then the pages that are neither here nor in the other
 * directory.  Must never take a page for the same on less than SHA-256.
 */
#include "copy.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include <openssl/evp.h>

#include "lib/clock.h"
#include "lib/fail.h"
#include "lib/file.h"

#define SMALL		(256 * 1024)	/* is sent at once */
#define GROUP_FILES	256
#define GROUP_BYTES	(8 * 1024 * 1024)
#define PAGE		8192		/* is compared */
#define BATCH		64		/* chunks whose pages are, at a time */
#define FETCH		((uint64_t)16 * COPY_CHUNK)	/* and sent, at most */
#define PARTS		1024		/* in so many pieces */
#define HASH_SIZE	32
#define SAY_MS		500

static char chunk[COPY_CHUNK];		/* as it is here */

/* As pg_basebackup says it. */
static void
say_progress(struct copy *copy, uint64_t more)
{
	int64_t now = clock_now_ms();

	copy->done += more;
	if (now - copy->said_ms < SAY_MS)
		return;
	copy->said_ms = now;
	fprintf(stderr, "%llu/%llu kB (%d%%)\n",
	    (unsigned long long)(copy->done / 1024),
	    (unsigned long long)(copy->total / 1024), copy->total == 0 ? 0 :
	    (int)((double)copy->done * 100 / (double)copy->total));
}

/*
 * Waits as long as the limit wants for what was sent so far, and says so: who
 * is silent is taken for one that hangs.
 */
static void
sent(struct copy *copy, uint64_t bytes)
{
	struct timespec pause = { 0 };
	int64_t ahead;

	copy->sent += bytes;
	while (copy->rate_kb != 0 && (ahead = (int64_t)(copy->sent * 1000 /
	    1024 / copy->rate_kb) - (clock_now_ms() - copy->begun_ms)) > 0) {
		pause.tv_nsec = (ahead < SAY_MS ? ahead : SAY_MS) * 1000000;
		nanosleep(&pause, NULL);
		say_progress(copy, 0);
	}
}

static int
give_up(const char *what, const char *path, char *errmsg)
{
	return fail(errmsg, "could not %s file \"%.300s\": %s", what, path,
	    strerror(errno));
}

/* Up to len bytes from there on: how many there are, -1 with errno. */
static ssize_t
read_at(int fd, char *bytes, size_t len, uint64_t at)
{
	size_t done = 0;
	ssize_t n;

	while (done < len) {
		n = pread(fd, bytes + done, len - done, (off_t)(at + done));
		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0)
			return -1;
		if (n == 0)
			break;
		done += (size_t)n;
	}
	return (ssize_t)done;
}

/* Where it is written: here, or in the stage. */
static int
open_new(const struct copy *copy, const char *relative, char *path,
    char *errmsg)
{
	int fd;

	if (copy->stage != NULL)
		stage_path(copy->data_dir, relative, path);
	else
		tree_path(copy->data_dir, relative, path);
	fd = open(path, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
	return fd >= 0 ? fd : give_up("open", path, errmsg);
}

/* As it is here, to be read; -1: it is not. */
static int
open_here(const struct copy *copy, const char *relative)
{
	char path[2 * CONF_PATH_MAX];

	tree_path(copy->data_dir, relative, path);
	return open(path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
}

/* From there on it is as given, and ends there if it is to. */
static int
write_at(int fd, const char *path, const char *bytes, size_t len, uint64_t at,
    char *errmsg)
{
	if (lseek(fd, (off_t)at, SEEK_SET) < 0 ||
	    file_write_all(fd, bytes, len) != 0)
		return give_up("write", path, errmsg);
	return 0;
}

/* ---- large files ---- */

/* A run of pages that are not here. */
struct part {
	uint64_t at, len;
};

struct file {
	const struct entry *entry;
	int fd;				/* of what is written */
	int here_fd, like_fd;		/* -1: there is none */
	uint64_t end;			/* it is looked through up to there */
	bool ended;			/* the source has no more */
	bool gone;			/* there, since it was listed */
	struct part parts[PARTS];	/* to be fetched together */
	unsigned part_count;
	uint64_t missing;		/* their bytes */
	char path[2 * CONF_PATH_MAX];
};

static int
put_part(const struct copy *copy, const struct file *file, const char *bytes,
    size_t len, uint64_t at, char *errmsg)
{
	if (copy->stage != NULL && file->here_fd >= 0)
		stage_range(copy->stage, file->entry->path, at, len);
	return write_at(file->fd, file->path, bytes, len, at, errmsg);
}

/* SELECT ... FROM (VALUES (0, 8192), ...): to be freed. */
static char *
parts_sql(const struct file *file)
{
	char *sql = NULL;
	size_t size = 0;
	unsigned i;
	FILE *out = open_memstream(&sql, &size);

	if (out == NULL)
		return NULL;
	fputs("SELECT pg_read_binary_file($1::text, o, l, true) FROM (VALUES ",
	    out);
	for (i = 0; i < file->part_count; i++)
		fprintf(out, "%s(%llu::bigint, %llu::bigint)",
		    i > 0 ? ", " : "", (unsigned long long)file->parts[i].at,
		    (unsigned long long)file->parts[i].len);
	fputs(") AS v(o, l)", out);
	if (fclose(out) == 0)
		return sql;
	free(sql);
	return NULL;
}

/* Fewer bytes than were asked for: the file has become shorter since. */
static int
fetch_parts(struct copy *copy, struct file *file, char *errmsg)
{
	const char *const params[] = { file->entry->path };
	char *sql = file->part_count > 0 ? parts_sql(file) : NULL;
	PGresult *res = sql != NULL ? copy_ask(copy, sql, 1, params, true,
	    errmsg) : NULL;
	int i, rc = 0;

	free(sql);
	if (res == NULL)
		return file->part_count > 0 ? -1 : 0;
	for (i = 0; i < PQntuples(res) && rc == 0; i++) {
		const struct part *part = &file->parts[i];
		size_t got = (size_t)PQgetlength(res, i, 0);

		rc = got == 0 ? 0 : put_part(copy, file, PQgetvalue(res, i, 0),
		    got, part->at, errmsg);
		sent(copy, got);
		if (got == part->len)
			continue;
		file->gone = PQgetisnull(res, i, 0);
		file->ended = true;
		if (part->at + got < file->end)
			file->end = part->at + got;
	}
	PQclear(res);
	file->part_count = 0;
	file->missing = 0;
	return rc;
}

static int
want(struct copy *copy, struct file *file, uint64_t at, uint64_t len,
    char *errmsg)
{
	struct part *last = &file->parts[file->part_count - 1];

	file->missing += len;
	if (file->part_count > 0 && last->at + last->len == at)
		last->len += len;
	else
		file->parts[file->part_count++] = (struct part){ at, len };
	return file->part_count < PARTS && file->missing < FETCH ? 0 :
	    fetch_parts(copy, file, errmsg);
}

static bool
is_page(const char *page, size_t len, const char *hash)
{
	unsigned char own[EVP_MAX_MD_SIZE];

	return EVP_Digest(page, len, own, NULL, EVP_sha256(), NULL) == 1 &&
	    memcmp(own, hash, HASH_SIZE) == 0;
}

/* One chunk of the source: its length, and the hash of each of its pages. */
static int
take_chunk(struct copy *copy, struct file *file, size_t len,
    const char *hashes, char *errmsg)
{
	static char like[COPY_CHUNK];
	const uint64_t begin = file->end;
	ssize_t here_len = file->here_fd < 0 ? 0 : read_at(file->here_fd,
	    chunk, len, begin);
	ssize_t like_len = file->like_fd < 0 ? 0 : read_at(file->like_fd, like,
	    len, begin);
	size_t at, size;
	int rc = 0;

	file->end += len;
	for (at = 0; at < len && rc == 0; at += PAGE, hashes += HASH_SIZE) {
		size = len - at < PAGE ? len - at : PAGE;
		if ((ssize_t)(at + size) <= here_len &&
		    is_page(chunk + at, size, hashes))
			continue;
		if ((ssize_t)(at + size) <= like_len &&
		    is_page(like + at, size, hashes))
			rc = put_part(copy, file, like + at, size, begin + at,
			    errmsg);
		else
			rc = want(copy, file, begin + at, size, errmsg);
	}
	return rc;
}

/* The next chunks of a file of which something is here. */
static int
compare(struct copy *copy, struct file *file, char *errmsg)
{
	static const char sql[] = "SELECT octet_length(b), (SELECT "
	    "string_agg(sha256(substring(b FROM p FOR 8192)), '' ORDER BY p) "
	    "FROM generate_series(1, octet_length(b), 8192) AS p) FROM (SELECT "
	    "pg_read_binary_file($1::text, o, 1048576, true) AS b FROM "
	    "generate_series($2::bigint, $2::bigint + 1048576 * ($3::bigint - "
	    "1), 1048576) AS o) AS s";
	char from[32], count[32];
	const char *const params[] = { file->entry->path, from, count };
	const unsigned char *number;
	PGresult *res;
	int i, rc = 0;
	size_t len;

	snprintf(from, sizeof(from), "%llu", (unsigned long long)file->end);
	snprintf(count, sizeof(count), "%d", BATCH);
	res = copy_ask(copy, sql, 3, params, true, errmsg);
	if (res == NULL)
		return -1;
	for (i = 0; i < PQntuples(res) && rc == 0 && !file->ended; i++) {
		file->gone = PQgetisnull(res, i, 0);
		number = (const unsigned char *)PQgetvalue(res, i, 0);
		len = file->gone ? 0 : (size_t)number[0] << 24 |
		    (size_t)number[1] << 16 | (size_t)number[2] << 8 |
		    number[3];
		rc = take_chunk(copy, file, len, PQgetvalue(res, i, 1),
		    errmsg);
		file->ended = file->ended || len < COPY_CHUNK;
		say_progress(copy, len);
	}
	PQclear(res);
	return rc == 0 ? fetch_parts(copy, file, errmsg) : rc;
}

/* As much as is fetched at a time, of what is nowhere here. */
static int
fetch_rest(struct copy *copy, struct file *file, char *errmsg)
{
	const uint64_t at = file->end;
	int rc;

	file->end += FETCH;
	rc = want(copy, file, at, FETCH, errmsg);
	say_progress(copy, file->end - at);
	return rc;
}

static int
copy_parts(struct copy *copy, struct file *file, char *errmsg)
{
	struct stat st = { .st_size = 0 };
	int rc = 0;

	if (file->here_fd >= 0)
		(void)fstat(file->here_fd, &st);
	/* What was added since the listing comes with the WAL. */
	while (rc == 0 && !file->ended && file->end < file->entry->size)
		rc = file->like_fd >= 0 || file->end < (uint64_t)st.st_size ?
		    compare(copy, file, errmsg) :
		    fetch_rest(copy, file, errmsg);
	if (rc == 0 && ftruncate(file->fd, (off_t)file->end) != 0)
		rc = give_up("truncate", file->path, errmsg);
	if (copy->stage != NULL && file->here_fd < 0)
		stage_file(copy->stage, file->entry->path);
	else if (copy->stage != NULL && file->end != (uint64_t)st.st_size)
		stage_length(copy->stage, file->entry->path, file->end);
	return rc;
}

static int
copy_large(struct copy *copy, const struct entry *entry, char *errmsg)
{
	struct file file = { .entry = entry, .like_fd = -1, .here_fd = -1 };
	char like[2 * CONF_PATH_MAX];
	int rc;

	file.here_fd = open_here(copy, entry->path);
	file.fd = open_new(copy, entry->path, file.path, errmsg);
	if (file.fd < 0)
		return -1;
	if (copy->like != NULL) {
		tree_path(copy->like, entry->path, like);
		file.like_fd = open(like, O_RDONLY | O_CLOEXEC);
	}
	rc = copy_parts(copy, &file, errmsg);
	if (file.like_fd >= 0)
		close(file.like_fd);
	if (file.here_fd >= 0)
		close(file.here_fd);
	if (close(file.fd) != 0 && rc == 0)
		rc = give_up("close", file.path, errmsg);
	/* In a stage it stays, empty, until the WAL says that it has gone. */
	if (rc == 0 && file.gone && file.end == 0 && copy->stage == NULL)
		(void)unlink(file.path);
	return rc;
}

/* ---- small files ---- */

static int
put_small(const struct copy *copy, const struct entry *entry,
    const char *bytes, size_t len, char *errmsg)
{
	char path[2 * CONF_PATH_MAX];
	int fd = open_here(copy, entry->path), rc = 0;
	struct stat st;
	bool same = fd >= 0 && fstat(fd, &st) == 0 &&
	    st.st_size == (off_t)len &&
	    read_at(fd, chunk, len, 0) == (ssize_t)len &&
	    memcmp(chunk, bytes, len) == 0;

	if (fd >= 0)
		close(fd);
	if (same)
		return 0;
	fd = open_new(copy, entry->path, path, errmsg);
	if (fd < 0)
		return -1;
	rc = write_at(fd, path, bytes, len, 0, errmsg);
	if (rc == 0 && ftruncate(fd, (off_t)len) != 0)
		rc = give_up("truncate", path, errmsg);
	if (copy->stage != NULL)
		stage_file(copy->stage, entry->path);
	if (close(fd) != 0 && rc == 0)
		rc = give_up("close", path, errmsg);
	return rc;
}

/* SELECT ... FROM (VALUES ('a'), ('b')): to be freed. */
static char *
group_sql(struct copy *copy, const struct entry *const *group, size_t count)
{
	static const char begin[] = "SELECT pg_read_binary_file(p, 0, "
	    "1048576, true) FROM (VALUES ";
	char *sql = NULL, *name;
	size_t size = 0, i;
	FILE *out = open_memstream(&sql, &size);

	if (out == NULL)
		return NULL;
	fputs(begin, out);
	for (i = 0; i < count; i++) {
		name = PQescapeLiteral(copy->conn, group[i]->path,
		    strlen(group[i]->path));
		fprintf(out, "%s(%s)", i > 0 ? ", " : "", name != NULL ? name :
		    "NULL");
		PQfreemem(name);
	}
	fputs(") AS v(p)", out);
	if (fclose(out) == 0)
		return sql;
	free(sql);
	return NULL;
}

static int
copy_group(struct copy *copy, const struct entry *const *group, size_t count,
    char *errmsg)
{
	char *sql = group_sql(copy, group, count);
	PGresult *res = sql == NULL ? NULL : copy_ask(copy, sql, 0, NULL, true,
	    errmsg);
	char path[2 * CONF_PATH_MAX];
	int i, rc = 0;

	free(sql);
	if (res == NULL)
		return -1;
	for (i = 0; i < PQntuples(res) && rc == 0; i++) {
		size_t len = (size_t)PQgetlength(res, i, 0);

		if (PQgetisnull(res, i, 0)) {	/* it has gone since */
			tree_path(copy->data_dir, group[i]->path, path);
			if (copy->stage == NULL)
				(void)unlink(path);
			else if (access(path, F_OK) == 0)
				stage_remove(copy->stage, group[i]->path);
			continue;
		}
		rc = len < COPY_CHUNK ? put_small(copy, group[i],
		    PQgetvalue(res, i, 0), len, errmsg) :
		    copy_large(copy, group[i], errmsg);
		sent(copy, len);
		say_progress(copy, group[i]->size);
	}
	PQclear(res);
	return rc;
}

int
content_copy(struct copy *copy, char *errmsg)
{
	const struct entry *group[GROUP_FILES];
	size_t i, count = 0;
	uint64_t bytes = 0;
	int rc = 0;

	for (i = 0; i < copy->count && rc == 0; i++) {
		const struct entry *entry = &copy->entries[i];

		if (entry->is_directory)
			continue;
		if (entry->size > SMALL) {
			rc = copy_large(copy, entry, errmsg);
			continue;
		}
		group[count++] = entry;
		bytes += entry->size;
		if (count == GROUP_FILES || bytes >= GROUP_BYTES) {
			rc = copy_group(copy, group, count, errmsg);
			count = bytes = 0;
		}
	}
	return rc == 0 && count > 0 ? copy_group(copy, group, count, errmsg) :
	    rc;
}

int
content_copy_last(struct copy *copy, const char *path, char *errmsg)
{
	struct entry entry = { .path = (char *)(uintptr_t)path };
	const struct entry *const group[] = { &entry };

	return copy_group(copy, group, 1, errmsg);
}
