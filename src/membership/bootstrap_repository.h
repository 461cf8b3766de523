/*
 * bootstrap_repository.h - the data directory and the settings of a new cluster,
 * restored from the repository of a lost one.
 *
 * Everything blocks.  -1 comes with errmsg; text and hint have ERRMSG_MAX bytes.
 */
#ifndef FAILOVERD_BOOTSTRAP_REPOSITORY_H
#define FAILOVERD_BOOTSTRAP_REPOSITORY_H

#include <jansson.h>

#include "membership/bootstrap.h"

/* Has a restore begun on this host without leading to a cluster? */
bool	found_repository_was_begun(const struct conf *conf);
/* Does the data directory hold only what such a restore has left? */
bool	found_repository_owns_data(const struct postgres *pg);

/* Changes nothing, and says in text what would be restored. */
int	found_repository_look(const struct found_source *source,
	    const struct postgres *pg, char *text, char *errmsg, char *hint);
/*
 * Needs found_repository_look() first.  Leaves the data directory recovered and
 * shut down.  settings become those of the backup, except for those that the
 * order names.  A restore that fails is removed.  If only the configuration
 * keeps PostgreSQL from starting, the data stay for the next call.
 */
int	found_repository(const struct found_source *source,
	    const struct postgres *pg, struct settings *settings, char *errmsg,
	    char *hint);
/* From now on the data directory is no longer that of an unfinished restore. */
int	found_repository_end(const struct conf *conf, char *errmsg);

#endif
