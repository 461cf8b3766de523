/*
 * host_world.h - the world of a real host: libuv, libpq, the guard's socket.
 */
#ifndef FAILOVERD_HOST_WORLD_H
#define FAILOVERD_HOST_WORLD_H

#include <uv.h>

#include "world.h"

struct host_world {
	struct world world;	/* first: its functions are given this */
	uv_loop_t *loop;
};

/* Fills the table; the loop must outlive it. */
void	host_world_init(struct host_world *host, uv_loop_t *loop);

#endif
