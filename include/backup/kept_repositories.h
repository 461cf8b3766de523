/*
 * kept_repositories.h - what the last survivor of a cluster keeps of the backup
 * repositories when it forgets that cluster.  It may have the only copy of a key.
 */
#ifndef FAILOVERD_KEPT_REPOSITORIES_H
#define FAILOVERD_KEPT_REPOSITORIES_H

#include <jansson.h>

#include "core/state.h"
#include "lib/conf.h"

/* In STATE_DIR.  Neither a new cluster nor a purge removes this directory. */
#define KEPT_DIRECTORY	"former-backups"
#define KEPT_LIST	"repositories.json"

/* The repositories that are set, as repository_spec_json() has them. */
json_t	*kept_repositories_list(const struct state *state, bool with_marks);
/*
 * Writes the list, which must have marks, and a file for each key and each set
 * of credentials.  Adds "key_file" and "credentials_file" to the repositories
 * that have them.  0, or -1 with errmsg.  [worker]
 */
int	kept_repositories_write(const struct conf *conf, json_t *list,
	    uint64_t system_identifier, char *errmsg);

#endif
