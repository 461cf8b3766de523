/*
 * write_rate_test.c - the primary's write rate, and the estimate of a loss.
 */
#include "core/write_rate.h"

#include "cluster.h"

static struct write_rate rate;
static struct position at;

/* Records a position every 100 ms, each `bytes` beyond the previous one. */
static void
write_for(int64_t ms, uint64_t bytes)
{
	for (; ms > 0; ms -= 100) {
		pass_ms(100);
		at.lsn.value += bytes;
		write_rate_note(&rate, at, w.now);
	}
}

static const char *
risk(uint64_t behind)
{
	static char text[WRITE_RISK_MAX];

	return write_rate_risk(behind, write_rate_of(&rate, at.epoch), text);
}

static void
test_rate(void)
{
	cluster_start(3);
	at = (struct position){ 1, { HERE } };
	write_for(500, 100);
	is_text(risk(0),
	    "an unknown amount of WAL (the primary's write rate is unknown)",
	    "half a second is no measurement");
	write_for(3000, 100);
	is_text(risk(BYTES_UNKNOWN),
	    "an unknown amount of WAL (the primary was writing 1000 B/s)",
	    "a steady rate");
	write_for(10000, 10240);
	is_text(risk(4096),
	    "at least 4096 bytes of WAL (the primary was writing 100 kB/s)",
	    "only the last ten seconds count");
	write_for(10000, 0);
	is_text(risk(0),
	    "an unknown amount of WAL (the primary was idle at its last "
	    "report)",
	    "an idle primary is no promise either");
	write_for(100, 1);
	ok(strstr(risk(0), " 1 B/s") != NULL, "a trickle is not 0");
	pass_ms(60000);
	write_for(2000, UINT64_C(2048) * 1024);
	ok(strstr(risk(0), " 20 MB/s") != NULL, "a silence is not averaged in");
	at.epoch++;
	is_int(write_rate_of(&rate, at.epoch).during_ms, 0,
	    "the rate of one epoch says nothing about the next");
}

/*
 * n1 commits alone and vanishes; n2 and n3 have all WAL that the voters know
 * of.
 */
static void
test_accepted_loss(void)
{
	const struct command *c = &w.decision.command;

	cluster_start(3);
	sync_begin(0, 0, 0);
	sync_done();
	report_of(2)->primary_heard = (struct position){ 1, { HERE } };
	report_of(3)->primary_heard = report_of(2)->primary_heard;
	report_of(3)->more.writing = (struct report_writing){ 512000, 5000 };
	report_of(2)->clear = report_of(3)->clear = true;
	primary_vanishes(7000, PORT_SILENT);
	trace_reset(&w.trace);
	is_int(decide_dry_run(&w.input, 0, true, &w.trace), 2, "a dry run");
	ok(strstr(w.trace.text,
	       "n2 may be missing the last commits of epoch 1; the primary's "
	       "commits since its last report are unknown; at risk: "
	       "an unknown amount of WAL (the primary was writing 100 "
	       "kB/s)\n") != NULL,
	    "... says what is unknown, and the rate");
	start_job(JOB_FAILOVER, JOB_STEP_SEAL, 0, true);
	ok(carry_out(CMD_SEAL), "the failover begins");
	new_phase();
	keep_seal(2, 1, HERE);
	keep_seal(3, 1, HERE);
	is_int(wanted(), CMD_PROMOTE, "a standby is promoted");
	is_text(c->why,
	    "promoting n2 to primary of epoch 2 (data loss accepted); at risk: "
	    "an unknown amount of WAL (the primary was writing 100 kB/s)",
	    "the event says the same");
	ok(c->u.promote.lost_bytes == BYTES_UNKNOWN,
	    "the history does not say that nothing was lost");
}

int
main(void)
{
	test_rate();
	test_accepted_loss();
	return done_testing();
}
