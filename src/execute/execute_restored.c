/*
 * execute_restored.c - the step that makes a restored copy the data directory.
 *
 * The file operations are in work_restored.c.
 */
#include "lib/log.h"
#include "rejoin_internal.h"

#define AGAIN_MS 2000

static void
taken(struct work *work)
{
	const struct restored_work *restored = (struct restored_work *)work;
	struct execute *ex = work->ex;
	struct work_look locate = { 0 };

	/* Everything that was known about the old data is now invalid. */
	guarded_forget_control(ex->server);
	run_seal_forget(&ex->server->seal);
	relapse_forget(ex);
	ex->markers_known = ex->history.known = false;
	/* The node is then sealed with its old data, which may be the last. */
	if (restored->gone) {
		log_error("backup", "%s", work->task.errmsg);
		ex->rejoin->lost_restore = restored->restore.timeline;
	}
	if (work->task.result != 0) {
		start_note_failure(ex);
		execute_result(ex, ORDER_RUNNING,
		    "could not replace the data directory with the restored "
		    "copy: %s",
		    work->task.errmsg);
		return;
	}
	if (execute_perform(ex, TASK_LOCATE, &locate) != 0)
		log_warning("backup", "%s", locate.task.errmsg);
	log_info("backup", "the restored copy is now the data directory");
	execute_result(ex, ORDER_RUNNING, "%s", "");
}

void
restored_take(struct execute *ex)
{
	struct restored_work *work;

	if (start_failed_within(ex, AGAIN_MS))
		return;
	work = execute_work_new(ex, TASK_TAKE_RESTORED, sizeof(*work));
	work->restore = ex->local->state.restore;
	work->work.outlasts_order = true;
	guarded_forget_control(ex->server);
	execute_work(&work->work, "install the restored copy", taken);
}
