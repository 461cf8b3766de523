/*
 * world.h - the agent's interface to its environment, as one table of
 * functions.
 *
 * Consensus, the lease, the coordinator and the execution of orders reach the
 * clock, the disk, peers, PostgreSQL and the guard only through this table.
 * failoverd implements the table with libuv and libpq (src/agent/host_world.c),
 * and the simulator with its model (regress/sim), so both run the same object
 * files.
 *
 * No function here invokes a callback before it returns; callbacks are called
 * from the main loop.
 */
#ifndef FAILOVERD_WORLD_H
#define FAILOVERD_WORLD_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "core/limits.h"
#include "core/monotime.h"
#include "lib/task.h"

/*
 * A one-shot timer.  An alarm that is all zero except for ring and arg is not
 * set.
 */
struct alarm {
	void (*ring)(void *arg);
	void *arg;
	/* private to the implementation of struct world */
	void *handle;
};

/* A value for in_ms: fire the alarm as soon as the loop is idle. */
#define ALARM_WHEN_IDLE (-1)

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
	/*
	 * Called when the connection to the guard is closed.  ended is true if
	 * the guard process has also exited.
	 */
	void (*lost)(void *arg, bool ended);
};

struct world {
	/* The highest format level that the failoverd on this host supports. */
	uint32_t level;

	/* ---- clock ---- */
	monotime_t (*now)(struct world *world);
	int64_t (*wall_us)(struct world *world);
	/*
	 * Randomizes timeouts that must differ between nodes.  Not suitable for
	 * secrets.
	 */
	uint64_t (*random)(struct world *world);
	/*
	 * Sets an alarm to fire once.  An alarm that is already set is
	 * rescheduled.
	 */
	void (*set_alarm)(struct world *world, struct alarm *alarm,
	    int64_t in_ms);
	/* Cancels an alarm, after which its memory may be freed. */
	void (*drop_alarm)(struct world *world, struct alarm *alarm);

	/* ---- disk access and other blocking work; see task.h ---- */
	/*
	 * Runs a task outside the main loop.  If the result is 0, task->done
	 * will be called once; if it is -1, never.
	 */
	int (*begin)(struct world *world, struct task *task);
	/* Runs a quick or rare task synchronously.  Returns task->result. */
	int (*perform)(struct world *world, struct task *task);
	/*
	 * Cancels a started task, or blocks until the task has finished.
	 * task->done is not called, and the task may then be freed.
	 */
	void (*abandon)(struct world *world, struct task *task);

	/* ---- peers, as in peer.h; no-ops while there are no links ---- */
	int (*send)(struct world *world, const char *node, uint8_t type,
	    const void *data, size_t len);
	void (*close_link)(struct world *world, const char *node,
	    const char *reason);
	void (*drop_link)(struct world *world, const char *node, uint8_t code,
	    const char *reason);
	void (*set_hello)(struct world *world, const struct peer_hello *hello);
	void (*set_targets)(struct world *world,
	    const struct peer_target *targets, unsigned count);

	/* ---- PostgreSQL ---- */
	/*
	 * Probes PostgreSQL like probe_look().  Stores the result in the probe
	 * and then calls server_looked().
	 */
	void (*look)(struct world *world, struct probe *probe, pid_t postmaster,
	    uint32_t timeout_ms);
	/* Checks whether a PostgreSQL answers at address, like probe_port(). */
	int (*probe_port)(struct world *world, const char *address,
	    uint32_t timeout_ms, void (*done)(void *arg, int answer),
	    void *arg);
	/* Checks whether large packets reach an agent, like probe_path(). */
	int (*probe_path)(struct world *world, const char *address,
	    uint32_t timeout_ms, void (*done)(void *arg, int answer),
	    void *arg);
	/*
	 * Returns true if the process is stopped, dead, or waiting for a disk.
	 */
	bool (*is_stuck)(struct world *world, pid_t pid);
	/*
	 * Runs a statement; see statement.h.  The statement is copied in full,
	 * and its done callback is called once.
	 */
	void (*sql)(struct world *world, struct probe *probe,
	    const struct statement *statement);
	/*
	 * Abandons all statements.  This is the only function that invokes
	 * callbacks before it returns: each done callback receives an error.
	 */
	void (*cancel_sql)(struct world *world, struct probe *probe);
	/*
	 * Starts a child process; see work_copy.h.  Returns NULL with errmsg if
	 * the process could not be started.
	 */
	struct child *(*spawn)(struct world *world, const struct spawn *spawn,
	    char *errmsg);
	/*
	 * Asks a child to exit; its done callback follows.  With forget, the
	 * child is killed and freed and no more callbacks follow.  Every child
	 * must eventually be stopped with forget.
	 */
	void (*stop_child)(struct world *world, struct child *child,
	    bool forget);

	/* ---- guard ---- */
	/*
	 * Works like guard_attach(), but returns 1 if no guard is running.
	 * callbacks must remain valid.
	 */
	int (*attach_guard)(struct world *world, const char *socket_path,
	    struct guard_link *link, const struct guard_callbacks *callbacks,
	    void *arg, char *errmsg);
	/* Sends a message to the guard, like guard_send(). */
	int (*tell_guard)(struct world *world, struct guard_link *link,
	    unsigned type, char *errmsg);
	/* Disconnects from the guard.  No more callbacks follow. */
	void (*detach_guard)(struct world *world, struct guard_link *link);
};

#endif
