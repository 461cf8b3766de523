/*
 * decide_wait_test.c - which nodes the coordinator counts before a seal, and
 * how long it waits for a requested or a better node during a seal.
 */
#include "cluster.h"
#include "core/tags.h"

/* Cuts off n1 and n3 of five nodes; n3 last reports later_ms after n1. */
static void
vanish_together(int64_t later_ms)
{
	static const uint32_t others[] = { 2, 4, 5 };
	size_t i;

	cluster_start(5);
	pass_ms(later_ms);
	say(3);
	pass_ms(w.state.settings.detect_ms - later_ms);
	for (i = 0; i < 3; i++) {
		struct report *report = report_of(others[i]);

		report->primary_silence_ms = (uint32_t)
						 w.state.settings.detect_ms;
		report->primary_port = PORT_SILENT;
		report->receiver_streaming = false;
		say(others[i]);
	}
}

static void
test_last_round(void)
{
	int64_t heartbeat_ms;

	cluster_start(5);
	heartbeat_ms = w.state.settings.heartbeat_ms;
	vanish_together(heartbeat_ms);
	is_int(wanted(), CMD_NONE,
	    "a needed standby that vanished with the primary: no seal");
	ok(strstr(w.trace.text, "epoch 1 is not sealed and stays open") != NULL,
	    "... because no promotion could follow");
	trace_reset(&w.trace);
	is_int(decide_dry_run(&w.input, 0, false, &w.trace), 0,
	    "a dry run promotes nobody");
	ok(strstr(w.trace.text,
	       "n3: its agent has not reported since contact with the primary "
	       "was lost") != NULL,
	    "... and says why");
	say(3);
	is_int(wanted(), CMD_SEAL, "the seal begins once the standby is heard");

	vanish_together(2 * heartbeat_ms);
	is_int(wanted(), CMD_NONE,
	    "a standby that vanished a little later does not count either");
}

/* The operator orders a failover before the primary is suspected. */
static void
test_ordered_early(void)
{
	cluster_start(3);
	pass_ms(w.state.settings.detect_ms / 2);
	say(2);
	trace_reset(&w.trace);
	is_int(decide_dry_run(&w.input, 2, false, &w.trace), 0,
	    "an ordered failover counts neither the silent primary nor the "
	    "standby that fell silent with it");
	say(3);
	trace_reset(&w.trace);
	is_int(decide_dry_run(&w.input, 2, false, &w.trace), 2,
	    "... but a standby that has been heard since");
}

/*
 * The operator has requested n3; n1 and n2 are sealed, and `detect` has passed.
 */
static void
named_is_slow(void)
{
	cluster_start(3);
	start_job(JOB_FAILOVER, JOB_STEP_SEAL, 3, false);
	carry_out(CMD_SEAL);
	new_phase();
	primary_dies();
	keep_seal(1, 1, HERE);
	keep_seal(2, 1, HERE);
	pass_ms(w.state.settings.detect_ms + 1);
	say_all();
}

static uint32_t
promoted(void)
{
	return wanted() == CMD_PROMOTE ?
	    w.decision.command.u.promote.primary_id :
	    0;
}

static void
test_named_awaited(void)
{
	named_is_slow();
	is_int(promoted(), 0, "a named node that answers is awaited");
	ok(strstr(w.trace.text, "-> waiting for n3") != NULL, "... as is said");
	report_of(3)->pg_state = PG_STARTING;
	say(3);
	is_int(promoted(), 0, "... also while the seal restarts its server");
	keep_seal(3, 1, HERE);
	report_of(3)->promise = 0;
	say(3);
	is_int(promoted(), 0, "... and until its promise is on disk");
	keep_seal(3, 1, HERE);
	is_int(promoted(), 3, "then it is promoted");
}

static void
test_named_given_up(void)
{
	named_is_slow();
	pass_ms(w.state.settings.promote_timeout_ms);
	say_all();
	is_int(promoted(), 1, "after promote_timeout another is promoted");

	named_is_slow();
	fall_silent(3, w.state.settings.detect_ms);
	is_int(promoted(), 1, "a named node that is silent is not awaited");

	named_is_slow();
	report_of(3)->pg_state = PG_HUNG;
	say(3);
	is_int(promoted(), 1, "nor is one whose PostgreSQL hangs");

	named_is_slow();
	report_of(3)->order_index = w.state.seal_index;
	report_of(3)->order_result = ORDER_FAILED;
	say(3);
	is_int(promoted(), 1, "nor one whose seal has failed");

	named_is_slow();
	keep_seal(3, 1, HERE - 1);
	is_int(promoted(), 1, "nor one that is sealed with less WAL");

	named_is_slow();
	w.state.sealing.cause = CAUSE_BURNT;
	is_int(promoted(), 1, "nor any after a failed promotion");
}

/* n2 and n4 are enough for a promotion, but n3 has the higher priority. */
static void
test_better_awaited(void)
{
	cluster_start(4);
	set_tag(3, TAG_PRIORITY, 5);
	sync_begin(1, 2, 0);
	sync_done();
	primary_dies();
	carry_out(CMD_SEAL);
	new_phase();
	pass_ms(150);
	keep_seal(2, 1, HERE);
	keep_seal(4, 1, HERE);
	report_of(3)->promise = 2;
	report_of(3)->receive_lsn = report_of(3)->replay_lsn = LSN(HERE);
	say(3);
	ok(wanted() == CMD_NONE &&
		strstr(w.trace.text, "n3 would rank above n2") != NULL,
	    "a standby that would rank higher is waited for");
	pass_ms(151);
	say(2);
	say(3);
	say(4);
	is_int(promoted(), 2, "but only briefly");
}

int
main(void)
{
	test_last_round();
	test_ordered_early();
	test_named_awaited();
	test_named_given_up();
	test_better_awaited();
	return done_testing();
}
