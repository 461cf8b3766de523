/*
 * postgres_tls.h - checks whether TLS between members works on this host with
 * the settings in pg->tls.
 */
#ifndef FAILOVERD_POSTGRES_TLS_H
#define FAILOVERD_POSTGRES_TLS_H

#include <jansson.h>
#include <openssl/x509.h>

#include "lib/path.h"
#include "postgres/postgres.h"
#include "postgres/postgres_conninfo.h"

struct state;

#define TLS_HINT_PAGE "See REPLICATION OVER TLS in failover-replication(7)."
/* See configuration/issued_certificate.h. */
#define TLS_ISSUED_FILE	    "server.pem"
#define TLS_ISSUED_PATH(pg) PATH_JOIN((pg)->state_dir, TLS_ISSUED_FILE)

/* ---- postgres_tls.c ---- */

enum tls_source {
	TLS_SOURCE_NONE, /* ssl is unset, or has Debian's snakeoil certificate */
	TLS_SOURCE_OFF,	 /* a configuration file turns ssl off */
	TLS_SOURCE_MISSING, /* ssl is on, with a default file that is missing */
	TLS_SOURCE_USER	    /* failoverd must not or cannot replace it */
};
/* Tells which certificate the user's own settings give PostgreSQL.  [worker] */
enum tls_source postgres_tls_source(const struct postgres *pg);
bool postgres_tls_is_issued(const struct postgres *pg);

/* Returns {"sslmode", "sslrootcert", "offered"}; the caller owns the result. */
json_t *replication_tls_json(const struct replication_tls *tls);
/* Parses the TLS settings; a missing or invalid key gets its default. */
struct replication_tls replication_tls_from_json(const json_t *object);

/*
 * Copies a root certificate from the data directory to the state directory,
 * where it survives a clone.  [worker]
 */
void postgres_tls_save_root(const struct postgres *pg);
/* Writes TLS_CA_FILE unless it is up to date.  [worker] */
void postgres_tls_save_ca(const struct postgres *pg);

/* Returns true if sslmode=verify-full accepts the certificate for this host. */
bool postgres_tls_names_host(X509 *certificate, const char *host);
/*
 * Checks that members would accept the file as this node's certificate.
 * ca_file is the server's ssl_ca_file, or NULL to use the configured one.
 * [worker]
 */
int postgres_tls_check_certificate(const struct postgres *pg, const char *file,
    const char *ca_file, char *errmsg);
/*
 * Checks that this node could serve and verify TLS after its next reload or
 * start.  Returns 0, or -1 with errmsg.  [worker]
 */
int postgres_tls_check_files(const struct postgres *pg, char *errmsg);
/* The same, as if the cluster issued no certificate. */
int postgres_tls_check_users_files(const struct postgres *pg, char *errmsg);

/* ---- postgres_tls_handshake.c ---- */

enum handshake_result {
	HANDSHAKE_NO_ANSWER,
	HANDSHAKE_FAILED,
	HANDSHAKE_OK
};

struct tls_server {
	char name[NAME_MAX_LEN + 1], address[ADDRESS_MAX_LEN + 1];
	bool must_answer; /* the check fails if this server does not answer */
	enum handshake_result result;
	/* why the handshake failed, as a sentence that names the server */
	char error[ERRMSG_MAX];
	/*
	 * days until the verified certificate chain expires, or INT_MAX if no
	 * chain was verified
	 */
	int days_left;
	/* the certificate is valid for this host too */
	bool names_this_host;
	X509 **presented; /* NULL, or where to store the certificate */
};

struct tls_servers {
	unsigned count;
	struct tls_server each[MEMBERS_MAX];
};

/*
 * Returns {name: address} for the data nodes that are not being cloned.  The
 * caller owns the result.
 */
json_t *tls_servers_json(const struct state *state);
void tls_servers_from_json(struct tls_servers *servers, json_t *object);
/*
 * Performs a TLS handshake with all servers in parallel, without logging in.
 * Returns the first server that failed, or NULL.  [worker]
 */
const struct tls_server *postgres_tls_handshake(const struct postgres *pg,
    struct tls_servers *servers, int timeout_ms);
/*
 * Returns the certificate that this node's server presents, to be freed, or NULL.
 * If the server does not answer, the configured file counts.  [worker]
 */
X509 *postgres_tls_presented(const struct postgres *pg);

#endif
