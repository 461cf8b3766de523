/*
 * machines.h - machines without state come with the join secret.
 *
 * The proof and the certificate are left out.  The real rule judges each machine
 * on the coordinator, and the real agents do the rest.
 */
#ifndef FAILOVERD_SIM_MACHINES_H
#define FAILOVERD_SIM_MACHINES_H

#include "sim.h"

/* Runs "failoverctl invite NAME --force" for the node's name. */
void machines_force(const struct node *node);
/*
 * A machine asks under the node's name, from that site or 0.  Returns true once
 * it has been admitted.
 */
bool machines_ask(const struct node *node, char site, bool with_data,
    int64_t limit_ms);
/* The admitted machine takes the node's place, with these data or NULL. */
void machines_boot(struct node *node, char site, const struct pg_disk *data);
/* Switches the machine off for good, and leaves its member. */
void machines_terminate(struct node *node);
/* Returns true if no terminated machine has a vote. */
bool machines_votes_have_moved(void);

/*
 * Takes a random run from its founding to its calm.  Between the usual faults,
 * machines are replaced by empty ones or old snapshots, in any site, and others
 * come under new names.
 */
void machines_come_and_go(void);

#endif
