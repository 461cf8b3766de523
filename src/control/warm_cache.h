/*
 * warm_cache.h - lets the standbys read what the primary has in its buffers, before
 * one of them takes over as planned.
 */
#ifndef FAILOVERD_WARM_CACHE_H
#define FAILOVERD_WARM_CACHE_H

#include <stdint.h>

struct request;

/*
 * Returns true if the command will run again from its start, or has been refused
 * because the primary has changed.  target is the next primary, or 0 if it may be
 * any standby.  No job runs meanwhile, so nothing else has to wait.
 */
bool request_awaits_warm_cache(struct request *r, uint32_t target);

/*
 * Tells the coordinator that the client of a forwarded command is gone.  A command
 * that is still warming must not change the primary a minute later.
 */
void request_stop_warming(const struct request *r);

#endif
