/*
 * kept_repositories.h - saves the repositories' settings and secrets when the
 * last surviving node leaves its cluster.  That node may have the only copy of
 * an encryption key.
 */
#ifndef FAILOVERD_KEPT_REPOSITORIES_H
#define FAILOVERD_KEPT_REPOSITORIES_H

#include <jansson.h>

#include "core/state.h"
#include "lib/conf.h"

/*
 * This directory is in STATE_DIR.  It survives both a purge and the creation of
 * a new cluster.
 */
#define KEPT_DIRECTORY "former-backups"
#define KEPT_LIST      "repositories.json"

/* Returns the configured repositories in the form of repository_spec_json(). */
json_t *kept_repositories_list(const struct state *state, bool with_marks);
/*
 * Writes the list of repositories, which must include their marks, and a file
 * for each key and each set of credentials.  Adds "key_file" and
 * "credentials_file" to the repositories that have them.  Returns 0, or -1 with
 * errmsg set.  [worker]
 */
int kept_repositories_write(const struct conf *conf, json_t *list,
    uint64_t system_identifier, char *errmsg);

#endif
