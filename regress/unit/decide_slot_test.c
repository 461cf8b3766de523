/*
 * decide_slot_test.c - for how long WAL is kept for a member that is away.
 */
#include "cluster.h"

#define HOUR_MS	INT64_C(3600000)

/* Time goes by on both clocks, and all but `id` are heard. */
static void
hours(uint32_t id, int64_t count)
{
	w.input.time_us += count * HOUR_MS * 1000;
	fall_silent(id, count * HOUR_MS);
}

static const char *
event(void)
{
	return w.decision.command.why;
}

static void
test_ttl(void)
{
	cluster_start(3);
	sync_begin(1, 2, 0);
	sync_done();
	fall_silent(3, 59000);
	is_int(wanted(), CMD_NONE, "silent for less than a minute: nothing");
	w.input.time_us += 60000000;
	fall_silent(3, 1000);
	ok(carry_out(CMD_MEMBER_AWAY), "a minute: noted");
	is_trace("n3 is absent -> the start of its absence is recorded\n",
	    "noted: why");
	ok(event()[0] == '\0', "without an event");
	hours(3, 23);
	is_int(wanted(), CMD_NONE, "23 hours: its slots are kept");
	hours(3, 1);
	ok(carry_out(CMD_MEMBER_AWAY), "a day: they are dropped");
	is_int(member_of(3)->slot, SLOT_DROPPED, "on all nodes");
	ok(strcmp(event(), "n3 has been absent for 24 h (slot_ttl): WAL is no "
	    "longer kept for it") == 0, "%s", event());
	hours(3, 100);
	is_int(wanted(), CMD_NONE, "once");

	report_of(3)->receiver_streaming = false;
	say_all();
	ok(carry_out(CMD_MEMBER_AWAY), "it is back");
	is_int(member_of(3)->slot, SLOT_REMADE, "and has a slot again");
	ok(strcmp(event(), "n3 is back: WAL is kept for it again") == 0,
	    "%s", event());
	say_all();
	is_int(wanted(), CMD_NONE, "it may still find what it needs");
	w.input.time_us += 60000000;
	pass_ms(60000);
	say_all();
	ok(carry_out(CMD_MEMBER_RECLONE), "not within clone_timeout: cloned "
	    "again");
	ok(strstr(event(), "its replication slot was lost") != NULL, "%s",
	    event());
}

/* It streams, and is in the synchronous list again. */
static void
be_back(void)
{
	sync_begin(1, 2, 3);
	sync_done();
	be_well_all();
}

static void
test_back_in_time(void)
{
	cluster_start(3);
	sync_begin(1, 2, 0);
	sync_done();
	w.input.time_us += 60000000;
	fall_silent(3, 60000);
	carry_out(CMD_MEMBER_AWAY);
	be_back();
	ok(carry_out(CMD_MEMBER_AWAY) && member_of(3)->away_us == 0,
	    "back before that: forgotten");
	is_int(wanted(), CMD_NONE, "and nothing else");

	sync_begin(1, 2, 0);
	sync_done();
	w.input.time_us += 60000000;
	fall_silent(3, 60000);
	carry_out(CMD_MEMBER_AWAY);
	hours(3, 24);
	carry_out(CMD_MEMBER_AWAY);
	be_back();
	carry_out(CMD_MEMBER_AWAY);
	say_all();
	ok(carry_out(CMD_MEMBER_AWAY) && member_of(3)->slot == SLOT_KEPT,
	    "back after it, and it streams: all is as before");
}

static void
test_full_disk(void)
{
	cluster_start(3);
	sync_begin(1, 2, 0);
	sync_done();
	report_of(1)->space[SPACE_WAL].level = SPACE_OUT;
	say(1);
	is_int(wanted(), CMD_NONE, "nobody is away: no slot is in the way");
	w.input.time_us += 60000000;
	fall_silent(3, 60000);
	carry_out(CMD_MEMBER_AWAY);
	ok(carry_out(CMD_MEMBER_AWAY) && member_of(3)->slot == SLOT_DROPPED,
	    "before the disk of the primary is full they go at once");
	ok(strcmp(event(), "n3 is absent, and the WAL disk on n1 is nearly "
	    "full: WAL is no longer kept for n3") == 0, "%s",
	    event());
}

int
main(void)
{
	test_ttl();
	test_back_in_time();
	test_full_disk();
	return done_testing();
}
