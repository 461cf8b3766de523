/*
 * tablespaces.h - what of a node's data is not in its data directory, and where.
 *
 * STATE_DIR/markers/tablespaces has a line for each: "OID PATH" for a
 * tablespace, "pg_wal PATH" for the WAL.  Every node has its own; a copy of
 * another one goes there, wherever that one has them.
 */
#ifndef FAILOVERD_TABLESPACES_H
#define FAILOVERD_TABLESPACES_H

#include <stdbool.h>

#include "lib/conf.h"

#define PLACES_FILE	"tablespaces"	/* in STATE_DIR/markers */
#define PLACES_SIZE	16384		/* of that file, at most */
#define PLACES_WAL	"pg_wal"
#define PLACE_NAME_MAX	16

/* The first line of a text; what follows it, or NULL when there is none. */
const char *places_next(const char *text, char name[PLACE_NAME_MAX],
	    char path[CONF_PATH_MAX]);

/* False, and path "", when the text does not name it. */
bool	places_find(const char *text, const char *name,
	    char path[CONF_PATH_MAX]);

#endif
