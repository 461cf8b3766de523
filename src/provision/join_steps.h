/*
 * join_steps.h - the steps by which a host becomes a node.
 *
 * They are the same over SSH (worker.c) and with a token (join.c).  What
 * differs is how the host and the coordinator are reached from here.
 */
#ifndef FAILOVERD_PROVISION_JOIN_STEPS_H
#define FAILOVERD_PROVISION_JOIN_STEPS_H

#include <stdbool.h>

#include "message.h"

struct join_steps {
	json_t *job;		/* see provision.h */
	/*
	 * Both return the answer, the caller's, or NULL with problem.  To the
	 * host: a request of target.h, and an answer of type `wanted`.  To the
	 * coordinator: the request of admission.h, and {"cert"}.
	 */
	json_t *(*ask_host)(void *arg, json_t *request, const char *wanted,
	    int timeout_ms, struct problem *problem);
	json_t *(*ask_admission)(void *arg, json_t *request,
	    struct problem *problem);
	void (*progress)(const char *text);
	void *arg;
	bool resumed;		/* the check found this job begun there */
	bool touched;		/* join_install() has begun */
};

/* Changes nothing.  "checked" of target.h, the caller's; NULL with problem. */
json_t	*join_check(struct join_steps *steps, struct problem *problem);
/* Key, admission, files, agent.  Continues what it finds begun. */
int	join_install(struct join_steps *steps, const json_t *checked,
	    struct problem *problem);
/* Takes back what the job has put there.  "undone"; NULL with problem. */
json_t	*join_undo(struct join_steps *steps, struct problem *problem);

#endif
