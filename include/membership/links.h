/*
 * links.h - decides which peers may connect to this agent, which peers the
 * agent connects to, and how it reacts when peers refuse it.  Maintains
 * local->links.
 */
#ifndef FAILOVERD_LINKS_H
#define FAILOVERD_LINKS_H

#include "consensus/local.h"
#include "membership/callers.h"

/*
 * After this node has been caught up with the log for this long, its state
 * counts as current.
 */
#define CURRENT_MS 2000

/*
 * Callbacks that exist only on a real host, not in the simulator.  They work
 * like the callbacks in peer.h.
 */
struct links_callbacks {
	void (*down)(void *arg, const char *node);
};

/* The caller sets the first four members and zeroes the rest. */
struct links {
	struct local *local;
	void (*frame)(void *arg, const char *node, uint8_t type,
	    const uint8_t *data, size_t len);
	/* NULL in the simulator */
	const struct links_callbacks *callbacks;
	void *arg;

	/*
	 * time since which this node has been caught up with the replicated log
	 */
	monotime_t current_since;
	/*
	 * This node has caught up with the replicated log, and has not been
	 * without a coordinator since then.
	 */
	bool follows;
	monotime_t targets_set;
	/* time of the last event about an expired peer certificate */
	monotime_t expired_said;
	uint32_t refused_by[MEMBERS_MAX];
	/*
	 * a peer has seen a newer version of this node's state file, so the
	 * file was rolled back
	 */
	bool went_back;
	/* when this agent first had a coordinator under its present member ID */
	monotime_t first_followed;
	/* a peer without a coordinator that has found this node rolled back */
	char remembers_more[NAME_MAX_LEN + 1];
	struct callers callers;
	/* the latest generation that a peer has named to a node without an id */
	uint64_t next_generation;
	/* the starts of the last agents that were too old; see versions.h */
	uint64_t too_old[MEMBERS_MAX];
	unsigned too_old_count;
};

/* Callbacks for the connection layer.  Their arg is the struct links. */
extern const struct peer_callbacks links_peer_callbacks;

/*
 * Returns the link to a node, or NULL if the node is not connected or is still
 * joining with a token.
 */
struct agent_link *links_find(struct local *local, const char *node);
/*
 * Called on every heartbeat.  Drops the links of removed members, and connects
 * to members that have no link.
 */
void links_beat(struct links *links);
/*
 * Updates the list of peers to connect to, and the hello message.  Called after
 * the replicated state has changed.
 */
void links_set_targets(struct links *links);
/* Calls the address of a member that has no link, without the usual delay. */
void links_call_now(struct links *links, const char *node);
void links_make_hello(const struct local *local, struct peer_hello *hello);
/* Updates the hello message that describes this node on new links. */
void links_set_hello(struct local *local);
/*
 * Drops all links after this node's identity has changed, and sends the reason
 * to each peer.
 */
void links_drop_all(struct local *local, const char *reason);
/*
 * If this node is the coordinator, transfers the role to another voter.  Called
 * before the agent leaves.
 */
void links_hand_over(struct local *local);

#endif
