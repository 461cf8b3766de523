/*
 * crash_loop_test.c - a standby that does not get well: an accident, or its data?
 */
#include "core/crash_loop.h"

#include <stdlib.h>

#include "tap.h"

#ifdef MUTANTS
const char *mutant;
#endif

static struct relapse r;
static monotime_t now;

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
}

int
main(void)
{
#ifdef MUTANTS
	mutant = getenv("MUTANT");
#endif
	test_ends();
	return done_testing();
}
