/*
 * guests.c - manages the links of guests, which are hosts that are joining the
 * cluster with a token.
 *
 * Messages from a guest must never be treated as coming from a member.
 */
#include "membership/guests.h"

#include <stdio.h>
#include <string.h>

#include "lib/log.h"
#include "net/tls.h"

struct guest *
guests_find(struct guest_links *guests, const char *node)
{
	unsigned i;

	for (i = 0; i < GUESTS_MAX; i++)
		if (guests->links[i].node[0] != '\0' &&
		    strcmp(guests->links[i].node, node) == 0)
			return &guests->links[i];
	return NULL;
}

bool
guests_accept(const struct guest_links *guests, const struct peer_hello *hello,
    char *errmsg)
{
	if (state_invitation(&guests->local->state, hello->node,
		hello->key_hash, local_wall_us(guests->local)) != NULL)
		return true;
	snprintf(errmsg, ERRMSG_MAX,
	    "the token for \"%s\" was already used or is more than an hour old",
	    hello->node);
	return false;
}

void
guests_up(struct guest_links *guests, const struct peer_hello *hello)
{
	struct guest *guest = guests_find(guests, hello->node);
	unsigned i;

	for (i = 0; guest == NULL && i < GUESTS_MAX; i++)
		if (guests->links[i].node[0] == '\0')
			guest = &guests->links[i];
	/*
	 * Drop the link if no slot is free, because an unrecorded guest would
	 * be treated as a member.
	 */
	if (guest == NULL) {
		peers_drop(guests->local->peers, hello->node, REFUSED_OTHER,
		    "too many hosts are joining with a token; try again in a "
		    "moment");
		return;
	}
	memcpy(guest->node, hello->node, sizeof(guest->node));
	memcpy(guest->key_hash, hello->key_hash, KEY_HASH_LEN);
	log_info("link", "new node %s has connected with a join token",
	    hello->node);
}

void
guests_follow(struct guest_links *guests)
{
	uint8_t keys[GUESTS_MAX][KEY_HASH_LEN];
	int64_t now_us = local_wall_us(guests->local);
	unsigned i, count = 0;

	if (guests->ssl == NULL)
		return;
	for (i = 0; i < INVITATIONS_MAX && count < GUESTS_MAX; i++) {
		const struct invitation *invitation =
		    &guests->local->state.invitations[i];

		if (invitation->name[0] != '\0' &&
		    invitation->until_us > now_us)
			memcpy(keys[count++], invitation->key_hash,
			    KEY_HASH_LEN);
	}
	tls_set_guests(guests->ssl, keys, count);
}

void
guests_down(struct guest_links *guests, const char *node)
{
	struct guest *guest = guests_find(guests, node);

	if (guest != NULL)
		memset(guest, 0, sizeof(*guest));
}

const struct invitation *
guests_invitation(struct guest_links *guests, const char *node)
{
	const struct guest *guest = guests_find(guests, node);

	return guest == NULL ?
	    NULL :
	    state_invitation(&guests->local->state, guest->node,
		guest->key_hash, local_wall_us(guests->local));
}
