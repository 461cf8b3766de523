/*
 * password.h - the replication password of this node, and the fingerprint
 * ("mark") that identifies a secret in the replicated state.
 */
#ifndef FAILOVERD_PASSWORD_H
#define FAILOVERD_PASSWORD_H

#include <stddef.h>
#include <stdint.h>

#include "lib/conf.h"

/*
 * Reads the replication password from its file in the state directory.  Returns
 * -1 with errmsg on failure.
 */
int password_read(const struct conf *conf, char *password, size_t size,
    char *errmsg);
/*
 * Returns the mark that identifies a secret in the replicated state: part of
 * the hash of the secret's first file.  Returns 0 if the text is empty.
 */
uint64_t secrets_mark(const char *text);

#endif
