/*
 * wal.c - fetches the WAL that a copy needs to become consistent into the
 * staging directory.
 *
 * Without this WAL, the copy would be unusable until it had streamed from the
 * source.
 */
#include "copy.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "core/texts.h"
#include "lib/fail.h"
#include "lib/file.h"
#include "postgres/sql_session.h"

/* bytes fetched per query */
#define WAL_PART	 ((uint64_t)4 * 1024 * 1024)
#define STATUS_DIRECTORY "pg_wal/archive_status/"

/* Runs a query that returns a single LSN. */
static int
ask_lsn(struct copy *copy, const char *sql, lsn_t *lsn, char *errmsg)
{
	PGresult *res = copy_ask(copy, sql, 0, NULL, false, errmsg);
	int rc = res != NULL ? 0 : -1;

	if (rc == 0 &&
	    (PQntuples(res) != 1 || lsn_parse(PQgetvalue(res, 0, 0), lsn) != 0))
		rc = fail(errmsg,
		    "could not get the current WAL position of the source "
		    "server");
	PQclear(res);
	return rc;
}

int
wal_ask_flushed(struct copy *copy, lsn_t *lsn, char *errmsg)
{
	return ask_lsn(copy, "SELECT pg_current_wal_flush_lsn()", lsn, errmsg);
}

/*
 * The message's transaction commits, which flushes all earlier WAL.  The flush
 * position is the second choice, because it may lie inside a record.
 */
int
wal_mark_end(struct copy *copy, lsn_t *lsn, char *errmsg)
{
	(void)sql_execute(copy->conn, "SET synchronous_commit = local", errmsg);
	return ask_lsn(copy,
		   "SELECT pg_logical_emit_message(true, 'failoverd', '')", lsn,
		   errmsg) == 0 ?
	    0 :
	    wal_ask_flushed(copy, lsn, errmsg);
}

int
wal_read_history(struct copy *copy, char *errmsg)
{
	static const char sql[] =
	    "SELECT t, encode(pg_read_binary_file('pg_wal/' || t || "
	    "'.history', 0, 100000000, t = '00000001'), 'escape'), "
	    "pg_size_bytes(current_setting('wal_segment_size')), "
	    "current_setting('archive_mode') = 'always' "
	    "FROM left(pg_walfile_name(pg_current_wal_flush_lsn()), 8) AS t";
	PGresult *res = copy_ask(copy, sql, 0, NULL, false, errmsg);

	if (res == NULL)
		return -1;
	if (PQntuples(res) == 1) {
		free(copy->history_text);
		copy->history_text = strdup(PQgetvalue(res, 0, 1));
		copy->history = (struct timeline_history){
			(uint32_t)strtoul(PQgetvalue(res, 0, 0), NULL, 16),
			copy->history_text
		};
		copy->segment_bytes = (uint32_t)strtoul(PQgetvalue(res, 0, 2),
		    NULL, 10);
		copy->standbys_archive = PQgetvalue(res, 0, 3)[0] == 't';
	}
	PQclear(res);
	return copy->history_text != NULL &&
		wal_is_segment_size(copy->segment_bytes) ?
	    0 :
	    fail(errmsg, "could not get the timeline of the source server");
}

uint64_t
wal_room(const struct copy *copy, lsn_t from, lsn_t to)
{
	const uint64_t size = copy->segment_bytes;

	return to.value <= from.value ?
	    size :
	    ((to.value - 1) / size - from.value / size + 1) * size;
}

static void
source_path(const struct copy *copy, lsn_t lsn, char path[PATH_BUFFER_SIZE])
{
	char name[WAL_NAME_MAX];

	path_format(path, "pg_wal/%s",
	    wal_name(timeline_history_file(&copy->history, lsn,
			 copy->segment_bytes),
		copy->segment_bytes, name));
}

int
wal_source_has(struct copy *copy, lsn_t lsn, char *errmsg)
{
	char path[PATH_BUFFER_SIZE];
	struct entry entry = { .path = path };
	const struct file_part part = { &entry, 0, 1 };
	PGresult *res;
	int found;

	source_path(copy, lsn, path);
	res = fetch_ask(copy, "", &part, 1, errmsg);
	found = res == NULL ? -1 : PQgetlength(res, 0, 0);
	PQclear(res);
	return found;
}

/*
 * Marks a staged file as archived, as a walreceiver would.  Otherwise the node
 * would archive the file again after a promotion.
 */
static int
mark_archived(struct copy *copy, const char *path, char *errmsg)
{
	char status[PATH_BUFFER_SIZE];

	if (copy->standbys_archive)
		return 0;
	path_format(status, STATUS_DIRECTORY "%s.done", strchr(path, '/') + 1);
	return copy_write_file(copy, status, "", 0, errmsg);
}

static int
fetch_part(struct copy *copy, int fd, const struct file_part *part,
    char *errmsg)
{
	const char *path = part->entry->path;
	PGresult *res = fetch_ask(copy, "", part, 1, errmsg);
	int rc = 0;

	if (res == NULL)
		return -1;
	if ((uint64_t)PQgetlength(res, 0, 0) != part->len)
		rc = fail(errmsg,
		    "WAL file %s is no longer available on the source server",
		    strchr(path, '/') + 1);
	else if (lseek(fd, (off_t)part->at, SEEK_SET) < 0 ||
	    file_write_all(fd, PQgetvalue(res, 0, 0), part->len) != 0)
		rc = file_fail(errmsg, "write file", path);
	PQclear(res);
	copy->wal_sent += part->len;
	copy_advance(copy, part->len);
	return rc;
}

/* Fetches the WAL between two LSNs of one segment into a full-sized file. */
static int
fill_segment(struct copy *copy, int fd, uint64_t from, uint64_t to,
    char *errmsg)
{
	char relative[PATH_BUFFER_SIZE];
	struct entry entry = { .path = relative };
	int rc = 0;

	source_path(copy, (lsn_t){ from }, relative);
	if (ftruncate(fd, (off_t)copy->segment_bytes) != 0)
		return file_fail(errmsg, "extend file", relative);
	for (; rc == 0 && from < to; from += WAL_PART)
		rc = fetch_part(copy, fd,
		    &(struct file_part){ &entry, from % copy->segment_bytes,
			to - from < WAL_PART ? to - from : WAL_PART },
		    errmsg);
	return rc;
}

int
wal_open_at_source(struct copy *copy, lsn_t lsn, lsn_t to, int *fd,
    char *errmsg)
{
	const uint64_t from = wal_segment_begin(lsn, copy->segment_bytes).value;
	const uint64_t end = from + copy->segment_bytes;
	const int found = wal_source_has(copy, lsn, errmsg);

	*fd = -1;
	if (found <= 0)
		return found;
	*fd = memfd_create("wal", MFD_CLOEXEC);
	return *fd < 0 ?
	    fail(errmsg, "could not allocate memory for a WAL file") :
	    fill_segment(copy, *fd, from, end < to.value ? end : to.value,
		errmsg);
}

int
wal_open_staged(const struct copy *copy, lsn_t lsn)
{
	char relative[PATH_BUFFER_SIZE], path[PATH_BUFFER_SIZE];

	source_path(copy, lsn, relative);
	stage_path(copy->data_dir, relative, path);
	return open(path, O_RDONLY | O_CLOEXEC);
}

static int
fetch_segment(struct copy *copy, uint64_t from, uint64_t to, char *errmsg)
{
	char relative[PATH_BUFFER_SIZE], path[PATH_BUFFER_SIZE];
	int fd, rc;

	source_path(copy, (lsn_t){ from }, relative);
	stage_path(copy->data_dir, relative, path);
	fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, COPY_FILE_MODE);
	if (fd < 0)
		return file_fail(errmsg, "create file", path);
	rc = fill_segment(copy, fd, from, to, errmsg);
	(void)sync_file_range(fd, 0, 0, SYNC_FILE_RANGE_WRITE);
	close(fd);
	stage_file(copy->stage, relative);
	return rc == 0 && to % copy->segment_bytes == 0 ?
	    mark_archived(copy, relative, errmsg) :
	    rc;
}

int
wal_begin_segment(struct copy *copy, int own_fd, lsn_t common_end, char *errmsg)
{
	static char bytes[COPY_CHUNK];
	const uint64_t len = common_end.value % copy->segment_bytes;
	char relative[PATH_BUFFER_SIZE], path[PATH_BUFFER_SIZE];
	int fd, rc = 0;

	source_path(copy, common_end, relative);
	stage_path(copy->data_dir, relative, path);
	fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC,
	    COPY_FILE_MODE);
	if (fd < 0)
		return file_fail(errmsg, "create file", path);
	for (uint64_t at = 0; at < len && rc == 0; at += COPY_CHUNK) {
		const size_t size = len - at < COPY_CHUNK ? len - at :
							    COPY_CHUNK;

		if (pread(own_fd, bytes, size, (off_t)at) != (ssize_t)size ||
		    file_write_all(fd, bytes, size) != 0)
			rc = file_fail(errmsg, "copy this node's WAL to", path);
	}
	close(fd);
	return rc;
}

int
wal_fetch(struct copy *copy, lsn_t from, lsn_t to, char *errmsg)
{
	int rc = 0;

	copy_begin_phase(copy, REJOINING_FETCHING_WAL, to.value - from.value);
	for (uint64_t at = from.value; rc == 0 && at < to.value;) {
		const uint64_t end = at - at % copy->segment_bytes +
		    copy->segment_bytes;

		rc = fetch_segment(copy, at, end < to.value ? end : to.value,
		    errmsg);
		at = end;
	}
	/* The history files are the only files of pg_wal that are listed. */
	for (size_t i = 0; rc == 0 && i < copy->count; i++)
		if (!copy->entries[i].is_directory &&
		    !copy->entries[i].is_here &&
		    strncmp(copy->entries[i].path, "pg_wal/", 7) == 0)
			rc = mark_archived(copy, copy->entries[i].path, errmsg);
	return rc;
}

bool
wal_is_kept(const struct copy *copy, const char *relative)
{
	const bool is_status = text_starts(relative, STATUS_DIRECTORY);
	char path[PATH_BUFFER_SIZE], *dot;
	struct wal_range file;

	if (copy->stage == NULL || strncmp(relative, "pg_wal/", 7) != 0)
		return false;
	path_format(path, "pg_wal/%s",
	    relative + (is_status ? strlen(STATUS_DIRECTORY) : 7));
	dot = strrchr(path, '.');
	if (is_status && dot != NULL)
		*dot = '\0';
	if (wal_parse_name(path + 7, copy->segment_bytes, &file) != WAL_SEGMENT)
		return tree_find(copy, path) != NULL;
	return timeline_history_keeps(&copy->history, file, copy->common_end);
}
