/*
 * replay_need.c - decides whether writes depend on the replay of a standby.
 */
#include "core/replay_need.h"

#include "core/sites.h"
#include "core/tags.h"

static bool
follows(const struct order *order, const struct report *report)
{
	return report->receiver_streaming &&
	    report->timeline >= order->timeline &&
	    (report->upstream_id == 0 ||
		report->upstream_id == order->upstream_id);
}

/* The covers of older epochs are dropped when enough standbys acknowledge. */
static bool
may_lack_standbys(const struct state *state)
{
	const struct job *restart = state_running_job(state, JOB_RESTART);

	return state->cover_count > 1 || state->sync.count == state->sync.k ||
	    (restart != NULL &&
		restart->member_id == state_reign(state)->primary_id);
}

enum replay_need
replay_judge_need(const struct state *state, const struct order *order,
    const struct report *report)
{
	const struct member *self = state_member(state, order->target_id);
	const bool listed = sync_list_names(&state->sync, order->target_id);

	if (self == NULL || report->pg_role != PG_ROLE_STANDBY)
		return REPLAY_UNNEEDED;
	if (order->kind == ORDER_PROMOTE || order->fetch_from != 0 ||
	    order->checkpoint || order->awaited)
		return REPLAY_TO_LEAD;
	if (order->join_id != 0 && listed)
		return REPLAY_AWAITED;
	if (order->kind != ORDER_FOLLOW || follows(order, report))
		return REPLAY_UNNEEDED;
	if (state->sync.count < state->sync.k && tag_may_acknowledge(self) &&
	    sites_prefer_to_list(state, self) &&
	    order->upstream_id == order->source_id)
		return REPLAY_REQUIRED;
	return listed && may_lack_standbys(state) ? REPLAY_AWAITED :
						    REPLAY_UNNEEDED;
}
