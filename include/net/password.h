/*
 * password.h - the replication password of this node, and the mark by which
 * the agreed state knows a secret.
 */
#ifndef FAILOVERD_PASSWORD_H
#define FAILOVERD_PASSWORD_H

#include <stddef.h>
#include <stdint.h>

#include "lib/conf.h"

/* From its file below the state directory.  -1 with errmsg. */
int	password_read(const struct conf *conf, char *password, size_t size,
	    char *errmsg);
/* By this the state knows one: a part of the hash of its first file; 0 = there
 * is nothing. */
uint64_t secrets_mark(const char *text);

#endif
