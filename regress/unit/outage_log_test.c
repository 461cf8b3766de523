/*
 * outage_log_test.c - the list of outages, its merging, and the availability.
 */
#include "core/outage_log.h"

#include "tap.h"

#define SECOND_US INT64_C(1000000)
#define DAY_US	  (86400 * SECOND_US)
#define NOW_US	  (20000 * DAY_US)

static struct outage_log one, other;

static bool
add(struct outage_log *log, int64_t ago_us, int64_t length_ms)
{
	const struct outage_entry entry = { .begun_us = NOW_US - ago_us,
		.length_ms = length_ms };

	return outage_log_add(log, &entry);
}

static void
test_merge(void)
{
	one.since_us = NOW_US - DAY_US;
	other.since_us = NOW_US - 2 * DAY_US;
	ok(add(&one, 100 * SECOND_US, 1) && add(&one, 300 * SECOND_US, 3) &&
		add(&other, 200 * SECOND_US, 2) &&
		add(&other, 300 * SECOND_US, 3),
	    "entries are added in any order");
	ok(!add(&one, 100 * SECOND_US, 1), "but only once");
	ok(outage_log_digest(&one) != outage_log_digest(&other),
	    "different lists have different digests");
	ok(outage_log_merge(&one, &other) && outage_log_merge(&other, &one),
	    "each list gains from the other");
	ok(outage_log_digest(&one) == outage_log_digest(&other) &&
		!outage_log_merge(&one, &other),
	    "and then they are the same");
	ok(one.count == 3 && one.entries[0].length_ms == 3 &&
		one.entries[2].length_ms == 1,
	    "the oldest entry is first");
	is_int(one.since_us, NOW_US - 2 * DAY_US, "the earlier start counts");
}

static void
test_availability(void)
{
	struct availability sum;

	one = (struct outage_log){ .since_us = NOW_US - DAY_US };
	outage_log_availability(&one, NOW_US, &sum);
	ok(sum.covered_ms == 86400000 && sum.count == 0 && sum.longest == NULL,
	    "only the time on record is covered");
	one.since_us = NOW_US - 90 * DAY_US;
	(void)add(&one, 40 * DAY_US, 900000);
	(void)add(&one, 30 * DAY_US + 10 * SECOND_US, 30000);
	(void)add(&one, DAY_US, 47000);
	outage_log_availability(&one, NOW_US, &sum);
	is_int(sum.since_us, NOW_US - 30 * DAY_US,
	    "at most 30 days are covered");
	is_int(sum.count, 2, "an earlier outage does not count");
	is_int(sum.outage_ms, 20000 + 47000,
	    "an outage at the edge counts in part");
	is_int(sum.longest->length_ms, 47000, "the longest outage is found");
}

static void
test_full(void)
{
	struct availability sum;

	one = (struct outage_log){ .since_us = NOW_US - 90 * DAY_US };
	for (int64_t i = OUTAGE_LOG_MAX + 5; i > 0; i--)
		(void)add(&one, i * SECOND_US, 100);
	is_int(one.count, OUTAGE_LOG_MAX,
	    "a full list drops its oldest entries");
	ok(!add(&one, DAY_US, 100), "and does not take them back in a merge");
	outage_log_availability(&one, NOW_US, &sum);
	is_int(sum.covered_ms, INT64_C(1000) * OUTAGE_LOG_MAX,
	    "the availability does not cover the time of dropped entries");
}

int
main(void)
{
	test_merge();
	test_availability();
	test_full();
	return done_testing();
}
