/*
 * guests.h - the links of hosts that come with a token.
 */
#ifndef FAILOVERD_GUESTS_H
#define FAILOVERD_GUESTS_H

#include "consensus/local.h"

struct guest {
	char node[NAME_MAX_LEN + 1];	/* "" = free */
	uint8_t key_hash[KEY_HASH_LEN];
};

struct guests {
	struct local *local;
	struct ssl_ctx_st *ssl;		/* the certificate's; NULL = none yet */
	struct guest links[GUESTS_MAX];
};

/* Their keys are let in as long as they are invited. */
void	guests_follow(struct guests *guests);
/* False, with the reason, when its invitation is used or has run out. */
bool	guests_accept(const struct guests *guests,
	    const struct peer_hello *hello, char *errmsg);
void	guests_up(struct guests *guests, const struct peer_hello *hello);
void	guests_down(struct guests *guests, const char *node);
/* NULL: whoever has a link under that name is none. */
struct guest *guests_find(struct guests *guests, const char *node);
/* The open invitation with which that node is connected, or NULL. */
const struct invitation *guests_invitation(struct guests *guests,
	    const char *node);

#endif
