/*
 * space_test.c - is there room, and for how long?
 */
#include "core/space.h"

#include <string.h>

#include "tap.h"

#ifdef MUTANTS
const char *mutant;
#endif

#define MB	(UINT64_C(1) << 20)
#define GB	(1024 * MB)
#define HOUR_MS	INT64_C(3600000)

static struct space
disk(uint64_t free_bytes, uint64_t total_bytes, uint64_t fill_rate)
{
	struct space space = { free_bytes, total_bytes, fill_rate, 0 };

	return space;
}

static enum space_level
level(uint64_t free_bytes, uint64_t total_bytes, enum space_level before)
{
	struct space space = disk(free_bytes, total_bytes, 0);

	return space_judge(&space, before, 0, HOUR_MS);
}

static void
test_level(void)
{
	struct space space;

	is_int(level(50 * GB, 100 * GB, SPACE_ENOUGH), SPACE_ENOUGH, "half");
	is_int(level(9 * GB, 100 * GB, SPACE_ENOUGH), SPACE_LOW,
	    "less than a tenth");
	is_int(level(900 * MB, 100 * GB, SPACE_ENOUGH), SPACE_OUT,
	    "less than 1 GB of a large disk");
	is_int(level(100 * GB, 8000 * GB, SPACE_ENOUGH), SPACE_ENOUGH,
	    "a small part of a large disk is enough");
	is_int(level(0, 0, SPACE_ENOUGH), SPACE_ENOUGH, "nobody has looked");
	is_int(level(11 * GB, 100 * GB, SPACE_LOW), SPACE_LOW,
	    "a little more room is no news");
	is_int(level(13 * GB, 100 * GB, SPACE_LOW), SPACE_ENOUGH,
	    "clearly more is");
	is_int(level(1100 * MB, 100 * GB, SPACE_OUT), SPACE_OUT,
	    "nearly full stays so for a little more");
	is_int(level(11 * GB, 100 * GB, SPACE_OUT), SPACE_LOW,
	    "and gets better step by step");
	is_int(level(50 * GB, 100 * GB, SPACE_STUCK), SPACE_ENOUGH,
	    "it answers again");

	space = disk(50 * GB, 100 * GB, 20 * MB);
	is_int(space_judge(&space, SPACE_ENOUGH, 0, HOUR_MS), SPACE_LOW,
	    "full within the hour");
	is_int(space_judge(&space, SPACE_ENOUGH, 0, HOUR_MS / 2),
	    SPACE_ENOUGH, "not within half of it");
	is_int(space_judge(&space, SPACE_LOW, 0, HOUR_MS / 2), SPACE_LOW,
	    "which is no news when it was said already");
	is_int(space_judge(&space, SPACE_ENOUGH, 51 * GB, HOUR_MS), SPACE_OUT,
	    "less than is needed");
}

static void
test_wal(void)
{
	struct space wal = disk(32 * MB, 10 * GB, 0);

	ok(space_takes_wal(&wal, 32 * MB), "room for two files of WAL");
	wal.free_bytes--;
	ok(!space_takes_wal(&wal, 32 * MB), "a byte less is too little");
	wal.total_bytes = 0;
	ok(space_takes_wal(&wal, 32 * MB),
	    "a disk that nobody has measured is not called full");
}

static void
test_rate(void)
{
	struct space_meter meter;
	monotime_t now = monotime_from_ms(1000000);
	uint64_t left = 10 * GB;
	int i;

	memset(&meter, 0, sizeof(meter));
	is_int((long long)space_meter_rate(&meter, now, left), 0,
	    "nothing is known");
	for (i = 0; i < 20; i++, now = monotime_add_ms(now, 2000)) {
		space_meter_add(&meter, now, left);
		left -= 2 * MB;
	}
	is_int((long long)space_meter_rate(&meter, now, left), 0,
	    "40 s say too little");
	for (i = 0; i < 20; i++, now = monotime_add_ms(now, 2000)) {
		space_meter_add(&meter, now, left);
		left -= 2 * MB;
	}
	is_int((long long)space_meter_rate(&meter, now, left), 0,
	    "80 s may be a burst");
	for (i = 0; i < 120; i++, now = monotime_add_ms(now, 2000)) {
		space_meter_add(&meter, now, left);
		left -= 2 * MB;
	}
	is_int((long long)space_meter_rate(&meter, now, left), MB,
	    "320 s at 1 MB a second are a trend");
	for (i = 0; i < 400; i++, now = monotime_add_ms(now, 2000))
		space_meter_add(&meter, now, left);
	is_int((long long)space_meter_rate(&meter, now, left), 0,
	    "what was before the last ten minutes is forgotten");
	is_int((long long)space_meter_rate(&meter, now, left + GB), 0,
	    "one that gets emptier does not fill");
}

/*
 * Returns the highest rate that is measured when a disk with 71 GB free loses
 * burst_bytes within 80 s, beginning at second begin_s.
 */
static uint64_t
highest_rate(int begin_s, uint64_t burst_bytes)
{
	struct space_meter meter = { 0 };
	monotime_t now = monotime_from_ms(1000000);
	uint64_t left = 71 * GB, highest = 0, rate;
	int second;

	for (second = 0; second < 1500; second += 2) {
		if (second >= begin_s && second < begin_s + 80)
			left -= burst_bytes / 40;
		rate = space_meter_rate(&meter, now, left);
		highest = rate > highest ? rate : highest;
		space_meter_add(&meter, now, left);
		now = monotime_add_ms(now, 2000);
	}
	return highest;
}

static void
test_burst(void)
{
	is_int((long long)highest_rate(0, 5 * GB), 0,
	    "a burst right after the start is not extrapolated");
	is_int((long long)highest_rate(700, 5 * GB), 0, "nor is a later one");
	ok(highest_rate(700, 30 * GB) >= 30 * GB / 630,
	    "a burst that takes much of the free space is");
}

static void
says(uint64_t free_bytes, uint64_t rate, enum space_level is,
    const char *want)
{
	struct space space = disk(free_bytes, 100 * GB, rate);
	char text[256];

	space.level = (uint8_t)is;
	space_sentence(SPACE_WAL, &space, text, sizeof(text));
	ok(strcmp(text, want) == 0, "%s", text);
}

static void
test_words(void)
{
	struct space spaces[SPACE_COUNT] = { { 0, 0, 0, 0 } };

	says(120 * MB, 0, SPACE_OUT, "the disk for its WAL is nearly full: 120 "
	    "MB left");
	says(9 * GB, 50 * MB, SPACE_LOW, "the disk for its WAL is filling up: "
	    "9.0 GB left, full in 3 min");
	says(50 * GB, 1 * MB, SPACE_LOW, "the disk for its WAL is filling up: "
	    "50 GB left, full in 14 h");
	says(50 * GB, MB / 16, SPACE_LOW, "the disk for its WAL is filling up: "
	    "50 GB left, full in 9 d");
	says(50 * GB, MB, SPACE_ENOUGH, "the disk for its WAL has recovered: "
	    "50 GB left");
	says(0, 0, SPACE_STUCK, "the disk for its WAL does not respond");

	spaces[SPACE_DATA] = spaces[SPACE_WAL] = disk(GB, 100 * GB, 0);
	ok(!space_is_repeated(spaces, SPACE_DATA) &&
	    space_is_repeated(spaces, SPACE_WAL), "one disk is named once");
	spaces[SPACE_WAL].level = SPACE_OUT;
	ok(!space_is_repeated(spaces, SPACE_WAL),
	    "unless it is worse for what is on it");
	ok(!space_is_repeated(spaces, SPACE_STATE), "not known is no disk");
}

int
main(void)
{
	test_level();
	test_wal();
	test_rate();
	test_burst();
	test_words();
	return done_testing();
}
