/*
 * decide_member_test.c - who votes, and where the coordinator lives.
 */
#include "cluster.h"
#include "core/liveness.h"
#include "core/rejoin.h"

static bool
acts(uint8_t action, uint32_t id)
{
	return decides() == action && w.decision.member_id == id;
}

/* A committed configuration: these members, the first `voters` of them. */
static void
change_voters(uint32_t voters)
{
	set_voters(voters);
	w.input.config_since = w.now;
	say_all();
}

static void
test_growing(void)
{
	uint32_t id;

	cluster_start(1);
	id = add_member("n2", true);
	is_int(decides(), DECIDE_ADD_LEARNER, "a new member: learner");
	is_trace("member n2 is not in the consensus group -> "
	    "add it as a learner\n", "why");
	set_voters(1);
	set_phase(id, MEMBER_READY, false);
	be_well_all();
	set_setting("durability", DURABILITY_ASYNC);
	is_int(decides(), DECIDE_NOTHING, "two members: one votes, the number "
	    "stays odd");
	id = add_member("n3", false);
	set_phase(id, MEMBER_READY, false);
	change_voters(1);
	be_well_all();
	is_int(decides(), DECIDE_NOTHING, "voters changed lately: wait");
	pass_ms(5999);
	say_all();
	is_int(decides(), DECIDE_NOTHING, "for 1.2 leases");
	pass_ms(1);
	say_all();
	ok(acts(DECIDE_PROMOTE_VOTER, 2), "then the second becomes a voter");
	is_trace("too few voters: 1 of the 3 members that could vote "
	    "-> n2 becomes a "
	    "voter\n",
	    "why");
	change_voters(2);
	ok(acts(DECIDE_PROMOTE_VOTER, 3), "and the third at once: of two "
	    "nobody may fail");
	fall_silent(3, 600);
	is_int(decides(), DECIDE_NOTHING, "unless it is not there: nobody "
	    "loses his vote so soon");
	pass_ms(5400);
	say(1);
	say(2);
	ok(acts(DECIDE_DEMOTE_VOTER, 2), "but then");
	say(3);
	change_voters(3);
	pass_ms(6000);
	say_all();
	is_int(decides(), DECIDE_TRANSFER, "and no more than three");
	id = add_member("n4", false);
	set_phase(id, MEMBER_READY, false);
	id = add_member("n5", false);
	set_phase(id, MEMBER_READY, false);
	change_voters(3);
	w.input.self = 2;
	be_well_all();
	set_setting("lease", 3000);
	pass_ms(3600);
	say_all();
	is_int(decides(), DECIDE_NOTHING, "wait for the longest lease that "
	    "may be out, not for a shorter one set since");
	pass_ms(2400);
	say_all();
	ok(acts(DECIDE_PROMOTE_VOTER, 4), "then the fourth");
}

static uint32_t
voter_bits(void)
{
	uint32_t i, bits = 0;

	for (i = 0; i < w.config.count; i++)
		if (w.config.servers[i].voter)
			bits |= 1u << w.config.servers[i].id;
	return bits;
}

static bool
is_majority(uint32_t some, uint32_t of)
{
	return 2 * __builtin_popcount(some) > __builtin_popcount(of);
}

/*
 * The voters changed from `first` to `second` and at once to `last`.  Could a
 * majority of the last call a lease over that one of the first has granted a
 * moment before?  Not if the two have a voter in common, nor with the one that
 * joined last: it is silent for as long as that lease can be.
 */
static bool
is_outlived(uint32_t first, uint32_t second, uint32_t last)
{
	uint32_t granted, clear;

	for (granted = first; granted != 0; granted = (granted - 1) & first) {
		if (!is_majority(granted, first))
			continue;
		for (clear = last; clear != 0; clear = (clear - 1) & last)
			if (is_majority(clear, last) &&
			    (clear & (granted | ~second)) == 0)
				return true;
	}
	return false;
}

/* `from` voters became `to`; there are more members, and one that leaves. */
static void
change_again(uint32_t from, uint32_t to, uint32_t more, uint32_t leaving,
    uint32_t *made, uint32_t *bad)
{
	uint32_t first, second, last;

	cluster_start((from > to ? from : to) + more);
	set_setting("durability", DURABILITY_ASYNC);
	sync_begin(0, 0, 0);
	sync_done();
	report_of(1)->sync_version = w.state.sync_version;
	set_voters(from);
	first = voter_bits();
	change_voters(to);
	second = last = voter_bits();
	if (leaving > 0 && leaving <= to)
		member_of(leaving)->leaving = true;
	be_well_all();
	if (decides() == DECIDE_PROMOTE_VOTER)
		last |= 1u << w.decision.member_id;
	else if (w.decision.action == DECIDE_DEMOTE_VOTER)
		last &= ~(1u << w.decision.member_id);
	*made += last != second;
	*bad += is_outlived(first, second, last);
}

/* Every two changes that come in a row, less than 1.2 leases apart. */
static void
test_two_changes(void)
{
	uint32_t from, more, leaving, made = 0, bad = 0;

	for (from = 1; from <= VOTERS_MAX; from++)
		for (more = 0; more <= 2; more++)
			for (leaving = 0; leaving <= 3; leaving++) {
				if (from > 1)
					change_again(from, from - 1, more,
					    leaving, &made, &bad);
				if (from < VOTERS_MAX)
					change_again(from, from + 1, more,
					    leaving, &made, &bad);
			}
	ok(made > 20 && bad == 0, "no lease outlives any of %u changes of "
	    "voters that come right after another", made);
}

/* Whoever forgot who it is under a seal may be the only one with data. */
static void
test_learner_under_seal(void)
{
	cluster_start(3);
	seal(2);
	set_voters(2);
	be_well_all();
	is_int(decides(), DECIDE_NOTHING, "voters are not changed under a "
	    "seal");
	add_member("n4", true);
	is_int(decides(), DECIDE_ADD_LEARNER, "but somebody learns");
	is_int(w.decision.member_id, 4, "n4");
	promote(2, 2, 1, 3, 0);
	new_phase();
	is_int(decides(), DECIDE_NOTHING, "nobody while somebody is promoted, "
	    "who needs the grants of all");
}

static void
test_who_votes(void)
{
	cluster_start(3);
	set_voters(1);
	fall_silent(3, 600);
	is_int(decides(), DECIDE_NOTHING, "a silent member is no voter to be: "
	    "two would be even");
	say(3);
	ok(acts(DECIDE_PROMOTE_VOTER, 2), "heard again: is");
	set_phase(3, MEMBER_CLONING, false);
	is_int(wanted(), CMD_SYNC_BEGIN, "a member being copied leaves the "
	    "list first");
	set_setting("durability", DURABILITY_ASYNC);
	sync_begin(0, 0, 0);
	sync_done();
	report_of(1)->sync_version = w.state.sync_version;
	say(1);
	is_int(decides(), DECIDE_NOTHING, "and is no voter to be either");
	cluster_start(3);
	set_voters(1);
	seal(2);
	is_int(decides(), DECIDE_NOTHING, "no voter change while a seal is "
	    "open");
	promote(2, 2, 1, 3, 0);
	new_phase();
	is_int(decides(), DECIDE_NOTHING, "nor during a promotion");
}

/* Two nodes: n1 has the only vote, and n2 has become the primary. */
static void
test_vote_follows(void)
{
	cluster_start(2);
	set_voters(1);
	set_setting("durability", DURABILITY_ASYNC);
	seal(2);
	promote(2, 2, 0, 0, 0);
	opened(2, HERE);
	new_phase();
	w.input.self = 1;
	be_well_all();
	is_int(wanted(), CMD_COVER_DROP, "its clients come first");
	apply(&w.decision.command);
	pass_ms(w.state.settings.promote_timeout_ms - 1);
	say_all();
	is_int(decides(), DECIDE_NOTHING, "a new primary has time for its "
	    "first commit");
	pass_ms(1);
	say_all();
	ok(acts(DECIDE_PROMOTE_VOTER, 2), "the primary is to have the vote");
	change_voters(2);
	ok(!acts(DECIDE_DEMOTE_VOTER, 1), "both, for 1.2 leases");
	pass_ms(6000);
	say_all();
	w.input.self = 2;
	ok(acts(DECIDE_DEMOTE_VOTER, 1), "then it alone");
}

static void
test_nine(void)
{
	cluster_start(12);
	set_voters(7);
	set_setting("durability", DURABILITY_ASYNC);
	sync_begin(0, 0, 0);
	sync_done();
	report_of(1)->sync_version = w.state.sync_version;
	say_all();
	ok(acts(DECIDE_PROMOTE_VOTER, 8), "an eighth of twelve");
	set_voters(8);
	say_all();
	ok(acts(DECIDE_PROMOTE_VOTER, 9), "and a ninth");
	set_voters(9);
	say_all();
	is_int(decides(), DECIDE_NOTHING, "but no tenth");
}

static void
test_two_leave(void)
{
	cluster_start(3);
	set_setting("durability", DURABILITY_ASYNC);
	sync_begin(0, 0, 0);
	sync_done();
	report_of(1)->sync_version = w.state.sync_version;
	w.input.self = 1;
	member_of(2)->leaving = member_of(3)->leaving = true;
	pass_ms(6000);
	say(1);
	say(2);
	ok(acts(DECIDE_DEMOTE_VOTER, 3), "of two that leave, the lost one is first");
}

static void
test_removing(void)
{
	struct raft_config before;

	cluster_start(4);	/* n4 learns */
	set_setting("durability", DURABILITY_ASYNC);
	sync_begin(0, 0, 0);
	sync_done();
	report_of(1)->sync_version = w.state.sync_version;
	say_all();
	before = w.config;
	remove_member(4);
	w.input.config_since = w.now;
	ok(acts(DECIDE_REMOVE_SERVER, 4), "a removed learner goes at once");
	is_trace("server 4 is no longer a member -> remove it from the "
	    "consensus group\n", "why");
	remove_member(3);
	ok(member_of(3)->leaving, "a voter is marked first");
	w.config = before;
	w.config.count = 3;
	pass_ms(6000);
	say(2);
	state_hear(&w.view, report_of(1), w.now);
	is_int(decides(), DECIDE_NOTHING, "not while what was heard of the "
	    "others is older than that");
	w.input.config_since = w.now;
	w.config = before;
	w.config.count = 3;
	is_int(decides(), DECIDE_NOTHING, "a leaving voter goes 1.2 leases "
	    "after the last change of voters");
	pass_ms(6000);
	say_all();
	ok(acts(DECIDE_DEMOTE_VOTER, 3), "first it stops voting");
	w.config.servers[2].voter = false;
	w.input.config_since = w.now;
	is_int(wanted(), CMD_NONE, "not before that is agreed");
	member_of(3)->voter = false;
	is_int(wanted(), CMD_MEMBER_REMOVE, "then it is no member any more");
	carry_out(CMD_MEMBER_REMOVE);
	ok(acts(DECIDE_REMOVE_SERVER, 3), "then it goes");
	w.config.count = 2;
	pass_ms(6000);
	say_all();
	ok(acts(DECIDE_TRANSFER, 1), "of the primary and the coordinator, "
	    "the coordinator makes way");
	w.input.self = 1;
	ok(acts(DECIDE_DEMOTE_VOTER, 2), "and votes no more");
}

/* n1, which alone votes, is to leave; n2 is primary by now. */
static void
test_last_voter_leaves(void)
{
	cluster_start(2);
	set_setting("durability", DURABILITY_ASYNC);
	seal(2);
	promote(2, 2, 1, 2, 0);
	opened(2, 1000);
	sync_begin(0, 0, 0);
	sync_done();
	remove_member(1);
	w.input.self = 1;
	pass_ms(6000);
	say_all();
	ok(acts(DECIDE_PROMOTE_VOTER, 2), "first another one votes");
	set_voters(2);
	member_of(1)->leaving = true;
	pass_ms(6000);
	say_all();
	ok(acts(DECIDE_TRANSFER, 2), "then the coordinator moves there");
	w.input.self = 2;
	ok(acts(DECIDE_DEMOTE_VOTER, 1), "and the one that leaves votes no "
	    "more");
}

/* Only the link between coordinator and primary is cut. */
static void
test_unheard(void)
{
	cluster_start(3);
	w.input.self = 2;
	fall_silent(1, 1499);
	is_int(decides(), DECIDE_NOTHING, "the primary is late: stays");
	fall_silent(1, 1);
	ok(acts(DECIDE_TRANSFER, 3), "silent here, heard by n3: moves there");
	is_trace("this coordinator cannot reach primary n1, but n3 can "
	    "-> make that node the coordinator\n", "why");
	report_of(3)->primary_silence_ms = 1500;
	say(3);
	is_int(decides(), DECIDE_NOTHING, "not to one that does not hear it "
	    "either");
	report_of(3)->primary_silence_ms = 100;
	say(3);
	w.input.leader_since = w.now;
	is_int(decides(), DECIDE_NOTHING, "nor at once after an election");
	view_reset(&w.view, w.now);
	w.input.leader_since = monotime_add_ms(w.now, -2000);
	say(3);
	ok(acts(DECIDE_TRANSFER, 3), "nor does one stay that has never heard "
	    "it");
}

static void
test_transfer(void)
{
	cluster_start(3);
	is_int(decides(), DECIDE_NOTHING, "the coordinator is elsewhere: "
	    "stays");
	w.input.self = 1;
	ok(acts(DECIDE_TRANSFER, 2), "on the primary's node: moves");
	is_trace("the coordinator is on the primary's node -> transfer its "
	    "role to n2\n",
	    "why");
	w.state.reigns[0].record.cause = CAUSE_CRASH;
	w.input.phase_since = w.now;
	is_int(decides(), DECIDE_NOTHING, "not while clients of a new primary "
	    "wait for its first standby");
	w.input.phase_since = monotime_add_ms(w.now, -30000);
	ok(acts(DECIDE_TRANSFER, 2), "but they may wait in vain");
	w.input.phase_since = w.now;
	w.state.reigns[0].record.commit_ms = 300;
	ok(acts(DECIDE_TRANSFER, 2), "when they have one: moves");
	w.input.leader_since = w.now;
	is_int(decides(), DECIDE_NOTHING, "just elected: not at once");
	w.input.leader_since = monotime_add_ms(w.now, -2000);
	ok(acts(DECIDE_TRANSFER, 2), "but after two election times");
	report_of(2)->applied_index = 1;
	w.view.hearings[1].report = *report_of(2);
	w.state.applied = 100;
	w.view.hearings[2].report.applied_index = 100;
	ok(acts(DECIDE_TRANSFER, 3), "not to one that lags behind");
	fall_silent(3, 600);
	report_of(2)->applied_index = w.state.applied;
	say(1);
	say(2);
	ok(acts(DECIDE_TRANSFER, 2), "nor to one not heard");
	start_job(JOB_SWITCHOVER, JOB_STEP_PREPARE, 2, false);
	is_int(decides(), DECIDE_NOTHING, "not while a job runs");
	cluster_start(2);
	w.input.self = 1;
	is_int(decides(), DECIDE_NOTHING, "one voter: nowhere to go");
}

/* What it has acknowledged counts under the incarnation it has. */
static void
test_renewal(void)
{
	cluster_start(3);
	report_of(3)->pg_state = PG_REWINDING;
	say(3);
	is_int(wanted(), CMD_MEMBER_PHASE, "a standby that waits to be "
	    "rewound: a new incarnation");
	is_trace("n3 needs a rewind, but commits still depend on copy 3 of its "
	    "data directory -> treat the rewound data as a new "
	    "copy\n", "why");
	ok(apply(&w.decision.command), "agreed");
	is_int(state_member(&w.state, 3)->incarnation, 4, "another one");
	is_int(state_member(&w.state, 3)->phase, MEMBER_READY, "a member as "
	    "before");
	ok(!state_counts_on(&w.state, 3, 4), "on which nothing rests");
	ok(wanted() != CMD_MEMBER_PHASE, "an old report asks for no other");
	report_of(3)->incarnation = 4;
	say(3);
	ok(wanted() != CMD_MEMBER_PHASE, "nor does the new one");

	cluster_start(3);
	seal(2);
	promote(2, 2, 1, 3, 0);
	opened(2, HERE);
	drop_covers(1);
	be_well_all();
	new_phase();
	report_of(1)->pg_state = PG_REWINDING;
	report_of(1)->receiver_streaming = false;
	say(1);
	is_int(wanted(), CMD_MEMBER_PHASE, "an old primary that is in no "
	    "cover: its reign is remembered");
	apply(&w.decision.command);
	ok(!state_counts_on(&w.state, 1, 4), "not as the new one's");
}

/* n3 says that its data lead nowhere. */
static void
leads_nowhere(void)
{
	report_of(3)->plan = REJOIN_RECLONE;
	report_of(3)->receiver_streaming = false;
	snprintf(report_of(3)->message, sizeof(report_of(3)->message),
	    "its timeline is not in the cluster's ledger");
	say(3);
}

/* ... and leads nowhere again. */
static void
copy_streams(void)
{
	struct command c = command_of(CMD_MEMBER_RECLONE);

	c.u.reclone.id = 3;
	c.u.reclone.done = state_member(&w.state, 3)->reclone;
	ok(apply(&c), "the copy streams");
	report_of(3)->incarnation = state_member(&w.state, 3)->incarnation;
	say(3);
}

static void
test_reclone(void)
{
	const struct member *n3;
	uint32_t incarnation;

	cluster_start(3);
	/* Nothing else is to be decided about it. */
	w.state.sync = list_of(1, 2, 0);
	cover_from_list(&w.state.covers[0], 1, 1, &w.state.sync);
	leads_nowhere();
	is_int(wanted(), CMD_MEMBER_RECLONE, "a standby whose data lead "
	    "nowhere: cloned again");
	ok(strstr(w.decision.command.why, "not in the cluster's ledger") !=
	    NULL, "  the event says why");
	ok(apply(&w.decision.command), "agreed");
	n3 = state_member(&w.state, 3);
	incarnation = n3->incarnation;
	ok(n3->reclone == incarnation && incarnation == 4 &&
	    n3->phase == MEMBER_READY, "under a new incarnation");
	ok(!state_counts_on(&w.state, 3, incarnation), "on which nothing "
	    "rests");
	ok(wanted() != CMD_MEMBER_RECLONE, "an old report asks for no other");
	report_of(3)->incarnation = incarnation;
	report_of(3)->receiver_streaming = true;
	say(3);
	ok(wanted() != CMD_MEMBER_RECLONE, "what streams on with the old data "
	    "is not done");
	report_of(3)->cloned = incarnation;
	report_of(3)->plan = REJOIN_ATTACH;
	say(3);
	is_int(wanted(), CMD_MEMBER_RECLONE, "the copy streams: done");
	is_int(w.decision.command.u.reclone.done, incarnation, "  that one");
	ok(apply(&w.decision.command) && n3->reclone == 0, "nothing is wanted "
	    "of it any more");
	leads_nowhere();
	ok(wanted() != CMD_MEMBER_RECLONE, "again at once: not so fast");
	w.input.time_us = n3->reclone_us + 20000000;
	is_int(wanted(), CMD_MEMBER_RECLONE, "later it may");
	ok(apply(&w.decision.command) && n3->reclone_tries == 2,
	    "copies are counted");
	copy_streams();
	w.input.time_us = n3->reclone_us + 20000000;
	ok(wanted() != CMD_MEMBER_RECLONE, "the next one waits longer");
	ok(sync_begin(1, 2, 3) && sync_done() && sync_begin(1, 2, 0) &&
	    sync_done(), "commits wait for it, and no longer");
	w.input.time_us = n3->reclone_us + 10000000;
	ok(wanted() != CMD_MEMBER_RECLONE, "then: not at once");
	w.input.time_us = n3->reclone_us + 20000000;
	is_int(wanted(), CMD_MEMBER_RECLONE, "  but as after the first");
}

static void
test_reclone_not(void)
{
	cluster_start(3);
	leads_nowhere();
	set_setting("reclone", RECLONE_ASK);
	ok(wanted() != CMD_MEMBER_RECLONE, "not when the operator wants to be "
	    "asked");
	set_setting("reclone", RECLONE_AUTOMATIC);
	w.state.paused_until_us = w.input.time_us + 1000000;
	ok(wanted() != CMD_MEMBER_RECLONE, "not while automatic action is "
	    "paused");
	w.state.paused_until_us = 0;
	report_of(3)->plan = REJOIN_ATTACH;
	report_of(1)->lost_slot_count = 1;
	report_of(1)->lost_slots[0] = 3;
	say(1);
	say(3);
	is_int(wanted(), CMD_MEMBER_RECLONE, "whose slot was lost with WAL "
	    "that it needs");
	ok(strstr(w.decision.command.why, "slot was lost") != NULL, "  as the "
	    "event says");
	set_line("restore_command", "cp /a/%f %p");
	report_of(3)->replay_lsn.value++;
	say(3);
	ok(wanted() != CMD_MEMBER_RECLONE, "not while it may come from the "
	    "archive");
	set_setting("sync_leave", 600000);
	pass_ms(60000);
	say_all();
	is_int(wanted(), CMD_MEMBER_RECLONE, "but when that does not have it "
	    "either");
	ok(strstr(w.decision.command.why, "the archive does not have") != NULL,
	    "  as the event says");
	set_line("restore_command", "");
	report_of(3)->receiver_streaming = true;
	say(3);
	ok(wanted() != CMD_MEMBER_RECLONE, "not while it streams");
	report_of(3)->receiver_streaming = false;
	report_of(1)->lost_slots[0] = 2;
	say(1);
	say(3);
	ok(wanted() != CMD_MEMBER_RECLONE, "nor for that of another");
	report_of(1)->lost_slot_count = 0;
	leads_nowhere();
	report_of(1)->pg_state = PG_STARTING;
	say(1);
	ok(wanted() != CMD_MEMBER_RECLONE, "not without a primary that could "
	    "be copied");
	report_of(1)->pg_state = PG_RUNNING;
	report_of(1)->plan = REJOIN_RECLONE;
	report_of(3)->plan = REJOIN_ATTACH;
	say(1);
	say(3);
	ok(wanted() != CMD_MEMBER_RECLONE, "never the primary");
	report_of(1)->plan = REJOIN_ATTACH;
	say(1);
	leads_nowhere();
	w.now.ns += 60000 * INT64_C(1000000);
	w.input.now = w.now;
	say(1);
	say(2);
	ok(wanted() != CMD_MEMBER_RECLONE, "not on news of a minute ago");
}

/* Its slot is lost once more before it streams. */
static void
test_copy_lacks_wal(void)
{
	const struct member *n3;

	cluster_start(3);
	w.state.sync = list_of(1, 2, 0);
	cover_from_list(&w.state.covers[0], 1, 1, &w.state.sync);
	leads_nowhere();
	ok(wanted() == CMD_MEMBER_RECLONE && apply(&w.decision.command),
	    "a copy is wanted");
	n3 = state_member(&w.state, 3);
	report_of(3)->incarnation = report_of(3)->cloned = n3->incarnation;
	report_of(3)->plan = REJOIN_ATTACH;
	report_of(3)->receiver_streaming = false;
	report_of(3)->end_timeline = 1;
	report_of(3)->end_lsn.value = 0x5000100;
	report_of(1)->lost_slots[0] = 3;
	report_of(1)->lost_slot_count = 1;
	say_all();
	pass_ms(6000);
	say_all();
	w.input.time_us = n3->reclone_us + 20000000;
	ok(wanted() != CMD_MEMBER_RECLONE, "it is made: a lost slot alone "
	    "asks for no other");
	report_of(1)->wal_from.value = 0x6000000;
	say_all();
	is_int(wanted(), CMD_MEMBER_RECLONE, "WAL that is gone does");
	is_int(w.decision.command.u.reclone.done, 0, "  for another one");
}

/* The new primary was cloned while n3 was away, and has nothing older. */
static void
test_wal_gone(void)
{
	cluster_start(3);
	report_of(3)->receiver_streaming = false;
	report_of(3)->end_timeline = 1;
	report_of(3)->end_lsn.value = 0x5000100;
	report_of(1)->wal_from.value = 0x6000000;
	say_all();
	ok(wanted() != CMD_MEMBER_RECLONE, "what a look at the disk tells may "
	    "be old");
	set_setting("sync_leave", 600000);
	pass_ms(6000);
	say_all();
	is_int(wanted(), CMD_MEMBER_RECLONE, "whose WAL ends before that of "
	    "the primary begins");
	ok(strstr(w.decision.command.why, "the primary does not have the WAL") !=
	    NULL, "  as the event says");
	report_of(3)->pg_role = PG_ROLE_PRIMARY;
	say(3);
	ok(wanted() != CMD_MEMBER_RECLONE, "not for what it said as a "
	    "primary: another leads now");
	report_of(3)->pg_role = PG_ROLE_STANDBY;
	report_of(3)->end_lsn.value = 0;
	say(3);
	ok(wanted() != CMD_MEMBER_RECLONE, "nor without a place");
	report_of(3)->end_lsn.value = 0x5000100;
	say(3);
	is_int(wanted(), CMD_MEMBER_RECLONE, "but for that");
	report_of(1)->wal_from.value = 0x5000000;
	say(1);
	ok(wanted() != CMD_MEMBER_RECLONE, "not while the primary has it");
	report_of(1)->wal_from.value = 0x6000000;
	report_of(3)->end_timeline = 0;
	say_all();
	ok(wanted() != CMD_MEMBER_RECLONE, "nor before its end is known");
	report_of(3)->end_timeline = 1;
	report_of(3)->receiver_streaming = true;
	say(3);
	ok(wanted() != CMD_MEMBER_RECLONE, "nor while it streams");
}

static void
test_late(void)
{
	cluster_start(3);
	primary_vanishes(2000, PORT_SILENT);
	w.input.late = true;
	is_int(decides(), DECIDE_NOTHING, "a turn that comes far too late "
	    "decides nothing");
	is_trace("this coordinator was stalled, so its reports are stale -> no "
	    "action for two heartbeats\n", "why");
	cluster_start(3);
	primary_dies();
	w.input.late = true;
	is_int(wanted(), CMD_SEAL, "... except that a primary has crashed");
	w.input.often_late = true;
	ok(acts(DECIDE_TRANSFER, 3), "late again and again: hands over, not to "
	    "the primary's node");
	is_trace("this coordinator is repeatedly stalled -> transfer its role "
	    "to n3\n", "why");
	w.input.late = false;
	ok(acts(DECIDE_TRANSFER, 3), "also in a turn that is in time");
	fall_silent(3, 600);
	ok(acts(DECIDE_TRANSFER, 1), "to the primary's only if there is no "
	    "other");
	w.input.leader_since = w.now;
	is_int(wanted(), CMD_SEAL, "just elected: decides as long as it is in "
	    "time");
	w.input.late = true;
	say(3);
	w.input.leader_since = monotime_add_ms(w.now, -5000);
	seal(2);
	ok(acts(DECIDE_TRANSFER, 3), "under a seal as well: somebody must "
	    "carry it through");
}

static int
life_of(bool other, bool has_data, uint32_t answering)
{
	return (int)quorum_cluster_life(&(struct cluster_signs){ other,
	    has_data, 3, answering });
}

static void
test_cluster_lost(void)
{
	is_int(life_of(true, false, 1), CLUSTER_LIVES_ELSEWHERE,
	    "a cluster is not lost while another data node answers");
	is_int(life_of(false, true, 2), CLUSTER_LIVES_HERE,
	    "... or while this node has data and a majority");
	is_int(life_of(false, true, 1), CLUSTER_LOST,
	    "it is lost to a data node without a majority");
	is_int(life_of(false, false, 2), CLUSTER_LOST,
	    "... and to a majority without data");
}

static void
test_long_silence(void)
{
	cluster_start(3);
	w.input.self = 2;
	fall_silent(3, 3 * LONG_SILENCE_MS);
	ok(decides() != DECIDE_DEMOTE_VOTER, "a silent voter of three stays");

	cluster_start(4);
	w.input.self = 2;
	set_setting("durability", DURABILITY_ASYNC);
	change_voters(3);
	fall_silent(3, LONG_SILENCE_MS - 1);
	while (wanted() != CMD_NONE && apply(&w.decision.command))
		say(1);
	ok(decides() != DECIDE_DEMOTE_VOTER, "so does one of four, at first");
	fall_silent(3, 1);
	ok(acts(DECIDE_DEMOTE_VOTER, 3), "then its vote goes");
	w.config.servers[2].voter = member_of(3)->voter = false;
	w.input.config_since = w.now;
	ok(acts(DECIDE_PROMOTE_VOTER, 4), "and the spare member gets one at once");
}

int
main(void)
{
	test_long_silence();
#ifdef MUTANTS
	mutant = getenv("MUTANT");
#endif
	test_growing();
	test_two_changes();
	test_learner_under_seal();
	test_who_votes();
	test_vote_follows();
	test_nine();
	test_removing();
	test_two_leave();
	test_last_voter_leaves();
	test_transfer();
	test_unheard();
	test_renewal();
	test_reclone();
	test_reclone_not();
	test_copy_lacks_wal();
	test_wal_gone();
	test_late();
	test_cluster_lost();
	return done_testing();
}
