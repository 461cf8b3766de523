/*
 * postgres_listen.c - where the local PostgreSQL listens.
 *
 * It has to be reached where this node is advertised, whatever its
 * configuration says, which may be a copy of another node's.  Must never keep
 * it from starting for an address that this host does not have.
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

#include "host/postgres_file.h"

#define NUMBERS_MAX	8
#define EVERYWHERE	"*"
#define ALTERED		"ALTER SYSTEM: "	/* begins such a mark */

/* What a host name leads to, as this host sees it. */
struct numbers {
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
find_numbers(const char *host, struct numbers *numbers)
{
	struct addrinfo hints = { .ai_family = AF_UNSPEC,
	    .ai_socktype = SOCK_STREAM }, *list = NULL, *ai;

	numbers->count = 0;
	if (getaddrinfo(host, NULL, &hints, &list) != 0)
		return;
	for (ai = list; ai != NULL && numbers->count < NUMBERS_MAX;
	    ai = ai->ai_next)
		if ((ai->ai_family == AF_INET || ai->ai_family == AF_INET6) &&
		    ai->ai_addrlen <= sizeof(struct sockaddr_storage))
			memcpy(&numbers->address[numbers->count++],
			    ai->ai_addr, ai->ai_addrlen);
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
		return ntohl(((const struct sockaddr_in *)
		    address)->sin_addr.s_addr) >> 24 == 127;
	return IN6_IS_ADDR_LOOPBACK(v6);
}

static bool
is_any(const struct sockaddr_storage *address)
{
	if (address->ss_family == AF_INET)
		return ((const struct sockaddr_in *)
		    address)->sin_addr.s_addr == INADDR_ANY;
	return IN6_IS_ADDR_UNSPECIFIED(
	    &((const struct sockaddr_in6 *)address)->sin6_addr);
}

/* As the kernel sees it, which may be told to take strange addresses, too. */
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

/* The next entry of a list as PostgreSQL reads it; NULL at its end. */
static const char *
next_entry(const char *list, char *entry, size_t size)
{
	size_t len;

	list += strspn(list, ", \t\"");
	len = strcspn(list, ", \t\"");
	snprintf(entry, size, "%.*s", (int)len, list);
	return len > 0 ? list + len : NULL;
}

/* ---- what has to be added ---- */

/* The user's list against what the node is advertised as. */
struct judging {
	struct numbers advertised;
	bool covered[NUMBERS_MAX];
	bool leads_out;			/* some entry can be reached */
	char kept[POSTGRES_LISTEN_MAX];	/* what this host has of it */
};

static void
append(char *list, size_t size, const char *entry)
{
	size_t len = strlen(list);

	snprintf(list + len, size - len, "%s%s", len > 0 ? "," : "", entry);
}

static void
judge_entry(struct judging *j, const char *entry)
{
	struct numbers numbers;
	bool local = false;
	unsigned i, k;

	find_numbers(entry, &numbers);
	for (i = 0; i < numbers.count; i++) {
		const struct sockaddr_storage *number = &numbers.address[i];

		if (!is_local(number))
			continue;
		local = true;
		j->leads_out = j->leads_out || !is_loopback(number);
		for (k = 0; k < j->advertised.count; k++)
			if (is_same_number(number, &j->advertised.address[k]) ||
			    (is_any(number) && number->ss_family ==
			    j->advertised.address[k].ss_family))
				j->covered[k] = true;
	}
	if (local)
		append(j->kept, sizeof(j->kept), entry);
}

/*
 * What this host has of it.  A name of its own often leads to a loopback
 * address here, and for the others to another one.
 */
static void
find_advertised(const char *host, struct numbers *numbers)
{
	bool here = strcasecmp(host, "localhost") == 0 ||
	    strchr(host, ':') != NULL ||
	    host[strspn(host, "0123456789.")] == '\0';
	struct numbers all;
	unsigned i;

	find_numbers(host, &all);
	numbers->count = 0;
	for (i = 0; i < all.count; i++)
		if (is_local(&all.address[i]) && (here ||
		    !is_loopback(&all.address[i])))
			numbers->address[numbers->count++] = all.address[i];
}

/* "" when the user's list will do. */
static void
make_list(const struct postgres *pg, const char *users, char *list,
    size_t size)
{
	char entry[256], number[INET6_ADDRSTRLEN + 32];
	struct judging j = { .leads_out = false };
	const char *rest = users;
	bool complete = true;
	unsigned i;

	list[0] = '\0';
	find_advertised(pg->host, &j.advertised);
	while ((rest = next_entry(rest, entry, sizeof(entry))) != NULL)
		judge_entry(&j, entry);
	/* An address of another host leads here, and nobody knows to which of
	 * this one. */
	if (j.advertised.count == 0) {
		if (!j.leads_out)
			snprintf(list, size, EVERYWHERE);
		return;
	}
	for (i = 0; i < j.advertised.count; i++) {
		if (j.covered[i])
			continue;
		complete = false;
		number_text(&j.advertised.address[i], number, sizeof(number));
		append(j.kept, sizeof(j.kept), number);
	}
	if (!complete)
		snprintf(list, size, "%s", j.kept);
}

bool
postgres_can_listen(const char *list)
{
	struct judging j = { .leads_out = false };
	char entry[256];

	while ((list = next_entry(list, entry, sizeof(entry))) != NULL) {
		if (strcmp(entry, EVERYWHERE) == 0)
			return true;
		judge_entry(&j, entry);
	}
	return j.kept[0] != '\0';
}

/* ---- what was found before ---- */

/* Has this host still what was added, which stands last? */
static bool
is_still_there(const char *list)
{
	const char *last = strrchr(list, ',');
	struct addrinfo hints = { .ai_flags = AI_NUMERICHOST,
	    .ai_socktype = SOCK_STREAM }, *ai = NULL;
	struct sockaddr_storage address = { 0 };

	if (list[0] == '\0' || strcmp(list, EVERYWHERE) == 0)
		return true;
	if (getaddrinfo(last != NULL ? last + 1 : list, NULL, &hints,
	    &ai) != 0)
		return false;
	memcpy(&address, ai->ai_addr, ai->ai_addrlen);
	freeaddrinfo(ai);
	return is_local(&address);
}

/*
 * Is it what owned.conf says already?  While the server runs nothing else
 * would come into force, and during a failover nobody looks names up.
 */
static bool
recall(const struct postgres *pg, const char *mark, char *list, size_t size)
{
	char known[POSTGRES_LISTEN_MAX];

	if (!postgres_find_setting(pg->owned_file, POSTGRES_LISTEN_MARK, NULL,
	    known, sizeof(known)) || strcmp(known, mark) != 0)
		return false;
	postgres_find_setting(pg->owned_file, "listen_addresses", NULL, list,
	    size);
	return is_still_there(list);
}

/* ---- what the user says ---- */

/*
 * What he had said by ALTER SYSTEM is taken out there when it does not do,
 * because it would be read last: from then on it stands in the mark.
 */
static bool
recall_altered(const struct postgres *pg, char *list, size_t size)
{
	char mark[POSTGRES_LISTEN_MAX], ours[POSTGRES_LISTEN_MAX];
	const char *at;

	if (!postgres_find_setting(pg->owned_file, "listen_addresses", NULL,
	    ours, sizeof(ours)) || !postgres_find_setting(pg->owned_file,
	    POSTGRES_LISTEN_MARK, NULL, mark, sizeof(mark)) ||
	    strncmp(mark, ALTERED, strlen(ALTERED)) != 0)
		return false;
	at = strchr(mark + strlen(ALTERED), ' ');
	snprintf(list, size, "%s", at != NULL ? at + 1 : "");
	return at != NULL;
}

/* False: nothing.  *source: where it stands. */
static bool
find_users(const struct postgres *pg, const char **source, char *list,
    size_t size)
{
	char path[CONF_PATH_MAX], errmsg[ERRMSG_MAX];

	*source = "";
	if (pg->listen_addresses[0] != '\0') {
		snprintf(list, size, "%s", pg->listen_addresses);
		return true;
	}
	*source = ALTERED;
	if ((postgres_path(path, pg->data_dir, "postgresql.auto.conf",
	    errmsg) == 0 && postgres_find_setting(path, "listen_addresses",
	    NULL, list, size)) || recall_altered(pg, list, size))
		return true;
	*source = "";
	return postgres_find_setting(pg->config_file, "listen_addresses",
	    pg->owned_file, list, size);
}

static bool
has_everywhere(const char *list)
{
	char entry[256];

	while ((list = next_entry(list, entry, sizeof(entry))) != NULL)
		if (strcmp(entry, EVERYWHERE) == 0)
			return true;
	return false;
}

void
postgres_listen(const struct postgres *pg, struct postgres_listen *listen)
{
	const char *source;

	memset(listen, 0, sizeof(*listen));
	if (!find_users(pg, &source, listen->users, sizeof(listen->users))) {
		snprintf(listen->list, sizeof(listen->list), EVERYWHERE);
		return;
	}
	if (has_everywhere(listen->users))
		return;
	snprintf(listen->mark, sizeof(listen->mark), "%s%s %s", source,
	    pg->host, listen->users);
	if (!recall(pg, listen->mark, listen->list, sizeof(listen->list)))
		make_list(pg, listen->users, listen->list,
		    sizeof(listen->list));
}
