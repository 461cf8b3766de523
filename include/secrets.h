/*
 * secrets.h - the secrets that every member holds: their files, and how they
 * get from one member to another.  What is agreed about them: state.h.
 */
#ifndef FAILOVERD_SECRETS_H
#define FAILOVERD_SECRETS_H

#include "agent.h"

/* What is agreed may have changed: files follow, what is lacking is asked. */
void	secrets_turn(struct agent *agent);
/* The files as agreed: a new one takes its place. */
void	secrets_follow(struct agent *agent);
/* Notes what is missing here. */
void	secrets_look(struct agent *agent);
void	secrets_fill_report(const struct agent *agent, struct report *report);

/* All that this node holds, to a member that lacks some of it. */
void	secrets_send(struct agent *agent, const struct member *member);
void	secrets_frame(struct agent *agent, const char *from,
	    const uint8_t *data, size_t len);

/* The files of one; next: beside the one in force.  May block on a disk. */
int	secrets_write(const struct agent *agent,
	    const struct wire_secret *secret, bool next, char *errmsg);
void	secrets_remove_next(const struct agent *agent, unsigned kind);

#endif
