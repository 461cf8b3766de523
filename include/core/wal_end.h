/*
 * wal_end.h - where the WAL of a node ends, and on which timeline.
 *
 * Pure: from what was read of a server or of its pg_control.
 */
#ifndef FAILOVERD_WAL_END_H
#define FAILOVERD_WAL_END_H

#include <stdbool.h>
#include <stdint.h>

#include "core/lsn.h"

/* Everything that names the timeline of a standby's WAL; 0 = not known. */
struct walend_timelines {
	uint32_t received;	/* by a walreceiver, also one that has ended */
	uint32_t checkpoint;	/* pg_control: of the last checkpoint */
	uint32_t min_recovery;	/* pg_control: replayed at least */
	uint32_t files;		/* names of the WAL files */
};

/* The greatest: each of the others may lag behind or be forgotten. */
uint32_t walend_timeline(const struct walend_timelines *timelines);

/*
 * PostgreSQL recovers along the newest timeline that it has a history of.
 * Does that lead away from the WAL here?  reserved: nobody ever opened that
 * timeline; left: where its history leaves the timeline of the WAL here, 0 =
 * it is not in it; needed: up to there the WAL must be replayed.
 */
bool	walend_is_dead_end(bool reserved, lsn_t left, lsn_t needed);

/*
 * The file in which a timeline begins repeats the WAL of the one before it, up
 * to fork.  PostgreSQL reads it and none of the timeline before, and does not
 * start where less has been received.  received: how much is written in it;
 * before: how much in the same file of the timeline before.  All in bytes from
 * the beginning of these files.
 */
enum walend_first {
	WALEND_KEEP,	/* it holds WAL of its own timeline */
	WALEND_DROP,	/* the other one holds all that it holds */
	WALEND_REPLACE,	/* it takes the place of the other one */
};

enum walend_first walend_first_file(uint64_t received, uint64_t before,
	    uint64_t fork);

struct walend_facts {
	bool running;

	/* stopped: pg_control */
	bool control_known;
	bool shut_down;			/* cleanly */
	uint32_t checkpoint_timeline, min_recovery_timeline;
	lsn_t shutdown_end;		/* of a primary; 0 otherwise */
	lsn_t min_recovery;

	/* running, as a standby */
	bool answered;			/* by the last look */
	bool has_parked;		/* since it was started */
	uint32_t timeline;
	lsn_t receive, replay;
};

/* False, and nothing written, while the end cannot be known. */
bool	walend_find(const struct walend_facts *facts, uint32_t *timeline,
	    lsn_t *end);

#endif
