/*
 * state_replace.h - replaces the cluster's database by another, for a restore,
 * an upgrade or a rollback.
 */
#ifndef FAILOVERD_STATE_REPLACE_H
#define FAILOVERD_STATE_REPLACE_H

#include "state_internal.h"

struct replacement {
	uint8_t cause; /* enum cause */
	uint32_t stop_ms;
	bool lossy;
	uint64_t lost_bytes;
	/* The epoch that is added names this member as its primary. */
	uint32_t holder_id;
	/* These members have the same WAL.  All others need a copy. */
	const uint32_t *also_held;
	uint32_t also_held_count;
	uint32_t timeline;
	uint64_t parent; /* the epoch that the WAL continues; 0 = none */
	lsn_t begin;	 /* where the timeline begins; 0 = not known */
	lsn_t archive_from;
	uint8_t backup_job; /* the enum backup_job that has to follow */
};

/* Adds an epoch for the other database, seals it, and returns its number. */
uint64_t state_replace_database(struct state *state,
    const struct command *command, uint64_t index,
    const struct replacement *replacement);

/* ---- state_upgrade.c ---- */
/* Makes the previous version the cluster's version again. */
void state_return_to_previous(struct state *state, int64_t time_us);

#endif
