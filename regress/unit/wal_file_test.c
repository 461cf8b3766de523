/*
 * wal_file_test.c - names of WAL files.
 */
#include "core/wal_file.h"

#include <string.h>

#include "tap.h"

#define MB (1U << 20U)

static void
test_segments(void)
{
	static const struct {
		const char *name;
		uint32_t bytes;
		uint64_t from;
	} cases[] = {
		{ "000000010000000000000001", 16 * MB, 0x1000000 },
		{ "0000001A000000FE000000FF", 16 * MB, 0xFEFF000000 },
		{ "000000020000000100000FFF", MB, 0x1FFF00000 },
		{ "000000020000000100000003", 1024 * MB, 0x1C0000000 },
	};
	char name[WAL_NAME_MAX];
	struct wal_range file;
	size_t i;

	for (i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		ok(wal_parse_name(cases[i].name, cases[i].bytes, &file) ==
			    WAL_SEGMENT &&
			file.from.value == cases[i].from &&
			wal_file_count(file, cases[i].bytes) == 1,
		    "%s is read", cases[i].name);
		is_text(wal_name(file, cases[i].bytes, name), cases[i].name,
		    "... and written");
	}
}

static void
test_others(void)
{
	static const char *const others[] = { "", "00000001",
		"00000000.history", "0000000a.history", "00000002.history.tmp",
		"000000010000000000000000", "000000000000000000000001",
		"000000010000000000000100", "0000000100000000000000011",
		"00000001FFFFFFFF000000FF",
		"000000010000000000000001.00000028.backup", "../x" };
	const uint64_t bytes = 16 * (uint64_t)MB;
	char name[WAL_NAME_MAX];
	struct wal_range file;
	size_t i;

	is_int(wal_parse_name("0000002A.history", 42, &file), WAL_HISTORY,
	    "a history, of any size");
	is_text(wal_name(file, 16 * MB, name), "0000002A.history", "its name");
	is_int(wal_parse_name("000000010000000000000001.partial", bytes, &file),
	    WAL_PARTIAL, "the end of a timeline");
	is_int(wal_parse_name("000000010000000000000001", bytes - 1, &file),
	    WAL_OTHER, "no segment has that size");
	for (i = 0; i < sizeof(others) / sizeof(others[0]); i++)
		ok(wal_parse_name(others[i], bytes, &file) == WAL_OTHER &&
			file.timeline == 0,
		    "\"%s\" is neither", others[i]);
}

int
main(void)
{
	test_segments();
	test_others();
	return done_testing();
}
