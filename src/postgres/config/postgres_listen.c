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
#include "postgres/postgres_fallback.h"

#define NUMBERS_MAX 8
#define TEST_MS	    5000
#define EVERYWHERE  "*"
/* prefix in POSTGRES_LISTEN_MARK of a list that belongs in postgresql.auto.conf */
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
	/* some entry is reachable from other hosts */
	bool is_reachable;
	/* an entry that covers an advertised address */
	char found[POSTGRES_ADDRESS_MAX];
	/* the entries that this host can bind */
	char kept[POSTGRES_LISTEN_MAX];
};

static void
judge_local(struct listen_coverage *j, const struct sockaddr_storage *number)
{
	j->is_reachable = j->is_reachable || !is_loopback(number);
	for (unsigned k = 0; k < j->advertised.count; k++) {
		const struct sockaddr_storage *one = &j->advertised.address[k];

		if (is_same_number(number, one) ||
		    (is_any(number) && number->ss_family == one->ss_family)) {
			j->covered[k] = true;
			number_text(number, j->found, sizeof(j->found));
		}
	}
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
	    (!j.is_reachable || listen->found[0] != '\0'))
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
	listen->is_advertised = j.advertised.count > 0;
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
 * Takes the result in owned.conf, and returns true if that was computed from the
 * same input.
 */
static bool
recall(const struct postgres *pg, struct postgres_listen *listen)
{
	char stored[POSTGRES_LISTEN_MAX];
	const char *last;

	if (!postgres_find_setting(pg->owned_file, POSTGRES_LISTEN_MARK, NULL,
		stored, sizeof(stored)) ||
	    strcmp(stored, listen->mark) != 0)
		return false;
	listen->is_advertised = postgres_find_setting(pg->owned_file,
	    POSTGRES_LISTEN_FOUND, NULL, listen->found, sizeof(listen->found));
	if (!postgres_find_setting(pg->owned_file, "listen_addresses", NULL,
		stored, sizeof(stored)) ||
	    strcmp(stored, listen->users) == 0)
		return true;
	/* A file of version 0.4.0 may have all addresses in place of the list. */
	if (strcmp(stored, EVERYWHERE) == 0)
		return false;
	memcpy(listen->list, stored, sizeof(listen->list));
	/* An address that was added is the last one. */
	last = strrchr(stored, ',');
	shorten_copy(listen->found, sizeof(listen->found),
	    last != NULL ? last + 1 : stored);
	return true;
}

/* ---- the user's setting ---- */

bool
postgres_find_removed_listen(const struct postgres *pg, char *list, size_t size)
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

/* A setting that an error in the files hides has not been removed by the user. */
static bool
find_kept(const struct postgres *pg, char *list, size_t size)
{
	char errmsg[ERRMSG_MAX];

	return (postgres_find_setting(PATH_JOIN(pg->state_dir,
					  POSTGRES_KEPT_AUTO),
		    "listen_addresses", NULL, list, size) ||
		   postgres_find_setting(PATH_JOIN(pg->state_dir,
					     POSTGRES_KEPT_CONF),
		       "listen_addresses", pg->owned_file, list, size)) &&
	    strcmp(list, EVERYWHERE) != 0 &&
	    postgres_test_conf(pg, pg->config_file, TEST_MS, errmsg) != 0;
}

/*
 * Finds the user's listen_addresses; returns false if it is not set.  *source
 * becomes ALTERED if only the mark has the value, otherwise "".
 */
static bool
find_users(const struct postgres *pg, const char **source,
    struct postgres_listen *listen)
{
	char *list = listen->users;
	const size_t size = sizeof(listen->users);

	*source = "";
	if (pg->listen_addresses[0] != '\0') {
		snprintf(list, size, "%s", pg->listen_addresses);
		listen->is_only_ours = true;
		return true;
	}
	if (postgres_find_setting(PATH_JOIN(pg->data_dir, POSTGRES_AUTO_CONF),
		"listen_addresses", NULL, list, size))
		return true;
	if (postgres_find_removed_listen(pg, list, size)) {
		*source = ALTERED;
		listen->is_only_ours = true;
		return true;
	}
	if (postgres_find_setting(pg->config_file, "listen_addresses",
		pg->owned_file, list, size))
		return true;
	listen->is_only_ours = find_kept(pg, list, size);
	return listen->is_only_ours;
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

static bool
find_forwarded(const char *link_address, struct postgres_listen *listen)
{
	if (listen->found[0] != '\0' && is_still_there(listen->found))
		return true;
	if (link_address == NULL || link_address[0] == '\0' ||
	    !make_list(link_address, listen))
		return false;
	listen->is_advertised = false;
	return true;
}

void
postgres_listen(const struct postgres *pg, const char *link_address,
    struct postgres_listen *listen)
{
	const char *source;

	memset(listen, 0, sizeof(*listen));
	if (!find_users(pg, &source, listen)) {
		listen->users[0] = '\0';
		snprintf(listen->list, sizeof(listen->list), EVERYWHERE);
		return;
	}
	if (has_everywhere(listen->users))
		return;
	snprintf(listen->mark, sizeof(listen->mark), "%s%s %s", source,
	    pg->host, listen->users);
	/* A failover must not wait for name lookups. */
	if (recall(pg, listen) &&
	    (listen->is_advertised ? is_still_there(listen->found) :
				     link_address == NULL))
		return;
	if (make_list(pg->host, listen))
		return;
	/*
	 * An advertised address that the host has had, or that the list names, is
	 * only late.  Any other is forwarded to it.
	 */
	listen->is_unreachable = listen->is_advertised ||
	    listen->awaits_advertised || !find_forwarded(link_address, listen);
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
