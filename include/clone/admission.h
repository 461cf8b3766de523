/*
 * admission.h - admits a new host to the cluster, whether it is provisioned
 * over SSH or joins with a token.
 */
#ifndef FAILOVERD_ADMISSION_H
#define FAILOVERD_ADMISSION_H

#include "membership/certificate.h"

enum admission_result {
	ADMISSION_GRANTED, /* text is the new member's certificate */
	ADMISSION_REFUSED, /* text is the reason for the refusal */
	/*
	 * The outcome is unknown, and text is the reason.  The next coordinator
	 * may find that the host has become a member.
	 */
	ADMISSION_UNKNOWN,
};
typedef void admission_done_fn(void *arg, enum admission_result result,
    const char *text);

/*
 * Makes the node of a clone job a member, with the key and addresses in
 * request, which is {"csr","advertise","pg_advertise"}.  Only the coordinator
 * calls this function, and it may repeat the call for the same key.  A job
 * without an id belongs to a host that joins with a token, and is started
 * first; request then has the token's "secret".  done is called once, either from the event loop or before this
 * function returns.
 */
void admission_ask(const struct certificate *signer, const struct job *job,
    const json_t *request, admission_done_fn *done, void *arg);
/*
 * Copies the addresses and the key of such a request into a member that has its
 * name and has_data, and signs its certificate.
 */
int admission_sign(const struct certificate *signer, const json_t *request,
    struct member *member, char cert[PEM_MAX], char *errmsg);

#endif
