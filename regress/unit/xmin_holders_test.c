/*
 * xmin_holders_test.c - tests which slots are cleared and which holders of an
 * xmin cause a warning.
 */
#include "checks/xmin_holders.h"

#include <string.h>

#include "tap.h"

static struct xmin_holders seen;

/*
 * Simulates the next check of a server with one holder, the given number of
 * seconds after the previous check.
 */
static struct xmin_holder *
look(int64_t seconds, const char *text)
{
	struct xmin_holders now = { 0 };

	xmin_holders_add(&now, "slot", text);
	xmin_holders_follow(&now, &seen, seconds * 1000);
	seen = now;
	return seen.each;
}

static void
first_look(const char *text)
{
	seen.count = 0;
	look(0, text);
}

static bool
is_named_after(int64_t seconds, const char *text)
{
	look(seconds, text);
	return xmin_holders_worst(&seen) != NULL;
}

static bool
is_cleared_after(int64_t seconds, const char *text, bool awaited)
{
	struct xmin_holder *holder = look(seconds, text);

	holder->kept = true;
	holder->awaited = awaited;
	return xmin_holder_is_stale(holder);
}

static void
test_clearing(void)
{
	first_look("p f 700 0 700");
	ok(!is_cleared_after(1, "p f 700 0 700", false), "not at once");
	ok(is_cleared_after(2, "p f 700 0 700", false),
	    "a slot is cleared soon if its standby streams elsewhere");
	ok(!is_cleared_after(20, "p f 700 0 700", true),
	    "a standby that restarts keeps its feedback");
	ok(is_cleared_after(10, "p f 700 0 700", true),
	    "a standby that stays away does not");
	ok(!xmin_holder_is_stale(look(999, "p f 700 0 700")),
	    "a slot of the user's is never cleared");
	ok(!is_cleared_after(999, "p f 710 0 720", false),
	    "nor is a slot that was used between two looks");
	ok(!is_cleared_after(999, "p t 710 0 720", false), "nor an active one");
	first_look("p f 0 700 700");
	ok(is_cleared_after(3, "p f 0 700 700", false),
	    "catalog_xmin alone is cleared too");
	first_look("l f 0 700 700");
	ok(!is_cleared_after(999, "l f 0 700 700", false),
	    "a logical slot is never cleared");
}

static void
test_no_false_alarm(void)
{
	first_look("p f 700 0 700");
	ok(!is_named_after(9999, "p f 700 0 700"), "an idle server");
	ok(!is_named_after(9999, "p f 700 0 701"),
	    "the first transaction after a long rest");
	first_look("l f 0 697 700");
	ok(!is_named_after(9999, "l f 0 697 700"),
	    "a logical slot just behind an idle server");
	first_look("p t 700 0 900");
	ok(!is_named_after(400, "p t 5000 0 9000"), "a standby that keeps up");
	first_look("p t 701 0 700");
	ok(!is_named_after(400, "p t 701 0 700"),
	    "an xmin ahead of the horizon");
}

static void
test_naming(void)
{
	first_look("p f 700 0 701");
	ok(!is_named_after(59, "p f 700 0 701") &&
		is_named_after(1, "p f 700 0 701"),
	    "an inactive slot is named after a minute");
	first_look("w t 700 0 800");
	ok(!is_named_after(299, "w t 700 0 900") &&
		is_named_after(1, "w t 700 0 900"),
	    "feedback is named after five minutes");
	ok(!is_named_after(1, "w t 900 0 900"),
	    "... and no longer when it ends");
	first_look("p t 700 0 5000");
	ok(is_named_after(300, "p t 4000 0 9000"),
	    "feedback that advances five minutes behind");
	first_look("l t 0 4294967000 4294969296");
	ok(is_named_after(300, "l t 0 4294967000 4294969296"),
	    "a logical slot across a wraparound");
	is_int(xmin_holder_age(seen.each), 2296, "... and its age");

	xmin_holders_add(&seen, "failoverd_n2", "p t 2000 4294966000 2000");
	seen.each[1].held_ms = XMIN_ACTIVE_WARN_MS;
	ok(xmin_holders_worst(&seen) == seen.each,
	    "a logical slot is named before the standby that has a copy of it");
}

int
main(void)
{
	test_clearing();
	test_no_false_alarm();
	test_naming();
	seen.count = 0;
	xmin_holders_add(&seen, "slot", "");
	xmin_holders_add(&seen, "slot", "x t 1 2 3");
	xmin_holders_add(&seen, "slot", "p t 1 2");
	is_int(seen.count, 0, "other text is ignored");
	return done_testing();
}
