/*
 * token.h - what `failoverctl invite` prints and a new host brings along.
 *
 * One word without a space: where the cluster is reached, by which CA it is
 * known, and a secret that opens it once, within the hour.  The cluster keeps
 * only the hash of the key that is made from the secret (tls.h).
 */
#ifndef FAILOVERD_TOKEN_H
#define FAILOVERD_TOKEN_H

#include <stdbool.h>
#include <stdint.h>

#include "core/limits.h"
#include "net/tls.h"

#define TOKEN_ADDRESSES_MAX	8
#define TOKEN_TEXT_MAX		4096	/* with the NUL */
#define TOKEN_LIFE_S		3600

struct token {
	char cluster[NAME_MAX_LEN + 1];
	char node[NAME_MAX_LEN + 1];	/* name of the new one */
	bool witness;
	int64_t until_s;		/* unix time */
	uint8_t ca_hash[KEY_HASH_LEN];	/* of the key of the CA */
	char secret[44];
	uint8_t address_count;
	char addresses[TOKEN_ADDRESSES_MAX][ADDRESS_MAX_LEN + 1];
};

/* -1: it does not fit. */
int	token_format(const struct token *token, char text[TOKEN_TEXT_MAX]);
/* -1 with errmsg: no token, or not the whole of one. */
int	token_parse(const char *text, struct token *token, char *errmsg);

#endif
