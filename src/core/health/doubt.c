/*
 * doubt.c - judges the changes to a stopped server's files.
 *
 * What a power cut does to files must never count as a change.
 */
#include "core/doubt.h"

#include <stdio.h>
#include <string.h>

#include "core/mutant.h"

enum doubt_kind
doubt_judge(const struct file_evidence *e)
{
	const bool is_older = e->has_older_directory &&
	    !RULE_OFF("older-disk-noticed");

	/* A program can put a file's modification time back, but not its ctime. */
	if (e->is_as_listed)
		return is_older ||
			(e->has_hidden_change &&
			    !RULE_OFF("kept-time-noticed")) ?
		    DOUBT_CHANGED :
		    DOUBT_NONE;
	if (e->has_other_control && !RULE_OFF("run-by-hand-noticed"))
		return DOUBT_RUN;
	if (is_older || e->has_written_file ||
	    (e->has_touched_file && e->has_untouched_neighbor) ||
	    (e->was_listed && !e->may_lack_writes &&
		!RULE_OFF("listed-files-compared")))
		return DOUBT_CHANGED;
	return e->has_touched_file ? DOUBT_TOUCHED : DOUBT_NONE;
}

bool
doubt_is_accepted(const struct state *state, const struct report_doubt *doubt)
{
	struct section_row row;
	char id[16];

	snprintf(id, sizeof(id), "%08x", doubt->id);
	return section_find(&state->sections, SECTION_DOUBTS, DOUBT_KEY,
		   &row) &&
	    strstr(row.value, id) != NULL;
}

enum doubt_kind
doubt_of(const struct state *state, const struct report *report)
{
	const struct report_doubt *doubt = &report->more.doubt;

	return doubt->kind == DOUBT_NONE || doubt_is_accepted(state, doubt) ?
	    DOUBT_NONE :
	    doubt->kind;
}

bool
doubt_allows_start(const struct report_doubt *doubt, const struct state *state,
    const struct order *order, int64_t order_age_ms, bool conflicts,
    bool holds_late_commits)
{
	const struct job *job = state_running_job(state, JOB_FAILOVER);

	if (doubt->kind == DOUBT_NONE || RULE_OFF("doubted-stays-down"))
		return true;
	/* A run by hand without a commit leaves nothing worth reading. */
	if (order->kind != ORDER_SEAL)
		return order->kind == ORDER_FOLLOW &&
		    (holds_late_commits ||
			(conflicts &&
			    (doubt->kind != DOUBT_RUN ||
				lsn_is_known(doubt->last_commit))));
	return order_age_ms >= DOUBT_START_MS &&
	    (doubt->kind != DOUBT_RUN ||
		(job != NULL && job->accept_data_loss));
}

enum doubted_wal
doubt_judge_wal(const struct report_doubt *doubt, const struct state *state,
    const struct rejoin_wal *wal, bool is_confirmed, struct position flush)
{
	const struct position end = {
		rejoin_epoch(state, wal->timeline, wal->begin), wal->end
	};
	struct rejoin_found found;

	/* A rewind or a clone has rules of its own for WAL that has diverged. */
	if (is_confirmed || RULE_OFF("doubted-wal-confirmed") ||
	    (wal->timeline != 0 &&
		rejoin_plan(state, wal, &found) != REJOIN_ATTACH))
		return DOUBTED_WAL_EXPENDABLE;
	if (flush.epoch == 0 || position_compare(end, flush) > 0)
		return DOUBTED_WAL_UNKNOWN;
	/* The primary has recycled that segment, or this node has no record left. */
	return lsn_is_known(doubt->last_commit) ? DOUBTED_WAL_KEPT :
						  DOUBTED_WAL_EXPENDABLE;
}
