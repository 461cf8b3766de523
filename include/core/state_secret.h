/*
 * state_secret.h - what the cluster agreed about secrets, keys and invitations.
 *
 * The state never holds a secret, only hashes; the files are in secrets.h.
 */
#ifndef FAILOVERD_STATE_SECRET_H
#define FAILOVERD_STATE_SECRET_H

#include <stdbool.h>
#include <stdint.h>

#include "core/limits.h"

/*
 * Secrets that every member holds.  The state knows each by a mark alone, a
 * part of its hash, so that everybody can say which one he has.
 * symbol, as rotate(1) calls it, in a sentence
 */
#define SECRET_LIST(X)							\
	X(SECRET_PASSWORD, "replication-password",			\
	    "replication password")					\
	X(SECRET_SSH_KEY, "ssh-key", "SSH key")				\
	X(SECRET_CA, "ca", "CA")

enum secret_kind {
#define X(symbol, name, text) symbol,
	SECRET_LIST(X)
#undef X
	SECRET_COUNT
};

struct secret {
	uint64_t mark;		/* of the one in force; 0 = of the founding */
	uint64_t next;		/* of the one that all are to have first; 0 =
				 * none is handed out */
	bool fading;		/* CA: certificates of the one before are
				 * still out, and good */
	uint64_t index;		/* entry that changed this */
};

/* Whoever shows the key that is made from a token's secret may join once. */
struct invitation {
	char name[NAME_MAX_LEN + 1];	/* "" = free */
	uint8_t key_hash[32];
	bool witness;
	int64_t until_us;		/* unix time */
};

enum secret_change { SECRET_OFFER = 1, SECRET_TAKE, SECRET_SETTLE };
enum key_change { KEY_ORDER = 1, KEY_OFFER, KEY_TAKE };

/* Its name for rotate, and in a sentence. */
const char *secret_name(unsigned kind);
const char *secret_text(unsigned kind);

#endif
