/*
 * origin_table.h - from which addresses the connections of the members come.
 *
 * pg_hba.conf lets the replication role in from there and from nowhere else.
 * PostgreSQL believes a name only when the address leads back to it, which in
 * most networks it does not; and a host may have more addresses than the one
 * that it is advertised as.  So that file gets numbers: those that the names
 * lead to, and those from which the members' agents come.
 */
#ifndef FAILOVERD_ORIGIN_TABLE_H
#define FAILOVERD_ORIGIN_TABLE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "core/limits.h"
#include "core/monotime.h"

#define ORIGINS_MAX	256	/* addresses */
#define ORIGIN_LEN	45	/* of one, as text */
#define ORIGIN_LINE_MAX	(NAME_MAX_LEN + ORIGIN_LEN + 16)

/*
 * What is known, as a plain table.  An address that was right once goes only
 * when others of its kind and node have been confirmed for ORIGIN_KEPT_MS
 * without it: not while names cannot be looked up.
 */
#define ORIGIN_KEPT_MS	600000
enum origin_kind { ORIGIN_NAME, ORIGIN_AGENT };
struct origin {
	char node[NAME_MAX_LEN + 1];
	char number[ORIGIN_LEN + 1];
	enum origin_kind kind;
	monotime_t seen;
};
struct origin_table {
	uint64_t version;	/* raised by whoever changes it */
	unsigned count;
	struct origin origins[ORIGINS_MAX];
};
/* Is it an address, and no name? */
bool	origin_is_number(const char *text);
/* True: it was not known. */
bool	origin_note(struct origin_table *table, const char *node,
	    const char *number, enum origin_kind kind, monotime_t now);
/* Those of this node and kind that are out of date; true: there were some. */
bool	origin_expire(struct origin_table *table, const char *node,
	    enum origin_kind kind, monotime_t now);
/* Is host a name, and known where that of this node leads?  table may be
 * NULL. */
bool	origin_replaces(const struct origin_table *table, const char *node,
	    const char *host);
/* A line each; the text is as long as size allows. */
void	origin_format(const struct origin_table *table, char *text,
	    size_t size);
void	origin_parse(struct origin_table *table, const char *text,
	    monotime_t now);

#endif
