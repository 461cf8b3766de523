/*
 * order.h - what one node must do now, derived from the agreed state.
 *
 * Nobody sends orders: every agent derives its own from the state it has
 * applied, so a coordinator that vanishes leaves nobody half done, and a node
 * that comes late finds its order waiting.
 */
#ifndef FAILOVERD_ORDER_H
#define FAILOVERD_ORDER_H

#include <stdbool.h>
#include <stdint.h>

#include "core/limits.h"
#include "core/lsn.h"

#define ORDER_LIST(X)							\
	X(ORDER_NOTHING, "nothing to do")				\
	X(ORDER_WITNESS, "vote, run no PostgreSQL")			\
	X(ORDER_PRIMARY, "be primary")					\
	X(ORDER_FOLLOW, "stream from the primary")			\
	X(ORDER_SEAL, "seal off older epochs")				\
	X(ORDER_PROMOTE, "become primary")				\
	X(ORDER_STOP, "stop fast and hand over")			\
	X(ORDER_RESTART, "stop for a restart")				\
	X(ORDER_CLONE, "copy the data directory")			\
	X(ORDER_LEAVE, "removed: stop, keep the data")			\
	X(ORDER_RETIRE, "obsolete generation: stop, keep the data")	\
	X(ORDER_WATCH, "observe, and change nothing")

enum order_kind {
#define X(name, text) name,
	ORDER_LIST(X)
#undef X
	ORDER_COUNT
};

/* One synchronous configuration: ANY k (members), k = 0: empty list. */
struct sync_list {
	uint8_t k;
	uint8_t count;
	struct { uint32_t member_id, incarnation; } names[SYNC_MAX];
};

/* The first asks for any incarnation of the member. */
bool	sync_list_names(const struct sync_list *list, uint32_t member_id);
bool	sync_list_has(const struct sync_list *list, uint32_t member_id,
	    uint32_t incarnation);

struct order {
	uint8_t kind;		/* enum order_kind */
	uint64_t index;		/* entry that gave it; a newer one is another */
	uint64_t generation;
	uint64_t epoch;
	uint32_t target_id, target_incarnation;

	uint32_t upstream_id;	/* FOLLOW, CLONE: from whom */
	uint32_t source_id;	/* FOLLOW, CLONE: whose data are copied, or the
				 * own rewound to: the primary */
	uint64_t seal_epoch;	/* SEAL, PROMOTE: promise this */
	uint32_t fetch_from;	/* SEAL: another sealed member that has what
				 * this one lacks, 0 = none: the only upstream
				 * that a promise allows */
	struct position fetch_to;	/* up to there */
	uint32_t join_id;	/* SEAL: the next primary is named: whoever has
				 * sealed streams from it at once ... */
	struct position join_fork;	/* ... if it has no more than that */
	uint32_t timeline;	/* PROMOTE: expected; FOLLOW: current */
	lsn_t begin_lsn;	/* FOLLOW: where that timeline begins; else 0 */
	uint64_t sync_version;	/* PRIMARY, PROMOTE: list to be in force */
	struct sync_list sync;
	bool checkpoint;	/* PRIMARY, FOLLOW: run one ahead of a
				 * switchover */
	bool awaited;		/* FOLLOW: the primary is being stopped, and
				 * what this one has received decides when it
				 * takes over */
	uint32_t job_id;	/* CLONE, STOP, RESTART; NOTHING: this job wants
				 * what has been copied, later */
	uint32_t reclone;	/* FOLLOW: the data directory must be a copy
				 * made under this incarnation; 0 = any */
	uint32_t restore;	/* SEAL: the restored copy of this timeline is to
				 * be the data directory; 0 = none is */
	bool adds_checksums;	/* RESTART: while PostgreSQL is stopped */
	bool new_version;	/* SEAL: the major version has just changed */
	uint8_t handover;	/* enum handover */
	bool leads;		/* WATCH: it is the primary, as far as was seen,
				 * and asks for a lease that nothing enforces */
};

const char *order_name(unsigned kind);

#endif
