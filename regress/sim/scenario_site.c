/*
 * scenario_site.c - which node is preferred, which members vote, and which
 * standbys commits wait for in a cluster with sites.
 */
#include "scenario_site.h"

#include <string.h>

/* ---- the world ---- */

void
site_settle(void)
{
	expect(check_forecast_settle(), "a cluster at rest");
}

/* Chance decides which standby of site w streams first; the scripts need one. */
static void
choose_first_upstream(void)
{
	const struct node *first =
	    sim.nodes[strcspn(sim.options.layout, "w") % sim.node_count];
	const uint32_t chosen = member_of_node(first)->site_upstream_id;

	if (chosen == 0)
		return;
	tag(node_of(chosen), TAG_NO_SYNC, 1);
	site_settle();
	tag(node_of(chosen), TAG_NO_SYNC, 0);
	site_settle();
}

void
site_world(const char *layout, int durability, bool remote)
{
	site_lay_out(layout);
	sim.options.remote = remote;
	sim.options.link_ns = 20 * MS;
	world_with(sim.options.nodes, sim.options.witnesses, durability,
	    FAILOVER_WAIT_SEAL);
	for (uint32_t i = 0; i < sim.node_count; i++)
		sim.nodes[i]->wall_us = 0;
	site_settle();
	choose_first_upstream();
	expect(primary() == N(1) && epoch_now() == 1, "n1 to stay the primary");
}

uint32_t
site_votes(char site)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < sim.truth->member_count; i++)
		count += sim.truth->members[i].voter &&
		    sim.truth->members[i].site[0] == site;
	return count;
}

bool
is_listed(const struct node *node)
{
	for (uint8_t i = 0; i < sim.truth->sync.count; i++)
		if (sim.truth->sync.names[i].member_id == node->id)
			return true;
	return false;
}

uint32_t
acknowledged_by(const struct node *node, int64_t since)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < sim.commit_count; i++)
		count += sim.commits[i].node == node->index &&
		    sim.commits[i].acked_at > since;
	return count;
}

void
until_serves(struct node *node, int64_t ms)
{
	const int64_t since = sim.now, end = sim.now + ms * MS;

	while (!sim.failed && sim.now < end &&
	    !(primary() == node && is_open() &&
		acknowledged_by(node, since) > 0))
		run_ms(10);
	expect(primary() == node && acknowledged_by(node, since) > 0,
	    "that node to be the primary, and to acknowledge commits");
}

/* ---- a failover stays in the site ---- */

/* The remote standby has more WAL, or answers the seal first. */
static void
stays_in_site(uint32_t point)
{
	site_world("eewwt", DURABILITY_PREFERRED, true);
	coordinate_from(N(3));
	if (point == 0) {
		cut_link(N(1), N(2));
		run_ms(300);
		node_crash_host(N(1));
	} else {
		N(2)->disk_slow = 190 * MS;
		kill_postgres(N(1));
	}
	until_serves(N(2), 5000);
	expect(is_listed(N(3)) && !is_listed(N(1)), "a remote list");
	end_well();
}

void
scenario_site_kept(void)
{
	sweep(2, stays_in_site);
}

/* The first list of a new primary is remote as well. */
void
scenario_site_first_list(void)
{
	site_world("eeew", DURABILITY_REQUIRED, true);
	kill_postgres(N(1));
	until(is_promoting, 5000, "a promotion");
	expect(sim.truth->sync.count == 1 && is_listed(N(4)),
	    "only the remote standby in the list");
	end_well();
}

/* A named node goes first, and the primary never moves back by itself. */
void
scenario_site_switchover(void)
{
	static struct view view;
	struct decide_input input;

	site_world("eeww", DURABILITY_PREFERRED, true);
	coordinator_input(&coordinator()->agent->coordinator, &input);
	view = *input.view;
	input.view = &view;
	for (size_t i = 0; i < MEMBERS_MAX; i++)
		if (view.hearings[i].report.member_id == N(2)->id)
			view.hearings[i].report.receive_lsn.value = 1;
	expect(decide_successor(&input) == N(2)->id,
	    "a successor in the site, although it has the least WAL");
	order_switchover(N(4)->id);
	until_serves(N(4), 8000);
	site_settle();
	expect(primary() == N(4) && site_votes('w') == 2 &&
		site_votes('e') == 1,
	    "the majority follows the primary");
	site_cut('e', true);
	run_ms(3000);
	until_serves(N(4), 3000);
	end_well();
}

/* ---- leaving the site waits for the lease ---- */

/* The lease lasts 5 s, and the coordinator is in the other site. */
static void
world_with_long_lease(void)
{
	site_world("eewwt", DURABILITY_PREFERRED, true);
	set("lease", 5000);
	coordinate_from(N(3));
	run_ms(500);
}

static void
short_cut(uint32_t point)
{
	world_with_long_lease();
	site_cut('e', true);
	run_ms(700 + 300 * (int64_t)point);
	site_cut('e', false);
	run_ms(3000);
	expect(sim.truth->seal == 0, "no failover");
	end_well();
}

void
scenario_site_short_cut(void)
{
	sweep(5, short_cut);
}

/* The link is back when more than half of the lease has passed. */
void
scenario_site_longer_cut(void)
{
	world_with_long_lease();
	site_cut('e', true);
	run_ms(3000);
	expect(N(1)->pg.run == PG_OPEN, "the primary to run on");
	site_cut('e', false);
	run_ms(3000);
	expect(sim.truth->seal == 0, "no failover");
	end_well();
}

/* After a short cut, the local standby is heard a second before the primary. */
void
scenario_site_standby_heard_first(void)
{
	world_with_long_lease();
	site_cut('e', true);
	run_ms(1000);
	site_cut('e', false);
	for (uint32_t far = 3; far <= 5; far++)
		cut_link(N(1), N(far));
	run_ms(1500);
	net_heal();
	run_ms(3000);
	expect(sim.truth->seal == 0, "no failover");
	end_well();
}

/* The local standby answers the last round, and is then cut off as well. */
void
scenario_site_left_after_lease(void)
{
	sim.never_holds = true;
	world_with_long_lease();
	isolate(N(1), true);
	until(is_sealing, 3000, "a seal");
	isolate(N(2), true);
	until(is_promoting, 8000, "a promotion");
	expect(primary() == N(3) && N(1)->pg.run != PG_OPEN,
	    "the old primary to have stopped by then");
	end_well();
}

/* Near sites do not wait, and the old primary still acknowledges nothing. */
void
scenario_site_near(void)
{
	struct command command = { 0 };

	site_world("ewn", DURABILITY_PREFERRED, false);
	set("lease", 5000);
	command_set_setting(&command, setting_named(SETTING_SITE_DISTANCE),
	    &sim.truth->settings, &(struct settings){ .sites_are_near = true });
	propose(&command);
	run_ms(500);
	isolate(N(1), true);
	until(is_promoting, 2000, "a promotion");
	expect(N(1)->pg.run == PG_OPEN, "the old primary to be running still");
	until_serves(primary(), 1000);
	end_well();
}

/* ---- every line of "If it is lost" ---- */

static const struct {
	const char *layout;
	int durability;
	bool remote;
	char site;
	enum site_outcome outcome;
	bool loses_nothing;
} losses[] = {
	{ "eewwt", DURABILITY_PREFERRED, true, 'e', SITE_FAILOVER, true },
	{ "eewwt", DURABILITY_PREFERRED, true, 'w', SITE_COMMITS_PAUSE, true },
	{ "eewwt", DURABILITY_PREFERRED, true, 't', SITE_NOTHING_STOPS, true },
	{ "eewwt", DURABILITY_REQUIRED, true, 'w', SITE_COMMITS_STOP, true },
	{ "eewwt", DURABILITY_PREFERRED, false, 'e', SITE_NEEDS_ACCEPTED_LOSS,
	    false },
	{ "eewwt", DURABILITY_PREFERRED, false, 'w', SITE_NOTHING_STOPS, true },
	{ "eewt", DURABILITY_ASYNC, false, 'e', SITE_FAILOVER, false },
	{ "ewn", DURABILITY_PREFERRED, false, 'e', SITE_FAILOVER, true },
	{ "eeww", DURABILITY_REQUIRED, true, 'e', SITE_NEEDS_FORCE, true },
	{ "eew", DURABILITY_REQUIRED, true, 'e', SITE_NEEDS_FORCE, true },
	{ "eeww", DURABILITY_PREFERRED, false, 'e', SITE_NEEDS_FORCE, false },
	{ "eww", DURABILITY_PREFERRED, true, 'w', SITE_NEEDS_FORCE, true },
	{ "eet", DURABILITY_PREFERRED, false, 'e', SITE_NO_DATA_LEFT, false },
};

static void
lose(uint32_t point)
{
	struct site_forecast forecast;

	site_world(losses[point].layout, losses[point].durability,
	    losses[point].remote);
	check_site_forecast(losses[point].site, &forecast);
	expect(forecast.outcome == losses[point].outcome &&
		forecast.loses_nothing == losses[point].loses_nothing,
	    "the outcome that the manual names");
	if (forecast.outcome == SITE_NEEDS_FORCE)
		until_serves(node_of(forecast.member_id), 5000);
	end_well();
}

void
scenario_site_lost(void)
{
	sweep(sizeof(losses) / sizeof(losses[0]), lose);
}

/* After a fallback the remote standbys may lack commits, and stay standbys. */
void
scenario_site_fallback(void)
{
	site_world("eewwt", DURABILITY_PREFERRED, true);
	site_power_off('w');
	run_ms(3000);
	expect(is_listed(N(2)), "the local standby in the list");
	site_power_off('e');
	site_power_on('w');
	run_ms(10000);
	expect(epoch_now() == 1, "no automatic failover");
	end_well();
}

void
scenario_site_required_waits(void)
{
	int64_t since;

	site_world("eeww", DURABILITY_REQUIRED, true);
	site_cut('w', true);
	since = sim.now + 100 * MS;
	run_ms(8000);
	expect(acknowledged_by(N(1), since) == 0, "commits to wait");
	end_well();
}

/* ---- WAL crosses the link once ---- */

static uint32_t
streams_from_primary(char site)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < sim.node_count; i++)
		count += sim.nodes[i]->site[0] == site &&
		    sim.nodes[i]->host_up &&
		    sim.nodes[i]->pg.receiver == RECEIVER_STREAMING &&
		    sim.nodes[i]->pg.receiver_from == primary()->id;
	return count;
}

void
scenario_site_upstream(void)
{
	site_world("eewww", DURABILITY_REQUIRED, true);
	expect(streams_from_primary('w') == 1 && is_listed(N(3)),
	    "one stream over the link");
	node_crash_host(N(3));
	site_settle();
	expect(streams_from_primary('w') == 1 && is_listed(N(4)),
	    "another standby takes its place");
	node_boot_host(N(3));
	site_settle();
	expect(N(3)->pg.receiver_from == N(4)->id, "the choice to stay");
	tag(N(4), TAG_UPSTREAM, N(5)->id);
	site_settle();
	expect(N(4)->pg.receiver_from == N(5)->id &&
		streams_from_primary('w') == 1,
	    "the operator's tag wins");
	end_well();
}

static bool
has_no_job(void)
{
	return state_running_job(sim.truth, 0) == NULL;
}

static void
restart_all(uint32_t point)
{
	struct command command = { .type = CMD_JOB_START,
		.u.job = { .kind = JOB_RESTART,
		    .step = JOB_STEP_NEXT,
		    .primary = RESTART_HAND_OVER } };

	site_world(point == 2 ? "eew" : "eeww",
	    point == 0 ? DURABILITY_REQUIRED : DURABILITY_PREFERRED, true);
	command.u.job.alone = decide_is_alone(sim.truth);
	for (uint32_t i = 0; i < sim.node_count; i++)
		command.u.job.left[command.u.job.left_count++] =
		    sim.nodes[i]->id;
	propose(&command);
	run_ms(500);
	until(has_no_job, 60000, "the end of the restart");
	expect(sim.truth->jobs[0].status == JOB_DONE && primary() == N(2),
	    "a restart of every node, within the site");
	end_well();
}

void
scenario_site_restart(void)
{
	sweep(3, restart_all);
}

/* ---- votes ---- */

static const struct {
	const char *layout;
	uint32_t east, west, third;
} votes[] = { { "eewt", 1, 1, 1 }, { "eeewwt", 2, 2, 1 }, { "eewwt", 2, 2, 1 },
	{ "eeww", 2, 1, 0 }, { "eewww", 2, 1, 0 }, { "eeeww", 3, 2, 0 },
	{ "eww", 1, 2, 0 }, { "ew", 1, 0, 0 } };

static void
place_votes(uint32_t point)
{
	site_world(votes[point].layout, DURABILITY_PREFERRED, false);
	site_settle();
	expect(site_votes('e') == votes[point].east &&
		site_votes('w') == votes[point].west &&
		site_votes('t') == votes[point].third,
	    "the votes that the manual names");
}

void
scenario_site_votes(void)
{
	sweep(sizeof(votes) / sizeof(votes[0]), place_votes);
}

/* The link is cut at one moment after another of a move to the other site. */
static void
cut_during_move(uint32_t point)
{
	site_world("eeww", DURABILITY_REQUIRED, true);
	order_switchover(N(3)->id);
	run_ms(point < 14 ? 60 * (int64_t)point : 450 * (int64_t)(point - 12));
	site_cut('w', true);
	run_ms(6000);
	end_well();
}

void
scenario_site_cut_during_move(void)
{
	sweep(24, cut_during_move);
}
