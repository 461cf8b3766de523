/*
 * snapshot.h - disks and machines that are reverted to an earlier moment.
 */
#ifndef FAILOVERD_SNAPSHOT_H
#define FAILOVERD_SNAPSHOT_H

#include "sim.h"

/* A snapshot of a running node is what a power cut would have left. */
void	snapshot_take(struct node *node);
/* Both are for a host that is off.  The second includes the state directory. */
void	snapshot_revert_data(struct node *node);
void	snapshot_revert_machine(struct node *node);

/* A fault of the random runs: a snapshot now, and the return to it later. */
void	snapshot_strike(struct node *node);
/* True while a node has not got back all that was taken from it that way. */
bool	snapshot_is_felt(void);
/* Before every run. */
void	snapshot_reset(void);

#endif
