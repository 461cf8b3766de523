/*
 * site.h - sites in the simulator: their faults, force-quorum, and the checks of
 * what failover-sites(7) promises.
 *
 * A site is named by one letter.  A layout has that letter for each host, and the
 * hosts of site "t" are witnesses: "eewwt" is two data sites and a witness.
 */
#ifndef FAILOVERD_SIM_SITE_H
#define FAILOVERD_SIM_SITE_H

#include "core/force_plan.h"
#include "core/site_forecast.h"
#include "sim.h"

/* ---- site_faults.c ---- */
/* Sets the nodes, witnesses and layout of sim.options. */
void site_lay_out(const char *layout);
char site_of_primary(void);
void site_power_off(char site);
void site_power_on(char site);
/* Cuts or mends the links between the site and all others. */
void site_cut(char site, bool cut);
/* Cuts or mends the links between the hosts of the site. */
void site_cut_inside(char site, bool cut);
/* Strikes whole sites at random until the faults are over. */
void site_faults_start(void);

/* ---- site_operator.c ---- */
/* Runs force-quorum --dry-run.  *plan is valid until the next call. */
void site_force_plan(struct node *asked, struct force_plan *plan);
/*
 * Runs force-quorum on any node at any time, with or without sites.  Returns true
 * if a new generation has begun.  The command would try again after the verdicts
 * FORCE_TOO_EARLY and FORCE_ALLOWED.  A run has at most GENERATIONS_MAX.
 */
bool site_force(struct node *asked, struct force_plan *plan);
/* The same, waiting as long as the command would.  Returns the last verdict. */
enum force_verdict site_force_patiently(struct node *asked);
/* Returns a node outside the site whose agent runs as a member, or NULL. */
struct node *site_survivor(char site);
bool site_holds_late_commits(const struct node *node);
/* Runs "failoverctl rejoin" for every node that holds late commits. */
void site_discard_late_commits(void);

/* ---- check_site.c ---- */
void check_site_acknowledged(const struct node *node,
    const struct commit *commit);
/* A frame about waiting for another site arrives. */
void check_site_contact(const struct node *from, const struct node *to);
/* The data directory of the node is about to be rewound or replaced. */
void check_site_discards(const struct node *node);
/* force-quorum has just been run on the node. */
void check_site_forced(const struct node *node);
/* Does the primary have every commit acknowledged from `from` until `until`? */
bool check_site_has_commits(int64_t from, int64_t until);

/* ---- check_site_forecast.c ---- */
/*
 * Takes the forecast for a site, switches the site off, runs the command that the
 * forecast names, and compares.
 */
void check_site_forecast(char site, struct site_forecast *forecast);

/* ---- site_run.c ---- */
/* One seed with sites, in a world that has just been reset. */
void site_run(void);

#endif
