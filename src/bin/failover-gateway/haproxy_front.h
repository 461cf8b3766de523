/*
 * haproxy_front.h - the HAProxy in front of a pool that other hosts can reach.
 */
#ifndef FAILOVER_HAPROXY_FRONT_H
#define FAILOVER_HAPROXY_FRONT_H

#include "gateway.h"

extern struct proxy haproxy_front;
/* Starts or reloads it if necessary, and leaves any failure in its error. */
void haproxy_keep_front(const struct gateway *g);

#endif
