/*
 * origin_table.h - the addresses from which the members connect.
 *
 * pg_hba.conf accepts the replication role only from these addresses.  Host
 * names are not enough: PostgreSQL accepts a name only if a reverse lookup of
 * the client address returns it, which fails in most networks, and a host may
 * have more addresses than the one it advertises.  So pg_hba.conf lists numeric
 * addresses: those that the members' names resolve to, and those from which the
 * members' agents connect.
 */
#ifndef FAILOVERD_ORIGIN_TABLE_H
#define FAILOVERD_ORIGIN_TABLE_H

#include <stddef.h>
#include <stdint.h>

#include "core/limits.h"
#include "core/monotime.h"

#define ORIGINS_MAX	256 /* maximum number of addresses */
#define ORIGIN_LEN	45  /* maximum length of an address as text */
#define ORIGIN_LINE_MAX (NAME_MAX_LEN + ORIGIN_LEN + 16)

/*
 * An address is removed only after other addresses of the same kind and node
 * have been confirmed for ORIGIN_KEPT_MS without it.  Nothing is therefore
 * removed while name resolution is failing.
 */
#define ORIGIN_KEPT_MS 600000
enum origin_kind {
	ORIGIN_NAME,
	ORIGIN_AGENT,
	ORIGIN_USED /* the one to which this node connects; not for pg_hba.conf */
};
struct origin {
	char node[NAME_MAX_LEN + 1];
	char number[ORIGIN_LEN + 1];
	enum origin_kind kind;
	monotime_t seen;
};
struct origin_table {
	uint64_t version; /* callers increment this after each change */
	unsigned count;
	struct origin origins[ORIGINS_MAX];
};
/* Returns true if the text is a numeric address and not a host name. */
bool origin_is_number(const char *text);
/* Adds or confirms an address.  Returns true if the address is new. */
bool origin_note(struct origin_table *table, const char *node,
    const char *number, enum origin_kind kind, monotime_t now);
/*
 * Removes the outdated addresses of this node and kind.  Returns true if any
 * were removed.
 */
bool origin_expire(struct origin_table *table, const char *node,
    enum origin_kind kind, monotime_t now);
/*
 * Returns true if host is a name and the table has resolved addresses for the
 * node.  table may be NULL.
 */
bool origin_replaces(const struct origin_table *table, const char *node,
    const char *host);
/* Returns the node's address of the kind ORIGIN_USED, or "". */
const char *origin_used(const struct origin_table *table, const char *node);
/* Replaces that address, or removes it for "".  Returns true if it has changed. */
bool origin_use(struct origin_table *table, const char *node,
    const char *number, monotime_t now);
/* Formats one address per line, and omits the lines that do not fit. */
void origin_format(const struct origin_table *table, char *text, size_t size);
void origin_parse(struct origin_table *table, const char *text, monotime_t now);

#endif
