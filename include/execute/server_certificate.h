/*
 * server_certificate.h - watches the certificate that this node's PostgreSQL
 * presents, and has it replaced when that is due.
 */
#ifndef FAILOVERD_SERVER_CERTIFICATE_H
#define FAILOVERD_SERVER_CERTIFICATE_H

#include "configuration/issued_certificate.h"
#include "core/view.h"
#include "execute/server.h"

/* Must be called at every heartbeat.  On the coordinator, it makes the CA. */
void server_certificate_beat(struct server *server);
void server_certificate_fill_report(const struct server *server,
    struct report *report);
void server_certificate_order(const struct server *server,
    struct certificate_order *order);
/* Returns NULL while PostgreSQL is down, or the facts are about to change. */
const struct certificate_facts *server_certificate_facts(const struct server
	*server);
/*
 * Returns true if PostgreSQL presented a certificate of the cluster's CA when it
 * last ran.  The answer follows a reload or a start within a few heartbeats.
 */
bool server_certificate_is_served(const struct server *server);

#endif
