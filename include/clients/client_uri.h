/*
 * client_uri.h - the servers and timeouts with which an application connects
 * to the cluster, and their form as a libpq URI.
 *
 * `failoverctl uri` and the status share this code.  A URI never contains a
 * password.
 */
#ifndef FAILOVERD_CLIENT_URI_H
#define FAILOVERD_CLIENT_URI_H

#include <jansson.h>
#include <stdint.h>
#include <stdio.h>

#define CLIENT_DEFAULT_DBNAME  "postgres"
#define CLIENT_KEEPALIVE_COUNT 5

enum client_route {
	ROUTE_NODES, /* the driver tries each node in a list */
	ROUTE_VIRTUAL_IP,
	/* a proxy or load balancer that forwards to the primary */
	ROUTE_PROXY,
	ROUTE_GATEWAY /* failover-gateway, which needs no options */
};

struct client_target {
	enum client_route route;
	json_t *servers; /* array of {"host", "port"} */
	const char *dbname;
	const char *user; /* role to connect as; may be NULL */
	bool read_only;
	int libpq;	       /* the client's major version, or 0 */
	int connect_s;	       /* timeout for connecting to one server */
	int probe_s;	       /* interval between TCP keepalives */
	int unacknowledged_ms; /* TCP_USER_TIMEOUT, or 0 for no timeout */
};

void client_add_server(struct client_target *target, const char *host,
    json_int_t port);
/*
 * Returns why a node of the status is not listed, or NULL.  A delayed standby has old
 * passwords, and a driver gives up at the first host that refuses its login.  One
 * that gives wrong answers stays in a writer's list, because it may be repaired.
 */
const char *client_why_left_out(const struct client_target *target,
    const json_t *node);
/*
 * Adds the cluster's virtual IP if the status has one and all_nodes is false,
 * and otherwise all data nodes that are not left out.
 */
void client_choose_servers(struct client_target *target, const json_t *status,
    bool all_nodes);
/*
 * Derives the timeouts from the route and from the setting "detect", which is 0
 * if not known.  "bulk" leaves out the timeout that a large COPY could exceed.
 */
void client_choose_times(struct client_target *target, int64_t detect_ms,
    bool bulk);

const char *client_server_host(const struct client_target *target, size_t i);
int client_server_port(const struct client_target *target, size_t i);

/* Returns true if text needs no percent-encoding. */
bool uri_is_unreserved(const char *text);
/*
 * Prints text percent-encoded, except for unreserved characters and the
 * characters in keep.
 */
void uri_put_escaped(FILE *out, const char *text, const char *keep);
/* Prints "SCHEME://", and "USER@" if the target has a user. */
void uri_put_scheme(FILE *out, const struct client_target *target,
    const char *scheme);
/*
 * Prints the server list, as in "a:5432,[::1]:5432".  The % of an IPv6 zone is
 * encoded only if escape_zone is true, because not every driver decodes it.
 */
void uri_put_servers(FILE *out, const struct client_target *target,
    bool escape_zone);
/* Prints a URI up to the name of the database, without parameters. */
void uri_put_base(FILE *out, const struct client_target *target);
/*
 * Prints target_session_attrs and connect_timeout.  prefer-standby needs libpq
 * 14 or later; older versions report an error.
 */
void uri_put_search(FILE *out, const struct client_target *target,
    char separator);
/* Prints the same, and libpq's options for TCP. */
void uri_put_options(FILE *out, const struct client_target *target,
    char separator);
/* Prints the whole URI for libpq. */
void uri_put_libpq(FILE *out, const struct client_target *target);

#endif
