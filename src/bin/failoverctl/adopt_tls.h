/*
 * adopt_tls.h - preserves the TLS that adopted servers require for replication.
 */
#ifndef FAILOVERD_ADOPT_TLS_H
#define FAILOVERD_ADOPT_TLS_H

#include "cli.h"
#include "core/settings.h"

/* The TLS settings planned for an adoption.  Initialize this struct to zero. */
struct tls_plan {
	struct replication_tls tls; /* settings that the cluster will get */
	/* the planned settings are stronger than the cluster's current ones */
	bool raises;
	/* some node loses TLS protection that it has now */
	bool loses;
};

/*
 * Plans the TLS settings for an observed node or, if all is true, for every
 * node in previews, and stores each node's TLS report in its preview as "tls".
 * Returns false, with the reason in answer, if the node cannot be adopted.
 */
bool adopt_tls_plan_observed(struct cli *cli, struct tls_plan *plan,
    const char *node, bool all, json_t *previews, const json_t *typed,
    struct answer *answer);
/*
 * Applies the planned TLS settings to the cluster.  Returns false, with the
 * reason in answer, on failure.
 */
bool adopt_tls_apply(struct cli *cli, const struct tls_plan *plan,
    struct answer *answer);
/*
 * Runs "clone-standby --adopt", including its TLS check and confirmation, and
 * returns the exit status.
 */
int adopt_tls_clone(struct cli *cli, json_t *args, struct answer *answer);

#endif
