/*
 * postgres_listen.c - computes listen_addresses for the local PostgreSQL.
 *
 * The server must be reachable at this node's advertised address, even if its
 * configuration was copied from another node.  That one address is all that may
 * ever be added to a list of the user's.  While the host lacks it, as early in a
 * boot, the start waits: PostgreSQL would not listen there once it has come.
 */
#include "postgres/postgres.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netdb.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/shorten.h"
#include "core/texts.h"
#include "host/postgres_setting.h"
#include "host/postgres_value.h"
#include "lib/fail.h"

#define NUMBERS_MAX 8
#define EVERYWHERE  "*"
/* prefix in POSTGRES_LISTEN_MARK if the list came from ALTER SYSTEM */
#define ALTERED "ALTER SYSTEM: "

/* The IP addresses that a host name resolves to on this host. */
struct ip_addresses {
	unsigned count;
	struct sockaddr_storage address[NUMBERS_MAX];
};

static socklen_t
length_of(const struct sockaddr_storage *address)
{
	return address->ss_family == AF_INET6 ? sizeof(struct sockaddr_in6) :
						sizeof(struct sockaddr_in);
}

static void
resolve_host(const char *host, struct ip_addresses *numbers)
{
	struct addrinfo hints = { .ai_family = AF_UNSPEC,
		.ai_socktype = SOCK_STREAM },
			*list = NULL, *ai;

	numbers->count = 0;
	if (getaddrinfo(host, NULL, &hints, &list) != 0)
		return;
	for (ai = list; ai != NULL && numbers->count < NUMBERS_MAX;
	     ai = ai->ai_next)
		if ((ai->ai_family == AF_INET || ai->ai_family == AF_INET6) &&
		    ai->ai_addrlen <= sizeof(struct sockaddr_storage))
			memcpy(&numbers->address[numbers->count++], ai->ai_addr,
			    ai->ai_addrlen);
	freeaddrinfo(list);
}

static bool
is_same_number(const struct sockaddr_storage *a,
    const struct sockaddr_storage *b)
{
	if (a->ss_family != b->ss_family)
		return false;
	if (a->ss_family == AF_INET)
		return ((const struct sockaddr_in *)a)->sin_addr.s_addr ==
		    ((const struct sockaddr_in *)b)->sin_addr.s_addr;
	return memcmp(&((const struct sockaddr_in6 *)a)->sin6_addr,
		   &((const struct sockaddr_in6 *)b)->sin6_addr,
		   sizeof(struct in6_addr)) == 0;
}

static bool
is_loopback(const struct sockaddr_storage *address)
{
	const struct in6_addr *v6 =
	    &((const struct sockaddr_in6 *)address)->sin6_addr;

	if (address->ss_family == AF_INET)
		return ntohl(((const struct sockaddr_in *)address)
				 ->sin_addr.s_addr) >>
		    24 ==
		    127;
	return IN6_IS_ADDR_LOOPBACK(v6);
}

static bool
is_any(const struct sockaddr_storage *address)
{
	if (address->ss_family == AF_INET)
		return ((const struct sockaddr_in *)address)->sin_addr.s_addr ==
		    INADDR_ANY;
	return IN6_IS_ADDR_UNSPECIFIED(&((const struct sockaddr_in6 *)address)
					    ->sin6_addr);
}

/*
 * Returns true if the address can be bound.  The kernel may be configured to
 * allow binding nonlocal addresses too.
 */
static bool
is_local(const struct sockaddr_storage *address)
{
	int fd = socket(address->ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
	bool local;

	if (fd < 0)
		return false;
	local = bind(fd, (const struct sockaddr *)address,
		    length_of(address)) == 0;
	close(fd);
	return local;
}

static void
number_text(const struct sockaddr_storage *address, char *text, size_t size)
{
	if (getnameinfo((const struct sockaddr *)address, length_of(address),
		text, (socklen_t)size, NULL, 0, NI_NUMERICHOST) != 0)
		text[0] = '\0';
}

/* ---- addresses that must be added ---- */

/* A comparison of the user's listen_addresses with the advertised addresses. */
struct listen_coverage {
	struct ip_addresses resolved;	/* all those of the advertised host */
	struct ip_addresses advertised; /* those that this host has */
	bool covered[NUMBERS_MAX];
	/* some entry is an advertised address that this host lacks */
	bool awaits_advertised;
	/* an entry that covers an advertised address, or else any on a network */
	char found[POSTGRES_ADDRESS_MAX];
	/* the entries that this host can bind */
	char kept[POSTGRES_LISTEN_MAX];
};

static void
judge_local(struct listen_coverage *j, const struct sockaddr_storage *number)
{
	bool is_better = j->found[0] == '\0' && !is_loopback(number);

	for (unsigned k = 0; k < j->advertised.count; k++)
		if (is_same_number(number, &j->advertised.address[k]) ||
		    (is_any(number) &&
			number->ss_family ==
			    j->advertised.address[k].ss_family))
			is_better = j->covered[k] = true;
	if (is_better)
		number_text(number, j->found, sizeof(j->found));
}

static void
judge_entry(struct listen_coverage *j, const char *entry)
{
	struct ip_addresses numbers;
	bool local = false;

	resolve_host(entry, &numbers);
	for (unsigned i = 0; i < numbers.count; i++) {
		const struct sockaddr_storage *number = &numbers.address[i];

		if (is_local(number)) {
			local = true;
			judge_local(j, number);
			continue;
		}
		for (unsigned k = 0; k < j->resolved.count; k++)
			j->awaits_advertised |= is_same_number(number,
			    &j->resolved.address[k]);
	}
	if (local)
		text_join(j->kept, sizeof(j->kept), ",", "%s", entry);
}

/*
 * Finds the local addresses of the advertised host.  A host's own name often
 * resolves to a loopback address locally but not on other hosts, so loopback
 * addresses count only for "localhost" and numeric addresses.
 */
static void
find_advertised(const char *host, struct listen_coverage *j)
{
	const bool here = strcasecmp(host, "localhost") == 0 ||
	    strchr(host, ':') != NULL ||
	    host[strspn(host, "0123456789.")] == '\0';

	resolve_host(host, &j->resolved);
	for (unsigned i = 0; i < j->resolved.count; i++) {
		const struct sockaddr_storage *number = &j->resolved.address[i];

		if (is_local(number) && (here || !is_loopback(number)))
			j->advertised.address[j->advertised.count++] = *number;
	}
}

/*
 * Sets the list and the address that was found.  Returns false, and changes
 * nothing, if the host has no such address now.
 */
static bool
make_list(const char *host, struct postgres_listen *listen)
{
	struct listen_coverage j = { .awaits_advertised = false };
	const char *rest = listen->users;
	bool complete = true;
	char entry[256];

	find_advertised(host, &j);
	while (postgres_next_item(&rest, entry, sizeof(entry)))
		judge_entry(&j, entry);
	listen->awaits_advertised = j.awaits_advertised;
	/* Another address of the list does not replace one that is missing. */
	if (j.advertised.count == 0 &&
	    (j.found[0] == '\0' || listen->found[0] != '\0'))
		return false;
	for (unsigned i = 0; i < j.advertised.count; i++) {
		if (j.covered[i])
			continue;
		complete = false;
		number_text(&j.advertised.address[i], j.found, sizeof(j.found));
		text_join(j.kept, sizeof(j.kept), ",", "%s", j.found);
	}
	snprintf(listen->list, sizeof(listen->list), "%s",
	    complete ? "" : j.kept);
	memcpy(listen->found, j.found, sizeof(listen->found));
	return true;
}

bool
postgres_can_listen(const char *list)
{
	struct listen_coverage j = { .awaits_advertised = false };
	char entry[256];

	while (postgres_next_item(&list, entry, sizeof(entry))) {
		if (strcmp(entry, EVERYWHERE) == 0)
			return true;
		judge_entry(&j, entry);
	}
	return j.kept[0] != '\0';
}

/* ---- reusing the previous result ---- */

static bool
is_still_there(const char *address)
{
	struct ip_addresses numbers;

	resolve_host(address, &numbers);
	return numbers.count > 0 && is_local(&numbers.address[0]);
}

/*
 * Takes the result in owned.conf if it was computed from the same input.  A new
 * list would not take effect while the server runs, and a failover must not
 * wait for name lookups.
 */
static void
recall(const struct postgres *pg, struct postgres_listen *listen)
{
	char stored[POSTGRES_LISTEN_MAX];
	const char *last;

	if (!postgres_find_setting(pg->owned_file, POSTGRES_LISTEN_MARK, NULL,
		stored, sizeof(stored)) ||
	    strcmp(stored, listen->mark) != 0)
		return;
	postgres_find_setting(pg->owned_file, POSTGRES_LISTEN_FOUND, NULL,
	    listen->found, sizeof(listen->found));
	/* A file of version 0.4.0 may have all addresses in place of the list. */
	if (!postgres_find_setting(pg->owned_file, "listen_addresses", NULL,
		stored, sizeof(stored)) ||
	    strcmp(stored, EVERYWHERE) == 0 ||
	    strcmp(stored, listen->users) == 0)
		return;
	memcpy(listen->list, stored, sizeof(listen->list));
	/* An address that was added is the last one. */
	last = strrchr(stored, ',');
	shorten_copy(listen->found, sizeof(listen->found),
	    last != NULL ? last + 1 : stored);
}

/* ---- the user's setting ---- */

/*
 * Recovers a listen_addresses that the user had set with ALTER SYSTEM.  An
 * insufficient value is removed from postgresql.auto.conf, where it would
 * override owned.conf, and is kept in POSTGRES_LISTEN_MARK from then on.
 */
static bool
recall_altered(const struct postgres *pg, char *list, size_t size)
{
	char mark[POSTGRES_LISTEN_MAX], ours[POSTGRES_LISTEN_MAX];
	const char *at;

	if (!postgres_find_setting(pg->owned_file, "listen_addresses", NULL,
		ours, sizeof(ours)) ||
	    !postgres_find_setting(pg->owned_file, POSTGRES_LISTEN_MARK, NULL,
		mark, sizeof(mark)) ||
	    !text_starts(mark, ALTERED))
		return false;
	at = strchr(mark + strlen(ALTERED), ' ');
	snprintf(list, size, "%s", at != NULL ? at + 1 : "");
	return at != NULL;
}

/*
 * Finds the user's listen_addresses; returns false if it is not set.  *source
 * becomes ALTERED if the value came from ALTER SYSTEM, otherwise "".
 */
static bool
find_users(const struct postgres *pg, const char **source,
    struct postgres_listen *listen)
{
	char *list = listen->users;
	const size_t size = sizeof(listen->users);

	*source = "";
	listen->is_only_ours = true;
	if (pg->listen_addresses[0] != '\0') {
		snprintf(list, size, "%s", pg->listen_addresses);
		return true;
	}
	*source = ALTERED;
	listen->is_only_ours =
	    !postgres_find_setting(PATH_JOIN(pg->data_dir,
				       "postgresql.auto.conf"),
		"listen_addresses", NULL, list, size);
	if (!listen->is_only_ours || recall_altered(pg, list, size))
		return true;
	*source = "";
	listen->is_only_ours = false;
	return postgres_find_setting(pg->config_file, "listen_addresses",
	    pg->owned_file, list, size);
}

static bool
has_everywhere(const char *list)
{
	char entry[256];

	while (postgres_next_item(&list, entry, sizeof(entry)))
		if (strcmp(entry, EVERYWHERE) == 0)
			return true;
	return false;
}

void
postgres_listen(const struct postgres *pg, const char *link_address,
    struct postgres_listen *listen)
{
	const char *source;

	memset(listen, 0, sizeof(*listen));
	if (!find_users(pg, &source, listen)) {
		snprintf(listen->list, sizeof(listen->list), EVERYWHERE);
		return;
	}
	if (has_everywhere(listen->users))
		return;
	snprintf(listen->mark, sizeof(listen->mark), "%s%s %s", source,
	    pg->host, listen->users);
	recall(pg, listen);
	if ((listen->found[0] != '\0' && is_still_there(listen->found)) ||
	    make_list(pg->host, listen))
		return;
	/*
	 * An advertised address that the host has never had is forwarded to it.  One
	 * that it has had, or that the list names, is only late.
	 */
	listen->is_unreachable = listen->found[0] != '\0' ||
	    listen->awaits_advertised || link_address == NULL ||
	    link_address[0] == '\0' || !make_list(link_address, listen);
}

int
postgres_check_listen(const struct postgres *pg, const char *link_address,
    bool is_alone, char *errmsg)
{
	struct postgres_listen listen;

	postgres_listen(pg, link_address, &listen);
	if (!listen.is_unreachable)
		return 0;
	if (listen.found[0] != '\0' || listen.awaits_advertised)
		return fail(errmsg,
		    "waiting for this host to get its address %s; if that is "
		    "gone for good, name another in listen_addresses",
		    listen.found[0] != '\0' ? listen.found : pg->host);
	if (is_alone)
		return 0;
	return fail(errmsg,
	    "other nodes could not reach it; add to listen_addresses the "
	    "address of this host that %s leads to",
	    pg->host);
}
