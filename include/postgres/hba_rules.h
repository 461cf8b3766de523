/*
 * hba_rules.h - the rules in the text of a pg_hba.conf or pg_ident.conf.
 *
 * Lines are split as in PostgreSQL's hba.c.  Whether a rule is valid is left to
 * PostgreSQL.  Nothing here touches a disk.
 */
#ifndef FAILOVERD_HBA_RULES_H
#define FAILOVERD_HBA_RULES_H

#include <stdbool.h>
#include <stddef.h>

/* The rules between these two lines belong to one node alone. */
#define HBA_OWN_BEGIN	"# failoverd: begin of this node's own rules"
#define HBA_OWN_END	"# failoverd: end of this node's own rules"

struct hba_rule {
	unsigned first_line, last_line;
	bool own;
	/* With single spaces, only the quotes that matter, and CIDR addresses. */
	char *text;
	char *shown;		/* the same without passwords */
	/* Parts of a rule of pg_hba.conf, as in text; "" where it has none. */
	const char *type, *databases, *users, *address, *method;
	char *storage;		/* of those parts */
};

struct hba_rules {
	size_t count;
	struct hba_rule *rules;
};

/* 0, and the caller frees the rules; or -1 with errmsg, and there are none. */
int	hba_rules_parse(struct hba_rules *rules, const char *text, bool ident,
	    char *errmsg);
void	hba_rules_free(struct hba_rules *rules);

/* Does the line begin with that mark, after any blanks? */
bool	hba_is_mark(const char *line, const char *mark);
/* Is it certain that every client of the later rule matches the earlier one? */
bool	hba_rule_hides(const struct hba_rule *earlier,
	    const struct hba_rule *later);
/* Is the network, in CIDR form, certain to contain the other one? */
bool	hba_network_contains(const char *outer, const char *inner);

#endif
