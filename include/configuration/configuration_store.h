/*
 * configuration_store.h - stores versions of the cluster-wide configuration on
 * this node.
 *
 * Every member, including a witness, keeps them in STATE_DIR/configuration.
 * All functions block, and return -1 or NULL with errmsg set on error.
 * [worker]
 */
#ifndef FAILOVERD_CONFIGURATION_STORE_H
#define FAILOVERD_CONFIGURATION_STORE_H

#include "configuration/configuration.h"

#define CONFIGURATION_DIRECTORY "configuration"
/* This file records what the node has written into its own files. */
#define CONFIGURATION_INSTALLED CONFIGURATION_DIRECTORY "/installed"

/*
 * Stores one piece of a document's text.  Pieces must arrive in order.  Returns
 * 0 if more are needed, or 1 once all "size" bytes are durable and match the
 * digest.
 */
int configuration_store_piece(const char *state_dir,
    const struct configuration_id *id, size_t offset, size_t size,
    const char *piece, char *errmsg);

/*
 * Returns the stored text of a document without verifying it.  The caller frees
 * the text.
 */
char *configuration_store_text(const char *state_dir,
    const struct configuration_id *id, char *errmsg);
/*
 * Reads a stored document, and verifies and parses it with
 * configuration_load().
 */
json_t *configuration_store_load(const char *state_dir,
    const struct configuration_id *id, char *errmsg);

/* Removes a document that was stored only to be validated. */
void configuration_store_discard(const char *state_dir,
    const struct configuration_id *id);
/*
 * Removes the documents that can no longer be committed, now that the version
 * "agreed" has been.
 */
void configuration_store_prune(const char *state_dir,
    const struct configuration_id *agreed);
/* Removes all stored documents, when the node leaves its cluster. */
int configuration_store_clear(const char *state_dir, char *errmsg);

#endif
