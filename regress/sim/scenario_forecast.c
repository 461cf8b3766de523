/*
 * scenario_forecast.c - the forecast says what then happens, and how soon.
 */
#include "scenario.h"

#include <stdlib.h>

#include "core/forecast_run.h"

static void
lose_standby(void)
{
	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	node_crash_host(spare_standby());
	run_ms(3000);
}

/* With one of three voters off, only a crash still leads to a failover. */
static void
without_majority(uint32_t point)
{
	struct forecast forecast;

	lose_standby();
	(void)check_forecast_of(point == 0, &forecast);
	expect(point == 0 ? forecast.obstacle == OBSTACLE_NO_MAJORITY :
			    forecast.outcome == FORECAST_FAILOVER,
	    "no majority after a lost host, and a failover after a crash");
	end_well();
}

void
scenario_forecast_without_majority(void)
{
	sweep(2, without_majority);
}

static bool
primary_coordinates(void)
{
	return coordinator() == primary();
}

/* The forecast counts the detection, the lease and an election. */
static void
timeouts(uint32_t point)
{
	struct forecast forecast;
	int64_t took_ms;

	world(3, DURABILITY_PREFERRED,
	    point == 1 ? FAILOVER_WAIT_LEASE : FAILOVER_WAIT_SEAL);
	if (point == 2) {
		set("election", 1500);
		run_ms(3000);
		consensus_transfer(coordinator(), primary()->id);
		until(primary_coordinates, 2000, "the primary to coordinate");
		run_ms(100);
		expect(primary_coordinates(), "the primary still coordinates");
	}
	took_ms = check_forecast_of(true, &forecast);
	sim_say(NULL, "forecast %u ms, took %lld ms", forecast.waited_ms,
	    (long long)took_ms);
	expect(llabs(took_ms - forecast.waited_ms) <= forecast.waited_ms / 2,
	    "the promotion at about the time of the forecast");
	end_well();
}

void
scenario_forecast_timeouts(void)
{
	sweep(3, timeouts);
}

/*
 * With async durability, the first standby to answer the seal could be promoted
 * at once.  The forecast names the one with the higher priority, which is slower.
 */
void
scenario_forecast_slow_preferred(void)
{
	struct forecast forecast;
	struct node *preferred;

	world(3, DURABILITY_ASYNC, FAILOVER_WAIT_SEAL);
	preferred = spare_standby();
	tag(preferred, TAG_PRIORITY, 5);
	sim.clients_rest = true;
	run_ms(3000);
	node_freeze_agent(preferred, 60 * MS);
	(void)check_forecast_of(false, &forecast);
	expect(primary() == preferred, "the higher priority is promoted");
	sim.clients_rest = false;
	end_well();
}

/* The two standbys have no link, so neither can be elected without the primary. */
void
scenario_forecast_cut_link(void)
{
	struct forecast forecast;
	struct node *first, *second;

	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	first = coordinator();
	second = spare_standby();
	consensus_transfer(first, primary()->id);
	until(primary_coordinates, 2000, "the primary to coordinate");
	cut_link(first, second);
	run_ms(40000);
	(void)check_forecast_of(true, &forecast);
	expect(forecast.obstacle == OBSTACLE_NO_MAJORITY, "no majority");
	end_well();
}
