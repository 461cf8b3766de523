/*
 * rule_list.h - the cluster-wide list of pg_hba.conf or pg_ident.conf rules,
 * kept as text with its comments.
 *
 * A node's file consists of the line RULE_LIST_HEAD, the cluster-wide list, and
 * blocks of node-specific rules between two marker lines.  These functions do
 * no disk I/O.  The caller frees any returned text.  On error they return NULL
 * or -1 with errmsg set.
 */
#ifndef FAILOVERD_RULE_LIST_H
#define FAILOVERD_RULE_LIST_H

#include "configuration/configuration.h"
#include "postgres/hba_rules.h"

#define RULE_LIST_HEAD                                                         \
	"# failoverd: all nodes share these rules; "                           \
	"change them with failoverctl hba."

/* Extracts the cluster-wide rules from the contents of a node's file. */
char *rule_list_shared(const char *file, char *errmsg);
/*
 * Returns the contents of a node's file with the cluster-wide rules replaced by
 * "list".  A block of node-specific rules stays at the top or at the end of the
 * file if it was there; otherwise it goes before the rule that followed it.  If
 * that rule is gone, it goes after the nearest earlier rule that is left.
 */
char *rule_list_merge(const char *list, const char *file, bool ident,
    char *errmsg);
/*
 * Returns the part "primary" of a document's list, or NULL unless the present
 * text of the list is what an agent has taken from its primary.
 */
const json_t *rule_list_primary(const json_t *list);
/* A digest of the shared rules that ignores comments and spacing. */
int rule_list_digest(const char *text, bool ident,
    char hex[CONFIGURATION_HEX_SIZE], char *errmsg);
/* Returns the first entry in "rules" that is equivalent to "rule", or NULL. */
const struct hba_rule *rule_list_find(const struct hba_rules *rules,
    const struct hba_rule *rule);
/*
 * Returns the start of the given line of text, counting from 1, or the end of
 * the text if it has fewer lines.
 */
const char *rule_list_line(const char *text, unsigned number);

#endif
