/*
 * status_warn_cluster.c - the `status` warnings about the cluster as a whole:
 * majority, primary, redundancy and jobs.
 */
#include "health/status_warn.h"

#include <stdio.h>
#include <string.h>

#include "consensus/coordinator.h"
#include "core/copies.h"
#include "core/durability.h"
#include "core/liveness.h"
#include "core/tags.h"
#include "core/texts.h"
#include "membership/link_ping.h"
#include "membership/membership.h"
#include "membership/peer_list.h"

/* A change of synchronous_standby_names is late after this long. */
#define SYNC_CHANGE_MS 5000
/* A machine that waits to be admitted asks more often than this. */
#define HELD_MACHINE_MS 20000

bool
status_has_link(const struct local *local, const struct member *member)
{
	return link_ping_reaches(local, member->name);
}

/* An agent that has lost its state has also lost its member ID. */
static bool
reaches_member(const struct local *local, const struct member *member)
{
	for (unsigned i = 0; i < local->link_count; i++)
		if (local->links[i].member_id == member->id &&
		    strcmp(local->links[i].node, member->name) == 0)
			return status_has_link(local, member);
	return false;
}

const char *
status_linked_data_node(const struct local *local)
{
	for (uint32_t i = 0; i < local->state.member_count; i++) {
		const struct member *member = &local->state.members[i];

		if (member->has_data && member->id != local_self(local) &&
		    status_has_link(local, member))
			return member->name;
	}
	return NULL;
}

int
status_linked_voters(const struct local *local)
{
	const struct raft_config *config = &raftio_raft(local->raftio)->config;
	const struct member *member;
	uint32_t i;
	int count = 0;

	for (i = 0; i < config->count; i++) {
		member = state_member(&local->state, config->servers[i].id);
		if (config->servers[i].voter && member != NULL &&
		    (member->id == local_self(local) ||
			reaches_member(local, member)))
			count++;
	}
	return count;
}

bool
status_has_majority(const struct local *local)
{
	const uint32_t voters =
	    raft_voters(&raftio_raft(local->raftio)->config);

	return status_linked_voters(local) >= (int)quorum_majority(voters);
}

/*
 * Returns the progress of a change of the voters.  The coordinator changes them
 * one at a time, about a lease period apart, and needs the members to report.
 */
static struct status_progress
progress_of_voters(const struct assessment *s)
{
	struct status_progress progress = { .on_time = true };
	uint32_t i;

	for (i = 0; i < s->state->member_count; i++)
		if (s->state->members[i].phase >= MEMBER_READY &&
		    !s->state->members[i].leaving &&
		    !liveness_is_reporting(s->state, s->view,
			s->state->members[i].id, s->local->now))
			progress.on_time = false;
	progress.on_time &= state_phase(s->state) == REIGN_OPEN;
	return progress;
}

/* Warns while the cluster has fewer voters than it should. */
static void
warn_of_voters(struct assessment *s)
{
	const uint32_t wanted =
	    coordinator_voters_wanted(s->parts->coordinator);
	uint32_t voters = 0;

	for (uint32_t i = 0; i < s->state->member_count; i++)
		voters += s->state->members[i].voter;
	if (voters < wanted)
		status_warn_if_late(s, FINDING_few_voters,
		    progress_of_voters(s), "only %u of %u voters so far%s",
		    voters, wanted,
		    voters >= 3 ? "" :
				  ": no automatic failover until the remaining "
				  "nodes have become voters");
}

/* Lists the agents that this node cannot reach, for example "n2, n3". */
static void
list_missing(const struct assessment *s, char *text, size_t size)
{
	uint32_t i;

	text[0] = '\0';
	for (i = 0; i < s->state->member_count; i++) {
		const struct member *member = &s->state->members[i];

		if (member->id != local_self(s->local) &&
		    !reaches_member(s->local, member))
			text_join(text, size, ", ", "%s", member->name);
	}
}

/*
 * Warns if a slow state disk may be preventing an election.  A voter does not
 * answer while it is writing, so to a coordinator it appears to be down.
 */
static void
warn_of_slow_disk(struct assessment *s)
{
	int64_t election_ms = s->state->settings.election_ms;
	int64_t write_ms = raftio_write_ms(s->local->raftio);

	if (write_ms > election_ms / 3)
		status_warn_about(s, FINDING_state_disk_slow,
		    s->local->conf.node,
		    "%s: writing the cluster state to \"%.150s\" takes %lld "
		    "ms; if most voters are this slow, the \"election\" "
		    "setting of %lld ms may be too short to elect a "
		    "coordinator",
		    s->local->conf.node, s->local->conf.state_dir,
		    (long long)write_ms, (long long)election_ms);
}

/* An election is late after a few rounds without a coordinator. */
static struct status_progress
progress_of_election(const struct assessment *s)
{
	return status_progress_since(s, s->parts->coordinator->current_at,
	    5 * s->state->settings.election_ms);
}

/* Such an agent gets its vote back only from a majority of the others. */
static void
warn_of_forgetful(struct assessment *s)
{
	for (unsigned i = 0; i < s->local->link_count; i++)
		if (s->local->links[i].member_id == 0)
			status_warn_about(s, FINDING_state_lost,
			    s->local->links[i].node,
			    "%s answers, but cannot vote: its state directory "
			    "is empty, damaged or outdated",
			    s->local->links[i].node);
}

static void
warn_of_missing(struct assessment *s)
{
	const struct hearing *own = view_of(s->view, local_self(s->local));
	uint32_t voters = raft_voters(&raftio_raft(s->local->raftio)->config);
	int linked = status_linked_voters(s->local);
	const char *disk_error = raftio_disk_error(s->local->raftio);
	char missing[256];

	if (raftio_halted(s->local->raftio) != NULL) {
		status_warn_about(s, FINDING_halted, s->local->conf.node,
		    "%s: %s", s->local->conf.node,
		    raftio_halted(s->local->raftio));
		return;
	}
	if (disk_error != NULL)
		status_warn_about(s, FINDING_state_unwritable,
		    s->local->conf.node,
		    "%s cannot vote until its disk takes writes again: %s",
		    s->local->conf.node, disk_error);
	if (status_has_majority(s->local)) {
		/*
		 * With a bad state disk this node cannot follow a coordinator,
		 * so it cannot tell whether there is one.
		 */
		if (disk_error != NULL ||
		    s->parts->server->disks.space[SPACE_STATE].level ==
			SPACE_STUCK)
			return;
		status_warn_if_late(s, FINDING_election,
		    progress_of_election(s),
		    "%s reaches %d of %u voters, but there is no coordinator "
		    "yet: an election is in progress",
		    s->local->conf.node, linked, voters);
		warn_of_slow_disk(s);
		return;
	}
	for (uint32_t i = 0; i < s->state->member_count; i++)
		if (peer_list_is_foreign(s->local, &s->state->members[i])) {
			status_warn(s, FINDING_no_majority,
			    "no majority: %s reaches %d of %u voters, and %s "
			    "is in another cluster. Run failoverctl status "
			    "there: this node may be left over from an "
			    "earlier cluster",
			    s->local->conf.node, linked, voters,
			    s->state->members[i].name);
			return;
		}
	list_missing(s, missing, sizeof(missing));
	status_warn(s, FINDING_no_majority,
	    "%sno majority: %s reaches %d of %u voters, %u needed; start the "
	    "missing agents or repair the network to them: %s. If they are "
	    "lost for good, run failoverctl force-quorum --dry-run",
	    own != NULL && own->report.pg_state == PG_RUNNING &&
		    own->report.pg_role == PG_ROLE_STANDBY ?
		"read-only: " :
		"",
	    s->local->conf.node, linked, voters, quorum_majority(voters),
	    missing);
	warn_of_forgetful(s);
}

/*
 * Warns about a two-node cluster whose only voter is not the primary.  The
 * primary then depends on the other host for its lease.
 */
static void
warn_of_two(struct assessment *s)
{
	const struct raft_config *config =
	    &raftio_raft(s->local->raftio)->config;
	uint32_t i, voter = 0;

	for (i = 0; i < config->count && raft_voters(config) == 1; i++)
		if (config->servers[i].voter)
			voter = config->servers[i].id;
	/* After a switchover, the vote moves to the new primary. */
	if (voter != 0 && voter != s->reign->primary_id)
		status_warn_if_late(s, FINDING_only_voter,
		    status_progress_of_primary(s),
		    "writes stop if the host of %s is lost, because that node "
		    "is the only voter, even though %s is the primary. Add a "
		    "third node or a witness",
		    state_name(voter, s->state),
		    state_name(s->reign->primary_id, s->state));
}

/* Warns while recent commits exist only on the primary. */
static void
warn_of_last_copy(struct assessment *s)
{
	const struct status_progress progress = status_progress_of_standbys(s,
	    false);
	uint32_t i;

	if (copies_count(s->state, s->view, s->local->now) != 1)
		return;
	for (i = 0; i < s->state->member_count; i++) {
		const struct member *member = &s->state->members[i];

		if (!member->has_data || member->phase != MEMBER_READY ||
		    member->id == s->reign->primary_id)
			continue;
		status_warn_if_late(s, FINDING_last_copy, progress,
		    "recent commits exist only on %s until %s has caught up",
		    state_name(s->reign->primary_id, s->state),
		    progress.on_time ? progress.node : member->name);
		return;
	}
}

static struct status_progress
progress_of_sync_change(const struct assessment *s)
{
	const monotime_t since = s->parts->coordinator->sync_changing_since;

	return status_progress_since(s,
	    monotime_is_never(since) ? s->local->now : since, SYNC_CHANGE_MS);
}

/*
 * Reports a change of the synchronous standbys.  A change that is on time does
 * not degrade the cluster if commits are synchronous before and after it.
 */
static void
warn_of_sync_change(struct assessment *s)
{
	const struct status_progress progress = progress_of_sync_change(s);
	const struct cover *cover = state_cover(s->state);
	const bool stays_synchronous = s->state->cover_count == 1 &&
	    cover != NULL && cover->k > 0;

	status_warn_if_late(s,
	    progress.on_time && stays_synchronous ? FINDING_sync_changing :
						    FINDING_sync_unapplied,
	    progress, "the synchronous standbys are changing");
}

/* Counts the managed data nodes, without those being added or removed. */
static uint32_t
count_ready_data_nodes(const struct state *state)
{
	uint32_t i, count = 0;

	for (i = 0; i < state->member_count; i++)
		count += state->members[i].has_data &&
		    state->members[i].phase == MEMBER_READY &&
		    !state->members[i].leaving;
	return count;
}

static void
warn_of_degraded(struct assessment *s)
{
	const struct status_progress progress = status_progress_of_standbys(s,
	    true);
	const struct hearing *hearing;
	int64_t streaming = 0;
	uint32_t i, tagged = 0;

	if (!s->state->sync_settled) {
		status_warn_if_late(s, FINDING_sync_unapplied,
		    progress_of_sync_change(s),
		    "commits may still wait for an unavailable standby: "
		    "PostgreSQL on %s has not yet applied the new "
		    "synchronous_standby_names",
		    state_name(s->reign->primary_id, s->state));
		return;
	}
	for (i = 0; i < s->state->member_count; i++) {
		if (!tag_may_acknowledge(&s->state->members[i])) {
			tagged++;
			continue;
		}
		hearing = view_of(s->view, s->state->members[i].id);
		if (hearing != NULL && hearing->report.receiver_streaming &&
		    s->state->members[i].maintenance_us == 0 &&
		    liveness_of(s->state, s->view, hearing->member_id,
			s->local->now) <= LIVENESS_LATE)
			streaming++;
	}
	if (tagged > 0 && streaming < durability_fewest_standbys(s->state))
		status_add(s,
		    (struct warning){ .id = FINDING_not_synchronous,
			.progress = progress,
			.command = "failoverctl status --verbose" },
		    "commits are not replicated synchronously: %u standbys are "
		    "tagged no_sync or apply_delay, and too few others are "
		    "streaming",
		    tagged);
	else if (streaming < durability_fewest_standbys(s->state))
		status_warn_if_late(s, FINDING_not_synchronous, progress,
		    "commits are not replicated synchronously: too few "
		    "standbys are streaming");
	else
		status_warn_if_late(s, FINDING_not_synchronous, progress,
		    "commits are not replicated synchronously yet: a standby "
		    "becomes synchronous once it has streamed for %lld ms",
		    (long long)s->state->settings.sync_join_ms);
}

/* Commits wait for no standby until a second node has had the data. */
static void
warn_of_single_copy(struct assessment *s)
{
	struct warning warning = { .id = FINDING_not_synchronous,
		.progress = status_progress_of_standbys(s, true),
		.command = "failoverctl clone-standby HOST",
		.is_mild = s->state->dropped_count == 0 };

	for (uint32_t i = 0; i < s->state->member_count; i++)
		if (s->state->members[i].has_data &&
		    s->state->members[i].id != s->reign->primary_id) {
			warning.is_mild = false;
			warning.command = NULL;
		}
	if (state_running_job(s->state, JOB_CLONE) != NULL)
		warning.progress = (struct status_progress){ true, NOT_AWAITED,
			NULL };
	status_add(s, warning,
	    "durability is \"required\", but commits exist only on %s until "
	    "it has a standby",
	    state_name(s->reign->primary_id, s->state));
}

static void
warn_of_jobs(struct assessment *s)
{
	/* A job has its own time limits, and fails when one is exceeded. */
	const struct status_progress progress = { true, NOT_AWAITED, NULL };
	uint32_t i;

	for (i = 0; i < s->state->job_count; i++) {
		const struct job *job = &s->state->jobs[i];
		char id[16];

		snprintf(id, sizeof(id), "%u", job->id);
		if (job->status != JOB_RUNNING)
			continue;
		status_add(s,
		    (struct warning){
			.id = FINDING_job, .progress = progress, .topic = id },
		    "job %u is running: %s", job->id, job->text);
		if (job->kind == JOB_CLONE)
			status_add(s,
			    (struct warning){ .id = FINDING_being_added,
				.progress = progress,
				.topic = job->name },
			    "%s is still being added", job->name);
	}
}

/*
 * Warns that a secret rotation is stuck.  The coordinator is missing the new
 * secret and keeps asking all members for it.
 */
static void
warn_of_secrets(struct assessment *s)
{
	const struct secret *secrets = s->local->state.secrets;
	unsigned i;

	if (!s->parts->membership->secrets.next_missing)
		return;
	for (i = 0; i < SECRET_COUNT; i++) {
		if (secrets[i].next == 0)
			continue;
		status_warn_about(s, FINDING_rotation_stalled, secret_name(i),
		    "%s rotation is stalled because no reachable node has the "
		    "new secret. The current secret stays in effect. Bring "
		    "back the node that generated the new secret, or repeat "
		    "the rotation",
		    secret_text(i));
	}
}

/* The file is the same on every machine, so the coordinator's stands for all. */
static void
warn_of_join_secret(struct assessment *s)
{
	if (s->local->conf.has_join_secret &&
	    s->parts->membership->joining.problem[0] != '\0')
		status_warn(s, FINDING_join_secret,
		    "a machine with the join secret of %s could not join: %s",
		    s->local->conf.node, s->parts->membership->joining.problem);
}

static void
warn_of_held_machine(struct assessment *s)
{
	const struct held_machine *held = &s->parts->membership->joining.held;

	if (held->version != s->state->version ||
	    monotime_diff_ms(s->local->now, held->asked_at) >= HELD_MACHINE_MS)
		return;
	status_add(s,
	    (struct warning){ .id = FINDING_machine_waits,
		.command = FAILOVERCTL("invite %s --force", held->name),
		.topic = held->name },
	    "a new machine waits to join as %s, because %s. Admit it only if "
	    "no earlier machine of that name can return",
	    held->name, held->why);
}

static void
warn_of_lost_data_nodes(struct assessment *s)
{
	if (!s->local->conf.has_postgresql && repository_is_set(s->state, 0) &&
	    status_linked_data_node(s->local) == NULL)
		status_warn(s, FINDING_no_data_node,
		    "%s cannot reach any data node; if none will come back, "
		    "follow ALL DATA NODES ARE LOST in failover-backup(7)",
		    s->local->conf.node);
}

void
status_warn_of_cluster(struct assessment *s)
{
	const struct state *state = s->state;

	if (s->stale && local_was_removed(s->local)) {
		status_warn_about(s, FINDING_removed, s->local->conf.node,
		    "%s was removed from the cluster, and its data was kept; "
		    "run this command on a node that is still a member%s",
		    s->local->conf.node,
		    s->local->conf.has_join_secret ?
			". If another machine has replaced it, see REPLACING A "
			"MACHINE in failover-deploy(7)" :
			"");
		return;
	}
	if (s->stale) {
		s->subject = state_member(state, local_self(s->local));
		if (s->subject != NULL)
			status_warn_of_disks(s, s->parts->server->disks.space);
		s->subject = NULL;
		warn_of_missing(s);
		warn_of_lost_data_nodes(s);
		return;
	}
	status_warn_of_watching(s);
	if (state->watch.on) {
		warn_of_jobs(s);
		return;
	}
	warn_of_lost_data_nodes(s);
	warn_of_held_machine(s);
	status_warn_of_failover(s);
	if (state->member_count == 2 && state_data_members(state) == 2)
		warn_of_two(s);
	warn_of_voters(s);
	warn_of_last_copy(s);
	if (durability_in_force(state) == DURABILITY_PREFERRED &&
	    count_ready_data_nodes(state) > 1 && state->sync.k == 0)
		warn_of_degraded(s);
	else if (durability_in_force(state) == DURABILITY_REQUIRED &&
	    state->sync.k == 0 && state->sync_settled &&
	    state_phase(state) == REIGN_OPEN)
		warn_of_single_copy(s);
	else if (!state->sync_settled)
		warn_of_sync_change(s);
	if (state->paused_until_us > clock_wall_us())
		status_warn(s, FINDING_paused, "automatic failover is paused");
	warn_of_jobs(s);
	warn_of_secrets(s);
	warn_of_join_secret(s);
}
