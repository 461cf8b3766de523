/*
 * archive_test.c - when a standby may take WAL from the archive.
 *
 * As `obj/mutants/archive_test` it is what notices a rule that is switched off.
 */
#include "core/archive.h"

#include <stdlib.h>

#include "tap.h"

#ifdef MUTANTS
const char *mutant;
#endif

/* One that follows, and has not got further for a minute. */
static const struct archive_facts stuck = {
	.is_set = true, .follows = true, .on_timeline = true,
	.still_ms = 60000, .detect_ms = 1500
};

static void
test_need(void)
{
	struct archive_facts f = stuck;

	ok(archive_feeds(&f), "whoever does not get any further is fed");
	f.still_ms = 4999;
	ok(!archive_feeds(&f), "not before a failover would have begun");
	f.still_ms = 5000;
	ok(archive_feeds(&f), "but then");
	f.still_ms = 0;
	f.feeds = true;
	ok(archive_feeds(&f), "it goes on while WAL comes from there");
	f.streams = true;
	ok(!archive_feeds(&f), "until it streams");
	f = stuck;
	f.still_ms = 0;
	f.unfinished = true;
	ok(archive_feeds(&f), "a copy that is not consistent may need it at "
	    "once");
	f = stuck;
	f.is_set = false;
	ok(!archive_feeds(&f), "there must be a command");
}

static void
test_safety(void)
{
	struct archive_facts f = stuck;

	f.feeds = f.unfinished = true;
	f.follows = false;
	ok(!archive_feeds(&f), "never under a seal, nor without a primary");
	f.follows = true;
	f.on_timeline = false;
	ok(archive_feeds(&f), "whoever comes back late may be on an older "
	    "timeline");
	f.counted = true;
	ok(!archive_feeds(&f), "but not whoever is counted on: what it has "
	    "from there may never have been the cluster's");
	f.on_timeline = true;
	ok(archive_feeds(&f), "on the primary's timeline it may");
}

int
main(void)
{
#ifdef MUTANTS
	mutant = getenv("MUTANT");
#endif
	test_need();
	test_safety();
	return done_testing();
}
