/*
 * node_commands.c - decides whether reclone, restart, switchover and failover are
 * accepted, for the commands themselves and for the hints that name them.
 */
#include "core/node_commands.h"

#include <stdio.h>
#include <string.h>

#include "core/copies.h"
#include "core/corruption.h"
#include "core/damage.h"
#include "core/doubt.h"
#include "core/forecast_change.h"
#include "core/late_commits.h"
#include "core/primary_health.h"
#include "core/reach.h"
#include "core/rejoin.h"
#include "core/remedy.h"
#include "database_internal.h"
#include "decide_maintenance.h"

#define WHY "Run failoverctl status to see why."

static const struct report *
report_of(const struct decide_input *in, uint32_t id)
{
	return liveness_is_reporting(in->state, in->view, id, in->now) ?
	    &view_of(in->view, id)->report :
	    NULL;
}

/* ---- reclone and restart ---- */

bool
node_judge_source(const struct decide_input *in, uint32_t source_id,
    struct database_verdict *verdict)
{
	const struct member *sound;

	return !corruption_refuses_copy(in->state, in->view, in->now, source_id,
		   &sound) ||
	    verdict_refuse(verdict,
		"Run failoverctl status for the repair. To copy the damage "
		"too, run failoverctl config set copy_corrupt_pages=on.",
		"%s has corrupt pages and is not copied, because %s may have "
		"them intact",
		state_name(source_id, in->state), sound->name);
}

static bool
judge_own_data(const struct member *member, const struct report *report,
    bool may_discard, struct database_verdict *verdict)
{
	const bool conflicts = report->more.wal_state.fault ==
	    WAL_FAULT_CONFLICT;
	char hint[sizeof(verdict->hint)];

	if (report->plan != REJOIN_REFUSE ||
	    (may_discard &&
		(conflicts || late_commits_are_held(member, report))))
		return true;
	snprintf(hint, sizeof(hint),
	    conflicts ? "Copy any rows that you need from that node, then run "
			"failoverctl reclone %s." :
			"On that node, move the data directory aside, then run "
			"this command again. If the node is set up for another "
			"major version, run failoverctl remove %s, and add it "
			"again.",
	    member->name);
	return verdict_refuse(verdict, hint,
	    conflicts ? "%s has WAL that the primary does not have, which may "
			"contain acknowledged commits" :
			"the data directory of %s belongs to another database "
			"system",
	    member->name);
}

bool
node_judge_clone(const struct decide_input *in, const struct member *member,
    bool may_discard, struct database_verdict *verdict)
{
	const uint32_t primary_id = state_reign(in->state)->primary_id;
	const struct hearing *primary = view_of(in->view, primary_id);
	const struct report *report = report_of(in, member->id);
	char hold[COPIES_TEXT_MAX];

	if (member->id == primary_id)
		return verdict_refuse(verdict,
		    "Run failoverctl switchover first.", "%s is the primary",
		    member->name);
	if (!verdict_needs_agent(in, member, verdict))
		return false;
	if (primary != NULL && damage_is_reported(&primary->report))
		return verdict_refuse(verdict,
		    "Run failoverctl status to see what can be done.",
		    "cannot clone from the primary: %s",
		    primary->report.more.health.damage_text);
	/* A clone counts as done only when it streams, which it may never do. */
	if (member->reclone != 0 &&
	    (report->cloned != member->reclone ||
		report->more.remedy.taken_us == 0 ||
		report->more.remedy.trouble == TROUBLE_NONE))
		return verdict_refuse(verdict,
		    "Run failoverctl status to see the progress.",
		    "%s is already being cloned again", member->name);
	if (!node_judge_source(in, primary_id, verdict))
		return false;
	if (copies_hold_copy(in->state, in->view, member, in->now, hold)[0] !=
	    '\0')
		return verdict_refuse(verdict,
		    "Check failoverctl status, and run this command again once "
		    "the node's data is no longer needed.",
		    "the data of %s may be needed: %s", member->name, hold);
	return judge_own_data(member, report, may_discard, verdict);
}

bool
node_judge_restart(const struct decide_input *in, const struct member *member,
    struct database_verdict *verdict)
{
	if (member != NULL && !member->has_data)
		return verdict_refuse(verdict,
		    "Run failoverctl status to list the nodes.", "%s %s",
		    member->name,
		    member->kept ? member_why_no_data(member) :
				   "is a witness and runs no PostgreSQL");
	return state_phase(in->state) == REIGN_OPEN ||
	    verdict_refuse(verdict, WHY, "there is no primary at the moment");
}

/* ---- switchover and failover ---- */

bool
node_judge_named(const struct decide_input *in, const struct member *member,
    struct database_verdict *verdict)
{
	const char *hint = "Run failoverctl status to list the nodes.";
	const char *node = member->name;
	const struct report *report = report_of(in, member->id);

	if (!member->has_data)
		return verdict_refuse(verdict, hint, "%s %s", node,
		    member_why_no_data(member));
	if (state_reign(in->state)->primary_id == member->id &&
	    state_phase(in->state) == REIGN_OPEN &&
	    (report == NULL || doubt_of(in->state, report) == DOUBT_NONE))
		return verdict_refuse(verdict, hint,
		    "%s is already the primary", node);
	if (member->phase != MEMBER_READY)
		return verdict_refuse(verdict, hint, "%s is still being cloned",
		    node);
	if (member->maintenance_us != 0)
		return verdict_refuse(verdict, "",
		    "%s is in maintenance; run \"failoverctl maintenance %s "
		    "off\" first",
		    node, node);
	if (member->no_failover)
		return verdict_refuse(verdict, "",
		    "%s is tagged no_failover; run \"failoverctl set %s "
		    "no_failover=off\" first",
		    node, node);
	return true;
}

bool
node_judge_collation(const struct decide_input *in, const struct member *member,
    struct database_verdict *verdict)
{
	const struct report *report = report_of(in, member->id);

	return report == NULL ||
	    !collation_bars_promotion(in->state, member->id, report) ||
	    verdict_refuse(verdict,
		"Name the node and add --reindex-later, then rebuild the "
		"indexes at once; see \"Collations\" in "
		"failover-configuration(7).",
		"%s sorts text by another collation version, so its writes "
		"would damage indexes on all nodes",
		member->name);
}

/* Returns false after refusing a target that cannot take over. */
static bool
check_target(const struct decide_input *in, uint32_t target, bool at_once,
    struct database_verdict *verdict)
{
	const struct report *there = report_of(in, target);
	const char *name = state_name(target, in->state);
	const struct job *restart = state_running_job(in->state, JOB_RESTART);
	char hint[TEXT_MAX_LEN + 1] = WHY;

	if (decide_majority_is_leaving(in))
		return verdict_refuse(verdict, hint, MAJORITY_IS_LEAVING);
	for (uint32_t i = 0; target == 0 && i < in->state->member_count; i++)
		if (!in->state->members[i].no_failover &&
		    liveness_is_reporting(in->state, in->view,
			in->state->members[i].id, in->now) &&
		    !node_judge_collation(in, &in->state->members[i], verdict))
			return false;
	if (target == 0)
		return verdict_refuse(verdict, hint,
		    "cannot switch over because no standby is streaming");
	if (there == NULL)
		return verdict_refuse(verdict, hint,
		    "the agent of %s is not reporting", name);
	if (there->leaving && at_once)
		return verdict_refuse(verdict, hint,
		    "the agent of %s is shutting down", name);
	if (damage_is_reported(there))
		return verdict_refuse(verdict, hint, "%s cannot take over: %s",
		    name, there->more.health.damage_text);
	if (!there->receiver_streaming && restart != NULL &&
	    restart->primary == RESTART_CHECKSUMS &&
	    restart->member_id == target)
		return verdict_refuse(verdict,
		    "Wait for that job, or end it with failoverctl jobs "
		    "--cancel.",
		    "%s is stopped while it gets data checksums (job %u)", name,
		    restart->id);
	if (!there->receiver_streaming)
		return verdict_refuse(verdict, hint,
		    "%s is not streaming from the primary", name);
	if (!space_takes_wal(&there->space[SPACE_WAL], there->wal_needed))
		return verdict_refuse(verdict, hint,
		    "the disk of %s has no free space for WAL", name);
	if (there->replay_paused != REPLAY_NEEDS_RESTART || !at_once)
		return true;
	snprintf(hint, sizeof(hint),
	    "Wait for the automatic restart, or run failoverctl restart %s "
	    "now.",
	    name);
	return verdict_refuse(verdict, hint, "%s cannot take over yet: %s",
	    name, there->message);
}

/*
 * Refuses if clients cannot reach the target but can reach another standby, or
 * if only the target refuses them.  Such a switchover would needlessly leave
 * them without a primary.
 */
static bool
check_reachable(const struct decide_input *in, uint32_t target,
    struct database_verdict *verdict)
{
	const char *name = state_name(target, in->state);
	char problem[TEXT_MAX_LEN + 1], hint[TEXT_MAX_LEN + 1];
	const uint32_t other = decide_successor(in);

	if (reach_is_settled(in->state, in->view, target, in->now))
		return true;
	if (other != 0 && reach_is_settled(in->state, in->view, other, in->now))
		snprintf(hint, sizeof(hint),
		    "Run failoverctl switchover %s, or add --force.",
		    state_name(other, in->state));
	else if (reach_refuses_unlike_primary(in->state, in->view, target))
		snprintf(hint, sizeof(hint),
		    "Correct that, run failoverctl reclone %s if files are "
		    "damaged, or add --force.",
		    name);
	else
		return true;
	return verdict_refuse(verdict, hint, "clients cannot %s %s: %s",
	    reach_full_disk(in->state, in->view, target) >= 0 ? "write to" :
								"reach",
	    name, reach_problem(in->state, in->view, target, in->now, problem));
}

/* A node with corrupt pages may take over only if no better one could serve. */
static bool
check_target_pages(const struct decide_input *in, uint32_t target,
    struct database_verdict *verdict)
{
	const struct report *primary = report_of(in,
	    state_reign(in->state)->primary_id);
	const struct report *other = report_of(in, decide_successor(in));

	return !corruption_is_reported(report_of(in, target)) ||
	    ((primary == NULL || corruption_is_reported(primary)) &&
		(other == NULL || corruption_is_reported(other))) ||
	    verdict_refuse(verdict,
		"Run failoverctl status for the repair, or add --force.",
		"%s has corrupt pages, on which queries would fail",
		state_name(target, in->state));
}

bool
node_judge_target(const struct decide_input *in, uint32_t target_id,
    bool at_once, bool is_forced, struct database_verdict *verdict)
{
	return check_target(in, target_id, at_once, verdict) &&
	    (is_forced ||
		(check_target_pages(in, target_id, verdict) &&
		    (!at_once || check_reachable(in, target_id, verdict))));
}

bool
node_primary_has_failed(const struct decide_input *in)
{
	const uint32_t id = state_reign(in->state)->primary_id;
	const struct report *primary = report_of(in, id);

	return !primary_is_healthy(in->state, in->view, in->now) ||
	    damage_is_reported(primary) ||
	    primary->more.clients == CLIENTS_REFUSED ||
	    primary->more.remedy.trouble != TROUBLE_NONE ||
	    reach_full_disk(in->state, in->view, id) >= 0 ||
	    reach_is_shut(in->state, in->view, id, in->now);
}

/* ---- hints ---- */

static bool
passes_forecast(const struct decide_input *in, struct database_verdict *verdict)
{
	const struct change change = { .command = &verdict->command };
	struct consequence consequence;

	forecast_change(in, &change, &consequence);
	if (consequence.harm != HARM_NONE)
		return verdict_refuse(verdict, "", "%s", consequence.text);
	return forecast_has_effect(in, &verdict->command, verdict->text);
}

static bool
may_start(const struct decide_input *in, enum job_kind kind,
    struct database_verdict *verdict)
{
	verdict_command(in, verdict, CMD_JOB_START, "%s", "")
	    ->u.job.left_count = kind == JOB_RESTART;
	verdict_job(verdict, kind, 0);
	return forecast_has_effect(in, &verdict->command, verdict->text);
}

bool
node_judge_hint(const struct decide_input *in, const char *verb,
    const struct member *member, struct database_verdict *verdict)
{
	const uint32_t id = member != NULL ? member->id : 0;

	if (strcmp(verb, "reclone") == 0 && member != NULL) {
		verdict_command(in, verdict, CMD_MEMBER_RECLONE, "%s", "")
		    ->u.reclone.id = id;
		return node_judge_clone(in, member, true, verdict) &&
		    passes_forecast(in, verdict);
	}
	if (strcmp(verb, "remove") == 0 && member != NULL) {
		verdict_command(in, verdict, CMD_MEMBER_REMOVE, "%s", "")
		    ->u.member_id = id;
		return passes_forecast(in, verdict);
	}
	if (strcmp(verb, "restart") == 0)
		return node_judge_restart(in, member, verdict) &&
		    (member == NULL ||
			verdict_needs_agent(in, member, verdict)) &&
		    may_start(in, JOB_RESTART, verdict);
	if (strcmp(verb, "switchover") != 0 && strcmp(verb, "failover") != 0)
		return true;
	if (member != NULL && !node_judge_named(in, member, verdict))
		return false;
	if (strcmp(verb, "switchover") == 0)
		return (primary_is_healthy(in->state, in->view, in->now) ||
			   verdict_refuse(verdict, "",
			       "the primary is not healthy")) &&
		    node_judge_target(in, id != 0 ? id : decide_successor(in),
			true, false, verdict) &&
		    may_start(in, JOB_SWITCHOVER, verdict);
	trace_reset(&in->scratch->trace);
	return (node_primary_has_failed(in) &&
		   decide_dry_run(in, id, false, &in->scratch->trace) != 0) ||
	    verdict_refuse(verdict, "", "no failover is possible without loss");
}
