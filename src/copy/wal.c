/*
 * wal.c - fetches the WAL that a copy needs to become consistent into the
 * staging directory.
 *
 * Without this WAL, the copy would be unusable until it had streamed from the
 * source.
 */
#include "copy.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/fail.h"

#define WAL_PAGE 8192
/* bytes fetched per query */
#define WAL_PART ((uint64_t)4 * 1024 * 1024)

static int
file_error(const char *what, const char *path, char *errmsg)
{
	return fail(errmsg, "could not %s \"%.300s\": %s", what, path,
	    strerror(errno));
}

/* Runs a query that returns a single value, and stores the value as text. */
static int
query_value(struct copy *copy, const char *sql, char *value, size_t size,
    char *errmsg)
{
	PGresult *res = copy_ask(copy, sql, 0, NULL, false, errmsg);

	if (res == NULL)
		return -1;
	snprintf(value, size, "%s",
	    PQntuples(res) == 1 ? PQgetvalue(res, 0, 0) : "");
	PQclear(res);
	return 0;
}

int
wal_ask_flushed(struct copy *copy, lsn_t *lsn, char *errmsg)
{
	char text[64];

	if (query_value(copy, "SELECT pg_current_wal_flush_lsn()", text,
		sizeof(text), errmsg) != 0)
		return -1;
	return lsn_parse(text, lsn) == 0 ?
	    0 :
	    fail(errmsg,
		"could not get the current WAL position of the source server");
}

/*
 * Fetches len bytes at offset "at" of a WAL file on the source, and writes them
 * to fd at the same offset.
 */
static int
fetch_part(struct copy *copy, int fd, const char *name, uint64_t at,
    uint64_t len, char *errmsg)
{
	char offset[32], length[32];
	const char *const params[] = { name, offset, length };
	PGresult *res;
	int rc = 0;

	snprintf(offset, sizeof(offset), "%llu", (unsigned long long)at);
	snprintf(length, sizeof(length), "%llu", (unsigned long long)len);
	res = copy_ask(copy,
	    "SELECT pg_read_binary_file('pg_wal/' || "
	    "$1::text, $2::bigint, $3::bigint, true)",
	    3, params, true, errmsg);
	if (res == NULL)
		return -1;
	if ((uint64_t)PQgetlength(res, 0, 0) != len)
		rc = fail(errmsg,
		    "WAL file %s is no longer available on the source server",
		    name);
	else if (pwrite(fd, PQgetvalue(res, 0, 0), len, (off_t)at) !=
	    (ssize_t)len)
		rc = file_error("write file", name, errmsg);
	PQclear(res);
	return rc;
}

/*
 * Fetches the WAL between the LSNs "from" and "to", which lie in one segment.
 * The staged file is extended to the full segment size.
 */
static int
fetch_file(struct copy *copy, uint64_t segment, uint64_t from, uint64_t to,
    char *errmsg)
{
	const uint64_t begin = from - from % segment;
	char sql[128], text[LSN_TEXT_MAX], name[64], relative[80];
	char path[2 * CONF_PATH_MAX];
	struct stat st = { 0 };
	uint64_t len;
	int fd, rc;

	snprintf(sql, sizeof(sql), "SELECT pg_walfile_name('%s')",
	    lsn_format((lsn_t){ begin + 1 }, text));
	if (query_value(copy, sql, name, sizeof(name), errmsg) != 0)
		return -1;
	snprintf(relative, sizeof(relative), "pg_wal/%s", name);
	stage_path(copy->data_dir, relative, path);
	fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	rc = fd >= 0 && fstat(fd, &st) == 0 &&
		((uint64_t)st.st_size >= segment ||
		    ftruncate(fd, (off_t)segment) == 0) ?
	    0 :
	    file_error("create file", path, errmsg);
	/*
	 * Fetch a new file from its start, because PostgreSQL validates the
	 * first page of every WAL segment.
	 */
	if (rc == 0 && st.st_size == 0)
		from = begin;
	for (; rc == 0 && from < to; from += len) {
		len = to - from < WAL_PART ? to - from : WAL_PART;
		rc = fetch_part(copy, fd, name, from - begin, len, errmsg);
	}
	if (fd >= 0)
		close(fd);
	stage_file(copy->stage, relative);
	return rc;
}

/*
 * Fetches WAL from the given LSN up to the source's current insert position.  A
 * small transaction is committed on the source first, which flushes all earlier
 * WAL to disk.
 */
int
wal_fetch(struct copy *copy, lsn_t from, char *errmsg)
{
	char text[32], ignored[ERRMSG_MAX];
	uint64_t at, segment, end;
	lsn_t to;
	int rc = 0;

	PQclear(PQexec(copy->conn, "SET synchronous_commit = local"));
	(void)query_value(copy,
	    "SELECT pg_logical_emit_message(true, "
	    "'failoverd', '')",
	    text, sizeof(text), ignored);
	if (wal_ask_flushed(copy, &to, errmsg) != 0 ||
	    query_value(copy,
		"SELECT setting FROM pg_settings WHERE name "
		"= 'wal_segment_size'",
		text, sizeof(text), errmsg) != 0)
		return -1;
	segment = strtoull(text, NULL, 10);
	if (segment == 0)
		return fail(errmsg,
		    "could not get the WAL segment size of the source server");
	for (at = from.value - from.value % WAL_PAGE; rc == 0 && at < to.value;
	     at = end) {
		end = at - at % segment + segment;
		if (end > to.value)
			end = to.value;
		rc = fetch_file(copy, segment, at, end, errmsg);
	}
	return rc;
}
