/*
 * scheduling_stall_test.c - does this host keep time?
 */
#include "core/scheduling_stall.h"

#include <string.h>

#include "tap.h"

#ifdef MUTANTS
const char *mutant;
#endif

static struct late late;
static struct settings settings;
static monotime_t now;

static void
start(void)
{
	memset(&late, 0, sizeof(late));
	settings_init(&settings);
	now = monotime_from_ms(1000000);
	late_turn(&late, &settings, now);
}

static void
turn_after(int64_t ms)
{
	now = monotime_add_ms(now, ms);
	late_turn(&late, &settings, now);
}

/* In time, a turn every 50 ms. */
static void
run_ms(int64_t ms)
{
	for (; ms > 0; ms -= 50)
		turn_after(50);
}

int
main(void)
{
	int i;

	start();
	ok(!late_is_holding(&late, now) && !late_is_often(&late),
	    "the first turn is not late");
	turn_after(750);
	ok(!late_is_holding(&late, now), "half of detect: not far too late");
	turn_after(751);
	ok(late_is_holding(&late, now), "more is");
	turn_after(50);
	ok(late_is_holding(&late, now), "the turns that follow hold as well");
	run_ms(300);
	ok(late_is_holding(&late, now), "for two heartbeats");
	run_ms(50);
	ok(!late_is_holding(&late, now), "and no longer");
	ok(!late_is_often(&late), "once is not often");
	turn_after(800);
	run_ms(200);
	ok(!late_is_often(&late), "nor is twice");
	turn_after(800);
	ok(late_is_often(&late), "three times within ten beats is");
	run_ms(200);
	ok(late_is_often(&late), "also in a turn that is in time");
	run_ms(2200);
	ok(!late_is_often(&late), "ten beats in time: forgotten");
	for (i = 0; i < 20; i++)
		turn_after(2000);
	ok(late_is_often(&late) && late_is_holding(&late, now),
	    "always late: often, and never free to decide");
	start();
	for (i = 0; i < 2; i++) {
		turn_after(800);
		run_ms(2200);
	}
	turn_after(800);
	ok(!late_is_often(&late), "three times, but far apart");
	start();
	settings.detect_ms = 400;
	turn_after(400);
	ok(!late_is_holding(&late, now), "a short detect: two heartbeats");
	turn_after(401);
	ok(late_is_holding(&late, now), "and no more");
	return done_testing();
}
