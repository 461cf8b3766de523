/*
 * admission.h - the one door for a new host, whether it comes over SSH or with
 * a token.
 */
#ifndef FAILOVERD_ADMISSION_H
#define FAILOVERD_ADMISSION_H

#include "membership/certificate.h"

enum admission_result {
	ADMISSION_GRANTED,	/* text: its certificate */
	ADMISSION_REFUSED,	/* text: why */
	ADMISSION_OPEN,		/* likewise, but the next coordinator may find
				 * it a member */
};
typedef void admission_done_fn(void *arg, enum admission_result result,
	    const char *text);

/*
 * By the coordinator: makes the node of that clone job a member, with the key
 * and addresses of request, {"csr","advertise","pg_advertise"}.  It can be
 * repeated for the same key.  A job without an id is that of a guest and is
 * begun first.  done comes once, from the loop or from within.
 */
void	admission_ask(const struct certificate *signer, const struct job *job,
	    const json_t *request, admission_done_fn *done, void *arg);

#endif
