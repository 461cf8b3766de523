/*
 * execute_rejoin.h - makes a data directory fit to follow the primary.
 *
 * The directory is rewound, cloned, adopted, or replaced by a restored copy.
 */
#ifndef FAILOVERD_EXECUTE_REJOIN_H
#define FAILOVERD_EXECUTE_REJOIN_H

#include "core/step.h"
#include "execute_start.h"

struct former_servers;

/* ---- execute_rejoin.c ---- */
/* Fills in the rejoin plan and the facts that the marker files show. */
void rejoin_gather(struct execute *ex, struct step_facts *f);
/* Returns where the WAL must be truncated before it can follow the primary. */
struct wal_cut rejoin_wal_cut(const struct execute *ex);
/*
 * Fails the order with the message that a new clone is needed.  Depending on
 * the reclone setting, the coordinator or an operator then starts the clone.
 */
void rejoin_ask_for_clone(struct execute *ex, const char *why);
/* Prepares the comparison of a node in doubt; see doubt.h. */
void rejoin_check_wal(struct execute *ex, const char *why);
/* Returns true while a program is copying, verifying or rewinding the data. */
bool rejoin_has_child(const struct execute *ex);

/* ---- execute_plan.c ---- */
/* Returns up to where this node's pages certainly have the cluster's history. */
lsn_t plan_shared_end(const struct execute *ex);
/* step is the step that execute_turn() chose last. */
void plan_fill_report(const struct execute *ex, enum step step,
    struct report *report);

/* ---- rejoin_progress.c ---- */
/* The report must already have the server's state and replay position. */
void rejoin_fill_progress(const struct execute *ex, struct report *report);

/* ---- execute_clone.c ---- */
void clone_turn(struct execute *ex);
/* Makes a clone or an adoption permanent if keep is true, or else undoes it. */
void rejoin_conclude(struct execute *ex, bool keep);
/* Stops the child process, if any, and discards the state of the clone. */
void clone_forget(struct execute *ex);
/*
 * Abandons a clone or rewind because the order has changed or the agent is
 * exiting.  A rewind that is already fetching data continues as long as its
 * source stays the same.
 */
void clone_interrupt(struct execute *ex);

/* ---- execute_adopt.c ---- */
/* Lists the addresses of the other managed data nodes, the primary first. */
void adopt_fill_servers(const struct execute *ex,
    struct former_servers *servers);

/* ---- execute_restored.c ---- */
/* Replaces the data directory with the restored copy that the order names. */
void restored_take(struct execute *ex);

/* ---- execute_rewind.c ---- */
/* Rewinds a stopped standby to the fork point that rejoin_gather() found. */
void rewind_begin(struct execute *ex);
/* Completes or cleans up an earlier rewind whose marker file still exists. */
void rewind_judge(struct execute *ex);

/* ---- execute_late.c ---- */
/* Starts to look for late commits in this node's WAL; see late_commits.h. */
void late_search(struct execute *ex);

#endif
