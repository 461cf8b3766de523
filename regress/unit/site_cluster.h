/*
 * site_cluster.h - the cluster of cluster.h, with sites.
 */
#ifndef FAILOVERD_SITE_CLUSTER_H
#define FAILOVERD_SITE_CLUSTER_H

#include "cluster.h"
#include "core/sites.h"

#define LAST_HEARD_US INT64_C(1700000000000000)

static inline bool
set_site(uint32_t id, const char *site)
{
	struct command c = command_of(CMD_MEMBER_SITE);

	c.u.site.id = id;
	snprintf(c.u.site.name, sizeof(c.u.site.name), "%s", site);
	return apply(&c);
}

/* Each letter of the layout is the site of one member, beginning with n1. */
static inline void
sites_start(const char *layout)
{
	cluster_start((uint32_t)strlen(layout));
	w.state.level = LEVEL_SITES;
	for (uint32_t i = 0; layout[i] != '\0'; i++)
		set_site(i + 1, (char[]){ layout[i], '\0' });
	pass_ms(60000);
	be_well_all();
}

/* Runs force-quorum on the survivor, and gives up the members 1 to last_lost. */
static inline bool
force(uint32_t survivor_id, uint32_t last_lost)
{
	struct command c = command_of(CMD_SITE_GENERATION);

	c.based_on = 0;
	c.u.generation.generation = w.state.generation + 1;
	c.u.generation.survivor_id = survivor_id;
	c.u.generation.last_heard_us = LAST_HEARD_US;
	for (uint32_t id = 1; id <= last_lost; id++)
		c.u.generation.lost[c.u.generation.lost_count++] = id;
	return apply(&c);
}

#endif
