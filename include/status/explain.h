/*
 * explain.h - why the coordinator does what it does, and what it would do.
 *
 * The caller owns the JSON that is returned.
 */
#ifndef FAILOVERD_EXPLAIN_H
#define FAILOVERD_EXPLAIN_H

#include <jansson.h>

#include "consensus/coordinator.h"

/* member_id 0: of no node in particular.  NULL: there is no cluster yet. */
json_t	*explain_json(struct coordinator *coordinator, uint32_t member_id);
/*
 * If the primary died now: {"node","in_ms","lost_bytes","text"}, null where
 * it is not known.
 */
json_t	*explain_next(struct coordinator *coordinator, bool reasons_follow);
/*
 * Who would be promoted with --accept-data-loss, 0 = nobody, and what it would
 * cost, as a sentence.
 */
uint32_t explain_loss(const struct decide_input *input, uint32_t target,
	    char text[TEXT_MAX_LEN + 1]);

#endif
