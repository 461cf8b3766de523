/*
 * machine_copy.h - a copy of a node's machine, which boots at another address.
 *
 * The copy runs the real agent with the original's name, key and files.  It is not
 * among the first sim.node_count nodes, so clients, faults and the operator pass it
 * over.  A run fails if a member that can tell the two apart links with the copy.
 */
#ifndef FAILOVERD_MACHINE_COPY_H
#define FAILOVERD_MACHINE_COPY_H

#include "sim.h"

/*
 * Copies the disks of a node in any condition, and boots the copy in place of any
 * earlier one.  Returns NULL if the node has no member ID or there is no free host.
 */
struct node *machine_copy_boot(struct node *original);
/* Switches the copy off, if there is one. */
void machine_copy_switch_off(void);

/* Returns the copy, which may be switched off, or NULL. */
struct node *machine_copy(void);
/*
 * Returns true if the caller is a copy that the node cannot tell from the original,
 * because it has never met the original or has no state.  failover(7) names this
 * limit, so such calls are lost.
 */
bool machine_copy_is_hidden(const struct node *node, const struct node *caller,
    const struct peer_hello *hello);

#endif
