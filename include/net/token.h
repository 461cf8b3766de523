/*
 * token.h - what `failoverctl invite` prints and a new host brings along.
 *
 * One word without a space: where the cluster is reached, and a secret that opens
 * it once, within the hour.  The cluster keeps only the secret's hash.  Both ends of
 * a call (secret_call.h) prove that hash, and the question then has the secret.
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
#define TOKEN_UNKNOWN	"the cluster does not know this token: it has already " \
			"been used, has expired, or belongs to another cluster"

struct token {
	char cluster[NAME_MAX_LEN + 1];
	char node[NAME_MAX_LEN + 1];	/* name of the new one */
	bool witness;
	int64_t until_s;		/* unix time */
	char secret[44];
	uint8_t address_count;
	char addresses[TOKEN_ADDRESSES_MAX][ADDRESS_MAX_LEN + 1];
};

void	token_hash(const char *secret, uint8_t hash[KEY_HASH_LEN]);
/* -1: it does not fit. */
int	token_format(const struct token *token, char text[TOKEN_TEXT_MAX]);
/* -1 with errmsg: no token, or not the whole of one. */
int	token_parse(const char *text, struct token *token, char *errmsg);

#endif
