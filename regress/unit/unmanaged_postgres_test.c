/*
 * unmanaged_postgres_test.c - what becomes of a PostgreSQL without a guard.
 */
#include "core/unmanaged_postgres.h"

#include "core/order.h"
#include "tap.h"

#ifdef MUTANTS
const char *mutant;
#endif

int
main(void)
{
	static const struct stray_facts stray = { .order = ORDER_PRIMARY,
	    .at_work = true, .guard_absent = true };
	struct stray_facts f = stray;
	unsigned order, killed = 0;

	is_int(stray_judge(&f), STRAY_KILL, "no guard: killed");
	f.order = ORDER_FOLLOW;
	is_int(stray_judge(&f), STRAY_KILL, "also where it is to follow");
	f.guard_absent = false;
	is_int(stray_judge(&f), STRAY_LEAVE, "not while nobody knows whether "
	    "there is a guard");
	f.guard_answers = true;
	is_int(stray_judge(&f), STRAY_ATTACH, "a guard that answers is taken "
	    "over");
	f = stray;
	f.busy = true;
	is_int(stray_judge(&f), STRAY_LEAVE, "a step of ours may have begun "
	    "it");
	f = stray;
	f.guarded = true;
	is_int(stray_judge(&f), STRAY_LEAVE, "the guard answers for it");
	f = stray;
	f.at_work = false;
	is_int(stray_judge(&f), STRAY_LEAVE, "nobody is there");
	f = stray;
	for (order = 0; order < ORDER_COUNT; order++) {
		f.order = (uint8_t)order;
		killed += stray_judge(&f) == STRAY_KILL;
	}
	is_int(killed, ORDER_COUNT - 4, "whoever is no member, a newcomer, "
	    "observed or removed keeps what runs there");
	return done_testing();
}
