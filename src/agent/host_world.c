/*
 * host_world.c - implements struct world on a real host, with libuv, libpq and
 * the guard's socket.
 *
 * This file makes no decisions.  All decision logic is on the other side of
 * world.h, where the simulator can run it too.
 */
#include "agent/host_world.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

#include "consensus/statement.h"
#include "core/state.h"
#include "execute/work_copy.h"
#include "guard/procfs.h"
#include "lib/allocate.h"
#include "lib/clock.h"
#include "lib/file.h"
#include "lib/workers.h"
#include "net/peer.h"
#include "postgres/probe.h"

static struct host_world *
host_of(struct world *world)
{
	return (struct host_world *)world;
}

/* ---- clock ---- */

static monotime_t
host_now(struct world *world)
{
	(void)world;
	return monotime_now();
}

static int64_t
host_wall_us(struct world *world)
{
	(void)world;
	return clock_wall_us();
}

static uint64_t
host_random(struct world *world)
{
	uint64_t value;

	if (getrandom(&value, sizeof(value), GRND_NONBLOCK) != sizeof(value))
		value = (uint64_t)host_now(world).ns * 0x9e3779b97f4a7c15u;
	return value;
}

struct host_timer {
	struct alarm *alarm;
	uv_timer_t timer;
	uv_idle_t idle;
	unsigned open; /* number of handles not yet closed */
};

static void
on_timer(uv_timer_t *timer)
{
	const struct host_timer *handles = timer->data;

	handles->alarm->ring(handles->alarm->arg);
}

static void
on_idle(uv_idle_t *idle)
{
	const struct host_timer *handles = idle->data;

	uv_idle_stop(idle);
	handles->alarm->ring(handles->alarm->arg);
}

static void
host_set_alarm(struct world *world, struct alarm *alarm, int64_t in_ms)
{
	struct host_timer *handles = alarm->handle;

	if (handles == NULL) {
		handles = allocate(sizeof(*handles));
		uv_timer_init(host_of(world)->loop, &handles->timer);
		uv_idle_init(host_of(world)->loop, &handles->idle);
		handles->timer.data = handles->idle.data = handles;
		handles->open = 2;
		handles->alarm = alarm;
		alarm->handle = handles;
	}
	if (in_ms == ALARM_WHEN_IDLE) {
		uv_timer_stop(&handles->timer);
		uv_idle_start(&handles->idle, on_idle);
	} else {
		uv_idle_stop(&handles->idle);
		uv_update_time(host_of(world)->loop);
		uv_timer_start(&handles->timer, on_timer, (uint64_t)in_ms, 0);
	}
}

static void
on_closed(uv_handle_t *handle)
{
	struct host_timer *handles = handle->data;

	if (--handles->open == 0)
		free(handles);
}

static void
host_drop_alarm(struct world *world, struct alarm *alarm)
{
	struct host_timer *handles = alarm->handle;

	(void)world;
	if (handles == NULL)
		return;
	alarm->handle = NULL;
	uv_close((uv_handle_t *)&handles->timer, on_closed);
	uv_close((uv_handle_t *)&handles->idle, on_closed);
}

/* ---- tasks ---- */

/*
 * Runs a task synchronously, blocking the loop.  Store writes and TASK_LOCATE
 * are exempt from the rules in loop_disk.h.  The store is written from the loop
 * only when this node gains or loses its identity, or on force-quorum; the node
 * has no lease or vote to maintain then, and must not continue until the write
 * is done.  TASK_LOCATE follows other work on the data directory, and a timeout
 * would leave its result incomplete.
 */
static int
host_perform(struct world *world, struct task *task)
{
	const struct file_watcher *watcher = file_watch(NULL);

	(void)world;
	if (task->kind != TASK_SAVE_STORE && task->kind != TASK_DISCARD_STORE &&
	    task->kind != TASK_LOCATE)
		(void)file_watch(watcher);
	task->result = task->run(task);
	(void)file_watch(watcher);
	return task->result;
}

struct work_item {
	uv_work_t req;
	/* posted when the worker has finished with the task */
	uv_sem_t over;
	struct task *task; /* NULL if the task was abandoned */
};

static void
in_worker(uv_work_t *req)
{
	struct work_item *item = req->data;

	item->task->result = item->task->run(item->task);
	uv_sem_post(&item->over);
}

static void
after_worker(uv_work_t *req, int status)
{
	struct work_item *item = req->data;
	struct task *task = item->task;

	uv_sem_destroy(&item->over);
	free(item);
	if (task == NULL)
		return;
	task->handle = NULL;
	if (status != 0) {
		task->result = -1;
		snprintf(task->errmsg, sizeof(task->errmsg), "%s",
		    uv_strerror(status));
	}
	task->done(task);
}

/*
 * Chooses the worker pool for a task, according to the resource that the task
 * may block on.
 */
static enum workers_kind
workers_for(enum task_kind kind)
{
	switch (kind) {
	case TASK_LOAD_STORE:
	case TASK_SAVE_STORE:
	case TASK_DISCARD_STORE:
		return WORKERS_STORE;
	case TASK_KILL_ALL:
	case TASK_KILL_STRAY:
		return WORKERS_KILL;
	case TASK_KEEP_KILL_TIME:
	case TASK_CLOSE_GATE:
	case TASK_SAVE_WAL_MEMORY:
	case TASK_SAVE_MEMBER_HOSTS:
		return WORKERS_STATE;
	default:
		return WORKERS_DATA;
	}
}

static int
host_begin(struct world *world, struct task *task)
{
	struct work_item *item = allocate(sizeof(*item));

	if (uv_sem_init(&item->over, 0) != 0) {
		free(item);
		return -1;
	}
	item->req.data = task->handle = item;
	item->task = task;
	if (workers_queue(host_of(world)->loop, workers_for(task->kind),
		&item->req, in_worker, after_worker) == 0)
		return 0;
	task->handle = NULL;
	uv_sem_destroy(&item->over);
	free(item);
	return -1;
}

static void
host_abandon(struct world *world, struct task *task)
{
	struct work_item *item = task->handle;

	(void)world;
	if (item == NULL)
		return;
	if (!workers_cancel(&item->req))
		uv_sem_wait(&item->over);
	item->task = NULL;
	task->handle = NULL;
}

/* ---- peers ---- */

static int
host_send(struct world *world, const char *node, uint8_t type, const void *data,
    size_t len)
{
	struct peers *peers = host_of(world)->peers;

	return peers != NULL ? peers_send(peers, node, type, data, len) : -1;
}

static void
host_close_link(struct world *world, const char *node, const char *reason)
{
	if (host_of(world)->peers != NULL)
		peers_close(host_of(world)->peers, node, reason);
}

static void
host_drop_link(struct world *world, const char *node, uint8_t code,
    const char *reason)
{
	if (host_of(world)->peers != NULL)
		peers_drop(host_of(world)->peers, node, code, reason);
}

static void
host_set_hello(struct world *world, const struct peer_hello *hello)
{
	if (host_of(world)->peers != NULL)
		peers_set_hello(host_of(world)->peers, hello);
}

static void
host_set_targets(struct world *world, const struct peer_target *targets,
    unsigned count)
{
	if (host_of(world)->peers != NULL)
		peers_set_targets(host_of(world)->peers, targets, count);
}

/* ---- PostgreSQL ---- */

static void
host_look(struct world *world, struct probe *probe, pid_t postmaster,
    uint32_t timeout_ms)
{
	(void)world;
	probe_look(probe, postmaster, timeout_ms);
}

static int
host_probe_port(struct world *world, const char *address, uint32_t timeout_ms,
    probe_port_fn *done, void *arg)
{
	return probe_port(host_of(world)->loop, address, timeout_ms, done, arg);
}

static int
host_probe_path(struct world *world, const char *address, uint32_t timeout_ms,
    probe_port_fn *done, void *arg)
{
	/* An agent hangs up on this without a word, and without a line in its log. */
	static const char filler[PROBE_FILLER_BYTES] = { PEER_GUARD };

	return probe_path(host_of(world)->loop, address, "7432", filler,
	    timeout_ms, done, arg);
}

#define CANNOT_RUN "TtDZX" /* process states in /proc/PID/stat */

/*
 * Returns true if a process is stopped, dead or in uninterruptible sleep.  This
 * is called on every heartbeat, so /proc/PID/stat is kept open.
 */
static bool
host_is_stuck(struct world *world, pid_t pid)
{
	struct host_world *host = host_of(world);
	char state;

	if (host->stat_pid != pid) {
		if (host->stat_pid != 0)
			close(host->stat_fd);
		host->stat_fd = procfs_open(pid);
		host->stat_pid = host->stat_fd == -1 ? 0 : pid;
	}
	if (host->stat_pid == 0)
		return false;
	state = procfs_state(host->stat_fd);
	return state != 0 && strchr(CANNOT_RUN, state) != NULL;
}

/* ---- SQL statements and child processes ---- */

/*
 * Chooses the session for a statement.  Slow statements, and commits that wait
 * for standbys, get separate sessions so that they do not delay other
 * statements.
 */
static enum probe_lane
session_queue_for(enum statement_kind kind)
{
	if (kind == SQL_CHECKPOINT)
		return PROBE_SLOW;
	return kind == SQL_COMMIT ? PROBE_COMMIT : PROBE_QUICK;
}

static void
host_sql(struct world *world, struct probe *probe,
    const struct statement *statement)
{
	(void)world;
	probe_command_on(probe, session_queue_for(statement->kind),
	    statement->text, statement->param_count, statement->params,
	    statement->timeout_ms, statement->done, statement->arg);
}

static void
host_cancel_sql(struct world *world, struct probe *probe)
{
	(void)world;
	probe_cancel_commands(probe);
}

static struct child *
host_spawn(struct world *world, const struct spawn *spawn, char *errmsg)
{
	return work_spawn(host_of(world)->loop, spawn, errmsg);
}

static void
host_stop_child(struct world *world, struct child *child, bool forget)
{
	(void)world;
	if (forget)
		child_free(child);
	else
		child_stop(child);
}

void
host_world_init(struct host_world *host, uv_loop_t *loop)
{
	static const struct world table = {
		.level = LEVEL_NEWEST,

		.now = host_now,
		.wall_us = host_wall_us,
		.random = host_random,
		.set_alarm = host_set_alarm,
		.drop_alarm = host_drop_alarm,

		.begin = host_begin,
		.perform = host_perform,
		.abandon = host_abandon,

		.send = host_send,
		.close_link = host_close_link,
		.drop_link = host_drop_link,
		.set_hello = host_set_hello,
		.set_targets = host_set_targets,

		.look = host_look,
		.probe_port = host_probe_port,
		.probe_path = host_probe_path,
		.is_stuck = host_is_stuck,
		.sql = host_sql,
		.cancel_sql = host_cancel_sql,
		.spawn = host_spawn,
		.stop_child = host_stop_child,

		.attach_guard = host_attach_guard,
		.tell_guard = host_tell_guard,
		.detach_guard = host_detach_guard,
	};

	memset(host, 0, sizeof(*host));
	host->world = table;
	host->loop = loop;
}
