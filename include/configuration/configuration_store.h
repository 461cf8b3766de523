/*
 * configuration_store.h - the texts of the configuration that this node stores.
 *
 * Every member stores them, witnesses too, in STATE_DIR/configuration.  All
 * functions block, and return -1 or NULL with errmsg on an error.  [worker]
 */
#ifndef FAILOVERD_CONFIGURATION_STORE_H
#define FAILOVERD_CONFIGURATION_STORE_H

#include "configuration/configuration.h"

#define CONFIGURATION_DIRECTORY	"configuration"

/*
 * Stores a piece of a text; the pieces come in order.  Returns 0 while more are
 * needed, and 1 once all size bytes are durable and match the digest.
 */
int	configuration_store_piece(const char *state_dir,
	    const struct configuration_id *id, size_t offset, size_t size,
	    const char *piece, char *errmsg);

/* The stored text, not verified.  The caller frees it. */
char	*configuration_store_text(const char *state_dir,
	    const struct configuration_id *id, char *errmsg);
/* The same through configuration_load(). */
json_t	*configuration_store_load(const char *state_dir,
	    const struct configuration_id *id, char *errmsg);

/* Removes a text that was only tried. */
void	configuration_store_discard(const char *state_dir,
	    const struct configuration_id *id);
/* Removes the texts that can no longer be agreed, now that this one is. */
void	configuration_store_prune(const char *state_dir,
	    const struct configuration_id *agreed);
/* Removes all texts, for a node that leaves its cluster. */
int	configuration_store_clear(const char *state_dir, char *errmsg);

#endif
