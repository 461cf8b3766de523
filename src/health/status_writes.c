/*
 * status_writes.c - answers whether an application can write to the cluster
 * now.
 *
 * The answer takes the side of a client that connects and commits, so it can be
 * "no" while the primary is healthy.  It is "no" exactly if there is a critical
 * finding, and it affects no decision.
 */
#include "health/status_warn.h"

#include "checks/check_round.h"
#include "consensus/coordinator.h"
#include "core/durability.h"
#include "core/liveness.h"
#include "core/paths.h"
#include "core/primary_health.h"
#include "core/reach.h"
#include "core/shorten.h"
#include "core/sites.h"
#include "core/tags.h"
#include "membership/forming.h"
#include "outages/outage_keeper.h"

/* A shorter wait of commits would be over before anybody has read of it. */
#define STALLED_MS 1000

/* Returns true if the primary runs and may accept writes. */
static bool
judge_primary(struct assessment *s, const struct hearing *primary)
{
	const struct status_progress planned =
	    status_progress_of_interruption(s);
	const struct state *state = s->state;
	const char *name = s->reign->name;
	const unsigned long long epoch = s->reign->epoch;
	enum primary_health health = primary_health(state, s->view,
	    s->local->now);
	const bool is_silent = health == PRIMARY_NOT_REPORTING;

	if (is_silent && primary_is_lost(state, s->view, s->local->now))
		status_warn(s, FINDING_primary_lost,
		    "the primary %s is lost, and no standby has taken over",
		    name);
	else if (is_silent &&
	    liveness_is_reporting(state, s->view, s->reign->primary_id,
		s->local->now))
		status_warn(s, FINDING_primary_silent,
		    "a majority of the voters has lost contact with %s", name);
	/* The primary's last report may explain why it stopped reporting. */
	if (is_silent && primary != NULL)
		health = primary_health_reported(&primary->report, epoch);
	if (state_open_outage(state) != NULL)
		status_warn_run(s, FINDING_no_primary, "failoverctl history",
		    "primary %s is unavailable, and no new primary has been "
		    "detected yet",
		    name);
	else if (health == PRIMARY_NONE)
		status_warn_if_late(s, FINDING_no_primary, planned,
		    "no primary: epoch %llu is sealed (%s)",
		    (unsigned long long)state->seal, state->seal_why);
	else if (health == PRIMARY_PROMOTING)
		status_warn_if_late(s, FINDING_no_primary, planned,
		    "%s is being promoted to primary of epoch %llu", name,
		    epoch);
	else if (health == PRIMARY_NOT_WRITING && primary != NULL &&
	    primary->report.pg_state == PG_UNKNOWN)
		status_warn_if_late(s, FINDING_primary_silent, planned,
		    "the agent of %s has not probed PostgreSQL yet", name);
	else if (health == PRIMARY_NOT_WRITING && primary != NULL)
		status_warn_if_late(s, FINDING_primary_down, planned,
		    "PostgreSQL on %s does not accept writes (%s)", name,
		    primary->report.pg_state == PG_RUNNING ?
			"read-only" :
			pg_state_name(primary->report.pg_state));
	else if (health == PRIMARY_NO_LEASE && !state->watch.on)
		status_warn_if_late(s, FINDING_no_lease, planned,
		    "%s does not hold the lease of epoch %llu, which it needs "
		    "to accept writes",
		    name, epoch);
	else
		return !is_silent;
	return false;
}

static void
judge_access(struct assessment *s, const struct report *primary)
{
	const struct report_activity *activity = &primary->more.activity;
	const uint32_t id = s->reign->primary_id;
	const char *name = s->reign->name;
	char problem[TEXT_MAX_LEN + 1];

	if (primary->gated)
		status_warn(s, FINDING_restart_gate,
		    "%s was restarted, and may have commits that no standby "
		    "has: "
		    "clients are refused until enough standbys have its WAL",
		    name);
	reach_problem(s->state, s->view, id, s->local->now, problem);
	if (reach_is_shut(s->state, s->view, id, s->local->now))
		status_warn(s, FINDING_primary_unreachable,
		    "%s: clients cannot reach the primary: %s. Open the "
		    "PostgreSQL port. If the port stays unreachable, a standby "
		    "will take over if possible",
		    name, problem);
	else if (reach_full_disk(s->state, s->view, id) >= 0)
		status_warn(s, FINDING_primary_full,
		    "writes on %s fail: %s. Free some space; a standby takes "
		    "over only if it has room",
		    name, problem);
	else if (s->writes != WRITES_IMPOSSIBLE &&
	    !primary->more.logins.admits_some &&
	    !reach_is_settled(s->state, s->view, id, s->local->now))
		status_warn(s, FINDING_primary_unreachable,
		    "clients cannot use %s: %s", name, problem);
	if (primary->more.health.barred && s->writes != WRITES_IMPOSSIBLE)
		status_warn(s, CHECK_CLIENTS, "new sessions on %s fail", name);
	if (activity->read_only)
		status_warn(s, FINDING_read_only,
		    "sessions on %s are read-only, because "
		    "default_transaction_read_only is on. Reset it in the "
		    "configuration, or for the database or role",
		    name);
	if (activity->max_connections > 0 &&
	    activity->connections + activity->reserved_connections >=
		activity->max_connections)
		status_warn(s, FINDING_connections_full,
		    "%s refuses new clients: %u of %u connections are in use, "
		    "and %u are reserved. Open sessions can still write. End "
		    "idle sessions, or raise max_connections",
		    name, activity->connections, activity->max_connections,
		    activity->reserved_connections);
}

/* A single database may be read-only, or limited, on purpose. */
static void
warn_of_databases(struct assessment *s, unsigned id)
{
	struct warning warning = { .id = id, .is_mild = true };
	const struct round_finding *one = NULL;

	while ((one = check_watch_next(s->parts->checker, s->reign->name, id,
		    one)) != NULL) {
		warning.topic = one->subject;
		status_add(s, warning, "%s. %s", one->finding.text,
		    one->finding.fix);
	}
}

/* Returns true unless the cluster will soon ask for fewer or other standbys. */
static bool
goes_on_waiting(const struct state *state, uint32_t answering, uint32_t others)
{
	if (durability_is_auto(&state->settings))
		answering += others;
	return durability_in_force(state) == DURABILITY_REQUIRED &&
	    answering < durability_fewest_standbys(state);
}

static void
warn_of_wait(struct assessment *s, int64_t wait_ms, uint32_t answering,
    uint32_t others)
{
	const struct settings *settings = &s->state->settings;
	struct warning warning = { .id = FINDING_commits_wait,
		.progress = status_progress_of_interruption(s) };
	const bool remote = sites_in_effect(s->state) &&
	    settings->sync_site == SYNC_SITE_REMOTE;
	char command[TEXT_MAX_LEN];

	status_ask_less(answering, remote && others >= settings->sync_standbys,
	    command);
	/* Less safety is no cure if the fault may be the primary's. */
	if (goes_on_waiting(s->state, answering, others) &&
	    !reach_is_in_doubt(s->state, s->view, s->local->now))
		warning.command = command;
	else if (wait_ms < settings->sync_leave_ms + settings->detect_ms)
		warning.progress = (struct status_progress){ true, wait_ms,
			NULL };
	status_add(s, warning,
	    "commits on %s wait for a synchronous standby%s: %u needed, %u "
	    "answering%s",
	    s->reign->name, remote ? " in another site" : "", s->state->sync.k,
	    answering,
	    warning.command != NULL ?
		". Bring a standby back, or accept less safety" :
		"");
}

/* Returns a reason to doubt that commits succeed, or NULL. */
static const char *
judge_commits(struct assessment *s, const struct hearing *hearing)
{
	const struct report *primary = &hearing->report;
	const struct state *state = s->state;
	struct commit_wait *wait = &s->parts->coordinator->commits;
	const int64_t wait_ms = commit_wait_ms(wait, state, hearing);
	uint32_t answering = 0, reporting = 0, others = 0;
	struct outage_entry outage;

	if (primary->sync_lost || (state->sync.k == 0 && !state->sync_settled))
		return "does not use the cluster's current "
		       "synchronous_standby_names, so commits may wait.";
	for (uint32_t i = 0; i < primary->walsender_count; i++) {
		const struct walsender *sender = &primary->walsenders[i];
		const struct member *member = state_member(state,
		    sender->member_id);
		const bool stalls = wait_ms >= STALLED_MS &&
		    sender->flush.value <= wait->watch.acknowledged.value &&
		    sender->flush.value < primary->flush_lsn.value;

		if (member == NULL || stalls)
			continue;
		if (commit_may_acknowledge(state, sender)) {
			answering++;
			reporting += liveness_is_reporting(state, s->view,
			    member->id, s->local->now);
		} else if (sender->streaming && tag_may_acknowledge(member))
			others++;
	}
	if (answering < state->sync.k)
		warn_of_wait(s, wait_ms, answering, others);
	/* Only the primary's own agent sees a wait for its disk. */
	else if (s->parts->outages != NULL &&
	    outage_keeper_ongoing(s->parts->outages, &outage) &&
	    outage.least_ms >= STALLED_MS &&
	    (outage.cause == OUTAGE_DISK || outage.cause == OUTAGE_HANG))
		status_warn(s, FINDING_commits_wait,
		    "commits on %s do not complete: %s", s->reign->name,
		    outage_cause_words(outage.cause));
	/* An idle primary does not notice that a standby's host is lost. */
	if (reporting < state->sync.k &&
	    primary->more.activity.transactions == 0)
		return "needs a standby whose agent is not reporting.";
	if (primary->more.proofs.each[PROOF_LOGIN].state == PROOF_MISSING ||
	    primary->more.proofs.each[PROOF_COMMIT].state == PROOF_MISSING)
		return "has not shown lately that a new client can commit.";
	return NULL;
}

/* A path that works again is still being probed for a moment. */
static bool
has_stuck_path(const struct assessment *s, uint32_t member_id)
{
	const struct report_paths *paths =
	    &view_of(s->view, member_id)->report.more.paths;

	for (uint32_t i = 0; i < paths->count; i++)
		if ((paths->failed[i].stuck_ms > 0 ||
			paths->failed[i].lost_probe) &&
		    liveness_is_reporting(s->state, s->view,
			paths->failed[i].member_id, s->local->now))
			return true;
	return false;
}

static void
warn_of_paths(struct assessment *s)
{
	char names[96];

	for (uint32_t i = 0; i < s->state->member_count; i++) {
		s->subject = &s->state->members[i];
		if (liveness_is_reporting(s->state, s->view, s->subject->id,
			s->local->now) &&
		    has_stuck_path(s, s->subject->id) &&
		    paths_count_failed(s->state, s->view, s->subject->id,
			s->local->now, names, sizeof(names)) > 0)
			status_warn(s, FINDING_path_fails,
			    "packets from %s do not arrive at %s, although the "
			    "agents run. Check the firewalls, the MTU and the "
			    "packet loss on that path",
			    s->subject->name, names);
	}
	s->subject = NULL;
}

static void
conclude(struct assessment *s, enum writes writes, const char *node,
    const char *text)
{
	if (s->writes == WRITES_IMPOSSIBLE)
		return;
	s->writes = writes;
	shorten_format(s->writes_text, sizeof(s->writes_text), "%s %s", node,
	    text);
}

void
status_judge_writes(struct assessment *s)
{
	const struct hearing *primary = view_of(s->view, s->reign->primary_id);
	const char *doubt = "is not reporting that it runs with a lease.";
	const struct forming *forming = s->parts->forming;

	if (forming_obstacle(forming) != NULL)
		status_warn(s, FINDING_forming,
		    "clients are refused until the cluster is formed: %s%s%s",
		    forming_obstacle(forming),
		    forming_hint(forming)[0] != '\0' ? ". " : "",
		    forming_hint(forming));
	if (s->stale) {
		conclude(s, WRITES_UNKNOWN, s->local->conf.node,
		    "has no coordinator. A primary that is cut off from the "
		    "majority of the voters stops.");
		return;
	}
	warn_of_paths(s);
	if (judge_primary(s, primary) && primary != NULL) {
		s->subject = state_member(s->state, s->reign->primary_id);
		judge_access(s, &primary->report);
		doubt = s->state->watch.on ? NULL : judge_commits(s, primary);
		s->subject = NULL;
		warn_of_databases(s, FINDING_read_only);
		warn_of_databases(s, FINDING_connections_full);
	}
	if (doubt != NULL)
		conclude(s, WRITES_UNKNOWN, s->reign->name, doubt);
	else
		conclude(s, WRITES_POSSIBLE, s->reign->name,
		    s->state->watch.on ?
			"is read-write. failoverd only observes the cluster, "
			"and does "
			"not know whether commits wait for a standby." :
			"accepts clients and commits.");
}
