/*
 * adopt_tls.h - keeps the TLS that adopted servers require for replication.
 */
#ifndef FAILOVERD_ADOPT_TLS_H
#define FAILOVERD_ADOPT_TLS_H

#include "cli.h"
#include "core/settings.h"

/* Starts out as all zero. */
struct tls_plan {
	struct replication_tls tls;	/* what the cluster is to have */
	bool raises;			/* that is more than it has now */
	bool loses;			/* some protection is not kept */
};

/*
 * Prints what becomes of one node's protection, and adds it to the plan.  look
 * is the answer to "tls-look", and gets the printed lines as "notes".  typed has
 * the values of --set, and may be NULL.
 */
void	adopt_tls_plan(struct cli *cli, struct tls_plan *plan, const char *node,
	    json_t *look, const json_t *typed);
/*
 * The same for an observed node, and with all for every other key of looks too.
 * Each of looks gets a member "tls".  False: answer says why that node cannot be
 * adopted.
 */
bool	adopt_tls_plan_observed(struct cli *cli, struct tls_plan *plan,
	    const char *node, bool all, json_t *looks, const json_t *typed,
	    struct answer *answer);
/* Changes the cluster's settings.  False: answer says why it could not. */
bool	adopt_tls_apply(struct cli *cli, const struct tls_plan *plan,
	    struct answer *answer);
/* Makes the request of "clone-standby --adopt"; returns its exit status. */
int	adopt_tls_clone(struct cli *cli, json_t *args, struct answer *answer);

#endif
