/*
 * handover_test.c - an observed cluster: what is recorded, which members may be
 * adopted or handed back, and in which steps.
 */
#include "cluster.h"
#include "core/handover.h"

static struct hindrance hindrance;

static bool
change(uint32_t id, uint8_t next)
{
	struct command c = command_of(CMD_HANDOVER);

	c.u.handover = (struct handover_update){ id, next, 1 };
	return apply(&c);
}

static void
start_ours(void)
{
	cluster_start(3);
}

static void
start_watched(void)
{
	uint32_t id;

	start_ours();
	sync_begin(0, 0, 0);
	sync_done();
	for (id = 3; id > 0; id--) {
		if (id > 1)
			change(id, CHANGE_LEAVE);
		change(id, CHANGE_GIVE);
		change(id, CHANGE_GIVEN);
	}
	be_well_all();
}

static bool
may_take(uint32_t id)
{
	struct command c;

	say_all();
	return handover_may_take(&w.input, member_of(id), false, &c,
	    &hindrance);
}

static bool
refused(uint32_t id, const char *why)
{
	return !may_take(id) && strstr(hindrance.text, why) != NULL;
}

static void
has_done(uint32_t id, uint8_t result)
{
	struct order order;

	state_order(&w.state, id, &order);
	report_of(id)->order_index = order.index;
	report_of(id)->order_result = result;
	say_all();
}

static void
test_watching(void)
{
	const struct outage *outage = &w.state.watch.outages[0];
	struct order order;

	start_watched();
	is_int(state_phase(&w.state), REIGN_WATCHED,
	    "all are given back: observed");
	state_order(&w.state, 1, &order);
	ok(order.kind == ORDER_WATCH && order.leads,
	    "the primary is told to watch");
	is_int(wanted(), CMD_NONE, "nothing is wanted");
	ok(!seal(state_next_epoch(&w.state)), "no seal is agreed");
	ok(!start_job(JOB_SWITCHOVER, JOB_STEP_PREPARE, 2, false),
	    "nor a switchover");
	primary_vanishes(3000, PORT_ANSWERS);
	is_int(wanted(), CMD_NONE, "its agent alone is no outage");
	primary_vanishes(3000, PORT_SILENT);
	ok(carry_out(CMD_SEEN) && state_open_outage(&w.state) == outage,
	    "its host is");
	ok(outage->would[0] == 'n' && outage->risk_bytes == 0,
	    "... with our choice");
	is_int(wanted(), CMD_NONE, "once");
	report_of(3)->pg_role = PG_ROLE_PRIMARY;
	report_of(3)->timeline = 2;
	say(3);
	ok(carry_out(CMD_SEEN) && state_reign(&w.state)->primary_id == 3,
	    "theirs is seen");
	ok(w.state.watch.count == 1 && strcmp(outage->to, "n3") == 0,
	    "in the same line");
	say_all();
	ok(wanted() != CMD_SEEN,
	    "the old one comes back read-write: it is not the one");
}

static void
test_ring(void)
{
	struct command c;
	uint32_t i, reigns;

	start_watched();
	reigns = w.state.reign_count;
	for (i = 0; i < 3 * OUTAGES_MAX; i++) {
		c = command_of(CMD_SEEN);
		c.u.seen = (struct seen_update){ .member_id = 2 + i % 2,
			.timeline = 2 + i };
		apply(&c);
	}
	is_int(w.state.watch.count, OUTAGES_MAX, "the last outages are kept");
	is_int(w.state.reign_count, reigns, "and push no epoch of ours out");
}

static void
test_refusals(void)
{
	struct command c;

	start_watched();
	ok(may_take(1), "the primary may be adopted");
	ok(refused(2, "not the primary") && !change(2, CHANGE_TAKE),
	    "no standby first");
	report_of(3)->more.manager = (struct report_manager){
		.kind = MANAGER_PATRONI, .runs = true, .paused = true
	};
	ok(refused(1, "Patroni is running on n3"),
	    "a manager anywhere, paused or not");
	be_well_all();
	report_of(2)->pg_role = PG_ROLE_PRIMARY;
	ok(refused(1, "both read-write"), "a second one that is read-write");
	be_well_all();
	report_of(2)->timeline = 2;
	ok(refused(1, "n2 is on timeline 2"), "... or follows one");
	be_well_all();
	report_of(1)->pg_state = PG_STOPPED;
	ok(refused(1, "nor cleanly stopped"), "a primary that has crashed");
	be_well_all();
	fall_silent(3, 10000);
	ok(!handover_may_take(&w.input, member_of(1), false, &c, &hindrance) &&
		strstr(hindrance.text, "n3 is not reporting") != NULL,
	    "a node that is not heard");
}

static void
test_steps(void)
{
	uint32_t incarnation;

	start_watched();
	incarnation = member_of(1)->incarnation;
	ok(change(1, CHANGE_TAKE) && member_of(1)->incarnation > incarnation,
	    "nothing that was known of its data counts");
	ok(!change(2, CHANGE_TAKE), "one at a time");
	has_done(1, ORDER_RUNNING);
	is_int(wanted(), CMD_NONE, "it is waited for");
	has_done(1, ORDER_DONE);
	ok(carry_out(CMD_HANDOVER) && state_phase(&w.state) == REIGN_OPEN,
	    "it serves");
	be_well_all();
	is_int(decide_dry_run(&w.input, 0, false, &w.trace), 0,
	    "only ours are candidates");
	change(2, CHANGE_TAKE);
	has_done(2, ORDER_FAILED);
	ok(carry_out(CMD_HANDOVER) && member_of(2)->handover == HANDOVER_GIVE &&
		w.state.watch.failed,
	    "one that fails is given back");

	start_watched();
	change(1, CHANGE_TAKE);
	report_of(3)->pg_role = PG_ROLE_PRIMARY;
	has_done(1, ORDER_DONE);
	ok(carry_out(CMD_HANDOVER) && member_of(1)->handover == HANDOVER_GIVE,
	    "so is one beside which another was promoted");
}

static void
test_back(void)
{
	start_ours();
	ok(!change(1, CHANGE_GIVE),
	    "the primary is not given back before its standbys");
	ok(change(3, CHANGE_LEAVE) && !change(3, CHANGE_GIVE),
	    "nor a standby on which commits rest");
	sync_begin(1, 2, 0);
	ok(!change(3, CHANGE_GIVE), "... or may still");
	sync_done();
	ok(change(3, CHANGE_GIVE) && member_of(3)->phase == MEMBER_WATCHED,
	    "then it is");
}

static bool
stays(uint32_t id, const char *why)
{
	struct command c;

	say_all();
	return !handover_may_give(&w.input, member_of(id), false, &c,
		   &hindrance) &&
	    strstr(hindrance.text, why) != NULL && hindrance.hint[0] != '\0';
}

static void
test_back_refused(void)
{
	start_ours();
	ok(stays(1, "standbys must be handed back first"),
	    "not the primary first");
	set_setting("durability", DURABILITY_REQUIRED);
	ok(!stays(3, ""), "a standby may go while another acknowledges");
	set_setting("sync_standbys", 2);
	ok(stays(3, "every commit would wait"), "... not one that is required");
}

int
main(void)
{
#ifdef MUTANTS
	mutant = getenv("MUTANT");
#endif
	test_watching();
	test_ring();
	test_refusals();
	test_steps();
	test_back();
	test_back_refused();
	return done_testing();
}
