/*
 * forecast_outlook.c - follows a copy of the cluster through a planned change,
 * and finds out whether it accepts writes in the end.
 *
 * The order is that of the real commands: the primary hands over, the votes
 * move, and only then are hosts switched off.
 */
#include "forecast_internal.h"

#include <string.h>

#include "core/copies.h"
#include "core/mutant.h"
#include "core/primary_health.h"
#include "core/rejoin.h"
#include "core/sites.h"
#include "decide_internal.h"

/* Each member may become a learner, gain or lose a vote, and coordinate. */
#define VOTER_CHANGES_MAX (4 * MEMBERS_MAX)

/* ---- the agents ---- */

static bool
is_recent(const struct decide_input *real, monotime_t time)
{
	return !monotime_is_never(time) &&
	    monotime_diff_ms(real->now, time) <
	    real->state->settings.sync_leave_ms;
}

/* A standby gets as long to reconnect as the synchronous list gives it. */
static bool
would_stream(const struct decide_input *real, uint32_t member_id)
{
	const struct member *member = state_member(real->state, member_id);
	const struct hearing *hearing = view_of(real->view, member_id);
	const struct report *report = &hearing->report;

	if (member_id == state_reign(real->state)->primary_id ||
	    copies_is_current(real->state, real->view, member, real->now))
		return true;
	if (report->pg_state == PG_ABSENT || report->pg_state == PG_HUNG ||
	    report->pg_state == PG_FAILED || report->plan == REJOIN_REFUSE ||
	    report->plan == REJOIN_RECLONE)
		return false;
	return !primary_is_healthy(real->state, real->view, real->now) ||
	    is_recent(real, real->phase_seen) ||
	    is_recent(real, hearing->healthy_since) ||
	    is_recent(real, hearing->unhealthy_since);
}

static struct hearing *
hearing_of(struct imagined *cluster, uint32_t member_id)
{
	struct hearing *hearings = cluster->view->hearings;

	return &hearings[view_of(cluster->view, member_id) - hearings];
}

/* Moves time on until the lost nodes are missed, while the others report. */
static void
let_time_pass(struct imagined *cluster)
{
	struct settings *settings = &cluster->state->settings;

	/* These waits delay a decision, but do not change it. */
	cluster->state->lease_longest_ms = 0;
	settings->promote_timeout_ms = settings->sync_join_ms = 0;
	settings->sync_leave_ms = settings->detect_ms;
	cluster->in.now = monotime_add_ms(cluster->in.now,
	    settings->detect_ms + 3 * settings->heartbeat_ms);
	for (uint32_t i = 0; i < cluster->survivor_count; i++) {
		struct hearing *hearing = hearing_of(cluster,
		    cluster->survivors[i].member_id);

		if (!cluster->survivors[i].stores)
			continue;
		hearing->at = cluster->in.now;
		hearing->report.applied_index = UINT64_MAX;
	}
}

/* A cascading standby counts too: it is moved when commits need it. */
static void
connect_standbys(struct imagined *cluster)
{
	const struct state *state = cluster->state;
	struct report *primary =
	    &hearing_of(cluster, state_reign(state)->primary_id)->report;

	primary->walsender_count = 0;
	for (uint32_t i = 0; i < state->member_count; i++) {
		const struct member *member = &state->members[i];
		struct hearing *hearing;

		if (!forecast_takes_part(cluster, member->id) ||
		    member->id == primary->member_id ||
		    !would_stream(cluster->real, member->id) ||
		    primary->walsender_count == WALSENDERS_MAX)
			continue;
		hearing = hearing_of(cluster, member->id);
		hearing->healthy_since = cluster->began;
		hearing->stalled_since = monotime_never();
		primary->walsenders[primary->walsender_count++] =
		    (struct walsender){ .member_id = member->id,
			    .incarnation = member->incarnation,
			    .streaming = true };
	}
}

/* ---- the primary ---- */

/* Commits whatever is missing of the seal, the promotion and the opening. */
static void
open_epoch(struct imagined *cluster, uint32_t primary_id)
{
	const struct state *state = cluster->state;
	const uint32_t timeline = state_reign(state)->timeline + 1;
	struct command command = { .type = CMD_SEAL,
		.based_on = state->version,
		.u.seal = { .epoch = state_next_epoch(state),
		    .cause = CAUSE_SWITCHOVER } };

	(void)forecast_commit(cluster, &command);
	command = (struct command){ .type = CMD_PROMOTE,
		.based_on = state->version,
		.u.promote = { .epoch = state->seal,
		    .primary_id = primary_id,
		    .primary_incarnation =
			state_member(state, primary_id)->incarnation,
		    .timeline = timeline } };
	(void)forecast_commit(cluster, &command);
	command = (struct command){ .type = CMD_OPENED,
		.based_on = state->version,
		.u.opened = { .epoch = state->seal, .timeline = timeline } };
	(void)forecast_commit(cluster, &command);
}

/* Returns the node that is planned to take over from the primary, or 0. */
static uint32_t
planned_successor(const struct imagined *cluster, const struct command *command,
    const struct forecast_fault *stopped)
{
	const struct job *job = command != NULL &&
		command->type == CMD_JOB_START ?
	    &command->u.job :
	    state_switching_job(cluster->state);

	if (job != NULL && job_switches(job) &&
	    state_member(cluster->state, job->member_id) != NULL &&
	    forecast_takes_part(cluster, job->member_id))
		return job->member_id;
	if (forecast_is_lost(stopped, cluster->primary_id) ||
	    (job != NULL && job->primary == RESTART_HAND_OVER))
		return decide_successor(&cluster->in);
	return 0;
}

/* Returns the node that is the primary in the end, or 0. */
static uint32_t
settle_primary(struct imagined *cluster, const struct command *command,
    const struct forecast_fault *stopped)
{
	const enum reign_phase phase = state_phase(cluster->state);
	uint32_t id;

	if (phase == REIGN_SEALING || cluster->crashed ||
	    !forecast_takes_part(cluster, cluster->primary_id)) {
		/* The failover must still be possible when a pause ends. */
		cluster->state->paused_until_us = 0;
		id = forecast_next_primary(cluster);
	} else {
		id = planned_successor(cluster, command, stopped);
		if (id == 0)
			id = cluster->primary_id;
		if (id == cluster->primary_id && phase == REIGN_OPEN)
			return id;
	}
	if (id != 0)
		open_epoch(cluster, id);
	return id;
}

/* ---- the voters ---- */

static uint32_t
count_missing_voters(const struct imagined *cluster,
    const struct forecast_fault *stopped)
{
	const struct raft_config *config = cluster->in.config;
	uint32_t missing = quorum_majority(raft_voters(config));

	for (uint32_t i = 0; i < config->count && missing > 0; i++)
		missing -= config->servers[i].voter &&
		    forecast_takes_part(cluster, config->servers[i].id) &&
		    !forecast_is_lost(stopped, config->servers[i].id);
	return missing;
}

static void
change_server(struct state *state, struct raft_config *config,
    const struct decision *decision)
{
	uint32_t kept = 0;

	for (uint32_t i = 0; i < config->count; i++)
		if (config->servers[i].id != decision->member_id)
			config->servers[kept++] = config->servers[i];
	if (decision->action != DECIDE_REMOVE_SERVER && kept < MEMBERS_MAX)
		config->servers[kept++] = (struct raft_server){
			decision->member_id,
			decision->action == DECIDE_PROMOTE_VOTER
		};
	config->count = kept;
	for (uint32_t i = 0; i < state->member_count; i++)
		state->members[i].voter = raft_is_voter(config,
		    state->members[i].id);
}

static void
settle_voters(struct imagined *cluster, struct raft_config *config)
{
	const struct forecast_fault nobody = { 0 };
	struct decision decision;
	struct facts facts;

	forecast_elect_coordinator(cluster);
	let_time_pass(cluster);
	for (int i = 0; i < VOTER_CHANGES_MAX; i++) {
		decide_gather_facts(&cluster->in, &facts);
		if (facts.phase != REIGN_OPEN ||
		    count_missing_voters(cluster, &nobody) > 0 ||
		    !decide_membership(&facts, &decision, NULL))
			return;
		if (decision.action == DECIDE_PROPOSE)
			(void)forecast_commit(cluster, &decision.command);
		else if (decision.action == DECIDE_TRANSFER)
			cluster->in.self = decision.member_id;
		else
			change_server(cluster->state, config, &decision);
	}
}

/* ---- the whole change ---- */

/* A primary that is about to stop hands over first, so it joins "stopped". */
static void
lose_absent(struct imagined *cluster, bool maintenance_stops,
    struct forecast_fault *stopped)
{
	struct forecast_fault absent = { 0 };

	for (uint32_t i = 0; i < cluster->state->member_count; i++) {
		const struct member *member = &cluster->state->members[i];
		const struct hearing *hearing = view_of(cluster->view,
		    member->id);

		if (hearing == NULL || forecast_is_lost(stopped, member->id))
			continue;
		if (member->leaving)
			forecast_add_lost(stopped, member->id);
		else if (hearing->report.leaving ||
		    (maintenance_stops && member->maintenance_us != 0 &&
			!RULE_OFF("maintenance-may-stop")))
			forecast_add_lost(member->id == cluster->primary_id ?
				stopped :
				&absent,
			    member->id);
	}
	forecast_inject(cluster, &absent);
}

static void
settle_standbys(struct imagined *cluster, struct outlook *outlook)
{
	struct facts facts;

	let_time_pass(cluster);
	connect_standbys(cluster);
	memset(&cluster->state->sync, 0, sizeof(cluster->state->sync));
	decide_gather_facts(&cluster->in, &facts);
	decide_wanted_list(&facts, &outlook->list);
	outlook->is_remote = sites_commit_remotely(cluster->state,
	    sites_of_primary(cluster->state));
}

bool
forecast_outlook(const struct decide_input *input, const struct change *change,
    bool maintenance_stops, struct outlook *outlook)
{
	struct forecast_fault stopped = change->stopped;
	struct raft_config config = *input->config;
	struct imagined cluster;
	uint32_t primary_id;

	memset(outlook, 0, sizeof(*outlook));
	forecast_copy_cluster(input, &cluster);
	cluster.in.config = &config;
	if (change->settings != NULL)
		cluster.state->settings = *change->settings;
	if (change->command != NULL &&
	    !forecast_commit(&cluster, change->command))
		return false;
	/* The agents have reported at the old pace so far. */
	cluster.state->settings.detect_ms = input->state->settings.detect_ms;
	lose_absent(&cluster, maintenance_stops, &stopped);
	outlook->has_majority_at_once = count_missing_voters(&cluster,
					    &stopped) == 0;
	primary_id = settle_primary(&cluster, change->command, &stopped);
	settle_voters(&cluster, &config);
	for (uint32_t i = 0; i < cluster.survivor_count; i++)
		if (forecast_is_lost(&stopped, cluster.survivors[i].member_id))
			cluster.survivors[i].stores = false;
	if (forecast_voters_left(&cluster, primary_id) <
	    quorum_majority(raft_voters(&config)))
		forecast_keep_linked(&cluster, primary_id);
	outlook->missing_voters = count_missing_voters(&cluster, &stopped);
	forecast_describe_minority(&cluster, outlook->minority,
	    sizeof(outlook->minority));
	outlook->has_primary = forecast_takes_part(&cluster, primary_id);
	if (outlook->has_primary)
		settle_standbys(&cluster, outlook);
	return true;
}
