/*
 * log_compare.h - keeps members with different histories apart, and decides when
 * this node must give up its own; see log_mark.h.  Maintains the history of each
 * link, and sets local->history_lost.
 */
#ifndef FAILOVERD_LOG_COMPARE_H
#define FAILOVERD_LOG_COMPARE_H

#include "membership/links.h"

/* Sends this node's mark.  It must be the first frame on a new link. */
void log_compare_greet(struct local *local, struct agent_link *link);
/* Handles a FRAME_LOG_MARK. */
void log_compare_frame(struct links *links, struct agent_link *link,
    const uint8_t *data, size_t len);
/* Called on every heartbeat. */
void log_compare_beat(struct local *local);

/*
 * Completes the verdict on a peer's hello, and returns whether the peer is accepted.
 * A majority that was reverted and has gone on does not give up its state for a
 * member that returns later and remembers more.  That member gives up its own.
 */
bool log_compare_judge(struct links *links, const struct peer_hello *hello,
    bool accepted, struct peer_refusal *refusal);
/* Called when a peer has refused this node. */
void log_compare_refused(struct links *links, const char *node,
    const struct peer_refusal *refusal);

#endif
