/*
 * page_files.h - a data directory with real files for the tests of pages.
 *
 * The test stands in for the catalog and for the other node's server.
 */
#ifndef FAILOVERD_PAGE_FILES_H
#define FAILOVERD_PAGE_FILES_H

#include "lib/clock.h"
#include "postgres/postgres_agent_access.h"

#define postgres_connect(pg, kind, errmsg) ((void)(pg), open_session(NULL))
#define sql_connect(target, errmsg)	   open_session(target)
#define sql_query_within		   answer_position
#define sql_query_binary		   answer_fetch
#define clock_pause_ms(ms)		   ((void)(ms))

static PGconn *open_session(const struct sql_target *target);
static PGresult *answer_position(PGconn *conn, const char *sql,
    const char *timeline, int64_t timeout_ms, char *error);
static PGresult *answer_fetch(PGconn *conn, const char *sql, const char *file,
    int64_t timeout_ms, char *error);

/* NOLINTBEGIN(bugprone-suspicious-include) */
#include "../../src/postgres/data/page_list.c"
#include "../../src/postgres/data/page_scan.c"
#include "../../src/postgres/sql/page_compare.c"
#include "../../src/postgres/sql/page_marker.c"
#include "../../src/postgres/sql/page_record.c"
/* NOLINTEND(bugprone-suspicious-include) */

#include "lib/fail.h"
#include "tap.h"

#ifdef MUTANTS
const char *mutant;
#endif

#define BYTES 8192
#define TABLE "base/5/16384"
#define ROW   (BYTES - 32) /* where the row of a page is */

static const struct page_format format = { BYTES, 131072, true };
static struct postgres pg = { .major = 15 };
static struct page_record record;
static struct page_round facts;
static struct report_integrity part;
static struct report_comparison compared;
static char errmsg[ERRMSG_MAX];

static struct {
	struct postgres pg;
	bool
	    is_twin; /* It was opened on n3, which has the files of this node. */
	bool is_down, lags;
	bool is_own; /* The last session was opened on this node. */
} other = { .pg.major = 15 };
static int catalog_answer = 1;
static const char *lost_file = "";

bool
page_catalog_describe(const struct postgres *server, const char *file,
    char *text, size_t size)
{
	(void)server, (void)file;
	shorten_copy(text, size, "");
	return false;
}

int
page_catalog_is_replicated(const struct postgres *server, const char *file)
{
	(void)server, (void)file;
	return catalog_answer;
}

int
page_catalog_is_lost(const struct postgres *server, const char *file)
{
	(void)server;
	return strcmp(file, lost_file) == 0 ? 1 : -1;
}

int
page_catalog_find_lost(const struct postgres *server, lost_file_fn *found,
    void *arg, char *error)
{
	(void)server;
	if (lost_file[0] != '\0')
		found(arg, lost_file);
	return fail(error, "no server");
}

static PGconn *
open_session(const struct sql_target *target)
{
	other.is_own = target == NULL;
	other.is_twin = target != NULL &&
	    strcmp(target->conninfo, "host=n3") == 0;
	return NULL;
}

static PGresult *
make_row(int count)
{
	PGresAttDesc columns[3] = { 0 };
	PGresult *row = PQmakeEmptyPGresult(NULL, PGRES_TUPLES_OK);

	PQsetResultAttrs(row, count, columns);
	return row;
}

static PGresult *
answer_position(PGconn *conn, const char *sql, const char *timeline,
    int64_t timeout_ms, char *error)
{
	const bool is_own = other.is_own;
	char system[] = "7", checksums[] = "t", lsn[] = "0/3E8";
	PGresult *row;

	(void)conn, (void)sql, (void)timeline, (void)timeout_ms;
	if (other.is_down && !is_own) {
		fail(error, "it is down");
		return NULL;
	}
	if (other.lags && !is_own)
		lsn[4] = '7';
	row = make_row(3);
	PQsetvalue(row, 0, 0, system, 1);
	PQsetvalue(row, 0, 1, lsn, sizeof(lsn) - 1);
	PQsetvalue(row, 0, 2, checksums, 1);
	return row;
}

static PGresult *
answer_fetch(PGconn *conn, const char *sql, const char *file,
    int64_t timeout_ms, char *error)
{
	static char bytes[FETCH_BYTES];
	const int fd = open(PATH_JOIN(other.is_twin ? pg.data_dir :
						      other.pg.data_dir,
				file),
	    O_RDONLY);
	PGresult *row = make_row(1);
	char *rest;
	const off_t offset = strtoll(strchr(sql, ',') + 1, &rest, 10);
	const size_t size = strtoul(rest + 1, NULL, 10);

	(void)conn, (void)timeout_ms;
	error[0] = '\0';
	PQsetvalue(row, 0, 0, bytes,
	    fd == -1 ? -1 : (int)pread(fd, bytes, size, offset));
	if (fd != -1)
		close(fd);
	return row;
}

static void
seal_page(uint8_t page[BYTES], uint32_t block, uint32_t lsn)
{
	struct page_header header;

	memcpy(&header, page, sizeof(header));
	header.lsn_low = lsn;
	memcpy(page, &header, sizeof(header));
	header.checksum = page_checksum(page, BYTES, block);
	memcpy(page, &header, sizeof(header));
}

/* Makes a table's page with one row, and the LSN 500. */
static void
make_page(uint8_t page[BYTES], uint32_t block, bool is_sound)
{
	const struct page_header header = {
		.lower = ITEMS_OFFSET + 4, .upper = ROW, .special = BYTES
	};
	const struct line_pointer pointer = { ROW, 1, 32 };

	memset(page, 0, BYTES);
	memcpy(page, &header, sizeof(header));
	memcpy(page + ITEMS_OFFSET, &pointer, sizeof(pointer));
	seal_page(page, block, 500);
	page[5000] = !is_sound;
}

/* Writes 100 pages, of which one may be bad.  first is the file's first block. */
static void
write_file_of(const struct postgres *node, const char *file, uint32_t first,
    int bad)
{
	FILE *out = fopen(PATH_JOIN(node->data_dir, file), "w");
	uint8_t page[BYTES];

	if (out == NULL)
		abort();
	for (int i = 0; i < 100; i++) {
		make_page(page, first + (uint32_t)i, i != bad);
		fwrite(page, BYTES, 1, out);
	}
	fclose(out);
}

static int
after_rounds(int count)
{
	while (count-- > 0) {
		if (page_record_advance(&record, &pg, &facts, errmsg) != 0)
			return -1;
		facts.wanted = READ_NONE;
		facts.compares = false;
	}
	page_record_report(&record, &part, &compared);
	return part.pages;
}

static int
after_read(int count)
{
	facts.wanted = READ_REQUESTED;
	return after_rounds(count);
}

static void
restart_agent(void)
{
	record.walk.result = 1;
	(void)walk_next(&record.walk);
	memset(&record, 0, sizeof(record));
}

static void
make_node(struct postgres *node)
{
#ifdef MUTANTS
	mutant = getenv("MUTANT");
#endif
	shorten_copy(node->data_dir, sizeof(node->data_dir),
	    "/tmp/page_files.XXXXXX");
	if (mkdtemp(node->data_dir) == NULL)
		abort();
	memcpy(node->state_dir, node->data_dir, sizeof(node->state_dir));
	directory_make_all(PATH_JOIN(node->data_dir, "base/5"), 0700, errmsg);
	facts = (struct page_round){ .format = format,
		.redo = { 900 },
		.end = { 1000 },
		.rechecks = true,
		.budget = INT64_MAX,
		.system_identifier = 7 };
}

#endif
