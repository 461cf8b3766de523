/*
 * haproxy_text.h - the configurations of the gateway's two HAProxies.
 */
#ifndef FAILOVER_HAPROXY_TEXT_H
#define FAILOVER_HAPROXY_TEXT_H

#include "gateway.h"

/* These are in state_dir. */
#define ADMIN_SOCKET  "haproxy.sock"
#define FRONT_SOCKET  "front.sock"
#define CHECK_SOCKET  "gateway.sock"
#define CANCEL_SOCKET "cancel.sock"

/* A login of the pool waits this long for a primary. */
#define POOL_HOLD_MS 150000

/* Returns the line that names the address and the ports. */
const char *haproxy_first_line(const struct gateway_conf *conf,
    char line[PATH_BUFFER_SIZE]);
/* The caller frees these texts, which are NULL if memory is short. */
char *haproxy_text(const struct gateway *g);
char *haproxy_front_text(const struct gateway *g);

#endif
