/*
 * lag.c - how far a standby is behind, and whether that is too far.
 */
#include "core/lag.h"

#include <string.h>

static const struct walsender *
walsender_of(const struct hearing *sender, uint32_t member_id)
{
	uint32_t i;

	for (i = 0; sender != NULL && i < sender->report.walsender_count; i++)
		if (sender->report.walsenders[i].member_id == member_id &&
		    sender->report.walsenders[i].streaming)
			return &sender->report.walsenders[i];
	return NULL;
}

static void
fill(struct lag_part *part, lsn_t end, lsn_t here, uint32_t ms)
{
	part->bytes = end.value > here.value ? end.value - here.value : 0;
	part->ms = part->bytes == 0 ? 0 : ms;
}

void
lag_of(const struct state *state, const struct view *view,
    uint32_t member_id, struct lag *lag)
{
	const struct reign *reign = state_reign(state);
	const struct hearing *primary = reign != NULL ? view_of(view,
	    reign->primary_id) : NULL;
	const struct hearing *standby = view_of(view, member_id);
	const struct walsender *ws, *measured;
	int64_t still_ms;
	lsn_t end;

	memset(lag, 0, sizeof(*lag));
	if (primary == NULL || standby == NULL || primary == standby ||
	    standby->report.pg_role != PG_ROLE_STANDBY ||
	    !lsn_is_known(primary->report.flush_lsn) ||
	    !lsn_is_known(standby->report.replay_lsn))
		return;
	end = primary->report.flush_lsn;
	ws = measured = walsender_of(primary, member_id);
	if (ws == NULL)
		measured = walsender_of(view_of(view,
		    standby->report.upstream_id), member_id);
	fill(&lag->write, end, ws != NULL ? ws->write :
	    lsn_max(standby->report.receive_lsn, standby->report.replay_lsn),
	    measured != NULL ? measured->write_lag_ms : MS_UNKNOWN);
	fill(&lag->flush, end, ws != NULL ? ws->flush :
	    lsn_max(standby->report.receive_lsn, standby->report.replay_lsn),
	    measured != NULL ? measured->flush_lag_ms : MS_UNKNOWN);
	fill(&lag->replay, end, ws != NULL ? ws->replay :
	    standby->report.replay_lsn, measured != NULL ?
	    measured->replay_lag_ms : MS_UNKNOWN);
	still_ms = monotime_is_never(standby->replay_moved) ? 0 :
	    monotime_diff_ms(primary->at, standby->replay_moved);
	if (lag->replay.bytes > 0 && still_ms > 0 && still_ms < MS_UNKNOWN &&
	    (lag->replay.ms == MS_UNKNOWN || still_ms > lag->replay.ms))
		lag->replay.ms = (uint32_t)still_ms;
	lag->known = true;
}

/* A moment's burst is none: it has to be behind for that long as well. */
#define BURST_MS	1000

static enum lag_verdict
judge(int64_t value, int64_t limit)
{
	if (limit == 0 || value <= limit / 2)
		return LAG_SMALL;
	return value > limit ? LAG_GREAT : LAG_BETWEEN;
}

enum lag_verdict
lag_judge(const struct state *state, const struct member *member,
    const struct lag *lag)
{
	const struct settings *settings = &state->settings;
	const struct lag_part *part = member->apply_delay_ms != 0 ?
	    &lag->flush : &lag->replay;
	int64_t ms = part->ms == MS_UNKNOWN ? 0 : part->ms;
	enum lag_verdict by_bytes = judge(part->bytes > INT64_MAX ? INT64_MAX :
	    (int64_t)part->bytes, settings->lag_warn_bytes);
	enum lag_verdict by_time = judge(ms, settings->lag_warn_ms);

	if (by_bytes == LAG_GREAT && ms < BURST_MS)
		by_bytes = LAG_BETWEEN;
	return by_bytes > by_time ? by_bytes : by_time;
}
