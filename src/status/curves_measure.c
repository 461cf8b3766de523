/*
 * curves_measure.c - measures the current replication lag and how long commits
 * have been blocked.
 *
 * Must never report an outage for an idle database, or for a primary whose
 * agent is silent but whose PostgreSQL may still be committing.
 */
#include "curves_measure.h"

#include "core/lag.h"
#include "core/liveness.h"
#include "core/primary_health.h"

#define WAL_PAGE 8192
/* assumed upper limit for the size of a WAL record; few are longer */
#define RECORD_BYTES 32768

static void
raise_to(int64_t *value, int64_t another)
{
	if (another > *value)
		*value = another;
}

/*
 * Returns true if a standby's replay lag is only an incomplete WAL record.
 * During an open transaction the primary flushes whole pages only.  A record
 * that continues past the last flushed page cannot be replayed for as long as
 * the transaction stays idle.
 */
static bool
awaits_rest_of_record(const struct state *state, const struct view *view,
    const struct lag *lag)
{
	const struct hearing *primary = view_of(view,
	    state_reign(state)->primary_id);

	return lag->flush.bytes == 0 && lag->replay.bytes <= RECORD_BYTES &&
	    primary->report.flush_lsn.value % WAL_PAGE == 0;
}

/*
 * Returns how much WAL no standby has acknowledged.  WAL that a standby has
 * acknowledged stays so while that standby restarts or is not reporting.
 */
static int64_t
measure_unacknowledged(struct curve_meter *meter, const struct state *state,
    const struct view *view)
{
	const struct reign *reign = state_reign(state);
	const struct report *primary =
	    &view_of(view, reign->primary_id)->report;
	struct lag lag;

	if (meter->epoch != reign->epoch || state_data_members(state) < 2)
		meter->acknowledged = (lsn_t){ 0 };
	meter->epoch = reign->epoch;
	for (uint32_t i = 0; i < state->member_count; i++) {
		lag_of(state, view, state->members[i].id, &lag);
		if (lag.known)
			meter->acknowledged = lsn_max(meter->acknowledged,
			    lag.flushed);
	}
	if (!lsn_is_known(meter->acknowledged) ||
	    !lsn_is_known(primary->flush_lsn))
		return CURVE_UNKNOWN;
	/* A former primary may have WAL beyond that of its successor. */
	if (meter->acknowledged.value > primary->flush_lsn.value)
		meter->acknowledged = primary->flush_lsn;
	return (int64_t)lag_bytes_behind(primary, meter->acknowledged);
}

/* Measures the largest lag among the standbys that are reporting. */
static void
measure_lag(const struct state *state, const struct view *view, monotime_t now,
    int64_t values[CURVE_COUNT])
{
	const struct lag_part *part;
	const struct member *member;
	struct lag lag;
	uint32_t i;

	for (i = 0; i < state->member_count; i++) {
		member = &state->members[i];
		lag_of(state, view, member->id, &lag);
		if (!lag.known ||
		    liveness_of(state, view, member->id, now) > LIVENESS_LATE)
			continue;
		part = member->apply_delay_ms != 0 ||
			awaits_rest_of_record(state, view, &lag) ?
		    &lag.flush :
		    &lag.replay;
		raise_to(&values[CURVE_LAG_BYTES], (int64_t)part->bytes);
		if (part->ms != MS_UNKNOWN)
			raise_to(&values[CURVE_LAG_MS], part->ms);
	}
}

/*
 * Limits the time lag to how long some standby has been seen to be behind.
 * After a pause in writes, PostgreSQL would otherwise count the pause as lag.
 */
static void
limit_lag(struct curve_meter *meter, monotime_t now,
    int64_t values[CURVE_COUNT])
{
	int64_t seen_ms;

	if (values[CURVE_LAG_BYTES] <= 0) {
		meter->was_caught_up = values[CURVE_LAG_BYTES] == 0;
		meter->behind_since = monotime_never();
		return;
	}
	if (monotime_is_never(meter->behind_since))
		meter->behind_since = now;
	seen_ms = monotime_diff_ms(now, meter->behind_since);
	if (meter->was_caught_up && values[CURVE_LAG_MS] > seen_ms)
		values[CURVE_LAG_MS] = seen_ms;
}

void
curves_measure(struct curve_meter *meter, struct commit_wait *commits,
    const struct state *state, const struct view *view, monotime_t now,
    int64_t values[CURVE_COUNT])
{
	int64_t *stalled = &values[CURVE_NO_COMMIT_MS];
	enum primary_health health = primary_health(state, view, now);
	unsigned i;

	for (i = 0; i < CURVE_COUNT; i++)
		values[i] = CURVE_UNKNOWN;
	if (state_reign(state) == NULL)
		return;
	/*
	 * An observed primary holds no lease, so a missing lease is not an
	 * outage.
	 */
	if (state->watch.on && state_open_outage(state) != NULL)
		health = PRIMARY_NONE;
	else if (state->watch.on && health == PRIMARY_NO_LEASE)
		health = PRIMARY_HEALTHY;
	else if (state->watch.on)
		return;
	if (health == PRIMARY_HEALTHY) {
		measure_lag(state, view, now, values);
		limit_lag(meter, now, values);
		values[CURVE_UNACKNOWLEDGED_BYTES] =
		    measure_unacknowledged(meter, state, view);
		meter->down_since = monotime_never();
		*stalled = commit_wait_ms(commits, state,
		    view_of(view, state_reign(state)->primary_id));
		return;
	}
	/*
	 * A missing lease is not counted as an outage, because the primary's
	 * agent may have just started.
	 */
	if (health == PRIMARY_NO_LEASE ||
	    (health == PRIMARY_NOT_REPORTING &&
		!primary_is_lost(state, view, now)))
		return;
	if (monotime_is_never(meter->down_since))
		meter->down_since = now;
	*stalled = monotime_diff_ms(now, meter->down_since);
}

/*
 * Returns a lower bound on the outage of a failover or switchover: phases that
 * were not measured count as zero.
 */
static int64_t
measured_ms(const struct record *record)
{
	unsigned phase;
	int64_t ms = 0;

	for (phase = PHASE_DETECT; phase <= PHASE_FIRST_COMMIT; phase++)
		if (phase_ms(record, phase) != MS_UNKNOWN)
			ms += phase_ms(record, phase);
	return ms;
}

void
curves_note_history(struct curves *curves, const struct state *state,
    int64_t now)
{
	const struct outage *outage;
	const struct record *record;
	uint32_t i;

	for (i = 0; i < state->reign_count; i++) {
		record = &state->reigns[i].record;
		if (record->cause != CAUSE_FOUNDED)
			curves_note_outage(curves, now, record->begun_us / 1000,
			    measured_ms(record));
	}
	for (i = 0; i < state->watch.count; i++) {
		outage = &state->watch.outages[i];
		if (outage->gone_ms != MS_UNKNOWN)
			curves_note_outage(curves, now, outage->begun_us / 1000,
			    outage->gone_ms);
	}
}
