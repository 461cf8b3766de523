/*
 * tls_in_use.h - how a server protects replication before it is adopted.
 */
#ifndef FAILOVERD_TLS_IN_USE_H
#define FAILOVERD_TLS_IN_USE_H

#include <jansson.h>

#include "lib/findings.h"
#include "postgres/postgres.h"

struct tls_in_use {
	struct replication_tls tls;	/* the settings that would keep it */
	char evidence[80];		/* "streams with sslmode=require" */
	json_t *not_kept;		/* an array of sentences */
};

/* The mode in effect: require with a root certificate verifies the chain. */
unsigned replication_tls_strength(const struct replication_tls *tls);
/* Lowers the strength by one step. */
void	replication_tls_weaken(struct replication_tls *tls);

/* Adds what the text of a pg_hba.conf requires of physical replication. */
void	tls_in_use_read_hba(struct tls_in_use *use, const char *text);
/* Adds what a standby's connection string requires.  [worker] */
void	tls_in_use_read_conninfo(struct tls_in_use *use,
	    const struct postgres *pg, const char *conninfo);

/*
 * Both for the server in pg: {"sslmode", "sslrootcert", "evidence", "not_kept"}.
 * The caller owns the result.  [worker]
 */
json_t	*tls_in_use_describe(const struct postgres *pg);

/*
 * For "init --adopt": raises tls to what the primary requires, unless the user
 * has given a mode, and reports what is kept and what is not.  [worker]
 */
void	tls_in_use_adopt_primary(const struct postgres *pg, bool mode_given,
	    struct replication_tls *tls, struct findings *findings);

#endif
