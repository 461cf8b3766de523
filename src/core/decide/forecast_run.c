/*
 * forecast_run.c - runs the coordinator's decisions on a copy of the cluster
 * after a fault, until a node is promoted or nothing more can happen.
 *
 * Time jumps from one timeout to the next.  The wall clock stands still, so a
 * pause or a maintenance that is in force now stays in force.
 */
#include "forecast_internal.h"

#include <assert.h>
#include <float.h>
#include <string.h>

#include "core/forecast.h"
#include "core/reach.h"
#include "core/sites.h"
#include "core/tags.h"
#include "decide_internal.h"

/* A failover needs three commands; the rest is room for running jobs. */
#define COMMANDS_MAX 12
/*
 * A crashed primary is back only after the standbys have had their chance.
 * This value sets that order, and is never part of a time that is shown.
 */
#define RECOVERY_MS 1000
/* A backlog below this size may be one incomplete WAL record. */
#define BACKLOG_BYTES (UINT64_C(1) << 20)
/* A backlog up to this size is ignored until it has lasted for BURST_MS. */
#define BURST_BYTES (UINT64_C(16) << 20)
#define BURST_MS    1000

void
forecast_copy_cluster(const struct decide_input *input,
    struct imagined *cluster)
{
	struct forecast_scratch *scratch = input->scratch;

	assert(scratch != NULL);
	/* The sections come last, and are nearly empty. */
	memmove(&scratch->state, input->state,
	    offsetof(struct state, sections.bytes) +
		input->state->sections.len);
	scratch->view = *input->view;
	*cluster = (struct imagined){ .in = *input,
		.state = &scratch->state,
		.view = &scratch->view,
		.real = input,
		.primary_id = state_reign(input->state)->primary_id };
	cluster->in.state = cluster->state;
	cluster->in.view = cluster->view;
	cluster->in.late = cluster->in.often_late = false;
	if (cluster->state->watch.on)
		decide_assume_adopted(cluster->state, cluster->view,
		    input->now);
}

/* Every running member reports within `detect` of an election. */
static bool
awaits_reports(const struct decide_input *input)
{
	const struct state *state = input->state;

	if (monotime_diff_ms(input->now, input->view->since) >=
	    state->settings.detect_ms)
		return false;
	for (uint32_t i = 0; i < state->member_count; i++)
		if (view_of(input->view, state->members[i].id) == NULL)
			return true;
	return false;
}

/* ---- time ---- */

/*
 * Each voter waits between one and two election timeouts, and the first to
 * stop waiting is elected, if it has links to a majority.  The imagined clock
 * moves on by the mean.
 */
void
forecast_elect_coordinator(struct imagined *cluster)
{
	const struct raft_config *config = cluster->in.config;
	int64_t election_ms = cluster->state->settings.election_ms;
	uint32_t most = 0;

	if (forecast_takes_part(cluster, cluster->in.self))
		return;
	for (uint32_t i = 0; i < config->count; i++) {
		const uint32_t id = config->servers[i].id;

		if (config->servers[i].voter &&
		    forecast_takes_part(cluster, id) &&
		    forecast_voters_left(cluster, id) > most) {
			most = forecast_voters_left(cluster, id);
			cluster->in.self = id;
		}
	}
	forecast_keep_linked(cluster, cluster->in.self);
	cluster->in.now = monotime_add_ms(cluster->in.now,
	    election_ms + election_ms / (most + 1));
	cluster->in.leader_since = cluster->in.phase_since = cluster->in.now;
}

/* Returns the time at which a silent primary is suspected. */
static monotime_t
suspected_at(const struct imagined *cluster)
{
	int64_t ms = liveness_detect_ms(cluster->state, cluster->view);
	int64_t late_ms = 5 * cluster->state->settings.heartbeat_ms / 2 + 1;

	return monotime_add_ms(cluster->silent_since,
	    ms > late_ms ? ms : late_ms);
}

static monotime_t
after(monotime_t time, int64_t ms)
{
	return monotime_is_never(time) ? time : monotime_add_ms(time, ms);
}

/* Moves on to the next timeout.  Returns false if there is none left. */
static bool
advance_time(struct imagined *cluster)
{
	const struct state *state = cluster->state;
	const monotime_t sealed_at = state_phase(state) == REIGN_SEALING ?
	    cluster->in.phase_since :
	    monotime_never();
	const monotime_t recovered_at = monotime_add_ms(cluster->began,
	    RECOVERY_MS);
	const monotime_t timeouts[] = { suspected_at(cluster),
		cluster->clear_at,
		cluster->crashed ? recovered_at : monotime_never(),
		after(sealed_at, STANDBY_WAIT_MS + 1),
		after(sealed_at, state->settings.detect_ms),
		after(sealed_at, state->settings.promote_timeout_ms) };
	monotime_t next = monotime_never();

	for (size_t i = 0; i < sizeof(timeouts) / sizeof(timeouts[0]); i++)
		if (monotime_before(cluster->in.now, timeouts[i]) &&
		    (monotime_is_never(next) ||
			monotime_before(timeouts[i], next)))
			next = timeouts[i];
	if (monotime_is_never(next))
		return false;
	cluster->in.now = next;
	cluster->recovered = cluster->crashed &&
	    !monotime_before(next, recovered_at);
	return true;
}

/* ---- decisions ---- */

bool
forecast_commit(struct imagined *cluster, const struct command *command)
{
	struct raft_entry entry = { .type = RAFT_ENTRY_COMMAND };
	struct buf buf;
	bool unknown;

	buf_init(&buf, entry.data, sizeof(entry.data));
	command_encode(command, &buf);
	entry.len = (uint16_t)buf.len;
	if (buf.failed ||
	    !state_apply(cluster->state, &entry, cluster->state->applied + 1,
		cluster->why_ignored, &unknown))
		return false;
	if (command->type == CMD_SEAL)
		cluster->in.phase_since = cluster->in.phase_seen =
		    cluster->in.now;
	view_see_steps(cluster->view, cluster->state, cluster->in.now);
	return true;
}

/*
 * Decides and commits until the coordinator has to wait.  Returns true if the
 * last decision is a promotion, which is not applied.
 */
static bool
decide_until_idle(struct imagined *cluster, struct decision *decision,
    struct trace *trace)
{
	for (int i = 0; i < COMMANDS_MAX; i++) {
		forecast_hear_survivors(cluster);
		trace_reset(trace);
		decide(&cluster->in, decision, trace);
		if (decision->action != DECIDE_PROPOSE)
			return false;
		if (decision->command.type == CMD_PROMOTE)
			return true;
		if (!forecast_commit(cluster, &decision->command))
			return false;
	}
	return false;
}

/*
 * Returns true if a promotion is decided.  The forecast keeps the obstacle that
 * held the standbys back while a crashed primary was still down.
 */
static bool
run_to_promotion(struct imagined *cluster, struct decision *decision,
    struct forecast *forecast, struct trace *trace)
{
	forecast_elect_coordinator(cluster);
	/* The coordinator does nothing about a loss before it notices. */
	if (!forecast_takes_part(cluster, cluster->primary_id) &&
	    !cluster->crashed &&
	    monotime_before(cluster->in.now, suspected_at(cluster)))
		cluster->in.now = suspected_at(cluster);
	do {
		if (decide_until_idle(cluster, decision, trace))
			return true;
		if (!cluster->recovered)
			forecast_give_reason(cluster, decision->obstacle,
			    forecast);
	} while (advance_time(cluster));
	return false;
}

uint32_t
forecast_next_primary(struct imagined *cluster)
{
	struct decision decision;
	struct forecast forecast;

	return run_to_promotion(cluster, &decision, &forecast,
		   &cluster->in.scratch->trace) ?
	    decision.command.u.promote.primary_id :
	    0;
}

/* ---- the result ---- */

/* A crashed primary comes back as a standby, and can acknowledge then. */
static bool
would_acknowledge(const struct imagined *cluster, uint32_t primary_id,
    uint32_t id)
{
	const struct state *state = cluster->state;
	const struct member *member = state_member(state, id);
	const char *unlisted = state->settings.durability ==
		DURABILITY_REQUIRED ?
	    decide_unlisted_site(state, primary_id) :
	    "";

	/* A member that was leaving may have left in the forecast. */
	return member != NULL && id != primary_id &&
	    decide_may_acknowledge(member) && !member->leaving &&
	    !reach_is_cut(cluster->real->view, id, primary_id) &&
	    !site_has(unlisted, member) &&
	    (view_of(cluster->view, id)->report.has_position ||
		(id == cluster->primary_id && cluster->crashed));
}

/* Returns the time to replay a lasting backlog, or 0 if the speed is unknown. */
static double
backlog_ms(const struct hearing *real)
{
	if (real == NULL || real->replay_ms < BURST_MS ||
	    real->replay_bytes == 0)
		return 0;
	return ((double)real->report.receive_lsn.value -
		   (double)real->report.replay_lsn.value) *
	    (double)real->replay_ms / (double)real->replay_bytes;
}

/* Counts only the standbys that replay their backlog within the given time. */
static bool
lacks_standbys(const struct imagined *cluster, const struct command *promotion,
    double within_ms)
{
	uint32_t standbys = 0;

	for (uint32_t i = 0; i < cluster->survivor_count; i++) {
		const uint32_t id = cluster->survivors[i].member_id;

		standbys += would_acknowledge(cluster,
				promotion->u.promote.primary_id, id) &&
		    backlog_ms(view_of(cluster->real->view, id)) <= within_ms;
	}
	return promotion->u.promote.sync.k > 0 &&
	    standbys < durability_fewest_standbys(cluster->state) &&
	    durability_has_second_copy(cluster->state);
}

/* A standby follows the new primary only when it has replayed its own backlog. */
static void
await_standbys(const struct imagined *cluster, const struct command *promotion,
    struct forecast *forecast)
{
	const struct settings *settings = &cluster->state->settings;
	const bool waits = !durability_lets_primary_go_alone(cluster->state);
	uint32_t until_ms = waits ? MS_UNKNOWN :
				    record_add_ms(forecast->waited_ms,
					(uint32_t)settings->sync_leave_ms);

	if (!lacks_standbys(cluster, promotion, forecast->waited_ms))
		return;
	for (uint32_t i = 0; i < cluster->survivor_count; i++) {
		const double ms = backlog_ms(view_of(cluster->real->view,
		    cluster->survivors[i].member_id));

		if (ms < until_ms && !lacks_standbys(cluster, promotion, ms))
			until_ms = (uint32_t)ms;
	}
	if (waits && lacks_standbys(cluster, promotion, DBL_MAX))
		forecast->commits_wait = true;
	else
		forecast->waited_ms = until_ms;
}

/* A promotion first replays all WAL.  Replay goes on during the timeouts. */
static void
take_backlog(const struct imagined *cluster, lsn_t end,
    struct forecast *forecast)
{
	const struct hearing *real = view_of(cluster->real->view,
	    forecast->member_id);
	const lsn_t replayed =
	    view_of(cluster->view, forecast->member_id)->report.replay_lsn;
	const bool measured = real->replay_ms >= BURST_MS;
	double ms = MS_UNKNOWN;

	if (end.value <=
	    replayed.value + (measured ? BACKLOG_BYTES : BURST_BYTES))
		return;
	forecast->backlog_bytes = end.value - replayed.value;
	if (measured && real->replay_bytes > 0)
		ms = (double)forecast->backlog_bytes * (double)real->replay_ms /
		    (double)real->replay_bytes;
	if (ms > forecast->waited_ms)
		forecast->waited_ms = ms < MS_UNKNOWN ? (uint32_t)ms :
							MS_UNKNOWN;
}

/* Nobody has measured how long the crash recovery of this primary takes. */
static uint32_t
time_to_commit_ms(const struct imagined *cluster,
    const struct forecast *forecast)
{
	struct forecast_times times;
	uint32_t ms;

	if (forecast->needs_recovery || forecast->commits_wait)
		return MS_UNKNOWN;
	forecast_measure(cluster->state, &times);
	ms = record_add_ms(forecast->waited_ms, times.act_ms);
	return cluster->crashed && times.notice_ms != MS_UNKNOWN ?
	    record_add_ms(ms, times.notice_ms) :
	    ms;
}

static void
take_promotion(const struct imagined *cluster, const struct command *promotion,
    struct forecast *forecast)
{
	struct facts facts;

	decide_gather_facts(&cluster->in, &facts);
	forecast->member_id = promotion->u.promote.primary_id;
	forecast->outcome = forecast->member_id == cluster->primary_id ?
	    FORECAST_RESTART :
	    FORECAST_FAILOVER;
	forecast->needs_recovery = cluster->recovered;
	forecast->waited_ms = record_elapsed_ms(cluster->in.now,
	    cluster->began);
	take_backlog(cluster, promotion->u.promote.position.lsn, forecast);
	await_standbys(cluster, promotion, forecast);
	forecast->in_ms = time_to_commit_ms(cluster, forecast);
	forecast->lost_bytes = promotion->u.promote.lost_bytes == 0 ?
	    0 :
	    decide_bytes_behind(&facts, promotion->u.promote.position);
	if (promotion->u.promote.lost_bytes != 0 &&
	    cluster->state->settings.durability != DURABILITY_ASYNC &&
	    decide_some_commits_do_not_wait(&cluster->in)) {
		forecast->lost_bytes = BYTES_UNKNOWN;
		forecast->risks_unawaited = true;
	}
	if (forecast->outcome == FORECAST_FAILOVER && !cluster->recovered) {
		forecast->obstacle = OBSTACLE_NONE;
		forecast->reason[0] = '\0';
	} else if (forecast->reason[0] == '\0')
		forecast_give_reason(cluster, OBSTACLE_NONE, forecast);
}

/*
 * The evaluation of a sealed epoch begins by announcing the failover.  That
 * line is left out for an imagined seal, where it would only alarm the reader.
 */
static void
trace_result(const struct imagined *cluster, const struct state *real,
    const char *lines, struct trace *trace)
{
	forecast_trace_absent(cluster, trace);
	if (cluster->state->seal != real->seal && strchr(lines, '\n') != NULL)
		lines = strchr(lines, '\n') + 1;
	if (lines[0] != '\0')
		trace_add(trace, "%.*s", (int)strlen(lines) - 1, lines);
}

void
forecast_run(const struct decide_input *input,
    const struct forecast_fault *fault, struct forecast *forecast,
    struct trace *trace)
{
	struct trace *evaluation = &input->scratch->trace;
	uint32_t voters = raft_voters(input->config);
	struct imagined cluster;
	struct decision decision;

	*forecast = (struct forecast){ .in_ms = MS_UNKNOWN,
		.lost_bytes = BYTES_UNKNOWN,
		.incomplete = awaits_reports(input) };
	forecast_copy_cluster(input, &cluster);
	forecast_inject(&cluster, fault);
	forecast_elect_coordinator(&cluster);
	if (forecast_voters_left(&cluster, 0) < quorum_majority(voters)) {
		forecast_give_reason(&cluster, OBSTACLE_NO_MAJORITY, forecast);
		trace_add(trace,
		    "voters left %u of %u -> no majority, so "
		    "nothing can be decided",
		    forecast_voters_left(&cluster, 0), voters);
		return;
	}
	if (run_to_promotion(&cluster, &decision, forecast, evaluation))
		take_promotion(&cluster, &decision.command, forecast);
	if (trace != NULL)
		trace_result(&cluster, input->state, evaluation->text, trace);
}

void
forecast_crash(const struct decide_input *input, struct forecast *forecast,
    struct trace *trace)
{
	const struct forecast_fault fault = { .crash = true };

	forecast_run(input, &fault, forecast, trace);
}

void
forecast_host_lost(const struct decide_input *input, struct forecast *forecast,
    struct trace *trace)
{
	const struct forecast_fault fault = { .lost_count = 1,
		.lost = { state_reign(input->state)->primary_id } };

	forecast_run(input, &fault, forecast, trace);
}

/* ---- the loss of other nodes ---- */

static uint32_t
count_surviving(const struct imagined *cluster, const struct sync_list *list)
{
	uint32_t count = 0;

	for (uint8_t i = 0; i < list->count; i++)
		count += forecast_takes_part(cluster, list->names[i].member_id);
	return count;
}

static void
end_lost_streams(struct imagined *cluster)
{
	for (uint32_t i = 0; i < MEMBERS_MAX; i++) {
		struct report *report = &cluster->view->hearings[i].report;

		for (uint32_t j = 0; j < report->walsender_count; j++)
			if (!forecast_takes_part(cluster,
				report->walsenders[j].member_id))
				report->walsenders[j].streaming = false;
	}
}

/* A cascading standby is moved to the primary when commits need it. */
static void
add_cascading(const struct imagined *cluster, struct sync_list *list)
{
	const struct state *state = cluster->state;

	for (uint32_t i = 0; i < state->member_count && list->count < list->k;
	     i++) {
		const struct member *member = &state->members[i];

		if (member->has_data && member->phase == MEMBER_READY &&
		    forecast_takes_part(cluster, member->id) &&
		    tag_upstream_of(state, member) != cluster->primary_id &&
		    member->id != cluster->primary_id &&
		    tag_may_acknowledge(member) &&
		    sites_prefer_to_list(state, member))
			list->names[list->count++].member_id = member->id;
	}
}

void
forecast_others_lost(const struct decide_input *input,
    const struct forecast_fault *fault, struct forecast_commits *forecast)
{
	struct imagined cluster;
	struct facts facts;

	forecast_copy_cluster(input, &cluster);
	forecast_inject(&cluster, fault);
	*forecast = (struct forecast_commits){ .list = input->state->sync,
		.has_majority = forecast_voters_left(&cluster,
				    cluster.primary_id) >=
		    quorum_majority(raft_voters(input->config)) };
	if (!forecast->has_majority ||
	    !forecast_takes_part(&cluster, cluster.primary_id) ||
	    count_surviving(&cluster, &forecast->list) >= forecast->list.k)
		return;
	forecast_elect_coordinator(&cluster);
	cluster.in.now = monotime_add_ms(cluster.in.now,
	    cluster.state->settings.sync_leave_ms + 1);
	forecast_keep_survivors(&cluster);
	end_lost_streams(&cluster);
	decide_gather_facts(&cluster.in, &facts);
	decide_wanted_list(&facts, &forecast->list);
	add_cascading(&cluster, &forecast->list);
	forecast->wait_ms = record_elapsed_ms(cluster.in.now, cluster.began);
}
