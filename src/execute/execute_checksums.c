/*
 * execute_checksums.c - gives this node data checksums while a job keeps it stopped.
 */
#include "core/shorten.h"
#include "execute_internal.h"
#include "lib/log.h"
#include "lib/progress.h"

struct checksum_progress *
checksums_begin(struct execute *ex)
{
	struct checksum_progress *progress = &ex->checksums.progress;

	progress->must_stop = false;
	progress->done_bytes = progress->total_bytes = 0;
	ex->checksums.since = ex->local->now;
	return progress;
}

static void
added(struct work *work)
{
	struct execute *ex = work->ex;

	guarded_forget_control(ex->server);
	if (work->run != ex->run || ex->checksums.progress.must_stop)
		return;
	if (work->task.result != 0) {
		shorten_copy(ex->checksums.error, sizeof(ex->checksums.error),
		    work->task.errmsg);
		execute_result(ex, ORDER_FAILED,
		    "could not add data checksums: %s", work->task.errmsg);
		return;
	}
	log_info("act", "the data directory now has checksums");
	execute_result(ex, ORDER_DONE, "%s", "");
}

void
checksums_step(struct execute *ex, const char *why)
{
	struct checksum_work *work = execute_work_new(ex, TASK_ADD_CHECKSUMS,
	    sizeof(*work));

	(void)why;
	work->work.outlasts_order = true;
	work->progress = checksums_begin(ex);
	execute_work(&work->work, "add data checksums", added);
}

void
checksums_fill_report(const struct execute *ex, struct report *report)
{
	const uint64_t done = ex->checksums.progress.done_bytes;
	const uint64_t total = ex->checksums.progress.total_bytes;
	char text[PROGRESS_TEXT_MAX];

	shorten_copy(report->more.checksums.error,
	    sizeof(report->more.checksums.error), ex->checksums.error);
	if (ex->busy != NULL && total != 0 &&
	    !ex->checksums.progress.must_stop &&
	    !monotime_before(ex->checksums.since, ex->busy_since))
		shorten_format(report->message, sizeof(report->message),
		    "adding data checksums: %s",
		    progress_format(done, total,
			monotime_diff_ms(ex->local->now, ex->checksums.since),
			text));
}
