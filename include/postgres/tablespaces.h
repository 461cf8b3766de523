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
#include "lib/directory.h"
#include "lib/marker.h"

/*
 * The pattern of a data directory's tablespaces, for directory_walk().  Each is
 * a link, which may be relative or dangling, or an in-place directory.
 */
#define MATCH_TABLESPACES	"pg_tblspc/" MATCH_NUMBER
/*
 * A cluster owns only the directory of its version in a tablespace.  Whatever
 * lies beside that belongs to others.
 */
#define MATCH_VERSION(major)	PATH_FORMAT("PG_%u_*", (unsigned)(major))
#define MATCH_TABLESPACE_DATA(major) \
	PATH_FORMAT(MATCH_TABLESPACES "/PG_%u_*", (unsigned)(major))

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
