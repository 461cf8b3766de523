/*
 * request_wait_test.c - tests that planned work waits briefly for a standby that is
 * reconnecting, and for no other.
 */
#include "../../src/control/control_internal.h"

#include "cluster.h"

static struct local local;
static struct coordinator coordinator = { .local = &local };
static struct request request = { .local = &local,
	.coordinator = &coordinator };

static bool
waits(uint32_t id, int64_t after_ms)
{
	w.now = monotime_add_ms(w.now, after_ms);
	say_all();
	local.state = w.state;
	local.now = w.now;
	coordinator.view = w.view;
	return request_awaits_reconnection(&request, id);
}

static void
n3_disconnects(void)
{
	cluster_start(3);
	request.retrying_since = monotime_never();
	w.reports[3].receiver_streaming = false;
	say_all();
}

int
main(void)
{
	struct command job;

	n3_disconnects();
	ok(waits(0, 100) && request.waiting == request_run,
	    "a command waits for a standby that has just disconnected");
	ok(waits(3, 0), "... also if it names that standby");
	ok(!waits(2, 0), "... but not if it names another");
	w.reports[3].receiver_streaming = true;
	ok(!waits(0, 100), "it goes on when the standby streams");
	w.reports[2].receiver_streaming = false;
	ok(!waits(0, 3000), "repeated disconnections do not hold it for ever");

	n3_disconnects();
	ok(!waits(0, 3000), "an older disconnection is not waited for");

	n3_disconnects();
	w.reports[3].pg_state = PG_STOPPED;
	ok(!waits(0, 100), "a stopped standby is not waited for");

	n3_disconnects();
	job = command_of(CMD_JOB_START);
	job.u.job.kind = JOB_SWITCHOVER;
	job.u.job.step = JOB_STEP_PREPARE;
	job.u.job.member_id = 2;
	ok(apply(&job) && !waits(0, 100),
	    "a command does not wait during a switchover");
	return done_testing();
}
