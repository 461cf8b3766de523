/*
 * wal_memory.h - what an agent remembers about WAL, apart from the WAL itself.
 *
 * A data directory can be older than the cluster believes: its disk or its whole
 * machine was reverted to a snapshot, or a backup was put in its place.  Its
 * name and incarnation are the same as before, so only its WAL tells.  The
 * primary therefore announces how far commits are acknowledged.  Every agent,
 * a witness included, keeps that position in its state directory and passes it
 * on to each agent that connects.
 *
 * Every position here is the end of a WAL record that was flushed.  It is a
 * lower bound, so losing the memory, or part of it, never raises a false alarm.
 * Pure.
 */
#ifndef FAILOVERD_WAL_MEMORY_H
#define FAILOVERD_WAL_MEMORY_H

#include "core/rejoin.h"
#include "core/report.h"
#include "core/state.h"

/* A position up to which commits were acknowledged. */
struct acknowledged {
	struct position position;
	bool promised;		/* durability was not async at the time */
	uint32_t revision;	/* rises when the primary has to take an
				 * announcement of its epoch back */
};

struct wal_memory {
	uint8_t cluster_id[16];
	struct acknowledged cluster;	/* the latest that anybody announced */

	/* The rest is about one incarnation of this node's data directory. */
	uint32_t incarnation;
	struct acknowledged own;	/* the latest that its WAL contained */
	struct position needed;		/* after it went back: it counts again
					 * when it has reached this position */
	lsn_t conflict_end;		/* its WAL conflicts with the cluster's
					 * and ends here; 0 = no conflict */
};

/* The last complete record in a node's WAL. */
struct wal_tail {
	uint32_t timeline;	/* 0 = no WAL was found */
	lsn_t begin;		/* of that timeline; 0 = not known */
	lsn_t end;		/* of the record */
	uint32_t crc;		/* of the record */
};

#define WAL_CHAIN_MAX	16

/* The newest timelines in the history of the cluster's WAL, newest first. */
struct wal_chain {
	uint32_t count;
	struct { uint32_t timeline; lsn_t begin; } list[WAL_CHAIN_MAX];
};

/* What the primary finds when it looks for a standby's last record. */
enum wal_match {
	WAL_MATCH_UNKNOWN,	/* the segment is gone, or was not read yet */
	WAL_MATCH_SAME,
	WAL_MATCH_MISSING,	/* the primary's WAL ends before that record */
	WAL_MATCH_DIFFERENT	/* the primary has another record there */
};

/* Forgets what belongs to another cluster or to an earlier incarnation. */
void	wal_memory_belongs_to(struct wal_memory *memory,
	    const uint8_t cluster_id[16], uint32_t incarnation);
/* The data directory is about to be rewound or replaced on purpose. */
void	wal_memory_forget_own(struct wal_memory *memory);

/* < 0, 0, > 0 as a was announced before, together with, or after b. */
int	acknowledged_compare(struct acknowledged a, struct acknowledged b);
/*
 * Notes how far commits are acknowledged according to one probe of the running
 * primary of the open epoch.  Returns true if that primary lacks WAL that was
 * acknowledged: it has been reverted unnoticed, and the position is lowered.
 */
bool	wal_memory_measure(struct wal_memory *memory, const struct state *state,
	    const struct report *primary);
/* Takes an announcement in, if it is later than the remembered one. */
void	wal_memory_hear(struct wal_memory *memory, struct acknowledged heard);
/*
 * Notes how much of the acknowledged WAL this node has: all of it if the node
 * is that epoch's primary, and otherwise as much as the probe shows.
 */
void	wal_memory_note_own(struct wal_memory *memory, const struct state *state,
	    uint32_t self_id, const struct report *probe);

/*
 * The position that the next primary must have reached.  It is 0 if none is
 * known, or if the operator has accepted the loss of data since.
 */
struct position wal_memory_required(const struct wal_memory *memory,
	    const struct state *state);
/* The position that this node's own WAL must have reached, or 0. */
struct position wal_memory_expected(const struct wal_memory *memory,
	    const struct state *state);
/* True if WAL that ends at this position is less than the node once had. */
bool	wal_memory_went_back(const struct wal_memory *memory,
	    const struct state *state, struct position end);
/*
 * False if other nodes must not stream this WAL.  A standby that still names this
 * node as its upstream would overwrite its own last segment with it.
 */
bool	wal_memory_may_send(const struct wal_memory *memory,
	    const struct state *state, struct position end);

/*
 * True if this node must compare its WAL with the standbys' even before a
 * read-only start: a failover trusts the last primary to have all that they have.
 * served_epoch is the last epoch in which this run of the agent saw it read-write.
 */
bool	wal_must_be_compared(const struct state *state, uint32_t self_id,
	    uint64_t served_epoch);

/*
 * True if the planned rewind or copy would destroy commits that the cluster
 * promised to keep.  replayed: the end of a complete record in that WAL.
 */
bool	wal_memory_forbids_rewind(const struct wal_memory *memory,
	    const struct state *state, const struct rejoin_wal *wal,
	    lsn_t replayed);

/* Fills the chain from the newest epoch back, as far as it is certain. */
void	wal_chain_of(const struct state *state, struct wal_chain *chain);

/*
 * Compares a standby's last record with the primary's WAL.  own: the primary's
 * last record; found: its last record that ends at or before the standby's.
 */
enum wal_match wal_tail_match(const struct wal_tail *standby,
	    const struct wal_tail *own, const struct wal_tail *found);

/* One standby's last record, and what the primary found in its place. */
struct wal_comparison {
	lsn_t end;
	enum wal_match match;
};

/*
 * Judges the comparisons of a primary that is about to start.  Returns the
 * comparison that forbids the start, or NULL.  A standby that differs does not
 * forbid it if another standby with at least as much WAL agrees with the
 * primary.
 */
const struct wal_comparison *wal_comparisons_judge(
	    const struct wal_comparison *list, uint32_t count);

/* What a running primary does about a synchronous standby that is ahead of it. */
enum wal_response {
	WAL_RESPONSE_WAIT,	/* other standbys have yet to be compared */
	WAL_RESPONSE_GO_ON,	/* that standby is told not to follow */
	WAL_RESPONSE_YIELD	/* the primary stops */
};

/*
 * listed: standbys in the synchronous set; ahead: those of them that have more WAL
 * than the primary; following: those of them that may have its latest commits.
 */
enum wal_response wal_primary_response(uint32_t listed, uint32_t ahead,
	    uint32_t following);

#endif
