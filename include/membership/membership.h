/*
 * membership.h - bundles the components that manage cluster membership on a
 * real host.
 */
#ifndef FAILOVERD_MEMBERSHIP_H
#define FAILOVERD_MEMBERSHIP_H

#include "membership/address.h"
#include "membership/bootstrap.h"
#include "membership/certificate.h"
#include "membership/former_manager.h"
#include "membership/joining.h"
#include "membership/origins.h"
#include "membership/secrets.h"

struct membership {
	struct node_asker asker;
	char provision_program[CONF_PATH_MAX];
	struct joining joining;
	struct certificate certificate;
	struct held_secrets secrets;
	struct own_address address;
	struct origins origins;
	struct bootstrap bootstrap;
	struct former_manager former;
};

/*
 * Connects the membership components to each other.  The caller must fill in
 * asker, provision_program and the callbacks of bootstrap.
 */
void membership_init(struct membership *membership, struct server *server,
    const struct coordinator *coordinator);
/*
 * Called on every heartbeat.  Does the periodic work for the certificate, the
 * addresses and other managers.
 */
void membership_beat(struct membership *membership);

#endif
