/*
 * member_address.c - where to connect to a member.
 *
 * Agents know each other by key, but PostgreSQL believes any server that has the
 * cluster's system identifier.  After a swap of addresses, the agents must
 * therefore keep it from the wrong one until the new addresses are known.
 */
#include "execute/member_address.h"

#include <string.h>

#include "core/mutant.h"
#include "core/shorten.h"

bool
member_address_host(const struct member *member, char host[ADDRESS_MAX_LEN + 1],
    char port[16])
{
	const bool is_witness = member->pg_address[0] == '\0';
	char errmsg[ERRMSG_MAX];

	return conf_split_address(is_witness ? member->address :
					       member->pg_address,
		   is_witness ? "7432" : "5432", host, ADDRESS_MAX_LEN + 1,
		   port, 16, errmsg) == 0;
}

const char *
member_address_number(const struct server *server, const struct member *member)
{
	const char *number = origin_used(&server->origins, member->name);
	char host[ADDRESS_MAX_LEN + 1], port[16];

	return number[0] != '\0' && member_address_host(member, host, port) &&
		!origin_is_number(host) ?
	    number :
	    "";
}

const char *
member_address_numeric(const struct server *server, const struct member *member,
    const char *address, char text[ADDRESS_MAX_LEN + 1])
{
	const char *number = member_address_number(server, member);
	const size_t len = strcspn(address, ":");
	char host[ADDRESS_MAX_LEN + 1], port[16];

	if (number[0] == '\0' || !member_address_host(member, host, port) ||
	    strlen(host) != len || strncmp(host, address, len) != 0)
		return address;
	shorten_format(text, ADDRESS_MAX_LEN + 1,
	    strchr(number, ':') != NULL ? "[%s]%s" : "%s%s", number,
	    address + len);
	return text;
}

bool
member_address_is_taken(const struct server *server,
    const struct member *member)
{
	const struct local *local = server->local;
	const char *said = member != NULL ? local_advertised(local, member) :
					    NULL;
	char text[2][ADDRESS_MAX_LEN + 1];

	if (member == NULL || RULE_OFF("address-taken") ||
	    (said != NULL && address_is_same(said, member->address, "7432")))
		return false;
	for (uint32_t i = 0; i < local->state.member_count; i++) {
		const struct member *other = &local->state.members[i];

		said = local_advertised(local, other);
		if (other->id == member->id || said == NULL)
			continue;
		if (address_is_same(said, member->address, "7432") ||
		    address_is_same(member_address_numeric(server, other,
					other->pg_address, text[0]),
			member_address_numeric(server, member,
			    member->pg_address, text[1]),
			"5432"))
			return true;
	}
	return false;
}

bool
member_address_is_mistaken(const struct local *local)
{
	const struct member *self = state_member(&local->state,
	    local_self(local));
	const char *own = local->conf.pg_advertise;

	if (self == NULL || own[0] == '\0' || RULE_OFF("address-mistaken") ||
	    address_is_same(self->pg_address, own, "5432"))
		return false;
	for (uint32_t i = 0; i < local->state.member_count; i++)
		if (address_is_same(local->state.members[i].pg_address, own,
			"5432"))
			return true;
	return false;
}

void
member_address_conninfo(const struct server *server,
    const struct member *member, char conninfo[POSTGRES_CONNINFO_MAX])
{
	char host[ADDRESS_MAX_LEN + 1], port[16], errmsg[ERRMSG_MAX];
	struct postgres pg = server->pg;

	pg.tls = server->local->state.settings.tls;
	conninfo[0] = '\0';
	if (member != NULL && !member_address_is_taken(server, member) &&
	    member_address_host(member, host, port))
		(void)postgres_conninfo(&pg, host,
		    member_address_number(server, member), port, "failoverd",
		    NULL, conninfo, errmsg);
}
