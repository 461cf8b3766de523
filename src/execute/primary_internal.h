/*
 * primary_internal.h - the private state of this folder.
 */
#ifndef FAILOVERD_PRIMARY_INTERNAL_H
#define FAILOVERD_PRIMARY_INTERNAL_H

#include "execute_primary.h"

/* The check that the next primary is flushing WAL; see execute_successor.c. */
struct successor_run {
	uint64_t index; /* index of the order that is being checked */
	monotime_t begun;
	lsn_t mark;	  /* LSN before the test commit; 0 until then */
	lsn_t flushed;	  /* flush LSN of the next primary */
	monotime_t moved; /* when that flush LSN last advanced */
};

/* Whether the running server has failoverd's roles. */
struct roles_run {
	bool is_ordered; /* They are made even after a promotion. */
	bool made;
	uint64_t password;   /* hash of the replication role's password */
	monotime_t retry_at; /* earliest retry after a failure */
};

struct primary_part {
	struct successor_run successor;
	struct roles_run roles;
	uint64_t new_password; /* hash of the password that is being set */
	bool waiter_pending;   /* the agent's test commit has not returned */
	/*
	 * The value of probe_loaded_us() when synchronous_standby_names was
	 * confirmed.  The next probe resets it to 0.
	 */
	int64_t unseen_us;
	bool needs_second_reload; /* see sync_take_shown() */
};

#endif
