/*
 * member_identity.h - what a coordinator does about a link: nothing, welcome the
 * newcomer behind it, or have it made somebody else first.
 *
 * Pure.  A welcome says only who it is; the secrets of the cluster follow
 * once the newcomer knows its coordinator and reports to it that they are
 * missing, so that a crash at any moment is made good by the next report.
 * Whoever was a full member once, or a newcomer that stored anything, and does
 * not know it any more has lost what it promised and voted; under its old
 * number it could vote again, and its log ends before what is known of it.
 */
#ifndef FAILOVERD_MEMBER_IDENTITY_H
#define FAILOVERD_MEMBER_IDENTITY_H

#include "core/state.h"

enum welcome {
	WELCOME_NOTHING,
	WELCOME_RENEW,		/* propose CMD_MEMBER_RENEW */
	WELCOME_SEND		/* tell it who it is */
};

struct welcome_facts {
	const struct member *member;	/* of that name */
	uint32_t link_id;	/* what it calls itself, 0 = no member */
	bool lost;		/* it says that its state is gone */
	uint64_t agent_start;	/* of the agent at its other end */
	uint64_t heard_start;	/* of the agent that was heard last under
				 * that member's number, 0 = never */
	bool heard;		/* it has reported to this coordinator */
	bool secrets_missing;	/* as it reported last */
	int64_t age_ms;		/* of the link */
};

/* A link made before a new identity was given goes away within this. */
#define WELCOME_EVERY_MS 1000

/* How far the store of a member is that greets, and was once. */
struct welcome_store {
	uint32_t member_id;		/* what it calls itself, 0 = nobody */
	bool lost;			/* it says that its state is gone */
	uint64_t agent_start;		/* of the agent that greets */
	uint64_t generation;		/* its store's, which never falls */
	uint64_t noted;			/* in the agreed state, 0 = never */
	uint64_t heard, heard_start;	/* by us, of which agent; 0 = never */
};

/*
 * Zero, or how far the store was once that has gone back in time: whoever
 * greets with it has forgotten votes and promises.  Greetings of one run of
 * an agent may overtake each other and prove nothing.
 */
uint64_t welcome_went_back(const struct welcome_store *store);

enum welcome welcome_next(const struct welcome_facts *facts);

/* Does the coordinator send the secrets over that link? */
bool	welcome_gives_secrets(const struct welcome_facts *facts);

/*
 * May secrets from that node be written?  Only where some are missing, and
 * only from the coordinator, a member as agreed, or NULL if there is none.
 * A coordinator that lacks some itself has asked the others.
 */
bool	welcome_takes_secrets(bool missing, const struct member *coordinator,
	    const char *self, const char *from);

#endif
