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
	/* Some versions can, so --all-nodes prints the list nevertheless. */
	bool lists_on_request;
	/* Returns false for a database name that the driver misreads; may be NULL. */
	bool (*reads_dbname)(const char *dbname);
	/*
	 * What a PgBouncer without prepared statements needs: an option of the
	 * string, and a sentence about the application.  Either may be NULL.
	 */
	const char *pool_option, *pool_advice;
	const char *any_pool_advice; /* for every version; may be NULL */
	/*
	 * Prints the servers, the database and the role on stdout.  Returns the
	 * character that must precede an option.
	 */
	char (*address)(const struct client_target *target);
	/* Prints at least one option after that; may be NULL. */
	void (*options)(FILE *out, const struct client_target *target,
	    char separator);
	/*
	 * Prints advice on stderr about options that the connection string
	 * cannot express.
	 */
	void (*advise)(const struct client_target *target);
};

#define DRIVER_NAMES                                                           \
	"libpq|jdbc|npgsql|pgx|asyncpg|sqlalchemy|node-pg|"                    \
	"django|rails|ruby|prisma|postgres.js|sqlx"

/*
 * Looks up a driver by name, ignoring case and punctuation.  Returns NULL for
 * an unknown name.
 */
const struct driver *driver_find(const char *name);
/* Prints the connection string as a line, with pool_option if pool is true. */
void driver_print(const struct driver *driver,
    const struct client_target *target, bool pool);

#endif
