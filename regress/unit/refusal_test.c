/*
 * refusal_test.c - a primary that does not apply a new
 * synchronous_standby_names.
 *
 * Built as `obj/mutants/refusal_test`, this test must detect a disabled rule.
 */
#include "core/refusal.h"

#include <stdlib.h>

#include "tap.h"

#ifdef MUTANTS
const char *mutant;
#endif

static struct refusal refusal;
static bool shown;
static monotime_t now;

static bool
due(uint64_t version, int64_t after_ms)
{
	now = monotime_add_ms(now, after_ms);
	return refusal_is_due(&refusal, version, now);
}

static enum refusal_verdict
judge(bool refused, uint64_t waiter, bool enough, int64_t after_ms)
{
	struct refusal_answer answer = { .refused = refused,
		.shown = shown,
		.waiter = waiter,
		.enough = enough };

	now = monotime_add_ms(now, after_ms);
	return refusal_judge(&refusal, &answer, now);
}

static void
begin(void)
{
	refusal = (struct refusal){ 0 };
	now = monotime_from_ms(1000000);
	(void)due(1, 0);
}

static void
test_due(void)
{
	begin();
	ok(!due(1, 100), "a reload takes a moment");
	ok(due(1, 500), "longer than that: it is asked");
	ok(!due(1, 50), "... not all the time");
	ok(due(1, 200), "... but again");
	ok(!due(2, 500), "another list has its own moment");
	ok(judge(true, 0, true, 600) == REFUSAL_WAIT, "nobody waits");
	ok(due(3, 200), "once it is known to refuse there is none");
}

static void
test_over(void)
{
	begin();
	ok(judge(true, 0, true, 600) == REFUSAL_WAIT, "it refuses all");
	ok(judge(false, 0, true, 200) == REFUSAL_OVER, "it does no more");
	shown = true;
	ok(judge(false, 0, true, 200) == REFUSAL_WAIT,
	    "it has read them: standbys may have to catch up");
	shown = false;
	begin();
	ok(judge(false, 7, true, 600) == REFUSAL_OVER,
	    "corrected before it was asked: it has not read them either");
}

static void
test_round(void)
{
	begin();
	ok(judge(true, 7, true, 600) == REFUSAL_WAIT, "a commit waits");
	ok(judge(true, 8, true, 1100) == REFUSAL_WAIT,
	    "another one: they go on");
	ok(judge(true, 8, true, 900) == REFUSAL_WAIT, "not for long yet");
	ok(judge(true, 8, false, 200) == REFUSAL_WAIT,
	    "it would wait with the new list as well");
	ok(judge(true, 8, true, 200) == REFUSAL_WORK_AROUND,
	    "it waits for what the cluster has given up");
	ok(judge(true, 8, true, 2000) == REFUSAL_WAIT,
	    "that did not help: not at once again");
	ok(judge(true, 8, true, 9000) == REFUSAL_WORK_AROUND, "later");
}

int
main(void)
{
#ifdef MUTANTS
	mutant = getenv("MUTANT");
#endif
	test_due();
	test_over();
	test_round();
	return done_testing();
}
