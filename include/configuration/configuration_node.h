/*
 * configuration_node.h - the cluster's configuration and this node's files.
 *
 * All functions block, and return -1 or NULL with errmsg on an error.  [worker]
 */
#ifndef FAILOVERD_CONFIGURATION_NODE_H
#define FAILOVERD_CONFIGURATION_NODE_H

#include "configuration/configuration.h"
#include "postgres/postgres.h"

/* The ending of the copy that is kept when a list of rules is replaced. */
#define CONFIGURATION_PREVIOUS	".previous"

/* ---- configuration_install.c ---- */

struct configuration_install {
	struct configuration_id id;
	const char *node;
	uint32_t member_id;
	bool starting;		/* PostgreSQL is about to be started */
	/* results */
	bool changed;		/* PostgreSQL has to read its files again */
	bool untried;		/* PostgreSQL has not yet started with some of
				 * the settings that need a restart */
};

/*
 * Writes the stored configuration into the node's files.  This may be repeated,
 * and does nothing unless PostgreSQL runs or is about to be started.
 */
int	configuration_install(const struct postgres *pg,
	    struct configuration_install *install, char *errmsg);

/* ---- configuration_node.c ---- */

/*
 * What the node's files say, for failoverctl; the caller owns the result.
 *   "cluster", "own"	{name: value} of the two files of `config set`
 *   "altered"		the same of postgresql.auto.conf
 *   "patroni"		the parameters that Patroni had set on all nodes
 *   "pg_hba.conf", "pg_ident.conf"
 *			only with_rules: {"text", "own", "digest"}, that is the
 *			file without and with the node's own rules, and
 *			rule_list_digest() of it with all that it includes
 */
json_t	*configuration_node_facts(const struct postgres *pg, bool with_rules,
	    char *errmsg);

/*
 * Has PostgreSQL check what the document would change on this node.  Returns
 * {file: digest} of each new list of rules with all that it includes here.
 */
json_t	*configuration_node_check(const struct postgres *pg, const char *node,
	    const json_t *document, char *errmsg);

#endif
