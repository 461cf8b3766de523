/*
 * rules_in_effect.h - compares the rules that this node's PostgreSQL uses with
 * the cluster's, and puts those of a primary into a new configuration document.
 */
#ifndef FAILOVERD_RULES_IN_EFFECT_H
#define FAILOVERD_RULES_IN_EFFECT_H

#include "configuration/configuration.h"
#include "postgres/postgres.h"

/* What is known of pg_hba.conf or of pg_ident.conf on one node. */
struct rules_in_effect {
	/* The digest is "" while the rules are not fit to be compared. */
	char digest[CONFIGURATION_HEX_SIZE];
	/* The node has the rules that it has installed from the document. */
	bool are_installed;
	bool differ_on_standby;
};

struct rules_look {
	struct postgres pg;
	struct configuration_id id;
	char node[NAME_MAX_LEN + 1];
	uint32_t member_id, next_member;
	bool shares; /* The node is the primary, and has other members. */
	/* These come from the previous look.  The index is "ident". */
	struct rules_in_effect rules[2];
	/* This is the next document, which the caller frees, or NULL. */
	json_t *next;
};

/*
 * Updates look->rules, and makes look->next if the other nodes need these rules.
 * Returns 0, or -1 with errmsg.  [worker]
 */
int rules_in_effect_look(struct rules_look *look, char *errmsg);

#endif
