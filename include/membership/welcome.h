/*
 * welcome.h - how a node learns which member it is, and when it gets the
 * secrets of the cluster.  The rules are those of member_identity.h.
 */
#ifndef FAILOVERD_WELCOME_H
#define FAILOVERD_WELCOME_H

#include "consensus/coordinator.h"
#include "membership/links.h"

struct welcomer_callbacks {
	/* Has this node a secret that the sender of the report lacks? */
	bool (*has_secrets_for)(void *arg, const struct report *report);
	void (*send_secrets)(void *arg, const struct member *member);
};

struct welcomer {
	struct local *local;
	const struct coordinator *coordinator;
	const struct welcomer_callbacks *callbacks;	/* NULL: no secrets */
	void *arg;
};

/* Every turn of the coordinator: whoever has a link and no identity. */
void	welcome_members(const struct welcomer *welcomer);
/* A FRAME_WELCOME: a node that is nobody becomes that member. */
void	welcome_frame(struct links *links, const char *from,
	    const uint8_t *data, size_t len);

#endif
