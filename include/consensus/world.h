/*
 * world.h - all that the agent needs of the world, as one table of functions.
 *
 * Consensus, the lease, the coordinator and the execution of orders reach
 * clock, disk, peers, PostgreSQL and guard only through this table.  failoverd
 * fills it with libuv and libpq (src/agent/host_world.c), the simulator with
 * its model (regress/sim), and both run the same objects.
 *
 * No function here calls back from within: callbacks come from the loop.
 */
#ifndef FAILOVERD_WORLD_H
#define FAILOVERD_WORLD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "core/limits.h"
#include "core/monotime.h"
#include "lib/task.h"

/* Zeroed but for ring and arg, it is not set. */
struct alarm {
	void (*ring)(void *arg);
	void *arg;
	void *handle;		/* the world's */
};

/* As in_ms: as soon as nothing else is to be done. */
#define ALARM_WHEN_IDLE	(-1)

struct child;
struct peer_hello;
struct peer_target;
struct guard_link;
struct guard_page_guard;
struct probe;
struct spawn;
struct statement;

struct guard_callbacks {
	void (*status)(void *arg, const struct guard_page_guard *status);
	/* Its connection has ended; ended: and so has its process. */
	void (*lost)(void *arg, bool ended);
};

struct world {
	/* The highest level that the program on this host understands. */
	uint32_t level;

	/* ---- clock ---- */
	monotime_t (*now)(struct world *world);
	int64_t	(*wall_us)(struct world *world);
	/* For timeouts that must differ between nodes; not for secrets. */
	uint64_t (*random)(struct world *world);
	/* Rings once; an alarm that is set already is moved. */
	void	(*set_alarm)(struct world *world, struct alarm *alarm,
		    int64_t in_ms);
	/* It does not ring any more, and its memory may go. */
	void	(*drop_alarm)(struct world *world, struct alarm *alarm);

	/* ---- disk, and whatever else may block: see task.h ---- */
	/* Beside the loop.  0: task->done comes once.  -1: it does not. */
	int	(*begin)(struct world *world, struct task *task);
	/* Here and now, for what is quick or rare; returns task->result. */
	int	(*perform)(struct world *world, struct task *task);
	/*
	 * Of a task that was begun: calls it off, or blocks until it has run.
	 * task->done does not come, and its memory may go.
	 */
	void	(*abandon)(struct world *world, struct task *task);

	/* ---- peers: as in peer.h; without links they do nothing ---- */
	int	(*send)(struct world *world, const char *node, uint8_t type,
		    const void *data, size_t len);
	void	(*close_link)(struct world *world, const char *node,
		    const char *reason);
	void	(*drop_link)(struct world *world, const char *node,
		    uint8_t code, const char *reason);
	void	(*set_hello)(struct world *world,
		    const struct peer_hello *hello);
	void	(*set_targets)(struct world *world,
		    const struct peer_target *targets, unsigned count);

	/* ---- PostgreSQL ---- */
	/* As probe_look(): the result is in the probe, server_looked() comes. */
	void	(*look)(struct world *world, struct probe *probe,
		    pid_t postmaster, uint32_t timeout_ms);
	/* As probe_port(): does a PostgreSQL answer there? */
	int	(*knock)(struct world *world, const char *address,
		    uint32_t timeout_ms, void (*done)(void *arg, int answer),
		    void *arg);
	/* Is that process stopped, dead, or waiting for a disk? */
	bool	(*is_stuck)(struct world *world, pid_t pid);
	/* See statement.h; all of it is copied, and its done comes once. */
	void	(*sql)(struct world *world, struct probe *probe,
		    const struct statement *statement);
	/* Gives up all statements.  The one exception: each done gets its error
	 * from within this call. */
	void	(*cancel_sql)(struct world *world, struct probe *probe);
	/* See work_copy.h.  NULL with errmsg: it could not be started. */
	struct child *(*spawn)(struct world *world, const struct spawn *spawn,
		    char *errmsg);
	/* Asks it to end, and its done comes.  With forget it is killed, nothing
	 * comes any more and it is freed; every child ends with that. */
	void	(*stop_child)(struct world *world, struct child *child,
		    bool forget);

	/* ---- guard ---- */
	/* As guard_attach(), but 1 when there is none; callbacks must stay. */
	int	(*attach_guard)(struct world *world, const char *socket_path,
		    struct guard_link *link,
		    const struct guard_callbacks *callbacks, void *arg,
		    char *errmsg);
	/* As guard_send(). */
	int	(*tell_guard)(struct world *world, struct guard_link *link,
		    unsigned type, char *errmsg);
	/* Nothing is called back any more. */
	void	(*detach_guard)(struct world *world, struct guard_link *link);
};

#endif
