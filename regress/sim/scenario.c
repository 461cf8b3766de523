/*
 * scenario.c - scripted schedules: known hazards (see regress/README), and
 * those that random search finds too seldom.
 */
#include "scenario.h"

#include <stdio.h>
#include <string.h>

static const struct {
	const char *name;
	void (*run)(void);
} scenarios[] = {
#define X(name) { #name, scenario_##name },
	SCENARIO_LIST(X)
#undef X
};
#define SCENARIOS (sizeof(scenarios) / sizeof(scenarios[0]))

uint32_t
scenario_count(void)
{
	return SCENARIOS;
}

const char *
scenario_name(uint32_t number)
{
	return scenarios[number].name;
}

bool
scenario_run(uint32_t number, bool verbose, char *failure, size_t size)
{
	const char *name = scenarios[number].name;
	/* Its own: the others do not change with a new one. */
	struct sim_options options = { .seed = sim_hash(name, strlen(name)),
	    .quiet = true, .quick = true, .verbose = verbose };

	sim_reset(&options);
	scenarios[number].run();
	snprintf(failure, size, "%s", sim.failure);
	return !sim.failed;
}

bool
scenarios_fail(const char *only, char *by, size_t size)
{
	char failure[1024];
	uint32_t i;

	for (i = 0; i < SCENARIOS; i++) {
		if ((only != NULL && strcmp(only, scenarios[i].name) != 0) ||
		    scenario_run(i, false, failure, sizeof(failure)))
			continue;
		snprintf(by, size, "scenario %s: %.300s", scenarios[i].name,
		    failure);
		return true;
	}
	return false;
}
