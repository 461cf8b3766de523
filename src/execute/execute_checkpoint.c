/*
 * execute_checkpoint.c - runs a CHECKPOINT in the background.
 */
#include "execute_internal.h"
#include "lib/log.h"

#define AGAIN_MS 1000 /* delay before a retry after a failure */

static void
checkpoint_done(void *arg, const char *error, int row_count, int column_count,
    const char *const *rows)
{
	struct execute *ex = arg;

	(void)row_count;
	(void)column_count;
	(void)rows;
	ex->local->now = local_clock(ex->local);
	ex->checkpoint.running = false;
	ex->checkpoint.failed = error != NULL;
	if (error != NULL) {
		log_warning("act", "checkpoint failed: %s", error);
		ex->checkpoint.retry_at = monotime_add_ms(ex->local->now,
		    AGAIN_MS);
	} else
		ex->checkpoint.done_index = ex->checkpoint.asked_index;
	execute_again(ex, 0);
}

/*
 * A checkpoint may take a long time, so it runs in the background and does not
 * block other steps.
 */
void
execute_checkpoint(struct execute *ex)
{
	if (ex->checkpoint.running)
		return;
	ex->checkpoint.running = true;
	ex->checkpoint.failed = false;
	ex->checkpoint.asked_index = ex->order.index;
	execute_sql_beside(ex, SQL_CHECKPOINT, PROBE_SQL_CHECKPOINT,
	    (uint32_t)ex->local->state.settings.promote_timeout_ms,
	    checkpoint_done);
}

/*
 * A checkpoint that preceded a switchover to this node does not count, because
 * it was on the previous timeline.
 */
bool
execute_is_checkpointed(const struct execute *ex)
{
	return ex->checkpoint.done_index >= ex->local->state.opened_index;
}
