/*
 * address.h - this node's addresses, as the others have them.
 */
#ifndef FAILOVERD_ADDRESS_H
#define FAILOVERD_ADDRESS_H

#include "consensus/local.h"
#include "consensus/node_asker.h"

struct own_address {
	struct local *local;
	const struct node_asker *asker;
	monotime_t said;
};

/* Every beat: has the others know when failoverd.conf says another address. */
void	address_turn(struct own_address *own);

/* The member of that name, if these may be its addresses; NULL with errmsg. */
const struct member *address_judge(const struct state *state, const char *node,
	    const char *address, const char *pg_address, char *errmsg);
/* By the coordinator; done may be NULL. */
void	address_propose(struct local *local, const struct member *member,
	    const char *address, const char *pg_address, raftio_done_fn *done,
	    void *arg);

#endif
