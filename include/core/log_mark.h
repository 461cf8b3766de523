/*
 * log_mark.h - detects that two members have different histories of the cluster.
 *
 * Raft assumes that a majority never forgets.  If a majority is reverted to
 * snapshots and goes on, it commits other entries than the remaining members have,
 * often with the same index and term.  Raft would then stall, or silently append to
 * a different state.  Each agent therefore sends a mark of its log to its peers.
 * A mark stays true, so its age does not matter.  Pure.
 */
#ifndef FAILOVERD_LOG_MARK_H
#define FAILOVERD_LOG_MARK_H

#include "core/raft.h"
#include "core/state.h"

struct log_mark {
	uint64_t generation;
	/* the last applied entry, and the newest epoch and event as of that entry */
	uint64_t applied, applied_term;
	uint64_t epoch;
	uint64_t event_id;
	int64_t event_us;
	/* the last command in the log, committed or not; index 0 = none */
	uint64_t command_index, command_term;
	int64_t command_us;
};

/* What an agent sends to a peer. */
struct log_news {
	struct log_mark mark;
	bool differs; /* the sender knows that the two histories differ */
	bool decides; /* and it coordinates a majority with a primary */
	/* from a leader: its term, and the last entry that the peer acknowledged */
	uint64_t term, acknowledged;
};

void log_mark_of(const struct raft *raft, const struct state *state,
    struct log_mark *mark);
/*
 * Returns true if the mark cannot come from the same history as this log and state.
 * Often only the member that has applied more can tell.
 */
bool log_mark_differs(const struct raft *raft, const struct state *state,
    const struct log_mark *mark);
/*
 * Returns true if this member must give up its history for that of the sender, whose
 * history differs.  A majority prevails, because clients rely on it.  If the voters
 * have changed, both sides may have one, and the later epoch prevails.
 */
bool log_mark_prevails(const struct raft *raft, const struct state *state,
    uint32_t sender_id, const struct log_news *news);
/*
 * Returns true if this member lacks an entry that it has acknowledged.  Only this
 * reveals a machine that was reverted with its memory, whose agent did not restart.
 */
bool log_mark_is_forgotten(const struct raft *raft,
    const struct log_news *news);

#endif
