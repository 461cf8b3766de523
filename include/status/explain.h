/*
 * explain.h - explains the coordinator's decisions, and what it would do if the
 * primary failed.
 *
 * The caller owns the returned JSON.
 */
#ifndef FAILOVERD_EXPLAIN_H
#define FAILOVERD_EXPLAIN_H

#include <jansson.h>

#include "consensus/coordinator.h"

/*
 * Returns the output of `failoverctl explain`, with details on one member
 * unless member_id is 0.  Returns NULL if no cluster exists yet.
 */
json_t *explain_json(struct coordinator *coordinator, uint32_t member_id);
/*
 * Predicts the failover that would follow if the primary failed now.  Returns
 * {"node","in_ms","lost_bytes","text"}, with null for unknown values.
 */
json_t *explain_next(struct coordinator *coordinator, bool reasons_follow);
/*
 * Returns the ID of the member that --accept-data-loss would promote, or 0 if
 * there is none.  Writes a sentence about the possible data loss to text.
 */
uint32_t explain_loss(const struct decide_input *input, uint32_t target,
    char text[TEXT_MAX_LEN + 1]);

#endif
