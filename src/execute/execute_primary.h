/*
 * execute_primary.h - the work of a running primary.
 *
 * The primary creates the roles, maintains synchronous_standby_names, and
 * checks its successor before a switchover.
 */
#ifndef FAILOVERD_EXECUTE_PRIMARY_H
#define FAILOVERD_EXECUTE_PRIMARY_H

#include "core/duty.h"
#include "execute_internal.h"

/* ---- execute_primary.c ---- */
/* Discards the state that applied only to the previous postmaster. */
void primary_forget(struct execute *ex);
/*
 * Records in the facts whether the database roles have to be created or
 * changed, and whether that can be done now.
 */
void primary_gather_roles(const struct execute *ex, struct duty_facts *f);
void primary_make_roles(struct execute *ex);
/* Has the roles and their privileges set up again at the next turn. */
void primary_renew_roles(struct execute *ex);
/* Completes the order once the logical slots have been synchronized. */
void primary_await_copies(struct execute *ex);

/* ---- execute_sync.c ---- */
/*
 * Takes the next step to put the ordered synchronous_standby_names into effect.
 * The current value must be known.
 */
void sync_turn(struct execute *ex);
/* Reads the current synchronous_standby_names after the agent has started. */
void sync_learn(struct execute *ex);
/* Checks the synchronous_standby_names that the last probe has read. */
void sync_look(struct execute *ex);
/* Returns true if text, which a session shows, is the value that was written. */
bool sync_take_shown(struct execute *ex, const char *text);

/* ---- execute_successor.c ---- */
/*
 * Before a switchover stops this primary, checks that the next primary is
 * flushing newly written WAL.  Returns false while the check is running, or if
 * it timed out and the order has failed.  If patient is true, the timeout
 * starts again whenever the next primary makes progress.
 */
bool successor_answers(struct execute *ex, bool patient);

#endif
