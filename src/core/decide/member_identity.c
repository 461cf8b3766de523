/*
 * member_identity.c - who is welcomed under its number, and who gets a new one.
 *
 * It must never give a number a second time to somebody who may have voted,
 * promised or acknowledged under it.
 */
#include "core/member_identity.h"

#include <string.h>

#include "core/mutant.h"

/*
 * Has that number been somebody's?  Whoever was a full member, or stored
 * anything under it in an earlier run.
 */
static bool
is_used(const struct welcome_facts *f)
{
	if (f->member->phase >= MEMBER_READY)
		return !RULE_OFF("ready-renewed");
	return ((f->heard_start != 0 && f->heard_start != f->agent_start) ||
	    f->member->store_generation != 0) && !RULE_OFF("newcomer-renewed");
}

enum welcome
welcome_next(const struct welcome_facts *f)
{
	/* Its files may be gone so thoroughly that it cannot even say so. */
	bool lost = f->lost || (f->link_id == 0 && is_used(f));

	if (!lost)
		return f->link_id != 0 || f->heard ? WELCOME_NOTHING :
		    WELCOME_SEND;
	/* That very run of its agent has been given this number. */
	if (f->member->renewed_for == f->agent_start)
		return WELCOME_SEND;
	return f->age_ms < WELCOME_EVERY_MS ? WELCOME_NOTHING :
	    WELCOME_RENEW;
}

bool
welcome_gives_secrets(const struct welcome_facts *f)
{
	return f->heard && f->secrets_missing && !f->lost &&
	    f->link_id == f->member->id;
}

bool
welcome_takes_secrets(bool missing, const struct member *coordinator,
    const char *self, const char *from)
{
	return missing && coordinator != NULL &&
	    (strcmp(coordinator->name, from) == 0 ||
	    strcmp(coordinator->name, self) == 0);
}

uint64_t
welcome_went_back(const struct welcome_store *store)
{
	uint64_t known = store->noted;

	/* It knows itself that it has lost everything. */
	if (store->member_id == 0 || store->lost ||
	    RULE_OFF("store-went-back"))
		return 0;
	if (store->heard != 0 && store->heard_start == store->agent_start)
		return 0;
	if (store->heard > known)
		known = store->heard;
	return store->generation < known ? known : 0;
}
