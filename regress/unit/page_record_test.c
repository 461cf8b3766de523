/*
 * page_record_test.c - how bad pages are confirmed, remembered and forgotten, and
 * that a copy does not take them.  The files are real; no server is asked.
 */
#include "postgres/postgres_agent_access.h"

#define postgres_connect(pg, kind, errmsg) ((void)(pg), NULL)
#define postgres_connect_to(pg, ...)	   ((void)(pg), NULL)
#define clock_pause_ms			   skip_pause

/* NOLINTBEGIN(bugprone-suspicious-include) */
#include "../../src/bin/failover-copy/verify_pages.c"
#include "../../src/postgres/data/page_scan.c"
#include "../../src/postgres/sql/page_record.c"
/* NOLINTEND(bugprone-suspicious-include) */

#include <sys/stat.h>

#include "tap.h"

#ifdef MUTANTS
const char *mutant;
#endif

#define BYTES 8192
#define TABLE "base/5/16384"

static const struct page_format format = { BYTES, 131072, true };
static struct postgres pg = { .major = 15 };
static struct page_record record;
static struct page_round facts;
static struct report_integrity part;
static char errmsg[ERRMSG_MAX];
static uint8_t at_source[BYTES];

static void
make_page(uint8_t page[BYTES], uint32_t block, bool is_sound)
{
	struct page_header header = { 0, 500, 0, 0, 24, BYTES, BYTES };

	memset(page, 0, BYTES);
	memcpy(page, &header, sizeof(header));
	header.checksum = page_checksum(page, BYTES, block);
	memcpy(page, &header, sizeof(header));
	page[5000] = !is_sound;
}

/* Writes 100 pages, of which one may be bad.  first is the file's first block. */
static void
write_file(const char *file, uint32_t first, int bad)
{
	FILE *out = fopen(PATH_JOIN(pg.data_dir, file), "w");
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
	}
	page_record_report(&record, &part);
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
test_confirmation(void)
{
	write_file(TABLE ".1", format.per_file, -1);
	write_file("base/5/t3_16390", 0, 1);
	write_file(TABLE, 0, -1);
	ok(after_read(1) == PAGES_SOUND && !part.is_reading,
	    "later segments verify, and temporary tables are not read");
	ok(strstr(part.text, "could not look for missing files") != NULL,
	    "a search that has failed is reported");
	write_file(TABLE, 0, 70);
	is_int(after_read(2), PAGES_SOUND, "two failures prove nothing");
	write_file(TABLE, 0, -1);
	ok(after_rounds(1) == PAGES_SOUND && !part.is_reading,
	    "a torn page is forgotten");

	write_file(TABLE, 0, 70);
	facts.redo.value = 400;
	ok(after_read(5) == PAGES_SOUND && !part.is_reading,
	    "recovery may have replaced a page that is newer than the "
	    "checkpoint");
	facts.redo.value = 900;
	is_int(after_rounds(3), PAGES_CORRUPT, "but not after the next one");
	is_text(part.text, "a relation (file " TABLE ", block 70)",
	    "the page is named");
	restart_agent();
	is_int(after_rounds(1), PAGES_CORRUPT, "and outlasts a restart");
	write_file(TABLE, 0, 90);
	is_int(after_rounds(1), PAGES_CORRUPT,
	    "a later page keeps the file bad");
	unlink(PATH_JOIN(pg.data_dir, TABLE));
	is_int(after_rounds(1), PAGES_SOUND, "until the file is gone");

	mkdir(PATH_JOIN(pg.data_dir, TABLE), 0700);
	is_int(after_read(3), PAGES_CORRUPT, "an unreadable block is damage");
	rmdir(PATH_JOIN(pg.data_dir, TABLE));
	write_file(TABLE, 0, -1);
	is_int(after_rounds(1), PAGES_SOUND, "until it verifies");
}

static void
test_signs(void)
{
	facts.budget = 32L * BYTES;
	facts.failure_us = 7;
	is_int(after_rounds(2), PAGES_SUSPECTED,
	    "a checksum failure is reported at once");
	is_int(record.next.block, 64, "and the read keeps to its budget");
	restart_agent();
	ok(after_rounds(1) == PAGES_SUSPECTED && record.next.block == 96,
	    "it goes on from there after a restart");
	facts.budget = INT64_MAX;
	is_int(after_rounds(1), PAGES_SOUND, "and clears the node");
	facts.failure_us = 0;
	facts.budget = 0;
	is_int(after_rounds(1), PAGES_SOUND,
	    "a reset of statistics is no sign");
	marker_write(pg.state_dir, MARKER_PAGES, "garbled", errmsg);
	restart_agent();
	is_int(after_rounds(1), PAGES_SUSPECTED, "a garbled record is one");

	facts.budget = INT64_MAX;
	for (int i = 0; i <= PAGE_FILES_MAX; i++)
		write_file(PATH_FORMAT("base/5/%d", 200 + i), 0, 0);
	after_rounds(3);
	ok(strstr(part.text, "and over 15 more") != NULL,
	    "the list is bounded");
	for (int i = 0; i < PAGE_FILES_MAX; i++)
		unlink(PATH_FORMAT("%s/base/5/%d", pg.data_dir, 200 + i));
	is_int(after_rounds(1), PAGES_SUSPECTED, "so its end proves nothing");
	is_int(after_rounds(2), PAGES_CORRUPT, "and the rest is found");
}

static void
test_without_checksums(void)
{
	const struct page_format plain = { BYTES, 131072, false };
	uint8_t page[BYTES];

	make_page(page, 0, false);
	ok(page_is_sound(&plain, TABLE, 0, page), "only the header is judged");
	page[offsetof(struct page_header, flags)] = 8;
	ok(!page_is_sound(&plain, TABLE, 0, page), "with its flags");
}

/* ---- a copy ---- */

void
skip_pause(int64_t ms)
{
	(void)ms;
}

const char *
tree_relation_suffix(const char *path)
{
	return strcmp(path, TABLE) == 0 ? "" : NULL;
}

PGresult *
copy_ask(struct copy *copy, const char *sql, int param_count,
    const char *const *params, bool binary, char *error)
{
	(void)copy, (void)sql, (void)param_count, (void)params, (void)binary;
	fail(error, "not asked");
	return NULL;
}

PGresult *
fetch_ask(struct copy *copy, const char *function,
    const struct file_part *parts, size_t count, char *error)
{
	PGresult *res = PQmakeEmptyPGresult(NULL, PGRES_TUPLES_OK);

	(void)copy, (void)function, (void)parts, (void)count, (void)error;
	PQsetResultAttrs(res, 1, &(PGresAttDesc){ .name = "bytes" });
	PQsetvalue(res, 0, 0, (char *)at_source, BYTES);
	return res;
}

static void
test_copy(void)
{
	static struct copy copy;
	struct entry entry = { .path = TABLE };
	const struct file_part fetched = { &entry, 3UL * BYTES, BYTES };
	uint8_t page[BYTES];

	copy.data_dir = pg.data_dir;
	copy.format = format;
	make_page(page, 3, false);
	make_page(at_source, 3, true);
	ok(verify_fetched(&copy, &fetched, (char *)page, BYTES, errmsg) == 0 &&
		memcmp(page, at_source, BYTES) == 0,
	    "a torn page is fetched again");
	make_page(page, 3, false);
	make_page(at_source, 3, false);
	ok(verify_fetched(&copy, &fetched, (char *)page, BYTES, errmsg) != 0 &&
		copy.met_corrupt,
	    "a corrupt page does not replace a sound one");
	write_file(TABLE, 0, 3);
	is_int(verify_fetched(&copy, &fetched, (char *)page, BYTES, errmsg), 0,
	    "but it may replace a corrupt one");
}

int
main(void)
{
#ifdef MUTANTS
	mutant = getenv("MUTANT");
#endif
	strcpy(pg.data_dir, "/tmp/page_record_test.XXXXXX");
	if (mkdtemp(pg.data_dir) == NULL)
		return 1;
	memcpy(pg.state_dir, pg.data_dir, sizeof(pg.state_dir));
	directory_make_all(PATH_JOIN(pg.data_dir, "base/5"), 0700, errmsg);
	facts = (struct page_round){ .format = format,
		.redo = { 900 },
		.end = { 1000 },
		.rechecks = true,
		.budget = INT64_MAX };
	test_confirmation();
	test_signs();
	test_without_checksums();
	test_copy();
	entry_remove(pg.data_dir, errmsg);
	return done_testing();
}
