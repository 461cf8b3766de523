/*
 * snapshot.h - disks and machines that are reverted to an earlier moment.
 */
#ifndef FAILOVERD_SNAPSHOT_H
#define FAILOVERD_SNAPSHOT_H

#include "sim.h"

/*
 * Takes a snapshot.  That of a running node looks like a disk after a power
 * cut.
 */
void snapshot_take(struct node *node);
/* These revert a host that is off, without or with its state directory. */
void snapshot_revert_data(struct node *node);
void snapshot_revert_machine(struct node *node);

/*
 * Injects a fault for random runs: takes a snapshot, and reverts to it later.
 */
void snapshot_strike(struct node *node);
/* Returns true while a reverted node has not recovered all the WAL it lost. */
bool snapshot_is_felt(void);
/* Discards all snapshots before each run. */
void snapshot_reset(void);

#endif
