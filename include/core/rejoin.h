/*
 * rejoin.h - how a node finds its way back: plan first, then touch.
 *
 * Compares where a node's timeline began and where its WAL ends with where
 * the epochs of the ledger began; never timeline numbers alone, since two
 * nodes that were promoted apart from each other gave themselves the same.
 * Pure.
 */
#ifndef FAILOVERD_REJOIN_H
#define FAILOVERD_REJOIN_H

#include "core/state.h"
#include "core/view.h"

#define REJOIN_LIST(X)							\
	X(REJOIN_ATTACH, "attach")	/* its WAL lies on the chain */	\
	X(REJOIN_REWIND, "rewind")	/* it has WAL that the chain has not */ \
	X(REJOIN_RECLONE, "re-clone")	/* nothing else helps */	\
	X(REJOIN_WAIT, "wait")		/* what decides is not known yet */ \
	X(REJOIN_REFUSE, "refuse")	/* its data are somebody else's */

enum rejoin {
#define X(name, text) name,
	REJOIN_LIST(X)
#undef X
	REJOIN_COUNT
};

const char *rejoin_name(unsigned plan);

/* The end of a node's WAL, and where its timeline began there. */
struct rejoin_wal {
	uint32_t timeline;
	lsn_t begin;		/* by its own history file; 0 = not known */
	lsn_t end;
	bool no_rewind;		/* neither checksums nor wal_log_hints */
};

struct rejoin_found {
	lsn_t fork;		/* where the chain left it; 0 = it did not */
	const char *why;	/* one clause */
};

enum rejoin rejoin_plan(const struct state *state,
	    const struct rejoin_wal *wal, struct rejoin_found *found);
/*
 * Returns true if a crashed primary needs no crash recovery before its plan is
 * made.  wal is the end of the WAL on its disk.
 */
bool	rejoin_skips_recovery(const struct state *state,
	    const struct rejoin_wal *wal);

/*
 * The epoch whose WAL that is; 0 = none of the ledger: another timeline, or
 * one of that number that began elsewhere.
 */
uint64_t rejoin_epoch(const struct state *state, uint32_t timeline,
	    lsn_t begin);

/*
 * Is WAL that ends here the beginning of the WAL that ends there?  Only what
 * the ledger knows for certain: where an epoch began that was never confirmed
 * it does not.
 */
bool	rejoin_leads_to(const struct state *state, struct position here,
	    struct position there);

/*
 * Has WAL that ends here more than the chain that leads there?  Only what is
 * certain, as above: whoever has must be rewound before it can follow.
 */
bool	rejoin_has_left(const struct state *state, struct position here,
	    struct position there);

/*
 * How much of the WAL that ends there has a node whose WAL ends here not?
 * UINT64_MAX: the ledger does not say where they parted.
 */
uint64_t rejoin_bytes_behind(const struct state *state, struct position here,
	    struct position there);

/*
 * Why nobody can send a running standby the WAL that it would go on with;
 * NULL: somebody can, or that is not certain.  time_us: unix time.
 */
const char *rejoin_lacks_wal(const struct state *state,
	    const struct view *view, const struct member *member,
	    monotime_t now, int64_t time_us);

#endif
