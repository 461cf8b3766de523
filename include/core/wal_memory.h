/*
 * wal_memory.h - WAL positions that an agent stores outside the data directory.
 *
 * A data directory can be older than the cluster believes: its disk or its
 * whole machine was reverted to a snapshot, or a backup was put in its place.
 * Its name and incarnation are the same as before, so only its WAL reveals the
 * change.  The primary therefore announces how far commits are acknowledged.
 * Every agent, a witness included, keeps that position in its state directory
 * and passes it on to each agent that connects.
 *
 * Every position here is the end of a WAL record that was flushed.  A position
 * is a lower bound, so losing some or all of them never raises a false alarm.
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
	bool promised; /* durability was not async at the time */
	/*
	 * incremented when the primary has to lower an acknowledged WAL
	 * position that it announced in this epoch
	 */
	uint32_t revision;
};

struct wal_memory {
	uint8_t cluster_id[16];
	/* latest position announced by any agent */
	struct acknowledged cluster;

	/*
	 * The remaining members describe one incarnation of this node's data
	 * directory.
	 */
	uint32_t incarnation;
	/* latest acknowledged position that this node's WAL contained */
	struct acknowledged own;
	/*
	 * a reverted data directory counts again once its WAL has reached this
	 * position
	 */
	struct position needed;
	/*
	 * end of this node's WAL, if it conflicts with the cluster's WAL;
	 * otherwise 0
	 */
	lsn_t conflict_end;
	/*
	 * The WAL was written in a history that the cluster has lost, so it may
	 * hold the only copy of acknowledged commits.  It is neither continued nor
	 * discarded unless the primary has its last record.  This outlasts the
	 * incarnation.
	 */
	bool in_doubt;
};

/* The last complete record in a node's WAL. */
struct wal_tail {
	uint32_t timeline; /* the record's timeline; 0 = no WAL found */
	lsn_t begin;	   /* start of the timeline; 0 = not known */
	lsn_t end;	   /* end of the record */
	uint32_t crc;	   /* CRC of the record */
};

#define WAL_CHAIN_MAX 16

/* The newest timelines in the history of the cluster's WAL, newest first. */
struct wal_chain {
	uint32_t count;
	struct {
		uint32_t timeline;
		lsn_t begin;
	} list[WAL_CHAIN_MAX];
};

/* Result of looking for a standby's last WAL record in the primary's WAL. */
enum wal_match {
	WAL_MATCH_UNKNOWN, /* the segment is gone, or was not read yet */
	WAL_MATCH_SAME,
	/* the primary's WAL ends before the standby's record */
	WAL_MATCH_MISSING,
	/* the primary has a different record at that LSN */
	WAL_MATCH_DIFFERENT
};

/* Discards stored positions of another cluster or of an earlier incarnation. */
void wal_memory_belongs_to(struct wal_memory *memory,
    const uint8_t cluster_id[16], uint32_t incarnation);
/* Discards this node's own positions before a deliberate rewind or re-clone. */
void wal_memory_forget_own(struct wal_memory *memory);

/*
 * Returns < 0, 0 or > 0 if a was announced before, together with, or after b.
 */
int acknowledged_compare(struct acknowledged a, struct acknowledged b);
/*
 * Updates the acknowledged position from a probe of the running primary of the
 * open epoch.  Returns true if the primary is missing acknowledged WAL, which
 * means that it was reverted unnoticed; the position is then lowered.
 */
bool wal_memory_measure(struct wal_memory *memory, const struct state *state,
    const struct report *primary);
/*
 * Stores an acknowledged WAL position that another agent has announced, if it
 * is later than the stored position.
 */
void wal_memory_receive(struct wal_memory *memory, struct acknowledged heard);
/*
 * Records how much of the acknowledged WAL this node has: all of it if the node
 * is that epoch's primary, and otherwise as much as the probe shows.
 */
void wal_memory_note_own(struct wal_memory *memory, const struct state *state,
    uint32_t self_id, const struct report *probe);

/*
 * Returns the position that the next primary must have reached.  Returns 0 if
 * none is known, or if the operator has since accepted data loss.
 */
struct position wal_memory_required(const struct wal_memory *memory,
    const struct state *state);
/* Returns the position that this node's own WAL must have reached, or 0. */
struct position wal_memory_expected(const struct wal_memory *memory,
    const struct state *state);
/* Returns true if WAL that ends at `end` is less than this node once had. */
bool wal_memory_went_back(const struct wal_memory *memory,
    const struct state *state, struct position end);
/*
 * Returns false if other nodes must not stream this node's WAL because it is
 * reverted or conflicting.  A standby that still has this node as its upstream
 * would overwrite its own last segment with that WAL.
 */
bool wal_memory_may_send(const struct wal_memory *memory,
    const struct state *state, struct position end);

/* How long a node waits for another agent that is connected and silent. */
#define WAL_ANSWER_WAIT_MS 2000

/* What the primary's agent has said about a standby's last WAL record. */
enum wal_answer {
	WAL_ANSWER_NO_LINK, /* the two agents are not connected */
	WAL_ANSWER_PENDING,
	WAL_ANSWER_SAME /* the primary has that record too */
};

/*
 * Returns true if a standby may be given its upstream.  A reverted standby may
 * have WAL of its own, which streaming would overwrite, so the primary must
 * compare that WAL first.  end is 0 if the standby's agent was restarted and
 * does not know where the WAL ends.
 */
bool wal_memory_may_follow(const struct wal_memory *memory,
    const struct state *state, struct position end, enum wal_answer answer,
    int64_t waited_ms);

/*
 * Returns true if this node must compare its WAL with the standbys' WAL even
 * before a read-only start, because a failover trusts the last primary to have
 * everything that its standbys have.  served_epoch is the last epoch in which
 * this agent process saw its PostgreSQL read-write.
 */
bool wal_must_be_compared(const struct state *state, uint32_t self_id,
    uint64_t served_epoch);

/*
 * Returns true if the planned rewind or re-clone would destroy commits that the
 * cluster promised to keep.  replayed is the end of a complete record in this
 * node's WAL.
 */
bool wal_memory_forbids_rewind(const struct wal_memory *memory,
    const struct state *state, const struct rejoin_wal *wal, lsn_t replayed);

/*
 * Lists the cluster's timelines, newest first, as far back as they are certain.
 */
void wal_chain_of(const struct state *state, struct wal_chain *chain);

/*
 * Compares a standby's last record with the primary's WAL.  own is the
 * primary's last record, and found is the primary's last record that ends at or
 * before the standby's.
 */
enum wal_match wal_tail_match(const struct wal_tail *standby,
    const struct wal_tail *own, const struct wal_tail *found);

/*
 * The end of one standby's last record, and how it matches the primary's WAL.
 */
struct wal_comparison {
	lsn_t end;
	enum wal_match match;
};

/*
 * Decides from the WAL comparisons with the standbys whether a primary may
 * start.  Returns the comparison that forbids the start, or NULL.  A standby
 * whose WAL differs does not forbid the start if another standby with at least
 * as much WAL agrees with the primary.
 */
const struct wal_comparison *wal_comparisons_judge(const struct wal_comparison
						       *list,
    uint32_t count);

/* How a running primary responds to a synchronous standby that has more WAL. */
enum wal_response {
	WAL_RESPONSE_WAIT, /* wait until the other standbys are compared */
	/* keep running, and tell that standby not to follow */
	WAL_RESPONSE_GO_ON,
	WAL_RESPONSE_YIELD /* the primary stops */
};

/*
 * Chooses the primary's response.  listed counts the synchronous standbys,
 * ahead those that have more WAL than the primary, and following those that may
 * have the primary's latest commits.
 */
enum wal_response wal_primary_response(uint32_t listed, uint32_t ahead,
    uint32_t following);

#endif
