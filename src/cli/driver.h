/*
 * driver.h - connection strings in the syntax of each PostgreSQL driver.
 */
#ifndef FAILOVERCTL_DRIVER_H
#define FAILOVERCTL_DRIVER_H

#include <stdbool.h>

#include <jansson.h>

enum client_route {
	ROUTE_NODES,		/* the driver searches a list of nodes */
	ROUTE_VIRTUAL_IP,
	ROUTE_PROXY		/* any other address that leads to the primary */
};

struct client_target {
	enum client_route route;
	json_t *servers;	/* [{"host", "port"}], at least one */
	const char *dbname;
	const char *user;	/* may be NULL */
	bool read_only;
	int connect_s;		/* the limit for connecting to one server */
	int probe_s;		/* the time between two TCP keepalives */
	int unacknowledged_ms;	/* TCP_USER_TIMEOUT; 0 means none */
};

struct driver {
	const char *name;
	const char *spellings;	/* letters and digits, between blanks */
	const char *one_host;	/* why a list of nodes will not do, or NULL */
	const char *not_in_dbname;	/* cannot be quoted; may be NULL */
	/* Prints the string on stdout, without a newline. */
	void (*print)(const struct client_target *target);
	/* Prints on stderr what the string cannot carry. */
	void (*advise)(const struct client_target *target);
};

#define DRIVER_NAMES	"libpq|jdbc|npgsql|pgx|asyncpg|sqlalchemy|node-pg"

/* Ignores letter case and punctuation.  Returns NULL for an unknown name. */
const struct driver *driver_find(const char *name);

#endif
