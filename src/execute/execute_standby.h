/*
 * execute_standby.h - a standby's part in a failover: seal and promotion.
 */
#ifndef FAILOVERD_EXECUTE_STANDBY_H
#define FAILOVERD_EXECUTE_STANDBY_H

#include "execute_internal.h"

/* ---- execute_seal.c ---- */
/* Takes the next step to seal a running standby. */
void seal_turn(struct execute *ex);
/*
 * Kills PostgreSQL if the seal has missed its deadline.  This is called instead
 * of seal_turn() while another step is running.
 */
void seal_deadline(struct execute *ex);
/* Seals a cleanly stopped server at the position in its pg_control. */
void seal_stopped(struct execute *ex);

/* ---- execute_promote.c ---- */
void promote_turn(struct execute *ex);
/*
 * Runs the before-promote hooks ahead of a switchover to this node.  Returns
 * false while they are running, or if they refused and the order has failed.
 */
bool promote_is_agreed(struct execute *ex);

/* ---- execute_replay.c ---- */
/* Must be called in every main loop iteration, whatever the order is. */
void replay_turn(struct execute *ex);
/* Returns true while a switchover to this node should wait for its replay. */
bool replay_is_behind(struct execute *ex, const struct report *report);

/* ---- execute_locked.c ---- */
/* Must be called in every main loop iteration, whatever the order is. */
void locked_turn(struct execute *ex);

/* ---- execute_pause.c ---- */
/* Finds out why replay is paused.  Returns true if a step started. */
bool pause_turn(struct execute *ex, const struct report *report);
/*
 * Returns true if the standby can neither replay WAL nor be promoted until it
 * is restarted.
 */
bool pause_needs_restart(const struct execute *ex);
/* Returns the reason why the standby needs a restart, or "" if it does not. */
const char *pause_why(const struct execute *ex);

#endif
