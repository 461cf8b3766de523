/*
 * welcome.h - tells a new node its member ID and sends it the secrets of the
 * cluster.  The rules are in member_identity.h.
 */
#ifndef FAILOVERD_WELCOME_H
#define FAILOVERD_WELCOME_H

#include "consensus/coordinator.h"
#include "membership/links.h"

struct welcomer_callbacks {
	/*
	 * Returns whether this node has a secret that the sender of the report
	 * is missing.
	 */
	bool (*has_secrets_for)(void *arg, const struct report *report);
	void (*send_secrets)(void *arg, const struct member *member);
};

struct welcomer {
	struct local *local;
	const struct coordinator *coordinator;
	/* NULL if no secrets are sent */
	const struct welcomer_callbacks *callbacks;
	void *arg;
};

/*
 * Sends a member ID to each connected member that has no identity yet.  Called
 * in every main loop iteration of the coordinator.
 */
void welcome_members(const struct welcomer *welcomer);
/*
 * Handles a FRAME_WELCOME.  A node without an identity takes the member ID in
 * the frame.
 */
void welcome_frame(struct links *links, const char *from, const uint8_t *data,
    size_t len);

#endif
