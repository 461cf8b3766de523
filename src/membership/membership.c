/*
 * membership.c - connects the membership components to each other.
 */
#include "membership/membership.h"

void
membership_init(struct membership *m, struct server *server,
    const struct coordinator *coordinator)
{
	struct local *local = server->local;

	m->joining = (struct joining){ .local = local, .asker = &m->asker };
	m->certificate = (struct certificate){
		.local = local, .coordinator = coordinator, .asker = &m->asker
	};
	m->secrets = (struct held_secrets){ .local = local,
		.certificate = &m->certificate,
		.asker = &m->asker };
	m->address = (struct own_address){ .local = local, .asker = &m->asker };
	m->origins = (struct origins){ .local = local,
		.table = &server->origins,
		.refused = &server->refused_from,
		.asker = &m->asker };
	m->bootstrap = (struct bootstrap){ .local = local,
		.server = server,
		.provision_program = m->provision_program };
	m->former = (struct former_manager){
		.local = local, .server = server, .asker = &m->asker
	};
}

void
membership_beat(struct membership *m)
{
	certificate_turn(&m->certificate);
	joining_beat(&m->joining);
	origins_turn(&m->origins);
	address_turn(&m->address);
	former_beat(&m->former);
}
