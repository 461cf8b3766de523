/*
 * execute_seal.h - the two steps of a failover on a standby: seal and
 * promotion.
 */
#ifndef FAILOVERD_EXECUTE_SEAL_H
#define FAILOVERD_EXECUTE_SEAL_H

#include "core/monotime.h"

struct execute;

/* ---- execute_seal.c ---- */
void	seal_turn(struct execute *ex);	/* of a running standby */
/* The same while another step is under way: only its deadline. */
void	seal_deadline(struct execute *ex);
void	seal_stopped(struct execute *ex);
/*
 * Of a standby that has been waited for since then: what may hold its replay up
 * for longer, sessions of readers, is ended.  To be called again and again.
 */
void	seal_end_blockers(struct execute *ex, monotime_t since);

/* ---- execute_promote.c ---- */
void	promote_turn(struct execute *ex);
/*
 * Ahead of a switchover to this node: do its hooks agree?  false: not yet, or
 * they refuse and the order has failed.
 */
bool	promote_is_agreed(struct execute *ex);

#endif
