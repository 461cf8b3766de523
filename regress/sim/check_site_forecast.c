/*
 * check_site_forecast.c - compares the line "If it is lost" with what happens
 * when the site is lost.
 */
#include "site.h"

#include "scenario.h"

#define STEP_MS 20

struct loss {
	char site;
	const struct site_forecast *forecast;
	int64_t at;
	uint64_t epoch;
};

static void
mismatch(const struct loss *loss, const char *what)
{
	sim_fail("site forecast", "for site %c, %s (%s) was forecast, but %s",
	    loss->site, site_outcome_name(loss->forecast->outcome),
	    state_name(loss->forecast->member_id, sim.truth), what);
}

/* Returns a time within which the cluster has done all that it does by itself. */
static int64_t
patience_ms(void)
{
	const struct settings *s = &sim.truth->settings;

	return 6 * s->election_ms + 2 * s->lease_ms + s->sync_leave_ms +
	    s->sync_join_ms;
}

/* Returns true if a commit that is written from now on is acknowledged. */
static bool
commits_within(int64_t ms)
{
	const int64_t end = sim.now + ms * MS;
	const uint32_t first = sim.commit_count;

	while (!sim.failed && sim.now < end) {
		run_ms(STEP_MS);
		for (uint32_t i = first; i < sim.commit_count; i++)
			if (sim.commits[i].acked_at != 0)
				return true;
		/* A primary whose commits all waited has no room for new ones. */
		if (sim.last_ack > end - ms * MS + SECOND)
			return true;
	}
	return false;
}

/* A standby that streams through the lost site may stand in for a lost one. */
static bool
has_tagged_upstream(void)
{
	for (uint32_t i = 0; i < sim.truth->member_count; i++)
		if (sim.truth->members[i].upstream_id != 0)
			return true;
	return false;
}

static void
expect_same_primary(const struct loss *loss)
{
	const struct site_forecast *forecast = loss->forecast;
	const struct settings *s = &sim.truth->settings;
	const bool quick = commits_within(s->sync_leave_ms * 3 / 4);

	if (quick != (forecast->outcome == SITE_NOTHING_STOPS))
		mismatch(loss, quick ? "nothing stops" : "commits wait");
	else if (!quick &&
	    commits_within(patience_ms()) !=
		(forecast->outcome == SITE_COMMITS_PAUSE) &&
	    !has_tagged_upstream())
		mismatch(loss, "commits do the opposite later");
	else if (epoch_now() != loss->epoch)
		mismatch(loss, "there is a failover");
}

static bool
is_promoted_within(const struct loss *loss, int64_t ms)
{
	const int64_t end = sim.now + ms * MS;

	while (!sim.failed && sim.now < end &&
	    !(epoch_now() != loss->epoch && is_open()))
		run_ms(STEP_MS);
	return epoch_now() != loss->epoch && is_open();
}

/* While clients write, chance decides which standby has the last byte of WAL. */
static bool
is_as_forecast(const struct site_forecast *forecast)
{
	const struct member *named = state_member(sim.truth,
	    forecast->member_id);
	const struct member *promoted = member_of_node(primary());

	return promoted == named ||
	    (!promoted->no_failover &&
		(promoted->site_upstream_id == 0 || named->upstream_id != 0));
}

static void
expect_failover(const struct loss *loss)
{
	const struct site_forecast *forecast = loss->forecast;
	const struct settings *s = &sim.truth->settings;
	int64_t took_ms;

	if (!is_promoted_within(loss, patience_ms())) {
		mismatch(loss, "nobody is promoted");
		return;
	}
	took_ms = (sim.now - loss->at) / MS;
	if (!is_as_forecast(forecast))
		mismatch(loss, "another node is promoted");
	else if (took_ms < s->lease_ms)
		mismatch(loss, "the lease is not awaited");
	else if (primary()->id == forecast->member_id &&
	    commits_within(patience_ms()) == forecast->commits_wait &&
	    !has_tagged_upstream())
		mismatch(loss, "commits do the opposite afterwards");
}

static void
expect_standstill(const struct loss *loss)
{
	run_ms(sim.truth->settings.lease_ms);
	if (commits_within(patience_ms() / 2) || epoch_now() != loss->epoch)
		mismatch(loss, "the cluster goes on by itself");
}

static bool
is_forced_open(void)
{
	return sim.truth->forced.survivor_id != 0 &&
	    sim.truth->generation == sim.forced[sim.generation].number &&
	    is_open() && primary()->pg.run == PG_OPEN &&
	    node_generation(primary()) == sim.generation;
}

static void
expect_command(const struct loss *loss)
{
	expect_standstill(loss);
	if (loss->forecast->outcome == SITE_NEEDS_FORCE) {
		if (has_coordinator())
			mismatch(loss, "a majority is left");
		else if (site_force_patiently(site_survivor(loss->site)) !=
		    FORCE_ALLOWED)
			mismatch(loss, "force-quorum is refused");
		else
			until(is_forced_open, 4 * patience_ms(),
			    "a primary after force-quorum");
		return;
	}
	until(has_coordinator, patience_ms(), "a coordinator");
	order_lossy_failover();
	if (!is_promoted_within(loss, patience_ms()))
		mismatch(loss, "the accepted loss does not help");
}

void
check_site_forecast(char site, struct site_forecast *forecast)
{
	const char name[] = { site, '\0' };
	const struct loss loss = { site, forecast, sim.now, epoch_now() };
	/* Earlier commits may have been given up by an earlier command. */
	const int64_t since = sim.now - sim.truth->settings.lease_ms * MS;
	struct decide_input input;

	coordinator_input(&coordinator()->agent->coordinator, &input);
	site_forecast_run(&input, name, forecast, NULL);
	sim_say(coordinator(), "forecasts for site %c: %s (%s) %s", site,
	    site_outcome_name(forecast->outcome),
	    state_name(forecast->member_id, sim.truth), forecast->reason);
	sim.counts.site_forecasts++;
	site_power_off(site);
	/* What was on the way when the power went arrives first. */
	run_ms(sim.options.link_ns / MS + 5);
	if (forecast->outcome == SITE_UNKNOWN)
		mismatch(&loss, "the cluster was at rest");
	else if (forecast->outcome <= SITE_COMMITS_STOP)
		expect_same_primary(&loss);
	else if (forecast->outcome == SITE_FAILOVER)
		expect_failover(&loss);
	else if (forecast->outcome <= SITE_NEEDS_FORCE)
		expect_command(&loss);
	else
		expect_standstill(&loss);
	if (!sim.failed && forecast->loses_nothing &&
	    forecast->outcome <= SITE_NEEDS_FORCE &&
	    !check_site_has_commits(since, loss.at))
		mismatch(&loss, "a commit is lost");
}
