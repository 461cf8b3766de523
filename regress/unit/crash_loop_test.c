/*
 * crash_loop_test.c - a standby that does not get well: an accident, or its data?
 */
#include "core/crash_loop.h"

#include "tap.h"

#ifdef MUTANTS
const char *mutant;
#endif

#define LIMIT_MS	60000
#define LOOK_MS		200

static struct relapse r;
static monotime_t now;

/* It runs for so long, from there on; true: it was found stuck. */
static bool
runs(int64_t ms, bool streams, uint64_t end, uint64_t there)
{
	struct relapse_look look = { streams, { end }, { there }, LIMIT_MS };
	bool stuck = false;

	for (; ms > 0 && !stuck; ms -= LOOK_MS) {
		now = monotime_add_ms(now, LOOK_MS);
		stuck = relapse_is_stuck(&r, &look, now);
	}
	return stuck;
}

static void
ends(uint32_t times)
{
	for (; times > 0; times--) {
		now = monotime_add_ms(now, 1500);
		relapse_ended(&r, now);
	}
}

static void
begin(void)
{
	memset(&r, 0, sizeof(r));
	now = monotime_from_ms(1000000);
}

static void
test_ends(void)
{
	begin();
	ok(!relapse_is_hopeless(&r), "nothing has happened");
	ends(RELAPSE_ENDS - 1);
	ok(!relapse_is_hopeless(&r) && !relapse_rests(&r, now),
	    "a few ends are an accident");
	ends(1);
	ok(relapse_is_hopeless(&r) && relapse_rests(&r, now),
	    "one more is not, and it rests");
	now = monotime_add_ms(now, RELAPSE_REST_MS);
	ok(relapse_is_hopeless(&r) && !relapse_rests(&r, now),
	    "later it is tried once more");
	ends(1);
	ok(relapse_rests(&r, now), "and rests again");

	begin();
	ends(RELAPSE_ENDS - 1);
	(void)runs(RELAPSE_WELL_MS / 2, true, 100, 100);
	ends(1);
	ok(relapse_is_hopeless(&r), "a moment of streaming heals nothing");

	begin();
	ends(RELAPSE_ENDS - 1);
	(void)runs(2 * RELAPSE_WELL_MS, true, 100, 100);
	ends(1);
	ok(!relapse_is_hopeless(&r), "ten seconds do");

	begin();
	ends(RELAPSE_ENDS - 1);
	(void)runs(2 * RELAPSE_WELL_MS, false, 100, 200);
	ends(1);
	ok(relapse_is_hopeless(&r), "to run without streaming does not");
}

static void
test_stuck(void)
{
	begin();
	ok(!runs(3 * LIMIT_MS, true, 100, 100), "all there is has arrived");
	ok(!runs(LIMIT_MS / 2, true, 100, 200), "some has not");
	ok(runs(LIMIT_MS, true, 100, 200), "... for too long: it is stuck");

	begin();
	(void)runs(1000, true, 100, 100);
	ok(!runs(3 * LIMIT_MS, false, 100, 200),
	    "one that does not reach its upstream is left alone");
	ok(!runs(3 * LIMIT_MS, true, 300, 200),
	    "so is one that has more than was heard of");

	begin();
	ok(runs(2 * LIMIT_MS, true, 100, 200), "it is started again");
	relapse_ended(&r, now);
	ok(!runs(LIMIT_MS - 2 * LOOK_MS, true, 100, 200),
	    "and gets its time anew");
	ok(runs(LIMIT_MS, true, 100, 200), "then it is stuck once more");
	ends(RELAPSE_ENDS - 1);
	ok(relapse_is_hopeless(&r), "that counts like an end");
}

int
main(void)
{
	test_ends();
	test_stuck();
	return done_testing();
}
