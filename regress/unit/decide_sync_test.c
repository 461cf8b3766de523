/*
 * decide_sync_test.c - the synchronous set follows the living standbys, and
 * old covers go when they are proven needless.
 *
 * As `obj/mutants/decide_sync_test` it is what notices a rule that is switched
 * off.
 */
#include "cluster.h"

static const struct sync_list *
wanted_list(void)
{
	return &w.decision.command.u.sync_begin.list;
}

static bool
list_is(uint8_t k, uint32_t a, uint32_t b)
{
	const struct sync_list want = list_of(k, a, b);

	return memcmp(wanted_list(), &want, sizeof(want)) == 0;
}

static void
confirm(void)
{
	report_of(1)->sync_version = w.state.sync_version;
	say(1);
}

static void
test_leave(void)
{
	cluster_start(3);
	fall_silent(3, 2000);
	say(1);
	is_int(wanted(), CMD_NONE, "silent for sync_leave: stays");
	fall_silent(3, 1);
	is_int(wanted(), CMD_SYNC_BEGIN, "longer: leaves the set");
	is_trace("synchronous standbys: any 1 of n2 -> change\n",
	    "leaving: why");
	ok(list_is(1, 2, 0), "n2 stays");
	apply(&w.decision.command);
	is_int(wanted(), CMD_NONE, "not confirmed by the primary: wait");
	confirm();
	is_int(wanted(), CMD_SYNC_DONE, "confirmed");
	is_trace("synchronous standbys: any 1 of n2 -> confirmed\n",
	    "confirmed: why");
	ok(apply(&w.decision.command), "settled");
	is_int(decides(), DECIDE_NOTHING, "then nothing more");

	cluster_start(3);
	report_of(3)->receiver_streaming = false;
	say(3);
	pass_ms(1999);
	say_all();
	is_int(wanted(), CMD_NONE, "not streaming for less than sync_leave");
	pass_ms(1);
	say_all();
	is_int(wanted(), CMD_SYNC_BEGIN, "for as long: leaves too");
	new_phase();
	is_int(wanted(), CMD_NONE, "in a new reign it has that long to find "
	    "the primary");
	cluster_start(3);
	report_of(3)->leaving = true;
	say(3);
	is_int(wanted(), CMD_SYNC_BEGIN, "one that is leaving goes at once");
	ok(list_is(1, 2, 0), "n2 stays");
	cluster_start(3);
	remove_member(3);
	is_int(wanted(), CMD_SYNC_BEGIN, "a removed member leaves at once");
	ok(list_is(1, 2, 0), "n2 stays");
	cluster_start(3);
	set_phase(3, MEMBER_READY, true);
	is_int(wanted(), CMD_SYNC_BEGIN, "an old incarnation leaves at once");
	ok(list_is(1, 2, 0), "and the new one is not taken for it");
	cluster_start(3);
	prefer_standbys();
	report_of(1)->pg_state = PG_STARTING;
	report_of(2)->receiver_streaming = report_of(3)->receiver_streaming =
	    false;
	say_all();
	pass_ms(30000);
	say_all();
	is_int(wanted(), CMD_NONE, "nobody leaves the list of a primary that "
	    "has yet to start");
	report_of(1)->pg_state = PG_RUNNING;
	say_all();
	pass_ms(1999);
	say_all();
	is_int(wanted(), CMD_NONE, "nor before he had time to find it");
	pass_ms(1);
	say_all();
	is_int(wanted(), CMD_SYNC_BEGIN, "then they do");
	ok(list_is(0, 0, 0), "both");
	cluster_start(3);
	member_of(3)->reclone = 3;
	is_int(wanted(), CMD_SYNC_BEGIN, "one whose data are to be copied over "
	    "leaves at once");
	ok(list_is(1, 2, 0), "n2 stays");
}

/* What the primary sees of it, while both ends believe that it streams. */
static void
test_stalled(void)
{
	struct report *primary;
	int i;

	cluster_start(3);
	say_all();
	primary = report_of(1);
	for (i = 0; i < 10; i++) {
		pass_ms(200);
		primary->flush_lsn.value += 100;
		primary->walsenders[0].flush = primary->flush_lsn;
		say_all();
	}
	is_int(wanted(), CMD_NONE, "n3 flushes nothing for less than "
	    "sync_leave");
	pass_ms(200);
	primary->flush_lsn.value += 100;
	primary->walsenders[0].flush.value += 50;
	say_all();
	is_int(wanted(), CMD_SYNC_BEGIN, "for as long: leaves");
	ok(list_is(1, 2, 0), "n2, which is behind but goes on, stays");
	new_phase();
	is_int(wanted(), CMD_NONE, "in a new reign it has that long");
	pass_ms(2000);
	say_all();
	primary->walsenders[1].flush.value += 10;
	say_all();
	is_int(wanted(), CMD_NONE, "it goes on: stays");

	cluster_start(3);
	sync_begin(1, 2, 0);
	sync_done();
	confirm();
	primary = report_of(1);
	primary->flush_lsn.value += 100;
	primary->walsenders[0].flush = primary->flush_lsn;
	say_all();
	pass_ms(6000);
	say_all();
	is_int(decides(), DECIDE_NOTHING, "who flushes nothing does not join");
	primary->walsenders[1].flush = primary->flush_lsn;
	say_all();
	is_int(decides(), DECIDE_NOTHING, "when it goes on, its health begins");
	pass_ms(5000);
	say_all();
	is_int(wanted(), CMD_SYNC_BEGIN, "and then it joins");

	cluster_start(3);
	primary = report_of(1);
	primary->flush_lsn.value += 100;
	for (i = 0; i < 20; i++) {
		say_all();
		pass_ms(200);
		primary->sample_age_ms += 200;
	}
	is_int(wanted(), CMD_NONE, "a primary that hangs sees nothing: stay");

	cluster_start(3);
	primary = report_of(1);
	for (i = 0; i < 23; i++) {
		primary->sample_age_ms = i % 2 == 0 ? 0 : 100;
		primary->flush_lsn.value += i % 2 == 0 ? 100 : 0;
		primary->walsenders[0].flush = primary->flush_lsn;
		say_all();
		pass_ms(100);
	}
	is_int(wanted(), CMD_SYNC_BEGIN, "a primary that reports each look twice "
	    "does not double sync_leave");

	/* Its last look found one of the two behind. */
	cluster_start(3);
	say_all();
	primary = report_of(1);
	primary->flush_lsn.value += 100;
	primary->walsenders[0].flush = primary->flush_lsn;
	for (i = 0; i < 20; i++) {
		say_all();
		pass_ms(200);
		primary->sample_age_ms += 200;
	}
	is_int(wanted(), CMD_NONE, "so does the one that was behind");

	cluster_start(3);
	report_of(1)->walsender_count = 1;
	say(1);
	pass_ms(2000);
	say_all();
	is_int(wanted(), CMD_SYNC_BEGIN, "one that the primary does not see "
	    "at all leaves, whatever it believes");
	ok(list_is(1, 2, 0), "n2 stays");
}

static void
test_stalled_list(void)
{
	struct report *primary;
	int i;

	cluster_start(3);
	sync_begin(1, 3, 0);
	sync_done();
	confirm();
	report_of(2)->receiver_streaming = false;
	say_all();
	report_of(2)->receiver_streaming = true;
	primary = report_of(1);
	for (i = 0; i < 6; i++) {
		is_int(wanted() == CMD_SYNC_BEGIN, false,
		    "n2 waits for sync_join while n3 may only be slow");
		pass_ms(200);
		primary->flush_lsn.value += 100;
		primary->walsenders[0].flush = primary->flush_lsn;
		say_all();
	}
	is_int(wanted(), CMD_SYNC_BEGIN, "after half of sync_leave it joins");
	ok(list_is(1, 2, 3), "... so that commits stay synchronous");
}

/*
 * Commits wait for n2 and n3 of five nodes, and n4 and n5 do not stream.  n2 gets no
 * more WAL.  Returns k of the list that is wanted then, or that of the present one.
 */
static int
standbys_awaited_if(bool n3_stalls_too)
{
	struct report *primary;

	cluster_start(5);
	sync_begin(2, 2, 3);
	sync_done();
	confirm();
	report_of(4)->receiver_streaming = false;
	report_of(5)->receiver_streaming = false;
	primary = report_of(1);
	for (int i = 0; i < 12; i++) {
		pass_ms(200);
		primary->flush_lsn.value += 100;
		if (!n3_stalls_too || i < 6)
			primary->walsenders[1].flush = primary->flush_lsn;
		say_all();
	}
	return wanted() == CMD_SYNC_BEGIN ? wanted_list()->k : w.state.sync.k;
}

static void
test_failing_list(void)
{
	is_int(standbys_awaited_if(false), 1,
	    "commits go on with the one standby that works");
	is_int(standbys_awaited_if(true), 2,
	    "k is not lowered for one that has stalled too");
}

static void
test_join(void)
{
	cluster_start(3);
	sync_begin(1, 2, 0);
	sync_done();
	confirm();
	report_of(3)->receiver_streaming = false;
	say(3);
	report_of(3)->receiver_streaming = true;
	say(3);
	pass_ms(4999);
	say_all();
	is_int(decides(), DECIDE_NOTHING, "healthy for less than sync_join: "
	    "not yet");
	pass_ms(1);
	say_all();
	is_int(wanted(), CMD_SYNC_BEGIN, "for as long: joins");
	ok(list_is(1, 2, 3), "beside n2");
	report_of(1)->walsenders[1].streaming = false;
	say(1);
	is_int(decides(), DECIDE_NOTHING, "not while the primary does not "
	    "see it stream");
	report_of(1)->walsenders[1].streaming = true;
	report_of(1)->walsenders[1].incarnation++;
	say(1);
	is_int(decides(), DECIDE_NOTHING, "nor by another incarnation's "
	    "walsender");
}

/* Every commit waits already: whoever can acknowledge does at once. */
static void
test_needed(void)
{
	cluster_start(3);
	set_setting("durability", DURABILITY_REQUIRED);
	sync_begin(1, 0, 0);
	sync_done();
	confirm();
	report_of(2)->receiver_streaming = report_of(3)->receiver_streaming =
	    false;
	say_all();
	is_int(decides(), DECIDE_NOTHING, "required, nobody there: commits "
	    "wait");
	report_of(3)->receiver_streaming = true;
	say_all();
	is_int(wanted(), CMD_SYNC_BEGIN, "one that streams joins at once");
	ok(list_is(1, 3, 0), "it is there");
	apply(&w.decision.command);
	confirm();
	ok(carry_out(CMD_SYNC_DONE), "settled");
	report_of(2)->receiver_streaming = true;
	say_all();
	is_int(decides(), DECIDE_NOTHING, "the next one is not needed: it "
	    "waits for sync_join");
	pass_ms(5000);
	say_all();
	is_int(wanted(), CMD_SYNC_BEGIN, "and joins then");
	ok(list_is(1, 2, 3), "both");

	cluster_start(3);
	prefer_standbys();
	sync_begin(0, 0, 0);
	sync_done();
	confirm();
	report_of(2)->receiver_streaming = report_of(3)->receiver_streaming =
	    false;
	say_all();
	report_of(3)->receiver_streaming = true;
	say_all();
	is_int(decides(), DECIDE_NOTHING, "preferred: commits go on without "
	    "one that may flap");
}

static void
test_durability(void)
{
	cluster_start(3);
	fall_silent(3, 2001);
	w.view.hearings[1].at = w.view.hearings[2].at;
	is_int(wanted(), CMD_NONE, "auto: without their agents, the standbys "
	    "stay while they stream");
	report_of(1)->walsender_count = 0;
	say(1);
	is_int(wanted(), CMD_SYNC_BEGIN, "auto, nobody left: change");
	ok(list_is(1, 0, 0), "commits wait");
	prefer_standbys();
	is_int(wanted(), CMD_SYNC_BEGIN, "preferred, nobody left: change");
	is_trace("synchronous standbys: none: commits are not replicated "
	    "synchronously -> change\n", "preferred: \"async since\", in "
	    "words");
	ok(list_is(0, 0, 0), "K = 0");

	set_setting("durability", DURABILITY_REQUIRED);
	is_int(wanted(), CMD_SYNC_BEGIN, "required, nobody left: change");
	is_trace("synchronous standbys: no standby can acknowledge: commits "
	    "wait -> change\n", "required: commits wait");
	ok(wanted_list()->k == 1 && wanted_list()->count == 0, "the dummy "
	    "alone");

	cluster_start(3);
	set_setting("sync_standbys", 2);
	is_int(wanted(), CMD_SYNC_BEGIN, "two must acknowledge: change");
	ok(list_is(2, 2, 3), "ANY 2 of both");
	fall_silent(3, 2001);
	report_of(1)->walsenders[1].streaming = false;
	say(1);
	is_int(wanted(), CMD_SYNC_BEGIN, "auto, one of two left");
	ok(list_is(1, 2, 0), "it suffices");
	prefer_standbys();
	is_int(wanted(), CMD_SYNC_BEGIN, "preferred, one of two left");
	ok(list_is(0, 0, 0), "too few: K = 0");
	set_setting("durability", DURABILITY_REQUIRED);
	is_int(wanted(), CMD_SYNC_BEGIN, "required, one of two left");
	ok(list_is(2, 2, 0), "ANY 2 of one: commits wait");

	cluster_start(3);
	set_setting("durability", DURABILITY_ASYNC);
	is_int(wanted(), CMD_SYNC_BEGIN, "async: change");
	ok(list_is(0, 0, 0), "to none");
	cluster_start(1);
	set_setting("durability", DURABILITY_REQUIRED);
	is_int(decides(), DECIDE_NOTHING, "required with a single data node: "
	    "it does not lock itself out");
	cluster_make(3, true);
	is_int(decides(), DECIDE_NOTHING, "a witness is in no list");
}

/* A list that others set was in force. */
static void
test_lost(void)
{
	struct sync_list before;

	cluster_start(3);
	before = w.state.sync;
	report_of(1)->sync_lost = true;
	report_of(1)->sync_version = 0;
	say(1);
	is_int(wanted(), CMD_SYNC_BEGIN, "a list of others was in force");
	ok(w.decision.command.u.sync_begin.lost && memcmp(wanted_list(),
	    &before, sizeof(before)) == 0, "the same list is wanted, and "
	    "nobody is counted on");
	is_trace("synchronous_standby_names on n1 was changed outside "
	    "failoverd -> only that node is known to have all acknowledged "
	    "commits until the correct setting is restored: "
	    "any 1 of n2, n3\n", "why");
	ok(apply(&w.decision.command), "committed");
	ok(w.state.covers[0].k == 0 && w.state.covers[0].count == 2 &&
	    w.state.sync.k == 1 && !w.state.sync_settled, "K = 0");
	is_int(decides(), DECIDE_NOTHING, "until it is confirmed");
	report_of(1)->sync_version = w.state.sync_version;
	say(1);
	is_int(decides(), DECIDE_NOTHING, "and not lost any more");
	report_of(1)->sync_lost = false;
	say(1);
	ok(carry_out(CMD_SYNC_DONE), "confirmed");
	is_int(w.state.covers[0].k, 1, "K = 1 again");
	is_int(decides(), DECIDE_NOTHING, "and that is all");
}

/* Who may be told to change the list: a primary under its lease. */
static void
test_when(void)
{
	cluster_start(3);
	set_setting("durability", DURABILITY_ASYNC);
	report_of(1)->lease_epoch = 0;
	say(1);
	is_int(wanted(), CMD_NONE, "a primary without its lease: no change");
	report_of(1)->lease_epoch = 1;
	say(1);
	is_int(wanted(), CMD_SYNC_BEGIN, "with it: change");
	fall_silent(1, 600);
	is_int(wanted(), CMD_NONE, "a late primary: no change");
	say(1);
	start_job(JOB_SWITCHOVER, JOB_STEP_PREPARE, 2, false);
	is_int(wanted(), CMD_SYNC_BEGIN, "preparing a switchover: change");
	start_job(JOB_SWITCHOVER, JOB_STEP_STOP, 2, false);
	w.state.jobs[0].step = JOB_STEP_STOP;
	is_int(wanted(), CMD_NONE, "while it stops: no change");
	cluster_start(3);
	set_setting("durability", DURABILITY_ASYNC);
	seal(2);
	ok(wanted() != CMD_SYNC_BEGIN, "under a seal: no change");
	promote(2, 2, 1, 3, 0);
	be_well_all();
	ok(wanted() != CMD_SYNC_BEGIN, "under a promotion: no change");
}

/* A coordinator that has heard nothing yet. */
static void
test_unknown(void)
{
	cluster_start(3);
	view_reset(&w.view, w.now);
	w.input.leader_since = w.now;
	say(1);
	is_int(wanted(), CMD_NONE, "standbys not heard yet are unknown, not "
	    "down: the set stays");
	pass_ms(1999);
	say(1);
	is_int(wanted(), CMD_NONE, "for sync_leave");
	pass_ms(1);
	say(1);
	is_int(wanted(), CMD_NONE, "longer only if commits would wait");
	prefer_standbys();
	is_int(wanted(), CMD_SYNC_BEGIN, "and otherwise not");
}

/* ---- more members than a list or a cover has room for ---- */

static void
only_these(uint32_t first, uint32_t last)
{
	uint32_t id;

	for (id = 2; id <= w.state.member_count; id++) {
		report_of(id)->receiver_streaming = id >= first && id <= last;
		say(id);
	}
	pass_ms(6000);
	say_all();
}

/* Follows the decisions; how many lists it took, 99 = it does not end. */
static uint32_t
settle(void)
{
	uint32_t lists = 0;

	while (lists < 99) {
		uint8_t type = wanted();

		if (type != CMD_SYNC_BEGIN && type != CMD_SYNC_DONE)
			break;
		if (!apply(&w.decision.command))
			return 99;
		lists += type == CMD_SYNC_BEGIN;
		confirm();
	}
	return lists;
}

static void
test_room(void)
{
	uint32_t i, wrong = 0;

	cluster_start(40);
	only_these(2, 40);
	is_int(settle(), 1, "all healthy: a full list at once");
	is_int(w.state.sync.count, SYNC_MAX, "of sixteen");
	only_these(2, 40);
	is_int(settle(), 0, "which of forty are in it does not change for "
	    "nothing");
	only_these(10, 40);
	is_int(settle(), 2, "eight leave: first a smaller list, then eight "
	    "others");
	is_int(w.state.sync.count, SYNC_MAX, "sixteen again");
	only_these(30, 40);
	is_int(settle(), 1, "nobody of them is left: the others at once");
	for (i = 0; i < w.state.sync.count; i++)
		wrong += w.state.sync.names[i].member_id < 30;
	ok(wrong == 0 && w.state.sync.count == 11, "and only those");
	ok(w.state.covers[0].k == 1 && w.state.covers[0].count == 11,
	    "settled: alone in the cover");

	cluster_start(40);
	set_setting("durability", DURABILITY_REQUIRED);
	only_these(2, 40);
	settle();
	only_these(99, 99);
	is_int(settle(), 1, "required, nobody left: commits wait");
	ok(w.state.sync.count == 0 && w.state.covers[0].count == SYNC_MAX,
	    "the cover is still full");
	only_these(30, 33);
	is_int(settle(), 1, "others come: they are taken");
	is_int(w.state.sync.count, 4, "all of them");
	is_int(w.state.covers[0].count, 4, "and the cover has room again");
}

/* ---- old covers ---- */

static void
new_reign(uint8_t k)
{
	cluster_start(3);
	seal(2);
	promote(2, 2, k, k > 0 ? 3 : 0, 0);
	opened(2, HERE);
	new_phase();
	be_well_all();
	/* n3 has found it; n1 is not back. */
	fall_silent(1, 10);
	w.view.hearings[0].report.receiver_streaming = false;
}

static void
set_flush(uint64_t lsn)
{
	report_of(2)->walsenders[1].flush = LSN(lsn);
	say(2);
}

static void
test_cover_drop(void)
{
	new_reign(1);
	set_flush(HERE);
	is_int(wanted(), CMD_NONE, "the standby stands at the switch: the "
	    "older cover is held");
	set_flush(HERE + 1);
	is_int(wanted(), CMD_COVER_DROP, "it holds the switch: the older "
	    "cover goes");
	is_trace("epoch 2 has 1 synchronous standbys of its own and needs 1 -> "
	    "covers of older epochs are dropped\n",
	    "dropping: why");
	report_of(2)->walsenders[1].streaming = false;
	say(2);
	is_int(wanted(), CMD_NONE, "not by a walsender that does not stream");
	report_of(2)->walsenders[1].streaming = true;
	report_of(2)->walsenders[1].incarnation++;
	say(2);
	is_int(wanted(), CMD_NONE, "nor by a stale incarnation");
	report_of(2)->walsenders[1].incarnation--;
	report_of(2)->walsenders[0].flush = LSN(HERE + 9);
	report_of(2)->walsenders[1].flush = LSN(0);
	say(2);
	is_int(wanted(), CMD_NONE, "nor by one that is not of the set");
	set_flush(HERE + 1);
	report_of(2)->sync_version--;
	say(2);
	is_int(wanted(), CMD_NONE, "nor before the primary confirms the list "
	    "it is judged by");
	report_of(2)->sync_version++;
	say(2);
	w.state.sync_settled = false;
	report_of(2)->lease_epoch = 0;	/* or it would be settled first */
	say(2);
	is_int(wanted(), CMD_NONE, "nor while a change is in flight");
	report_of(2)->lease_epoch = 2;
	w.state.sync_settled = true;
	say(2);
	ok(carry_out(CMD_COVER_DROP), "dropped");
	is_int(w.state.cover_count, 1, "the newest stays");
	is_int(wanted(), CMD_NONE, "and that is all");

	new_reign(0);
	set_setting("durability", DURABILITY_ASYNC);
	is_int(wanted(), CMD_COVER_DROP, "K = 0: as soon as the next cover "
	    "is there");
	cluster_start(3);
	set_setting("durability", DURABILITY_REQUIRED);
	seal(2);
	{
		struct command c = promotion(2, 2, 1, 0, 0);

		apply(&c);	/* the dummy alone */
	}
	opened(2, HERE);
	new_phase();
	be_well_all();
	report_of(1)->receiver_streaming = false;
	report_of(3)->receiver_streaming = false;
	say_all();
	is_int(wanted(), CMD_NONE, "a list of dummies proves nothing");
}

int
main(void)
{
#ifdef MUTANTS
	mutant = getenv("MUTANT");
#endif
	test_leave();
	test_stalled();
	test_stalled_list();
	test_failing_list();
	test_join();
	test_needed();
	test_durability();
	test_lost();
	test_when();
	test_unknown();
	test_room();
	test_cover_drop();
	return done_testing();
}
