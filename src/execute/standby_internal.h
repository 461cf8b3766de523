/*
 * standby_internal.h - the private state and functions of this folder.
 */
#ifndef FAILOVERD_STANDBY_INTERNAL_H
#define FAILOVERD_STANDBY_INTERNAL_H

#include "execute_standby.h"

/* The reason why replay is paused on this standby. */
struct pause_run {
	monotime_t looked;	    /* time of the last check */
	int32_t postmaster;	    /* PID of the checked postmaster */
	char why[TEXT_MAX_LEN + 1]; /* why a restart is needed, or "" */
};

struct standby_part {
	struct pause_run pause;
	/* When sessions that block replay were last terminated. */
	monotime_t blockers_ended;
};

/* ---- execute_seal.c ---- */
/*
 * Terminates the sessions that may be blocking replay, once the wait that
 * started at "since" has lasted too long.  Call it repeatedly during the wait.
 */
void seal_end_blockers(struct execute *ex, monotime_t since);

#endif
