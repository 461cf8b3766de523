/*
 * membership.h - the parts that make a real host a member, put together.
 */
#ifndef FAILOVERD_MEMBERSHIP_H
#define FAILOVERD_MEMBERSHIP_H

#include "address.h"
#include "bootstrap.h"
#include "certificate.h"
#include "clone_worker.h"
#include "former_manager.h"
#include "guests.h"
#include "origins.h"
#include "secrets.h"

struct membership {
	struct node_asker asker;
	char provision_program[CONF_PATH_MAX];
	struct guests guests;
	struct certificate certificate;
	struct held_secrets secrets;
	struct own_address address;
	struct origins origins;
	struct clones clones;
	struct bootstrap bootstrap;
	struct former_manager former;
};

/*
 * Hands each part what it needs.  The asker, the program and the callbacks of
 * bootstrap are the caller's to fill.
 */
void	membership_init(struct membership *membership, struct server *server,
	    const struct coordinator *coordinator);
/* Every beat: the certificate, the invitations, the addresses, other managers. */
void	membership_beat(struct membership *membership);

#endif
