/*
 * checksums_test.c - which files get data checksums, and when pg_control says so.
 */
/* NOLINTNEXTLINE(bugprone-suspicious-include) */
#include "../../src/postgres/data/checksums.c"

#include "lib/crc32c.h"
#include "page_files.h"

#define IN_SPACE "pg_tblspc/7/PG_15_202209061/5/16390.2"
#define OF_OTHER "pg_tblspc/7/PG_14_202107181/5/16390"

static struct checksum_progress progress;

static void
put_at(const char *file, off_t offset, const void *bytes, size_t len)
{
	const char *path = PATH_JOIN(pg.data_dir, file);
	int fd;

	directory_make_all(PATH_PARENT(path), 0700, errmsg);
	fd = open(path, O_WRONLY | O_CREAT, 0600);
	if (fd < 0 || pwrite(fd, bytes, len, offset) != (ssize_t)len)
		abort();
	close(fd);
}

/* The offsets are those of ControlFileData in PostgreSQL 15. */
static void
write_control(bool logs_hints)
{
	uint8_t bytes[CONTROL_FILE_BYTES] = { [176] = logs_hints };
	const uint32_t versions[] = { 1300, 202209061 };
	const uint32_t sizes[] = { BYTES, 131072 };
	const double float_format = 1234567.0;
	uint32_t crc;

	memcpy(bytes + 8, versions, sizeof(versions));
	memcpy(bytes + 208, &float_format, sizeof(float_format));
	memcpy(bytes + 216, sizes, sizeof(sizes));
	crc = crc32c_of(bytes, 288);
	memcpy(bytes + 288, &crc, sizeof(crc));
	put_at(CONTROL_FILE_PATH, 0, bytes, sizeof(bytes));
}

/* Each page has the checksum of another block. */
static void
write_table(const char *file)
{
	put_at(file, 0, "", 0);
	write_file_of(&pg, file, 7, -1);
}

static bool
verifies(const char *file)
{
	struct page_scan scan = { .budget = INT64_MAX };

	shorten_copy(scan.place.file, sizeof(scan.place.file), file);
	return page_scan_file(pg.data_dir, &format, &scan, errmsg) ==
	    PAGE_FILE_ENDED;
}

static bool
is_on(void)
{
	struct control_file control;

	return control_file_read(pg.data_dir, &control, errmsg) == 0 &&
	    control_file_parse(&control) && control.values.checksums;
}

static void
is_refused(const char *cause)
{
	ok(checksums_add(pg.data_dir, &progress, errmsg) != 0 &&
		strstr(errmsg, cause) != NULL && !is_on(),
	    "checksums stay off: %s", cause);
}

static void
test_refusals(void)
{
	const uint8_t garbage[ITEMS_OFFSET] = { [10] = 0xFF, [14] = 1 };

	write_control(false);
	write_table(TABLE);
	is_refused("wal_log_hints");
	write_control(true);
	progress.must_stop = true;
	is_refused("interrupted");
	progress.must_stop = false;
	put_at("pg_tde/5_keys", 0, "", 0);
	is_refused("pg_tde");
	ok(!verifies(TABLE), "... and no page has changed");
	is_int(after_read(5), PAGES_SOUND, "no read judges such a file");
	ok(compared.skips_encrypted, "... and the report says so");
	entry_remove(PATH_JOIN(pg.data_dir, "pg_tde"), errmsg);
	put_at(TABLE, (off_t)3 * BYTES, garbage, sizeof(garbage));
	is_refused("block 3 of file \"" TABLE "\" is invalid");
}

static void
test_conversion(void)
{
	static const uint8_t zeroes[BYTES + BYTES / 2];

	write_control(true);
	write_table(TABLE);
	put_at(TABLE, (off_t)100 * BYTES, zeroes, sizeof(zeroes));
	write_table("global/1262");
	write_table(IN_SPACE);
	write_table(OF_OTHER);
	write_table("base/5/16384.copy");
	put_at(TABLE "_fsm", BYTES - 1, "", 1);
	put_at(TABLE "_fsm", 0, "a torn page of a map", 20);
	progress.done_bytes = progress.total_bytes = 0;
	ok(checksums_add(pg.data_dir, &progress, errmsg) == 0 && is_on(),
	    "checksums are on");
	ok(verifies(TABLE), "a table verifies, with its new pages");
	ok(verifies("global/1262") && verifies(IN_SPACE),
	    "so do a shared table, and a later segment in a tablespace");
	ok(!verifies(OF_OTHER) && !verifies("base/5/16384.copy"),
	    "the files of another version and of the user are unchanged");
	ok(progress.done_bytes == progress.total_bytes &&
		progress.done_bytes > UINT64_C(300) * BYTES,
	    "the progress is complete");
}

int
main(void)
{
	make_node(&pg);
	test_refusals();
	test_conversion();
	restart_agent();
	(void)entry_remove(pg.data_dir, errmsg);
	return done_testing();
}
