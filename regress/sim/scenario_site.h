/*
 * scenario_site.h - what the scripts about sites have in common.
 */
#ifndef FAILOVERD_SCENARIO_SITE_H
#define FAILOVERD_SCENARIO_SITE_H

#include "core/sites.h"
#include "scenario.h"
#include "site.h"

/* The nodes are numbered from 1, in the order of the layout. */
#define N(number) (sim.nodes[(number)-1])

/*
 * Makes a world with the layout of site.h and 40 ms between the sites, whose
 * voters and upstreams have settled.  n1 is the primary.
 */
void site_world(const char *layout, int durability, bool remote);
/* Waits until the voters and the upstreams have settled. */
void site_settle(void);
uint32_t site_votes(char site);
bool is_listed(const struct node *node);
/* Is that node the primary, and are its commits acknowledged? */
void until_serves(struct node *node, int64_t ms);
/* Counts the commits that the node has acknowledged since that time. */
uint32_t acknowledged_by(const struct node *node, int64_t since);
/* Runs force-quorum there, which must be allowed. */
void force_on(struct node *node);
/* Ends all faults, and waits until no member is given up any more. */
void end_whole(void);
/* The same, with "failoverctl rejoin" for the nodes that keep their commits. */
void end_with_rejoin(void);

#endif
