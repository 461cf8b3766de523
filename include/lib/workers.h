/*
 * workers.h - the threads that do whatever may block, so that the loop does not.
 *
 * Each kind of work has threads of its own.  A disk or a name server that hangs
 * therefore holds up only the work that needs it, and never the Raft store or a
 * kill.  The agent does not use libuv's thread pool, which all work would
 * share; regress/unit/workers.t checks that.
 *
 * All functions are to be called from the thread of the loop.
 */
#ifndef FAILOVERD_WORKERS_H
#define FAILOVERD_WORKERS_H

#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

#define WORKERS_TRIALS	8

/*
 * The kind, the most threads that it gets, and what a stuck call waits for.
 * With one thread, work is done in the order in which it was queued.
 */
#define WORKERS_KINDS(X)						\
	/* The Raft store, and nothing else. */				\
	X(WORKERS_STORE,	1,	"the state directory")		\
	/* The kill of a PostgreSQL that has no guard. */		\
	X(WORKERS_KILL,		2,	"the end of PostgreSQL")	\
	/* Other files in the state directory, such as secrets. */	\
	X(WORKERS_STATE,	1,	"the state directory")		\
	/* PostgreSQL's data, WAL and configuration files. */		\
	X(WORKERS_DATA,		8,	"PostgreSQL's files")		\
	/* Files in the run directory. */				\
	X(WORKERS_RUN,		1,	"the run directory")		\
	/* Trial reads on behalf of the loop; see loop_disk.h. */	\
	X(WORKERS_TRIAL,	WORKERS_TRIALS,	"a disk")		\
	/* failoverd.conf and the hooks. */				\
	X(WORKERS_CONFIG,	2,	"the configuration directory")	\
	/* Inspections that read all of these directories. */		\
	X(WORKERS_INSPECT,	8,	"a disk")			\
	/* Name resolution. */						\
	X(WORKERS_NAMES,	16,	"name resolution")		\
	/* Blocking connections to PostgreSQL and PgBouncer. */		\
	X(WORKERS_NETWORK,	8,	"the network")

#define X(kind, threads, resource)	kind,
enum workers_kind { WORKERS_KINDS(X) WORKERS_KIND_COUNT };
#undef X

/*
 * As uv_queue_work(): calls run in a thread of that kind, then done in the loop.
 * Of the request only the member "data" is used.  Returns 0, or a negative
 * libuv error, in which case neither function is called.
 */
int	workers_queue(uv_loop_t *loop, enum workers_kind kind, uv_work_t *request,
	    uv_work_cb run, uv_after_work_cb done);

/*
 * As uv_getaddrinfo(), with a thread of WORKERS_NAMES.  A numeric address needs
 * no thread, but done still comes from the loop.  service may be NULL.
 */
int	workers_resolve(uv_loop_t *loop, uv_getaddrinfo_t *request,
	    uv_getaddrinfo_cb done, const char *host, const char *service,
	    const struct addrinfo *hints);

/*
 * Calls off a request of either function above, whose done then gets
 * UV_ECANCELED.  Returns false if a thread has begun the work.
 */
bool	workers_cancel(const void *request);

/* For how long the oldest call of that kind has been running; 0 if none is. */
int64_t	workers_busy_ms(enum workers_kind kind);

/* What a call of that kind waits for, as a noun for messages. */
const char *workers_resource(enum workers_kind kind);

/*
 * For the end of the program: waits until the threads have nothing left to do,
 * but not for a call that has been running for limit_ms, and no longer than
 * limit_ms in all.  Returns true if all work is done.
 */
bool	workers_drain(int64_t limit_ms);

#endif
