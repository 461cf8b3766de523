/*
 * execute_history.c - looks up where a timeline starts, and caches the answer.
 */
#include "execute_internal.h"

/* If the history file does not exist, the task leaves begin at 0. */
static void
history_done(struct work *work)
{
	const struct history_work *history = (struct history_work *)work;
	struct execute *ex = work->ex;

	ex->history.known = true;
	ex->history.timeline = history->timeline;
	ex->history.begin = history->begin;
}

bool
execute_timeline_begin(struct execute *ex, uint32_t timeline, lsn_t *begin)
{
	struct history_work *history;

	*begin = ex->history.begin;
	if (ex->history.known && ex->history.timeline == timeline)
		return true;
	if (ex->busy != NULL)
		return false;
	history = execute_work_new(ex, TASK_READ_HISTORY, sizeof(*history));
	history->timeline = timeline;
	execute_work(&history->work, "read the timeline history", history_done);
	return false;
}
