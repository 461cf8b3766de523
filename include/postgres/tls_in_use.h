/*
 * tls_in_use.h - detects the TLS settings that a server uses for replication
 * before it is adopted.
 */
#ifndef FAILOVERD_TLS_IN_USE_H
#define FAILOVERD_TLS_IN_USE_H

#include <jansson.h>

#include "lib/findings.h"
#include "postgres/postgres.h"

struct tls_in_use {
	/* settings that keep the same protection */
	struct replication_tls tls;
	/* how the server uses TLS, such as "streams with sslmode=require" */
	char evidence[80];
	/* messages about protection that is lost */
	json_t *not_kept;
};

/*
 * Returns the effective sslmode.  With a root certificate, "require" acts like
 * "verify-ca".
 */
unsigned replication_tls_strength(const struct replication_tls *tls);
/* Lowers the effective sslmode to the next weaker mode. */
void replication_tls_weaken(struct replication_tls *tls);

/*
 * Adds the TLS requirements that a pg_hba.conf sets for physical replication.
 */
void tls_in_use_read_hba(struct tls_in_use *use, const char *text);
/* Adds the TLS requirements of a standby's connection string.  [worker] */
void tls_in_use_read_conninfo(struct tls_in_use *use, const struct postgres *pg,
    const char *conninfo);

/*
 * Examines the server's pg_hba.conf and primary_conninfo, and returns
 * {"sslmode", "sslrootcert", "evidence", "not_kept"}.  The caller owns the
 * result.  [worker]
 */
json_t *tls_in_use_describe(const struct postgres *pg);

/*
 * For "init --adopt", raises the sslmode in tls to what the primary requires,
 * unless the user has given a mode.  Reports which protection is kept and which
 * is lost.  [worker]
 */
void tls_in_use_adopt_primary(const struct postgres *pg, bool mode_given,
    struct replication_tls *tls, struct findings *findings);

#endif
