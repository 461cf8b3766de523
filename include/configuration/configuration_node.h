/*
 * configuration_node.h - applies the cluster-wide configuration to this node's
 * files.
 *
 * All functions block, and return -1 or NULL with errmsg set on error.
 * [worker]
 */
#ifndef FAILOVERD_CONFIGURATION_NODE_H
#define FAILOVERD_CONFIGURATION_NODE_H

#include "configuration/configuration.h"
#include "postgres/postgres.h"

/*
 * Suffix of the backup copy made when pg_hba.conf or pg_ident.conf is replaced.
 */
#define CONFIGURATION_PREVIOUS ".previous"

/* ---- configuration_install.c ---- */

struct configuration_install {
	struct configuration_id id;
	const char *node;
	uint32_t member_id;
	bool starting; /* PostgreSQL is about to be started */
	/* The node has just become the primary, so edits of its rules are undone. */
	bool promoted;
	/* Results of configuration_install(). */
	bool was_skipped; /* PostgreSQL was not running. */
	bool changed;	  /* PostgreSQL must reload its configuration */
	/*
	 * some settings that need a restart have new values with which
	 * PostgreSQL has never started
	 */
	bool untried;
	/* This is the text of an event about replaced edits, or "". */
	char event[TEXT_MAX_LEN + 1];
};

/*
 * Writes the stored configuration into the node's files.  Safe to call
 * repeatedly.  Does nothing unless PostgreSQL is running or is about to be
 * started.
 */
int configuration_install(const struct postgres *pg,
    struct configuration_install *install, char *errmsg);

/* ---- configuration_node.c ---- */

/*
 * Describes the node's configuration files for failoverctl.  The caller owns
 * the result, which has these keys:
 *   "cluster", "own"	{name: value} of the two files of `config set`
 *   "altered"		{name: value} of postgresql.auto.conf
 *   "patroni"		the parameters that Patroni had set on all nodes
 *   "paths"		the user's config_file, hba_file and ident_file
 *   "pg_hba.conf", "pg_ident.conf"
 *			only if with_rules is set: "text" is the file without
 *			the node-specific rules, "own" the whole file if it has
 *			any, and "digest" the rule_list_digest() of the file
 *			together with the files that it includes
 */
json_t *configuration_node_facts(const struct postgres *pg, bool with_rules,
    char *errmsg);

/*
 * Has PostgreSQL validate the changes that the document would make on this
 * node.  Returns {file: digest} for each changed rule file; the digest also
 * covers the files that the rule file includes on this node.  Returns
 * {"objections": [text]} if anything is rejected.
 */
json_t *configuration_node_check(const struct postgres *pg, const char *node,
    const json_t *document);

/*
 * Checks that the running server could start again with its present files.
 * lines are as for postgres_keep_conf().  Returns 0, or -1 with errmsg.
 */
int configuration_node_check_start(const struct postgres *pg, const char *lines,
    char *errmsg);

#endif
