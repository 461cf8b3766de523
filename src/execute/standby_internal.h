/*
 * standby_internal.h - the private state and functions of this folder.
 */
#ifndef FAILOVERD_STANDBY_INTERNAL_H
#define FAILOVERD_STANDBY_INTERNAL_H

#include "core/replay_need.h"
#include "execute_standby.h"

/* The reason why replay is paused on this standby. */
struct pause_run {
	monotime_t looked;	    /* time of the last check */
	int32_t postmaster;	    /* PID of the checked postmaster */
	char why[TEXT_MAX_LEN + 1]; /* why a restart is needed, or "" */
};

/* One period in which writes depend on the replay of this standby. */
struct replay_run {
	enum replay_need need;
	monotime_t changed; /* when the need last changed */
	monotime_t due;	    /* the next search for what blocks replay */
	lsn_t replayed;
	monotime_t moved;
	monotime_t stuck_since; /* when replay was last seen to get on */
	bool has_terminated, has_restarted;
	lsn_t goal; /* what had been received at goal_set */
	monotime_t goal_set;
	bool keeps_up; /* The previous goal was reached quickly. */
};

struct standby_part {
	struct pause_run pause;
	struct replay_run replay;
	bool is_unblocking;   /* A statement of execute_replay.c is running. */
	monotime_t files_due; /* See execute_locked.c. */
};

/* ---- execute_locked.c ---- */
/* Returns true if this failover must do without SQL on this standby. */
bool locked_needs_files(const struct execute *ex);
/* Returns true, and remembers it, if a statement has waited for a lock in vain. */
bool locked_note_error(struct execute *ex, const char *error);
/* Starts a step that reads the position.  It calls then only after a success. */
void locked_read_files(struct execute *ex, replay_end_fn *then);

#endif
