/*
 * renewal.h - when a node asks for a new certificate, and for which key.
 *
 * Pure.  At two thirds of its life a certificate is renewed for the key that
 * is pinned already, so that nothing has to be agreed upon and nobody who is
 * away can miss it.  A new key is made only when it was ordered.
 */
#ifndef FAILOVERD_RENEWAL_H
#define FAILOVERD_RENEWAL_H

#include <stdbool.h>
#include <stdint.h>

enum renewal {
	RENEWAL_NOTHING,
	RENEWAL_CERTIFICATE,	/* another one for the same key */
	RENEWAL_KEY		/* a new key, and one for that */
};

struct renewal_facts {
	int64_t now_s;		/* unix time here */
	int64_t begins_s, ends_s;	/* of the certificate in use */
	int64_t renewed_ms;	/* since the last one came, -1 = not since this
				 * agent began */
	bool old_issuer;	/* it is not of the CA in force */
	bool key_ordered;
	bool key_is_new;	/* the one in use is the one that was ordered */
};

/* Where clocks do not agree, a new one may look old at once. */
#define RENEWAL_PAUSE_MS	3600000

enum renewal renewal_next(const struct renewal_facts *facts);

#endif
