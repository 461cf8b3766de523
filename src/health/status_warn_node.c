/*
 * status_warn_node.c - judges the state of each member, and warns about it with
 * the command that helps.
 */
#include "health/status_warn.h"

#include <stdio.h>

#include "checks/check_round.h"
#include "core/damage.h"
#include "core/late_commits.h"
#include "core/liveness.h"
#include "core/rejoin.h"
#include "core/rejoin_phase.h"
#include "core/tags.h"
#include "host/launch.h"
#include "host/service.h"
#include "membership/peer_list.h"

static void
warn_of_slots(struct assessment *s, const struct member *member,
    const struct report_slots *slots)
{
	if (slots->lost.epoch != 0)
		status_warn(s, FINDING_logical_slot_lost,
		    "%s was promoted in epoch %llu without a usable copy of "
		    "these logical "
		    "replication slots: %s; create them again, and synchronize "
		    "their consumers from the start",
		    member->name, (unsigned long long)slots->lost.epoch,
		    slots->lost.names);
	if (slots->invalid[0] != '\0')
		status_warn_about(s, FINDING_logical_slot_lost, "invalidated",
		    "PostgreSQL on %s has invalidated these logical "
		    "replication slots (see max_slot_wal_keep_size): %s; drop "
		    "them, and synchronize their consumers from the start",
		    member->name, slots->invalid);
	if (slots->ahead.epoch != 0)
		status_warn(s, FINDING_logical_slot_unsafe,
		    "the consumers of these logical replication slots were "
		    "ahead of %s "
		    "when it was promoted in epoch %llu: %s; they may have "
		    "rows that the cluster lacks and miss others, so compare "
		    "their data",
		    member->name, (unsigned long long)slots->ahead.epoch,
		    slots->ahead.names);
}

/* The standbys replay both the setting and the lock. */
static void
warn_of_logins(struct assessment *s, const struct member *member,
    const struct report *report)
{
	const struct report_logins *logins = &report->more.logins;

	if (member->id != s->reign->primary_id)
		return;
	if (logins->bad_setting[0] != '\0' &&
	    report->more.clients != CLIENTS_REFUSED)
		status_warn(s, FINDING_database_setting,
		    "%s: PostgreSQL rejects the clients of %s. The cause is a "
		    "setting; list those with \\drds in psql, and use ALTER "
		    "DATABASE ... RESET",
		    member->name, logins->bad_setting);
	if (logins->lock_holder[0] != '\0')
		status_warn(s, FINDING_catalog_locked, "%s: %s", member->name,
		    logins->lock_holder);
}

/*
 * Adds what `check` finds on a member.  The report is newer than the last round
 * of checks, so it decides wherever it has the facts.
 */
static void
warn_of_checks(struct assessment *s, const struct member *member,
    const struct report *report)
{
	static struct check_finding findings[CHECK_COUNT];

	check_watch_recall(s->parts->checker, member->name, findings);
	check_judge_dangers(report->dangers, findings);
	check_judge_report(s->state, member, report, findings);
	for (enum check_id id = 0; id < CHECK_COUNT; id++)
		status_add_check(s, id,
		    findings[id].topic[0] != '\0' ? findings[id].topic : NULL,
		    &findings[id]);
	warn_of_slots(s, member, &report->more.slots);
	warn_of_logins(s, member, report);
}

/* A node that is silent may come back with all its files. */
static bool
has_sound_node(const struct assessment *s)
{
	for (uint32_t i = 0; i < s->state->member_count; i++) {
		const struct member *member = &s->state->members[i];
		const struct hearing *hearing = view_of(s->view, member->id);

		if (member->has_data &&
		    (hearing == NULL ||
			(!damage_is_reported(&hearing->report) &&
			    hearing->report.pg_state != PG_ABSENT)))
			return true;
	}
	return false;
}

static void
warn_of_doubt(struct assessment *s, const struct member *member,
    const struct report *report)
{
	const char *reason = report->more.health.damage_text;

	if (member->id == s->reign->primary_id &&
	    lsn_is_known(report->more.doubt.last_commit))
		status_warn_run(s, FINDING_files_changed, "failoverctl explain",
		    "%s: %s. No standby takes over without them. If its files "
		    "were sound, keep them with failoverctl failover %s "
		    "--accept-data-loss; leave the name out to drop them",
		    member->name, reason, member->name);
	else if (member->id == s->reign->primary_id)
		status_warn_run(s, FINDING_files_changed, "failoverctl explain",
		    "%s: %s. It serves nobody, and a sound node takes over "
		    "once "
		    "that loses no commit. If you know that its files are "
		    "right, "
		    "use failoverctl failover %s --accept-data-loss",
		    member->name, reason, member->name);
	else if (status_warn_of_wal(s, member, report) ||
	    late_commits_are_held(member, report))
		status_warn(s, FINDING_files_changed, "%s: %s", member->name,
		    reason);
	else
		status_warn(s, FINDING_files_changed,
		    "%s: %s. It serves nobody until it has been compared with "
		    "a "
		    "running primary, which needs no command%s%s",
		    member->name, reason,
		    report->order_result == ORDER_FAILED ? ". " : "",
		    report->order_result == ORDER_FAILED ? report->message :
							   "");
}

/*
 * Warns about missing or inaccessible data files.  Returns true if it did,
 * since that explains the node's other problems.
 */
static bool
warn_of_damage(struct assessment *s, const struct member *member,
    const struct report *report)
{
	const struct hearing *primary = view_of(s->view, s->reign->primary_id);
	const struct report_health *health = &report->more.health;
	const bool removed = health->damage == DAMAGE_REMOVED;
	const char *command = FAILOVERCTL("reclone %s", member->name);

	if (!damage_is_reported(report) || member->reclone != 0)
		return false;
	if (report->more.doubt.kind != DOUBT_NONE)
		warn_of_doubt(s, member, report);
	else if (member->id == s->reign->primary_id)
		status_warn_run(s, FINDING_data_damaged,
		    removed && !has_sound_node(s) && status_way_to_restore(s) ?
			status_way_to_restore(s) :
			"failoverctl explain",
		    "%s: %s. A standby will take over if possible; otherwise "
		    "%s",
		    member->name, health->damage_text,
		    removed ?
			"restore a backup" :
			"mount a missing disk or correct the permissions");
	else if (!removed)
		status_warn(s, FINDING_data_damaged,
		    "%s: %s. If a disk or a permission is missing, PostgreSQL "
		    "will start again once it is back. If the data is lost, "
		    "run "
		    "%s",
		    member->name, health->damage_text, command);
	else if (primary != NULL && damage_is_reported(&primary->report))
		status_warn(s, FINDING_data_damaged,
		    "%s: %s. The node cannot be cloned again while the primary "
		    "is also missing files",
		    member->name, health->damage_text);
	else
		status_warn_run(s, FINDING_data_damaged, command,
		    "%s: %s; it has to be cloned again", member->name,
		    health->damage_text);
	return true;
}

/* Warns about whatever keeps a reachable standby from following the primary. */
static void
warn_of_standby(struct assessment *s, const struct member *member,
    const struct report *report, const char *state)
{
	char delay[TAG_TEXT_MAX];
	struct status_progress progress = status_progress_of_standby(s, member);
	bool says = report->message[0] != '\0';
	struct warning warning = { .id = FINDING_not_streaming,
		.progress = progress };
	const char *lacks;

	if (report->replay_paused == REPLAY_NEEDS_RESTART) {
		status_warn(s, FINDING_replay_paused,
		    "%s: %s; it will be restarted automatically%s",
		    member->name, report->message,
		    s->state->paused_until_us > clock_wall_us() ?
			", but not while failover is paused" :
			" as soon as commits no longer depend on this standby");
		return;
	}
	if (report->replay_paused) {
		status_warn(s, FINDING_replay_paused,
		    "%s: WAL replay is paused, so read-only clients are sent "
		    "to other nodes; a restart resumes replay",
		    member->name);
		return;
	}
	if (report->receiver_streaming &&
	    report->timeline < s->reign->timeline &&
	    state_phase(s->state) == REIGN_OPEN) {
		status_warn_if_late(s, FINDING_not_streaming, progress,
		    "%s is still on timeline %u, but the cluster is on "
		    "timeline %u",
		    member->name, report->timeline, s->reign->timeline);
		return;
	}
	if (member->reclone != 0 && report->cloned != member->reclone &&
	    !says) {
		status_warn_if_late(s, FINDING_not_streaming, progress,
		    "%s is being cloned again", member->name);
		return;
	}
	if (report->receiver_streaming && !says)
		return;
	if (!report->receiver_streaming && member->apply_delay_ms != 0 &&
	    report->pg_state == PG_RUNNING) {
		status_warn(s, FINDING_delayed_replay,
		    "%s is not streaming yet: it is first replaying the WAL "
		    "that it already has, with an apply_delay of %s",
		    member->name,
		    tag_format(s->state, TAG_APPLY_DELAY,
			member->apply_delay_ms, delay));
		return;
	}
	lacks = rejoin_lacks_wal(s->state, s->view, member, s->local->now,
	    clock_wall_us());
	if (lacks != NULL && member->reclone == 0) {
		status_warn_run(s, FINDING_wal_missing,
		    s->state->settings.reclone == RECLONE_ASK ?
			FAILOVERCTL("reclone %s", member->name) :
			NULL,
		    "%s cannot follow the primary: %s", member->name, lacks);
		return;
	}
	warning.command = report->receiver_streaming || member->reclone != 0 ?
	    NULL :
	    FAILOVERCTL("rejoin %s --dry-run", member->name);
	if (says)
		status_add(s, warning, "%s: %s", member->name, report->message);
	else
		status_add(s, warning, "%s is not streaming (%s)", member->name,
		    state);
}

/*
 * Warns about a standby that streams from a node other than its configured
 * upstream, or that lags too far behind.
 */
static void
warn_of_following(struct assessment *s, const struct member *member)
{
	struct status_progress progress = status_progress_of_standby(s, member);

	progress.on_time &= member->direct == DIRECT_UPSTREAM;
	progress.elapsed_ms = NOT_AWAITED;
	if (member->upstream_id != 0 && member->direct != DIRECT_NOT &&
	    member->upstream_id != s->reign->primary_id)
		status_warn_if_late(s, FINDING_upstream_bypassed, progress,
		    "%s is temporarily streaming from the primary instead of "
		    "its upstream %s",
		    member->name, state_name(member->upstream_id, s->state));
	if (member->lagging)
		status_warn(s, FINDING_lagging,
		    "%s lags behind the primary by more than lag_warn or "
		    "lag_warn_time",
		    member->name);
}

#define IF_UP	"; if its host is up, start the agent there"
#define IF_LOST "; if it is lost for good, use failoverctl remove "

/* Warns if a member's agent is not reporting, and returns true in that case. */
static bool
warn_of_silence(struct assessment *s, const struct node_assessment *node)
{
	const struct member *member = node->member;
	const struct hearing *hearing = node->hearing;
	const struct status_progress election = status_progress_since(s,
	    s->view->since, s->state->settings.detect_ms);
	char start[SERVICE_COMMAND_MAX], unit[UNIT_NAME_MAX];
	char advice[sizeof(IF_LOST IF_UP) + NAME_MAX_LEN] = IF_UP;

	if (hearing != NULL && node->reachable)
		return false;
	/* The job that adds a node starts the node's agent. */
	if (hearing == NULL && member->phase == MEMBER_JOINING)
		return true;
	if (peer_list_is_foreign(s->local, member)) {
		status_warn_run(s, CHECK_AGENT, "",
		    "%s: the agent at its address belongs to another cluster",
		    member->name);
		return true;
	}
	/* The member's agent is presumably started like this one. */
	launch_unit(s->local->conf.file, unit);
	service_command(SERVICE_START, unit, start);
	if (member->id != s->reign->primary_id && !member->leaving)
		snprintf(advice, sizeof(advice), IF_LOST "%s" IF_UP,
		    member->name);
	if (hearing != NULL)
		status_warn_run(s, CHECK_AGENT, start,
		    "%s: its agent has not reported for %lld s%s", member->name,
		    (long long)(monotime_diff_ms(s->local->now, hearing->at) /
			1000),
		    advice);
	else
		status_add(s,
		    (struct warning){ .id = CHECK_AGENT,
			.progress = election,
			.command = start },
		    "%s: its agent has not reported to this coordinator%s",
		    member->name, election.on_time ? " yet" : advice);
	return true;
}

/* A job can fail while the entry that adds its member is still on its way. */
static bool
warn_of_half_added(struct assessment *s, const struct member *member)
{
	if (member->phase >= MEMBER_READY)
		return false;
	for (uint32_t i = 0; i < s->state->job_count; i++)
		if (s->state->jobs[i].status == JOB_RUNNING &&
		    s->state->jobs[i].member_id == member->id)
			return false;
	if (member->admitted_us != 0)
		status_warn_run(s, FINDING_half_added, "failoverctl jobs",
		    "%s has not finished joining. This is tried again while "
		    "its "
		    "agent runs. If the machine is gone for good, remove the "
		    "node",
		    member->name);
	else
		status_warn(s, FINDING_half_added,
		    "%s is only half added, and no job is finishing it. Remove "
		    "the "
		    "node, and add it again",
		    member->name);
	return true;
}

static bool
warn_of_unverified(struct assessment *s, const struct member *member,
    const struct report *report)
{
	const bool has_primary = state_phase(s->state) == REIGN_OPEN &&
	    liveness_is_reporting(s->state, s->view, s->reign->primary_id,
		s->local->now);
	const bool is_held = late_commits_are_held(member, report);
	const char *command = FAILOVERCTL("%s %s",
	    is_held ? "rejoin" : "reclone", member->name);

	if (!late_commits_are_assumed(member))
		return false;
	status_warn_run(s, FINDING_unverified_data,
	    has_primary ? command : "failoverctl explain",
	    "%s came with data but without state, %s", member->name,
	    !has_primary ?
		"so it is promoted only with --accept-data-loss" :
		is_held ?
		"and has WAL that the primary lacks. It stays readable. Copy "
		"the rows that you need, because rejoining discards that WAL" :
		"and has not replayed the primary's WAL yet. If it cannot, it "
		"is "
		"cloned again only by command");
	return is_held;
}

static bool
is_restarted(const struct state *state, const struct member *member)
{
	const struct job *job = state_running_job(state, JOB_RESTART);

	return job != NULL && job->member_id == member->id &&
	    job->step != JOB_STEP_LEAVE;
}

void
status_warn_of_disks(struct assessment *s, const struct space *spaces)
{
	for (unsigned i = 0; i < SPACE_COUNT; i++) {
		struct check_finding finding = { 0 };

		if (!space_is_repeated(spaces, i))
			check_judge_space(i, &spaces[i], NULL, &finding);
		status_add_check(s, CHECK_DISK, space_name(i), &finding);
	}
}

static void
warn_of_node(struct assessment *s, const struct node_assessment *node)
{
	const struct member *member = node->member;
	const struct hearing *hearing = node->hearing;

	/*
	 * Do not warn about a standby that is in maintenance or is being
	 * restarted by a job: its downtime is expected.
	 */
	if (member->id != s->reign->primary_id &&
	    (member->maintenance_us != 0 || is_restarted(s->state, member)))
		return;
	if (warn_of_half_added(s, member) ||
	    status_warn_of_given_up(s, member, hearing) ||
	    warn_of_silence(s, node) ||
	    warn_of_unverified(s, member, &hearing->report))
		return;
	if (hearing->report.watchdog_missing)
		status_warn(s, FINDING_watchdog,
		    "%s: could not open the watchdog device, so a hung host "
		    "will not be reset. The agent's user needs write "
		    "permission on the device, and the watchdog timeout must "
		    "fit within the lease",
		    member->name);
	if (hearing->report.secrets_missing && member->phase == MEMBER_READY)
		status_warn(s, FINDING_secrets_missing,
		    "%s is missing the cluster's secrets; the coordinator will "
		    "send them if it has them",
		    member->name);
	if (hearing->report.more.configuration.error[0] != '\0')
		status_warn(s, FINDING_config_unapplied,
		    "%s could not apply the cluster's PostgreSQL "
		    "configuration: %s",
		    member->name, hearing->report.more.configuration.error);
	status_warn_of_disks(s, hearing->report.space);
	if (member->phase == MEMBER_WATCHED) {
		status_warn_of_watched(s, member, &hearing->report);
		warn_of_checks(s, member, &hearing->report);
		return;
	}
	/* A node that is being added is described by its job. */
	if (member->phase < MEMBER_READY)
		return;
	status_warn_of_manager(s, member, &hearing->report.more.manager);
	if (warn_of_damage(s, member, &hearing->report))
		return;
	warn_of_checks(s, member, &hearing->report);
	status_warn_of_proofs(s, &hearing->report);
	if (hearing->report.leaving)
		status_warn(s, FINDING_stopping,
		    "%s is shutting down: its agent was asked to stop",
		    member->name);
	if (hearing->report.sync_lost)
		status_warn(s, FINDING_sync_overridden,
		    "%s: synchronous_standby_names was changed outside "
		    "failoverd. Until the change is reverted, health checks "
		    "reject this node and no failover is safe",
		    member->name);
	if (status_warn_of_wal(s, member, &hearing->report))
		return;
	if (hearing->report.gated && member->id != s->reign->primary_id)
		status_warn_if_late(s, FINDING_restart_gate,
		    status_progress_of_standby(s, member),
		    "%s may have commits that the cluster lacks: read-only "
		    "clients are refused until it is streaming again",
		    member->name);
	if (member->has_data && member->id != s->reign->primary_id) {
		warn_of_standby(s, member, &hearing->report, node->state);
		warn_of_following(s, member);
	} else if (hearing->report.message[0] != '\0')
		status_warn_if_late(s, FINDING_node_message,
		    status_progress_of_interruption(s), "%s: %s", member->name,
		    hearing->report.message);
}

static const char *
state_word(const struct assessment *s, const struct member *member,
    const struct report *r)
{
	bool is_primary = member->id == s->reign->primary_id;

	if (!member->has_data)
		return member->kept ? "stopped" : "running";
	if (r->pg_state == PG_RUNNING && late_commits_are_held(member, r))
		return "read-only";
	if (r->order_result == ORDER_FAILED)
		return "failed";
	switch (r->pg_state) {
	case PG_STARTING:
		return "starting";
	case PG_STOPPING:
		return "stopping";
	case PG_CLONING:
		return "cloning";
	case PG_REWINDING:
		return "rewinding";
	case PG_STOPPED:
	case PG_ABSENT:
		if (r->more.rejoin.phase != REJOINING_NONE)
			return "rewinding";
		return r->released ? "fenced" : "stopped";
	case PG_HUNG:
	case PG_FAILED:
		return "failed";
	case PG_RUNNING:
		break;
	default:
		return r->more.rejoin.phase != REJOINING_NONE ? "rewinding" :
								"unknown";
	}
	if (r->pg_role == PG_ROLE_PRIMARY)
		return is_primary ? "running" : "failed";
	if (is_primary)
		return state_phase(s->state) == REIGN_PROMOTING ? "starting" :
								  "read-only";
	/*
	 * Right after `failoverctl reclone`, PostgreSQL still streams into the
	 * old data directory; show the node as cloning anyway.
	 */
	if (r->receiver_streaming && member->reclone != 0 &&
	    r->cloned != member->reclone)
		return "cloning";
	if (r->receiver_streaming)
		return "streaming";
	return r->in_archive_recovery ? "archive-recovery" : "catching-up";
}

void
status_judge_nodes(struct assessment *s)
{
	for (uint32_t i = 0; i < s->state->member_count; i++) {
		const struct member *member = &s->state->members[i];
		struct node_assessment *node = &s->nodes[i];

		node->member = s->subject = member;
		node->hearing = view_of(s->view, member->id);
		node->state = "unknown";
		if (node->hearing == NULL)
			node->reachable = s->stale &&
			    status_has_link(s->local, member);
		else if (liveness_of(s->state, s->view, member->id,
			     s->local->now) <= LIVENESS_LATE) {
			node->reachable = true;
			node->state = state_word(s, member,
			    &node->hearing->report);
		}
		if (!s->stale)
			warn_of_node(s, node);
	}
	s->subject = NULL;
}
