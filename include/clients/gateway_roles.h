/*
 * gateway_roles.h - asks PostgreSQL which roles a pooling gateway may serve.
 */
#ifndef FAILOVERD_GATEWAY_ROLES_H
#define FAILOVERD_GATEWAY_ROLES_H

#include "postgres/probe.h"

/*
 * roles is a value of the setting pool_roles.  done gets one JSON object, whose
 * member "unserved" is null or says which roles cannot be served, and why.
 */
void gateway_roles_ask(struct probe *probe, const char *roles,
    probe_result_fn *done, void *arg);

#endif
