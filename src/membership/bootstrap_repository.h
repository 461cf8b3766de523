/*
 * bootstrap_repository.h - the data directory and the settings of a new cluster,
 * out of the repository of one that is lost.  Both block; -1 with errmsg.
 */
#ifndef FAILOVERD_BOOTSTRAP_REPOSITORY_H
#define FAILOVERD_BOOTSTRAP_REPOSITORY_H

#include <jansson.h>

#include "bootstrap.h"

/* Changes nothing; text and hint have ERRMSG_MAX bytes. */
int	found_repository_look(const struct found_source *source, char *text,
	    char *errmsg, char *hint);
/*
 * Leaves it recovered and shut down.  settings become those of the backup, but for
 * the ones that the order names.  What is there after a failure is the caller's
 * to remove.
 */
int	found_repository(const struct found_source *source,
	    struct settings *settings, char *errmsg);

#endif
