/*
 * host_world.h - the world of a real host: libuv, libpq, the guard's socket.
 */
#ifndef FAILOVERD_HOST_WORLD_H
#define FAILOVERD_HOST_WORLD_H

#include <uv.h>

#include "consensus/world.h"

struct guard_polls;
struct peers;

struct host_world {
	struct world world;	/* first: its functions are given this */
	uv_loop_t *loop;
	struct peers *peers;		/* NULL until the links are opened */
	struct guard_polls *guard;	/* NULL: not attached */
	pid_t stat_pid;			/* not 0: whose /proc/PID/stat ... */
	int stat_fd;			/* ... this is */
};

/* Fills the table; the loop must outlive it. */
void	host_world_init(struct host_world *host, uv_loop_t *loop);

/* ---- host_guard.c: the entries for the guard ---- */
int	host_attach_guard(struct world *world, const char *socket_path,
	    struct guard_link *link, const struct guard_callbacks *callbacks,
	    void *arg, char *errmsg);
int	host_tell_guard(struct world *world, struct guard_link *link,
	    unsigned type, char *errmsg);
void	host_detach_guard(struct world *world, struct guard_link *link);

#endif
