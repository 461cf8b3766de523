/*
 * quorum.h - may a commit be lost?  Covers and sealed sets.
 *
 * The cover of an epoch is everything that may have been in force as its
 * synchronous configuration: U = union of the sets, K = smallest k.  Every
 * acknowledged commit of that epoch was flushed by at least K members of U.
 * If the sealed set Q leaves out fewer than K members of U, that is
 * |Q n U| >= |U| - K + 1, one member of Q has it, and so has the greatest
 * position of Q.  A node counts only under the incarnation named in U.
 */
#ifndef FAILOVERD_QUORUM_H
#define FAILOVERD_QUORUM_H

#include <stdbool.h>
#include <stdint.h>

#include "core/limits.h"
#include "core/lsn.h"
#include "core/order.h"
#include "core/trace.h"

struct cover {
	uint64_t epoch;
	uint32_t primary_id;	/* of that epoch */
	uint8_t k;		/* K; 0: alone is enough ("async since") */
	uint8_t count;
	struct { uint32_t member_id, incarnation; } names[SYNC_MAX];
	/*
	 * Whose WAL reaches next_begin in epoch next_epoch, or is of an epoch
	 * after this cover's, holds all that this cover is about: it is where
	 * a promotion that was judged by this cover began.  0 = none yet.
	 */
	uint64_t next_epoch;
	lsn_t next_begin;
};

/* One sealed node with a position. */
struct sealed_node {
	uint32_t member_id, incarnation;
	bool was_primary;	/* the stopped primary of the last open epoch,
				 * or of one since that never opened */
	bool went_back;		/* it may lack what it has acknowledged */
	struct position position;
};

/*
 * cover := cover widened by list (union, smaller k).  Of a union that has
 * more than SYNC_MAX names some are left out, and K is one smaller for each:
 * of K members that have a commit at least K - 1 are not the one left out,
 * and |Q n U| >= |U| - K + 1 asks no less of the rest.  K = 0 in the end:
 * only the primary itself will do, until the list alone is the cover.
 */
void	cover_widen(struct cover *cover, const struct sync_list *list);
void	cover_from_list(struct cover *cover, uint64_t epoch,
	    uint32_t primary_id, const struct sync_list *list);
bool	cover_has(const struct cover *cover, uint32_t member_id,
	    uint32_t incarnation);
/*
 * May that list be in force without acknowledging more than the cover says?
 * k of its names are k - m of U when m of them are not in U.
 */
bool	cover_allows(const struct cover *cover, const struct sync_list *list);
/*
 * newer := one cover that is met only by what meets both.  The union of the
 * sets with the smaller K is: Q that misses fewer than min(K, K') members of
 * the union misses fewer than K of the one and fewer than K' of the other.
 * A primary or a position proves it only where it proves both.
 */
void	cover_fold(struct cover *newer, const struct cover *older);
/* A promotion from that position was judged by cover, or overrode it. */
void	cover_proven_by(struct cover *cover, struct position position);

/*
 * Does Q hold every acknowledged commit of that cover's epoch?  Writes the
 * reason into the trace, "cover of epoch 3: any 1 of {n2,n3}; sealed {n2,n3},
 * 2 of 2 needed -> met: enough".  name(id, arg) gives node names.
 */
typedef const char *quorum_name_fn(uint32_t member_id, const void *arg);
bool	quorum_cover_is_met(const struct cover *cover,
	    const struct sealed_node *sealed, uint32_t count,
	    struct trace *trace, quorum_name_fn *name, const void *arg);

uint32_t quorum_majority(uint32_t voters);

/* What one node sees of its cluster. */
struct cluster_signs {
	bool other_data_node_answers;
	bool has_data;			/* this node has usable data */
	uint32_t voters, voters_answering;	/* this node included */
};

enum cluster_life { CLUSTER_LOST, CLUSTER_LIVES_HERE, CLUSTER_LIVES_ELSEWHERE };

/* A node may leave without being removed only if its cluster is lost. */
enum cluster_life quorum_cluster_life(const struct cluster_signs *signs);

#endif
