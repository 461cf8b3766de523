/*
 * lag.c - how far a standby is behind, and whether that is too far.
 */
#include "core/lag.h"

#include <string.h>

static const struct walsender *
walsender_of(const struct hearing *sender, uint32_t member_id)
{
	return sender != NULL ?
	    report_stream_to(&sender->report, member_id, ANY_INCARNATION) :
	    NULL;
}

uint64_t
lag_bytes_behind(const struct report *primary, lsn_t here)
{
	const struct report_padding *padding = &primary->more.padding;
	uint64_t bytes, skipped, begin;
	uint32_t i;

	if (here.value >= primary->flush_lsn.value)
		return 0;
	bytes = primary->flush_lsn.value - here.value;
	for (i = 0; i < padding->range_count; i++) {
		begin = lsn_max(padding->ranges[i].begin, here).value;
		if (padding->ranges[i].end.value <= begin)
			continue;
		skipped = padding->ranges[i].end.value - begin;
		bytes -= skipped < bytes ? skipped : bytes;
	}
	return bytes;
}

static void
fill(struct lag_part *part, const struct report *primary, lsn_t here,
    uint32_t ms)
{
	part->bytes = lag_bytes_behind(primary, here);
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
	lsn_t write, flush, replay;

	memset(lag, 0, sizeof(*lag));
	if (primary == NULL || standby == NULL || primary == standby ||
	    standby->report.pg_role != PG_ROLE_STANDBY ||
	    !lsn_is_known(primary->report.flush_lsn) ||
	    !lsn_is_known(standby->report.replay_lsn))
		return;
	ws = measured = walsender_of(primary, member_id);
	if (ws == NULL)
		measured = walsender_of(view_of(view,
		    standby->report.upstream_id), member_id);
	/* A new walsender has no positions until its standby has replied. */
	if (ws != NULL && lsn_is_known(ws->flush) && lsn_is_known(ws->replay)) {
		write = ws->write;
		flush = ws->flush;
		replay = ws->replay;
	} else {
		write = flush = standby->report.receive_lsn;
		replay = standby->report.replay_lsn;
	}
	/*
	 * A standby has all WAL that it has replayed, even while it receives a
	 * segment again from its start, or the padding after a switch.
	 */
	lag->flushed = lsn_max(flush, replay);
	fill(&lag->write, &primary->report, lsn_max(write, lag->flushed),
	    measured != NULL ? measured->write_lag_ms : MS_UNKNOWN);
	fill(&lag->flush, &primary->report, lag->flushed,
	    measured != NULL ? measured->flush_lag_ms : MS_UNKNOWN);
	fill(&lag->replay, &primary->report, replay,
	    measured != NULL ? measured->replay_lag_ms : MS_UNKNOWN);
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
