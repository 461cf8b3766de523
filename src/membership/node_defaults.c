/*
 * node_defaults.c - chooses the name, the addresses and the data directory that
 * the user has left out.
 */
#include "membership/node_defaults.h"

#include <ctype.h>
#include <netdb.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "core/shorten.h"
#include "core/texts.h"
#include "host/layout.h"
#include "host/postgres_value.h"
#include "lib/fail.h"
#include "lib/file.h"
#include "lib/ip_address.h"
#include "net/tls.h"
#include "postgres/postgres.h"

#define DEFAULT_LISTEN "0.0.0.0:7432"
#define DEFAULT_HTTP   "127.0.0.1:8008"

struct host_port {
	char host[ADDRESS_MAX_LEN + 1], port[16];
	bool is_number;
};

/* These say that an entry of peers is this agent.  Each outweighs all before. */
enum {
	SIGN_HOST_NAME = 1,
	SIGN_STORED = 2,
	SIGN_ADDRESS = 4,
	SIGN_ADDRESS_AND_PORT = 8
};

static struct host_port
split(const char *address)
{
	struct host_port parts;
	struct ip_address number;
	char errmsg[ERRMSG_MAX];

	(void)conf_split_address(address, "7432", parts.host,
	    sizeof(parts.host), parts.port, sizeof(parts.port), errmsg);
	parts.is_number = ip_address_parse(parts.host, &number);
	return parts;
}

static int
set_address(struct conf *conf, const char *key, const char *host,
    const char *port, char *errmsg)
{
	return conf_set(conf, key,
	    PATH_FORMAT(strchr(host, ':') != NULL ? "[%s]:%s" : "%s:%s", host,
		port),
	    errmsg);
}

static bool
is_wildcard(const char *host)
{
	return host[0] == '\0' || strcmp(host, "0.0.0.0") == 0 ||
	    strcmp(host, "::") == 0;
}

/*
 * Returns true if host is an address on which the agent listens.  Otherwise an
 * empty source gets the address from which this host reaches it.
 */
static bool
leads_here(const char *host, const struct host_port *listen,
    char source[ADDRESS_MAX_LEN + 1])
{
	const struct addrinfo hints = { .ai_socktype = SOCK_STREAM };
	char to[INET6_ADDRSTRLEN], from[INET6_ADDRSTRLEN];
	bool is_here = strcasecmp(host, listen->host) == 0;
	struct addrinfo *list;

	if (is_here || getaddrinfo(host, NULL, &hints, &list) != 0)
		return is_here;
	for (const struct addrinfo *at = list; at != NULL; at = at->ai_next) {
		if (getnameinfo(at->ai_addr, at->ai_addrlen, to, sizeof(to),
			NULL, 0, NI_NUMERICHOST) != 0 ||
		    !ip_find_source(to, from, sizeof(from)))
			continue;
		if (source[0] == '\0')
			shorten_copy(source, ADDRESS_MAX_LEN + 1, from);
		/* Debian gives the host's own name the address 127.0.1.1. */
		if (is_wildcard(listen->host) ?
			strcmp(to, from) == 0 || text_starts(to, "127.") :
			strcmp(to, listen->host) == 0)
			is_here = true;
	}
	freeaddrinfo(list);
	return is_here;
}

static unsigned
signs_by_name(const struct conf *conf, const struct host_port *entry,
    const char *host_name)
{
	const struct host_port stored = split(conf->stored_advertise);
	const struct host_port listen = split(conf->listen);
	const size_t len = strcspn(host_name, ".");
	unsigned signs = 0;

	if (strcasecmp(entry->host, stored.host) == 0 &&
	    strcmp(entry->port, stored.port) == 0)
		signs |= SIGN_STORED;
	if (strcspn(entry->host, ".") == len &&
	    strncasecmp(entry->host, host_name, len) == 0 &&
	    strcmp(entry->port, listen.port) == 0)
		signs |= SIGN_HOST_NAME;
	return signs;
}

/* Finds the address of this agent, and returns the signs of its entry, or 0. */
static unsigned
find_own(const struct conf *conf, const char *host_name, struct host_port *own)
{
	const struct host_port listen = split(conf->listen);
	char source[ADDRESS_MAX_LEN + 1] = "";
	unsigned best = 0, count = 0;

	/* The usual restart of a member must not wait for a name server. */
	for (unsigned i = 0; i < conf->peer_count; i++) {
		*own = split(conf->peers[i]);
		if (signs_by_name(conf, own, host_name) > SIGN_STORED)
			return SIGN_STORED;
	}
	for (unsigned i = 0; i < conf->peer_count; i++) {
		const struct host_port entry = split(conf->peers[i]);
		const bool is_here = leads_here(entry.host, &listen, source);
		unsigned signs = signs_by_name(conf, &entry, host_name);

		if (is_here && strcmp(entry.port, listen.port) == 0)
			signs |= SIGN_ADDRESS_AND_PORT;
		else if (is_here && strcmp(conf->listen, DEFAULT_LISTEN) == 0)
			signs |= SIGN_ADDRESS;
		count = signs > best ? 1 : count + (signs == best);
		if (signs > best) {
			best = signs;
			*own = entry;
		}
	}
	if (best != 0 && count == 1)
		return best;
	*own = listen;
	if (is_wildcard(listen.host))
		shorten_copy(own->host, sizeof(own->host),
		    source[0] != '\0' ? source : host_name);
	return 0;
}

/* Without a port of its own, the agent listens where its entry says. */
static int
choose_advertise(struct conf *conf, const char *host_name, char *errmsg)
{
	char source[INET6_ADDRSTRLEN];
	struct host_port own;
	const unsigned signs = find_own(conf, host_name, &own);

	if (set_address(conf, "advertise", own.host, own.port, errmsg) != 0)
		return -1;
	if (strcmp(conf->listen, DEFAULT_LISTEN) != 0)
		return 0;
	/* A name may get an IPv6 address only after the agent has started. */
	own = split(conf->advertise);
	return set_address(conf, "listen",
	    (own.is_number ? strchr(own.host, ':') != NULL :
			     ip_find_source("::1", source, sizeof(source))) ?
		"::" :
		"0.0.0.0",
	    signs >= SIGN_ADDRESS ? own.port : "7432", errmsg);
}

static bool
has_v6(const char *host)
{
	const struct addrinfo hints = { .ai_family = AF_INET6,
		.ai_flags = AI_ADDRCONFIG,
		.ai_socktype = SOCK_STREAM };
	struct addrinfo *list = NULL;
	bool found = getaddrinfo(host, NULL, &hints, &list) == 0 &&
	    !IN6_IS_ADDR_LOOPBACK(&((const struct sockaddr_in6 *)list->ai_addr)
				       ->sin6_addr);

	if (list != NULL)
		freeaddrinfo(list);
	return found || strchr(host, ':') != NULL;
}

/* Agents on loopback share a host name, so their names come from the address. */
static int
choose_name(struct conf *conf, const char *host_name, char *errmsg)
{
	const struct host_port own = split(conf->advertise);
	const char *from = own.is_number ? host_name : own.host;
	char name[2 * ADDRESS_MAX_LEN], why[ERRMSG_MAX];

	if (node_has_certificate(conf))
		return tls_certificate_name(PATH_JOIN(conf->state_dir,
						"tls/node.crt"),
		    conf->node, errmsg);
	conf->chosen |= CHOSEN_NODE;
	shorten_format(name, sizeof(name), "%s%.*s",
	    isalpha((unsigned char)from[0]) ? "" : "n", (int)strcspn(from, "."),
	    from);
	if (strcmp(name, "localhost") == 0 || text_starts(own.host, "127.") ||
	    strcmp(own.host, "::1") == 0)
		shorten_format(name, sizeof(name), "n-%s-%s", own.host,
		    own.port);
	for (char *at = name; (at = strpbrk(at, "_.:")) != NULL;)
		*at = '-';
	if (conf_set(conf, "node", name, why) != 0)
		return fail(errmsg,
		    "\"%s\" cannot be the name of this node; set the key "
		    "\"node\" to at most %d letters, digits and \"-\"",
		    name, NAME_MAX_LEN);
	return 0;
}

/* An existing server keeps its port, because its clients know it. */
static int
choose_pg_advertise(struct conf *conf, char *errmsg)
{
	char socket_dir[CONF_PATH_MAX], port[16];
	const struct host_port own = split(conf->advertise);
	struct postgres pg;
	pid_t pid;

	conf->chosen |= CHOSEN_PG_ADVERTISE;
	if (set_address(conf, "postgresql.advertise", own.host,
		conf->stored_pg_port[0] != '\0' ? conf->stored_pg_port : "5432",
		errmsg) != 0)
		return -1;
	if (conf->stored_pg_port[0] != '\0' ||
	    postgres_locate(&pg, conf, errmsg) != 0)
		return 0;
	if (!postgres_is_running(&pg, NULL) ||
	    postgres_read_pidfile(&pg, &pid, socket_dir, sizeof(socket_dir),
		port, sizeof(port), errmsg) != 0 ||
	    port[0] == '\0')
		postgres_user_value(&pg, "port", "5432", port, sizeof(port));
	if (postgres_integer(port, "") > 0)
		shorten_format(port, sizeof(port), "%d",
		    (int)postgres_integer(port, ""));
	return set_address(conf, "postgresql.advertise", own.host, port,
	    errmsg);
}

static int
choose_data_dir(struct conf *conf, unsigned major, char *errmsg)
{
	char dir[CONF_PATH_MAX];

	/* If that major version is missing, node_check_host() says so. */
	if (!layout_find_data("", major, dir) && !layout_find_data("", 0, dir))
		return fail(errmsg,
		    "could not find PostgreSQL under \"/usr/lib/postgresql\" "
		    "or "
		    "in the locations used by RPM packages; install it, or set "
		    "the key \"postgresql.data_dir\"");
	if (conf->has_join_secret && major == 0 && node_has_certificate(conf) &&
	    access(PATH_JOIN(dir, "PG_VERSION"), F_OK) != 0)
		return fail(errmsg,
		    "key \"postgresql.data_dir\" is missing, and this member "
		    "has "
		    "no data in the default directory \"%s\"",
		    dir);
	conf->chosen |= CHOSEN_DATA_DIR;
	return conf_set(conf, "postgresql.data_dir", dir, errmsg);
}

static bool
is_open(const struct conf *conf, const char *value, unsigned choice)
{
	return value[0] == '\0' || (conf->chosen & choice) != 0;
}

int
node_defaults_fill(struct conf *conf, const char *own, unsigned major,
    char *errmsg)
{
	char host_name[ADDRESS_MAX_LEN + 1] = "";
	struct host_port parts = split(own != NULL ? own : "");

	(void)gethostname(host_name, sizeof(host_name) - 1);
	if (is_open(conf, conf->advertise,
		own != NULL ? CHOSEN_ADVERTISE : 0)) {
		conf->chosen |= CHOSEN_ADVERTISE;
		if ((own == NULL ? choose_advertise(conf, host_name, errmsg) :
				   set_address(conf, "advertise", parts.host,
				       parts.port, errmsg)) != 0)
			return -1;
	}
	parts = split(conf->advertise);
	if (conf->listen[0] == '\0' &&
	    set_address(conf, "listen", has_v6(parts.host) ? "::" : "0.0.0.0",
		parts.port, errmsg) != 0)
		return -1;
	if (is_open(conf, conf->node, CHOSEN_NODE) &&
	    choose_name(conf, host_name, errmsg) != 0)
		return -1;
	if (conf->has_postgresql &&
	    ((is_open(conf, conf->data_dir, major != 0 ? CHOSEN_DATA_DIR : 0) &&
		 choose_data_dir(conf, major, errmsg) != 0) ||
		(is_open(conf, conf->pg_advertise, CHOSEN_PG_ADVERTISE) &&
		    choose_pg_advertise(conf, errmsg) != 0)))
		return -1;
	return conf_check(conf, errmsg);
}

void
node_defaults_begin(struct conf *conf)
{
	char errmsg[ERRMSG_MAX];

	conf_init(conf);
	conf->listen[0] = '\0';
	if (conf_take_environment(conf, errmsg) == 0)
		return;
	/* The agent will warn of that variable. */
	conf_init(conf);
	conf->listen[0] = '\0';
}

bool
node_defaults_inherit_http(struct conf *conf, const char *http)
{
	const struct host_port any = split(DEFAULT_LISTEN);
	char source[ADDRESS_MAX_LEN + 1] = "", errmsg[ERRMSG_MAX];
	struct host_port theirs;

	if (http == NULL || strcmp(conf->http, DEFAULT_HTTP) != 0 ||
	    strcmp(http, DEFAULT_HTTP) == 0)
		return false;
	(void)conf_split_address(http, "8008", theirs.host, sizeof(theirs.host),
	    theirs.port, sizeof(theirs.port), errmsg);
	if (is_wildcard(theirs.host))
		return conf_set(conf, "http", http, errmsg) == 0;
	/* The port has no authentication, so it stays on the member's network. */
	(void)leads_here(theirs.host, &any, source);
	return source[0] != '\0' &&
	    set_address(conf, "http", source, theirs.port, errmsg) == 0;
}

bool
node_has_certificate(const struct conf *conf)
{
	return access(PATH_JOIN(conf->state_dir, "tls/node.crt"), F_OK) == 0;
}
