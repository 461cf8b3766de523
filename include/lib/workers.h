/*
 * workers.h - thread pools that run blocking calls, so that the event loop
 * never blocks.
 *
 * Each kind of work has its own threads.  A hung disk or name server therefore
 * delays only the work that depends on it, and never the Raft store or the
 * killing of PostgreSQL.  The agent does not use libuv's thread pool, which all
 * work would share; regress/unit/workers.t checks this.
 *
 * All functions must be called from the event loop's thread.
 */
#ifndef FAILOVERD_WORKERS_H
#define FAILOVERD_WORKERS_H

#include <stdint.h>
#include <uv.h>

#define WORKERS_TRIALS 8

/*
 * The kinds of work, each done by its own pool of threads.  An entry and its
 * comment describe the work of one pool: the kind, the maximum number of
 * threads, and the resource that a stuck call is waiting for.  A pool with one
 * thread runs its work in the order in which it was queued.
 */
/* clang-format off */
#define WORKERS_KINDS(X)						\
	/* The Raft store, and nothing else. */				\
	X(WORKERS_STORE,	1,	"the state directory")		\
	/* Killing a PostgreSQL server that has no guard. */		\
	X(WORKERS_KILL,		2,	"PostgreSQL to exit")		\
	/* Other files in the state directory, such as secrets. */	\
	X(WORKERS_STATE,	1,	"the state directory")		\
	/* PostgreSQL's data, WAL and configuration files. */		\
	X(WORKERS_DATA,		8,	"PostgreSQL's files")		\
	/* Files in the run directory. */				\
	X(WORKERS_RUN,		1,	"the run directory")		\
	/* Test reads for the event loop; see loop_disk.h. */	\
	X(WORKERS_TRIAL,	WORKERS_TRIALS,	"a disk")		\
	/* failoverd.conf and the hooks. */				\
	X(WORKERS_CONFIG,	2,	"the configuration directory")	\
	/* Inspections that read all of these directories. */		\
	X(WORKERS_INSPECT,	8,	"a disk")			\
	/* Name resolution. */						\
	X(WORKERS_NAMES,	16,	"name resolution")		\
	/* A round of logical_slots.h, and an advance. */		\
	X(WORKERS_SLOTS,	2,	"logical replication slots")	\
	/* The rounds of forming.h. */					\
	X(WORKERS_PEERS,	16,	"the cluster to form")		\
	/* The web UI's requests to other clusters. */			\
	X(WORKERS_CLUSTERS,	16,	"another cluster")		\
	/* This pool of threads calls PostgreSQL. */	\
	X(WORKERS_NETWORK,	8,	"the network")
/* clang-format on */

#define X(kind, threads, resource) kind,
enum workers_kind {
	WORKERS_KINDS(X) WORKERS_KIND_COUNT
};
#undef X

/*
 * Like uv_queue_work(): calls run in a thread of the given kind, then done in
 * the event loop.  Only the member "data" of the request is used.  Returns 0,
 * or a negative libuv error, in which case neither function is called.
 */
int workers_queue(uv_loop_t *loop, enum workers_kind kind, uv_work_t *request,
    uv_work_cb run, uv_after_work_cb done);

/*
 * Like uv_getaddrinfo(), but uses a WORKERS_NAMES thread.  A numeric address
 * needs no thread, but done is still called from the event loop.  service may
 * be NULL.
 */
int workers_resolve(uv_loop_t *loop, uv_getaddrinfo_t *request,
    uv_getaddrinfo_cb done, const char *host, const char *service,
    const struct addrinfo *hints);

/*
 * Cancels a request made with workers_queue() or workers_resolve(); its done
 * callback then gets UV_ECANCELED.  Returns false if a thread has already
 * started the work.
 */
bool workers_cancel(const void *request);

/*
 * Returns how long the oldest running call of this kind has been running, or 0
 * if no call is running.
 */
int64_t workers_busy_ms(enum workers_kind kind);

/*
 * Returns the resource that calls of this kind wait for, for use in messages.
 */
const char *workers_resource(enum workers_kind kind);

/*
 * Waits at program exit until the threads have finished their work.  Waits at
 * most limit_ms in total, and does not wait for a call that has already been
 * running for limit_ms.  Returns true if all work is done.  WORKERS_CLUSTERS is
 * left out, because a silent cluster must not delay the restart of an agent.
 */
bool workers_drain(int64_t limit_ms);

#endif
