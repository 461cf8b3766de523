/*
 * postgres_tls.h - whether TLS between members works on this host, given the
 * settings in pg->tls.
 */
#ifndef FAILOVERD_POSTGRES_TLS_H
#define FAILOVERD_POSTGRES_TLS_H

#include <jansson.h>
#include <openssl/x509.h>

#include "postgres/postgres.h"
#include "postgres/postgres_conninfo.h"

struct state;

#define TLS_HINT_PAGE	"See REPLICATION OVER TLS in failover-replication(7)."

/* ---- postgres_tls.c ---- */

/* {"sslmode", "sslrootcert"}; the caller owns the result. */
json_t	*replication_tls_json(const struct replication_tls *tls);
/* A missing or invalid member is read as the default. */
struct replication_tls replication_tls_from_json(const json_t *object);

/* [worker] */
void	postgres_tls_save_root(const struct postgres *pg);

/* Whether a client with sslmode=verify-full accepts it for that host. */
bool	postgres_tls_names_host(X509 *certificate, const char *host);
/* Whether PostgreSQL reads that value of the parameter ssl as true. */
bool	postgres_tls_is_on(const char *value);
/*
 * Could members accept that file as this node's certificate?  ca_file is the
 * server's ssl_ca_file, or NULL for the configured one.  [worker]
 */
int	postgres_tls_check_certificate(const struct postgres *pg,
	    const char *file, const char *ca_file, char *errmsg);
/*
 * Could this node serve and verify TLS after its next reload or start?  0, or -1
 * with errmsg.  [worker]
 */
int	postgres_tls_check_files(const struct postgres *pg, char *errmsg);

/* ---- postgres_tls_handshake.c ---- */

enum handshake_result { HANDSHAKE_NO_ANSWER, HANDSHAKE_FAILED, HANDSHAKE_OK };

struct tls_server {
	char name[NAME_MAX_LEN + 1], address[ADDRESS_MAX_LEN + 1];
	bool must_answer;		/* silence counts as a failure */
	enum handshake_result result;
	char error[ERRMSG_MAX];		/* a sentence that names the server */
	int days_left;			/* of a verified chain, else INT_MAX */
	bool names_this_host;		/* its certificate would do here too */
};

struct tls_servers {
	unsigned count;
	struct tls_server each[MEMBERS_MAX];
};

/* {name: address} of the data nodes that are not being cloned; to be freed. */
json_t	*tls_servers_json(const struct state *state);
void	tls_servers_from_json(struct tls_servers *servers, json_t *object);
/*
 * Has libpq set up TLS with all servers at once, without logging in.  Returns
 * the first one that has failed, or NULL.  [worker]
 */
const struct tls_server *postgres_tls_handshake(const struct postgres *pg,
	    struct tls_servers *servers, int timeout_ms);

#endif
