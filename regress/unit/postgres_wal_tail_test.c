/*
 * postgres_wal_tail_test.c - tests finding the last record in pg_wal without
 * PostgreSQL.
 */
#include "postgres/postgres_wal_tail.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/file.h"
#include "postgres/postgres_late_commits.h"
#include "postgres/postgres_replay_end.h"
#include "small_wal.h"
#include "tap.h"

const char *mutant;

static char top[] = "/tmp/wal-tail.XXXXXX", errmsg[ERRMSG_MAX];
static struct postgres pg;
static uint64_t fork_lsn = UINT64_MAX; /* where timeline 2 begins */

static const char *
path_of(uint32_t timeline, uint32_t number)
{
	static char path[256];
	char name[WAL_NAME_MAX];

	snprintf(path, sizeof(path), "%s/pg_wal/%s", top,
	    wal_name(segment(timeline, number), SEGMENT, name));
	return path;
}

/* Writes segment `number` with the contents of generated segment `content`. */
static void
put_segment(uint32_t timeline, uint32_t number, uint32_t content)
{
	const int fd = open(path_of(timeline, number), O_WRONLY | O_CREAT,
	    0600);

	if (fd == -1 ||
	    write(fd, wal + (size_t)content * SEGMENT, SEGMENT) != SEGMENT ||
	    close(fd) != 0)
		abort();
}

static void
begin_wal(void)
{
	memset(wal, 0, sizeof(wal));
	wal_end = SEGMENT;
	wal_previous = SEGMENT - 64;
}

static void
put_all(void)
{
	uint32_t i;

	for (i = 1; i < SEGMENTS; i++)
		put_segment(1, i, i);
}

static struct wal_tail
tail_of(uint32_t timeline, uint64_t from)
{
	struct wal_tail tail;

	if (postgres_find_wal_tail(&pg, SYSTEM, timeline, (lsn_t){ from },
		&tail, errmsg) != 0)
		abort();
	return tail;
}

static struct wal_tail
record_at(uint64_t limit)
{
	const struct wal_chain chain = { 2,
		{ { 2, { fork_lsn } }, { 1, { 0 } } } };
	struct wal_tail tail;

	if (postgres_find_wal_record(&pg, SYSTEM, &chain, (lsn_t){ limit },
		&tail, errmsg) != 0)
		abort();
	return tail;
}

/*
 * Uses records of many lengths, which end at all offsets in pages and segments.
 */
static void
test_every_end(void)
{
	uint32_t round, count, i, ends[SEGMENTS * SEGMENT / 24], wrong = 0;
	uint32_t crcs[SEGMENTS * SEGMENT / 24], chance = 1;

	for (round = 0; round < 40; round++) {
		begin_wal();
		for (count = 0; wal_end < (SEGMENTS - 3) * SEGMENT; count++) {
			chance = chance * 1103515245U + 12345U;
			add_record((chance >> 8U) % 23 == 0 ? 24 :
							      25 +
				    (chance >> 16U) %
					(count % 9 == 8 ? 6000 : 300));
			put_all();
			ends[count] = wal_end;
			crcs[count] = tail_of(0, 0).crc;
			wrong += tail_of(0, 0).end.value != wal_end ||
			    tail_of(1, SEGMENT + 40).end.value != wal_end;
		}
		for (i = 0; i < count; i++)
			wrong += record_at(ends[i]).end.value != ends[i] ||
			    record_at(ends[i]).crc != crcs[i] ||
			    record_at(ends[i] - 8).end.value >= ends[i];
	}
	is_int(wrong, 0,
	    "every record is found: as the last one, and by its end");
}

/* The listing comes first, and does not need the missing pg_control. */
static uint32_t
listed_timeline(void)
{
	struct late_found found;

	(void)postgres_find_late_commits(&pg, &(struct late_search){ 0 },
	    &found, errmsg);
	return found.newest_timeline;
}

static void
test_odd_files(void)
{
	uint32_t first, last;

	begin_wal();
	add_record(100);
	first = wal_end;
	while (wal_end < 3 * SEGMENT + 100)
		add_record(500);
	last = wal_end;
	add_record(5000);
	memset(wal + wal_end - 2000, 0, 2000);
	put_all();
	is_int(tail_of(0, 0).end.value, last, "half a record does not count");
	put_segment(1, 6, 1);
	is_int(tail_of(0, 0).end.value, last, "nor does a recycled segment");
	put_segment(2, 1, 1);
	put_segment(3, 7, 7);
	ok(tail_of(0, 0).end.value == last && listed_timeline() == 1,
	    "nor does what a killed promotion has left");
	unlink(path_of(3, 7));
	wal[2 * SEGMENT - 100] ^= 1U;
	put_segment(2, 1, 1);
	ok(tail_of(0, 0).timeline == 2 && listed_timeline() == 2 &&
		tail_of(1, 0).end.value == last,
	    "the newest timeline with WAL is taken, unless one is named");
	fork_lsn = SEGMENT + 2000;
	ok(record_at(first).end.value == first &&
		record_at(first).timeline == 2,
	    "the segment of a fork is read from the later timeline");
	fork_lsn = UINT64_MAX;
	unlink(path_of(2, 1));
	unlink(path_of(1, 2));
	ok(tail_of(1, first).end.value <= (uint64_t)2 * SEGMENT &&
		tail_of(1, first).end.value > first,
	    "recovery would stop at a gap");
	is_int(record_at(2 * SEGMENT + 512).end.value, 0,
	    "nothing is found in a segment that is gone");
}

/* A standby has received only the start of a recycled segment. */
static void
test_recycled_page(void)
{
	uint32_t count, i, wrong = 0;

	for (count = 1; count < 30; count++) {
		begin_wal();
		for (i = 0; i < 35; i++)
			add_record(104);
		add_record(24);
		for (i = 0; i < count; i++)
			add_record(104);
		memcpy(wal + wal_end, wal + wal_end - SEGMENT,
		    3 * SEGMENT - wal_end);
		put_all();
		wrong += tail_of(0, 0).end.value != wal_end;
	}
	is_int(wrong, 0, "old records behind the last new one do not count");
}

/* Returns 0 if the end is refused. */
static uint64_t
replay_end_of(uint64_t min_recovery, uint32_t timeline)
{
	const struct postgres_control control = { .system_identifier = SYSTEM,
		.checkpoint_lsn = { SEGMENT + 40 },
		.min_recovery_lsn = { min_recovery },
		.segment_bytes = SEGMENT };
	struct replay_end found;

	if (postgres_find_replay_end(&pg, &control, &found, errmsg) != 0)
		return 0;
	return found.timeline == timeline ? found.end.value : 1;
}

static void
test_replay_end(void)
{
	const char *history = PATH_JOIN(top, "pg_wal/00000002.history");
	uint32_t before_hole;

	begin_wal();
	while (wal_end < 2 * SEGMENT + 100)
		add_record(200);
	before_hole = wal_end;
	while (wal_end < 4 * SEGMENT + 100)
		add_record(200);
	put_all();
	is_int(replay_end_of(before_hole, 1), wal_end,
	    "replay ends with the last record");
	is_int(replay_end_of(wal_end + 8, 1), 0,
	    "WAL that ends before the minimum recovery point gives no "
	    "position");
	put_segment(2, 3, 3);
	put_segment(2, 4, 4);
	unlink(path_of(1, 4));
	is_int(replay_end_of(0, 2), 0, "nor does a timeline without a history");
	if (file_write_text(history, "1\t0/3100\tno reason\n", errmsg) != 0)
		abort();
	is_int(replay_end_of(0, 2), wal_end,
	    "replay follows a timeline that pg_control does not name yet");
	wal[before_hole + 30] ^= 1U;
	put_all();
	is_int(replay_end_of(0, 2), 0, "... but not across damage");
	unlink(path_of(2, 3));
	unlink(path_of(2, 4));
	unlink(history);
	is_int(replay_end_of(0, 1), before_hole,
	    "records behind a torn write do not count");
}

/* A walsender cuts its messages at page boundaries, also within a record. */
static void
test_unfinished_record(void)
{
	const uint32_t cut = 2 * SEGMENT + 2 * PAGE;
	uint32_t last;

	begin_wal();
	while (wal_end < 2 * SEGMENT + 100)
		add_record(200);
	last = wal_end;
	add_record(3 * PAGE);
	memset(wal + cut, 0, sizeof(wal) - cut);
	put_all();
	is_int(replay_end_of(0, 1), cut,
	    "the pages of an unfinished record count as received");
	wal[last + 8] ^= 8U;
	put_all();
	is_int(replay_end_of(0, 1), last,
	    "... unless it is an old record in a recycled segment");
}

int
main(void)
{
	char path[64];
	uint32_t i;

	mutant = getenv("MUTANT");
	if (mkdtemp(top) == NULL)
		return 1;
	snprintf(pg.data_dir, sizeof(pg.data_dir), "%s", top);
	is_int(tail_of(0, 0).timeline, 0, "without pg_wal there is no record");
	snprintf(path, sizeof(path), "%s/pg_wal", top);
	if (mkdir(path, 0700) != 0)
		return 1;
	test_every_end();
	test_recycled_page();
	test_replay_end();
	test_unfinished_record();
	test_odd_files();
	for (i = 1; i < SEGMENTS; i++)
		unlink(path_of(1, i));
	ok(rmdir(path) == 0 && rmdir(top) == 0, "nothing else was written");
	return done_testing();
}
