/*
 * decide_site_test.c - what sites change in the coordinator's decisions.
 */
#include "core/rejoin.h"
#include "core/site_forecast.h"
#include "core/tags.h"
#include "site_cluster.h"

/* Applies the coordinator's commands until it wants no more. */
static void
settle(void)
{
	for (int i = 0; i < 20 && wanted() != CMD_NONE; i++) {
		const bool lists = w.decision.command.type == CMD_SYNC_BEGIN;

		apply(&w.decision.command);
		if (lists)
			sync_done();
		be_well_all();
	}
}

static void
test_candidate(void)
{
	sites_start("eew");
	primary_dies();
	ok(carry_out(CMD_SEAL), "the primary crashes");
	new_phase();
	keep_seal(3, 1, HERE);
	keep_seal(1, 0, 0);
	is_int(wanted(), CMD_NONE, "the local standby is waited for");
	keep_seal(2, 1, HERE - 100);
	ok(wanted() == CMD_FETCH && w.decision.command.u.fetch.target_id == 2,
	    "it fetches what it lacks from the other site");
	keep_seal(3, 1, HERE + (17U << 20U));
	ok(wanted() == CMD_PROMOTE &&
		w.decision.command.u.promote.primary_id == 3,
	    "... unless it is more than 16 MB behind");
}

static void
test_lease(void)
{
	sites_start("ewt");
	primary_vanishes(2000, PORT_SILENT);
	ok(wanted() != CMD_SEAL, "leaving the site waits for the lease");
	w.state.settings.sites_are_near = true;
	is_int(wanted(), CMD_SEAL, "... unless the sites are near");
	sites_start("eew");
	primary_vanishes(2000, PORT_SILENT);
	is_int(wanted(), CMD_SEAL, "a failover within the site does not");
	sites_start("eewwt");
	primary_vanishes(2000, PORT_SILENT);
	report_of(2)->primary_silence_ms = 0;
	report_of(2)->primary_port = PORT_NOT_TRIED;
	say(2);
	ok(wanted() != CMD_SEAL,
	    "... unless the standby there hears the primary");
}

static void
test_remote(void)
{
	sites_start("eew");
	set_line(SETTING_SYNC_SITE, "remote");
	settle();
	ok(w.state.sync.count == 1 && w.state.sync.names[0].member_id == 3,
	    "only the other site is listed");
	report_of(3)->receiver_streaming = false;
	report_of(1)->walsender_count = 1;
	fall_silent(3, 1);
	fall_silent(3, 10000);
	ok(wanted() == CMD_SYNC_BEGIN &&
		w.decision.command.u.sync_begin.list.names[0].member_id == 2,
	    "preferred falls back to the local standby");
	set_setting("durability", DURABILITY_REQUIRED);
	fall_silent(3, 1);
	if (wanted() == CMD_SYNC_BEGIN)
		apply(&w.decision.command);
	ok(w.state.sync.k == 1 &&
		sites_listed_elsewhere(&w.state) == w.state.sync.count,
	    "required does not");
}

static void
test_upstream(void)
{
	sites_start("eewww");
	settle();
	ok(member_of(3)->site_upstream_id == 0 &&
		member_of(4)->site_upstream_id == 3 &&
		member_of(5)->site_upstream_id == 3,
	    "one standby of the other site feeds the rest");
	is_int(member_of(2)->site_upstream_id, 0,
	    "the local one is left alone");
	ok(set_tag(5, TAG_UPSTREAM, 2) && member_of(5)->site_upstream_id == 0,
	    "an upstream tag wins");
}

static void
test_voters(void)
{
	sites_start("eewwt");
	is_int(decide_voters_for_sites(&w.input), 5, "2+2+1 nodes all vote");
	sites_start("eeewt");
	is_int(decide_voters_for_sites(&w.input), 3,
	    "3+1+1: one for each site");
	sites_start("eewww");
	is_int(decide_voters_for_sites(&w.input), 3,
	    "2+3: the primary's site has the majority");
}

static void
test_reclone(void)
{
	sites_start("eew");
	settle();
	member_of(3)->given_up = true;
	report_of(3)->receiver_streaming = false;
	report_of(3)->plan = REJOIN_RECLONE;
	say_all();
	ok(wanted() != CMD_MEMBER_RECLONE,
	    "a node that has not looked for late commits is not cloned again");
	report_of(3)->more.site.late = LATE_COMMITS_NONE;
	say_all();
	is_int(wanted(), CMD_MEMBER_RECLONE, "one that has found none is");
}

static void
test_forecast(void)
{
	struct site_forecast forecast;

	sites_start("eew");
	settle();
	site_forecast_run(&w.input, "e", &forecast, NULL);
	ok(forecast.outcome == SITE_NEEDS_FORCE && !forecast.loses_nothing,
	    "two sites need force-quorum, and lose the lag");
	site_forecast_run(&w.input, "w", &forecast, NULL);
	is_int(forecast.outcome, SITE_NOTHING_STOPS, "the other site may go");
	set_line(SETTING_SYNC_SITE, "remote");
	settle();
	site_forecast_run(&w.input, "e", &forecast, NULL);
	ok(forecast.loses_nothing, "remote commits are not lost");
	site_forecast_run(&w.input, "w", &forecast, NULL);
	is_int(forecast.outcome, SITE_COMMITS_PAUSE,
	    "... but wait for a while");

	sites_start("ewnn");
	set_tag(4, TAG_NO_SYNC, 1);
	settle();
	w.state.members[3].leaving = true;
	site_forecast_run(&w.input, "e", &forecast, NULL);
	is_int(forecast.member_id, 2, "a removal may end during a forecast");
}

int
main(void)
{
#ifdef MUTANTS
	mutant = getenv("MUTANT");
#endif
	test_candidate();
	test_lease();
	test_remote();
	test_upstream();
	test_voters();
	test_reclone();
	test_forecast();
	return done_testing();
}
