/*
 * guests.h - manages the links of guests, which are hosts that are joining the
 * cluster with a token.
 */
#ifndef FAILOVERD_GUESTS_H
#define FAILOVERD_GUESTS_H

#include "consensus/local.h"

struct guest {
	char node[NAME_MAX_LEN + 1]; /* "" if this slot is unused */
	uint8_t key_hash[KEY_HASH_LEN];
};

struct guest_links {
	struct local *local;
	/* TLS context of this node, or NULL if it has no certificate yet */
	struct ssl_ctx_st *ssl;
	struct guest links[GUESTS_MAX];
};

/* Updates the TLS context to accept the keys of all unexpired invitations. */
void guests_follow(struct guest_links *guests);
/*
 * Decides whether to accept a joining host.  Returns false with errmsg set if
 * its invitation has been used or has expired.
 */
bool guests_accept(const struct guest_links *guests,
    const struct peer_hello *hello, char *errmsg);
void guests_up(struct guest_links *guests, const struct peer_hello *hello);
void guests_down(struct guest_links *guests, const char *node);
/* Returns the joining host that is connected under this name, or NULL. */
struct guest *guests_find(struct guest_links *guests, const char *node);
/* Returns the valid invitation with which the node has connected, or NULL. */
const struct invitation *guests_invitation(struct guest_links *guests,
    const char *node);

#endif
