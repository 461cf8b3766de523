/*
 * server_ca.h - the CA that applications verify PostgreSQL and gateways with.
 *
 * It is unrelated to the agents' CA.  Its key and certificate are one PEM text, in
 * a row of SECTION_SECRETS.  No function here touches a disk.
 *
 * server_certificate_is_served() in execute/server_certificate.h tells whether
 * this node's running PostgreSQL presents a certificate of this CA.
 */
#ifndef FAILOVERD_SERVER_CA_H
#define FAILOVERD_SERVER_CA_H

#include "core/offered_tls.h"
#include "core/state.h"
#include "net/tls.h"

/*
 * This address is in every server's certificate and in no gateway's.  A gateway's
 * PgBouncer reaches the servers through HAProxy at it, with verify-full.
 */
#define SERVER_ONLY_ADDRESS "127.0.0.86"
#define SERVER_LOCAL_NAMES  "localhost,127.0.0.1,::1"
/* An issued certificate is valid for this long, and is due after half of it. */
#define SERVER_CERTIFICATE_DAYS 365

/* A backup has the CA in these files, one for each repository. */
#define SERVER_CA_SAVED "server_ca.%u"

struct x509_st;

/* Makes the row of a new CA. */
int server_ca_create(const char *cluster, struct section_row *row,
    char *errmsg);
/* Returns true if the user has set server_certificates=on or server_names. */
bool server_ca_was_asked_for(const struct settings *settings);
/* Returns false if server_certificates is off, or there is no CA yet. */
bool server_ca_certificate(const struct state *state, char pem[PEM_MAX]);
/*
 * Makes a key and its certificate, as one PEM text.  ca is the value of the row,
 * and names is a list like server_names.  node is NULL for a gateway.
 */
int server_ca_issue(const char *ca, const char *node, const char *names,
    char pem[PEM_MAX], char *errmsg);
/* The certificate has SERVER_LOCAL_NAMES and server_names, but names no node. */
int server_ca_issue_for_gateway(const struct state *state, char pem[PEM_MAX],
    char *errmsg);
/*
 * Returns true if pem has a key and its certificate.  Unless ca is NULL, the
 * certificate must also be of that CA, valid, and not due for renewal.
 */
bool server_ca_accepts(const char *ca, const char *pem);
/* Returns whether this host's clock lies in the CA's period of validity. */
bool server_ca_is_valid_now(const char *ca);
/* cert may be NULL. */
bool server_ca_has_signed(const char *ca, struct x509_st *cert);
/*
 * Encrypts or decrypts the CA's key with a repository's, which is the first line
 * of secret.  Returns false and "" if that key is empty or wrong.
 */
bool server_ca_recode(const char *ca, const char *secret, bool encrypt,
    char pem[PEM_MAX]);

#endif
