/*
 * status_warn_node.c - the `status` warnings about a single member, each with
 * the command that helps.
 */
#include "status/status_progress.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

#include "core/damage.h"
#include "core/reach.h"
#include "core/rejoin.h"
#include "core/tags.h"
#include "health/check_round.h"
#include "host/launch.h"
#include "membership/certificate.h"

/* Warns about settings on a member that put acknowledged commits at risk. */
static void
warn_of_dangers(struct status *s, const struct member *member,
    const struct report *report)
{
	char command[NAME_MAX_LEN + 32];
	unsigned id;

	snprintf(command, sizeof(command), "failoverctl check %s",
	    member->name);
	for (id = 0; id < 32; id++)
		if ((report->dangers >> id & 1) != 0 &&
		    check_danger(id) != NULL)
			status_warn(s, true, command, "%s: %s", member->name,
			    check_danger(id));
}

/*
 * Turns the findings of the coordinator's periodic check of a member into
 * warnings.  A fix that is a failoverctl command becomes the warning's command;
 * any other fix is appended to the text.
 */
static void
warn_of_findings(struct status *s, const struct member *member)
{
	const json_t *checks = check_watch_of(s->parts->checker, member->name),
		     *check;
	const char *name, *level, *text, *fix;
	char command[CHECK_FIX_MAX + 1];
	size_t i;

	json_array_foreach(checks, i, check) {
		name = json_string_value(json_object_get(check, "check"));
		level = json_string_value(json_object_get(check, "level"));
		text = json_string_value(json_object_get(check, "text"));
		fix = json_string_value(json_object_get(check, "fix"));
		if (name == NULL || level == NULL || text == NULL ||
		    !check_is_shown(name, level) ||
		    check_watch_is_outdated(s->parts->checker, name))
			continue;
		snprintf(command, sizeof(command), "%s",
		    fix != NULL ? fix : "");
		command[strcspn(command, ";")] = '\0';
		if (strncmp(command, "failoverctl ", 12) == 0)
			status_warn(s, strcmp(level, "fail") == 0, command,
			    "%s: %s", member->name, text);
		else
			status_warn(s, strcmp(level, "fail") == 0, NULL,
			    "%s: %s. %s", member->name, text,
			    fix != NULL ? fix : "");
	}
}

/*
 * Warns if new clients cannot connect to a member.  Existing sessions keep
 * working, so such a problem is easy to miss.
 */
static void
warn_of_clients(struct status *s, const struct member *member,
    const struct report *report)
{
	char command[NAME_MAX_LEN + 32], problem[TEXT_MAX_LEN + 1];

	snprintf(command, sizeof(command), "failoverctl restart %s",
	    member->name);
	if (member->id == s->reign->primary_id &&
	    reach_is_shut(s->state, s->view, member->id, s->local->now))
		status_warn(s, true, "failoverctl explain",
		    "%s: clients cannot reach the primary: %s. Open the "
		    "PostgreSQL port. If the port stays unreachable, a standby "
		    "will take over if possible",
		    member->name,
		    reach_problem(s->state, s->view, member->id, s->local->now,
			problem));
	if (report->more.clients == CLIENTS_REFUSED &&
	    member->id != s->reign->primary_id)
		status_warn(s, true, NULL,
		    "%s: PostgreSQL rejects client connections: %s. If its "
		    "files are damaged, run failoverctl reclone %s",
		    member->name, report->more.clients_error, member->name);
	else if (report->more.clients == CLIENTS_REFUSED)
		status_warn(s, true, NULL,
		    "%s: PostgreSQL rejects client connections: %s",
		    member->name, report->more.clients_error);
	else if (report->more.clients == CLIENTS_NO_SOCKET)
		status_warn(s, false, command,
		    "%s: PostgreSQL's Unix socket files were removed; clients "
		    "can connect only over TCP",
		    member->name);
}

/*
 * Warns about missing or inaccessible data files.  Returns true if it did,
 * since that explains the node's other problems.
 */
static bool
warn_of_damage(struct status *s, const struct member *member,
    const struct report *report)
{
	const struct hearing *primary = view_of(s->view, s->reign->primary_id);
	const struct report_health *health = &report->more.health;
	const bool removed = health->damage == DAMAGE_REMOVED;
	char command[NAME_MAX_LEN + 32];

	if (!damage_is_reported(report) || member->reclone != 0)
		return false;
	snprintf(command, sizeof(command), "failoverctl reclone %s",
	    member->name);
	if (member->id == s->reign->primary_id)
		status_warn(s, true, "failoverctl explain",
		    "%s: %s. A standby will take over if possible; otherwise "
		    "%s",
		    member->name, health->damage_text,
		    removed ? "restore a backup" :
			      "mount the disk or correct the permissions");
	else if (!removed)
		status_warn(s, true, NULL,
		    "%s: %s. Mount the disk or correct the permissions, and "
		    "PostgreSQL will start again. If the files are lost, run "
		    "%s",
		    member->name, health->damage_text, command);
	else if (primary != NULL && damage_is_reported(&primary->report))
		status_warn(s, true, NULL,
		    "%s: %s. The node cannot be cloned again while the primary "
		    "is also missing files",
		    member->name, health->damage_text);
	else
		status_warn(s, true, command,
		    "%s: %s; it has to be cloned again", member->name,
		    health->damage_text);
	return true;
}

#define DAY_S		      INT64_C(86400)
#define CERTIFICATE_WARN_DAYS 60

/*
 * Warns when a member's certificate is close to expiry.  By then the
 * certificate should have been renewed long ago.
 */
static void
warn_of_certificate(struct status *s, const struct member *member,
    int64_t ends_s)
{
	int64_t left_s = ends_s - clock_wall_us() / 1000000;
	time_t when = (time_t)ends_s;
	char command[NAME_MAX_LEN + 64], date[32];
	bool external;

	if (ends_s == 0 || left_s >= CERTIFICATE_WARN_DAYS * DAY_S)
		return;
	external = certificate_is_external(s->local->conf.state_dir);
	snprintf(command, sizeof(command),
	    external ? "failoverctl rotate certificate %s" :
		       "failoverctl check %s",
	    member->name);
	if (left_s <= 0)
		status_warn(s, false, command,
		    "%s: its certificate has expired; existing members stay "
		    "connected, but new nodes are refused",
		    member->name);
	else {
		strftime(date, sizeof(date), "%Y-%m-%d", gmtime(&when));
		status_warn(s, false, command,
		    "%s: its certificate expires in %lld days, on %s, and %s",
		    member->name, (long long)(left_s / DAY_S), date,
		    external ? "your CA has to sign a new one" :
			       "has not been renewed");
	}
}

/* Warns about whatever keeps a reachable standby from following the primary. */
static void
warn_of_standby(struct status *s, const struct member *member,
    const struct report *report, const char *state)
{
	char command[NAME_MAX_LEN + 64], delay[TAG_TEXT_MAX];
	struct status_progress progress = status_progress_of_standby(s, member);
	bool says = report->message[0] != '\0';
	const char *lacks;

	snprintf(command, sizeof(command), "failoverctl restart %s",
	    member->name);
	if (report->replay_paused == REPLAY_NEEDS_RESTART) {
		status_warn(s, true, command,
		    "%s: %s; it will be restarted automatically%s",
		    member->name, report->message,
		    s->state->paused_until_us > clock_wall_us() ?
			", but not while failover is paused" :
			" as soon as commits no longer depend on this standby");
		return;
	}
	if (report->replay_paused) {
		status_warn(s, true, command,
		    "%s: WAL replay is paused, so read-only clients are sent "
		    "to other nodes; a restart resumes replay",
		    member->name);
		return;
	}
	if (report->receiver_streaming &&
	    report->timeline < s->reign->timeline &&
	    state_phase(s->state) == REIGN_OPEN) {
		status_warn_if_late(s, progress, true, NULL,
		    "%s is still on timeline %u, but the cluster is on "
		    "timeline %u",
		    member->name, report->timeline, s->reign->timeline);
		return;
	}
	if (member->reclone != 0 && report->cloned != member->reclone &&
	    !says) {
		status_warn_if_late(s, progress, true, NULL,
		    "%s is being cloned again", member->name);
		return;
	}
	if (report->receiver_streaming && !says)
		return;
	if (!report->receiver_streaming && member->apply_delay_ms != 0 &&
	    report->pg_state == PG_RUNNING) {
		status_warn(s, false, NULL,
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
		snprintf(command, sizeof(command), "failoverctl reclone %s",
		    member->name);
		status_warn(s, true,
		    s->state->settings.reclone == RECLONE_ASK ? command : NULL,
		    "%s cannot follow the primary: %s", member->name, lacks);
		return;
	}
	snprintf(command, sizeof(command), "failoverctl rejoin %s --dry-run",
	    member->name);
	/* A message that names a command asks the operator to act. */
	if (strstr(report->message, "failoverctl") != NULL)
		status_warn(s, true, NULL, "%s: %s", member->name,
		    report->message);
	else if (says)
		status_warn_if_late(s, progress, true,
		    report->receiver_streaming ? NULL : command, "%s: %s",
		    member->name, report->message);
	else
		status_warn_if_late(s, progress, true, command,
		    "%s is not streaming (%s)", member->name, state);
}

/*
 * Warns about a standby that streams from a node other than its configured
 * upstream, or that lags too far behind.
 */
static void
warn_of_following(struct status *s, const struct member *member)
{
	struct status_progress progress = status_progress_of_standby(s, member);
	char command[NAME_MAX_LEN + 32];

	snprintf(command, sizeof(command), "failoverctl explain %s",
	    member->name);
	progress.on_time &= member->direct == DIRECT_UPSTREAM;
	progress.elapsed_ms = NOT_AWAITED;
	if (member->upstream_id != 0 && member->direct != DIRECT_NOT &&
	    member->upstream_id != s->reign->primary_id)
		status_warn_if_late(s, progress, false, command,
		    "%s is temporarily streaming from the primary instead of "
		    "its upstream %s",
		    member->name, state_name(member->upstream_id, s->state));
	if (member->lagging)
		status_warn(s, true, "failoverctl status --verbose",
		    "%s lags behind the primary by more than lag_warn or "
		    "lag_warn_time",
		    member->name);
}

#define IF_UP	"; if its host is up, start the agent there"
#define IF_LOST "; if it is lost for good, use failoverctl remove "

/* Warns if a member's agent is not reporting, and returns true in that case. */
static bool
warn_of_silence(struct status *s, const struct member *member,
    const struct hearing *hearing, const json_t *node)
{
	const struct status_progress election = status_progress_since(s,
	    s->view->since, s->state->settings.detect_ms);
	char start[UNIT_NAME_MAX + 32], unit[UNIT_NAME_MAX];
	char advice[sizeof(IF_LOST IF_UP) + NAME_MAX_LEN] = IF_UP;

	if (hearing != NULL &&
	    !json_is_false(json_object_get(node, "reachable")))
		return false;
	/* The job that adds a node starts the node's agent. */
	if (hearing == NULL && member->phase == MEMBER_JOINING)
		return true;
	/*
	 * Assume that the systemd unit has the same name on the member's host
	 * as on this host.
	 */
	launch_unit(s->local->conf.file, unit);
	snprintf(start, sizeof(start), "systemctl start %s", unit);
	if (member->id != s->reign->primary_id && !member->leaving)
		snprintf(advice, sizeof(advice), IF_LOST "%s" IF_UP,
		    member->name);
	if (hearing != NULL)
		status_warn(s, true, start,
		    "%s: its agent has not reported for %lld s%s", member->name,
		    (long long)(monotime_diff_ms(s->local->now, hearing->at) /
			1000),
		    advice);
	else
		status_warn_if_late(s, election, true, start,
		    "%s: its agent has not reported to this coordinator%s",
		    member->name, election.on_time ? " yet" : advice);
	return true;
}

/* A job can fail while the entry that adds its member is still on its way. */
static bool
warn_of_half_added(struct status *s, const struct member *member)
{
	char command[NAME_MAX_LEN + 32];

	if (member->phase >= MEMBER_READY)
		return false;
	for (uint32_t i = 0; i < s->state->job_count; i++)
		if (s->state->jobs[i].status == JOB_RUNNING &&
		    s->state->jobs[i].member_id == member->id)
			return false;
	snprintf(command, sizeof(command), "failoverctl remove %s",
	    member->name);
	status_warn(s, true, command,
	    "%s is only half added, and no job is finishing it. Remove the "
	    "node, and add it again",
	    member->name);
	return true;
}

static bool
is_restarted(const struct state *state, const struct member *member)
{
	const struct job *job = state_running_job(state, JOB_RESTART);

	return job != NULL && job->member_id == member->id &&
	    job->step != JOB_STEP_LEAVE;
}

static void
warn_of_space(struct status *s, const struct member *member,
    const struct report *report)
{
	char command[NAME_MAX_LEN + 32], text[TEXT_MAX_LEN + 1];
	unsigned i;

	snprintf(command, sizeof(command), "failoverctl check %s",
	    member->name);
	for (i = 0; i < SPACE_COUNT; i++) {
		const struct space *space = &report->space[i];

		if (space->level == SPACE_ENOUGH ||
		    space_is_repeated(report->space, i))
			continue;
		space_sentence(i, space, text, sizeof(text));
		/*
		 * The cluster is degraded only if the node has too little WAL
		 * space to become primary.
		 */
		status_warn(s,
		    i == SPACE_WAL &&
			!space_takes_wal(space, report->wal_needed),
		    command, "%s: %s", member->name, text);
	}
}

void
status_warn_of_node(struct status *s, const struct member *member,
    const struct hearing *hearing, json_t *node)
{
	const char *state = json_string_value(json_object_get(node, "state"));

	/*
	 * Do not warn about a standby that is in maintenance or is being
	 * restarted by a job: its downtime is expected.
	 */
	if (member->id != s->reign->primary_id &&
	    (member->maintenance_us != 0 || is_restarted(s->state, member)))
		return;
	if (warn_of_half_added(s, member) ||
	    status_warn_of_given_up(s, member, hearing) ||
	    warn_of_silence(s, member, hearing, node))
		return;
	if (hearing->report.watchdog_missing)
		status_warn(s, true, NULL,
		    "%s: could not open the watchdog device, so a hung host "
		    "will not be reset. The agent's user needs write "
		    "permission on the device, and the watchdog timeout must "
		    "fit within the lease",
		    member->name);
	if (hearing->report.secrets_missing && member->phase == MEMBER_READY)
		status_warn(s, true, NULL,
		    "%s is missing the cluster's secrets; the coordinator will "
		    "send them if it has them",
		    member->name);
	if (hearing->report.more.configuration.error[0] != '\0')
		status_warn(s, false, "failoverctl config diff",
		    "%s could not apply the cluster's PostgreSQL "
		    "configuration: %s",
		    member->name, hearing->report.more.configuration.error);
	if (hearing->report.more.program.replaced)
		status_warn(s, false, "failoverctl restart --rolling",
		    "%s: " CHECK_OLD_PROGRAM, member->name);
	warn_of_certificate(s, member, hearing->report.certificate_ends_s);
	warn_of_space(s, member, &hearing->report);
	if (member->phase == MEMBER_WATCHED) {
		status_warn_of_watched(s, member, &hearing->report);
		return;
	}
	/* A node that is being added is described by its job. */
	if (member->phase < MEMBER_READY)
		return;
	status_warn_of_manager(s, member, &hearing->report.more.manager);
	if (warn_of_damage(s, member, &hearing->report))
		return;
	warn_of_dangers(s, member, &hearing->report);
	warn_of_findings(s, member);
	warn_of_clients(s, member, &hearing->report);
	if (hearing->report.logical[0] != '\0' &&
	    member->id != s->reign->primary_id)
		status_warn(s, false, NULL,
		    "%s: these logical replication slots have not been copied "
		    "to this standby yet and would be lost in a failover to "
		    "it: %s",
		    member->name, hearing->report.logical);
	else if (hearing->report.logical[0] != '\0' &&
	    state_data_members(s->state) > 1)
		status_warn(s, false, NULL,
		    "%s: logical replication slots do not survive a "
		    "failover%s: %s",
		    member->name,
		    hearing->report.server_version >= 190000 ?
			" unless they are created with failover = true and "
			"wal_level is logical" :
			hearing->report.server_version >= 170000 ?
			" unless they are created with failover = true" :
			" before "
			"PostgreSQL 17",
		    hearing->report.logical);
	if (hearing->report.hba_error[0] != '\0')
		status_warn(s, false, NULL,
		    "%s: %s; correct the file, and it will be reloaded "
		    "automatically",
		    member->name, hearing->report.hba_error);
	if (hearing->report.leaving)
		status_warn(s, true, NULL,
		    "%s is shutting down: its agent was asked to stop",
		    member->name);
	if (hearing->report.sync_lost)
		status_warn(s, true, NULL,
		    "%s: synchronous_standby_names was changed outside "
		    "failoverd. Until the change is reverted, health checks "
		    "reject this node and no failover is safe",
		    member->name);
	if (status_warn_of_wal(s, member, &hearing->report))
		return;
	if (hearing->report.gated && member->id != s->reign->primary_id)
		status_warn_if_late(s, status_progress_of_standby(s, member),
		    true, NULL,
		    "%s crashed while it was the primary: read-only clients "
		    "are refused until it is streaming again",
		    member->name);
	else if (hearing->report.gated)
		status_warn(s, true, "failoverctl explain",
		    "%s was restarted after a crash: clients are refused until "
		    "enough standbys have the WAL that it recovered",
		    member->name);
	if (member->has_data && member->id != s->reign->primary_id) {
		warn_of_standby(s, member, &hearing->report, state);
		warn_of_following(s, member);
	} else if (hearing->report.message[0] != '\0')
		status_warn_if_late(s, status_progress_of_interruption(s), true,
		    NULL, "%s: %s", member->name, hearing->report.message);
}
