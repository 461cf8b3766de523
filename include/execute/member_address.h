/*
 * member_address.h - where to connect to a member.
 *
 * A host name is replaced by the IP address that origins.c has chosen for it, so
 * that no connection between members waits for a name server.
 */
#ifndef FAILOVERD_MEMBER_ADDRESS_H
#define FAILOVERD_MEMBER_ADDRESS_H

#include "execute/server.h"
#include "postgres/postgres_conninfo.h"

/* Gives the host of the member's PostgreSQL, or that of a witness's agent. */
bool member_address_host(const struct member *member,
    char host[ADDRESS_MAX_LEN + 1], char port[16]);
/* Returns the IP address of that host, or "" if it is not a known name. */
const char *member_address_number(const struct server *server,
    const struct member *member);
/*
 * Returns address, which is one of the member's, with an IP address in place of a
 * known name.  The result may be stored in text.
 */
const char *member_address_numeric(const struct server *server,
    const struct member *member, const char *address,
    char text[ADDRESS_MAX_LEN + 1]);
/*
 * Returns true if the member's address now leads to another member, so that nothing
 * may be streamed or copied from there.  member may be NULL.
 */
bool member_address_is_taken(const struct server *server,
    const struct member *member);
/* Gives the way to the member's PostgreSQL as REPLICATION_ROLE, or "". */
void member_address_conninfo(const struct server *server,
    const struct member *member, char conninfo[POSTGRES_CONNINFO_MAX]);
/* Returns true while the others take this node's PostgreSQL for another member's. */
bool member_address_is_mistaken(const struct local *local);

#endif
