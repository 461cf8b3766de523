/*
 * rule_list.h - the cluster's list of pg_hba.conf or pg_ident.conf rules, as text
 * with its comments.
 *
 * A node's file is the line RULE_LIST_HEAD, the list, and blocks of the node's
 * own rules between two marks.  Nothing here touches a disk.  The caller frees
 * each text; NULL and -1 come with errmsg.
 */
#ifndef FAILOVERD_RULE_LIST_H
#define FAILOVERD_RULE_LIST_H

#include "configuration/configuration.h"
#include "postgres/hba_rules.h"

#define RULE_LIST_HEAD	"# failoverd: all nodes share these rules; " \
	"change them with failoverctl hba."

/* The list in a node's file. */
char	*rule_list_shared(const char *file, char *errmsg);
/*
 * The node's file with another list.  A block of its own rules stays at the top
 * or at the end, or else before the next rule that is still in the list.
 */
char	*rule_list_merge(const char *list, const char *file, bool ident,
	    char *errmsg);
/* A digest of the shared rules that ignores comments and spacing. */
int	rule_list_digest(const char *text, bool ident,
	    char hex[CONFIGURATION_HEX_SIZE], char *errmsg);
/* The first of the rules that says the same as that one, or NULL. */
const struct hba_rule *rule_list_find(const struct hba_rules *rules,
	    const struct hba_rule *rule);
/* The start of that line, counted from 1, or the end of the text. */
const char *rule_list_line(const char *text, unsigned number);

#endif
