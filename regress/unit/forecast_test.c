/*
 * forecast_test.c - how long the next failover takes, by those that were.
 */
#include "core/forecast.h"

#include <string.h>

#include "tap.h"

static struct state state;

static void
reign(uint8_t cause, bool opened, uint32_t detect, uint32_t seal,
    uint32_t promote, uint32_t commit)
{
	struct reign *r = &state.reigns[state.reign_count++];

	memset(r, 0, sizeof(*r));
	record_init(&r->record, cause);
	r->opened = opened;
	r->record.detect_ms = detect;
	r->record.seal_ms = seal;
	r->record.promote_ms = promote;
	r->record.commit_ms = commit;
}

static void
test_nothing(void)
{
	struct forecast_times f;

	memset(&state, 0, sizeof(state));
	reign(CAUSE_FOUNDED, true, 0, 0, 0, 0);
	reign(CAUSE_CRASH, false, 10, 20, MS_UNKNOWN, MS_UNKNOWN);
	reign(CAUSE_FORCED, true, 1, 1, 1, 1);
	reign(CAUSE_BURNT, true, 1, 1, 1, 1);
	reign(CAUSE_SILENCE, true, 1500, 20, 30, MS_UNKNOWN);
	forecast_measure(&state, &f);
	is_int(f.count, 0, "a foundation and what is half known say nothing");
	ok(f.act_ms == MS_UNKNOWN && f.notice_ms == MS_UNKNOWN,
	    "nor is there a number");
}

static void
test_switchovers(void)
{
	struct forecast_times f;

	reign(CAUSE_SWITCHOVER, true, 300, 20, 30, 50);
	forecast_measure(&state, &f);
	ok(f.count == 1 && f.failovers == 0 && f.act_ms == 100,
	    "without a failover a switchover says how long: the stop is no "
	    "part of it");
	ok(f.notice_ms == MS_UNKNOWN, "but not how soon it is noticed");
}

static void
test_failovers(void)
{
	struct forecast_times f;

	reign(CAUSE_CRASH, true, 40, 100, 100, 100);
	reign(CAUSE_SILENCE, true, 1600, 50, 50, 50);
	forecast_measure(&state, &f);
	ok(f.count == 2 && f.failovers == 2, "failovers alone count then");
	is_int(f.act_ms, 150, "the median is one that was measured");
	is_int(f.notice_ms, 40, "a death is noticed sooner than silence");
	reign(CAUSE_CRASH, true, 20, 9000, 100, 100);
	reign(CAUSE_OPERATOR, true, MS_UNKNOWN, 100, 50, 51);
	reign(CAUSE_CRASH, true, 60, 70, 70, 70);
	forecast_measure(&state, &f);
	is_int(f.act_ms, 210, "one bad moment is no median");
	is_int(f.notice_ms, 40, "nor is the slowest");

	memset(&state, 0, sizeof(state));
	state.settings.failover_wait = FAILOVER_WAIT_LEASE;
	reign(CAUSE_SILENCE, true, 1500, 4500, 60, 40);
	forecast_measure(&state, &f);
	is_int(f.act_ms, 100, "a wait for the lease is left out");
}

static void
test_full(void)
{
	struct forecast_times f;

	memset(&state, 0, sizeof(state));
	while (state.reign_count < LEDGER_MAX)
		reign(CAUSE_CRASH, true, state.reign_count, 1, 1,
		    LEDGER_MAX - state.reign_count);
	forecast_measure(&state, &f);
	is_int(f.count, LEDGER_MAX, "every reign of a full ledger");
	is_int(f.notice_ms, (LEDGER_MAX - 1) / 2, "sorted");
}

int
main(void)
{
	test_nothing();
	test_switchovers();
	test_failovers();
	test_full();
	return done_testing();
}
