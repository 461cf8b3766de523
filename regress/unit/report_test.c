/*
 * report_test.c - what of a report is news, and what merely goes on.
 */
#include "core/report.h"

#include "tap.h"

static struct report before, now;

/* A primary at work, with one standby. */
static void
begin(void)
{
	memset(&before, 0, sizeof(before));
	before.member_id = 1;
	before.pg_state = PG_RUNNING;
	before.pg_role = PG_ROLE_PRIMARY;
	before.lease_epoch = 3;
	before.lease_left_ms = 4900;
	before.flush_lsn.value = 0x3000060;
	before.space[SPACE_WAL].free_bytes = 1 << 20;
	before.walsender_count = 1;
	before.walsenders[0].member_id = 2;
	before.walsenders[0].streaming = true;
	before.walsenders[0].flush.value = 0x3000060;
	now = before;
}

static void
test_measures(void)
{
	begin();
	ok(!report_tells_news(&now, &before), "the same again: no news");
	now.sample_age_ms = 201;
	now.lease_left_ms = 4700;
	now.primary_silence_ms = 3;
	now.insert_lsn.value = now.flush_lsn.value = 0x5000000;
	now.replay_time_us = 77;
	now.walsenders[0].sent.value = 0x5000000;
	now.walsenders[0].flush.value = 0x4000000;
	now.walsenders[0].flush_lag_ms = 2;
	now.space[SPACE_WAL].free_bytes = 1 << 19;
	ok(!report_tells_news(&now, &before), "it went on: no news");
	ok(now.flush_lsn.value == 0x5000000 && now.lease_left_ms == 4700,
	    "and the report is left as it is");
}

static void
test_news(void)
{
	begin();
	now.pg_state = PG_HUNG;
	ok(report_tells_news(&now, &before), "PostgreSQL hangs: news");
	begin();
	now.lease_epoch = 0;
	ok(report_tells_news(&now, &before), "it lost its lease");
	begin();
	now.postmaster_died = true;
	ok(report_tells_news(&now, &before), "its postmaster died");
	begin();
	now.walsenders[0].streaming = false;
	ok(report_tells_news(&now, &before), "a standby does not stream");
	begin();
	now.walsender_count = 0;
	ok(report_tells_news(&now, &before), "a standby is gone");
	begin();
	now.space[SPACE_WAL].level = SPACE_LOW;
	ok(report_tells_news(&now, &before), "a disk fills up");
	begin();
	now.primary_port = PORT_SILENT;
	ok(report_tells_news(&now, &before), "the primary's port is silent");
	begin();
	now.order_result = ORDER_DONE;
	ok(report_tells_news(&now, &before), "an order is carried out");
	begin();
	now.sealed_epoch = 4;
	ok(report_tells_news(&now, &before), "a seal is kept");
	begin();
	now.applied_index = 9;
	ok(report_tells_news(&now, &before), "an entry is applied");
	begin();
	now.message[0] = 'x';
	ok(report_tells_news(&now, &before), "it says something else");
}

int
main(void)
{
	test_measures();
	test_news();
	return done_testing();
}
