/*
 * links.h - who may have a link to this agent, whom it dials, and what a
 * refusal by others means here.  Keeps local->links.
 */
#ifndef FAILOVERD_LINKS_H
#define FAILOVERD_LINKS_H

#include "consensus/local.h"

#define CURRENT_MS	2000	/* caught up for so long: nothing is missing */

/* What only a real host has; as those of peer.h. */
struct links_callbacks {
	void (*down)(void *arg, const char *node);
	/* Of those who come with a token. */
	bool (*accepts_guest)(void *arg, const struct peer_hello *hello,
	    char *errmsg);
	void (*guest_up)(void *arg, const struct peer_hello *hello);
};

/* Zeroed but for the first four. */
struct links {
	struct local *local;
	void (*frame)(void *arg, const char *node, uint8_t type,
	    const uint8_t *data, size_t len);
	const struct links_callbacks *callbacks;	/* NULL: no guests */
	void *arg;

	monotime_t current_since;	/* nothing of the log is missing */
	/* This node caught up with the log, and has had a coordinator since. */
	bool follows;
	monotime_t targets_set;
	monotime_t expired_said;	/* certificate of a peer, as an event */
	uint32_t refused_by[MEMBERS_MAX];
	bool went_back;			/* a peer knows a later store of ours */
};

/* For whoever makes the connections; their arg is the struct links. */
extern const struct peer_callbacks links_peer_callbacks;

/* NULL: no link to that node is up, or it is a guest. */
struct agent_link *links_find(struct local *local, const char *node);
/*
 * With every beat: drops those who are no members any more, and dials those
 * who are missing.
 */
void	links_beat(struct links *links);
/* Whom to dial and what to greet with, after the state has changed. */
void	links_set_targets(struct links *links);
void	links_make_hello(const struct local *local, struct peer_hello *hello);
/* What new links will be told of this node, as it is now. */
void	links_set_hello(struct local *local);
/* This node has become another: every link ends, and is told why. */
void	links_drop_all(struct local *local, const char *reason);
/* Leaving: a coordinator lets another voter take over first. */
void	links_hand_over(struct local *local);

#endif
