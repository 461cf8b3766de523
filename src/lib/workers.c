/*
 * workers.c - a queue and a few threads for each kind of blocking work.
 *
 * Threads are never joined, so that a hung call cannot prevent the program from
 * exiting.  The lock is never held during a call that may block.
 */
#include "lib/workers.h"

#include <netdb.h>
#include <pthread.h>
#include <stdlib.h>

#include "lib/allocate.h"
#include "lib/clock.h"

#define DRAIN_PAUSE_MS 2

enum job_state {
	JOB_QUEUED,
	JOB_RUNNING,
	JOB_OVER
};

struct worker_job {
	struct worker_job *next;
	/* signals completion, and keeps the event loop alive until then */
	uv_async_t over;
	enum workers_kind kind;
	enum job_state state;
	monotime_t begun;
	int status;
	void *request;
	/* Set for a job that calls a function. */
	uv_work_cb run;
	uv_after_work_cb done;
	/* Set for a job that resolves a host name. */
	uv_getaddrinfo_cb resolved;
	char *host, *service;
	struct addrinfo hints, *addresses;
};

struct worker_pool {
	const char *resource;
	unsigned threads_max, threads;
	pthread_cond_t wanted;
};

#define X(kind, most, text)                                                    \
	[kind] = { .resource = (text),                                         \
		.threads_max = (most),                                         \
		.wanted = PTHREAD_COND_INITIALIZER },
static struct worker_pool pools[WORKERS_KIND_COUNT] = { WORKERS_KINDS(X) };
#undef X

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct worker_job *jobs; /* jobs of all kinds, oldest first */

/* ---- in a worker thread ---- */

static int
resolve(struct worker_job *job, int more_flags)
{
	struct addrinfo hints = job->hints;

	hints.ai_flags |= more_flags;
	switch (getaddrinfo(job->host, job->service, &hints, &job->addresses)) {
	case 0:
		return 0;
	case EAI_AGAIN:
		return UV_EAI_AGAIN;
	case EAI_NONAME:
		return UV_EAI_NONAME;
	case EAI_NODATA:
		return UV_EAI_NODATA;
	case EAI_ADDRFAMILY:
		return UV_EAI_ADDRFAMILY;
	case EAI_SERVICE:
		return UV_EAI_SERVICE;
	case EAI_MEMORY:
		return UV_EAI_MEMORY;
	default:
		return UV_EAI_FAIL;
	}
}

/*
 * Reports a finished job to the event loop.  The caller holds the lock, which
 * prevents the event loop from freeing the job too early.
 */
static void
end_job(struct worker_job *job, int status)
{
	job->state = JOB_OVER;
	job->status = status;
	(void)uv_async_send(&job->over);
}

static struct worker_job *
first_job(enum workers_kind kind, enum job_state state)
{
	struct worker_job *job = jobs;

	while (job != NULL && (job->kind != kind || job->state != state))
		job = job->next;
	return job;
}

static void *
serve(void *arg)
{
	struct worker_pool *pool = arg;
	const enum workers_kind kind = (enum workers_kind)(pool - pools);
	struct worker_job *job;
	int status;

	pthread_mutex_lock(&lock);
	for (;;) {
		while ((job = first_job(kind, JOB_QUEUED)) == NULL)
			pthread_cond_wait(&pool->wanted, &lock);
		job->state = JOB_RUNNING;
		job->begun = monotime_now();
		pthread_mutex_unlock(&lock);
		status = 0;
		if (job->run != NULL)
			job->run(job->request);
		else
			status = resolve(job, 0);
		pthread_mutex_lock(&lock);
		end_job(job, status);
	}
	return NULL;
}

/* ---- in the event loop ---- */

static void
add_thread(struct worker_pool *pool)
{
	pthread_t thread;

	if (pool->threads < pool->threads_max &&
	    pthread_create(&thread, NULL, serve, pool) == 0) {
		pthread_detach(thread);
		pool->threads++;
	}
}

/*
 * Ensures that this kind of work has a thread.  The thread that kills
 * PostgreSQL is started long before it is needed, because an overloaded host
 * may be unable to create a thread.
 */
static bool
has_thread(enum workers_kind kind)
{
	if (pools[WORKERS_KILL].threads == 0)
		add_thread(&pools[WORKERS_KILL]);
	if (pools[kind].threads == 0)
		add_thread(&pools[kind]);
	return pools[kind].threads > 0;
}

static void
free_job(struct worker_job *job)
{
	free(job->host);
	free(job->service);
	free(job);
}

static void
on_closed(uv_handle_t *handle)
{
	free_job(handle->data);
}

/*
 * Removes and returns the oldest finished job that has the same kind and event
 * loop as the given job.
 */
static struct worker_job *
take_finished(const struct worker_job *like)
{
	struct worker_job *job, **place = &jobs;

	pthread_mutex_lock(&lock);
	while ((job = *place)->kind != like->kind || job->state != JOB_OVER ||
	    job->over.loop != like->over.loop)
		place = &job->next;
	*place = job->next;
	pthread_mutex_unlock(&lock);
	return job;
}

/*
 * Calls the callbacks of finished jobs, oldest first.  libuv may signal a later
 * job first, but callers rely on the order.
 */
static void
on_over(uv_async_t *handle)
{
	struct worker_job *job;

	do {
		job = take_finished(handle->data);
		uv_close((uv_handle_t *)&job->over, on_closed);
		if (job->run != NULL)
			job->done(job->request, job->status);
		else
			job->resolved(job->request, job->status,
			    job->addresses);
	} while (job != handle->data);
}

/*
 * Queues a job and takes ownership of it.  A job that is already in state
 * JOB_OVER is only reported to the event loop.
 */
static int
submit(uv_loop_t *loop, struct worker_job *job)
{
	struct worker_pool *pool = &pools[job->kind];
	struct worker_job **place;
	unsigned unfinished = 1;
	int error;

	error = job->state != JOB_OVER && !has_thread(job->kind) ?
	    UV_EAGAIN :
	    uv_async_init(loop, &job->over, on_over);
	if (error != 0) {
		uv_freeaddrinfo(job->addresses);
		free_job(job);
		return error;
	}
	job->over.data = job;
	pthread_mutex_lock(&lock);
	for (place = &jobs; *place != NULL; place = &(*place)->next)
		if ((*place)->kind == job->kind && (*place)->state != JOB_OVER)
			unfinished++;
	*place = job;
	if (job->state == JOB_OVER)
		end_job(job, 0);
	else if (unfinished > pool->threads)
		add_thread(pool);
	pthread_mutex_unlock(&lock);
	pthread_cond_signal(&pool->wanted);
	return 0;
}

int
workers_queue(uv_loop_t *loop, enum workers_kind kind, uv_work_t *request,
    uv_work_cb run, uv_after_work_cb done)
{
	struct worker_job *job = allocate(sizeof(*job));

	job->kind = kind;
	job->request = request;
	job->run = run;
	job->done = done;
	return submit(loop, job);
}

int
workers_resolve(uv_loop_t *loop, uv_getaddrinfo_t *request,
    uv_getaddrinfo_cb done, const char *host, const char *service,
    const struct addrinfo *hints)
{
	struct worker_job *job = allocate(sizeof(*job));

	job->kind = WORKERS_NAMES;
	job->request = request;
	job->resolved = done;
	job->hints = *hints;
	job->host = allocate_text(host);
	job->service = service != NULL ? allocate_text(service) : NULL;
	if (resolve(job, AI_NUMERICHOST | AI_NUMERICSERV) == 0)
		job->state = JOB_OVER;
	return submit(loop, job);
}

bool
workers_cancel(const void *request)
{
	struct worker_job *job;

	pthread_mutex_lock(&lock);
	for (job = jobs; job != NULL; job = job->next)
		if (job->request == request && job->state == JOB_QUEUED)
			break;
	if (job != NULL)
		end_job(job, UV_ECANCELED);
	pthread_mutex_unlock(&lock);
	return job != NULL;
}

int64_t
workers_busy_ms(enum workers_kind kind)
{
	const struct worker_job *job;
	int64_t busy_ms = 0;

	pthread_mutex_lock(&lock);
	job = first_job(kind, JOB_RUNNING);
	if (job != NULL)
		busy_ms = monotime_diff_ms(monotime_now(), job->begun) + 1;
	pthread_mutex_unlock(&lock);
	return busy_ms;
}

const char *
workers_resource(enum workers_kind kind)
{
	return pools[kind].resource;
}

/* Returns whether work of the given kind is queued or running. */
static bool
has_work(enum workers_kind kind)
{
	bool found;

	pthread_mutex_lock(&lock);
	found = first_job(kind, JOB_QUEUED) != NULL ||
	    first_job(kind, JOB_RUNNING) != NULL;
	pthread_mutex_unlock(&lock);
	return found;
}

bool
workers_drain(int64_t limit_ms)
{
	const monotime_t until = monotime_add_ms(monotime_now(), limit_ms);
	enum workers_kind kind;
	bool drained = true;

	for (kind = 0; kind < WORKERS_KIND_COUNT; kind++) {
		if (kind == WORKERS_CLUSTERS)
			continue;
		while (has_work(kind) && workers_busy_ms(kind) < limit_ms &&
		    monotime_before(monotime_now(), until))
			clock_pause_ms(DRAIN_PAUSE_MS);
		drained = drained && !has_work(kind);
	}
	return drained;
}
