/*
 * state_secret.h - replicated state of secrets, keys and invitations.
 *
 * The state holds only hashes, never a secret.  See secrets.h for the files.
 */
#ifndef FAILOVERD_STATE_SECRET_H
#define FAILOVERD_STATE_SECRET_H

#include <stdint.h>

#include "core/limits.h"

/*
 * The secrets that every member holds.  The state identifies a secret only by
 * its mark, a part of its hash, so that each member can report which version it
 * has.  Columns: symbol, name for `failoverctl rotate`, name in messages.
 */
/* clang-format off */
#define SECRET_LIST(X)							\
	X(SECRET_PASSWORD, "replication-password",			\
	    "replication password")					\
	X(SECRET_SSH_KEY, "ssh-key", "SSH key")				\
	X(SECRET_CA, "ca", "CA")
/* clang-format on */

enum secret_kind {
#define X(symbol, name, text) symbol,
	SECRET_LIST(X)
#undef X
	SECRET_COUNT
};

struct secret {
	/*
	 * mark of the secret in effect; 0 = the secret from the cluster's
	 * creation
	 */
	uint64_t mark;
	/* mark of a new secret that is being distributed; 0 = none */
	uint64_t next;
	/* certificates of the previous CA are still in use and accepted */
	bool fading;
	uint64_t index; /* log index of the last change */
};

/*
 * An invitation lets a host join once, if the host has the token whose
 * hash this is; see token.h.
 */
struct invitation {
	/* name of the invited node; "" = unused entry */
	char name[NAME_MAX_LEN + 1];
	uint8_t key_hash[32];
	bool witness;
	int64_t until_us; /* expiry, unix time */
	char site[NAME_MAX_LEN + 1];
};

enum secret_change {
	SECRET_OFFER = 1,
	SECRET_TAKE,
	SECRET_SETTLE
};
enum key_change {
	KEY_ORDER = 1,
	KEY_OFFER,
	KEY_TAKE
};

/* These return a secret's name for `failoverctl rotate` and for messages. */
const char *secret_name(unsigned kind);
const char *secret_text(unsigned kind);

#endif
