/*
 * forecast_agents.c - imitates the agents for a forecast: what each would
 * report after the fault, and after a seal or an order to fetch WAL.
 *
 * This file must decide nothing.  An agent that is healthy now is assumed to
 * carry out its order at once, and an agent that is not stays as it is.
 */
#include "forecast_internal.h"

#include "core/lease.h"
#include "core/mutant.h"
#include "core/reach.h"
#include "decide_internal.h"

/* ---- the fault ---- */

bool
forecast_is_lost(const struct forecast_fault *fault, uint32_t member_id)
{
	return id_is_among(member_id, fault->lost, fault->lost_count);
}

void
forecast_add_lost(struct forecast_fault *fault, uint32_t member_id)
{
	if (!forecast_is_lost(fault, member_id) &&
	    fault->lost_count < MEMBERS_MAX)
		fault->lost[fault->lost_count++] = member_id;
}

/* An agent goes on reporting while its state disk is full or hangs. */
static bool
can_store(const struct imagined *cluster, const struct report *report)
{
	const struct raft *raft = cluster->in.raft;

	return report->space[SPACE_STATE].level != SPACE_STUCK &&
	    (raft == NULL || RULE_OFF("forecast-majority") ||
		raft_is_answering(raft, report->member_id, cluster->real->now));
}

bool
forecast_is_present(const struct imagined *cluster, uint32_t member_id)
{
	const struct decide_input *real = cluster->real;

	return liveness_is_reporting(real->state, real->view, member_id,
		   real->now) &&
	    can_store(cluster, &view_of(real->view, member_id)->report);
}

bool
forecast_takes_part(const struct imagined *cluster, uint32_t member_id)
{
	for (uint32_t i = 0; i < cluster->survivor_count; i++)
		if (cluster->survivors[i].member_id == member_id)
			return cluster->survivors[i].stores;
	return false;
}

uint32_t
forecast_voters_left(const struct imagined *cluster, uint32_t member_id)
{
	const struct raft_config *config = cluster->in.config;
	uint32_t count = 0;

	for (uint32_t i = 0; i < config->count; i++)
		count += config->servers[i].voter &&
		    forecast_takes_part(cluster, config->servers[i].id) &&
		    !view_link_is_cut(cluster->real->view, member_id,
			config->servers[i].id);
	return count;
}

void
forecast_keep_linked(struct imagined *cluster, uint32_t member_id)
{
	uint32_t kept = 0;

	for (uint32_t i = 0; i < cluster->survivor_count; i++) {
		const uint32_t id = cluster->survivors[i].member_id;

		if (view_link_is_cut(cluster->real->view, member_id, id))
			forecast_add_lost(&cluster->cut_off, id);
		else
			cluster->survivors[kept++] = cluster->survivors[i];
	}
	cluster->survivor_count = kept;
}

/*
 * Reports are made at different moments, so under load a standby would seem to
 * lag by a heartbeat's worth of WAL.  The primary's report has its own position
 * and those of its standbys from one moment, so the others are aligned with it.
 */
static void
align_with_primary(struct report *report, const struct report *primary,
    uint64_t epoch)
{
	if (report->primary_heard.epoch == epoch)
		report->primary_heard.lsn = primary->flush_lsn;
	for (uint32_t i = 0; i < primary->walsender_count; i++) {
		const struct walsender *sender = &primary->walsenders[i];

		if (sender->member_id != report->member_id ||
		    sender->incarnation != report->incarnation ||
		    !report->receiver_streaming)
			continue;
		report->receive_lsn = lsn_max(report->receive_lsn,
		    sender->flush);
		report->replay_lsn = lsn_max(report->replay_lsn,
		    sender->replay);
	}
}

/* A standby that keeps up gets all WAL from the upstream of its site. */
static void
align_with_upstreams(struct imagined *cluster)
{
	for (uint32_t i = 0; i < MEMBERS_MAX; i++) {
		struct report *report = &cluster->view->hearings[i].report;
		const struct member *member = state_member(cluster->state,
		    cluster->view->hearings[i].member_id);
		const struct hearing *upstream = member == NULL ?
		    NULL :
		    view_of(cluster->view, member->site_upstream_id);

		if (upstream == NULL || member->direct != DIRECT_NOT ||
		    member->lagging || !report->receiver_streaming ||
		    !upstream->report.receiver_streaming)
			continue;
		report->receive_lsn = upstream->report.receive_lsn;
		if (!report->replay_paused && member->apply_delay_ms == 0)
			report->replay_lsn = upstream->report.replay_lsn;
	}
}

static void
align_positions(struct imagined *cluster)
{
	const struct hearing *primary = view_of(cluster->view,
	    cluster->primary_id);
	struct position *end = &cluster->primary_end, position;
	bool writes = primary != NULL &&
	    lsn_is_known(primary->report.flush_lsn) &&
	    liveness_of(cluster->state, cluster->view, cluster->primary_id,
		cluster->in.now) == LIVENESS_FRESH;

	end->epoch = state_reign(cluster->state)->epoch;
	if (writes)
		end->lsn = primary->report.flush_lsn;
	for (uint32_t i = 0; i < MEMBERS_MAX; i++) {
		struct report *report = &cluster->view->hearings[i].report;

		if (cluster->view->hearings[i].member_id == 0)
			continue;
		if (writes)
			align_with_primary(report, &primary->report,
			    end->epoch);
		position = decide_likely_position(cluster->state, report);
		if (position.epoch == end->epoch)
			end->lsn = lsn_max(end->lsn, position.lsn);
		if (report->primary_heard.epoch == end->epoch)
			end->lsn = lsn_max(end->lsn, report->primary_heard.lsn);
	}
	if (writes)
		align_with_upstreams(cluster);
	/* The acknowledged position may be newer than every report. */
	if (state_phase(cluster->state) != REIGN_SEALING)
		cluster->in.acknowledged = (struct position){ 0 };
}

static bool
has_exited(const struct imagined *cluster, const struct report *report)
{
	return report->released && report->lease_epoch == 0 &&
	    report->died_epoch == state_reign(cluster->state)->epoch;
}

/* The guard has seen all processes exit, and the lease is released. */
static void
crash_primary(struct imagined *cluster, struct report *report)
{
	cluster->clear_at = cluster->began;
	if (has_exited(cluster, report)) {
		cluster->crashed = report->pg_state == PG_STOPPED ||
		    report->pg_state == PG_STARTING;
		return;
	}
	/* A busy primary has written WAL that it has not sent yet. */
	cluster->primary_end.lsn.value++;
	cluster->crashed = true;
	report->pg_state = PG_STOPPED;
	report->pg_role = PG_ROLE_UNKNOWN;
	report->guard_present = report->ended_hung = false;
	report->postmaster_died = report->released = true;
	report->died_epoch = state_reign(cluster->state)->epoch;
	report->lease_epoch = 0;
	report->ended_ms = 0;
	report->walsender_count = 0;
	report->has_position = false;
	report->receive_lsn = report->replay_lsn = (lsn_t){ 0 };
}

void
forecast_inject(struct imagined *cluster, const struct forecast_fault *fault)
{
	const struct state *state = cluster->state;
	/* After a seal, there is no primary that could crash. */
	const bool crash = fault->crash && state_phase(state) != REIGN_SEALING;

	align_positions(cluster);
	cluster->began = cluster->silent_since = cluster->in.now;
	cluster->clear_at = monotime_add_ms(cluster->began,
	    lease_voter_wait_ms((uint32_t)state->settings.lease_ms));
	for (uint32_t i = 0; i < MEMBERS_MAX; i++) {
		struct hearing *hearing = &cluster->view->hearings[i];
		uint32_t id = hearing->member_id;

		if (state_member(state, id) == NULL)
			continue;
		if (liveness_of(state, cluster->view, id, cluster->began) >
			LIVENESS_LATE &&
		    !RULE_OFF("forecast-majority")) {
			if (id == cluster->primary_id)
				cluster->silent_since = hearing->at;
		} else if (forecast_is_lost(fault, id))
			hearing->at = cluster->began;
		else {
			cluster->survivors[cluster->survivor_count++] =
			    (struct survivor){ id,
				    can_store(cluster, &hearing->report) };
			if (id == cluster->primary_id &&
			    (crash || has_exited(cluster, &hearing->report)))
				crash_primary(cluster, &hearing->report);
		}
	}
}

/* ---- the answers ---- */

static void
watch_primary(const struct imagined *cluster, struct report *report)
{
	bool host_lives = forecast_takes_part(cluster, cluster->primary_id);

	if (host_lives && state_phase(cluster->state) == REIGN_OPEN &&
	    !has_exited(cluster,
		&view_of(cluster->view, cluster->primary_id)->report))
		return;
	report->primary_silence_ms = record_elapsed_ms(cluster->in.now,
	    cluster->silent_since);
	report->primary_port = host_lives ? PORT_REFUSED : PORT_SILENT;
	report->clear = report->clear ||
	    !monotime_before(cluster->in.now, cluster->clear_at);
	report->receiver_streaming = false;
}

static void
stand_at(struct report *report, uint64_t seal, struct position position)
{
	report->sealed_epoch = seal;
	report->position = position;
	report->has_position = report->more.wal_state.fault == WAL_FAULT_NONE;
	report->receive_lsn = position.lsn;
	report->more.sorting.is_unchecked = false;
}

/* A stopped PostgreSQL is started as a standby, and replays all its WAL. */
static void
start_sealed(struct report *report, uint64_t seal, struct position position)
{
	report->pg_state = PG_RUNNING;
	report->pg_role = PG_ROLE_STANDBY;
	report->guard_present = true;
	report->replay_lsn = position.lsn;
	stand_at(report, seal, position);
}

/* Returns false if the node cannot answer the seal, or not yet. */
static bool
answer_seal(const struct imagined *cluster, struct report *report)
{
	const struct state *state = cluster->state;
	struct position position = decide_likely_position(state, report);

	if (report->member_id == cluster->primary_id && cluster->crashed) {
		if (cluster->recovered)
			start_sealed(report, state->seal, cluster->primary_end);
	} else if (report->pg_state == PG_RUNNING)
		stand_at(report, state->seal, position);
	else if (decide_would_be_started(state, report))
		start_sealed(report, state->seal, position);
	return report->sealed_epoch == state->seal;
}

static void
obey_seal(const struct imagined *cluster, struct report *report)
{
	const struct state *state = cluster->state;
	struct order order;

	report->promise = state->seal;
	report->lease_left_ms = 0;
	state_order(state, report->member_id, &order);
	if (order.kind != ORDER_SEAL)
		return;
	if (order.fetch_from != 0 && report->has_position &&
	    !reach_is_cut(cluster->real->view, report->member_id,
		order.fetch_from) &&
	    position_compare(report->position, order.fetch_to) < 0)
		stand_at(report, state->seal, order.fetch_to);
	else if (report->sealed_epoch == state->seal ||
	    !answer_seal(cluster, report))
		return;
	report->order_index = order.index;
	report->order_result = ORDER_DONE;
}

void
forecast_hear_survivors(struct imagined *cluster)
{
	struct report report;

	for (uint32_t i = 0; i < cluster->survivor_count; i++) {
		const struct survivor *survivor = &cluster->survivors[i];

		report = view_of(cluster->view, survivor->member_id)->report;
		watch_primary(cluster, &report);
		/* Without a seal, the crashed primary is started for reads. */
		if (report.member_id == cluster->primary_id &&
		    cluster->recovered)
			report.postmaster_died = false;
		if (survivor->stores) {
			report.applied_index = cluster->state->applied;
			if (state_phase(cluster->state) == REIGN_SEALING)
				obey_seal(cluster, &report);
		}
		state_hear(cluster->view, &report, cluster->in.now);
	}
}

void
forecast_keep_survivors(struct imagined *cluster)
{
	const int64_t passed_ms = monotime_diff_ms(cluster->in.now,
	    cluster->began);

	for (uint32_t i = 0; i < MEMBERS_MAX; i++) {
		struct hearing *hearing = &cluster->view->hearings[i];

		if (!forecast_takes_part(cluster, hearing->member_id))
			continue;
		hearing->at = monotime_add_ms(hearing->at, passed_ms);
		/* Under load, a standby seems to stall between two reports. */
		if (monotime_diff_ms(cluster->began, hearing->stalled_since) <
		    cluster->state->settings.sync_leave_ms)
			hearing->stalled_since = monotime_never();
	}
}
