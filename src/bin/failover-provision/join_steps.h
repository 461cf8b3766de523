/*
 * join_steps.h - the steps that turn a host into a node of the cluster.
 *
 * The steps are the same over SSH (worker.c) and with a token (join.c).  The
 * two differ only in how they reach the host and the coordinator.
 */
#ifndef FAILOVERD_PROVISION_JOIN_STEPS_H
#define FAILOVERD_PROVISION_JOIN_STEPS_H

#include "message.h"
#include "net/secret_call.h"

struct join_steps {
	json_t *job; /* description of the job; see provision.h */
	/*
	 * ask_host sends the new host a request described in target.h and
	 * expects an answer of type "wanted".  ask_admission sends the
	 * coordinator the request described in admission.h and expects
	 * {"cert"}.  Both return the answer, which the caller owns, or NULL
	 * with problem set.  Without ask_host, this is the new host.
	 */
	json_t *(*ask_host)(void *arg, json_t *request, const char *wanted,
	    int timeout_ms, struct problem *problem);
	json_t *(*ask_admission)(void *arg, json_t *request,
	    struct problem *problem);
	void (*progress)(const char *text);
	void *arg;
	/* the check found that this job had already started on the host */
	bool resumed;
	/* join_install() was called, so the host may have been changed */
	bool touched;
};

/*
 * Asks the agent of call.  Returns the data of its answer, which the caller owns, or
 * NULL with problem set.  *is_final tells a refusal from the lack of an answer.
 */
json_t *join_ask_cluster(struct secret_call *call, const json_t *question,
    bool *is_final, struct problem *problem);
/*
 * Checks the host without changing it.  Returns the "checked" answer (see
 * target.h), which the caller owns, or NULL with problem set.
 */
json_t *join_check(struct join_steps *steps, struct problem *problem);
/*
 * Creates the node's key, has the coordinator admit the node, writes its files
 * and starts its agent.  Resumes an interrupted attempt.
 */
int join_install(struct join_steps *steps, const json_t *checked,
    struct problem *problem);
/*
 * Removes everything that the job has put on the host.  Returns the "undone"
 * answer (see target.h), or NULL with problem set.
 */
json_t *join_undo(struct join_steps *steps, struct problem *problem);

#endif
