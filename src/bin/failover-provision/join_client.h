/*
 * join_client.h - a talk with an agent of the cluster, by a token.
 */
#ifndef FAILOVERD_PROVISION_VISIT_H
#define FAILOVERD_PROVISION_VISIT_H

#include <stddef.h>

#include <jansson.h>

#include "message.h"
#include "net/token.h"

struct visit;

/*
 * To the first address of the token where somebody answers who may be the
 * coordinator; `from` on skips those before it.  NULL with problem.
 */
struct visit *visit_open(const struct token *token, unsigned from,
	    struct problem *problem);
void	visit_close(struct visit *visit);
/* Which address of the token it is. */
unsigned visit_number(const struct visit *visit);
/* Our own side of the connection, as a number. */
const char *visit_own_host(const struct visit *visit);

/*
 * A request as in control.h; args is taken over.  The data of the answer, the
 * caller's, or NULL with problem.  *moved: another one is the coordinator.
 */
json_t	*visit_ask(struct visit *visit, const char *cmd, json_t *args,
	    bool *moved, struct problem *problem);

/* Is that really the cluster, by the CA it has sent?  -1 with problem. */
int	visit_check(const struct visit *visit, const char *ca_text,
	    struct problem *problem);

#endif
