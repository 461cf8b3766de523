/*
 * decide_watch.c - records the outages of a cluster that failoverd only
 * observes.  The loss of the primary is detected by the same evidence as for a
 * failover.
 *
 * These decisions only record.  They must never order an action, nor declare a
 * primary gone if only its agent is gone.
 */
#include <string.h>

#include "core/forecast_run.h"
#include "core/handover.h"
#include "decide_internal.h"

/*
 * Fills in, for a forecast, the synchronous standbys that failoverd would
 * choose if it managed the cluster.
 */
static void
assume_sync_list(struct state *state, const struct view *view, monotime_t now)
{
	const struct reign *reign = state_reign(state);
	struct sync_list *list = &state->sync;
	uint32_t i;

	memset(list, 0, sizeof(*list));
	for (i = 0; i < state->member_count && list->count < SYNC_MAX; i++) {
		const struct member *member = &state->members[i];
		const struct hearing *hearing = view_of(view, member->id);

		if (!member->has_data || member->phase != MEMBER_READY ||
		    member->id == reign->primary_id || hearing == NULL ||
		    monotime_diff_ms(now, hearing->at) >
			state->settings.sync_leave_ms ||
		    !decide_may_acknowledge(member) ||
		    hearing->report.pg_role != PG_ROLE_STANDBY)
			continue;
		list->names[list->count].member_id = member->id;
		list->names[list->count++].incarnation = member->incarnation;
	}
	if (state->settings.durability != DURABILITY_ASYNC &&
	    list->count >= durability_fewest_standbys(state))
		list->k = durability_standbys_awaited(state, list->count);
	else
		memset(list, 0, sizeof(*list));
	cover_from_list(&state->covers[0], reign->epoch, reign->primary_id,
	    list);
	state->cover_count = 1;
}

void
decide_assume_adopted(struct state *state, const struct view *view,
    monotime_t now)
{
	state->watch.on = false;
	for (uint32_t i = 0; i < state->member_count; i++)
		if (state->members[i].phase == MEMBER_WATCHED)
			state->members[i].phase = MEMBER_READY;
	assume_sync_list(state, view, now);
}

bool
handover_is_read_write(const struct decide_input *in,
    const struct member *member)
{
	const struct hearing *hearing = view_of(in->view, member->id);

	return liveness_of(in->state, in->view, member->id, in->now) ==
	    LIVENESS_FRESH &&
	    hearing->report.pg_state == PG_RUNNING &&
	    hearing->report.probe == PROBE_OK &&
	    hearing->report.pg_role == PG_ROLE_PRIMARY;
}

/* ---- the primary is gone ---- */

/* Returns why the primary counts as gone, or CAUSE_UNKNOWN if it does not. */
static uint8_t
why_missed(const struct facts *f, uint32_t *detect_ms)
{
	const struct report *report;

	if (f->silent && f->evidence.port_answers == 0 &&
	    f->evidence.port_dead > 0) {
		*detect_ms = decide_silence_ms(f);
		return CAUSE_SILENCE;
	}
	if (f->primary_liveness != LIVENESS_FRESH)
		return CAUSE_UNKNOWN;
	report = &f->primary->report;
	*detect_ms = decide_ended_ms(f);
	if (report->pg_state == PG_HUNG)
		return CAUSE_HANG;
	/* PostgreSQL may have been restarted between two probes. */
	if (report->pg_state == PG_STOPPED ||
	    (report->pg_state == PG_STARTING &&
		report->ended_ms != MS_UNKNOWN) ||
	    report->pg_role == PG_ROLE_STANDBY)
		return report->postmaster_died ? CAUSE_CRASH : CAUSE_STOPPED;
	return CAUSE_UNKNOWN;
}

bool
decide_missed(const struct facts *f, struct decision *d, struct trace *trace)
{
	uint32_t best, detect_ms = MS_UNKNOWN;
	uint8_t cause = why_missed(f, &detect_ms);
	struct forecast forecast;

	if (cause == CAUSE_UNKNOWN || state_open_outage(f->state) != NULL ||
	    state_handed_over(f->state) != NULL)
		return false;
	trace_add(trace, "if all nodes were managed by failoverd:");
	if (cause == CAUSE_SILENCE)
		forecast_host_lost(f->in, &forecast, trace);
	else
		forecast_crash(f->in, &forecast, trace);
	best = forecast.outcome == FORECAST_FAILOVER ? forecast.member_id : 0;
	trace_add(trace, "primary %s is gone (%s) -> recorded, no action",
	    f->reign->name, record_cause(cause));
	decide_command(f, d, CMD_SEEN,
	    "observed: primary %s is gone (%s); failoverd would %s%s",
	    f->reign->name, record_cause(cause),
	    best != 0 ? "promote " : "wait for it",
	    best != 0 ? state_name(best, f->state) : "");
	d->command.u.seen = (struct seen_update){ .missed = true,
		.member_id = best,
		.cause = cause,
		.detect_ms = detect_ms,
		.risk_bytes = best != 0 ? forecast.lost_bytes : BYTES_UNKNOWN };
	return true;
}

/* ---- a primary is seen ---- */

/*
 * Returns the read-write member with the newest timeline, or NULL.  A
 * read-write server on an older timeline is a stale former primary, and is
 * ignored.
 */
static const struct hearing *
find_primary(const struct facts *f)
{
	const struct hearing *best = NULL, *hearing;
	uint32_t i;

	for (i = 0; i < f->state->member_count; i++) {
		const struct member *member = &f->state->members[i];

		if (member->phase != MEMBER_WATCHED ||
		    !handover_is_read_write(f->in, member))
			continue;
		hearing = view_of(f->in->view, member->id);
		if (hearing->report.timeline < f->reign->timeline +
			(member->id != f->reign->primary_id && !f->renewed))
			continue;
		if (best == NULL ||
		    hearing->report.timeline > best->report.timeline)
			best = hearing;
	}
	return best;
}

/*
 * Returns true if the primary is back although its agent does not report: its
 * port answers, and a standby streams from it.
 */
static bool
is_back_without_agent(const struct facts *f)
{
	const struct hearing *hearing;
	uint32_t i;

	if (!f->silent || f->renewed || f->evidence.port_answers == 0)
		return false;
	for (i = 0; i < f->state->member_count; i++) {
		hearing = view_of(f->in->view, f->state->members[i].id);
		if (hearing != NULL && hearing->report.receiver_streaming &&
		    hearing->report.upstream_id == f->reign->primary_id &&
		    hearing->report.timeline == f->reign->timeline)
			return true;
	}
	return false;
}

bool
decide_seen(const struct facts *f, struct decision *d, struct trace *trace)
{
	const struct hearing *found = find_primary(f);
	bool missed = state_open_outage(f->state) != NULL;
	struct seen_update seen = { .member_id = f->reign->primary_id,
		.timeline = f->reign->timeline };

	if (state_handed_over(f->state) != NULL ||
	    (found == NULL && !(missed && is_back_without_agent(f))))
		return false;
	if (found != NULL) {
		seen.member_id = found->member_id;
		seen.timeline = found->report.timeline;
	}
	if (!missed && seen.member_id == f->reign->primary_id &&
	    seen.timeline == f->reign->timeline)
		return false;
	trace_add(trace, "%s is read-write on timeline %u -> recorded",
	    state_name(seen.member_id, f->state), seen.timeline);
	decide_command(f, d, CMD_SEEN, "observed: %s is primary on timeline %u",
	    state_name(seen.member_id, f->state), seen.timeline);
	d->command.u.seen = seen;
	return true;
}
