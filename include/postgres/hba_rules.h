/*
 * hba_rules.h - parses the text of a pg_hba.conf or pg_ident.conf into rules.
 *
 * Lines are split as in PostgreSQL's hba.c.  Validating a rule is left to
 * PostgreSQL.  No function here does any I/O.
 */
#ifndef FAILOVERD_HBA_RULES_H
#define FAILOVERD_HBA_RULES_H

#include <stddef.h>

#include "lib/text_buffer.h"

/* The rules between these two marker lines apply to one node only. */
#define HBA_OWN_BEGIN "# failoverd: begin of this node's own rules"
#define HBA_OWN_END   "# failoverd: end of this node's own rules"

struct hba_rule {
	unsigned first_line, last_line;
	bool own;
	/*
	 * The normalized rule: single spaces, no needless quotes, CIDR
	 * addresses.
	 */
	char *text;
	char *shown; /* the rule's text with passwords masked */
	/*
	 * The normalized fields of a pg_hba.conf rule; "" if a field is absent.
	 */
	const char *type, *databases, *users, *address, *method;
	char *storage; /* buffer that the fields point into */
};

struct hba_rules {
	size_t count;
	struct hba_rule *rules;
};

/*
 * Returns 0 with rules that the caller must free, or -1 with errmsg and no
 * rules.
 */
int hba_rules_parse(struct hba_rules *rules, const char *text, bool ident,
    char *errmsg);
void hba_rules_free(struct hba_rules *rules);

/*
 * Adds one line to out, joined with its backslash continuation lines, and counts
 * them in *number.  Returns the rest of the text.
 */
const char *hba_take_line(const char *text, struct text_buffer *out,
    unsigned *number);
/*
 * Moves *at to the next token, and returns its length with any quotes, or 0 at a
 * comment or the end of the line.  A comma right after it continues the field.
 */
size_t hba_next_token(const char **at);
/* Returns true if a normalized field lists the token. */
bool hba_field_has(const char *field, const char *token, size_t len);

/* Returns true if the line starts with the marker, ignoring leading blanks. */
bool hba_is_mark(const char *line, const char *mark);
/*
 * Returns true if every client that matches the later rule is certain to match
 * the earlier rule too.
 */
bool hba_rule_hides(const struct hba_rule *earlier,
    const struct hba_rule *later);
/*
 * Returns true if the outer CIDR network is certain to contain the inner one.
 */
bool hba_network_contains(const char *outer, const char *inner);

#endif
