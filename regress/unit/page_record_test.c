/*
 * page_record_test.c - how bad pages are confirmed, remembered and forgotten, and
 * that a copy does not take them.  The files are real; no server is asked.
 */
#include "lib/clock.h"

#define clock_pause_ms(ms) ((void)(ms))

/* NOLINTNEXTLINE(bugprone-suspicious-include) */
#include "../../src/bin/failover-copy/verify_pages.c"
#include "page_files.h"

static uint8_t at_source[2 * BYTES];

static void
write_file(const char *file, uint32_t first, int bad)
{
	write_file_of(&pg, file, first, bad);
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

static const char released_marker[] =
    "{\"reading\": 1, \"wanted\": 0, \"overflowed\": false, \"asked_us\": 1,"
    " \"verified_us\": 2, \"found_us\": 3, \"failure_us\": 0, \"backup_us\": 0,"
    " \"unsearched_us\": 0, \"file\": \"base/5/1259\", \"block\": 4, \"pages\":"
    " {\"" TABLE "\": {\"lost\": false, \"block\": 70, \"corrupt\": true}}}";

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
	write_file(TABLE, 0, 70);
	marker_write(pg.state_dir, MARKER_PAGES, released_marker, errmsg);
	restart_agent();
	ok(after_rounds(1) == PAGES_CORRUPT && part.verified_us == 2 &&
		strstr(part.text, "block 70") != NULL,
	    "the record of release 0.4.0 is read");
	write_file(TABLE, 0, -1);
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
	ok(page_is_sound(&format, TABLE "_fsm", 0, page) &&
		page_is_sound(&format, TABLE "_vm.1", 0, page) &&
		!page_is_sound(&format, "pg_tblspc/9/PG_15_1/5/7_init", 0,
		    page),
	    "PostgreSQL resets a bad page of a map, and of no other file");
}

/* ---- a copy ---- */

static struct entry *keys_at_source;

struct entry *
tree_find(const struct copy *copy, const char *path)
{
	(void)copy;
	return strcmp(path, "pg_tde/5_keys") == 0 ? keys_at_source : NULL;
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

	(void)copy, (void)function, (void)count, (void)error;
	PQsetResultAttrs(res, 1, &(PGresAttDesc){ .name = "bytes" });
	PQsetvalue(res, 0, 0, (char *)at_source,
	    parts->len == BYTES ? BYTES : 2 * BYTES);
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
	copy.format = copy.own_format = format;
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
	keys_at_source = fetched.entry;
	is_int(verify_fetched(&copy, &fetched, (char *)page, BYTES, errmsg), 0,
	    "... unless pg_tde may have encrypted it");
	keys_at_source = NULL;
	write_file(TABLE, 0, 3);
	is_int(verify_fetched(&copy, &fetched, (char *)page, BYTES, errmsg), 0,
	    "but it may replace a corrupt one");
}

/* This node has the pages of write_file(), with the LSN 500. */
static bool
is_refused(uint64_t shared_end, uint8_t page[BYTES])
{
	static struct copy copy;
	struct entry entry = { .path = TABLE };
	const struct file_part fetched = { &entry, 3UL * BYTES, BYTES };

	copy = (struct copy){ .data_dir = pg.data_dir,
		.format = format,
		.own_format = format,
		.shared_end = { shared_end } };
	return verify_fetched(&copy, &fetched, (char *)page, BYTES, errmsg) !=
	    0 &&
	    copy.met_corrupt;
}

static void
test_older_copy(void)
{
	uint8_t page[BYTES];

	write_file(TABLE, 0, -1);
	make_page(page, 3, true);
	seal_page(page, 3, 400);
	ok(!is_refused(900, page), "an older LSN alone stops no copy");
	page[ROW + offsetof(struct row_header, xmax)] = 9;
	seal_page(page, 3, 400);
	ok(is_refused(900, page), "an older page does not replace a newer one");
	ok(!is_refused(499, page), "unless that has diverged");
	page[ROW + 30] = 9;
	seal_page(page, 3, 400);
	ok(!is_refused(900, page), "or may come from another file");

	memset(page, 0, BYTES);
	memset(at_source, 0, BYTES);
	make_page(at_source + BYTES, 4, true);
	ok(is_refused(900, page), "nor do zeroes before an unchanged page");
	seal_page(at_source + BYTES, 4, 950);
	ok(!is_refused(900, page),
	    "but the file may have been cut off and grown");
}

int
main(void)
{
	make_node(&pg);
	test_confirmation();
	test_signs();
	test_without_checksums();
	test_copy();
	test_older_copy();
	entry_remove(pg.data_dir, errmsg);
	return done_testing();
}
