/*
 * offered_tls.h - what replication_sslmode means for the members' connections.
 *
 * Each member reports the strictest sslmode that its PostgreSQL can serve:
 * verify-full with a certificate of the server CA, and require with any other.
 * The coordinator stores the weakest of these in SECTION_OFFERED_TLS, because
 * any node may have to stream from any other.  That mode is what "auto" means.
 */
#ifndef FAILOVERD_OFFERED_TLS_H
#define FAILOVERD_OFFERED_TLS_H

#include "core/settings.h"

#define OFFERED_TLS_KEY "sslmode"
/* This row of SECTION_SECRETS has the key and the certificate of the server CA. */
#define SERVER_CA_ROW "server_ca"

struct state;

/* Sets settings.tls.offered and settings.tls.ca from the sections. */
void replication_tls_read(struct state *state);
/* Returns the certificate within the value of SERVER_CA_ROW, or "". */
const char *server_ca_public_part(const char *ca);

bool replication_tls_is_auto(const struct replication_tls *tls);
/* Returns the enum sslmode with which members connect. */
unsigned replication_tls_mode(const struct replication_tls *tls);
/* Returns true if members verify each other with the server CA. */
bool replication_tls_uses_server_ca(const struct replication_tls *tls);

#endif
