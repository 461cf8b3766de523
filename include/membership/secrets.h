/*
 * secrets.h - the secrets that every member holds: their files, and how they
 * get from one member to another.  What is agreed: state_secret.h.
 */
#ifndef FAILOVERD_SECRETS_H
#define FAILOVERD_SECRETS_H

#include "consensus/local.h"
#include "consensus/node_asker.h"
#include "net/wire.h"

struct certificate;

struct held_secrets {
	struct local *local;
	struct certificate *certificate;	/* trusts the CAs among them */
	const struct node_asker *asker;
	bool missing, next_missing;	/* one in force, one to come */
	bool made[SECRET_COUNT];	/* here, and not agreed upon yet */
	uint64_t seen;			/* entry that the files follow */
	uint64_t queued;		/* entry that the worker was given */
	bool undecided;			/* the log may still offer a secret */
	bool receiving[SECRET_COUNT][2];	/* being stored: in force, new */
	unsigned updates, sendings;	/* under way in the worker */
	unsigned writes;		/* counts the updates ever begun */
	monotime_t asked;
	unsigned turns;			/* whom to ask next */
};

/* What is agreed may have changed: files follow, what is lacking is asked. */
void	secrets_turn(struct held_secrets *held);
/*
 * Has a worker bring the files into line with the agreed state.  A new secret
 * that was not agreed upon is removed once no entry can offer it any more.
 */
void	secrets_follow(struct held_secrets *held);
/* Notes what is missing here.  Reads the files, so it is for the start only. */
void	secrets_look(struct held_secrets *held);
void
secrets_fill_report(const struct held_secrets *held, struct report *report);

/* All that this node holds, to a member that lacks some of it. */
void	secrets_send(struct held_secrets *held, const struct member *member);
void	secrets_frame(struct held_secrets *held, const char *from,
	    const uint8_t *data, size_t len);

/* The files of one; next: beside the one in force.  May block on a disk. */
int	secrets_write(const struct conf *conf, const struct wire_secret *secret,
	    bool next, char *errmsg);

/*
 * Removes the line that init prints from this host's authorized_keys, and adds
 * lines to said about what was done and what is left.  May block on a disk.
 */
void	secrets_shut_out_ssh_key(const struct conf *conf, char *said,
	    size_t size);

#endif
