/*
 * host_world.h - implements struct world on a real host, with libuv, libpq and
 * the guard's socket.
 */
#ifndef FAILOVERD_HOST_WORLD_H
#define FAILOVERD_HOST_WORLD_H

#include <uv.h>

#include "consensus/world.h"

struct guard_polls;
struct peers;

struct host_world {
	/* must be first: callbacks cast it to struct host_world */
	struct world world;
	uv_loop_t *loop;
	struct peers *peers;	   /* NULL until the links are opened */
	struct guard_polls *guard; /* NULL if not attached to a guard */
	/* process that stat_fd refers to, or 0 */
	pid_t stat_pid;
	int stat_fd; /* open /proc/PID/stat of stat_pid */
};

/* Initializes host and its table of functions.  The loop must outlive host. */
void host_world_init(struct host_world *host, uv_loop_t *loop);

/* ---- host_guard.c: the guard functions of struct world ---- */
int host_attach_guard(struct world *world, const char *socket_path,
    struct guard_link *link, const struct guard_callbacks *callbacks, void *arg,
    char *errmsg);
int host_tell_guard(struct world *world, struct guard_link *link, unsigned type,
    char *errmsg);
void host_detach_guard(struct world *world, struct guard_link *link);

#endif
