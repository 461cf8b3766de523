/*
 * postgres_unarchived_test.c - tests which files in pg_wal are offered to the
 * archive, and which are set aside.  The test generates its own small segments.
 */
#include "postgres/postgres_unarchived.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "../../src/postgres/wal/postgres_segment.h"
#include "lib/directory.h"
#include "lib/file.h"
#include "small_wal.h"
#include "tap.h"

static char top[] = "/tmp/unarchived.XXXXXX", wal_dir[64], errmsg[ERRMSG_MAX];
static struct postgres pg;

static const char *
path_of(const char *directory, struct wal_range file, const char *suffix)
{
	static char path[256];
	char name[WAL_NAME_MAX];

	snprintf(path, sizeof(path), "%s/%s/%s%s", top, directory,
	    wal_name(file, SEGMENT, name), suffix);
	return path;
}

static void
put(const char *path, const void *bytes, size_t len)
{
	const struct file_writing how = {
		.bytes = bytes, .len = len, .mode = 0600, .sync = FILE_SYNC_NONE
	};

	if (file_write(path, &how, errmsg) != 0)
		abort();
}

/* Writes a WAL file with the contents of generated segment `number`. */
static void
put_segment(struct wal_range file, uint32_t number)
{
	put(path_of("pg_wal", file, ""), wal + (size_t)number * SEGMENT,
	    SEGMENT);
}

static int
is_whole(uint32_t number)
{
	return postgres_segment_is_complete(wal_dir, segment(1, number), SYSTEM,
	    errmsg);
}

/*
 * Generates WAL in which segment 1 ends with a switch, one record spans
 * segments 2 to 4, and segment 5 is partly written.
 */
static void
write_wal(void)
{
	uint32_t i;

	wal_end = SEGMENT;
	add_record(1500);
	add_record(24);
	add_record(975);
	add_record(2000);
	add_record(6000);
	while (wal_end < 5 * SEGMENT + PAGE)
		add_record(131);
	for (i = 1; i <= 5; i++)
		put_segment(segment(1, i), i);
}

static void
test_whole(void)
{
	const size_t inside = 2 * SEGMENT + 1500;

	ok(is_whole(1) == 1 && is_whole(2) == 1 && is_whole(3) == 1 &&
		is_whole(4) == 1,
	    "finished segments");
	is_int(is_whole(5), 0, "one that is being written");
	is_int(is_whole(6), 0, "one that is not there");
	put_segment(segment(1, 6), 1);
	is_int(is_whole(6), 0, "an old one under a new name");
	is_int(postgres_segment_is_complete(wal_dir, segment(1, 1), SYSTEM + 1,
		   errmsg),
	    0, "one of another system");
	wal[inside] ^= 1U;
	put_segment(segment(1, 2), 2);
	is_int(is_whole(2), 0, "one with a wrong bit");
	wal[inside] ^= 1U;
	put_segment(segment(1, 2), 2);
	unlink(path_of("pg_wal", segment(1, 3), ""));
	is_int(is_whole(2), 0, "its last record cannot be read to the end");
	put(path_of("pg_wal", segment(1, 3), ".partial"),
	    wal + (size_t)3 * SEGMENT, SEGMENT);
	is_int(is_whole(2), 1, "unless the next one was begun");
	put(path_of("pg_wal", segment(1, 3), ""), wal + (size_t)3 * SEGMENT,
	    SEGMENT - PAGE);
	is_int(is_whole(3), 0, "one that is too short");
	put_segment(segment(1, 3), 3);
}

/* Segment 7 has a record that a crash cut off at the end of the first page. */
static int
is_whole_after_crash(uint16_t magic, uint16_t flags)
{
	const uint32_t second_page = 7 * SEGMENT + PAGE;
	const uint16_t header[] = { magic, flags };
	int whole;

	wal_end = 7 * SEGMENT;
	add_record(1500);
	wal_end = second_page;
	add_record(24);
	memcpy(wal + second_page, header, sizeof(header));
	put_segment(segment(1, 7), 7);
	whole = is_whole(7);
	unlink(path_of("pg_wal", segment(1, 7), ""));
	return whole;
}

static void
test_overwritten_record(void)
{
	is_int(is_whole_after_crash(0xD106, 0x000C), 1,
	    "PostgreSQL 13 marks a record that a crash cut off with 0x0008");
	is_int(is_whole_after_crash(0xD118, 0x0008), 1, "so does 18");
	is_int(is_whole_after_crash(0xD118, 0x0004), 0,
	    "in 18, 0x0004 does not excuse such a record");
	is_int(is_whole_after_crash(0xD120, 0x0004), 1, "in 19 it does");
	is_int(is_whole_after_crash(0xD120, 0), 0,
	    "without a flag, the segment is damaged in 19 too");
}

static struct unarchived_search
search(const struct archive_gaps *wanted, struct wal_range after)
{
	struct unarchived_search found = {
		.system_identifier = SYSTEM, .wanted = *wanted, .after = after
	};

	if (postgres_find_unarchived(&pg, &found, errmsg) != 0)
		abort();
	return found;
}

static bool
is_file(struct wal_range file, uint32_t timeline, uint64_t number)
{
	return wal_range_has(segment(timeline, number), file);
}

static void
test_aside(void)
{
	const struct wal_range none = { 0 };
	struct unarchived_keep keep = { SYSTEM,
		{ SEGMENT, 1,
		    { { .wal = { 1, { 2ULL * SEGMENT },
			    { 7ULL * SEGMENT } } } } },
		0, "" };
	struct unarchived_search found = search(&keep.lacking, none);
	uint32_t i;

	ok(is_file(found.first, 1, 2) && is_file(found.next, 1, 2) &&
		!found.next_is_aside && found.needed.value == 2ULL * SEGMENT,
	    "the first that is wanted");
	found = search(&keep.lacking, segment(1, 2));
	ok(is_file(found.first, 1, 2) && is_file(found.next, 1, 3), "the next");
	is_int(search(&keep.lacking, segment(1, 4)).next.timeline, 0,
	    "none that is not whole");
	postgres_keep_unarchived(&pg, &keep);
	is_int(keep.kept, 3, "the whole ones are set aside");
	for (i = 1; i <= 6; i++)
		unlink(path_of("pg_wal", segment(1, i), ""));
	found = search(&keep.lacking, segment(1, 3));
	ok(is_file(found.next, 1, 4) && found.next_is_aside &&
		!lsn_is_known(found.needed),
	    "and found there");
	keep.lacking.list[0].wal.from.value = 3ULL * SEGMENT;
	ok(postgres_tidy_unarchived(&pg, &keep.lacking, false) &&
		access(path_of("unarchived", segment(1, 2), ""), F_OK) != 0,
	    "until they are archived");
	postgres_tidy_unarchived(&pg, &keep.lacking, true);
	ok(access(path_of("unarchived", segment(1, 3), ""), F_OK) == 0 &&
		access(path_of("unarchived", segment(1, 4), ""), F_OK) != 0,
	    "the newest goes when the agent needs the room");
}

static void
test_another_timeline(void)
{
	static const char history[] =
	    "1\t0/1010\tno recovery target specified\n";
	const struct wal_range none = { 0 };
	struct archive_gaps wanted = { SEGMENT, 2,
		{ { wal_history(2), { 0x1010 }, true },
		    { segment(2, 1), { 0x1010 }, true } } };

	put_segment(segment(2, 1), 1);
	is_int(search(&wanted, none).first.timeline, 0, "no history: no trust");
	put(path_of("pg_wal", wal_history(2), ""), history, strlen(history));
	ok(wal_is_history(search(&wanted, none).first) &&
		is_file(search(&wanted, wal_history(2)).next, 2, 1),
	    "the history comes first");
	wanted.list[0].begin.value = wanted.list[1].begin.value = 0x1018;
	is_int(search(&wanted, none).first.timeline, 0,
	    "a timeline of that number that began elsewhere");
}

#define STATUS "pg_wal/archive_status"

static bool
has(const char *directory, uint32_t number, const char *suffix)
{
	return access(path_of(directory, segment(9, number), suffix), F_OK) ==
	    0;
}

static void
test_partial(void)
{
	if (mkdir(PATH_JOIN(top, STATUS), 0700) != 0)
		abort();
	for (uint32_t i = 1; i <= 4; i++)
		put(path_of("pg_wal", segment(9, i), ".partial"), "part", 4);
	put(path_of(STATUS, segment(9, 1), ".partial.ready"), "", 0);
	put(path_of(STATUS, segment(9, 2), ".partial.done"), "", 0);
	put(path_of(STATUS, segment(9, 4), ".partial.ready"), "", 0);
	put(path_of("pg_wal", segment(9, 4), ""), "whole", 5);
	postgres_rename_partial_wal(&pg);
	for (uint32_t i = 1; i <= 2; i++)
		ok(has("pg_wal", i, "") && has(STATUS, i, ".done") &&
			!has(STATUS, i, ".partial.ready"),
		    "a timeline's last segment gets its name back, and is "
		    "never archived under it");
	ok(has("pg_wal", 3, ".partial") && !has("pg_wal", 3, ""),
	    "another program's file keeps its name");
	ok(file_has_text(path_of("pg_wal", segment(9, 4), ""), "whole") &&
		!has(STATUS, 4, ".done"),
	    "a whole segment is neither replaced nor marked as archived");
}

int
main(void)
{
	if (mkdtemp(top) == NULL)
		return 1;
	snprintf(pg.data_dir, sizeof(pg.data_dir), "%s", top);
	snprintf(pg.state_dir, sizeof(pg.state_dir), "%s", top);
	snprintf(wal_dir, sizeof(wal_dir), "%s/pg_wal", top);
	if (mkdir(wal_dir, 0700) != 0)
		return 1;
	write_wal();
	test_whole();
	test_overwritten_record();
	test_aside();
	test_another_timeline();
	test_partial();
	directory_clear(top, "*", errmsg);
	rmdir(top);
	return done_testing();
}
