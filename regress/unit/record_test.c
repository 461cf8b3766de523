/*
 * record_test.c - how long each phase took, as decided, applied and said.
 */
#include "core/record.h"

#include "cluster.h"
#include "tap.h"

static const struct record *
record_now(void)
{
	return &state_reign(&w.state)->record;
}

/* From here on this node knows when the present phase began. */
static void
phase_begins(int64_t ms_ago)
{
	w.input.phase_seen = monotime_add_ms(w.now, -ms_ago);
}

static void
test_sums(void)
{
	struct record r;
	char text[128];

	record_init(&r, CAUSE_CRASH);
	ok(record_outage_ms(&r) == MS_UNKNOWN, "nothing known: no outage");
	record_sentence(&r, "n2", text, sizeof(text));
	is_text(text, "failover to n2 took an unknown time: detect ? ms, "
	    "seal ?, promote ?, first commit ?", "nor a number in words");
	r.detect_ms = 12;
	r.seal_ms = 50;
	r.promote_ms = 70;
	r.commit_ms = 98;
	is_int(record_outage_ms(&r), 230, "the sum");
	record_sentence(&r, "n2", text, sizeof(text));
	is_text(text, "failover to n2 took 0.23 s: detect 12 ms, seal 50, "
	    "promote 70, first commit 98", "in words");
	r.cause = CAUSE_SWITCHOVER;
	r.seal_ms = MS_UNKNOWN;
	record_sentence(&r, "n2", text, sizeof(text));
	is_text(text, "switchover to n2 took an unknown time: stop 12 ms, "
	    "seal ?, promote 70, first commit 98", "one part unknown");
	r.cause = CAUSE_RESTORE;
	record_sentence(&r, "n2", text, sizeof(text));
	is_text(text, "restore to n2 took an unknown time: stop 12 ms, "
	    "seal ?, promote 70, first commit 98", "a restore is no failover");
	ok(record_add_ms(MS_UNKNOWN - 1, 1) == MS_UNKNOWN &&
	    record_add_ms(UINT32_MAX - 5, 9) == MS_UNKNOWN,
	    "a sum that does not fit is unknown");
	ok(record_elapsed_ms(monotime_from_ms(5), monotime_from_ms(6)) ==
	    MS_UNKNOWN, "a clock that went back says unknown, not 0");
	ok(record_elapsed_ms(monotime_from_ms(5), monotime_never()) ==
	    MS_UNKNOWN, "so does who was not there");
	is_int(record_elapsed_ms(monotime_from_ms(5), monotime_from_ms(5)), 0,
	    "0 is a duration");
	is_text(record_cause(200), "unknown", "a cause of a later release");
}

/* A crash of n1, from its end to the last follower. */
static void
crash(void)
{
	cluster_start(3);
	report_of(1)->ended_ms = 12;
	primary_dies();
	ok(carry_out(CMD_SEAL), "n1 crashed: sealed");
	phase_begins(50);
	keep_seal(2, 1, 900);
	keep_seal(3, 1, 900);
	ok(carry_out(CMD_PROMOTE), "promoted");
}

/* What test_crash() has brought about, and nothing of the founding. */
static void
test_tallies(void)
{
	static const uint64_t sums[PHASE_COUNT] = { 12, 50, 70, 98, 1200,
		230 };
	const struct phase_tally *tallies = w.state.tallies[0];
	uint32_t counted = 0;
	unsigned i, k;

	for (i = 0; i < PHASE_COUNT; i++) {
		is_int(tallies[i].sum_ms, sums[i], phase_name(i));
		for (k = 0; k < TALLY_BUCKETS; k++)
			counted += tallies[i].counts[k] +
			    w.state.tallies[1][i].counts[k];
	}
	is_int(counted, PHASE_COUNT, "each phase is counted once");
	is_int(tallies[PHASE_SEAL].counts[1], 1, "50 ms: not above 50");
	is_int(tallies[PHASE_PROMOTE].counts[2], 1, "70 ms: above 50");
}

static void
test_tally(void)
{
	struct phase_tally tally = { 0 };
	struct record r;

	record_init(&r, CAUSE_CRASH);
	tally_add(&tally, MS_UNKNOWN);
	is_int(tally.counts[TALLY_BUCKETS - 1], 0, "unknown is not counted");
	tally_add(&tally, 0);
	tally_add(&tally, MS_UNKNOWN - 1);
	is_int(tally.counts[0], 1, "0 is a duration");
	is_int(tally.counts[TALLY_BUCKETS - 1], 1, "the last has no bound");
	is_int(tally.sum_ms, MS_UNKNOWN - 1, "the sum");
	ok(phase_ms(&r, PHASE_COUNT) == MS_UNKNOWN &&
	    phase_name(PHASE_COUNT)[0] == '\0', "a phase of a later release");
}

static void
test_crash(void)
{
	const struct reign *reign;

	crash();
	reign = state_reign(&w.state);
	is_text(reign->name, "n2", "the name of the new primary is kept");
	is_text(record_cause(reign->record.cause), "crash", "cause");
	is_int(reign->record.from_id, 1, "from n1");
	is_int(reign->record.detect_ms, 12, "detect: since it ended");
	is_int(reign->record.begun_us, 1700000000000000 - 12000,
	    "it began then");
	is_int(reign->record.seal_ms, 50, "seal");
	is_int((long long)reign->record.lost_bytes, 0,
	    "the covers prove that nothing is lost");
	phase_begins(70);
	report_of(2)->opened_epoch = 2;
	report_of(2)->opened_timeline = 2;
	report_of(2)->opened_lsn = LSN(900);
	say(2);
	ok(carry_out(CMD_OPENED), "opened");
	is_int(record_now()->promote_ms, 70, "promote");
	ok(record_now()->commit_ms == MS_UNKNOWN, "no commit yet");
	ok(record_outage_ms(record_now()) == MS_UNKNOWN, "no sum yet");
}

static void
test_not_seen(void)
{
	crash();
	w.input.phase_seen = monotime_never();
	report_of(2)->opened_epoch = 2;
	report_of(2)->opened_timeline = 2;
	report_of(2)->opened_lsn = LSN(900);
	say(2);
	ok(carry_out(CMD_OPENED), "opened, by a coordinator of since then");
	ok(record_now()->promote_ms == MS_UNKNOWN,
	    "it does not know how long that took");
}

/* The next epoch after one that never opened is the same outage. */
static void
test_burnt(void)
{
	crash();
	phase_begins(1000);
	report_of(2)->order_index = w.state.promote_index;
	report_of(2)->order_result = ORDER_FAILED;
	say(2);
	ok(carry_out(CMD_SEAL), "the promotion burnt");
	is_int(w.state.sealing.detect_ms, 12 + 50 + 1000,
	    "detect counts from the end of n1");
	is_int(w.state.sealing.from_id, 1, "from n1, which was read-write");
	is_int(w.state.sealing.begun_us, 1700000000000000 - 12000,
	    "and began with it");
	is_text(record_cause(w.state.sealing.cause), "burnt", "cause");
}

static void
test_silence(void)
{
	uint32_t i;

	cluster_start(3);
	primary_vanishes(1600, PORT_SILENT);
	for (i = 2; i <= 3; i++) {
		report_of(i)->primary_heard.epoch = 1;
		report_of(i)->primary_silence_ms = 1500 + 10 * i;
		say(i);
	}
	ok(carry_out(CMD_SEAL), "n1 is silent: sealed");
	is_text(record_cause(w.state.sealing.cause), "silence", "cause");
	is_int(w.state.sealing.detect_ms, 1520, "since anybody heard it");
}

static void
silent_agent(bool link_is_closed)
{
	uint32_t i;

	cluster_start(3);
	primary_vanishes(4000, PORT_SILENT);
	for (i = 2; i <= 3; i++) {
		report_of(i)->primary_heard.epoch = 1;
		report_of(i)->primary_silence_ms = 4000;
		report_of(i)->primary_port = PORT_ANSWERS;
		report_of(i)->upstream_id = 1;
		report_of(i)->more.links = (struct report_links){
		    link_is_closed, { 1 } };
		report_of(i)->receiver_streaming = true;
		say(i);
	}
	is_int(wanted(), CMD_NONE, "the agent of n1 is dead, its PostgreSQL "
	    "answers: wait");
}

/* ... and then it does no more: clients miss it since then. */
static void
end_of_postgres(int64_t ms)
{
	uint32_t i;

	pass_ms(ms);
	for (i = 2; i <= 3; i++) {
		report_of(i)->primary_silence_ms = 4000 + (uint32_t)ms;
		report_of(i)->primary_port = PORT_REFUSED;
		report_of(i)->receiver_streaming = false;
		say(i);
	}
	ok(carry_out(CMD_SEAL), "it does no more: sealed");
}

static void
test_agent_dead(void)
{
	silent_agent(false);
	end_of_postgres(300);
	is_int(w.state.sealing.detect_ms, 4300, "a port that answers while the "
	    "old connections are silent, as at a new address, does not count");

	silent_agent(true);
	end_of_postgres(300);
	is_int(w.state.sealing.detect_ms, 300, "nobody missed it before its "
	    "port fell silent");
	silent_agent(true);
	pass_ms(200);
	report_of(3)->receive_lsn = LSN(HERE + 0x100);
	report_of(3)->sample_age_ms = 20;
	report_of(3)->primary_port = PORT_REFUSED;
	say(3);
	end_of_postgres(100);
	is_int(w.state.sealing.detect_ms, 120, "nor before its last WAL");
	silent_agent(true);
	report_of(3)->upstream_id = 2;
	say(3);
	pass_ms(200);
	report_of(3)->receive_lsn = LSN(HERE + 0x100);
	report_of(3)->primary_port = PORT_REFUSED;
	say(3);
	end_of_postgres(100);
	is_int(w.state.sealing.detect_ms, 300, "WAL that another standby has "
	    "passed on is no sign of it");
}

/* The end of the record, straight by commands. */
static void
test_ends(void)
{
	struct command c;

	crash();
	c = command_of(CMD_FOLLOWED);
	c.u.followed.epoch = 2;
	c.u.followed.followers_ms = 5;
	ok(!apply(&c), "followers before it is open");
	c = command_of(CMD_OPENED);
	c.u.opened.epoch = 2;
	c.u.opened.timeline = 2;
	c.u.opened.begin_lsn = LSN(900);
	c.u.opened.promote_ms = 70;
	ok(apply(&c), "opened");
	c = command_of(CMD_COVER_DROP);
	c.u.cover_drop.epoch = 1;
	c.u.cover_drop.commit_ms = 98;
	ok(apply(&c), "first commit");
	is_int(record_outage_ms(record_now()), 230, "the whole outage");
	c = command_of(CMD_COVER_DROP);
	c.u.cover_drop.epoch = 1;
	c.u.cover_drop.commit_ms = 9999;
	ok(apply(&c), "another drop");
	is_int(record_now()->commit_ms, 98, "changes nothing of it");
	c = command_of(CMD_FOLLOWED);
	c.u.followed.epoch = 2;
	c.u.followed.followers_ms = 1200;
	ok(apply(&c), "all follow");
	is_int(record_now()->followers_ms, 1200, "noted");
	ok(!apply(&c), "once");
	test_tallies();
}

static void
test_names(void)
{
	struct command c;

	crash();
	is_text(state_name_then(&w.state, 1), "n1", "a member");
	c = command_of(CMD_MEMBER_RENEW);
	c.u.renew.member_id = 1;
	ok(apply(&c), "n1 has lost its state");
	is_text(state_name_then(&w.state, 1), "n1",
	    "what it was called is known by the ledger");
	is_text(state_name_then(&w.state, 77), "a former member",
	    "who never led is not");
}

int
main(void)
{
	test_sums();
	test_tally();
	test_crash();
	test_not_seen();
	test_burnt();
	test_silence();
	test_agent_dead();
	test_ends();
	test_names();
	return done_testing();
}
