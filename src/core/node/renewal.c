/*
 * renewal.c - when a node asks for a new certificate, and for which key.
 */
#include "core/renewal.h"

enum renewal
renewal_next(const struct renewal_facts *f)
{
	int64_t life_s = f->ends_s - f->begins_s;

	if (f->key_ordered && !f->key_is_new)
		return RENEWAL_KEY;
	if (f->old_issuer)
		return RENEWAL_CERTIFICATE;
	if (life_s <= 0 || f->now_s - f->begins_s < life_s / 3 * 2 ||
	    (f->renewed_ms >= 0 && f->renewed_ms < RENEWAL_PAUSE_MS))
		return RENEWAL_NOTHING;
	return RENEWAL_CERTIFICATE;
}
