/*
 * driver.h - connection strings in the syntax of each PostgreSQL driver.
 */
#ifndef FAILOVERCTL_DRIVER_H
#define FAILOVERCTL_DRIVER_H

#include "clients/client_uri.h"

struct driver {
	const char *name;
	/*
	 * accepted names of the driver, in letters and digits, each surrounded
	 * by spaces
	 */
	const char *spellings;
	/* why the driver cannot use a list of nodes, or NULL if it can */
	const char *one_host;
	/*
	 * characters that the driver cannot read in a database name; may be
	 * NULL
	 */
	const char *not_in_dbname;
	/* Prints the connection string on stdout, without a newline. */
	void (*print)(const struct client_target *target);
	/*
	 * Prints advice on stderr about options that the connection string
	 * cannot express.
	 */
	void (*advise)(const struct client_target *target);
};

#define DRIVER_NAMES "libpq|jdbc|npgsql|pgx|asyncpg|sqlalchemy|node-pg"

/*
 * Looks up a driver by name, ignoring case and punctuation.  Returns NULL for
 * an unknown name.
 */
const struct driver *driver_find(const char *name);

#endif
