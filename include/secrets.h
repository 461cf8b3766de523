/*
 * secrets.h - the secrets that every member holds: their files, and how they
 * get from one member to another.  What is agreed: state_secret.h.
 */
#ifndef FAILOVERD_SECRETS_H
#define FAILOVERD_SECRETS_H

#include "local.h"
#include "node_asker.h"
#include "wire.h"

struct certificate;

struct held_secrets {
	struct local *local;
	struct certificate *certificate;	/* trusts the CAs among them */
	const struct node_asker *asker;
	bool missing, next_missing;	/* one in force, one to come */
	bool made[SECRET_COUNT];	/* here, and not agreed upon yet */
	uint64_t seen;			/* entry that the files follow */
	monotime_t asked;
	unsigned turns;			/* whom to ask next */
};

/* What is agreed may have changed: files follow, what is lacking is asked. */
void	secrets_turn(struct held_secrets *held);
/* The files as agreed: a new one takes its place. */
void	secrets_follow(struct held_secrets *held);
/* Notes what is missing here. */
void	secrets_look(struct held_secrets *held);
void
secrets_fill_report(const struct held_secrets *held, struct report *report);

/* All that this node holds, to a member that lacks some of it. */
void	secrets_send(struct held_secrets *held, const struct member *member);
void	secrets_frame(struct held_secrets *held, const char *from,
	    const uint8_t *data, size_t len);

/* The files of one; next: beside the one in force.  May block on a disk. */
int	secrets_write(const struct held_secrets *held,
	    const struct wire_secret *secret, bool next, char *errmsg);
void	secrets_remove_next(const struct held_secrets *held, unsigned kind);

#endif
