/*
 * background.c - runs a blocking function in a worker thread, and hands its
 * result to the event loop.
 *
 * The thread must never touch the series, which belongs to the loop.
 */
#include "lib/background.h"

#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include "lib/allocate.h"
#include "lib/clock.h"
#include "lib/fail.h"
#include "lib/file.h"
#include "lib/log.h"

struct background_call {
	uv_work_t work;
	struct background *series;
	background_run_fn *run;
	background_done_fn *done;
	void *job;
	size_t size;
	bool failed;
	char errmsg[ERRMSG_MAX];
	max_align_t copy[];
};

static void
call_run(uv_work_t *work)
{
	struct background_call *call = work->data;

	call->failed = call->run(call->job, call->errmsg) < 0;
	if (!call->failed)
		call->errmsg[0] = '\0';
}

/* A job may hold a secret. */
static void
call_free(struct background_call *call)
{
	explicit_bzero(call->copy, call->size);
	free(call);
}

static void
call_done(uv_work_t *work, int status)
{
	struct background_call *call = work->data;
	struct background *series = call->series;

	(void)status;
	if (series != NULL) {
		series->busy = false;
		series->job = NULL;
		series->error_is_new = call->failed &&
		    strcmp(series->error, call->errmsg) != 0;
		memcpy(series->error, call->errmsg, sizeof(series->error));
		if (!call->failed)
			series->result_begun = series->begun;
	}
	if (call->done != NULL)
		call->done(call->job, call->failed ? call->errmsg : NULL);
	call_free(call);
}

bool
background_try(uv_loop_t *loop, struct background *series,
    enum workers_kind workers, background_run_fn *run, background_done_fn *done,
    void *job, size_t size)
{
	struct background_call *call;

	if (series != NULL && series->busy)
		return false;
	call = allocate(sizeof(*call) + size);
	*call = (struct background_call){ .work.data = call,
		.series = series,
		.run = run,
		.done = done,
		.size = size };
	call->job = size > 0 ? memcpy(call->copy, job, size) : job;
	if (series != NULL) {
		series->busy = true;
		series->job = call->job;
		series->begun = monotime_now();
	}
	if (workers_queue(loop, workers, &call->work, call_run, call_done) == 0)
		return true;
	if (series != NULL) {
		series->busy = false;
		series->job = NULL;
	}
	call_free(call);
	return false;
}

void
background_start(uv_loop_t *loop, struct background *series,
    enum workers_kind workers, background_run_fn *run, background_done_fn *done,
    void *job, size_t size)
{
	if (!background_try(loop, series, workers, run, done, job, size) &&
	    done != NULL)
		done(job, "could not start a worker thread");
}

bool
background_is_due(const struct background *series, monotime_t now,
    int64_t every_ms)
{
	return !series->busy &&
	    (monotime_is_never(series->begun) ||
		monotime_diff_ms(now, series->begun) >= every_ms);
}

int64_t
background_age_ms(const struct background *series, monotime_t now)
{
	return monotime_is_never(series->result_begun) ?
	    INT64_MAX :
	    monotime_diff_ms(now, series->result_begun);
}

/* ---- writing a file ---- */

struct background_file {
	const char *topic;
	char path[PATH_BUFFER_SIZE], *text;
};

static int
write_run(void *job, char *errmsg)
{
	const struct background_file *file = job;

	if (file->text == NULL)
		return fail(errmsg,
		    "could not write file \"%s\": out of memory", file->path);
	return file_write_text(file->path, file->text, errmsg);
}

static void
write_done(void *job, const char *error)
{
	struct background_file *file = job;

	if (error != NULL)
		log_warning(file->topic, "%s", error);
	free(file->text);
}

void
background_write(uv_loop_t *loop, struct background *series, const char *topic,
    const char *path, char *text)
{
	struct background_file file = { .topic = topic };

	file.text = text;
	path_format(file.path, "%s", path);
	background_start(loop, series, WORKERS_STATE, write_run, write_done,
	    &file, sizeof(file));
}
