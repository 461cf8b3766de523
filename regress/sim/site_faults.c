/*
 * site_faults.c - faults that hit a whole site, or the link to it.
 */
#include "site.h"

#include <stdio.h>
#include <string.h>

#include "scenario.h"

void
site_lay_out(const char *layout)
{
	snprintf(sim.options.layout, sizeof(sim.options.layout), "%s", layout);
	sim.options.nodes = (uint32_t)strlen(layout);
	sim.options.witnesses = sim.options.nodes -
	    (uint32_t)strcspn(layout, "t");
}

char
site_of_primary(void)
{
	return primary()->site[0];
}

void
site_power_off(char site)
{
	sim_say(NULL, "site %c loses power", site);
	for (uint32_t i = 0; i < sim.node_count; i++)
		if (sim.nodes[i]->site[0] == site)
			node_crash_host(sim.nodes[i]);
}

void
site_power_on(char site)
{
	for (uint32_t i = 0; i < sim.node_count; i++)
		if (sim.nodes[i]->site[0] == site)
			node_boot_host(sim.nodes[i]);
}

/* Sets the links of which so many ends are in the site. */
static void
set_links(char site, int ends, bool cut)
{
	sim.healed_at = sim.now;
	for (uint32_t i = 0; i < sim.node_count; i++)
		for (uint32_t j = 0; j < sim.node_count; j++)
			if (i != j &&
			    (sim.nodes[i]->site[0] == site) +
				    (sim.nodes[j]->site[0] == site) ==
				ends)
				sim.cut[i][j] = cut;
}

void
site_cut(char site, bool cut)
{
	sim_say(NULL, "the link of site %c is %s", site, cut ? "cut" : "back");
	set_links(site, 1, cut);
}

void
site_cut_inside(char site, bool cut)
{
	sim_say(NULL, "the switch of site %c is %s", site, cut ? "off" : "on");
	set_links(site, 2, cut);
}

/* ---- at random ---- */

static void
plan_for(char site, int64_t in, void (*run)(struct sim_event *))
{
	sim_plan(in, run, NULL, LAYER_WORLD)->a = (uint64_t)site;
}

static void
power_returns(struct sim_event *event)
{
	if (!sim.calm)
		site_power_on((char)event->a);
}

static void
link_returns(struct sim_event *event)
{
	if (!sim.calm)
		site_cut((char)event->a, false);
}

static void
switch_returns(struct sim_event *event)
{
	if (!sim.calm)
		site_cut_inside((char)event->a, false);
}

/* Only runs without lost disks try this, whose checks assume one generation. */
static void
operator_forces(struct sim_event *event)
{
	struct node *asked = site_survivor((char)event->a);
	struct force_plan plan;

	if (sim.calm || !sim.options.plain || sim.generation > 1 ||
	    asked == NULL)
		return;
	if (!site_force(asked, &plan) && plan.verdict == FORCE_TOO_EARLY)
		plan_for((char)event->a, SECOND / 4, operator_forces);
}

static void
lose_site(char site)
{
	const int64_t lease = sim.truth->settings.lease_ms * MS;

	if (sim_chance(600)) {
		site_power_off(site);
		plan_for(site, sim_between(lease / 4, 5 * lease),
		    power_returns);
	} else if (sim_chance(400)) {
		site_cut_inside(site, true);
		plan_for(site, sim_between(lease / 4, 5 * lease),
		    switch_returns);
	}
	site_cut(site, true);
	plan_for(site, sim_between(lease / 8, 8 * lease), link_returns);
	plan_for(site, sim_between(0, 3 * lease), operator_forces);
}

static void
change_sync_site(void)
{
	if (has_coordinator())
		set_line(SETTING_SYNC_SITE, sim_chance(600) ? "remote" : "any");
}

static void
strike(struct sim_event *event)
{
	const struct node *some = sim.nodes[sim_random() % sim.node_count];
	char site = some->site[0];

	(void)event;
	if (sim.calm)
		return;
	if (sim_chance(400))
		site = site_of_primary();
	if (sim_chance(150))
		change_sync_site();
	else if (sim_chance(250)) {
		site_cut(site, true);
		plan_for(site, sim_between(50 * MS, 2 * SECOND), link_returns);
	} else
		lose_site(site);
	sim_plan(sim_between(SECOND, 15 * SECOND), strike, NULL, LAYER_WORLD);
}

void
site_faults_start(void)
{
	sim_plan(sim_between(2 * SECOND, 8 * SECOND), strike, NULL,
	    LAYER_WORLD);
}
