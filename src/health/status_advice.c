/*
 * status_advice.c - names the command that leads on when the cluster cannot help
 * itself: no node can be promoted, or too few may acknowledge commits.
 *
 * A command is tried on the real promotion rule before it is named, and one that
 * loses nothing comes first.
 */
#include "health/status_warn.h"

#include <stdio.h>

#include "consensus/coordinator.h"
#include "core/corruption.h"
#include "core/database_commands.h"
#include "core/decide_remedy.h"
#include "core/liveness.h"
#include "core/primary_health.h"
#include "core/sites.h"
#include "core/tags.h"

/* A start is slow after this long without a primary, or beside a healthy one. */
#define START_MS	 60000
#define STANDBY_START_MS 600000

/* ---- no primary ---- */

/* Returns how long the member has been starting, or -1 if it is not. */
static int64_t
starting_ms(const struct assessment *s, const struct member *member)
{
	const struct hearing *hearing = view_of(s->view, member->id);

	if (liveness_of(s->state, s->view, member->id, s->local->now) !=
		LIVENESS_FRESH ||
	    hearing->report.pg_state != PG_STARTING)
		return -1;
	return monotime_diff_ms(s->local->now, hearing->starting_since);
}

/* A node that is starting may yet prove that nothing is lost. */
static bool
awaits_a_start(const struct assessment *s)
{
	for (uint32_t i = 0; i < s->state->member_count; i++) {
		const int64_t ms = starting_ms(s, &s->state->members[i]);

		if (ms >= 0 && ms < START_MS)
			return true;
	}
	return false;
}

static void
advise_slow_starts(struct assessment *s)
{
	const bool has_primary = primary_is_healthy(s->state, s->view,
	    s->local->now);

	for (uint32_t i = 0; i < s->state->member_count; i++) {
		const struct member *member = &s->state->members[i];
		const int64_t ms = starting_ms(s, member);

		if (ms >= (has_primary ? STANDBY_START_MS : START_MS))
			status_add(s,
			    (struct warning){ .id = FINDING_slow_start,
				.topic = member->name,
				.command = has_primary ?
				    FAILOVERCTL("reclone %s", member->name) :
				    "failoverctl failover --dry-run" },
			    "PostgreSQL on %s has been starting for %lld min. "
			    "If its log shows that recovery advances, wait: "
			    "that loses nothing",
			    member->name, (long long)(ms / 60000));
	}
}

static bool
is_stuck(const struct assessment *s, const struct decide_input *input)
{
	struct decision decision;

	if (primary_is_healthy(s->state, s->view, input->now) ||
	    awaits_a_start(s) ||
	    monotime_diff_ms(input->now, input->phase_since) <
		s->state->settings.detect_ms)
		return false;
	trace_reset(&input->scratch->trace);
	decide(input, &decision, &input->scratch->trace);
	return decision.obstacle != OBSTACLE_NONE &&
	    decision.obstacle != OBSTACLE_PAUSED &&
	    decision.obstacle != OBSTACLE_ON_CRASH;
}

/* Returns the node that would be promoted, or 0. */
static uint32_t
try_failover(const struct decide_input *input, uint32_t named_id, bool lossy)
{
	trace_reset(&input->scratch->trace);
	return decide_dry_run(input, named_id, lossy, &input->scratch->trace);
}

/* Returns true if only the operator's word is needed for a node to take over. */
static bool
advise_lifting(struct assessment *s, const struct decide_input *real,
    uint32_t at, bool lossy)
{
	const struct member *member = &s->state->members[at];
	const struct hearing *hearing = view_of(s->view, member->id);
	struct state *lifted = &real->scratch->state;
	struct decide_input input = *real;
	const char *verb = "failover", *option = "--dry-run", *obstacle;

	if (member->maintenance_us != 0) {
		verb = "maintenance";
		option = "off";
		obstacle = "in maintenance";
	} else if (member->no_failover) {
		verb = "set";
		option = "no_failover=off";
		obstacle = "tagged no_failover";
	} else if (member->apply_delay_ms != 0)
		obstacle = "a delayed standby";
	else if (hearing != NULL &&
	    collation_bars_promotion(s->state, member->id, &hearing->report)) {
		option = "--reindex-later --dry-run";
		obstacle = "of another collation version";
	} else
		return false;
	*lifted = *s->state;
	lifted->members[at].maintenance_us = 0;
	lifted->members[at].no_failover = false;
	input.state = lifted;
	if (try_failover(&input, member->id, lossy) != member->id)
		return false;
	status_add(s,
	    (struct warning){ .id = FINDING_takeover_barred,
		.command = FAILOVERCTL("%s %s %s", verb, member->name, option),
		.topic = member->name },
	    "%s could take over%s, but it is %s", member->name,
	    lossy ? " if a loss of data were accepted" : "", obstacle);
	return true;
}

static bool
advise_any_lifting(struct assessment *s, const struct decide_input *input,
    bool lossy)
{
	for (uint32_t i = 0; i < s->state->member_count; i++)
		if (advise_lifting(s, input, i, lossy))
			return true;
	return false;
}

#define MAY_GO_ON                                                              \
	"no node takes over, because none is certain to have every commit. "   \
	"Bring back the missing nodes and disks. If they are lost, %s can "    \
	"go on with what it has"

/* After force-quorum, a node of the other side takes over only if it is named. */
static bool
advise_naming(struct assessment *s, const struct decide_input *input)
{
	const struct report *best = NULL;
	const char *name;

	for (uint32_t i = 0; i < s->state->member_count; i++) {
		const uint32_t id = s->state->members[i].id;
		const struct hearing *hearing = view_of(s->view, id);

		if (hearing != NULL && try_failover(input, id, true) == id &&
		    (best == NULL ||
			hearing->report.position.lsn.value >
			    best->position.lsn.value))
			best = &hearing->report;
	}
	if (best == NULL)
		return false;
	name = state_name(best->member_id, s->state);
	status_warn_run(s, FINDING_takeover_lossy,
	    FAILOVERCTL("failover %s --accept-data-loss --dry-run", name),
	    MAY_GO_ON, name);
	return true;
}

static void
name_data_set_aside(struct assessment *s)
{
	for (uint32_t i = 0; i < s->state->member_count; i++) {
		const struct member *member = &s->state->members[i];
		const struct hearing *hearing = view_of(s->view, member->id);

		if (member->reclone != 0 && hearing != NULL &&
		    hearing->report.more.copy == COPY_BROKEN)
			status_warn_about(s, FINDING_data_set_aside,
			    member->name,
			    "%s was being cloned again, and may still have "
			    "its old data in a directory that ends in "
			    ".before-reclone",
			    member->name);
	}
}

const char *
status_way_to_restore(const struct assessment *s)
{
	struct database_verdict verdict;
	struct decide_input input;

	if (s->stale || !repository_is_set(s->state, 0))
		return NULL;
	if (s->state->restore.step == RESTORE_NONE)
		return "failoverctl restore --to latest";
	coordinator_input(s->parts->coordinator, &input);
	if (restore_judge_accept(&input, false, &verdict))
		return "failoverctl restore --accept";
	return restore_judge_accept(&input, true, &verdict) ?
	    "failoverctl restore --accept --accept-data-loss" :
	    "failoverctl restore";
}

static void
advise_promotion(struct assessment *s)
{
	struct decide_input input;
	struct database_advice advice;
	uint32_t best;

	coordinator_input(s->parts->coordinator, &input);
	/* This advice knows more, so it replaces the general one below. */
	if (database_advise(&input, &advice))
		status_warn_run(s,
		    advice.remedy >= ADVICE_ROLL_BACK ? FINDING_takeover_lossy :
			advice.no_rollback	      ? FINDING_no_rollback :
							FINDING_stayed_behind,
		    advice.command, "%s", advice.text);
	if (!is_stuck(s, &input) || advise_any_lifting(s, &input, false))
		return;
	name_data_set_aside(s);
	best = try_failover(&input, 0, true);
	if (best != 0)
		status_warn(s, FINDING_takeover_lossy, MAY_GO_ON,
		    state_name(best, s->state));
	else if (!advise_any_lifting(s, &input, true) &&
	    !advise_naming(s, &input) && status_way_to_restore(s) != NULL)
		status_warn_run(s, FINDING_takeover_lossy,
		    status_way_to_restore(s),
		    "no node can take over. Bring back the missing nodes and "
		    "disks. If they are lost, a backup can be restored");
}

/* ---- too few synchronous standbys ---- */

#define IS_NEEDED "%s is needed as a synchronous standby, but it is "

/* Returns false if no mark of the operator keeps the standby from the list. */
static bool
advise_listing(struct assessment *s, const struct member *member)
{
	if (member->maintenance_us != 0)
		status_warn_run(s, FINDING_sync_too_few,
		    FAILOVERCTL("maintenance %s off", member->name),
		    IS_NEEDED "in maintenance", member->name);
	else if (member->no_sync && member->apply_delay_ms == 0)
		status_warn_run(s, FINDING_sync_too_few,
		    FAILOVERCTL("set %s no_sync=off", member->name),
		    IS_NEEDED "tagged no_sync", member->name);
	else
		return false;
	return true;
}

void
status_ask_less(uint32_t fit, bool any_site_helps, char command[TEXT_MAX_LEN])
{
	if (fit > 0)
		snprintf(command, TEXT_MAX_LEN,
		    "failoverctl config set sync_standbys=%u", fit);
	else
		snprintf(command, TEXT_MAX_LEN, "failoverctl config set %s",
		    any_site_helps ? "sync_site=any" : "durability=preferred");
}

static void
advise_asking_less(struct assessment *s, uint32_t fit, bool remote)
{
	char command[TEXT_MAX_LEN];

	if (fit == 0 && !remote && s->state->sync.count >= s->state->sync.k)
		return;
	status_ask_less(fit, remote, command);
	status_warn_run(s, FINDING_sync_too_few, command,
	    "sync_standbys is %lld, but %u of the standbys%s can be "
	    "synchronous. Add a standby, or ask for less",
	    (long long)s->state->settings.sync_standbys, fit,
	    remote ? " in other sites" : "");
}

/* A standby that is merely down has its own warning, and counts here. */
static void
advise_standbys(struct assessment *s, bool remote)
{
	const struct member *marked[MEMBERS_MAX];
	uint32_t fit = 0, marks = 0;

	for (uint32_t i = 0; i < s->state->member_count; i++) {
		const struct member *member = &s->state->members[i];

		if (!member->has_data || member->leaving ||
		    member->id == s->reign->primary_id ||
		    (remote && site_has(sites_of_primary(s->state), member)))
			continue;
		if (tag_may_acknowledge(member) && member->maintenance_us == 0)
			fit++;
		else
			marked[marks++] = member;
	}
	if (fit >= s->state->settings.sync_standbys)
		return;
	while (marks > 0)
		if (advise_listing(s, marked[--marks]))
			return;
	advise_asking_less(s, fit, remote);
}

/* ---- a server that does not do its job ---- */

static void
advise_remedy(struct assessment *s, const struct report_remedy *found)
{
	static const char *const holds[] = {
		[HOLD_WRITES] = "commits would wait",
		[HOLD_ASK] = "reclone is \"ask\""
	};
	const char *name = s->subject->name, *verb = NULL;
	char what[TEXT_MAX_LEN + 1] = "";
	struct decide_input input;
	enum remedy_hold hold;
	enum remedy next;

	coordinator_input(s->parts->coordinator, &input);
	hold = remedy_next(&input, s->subject, &next);
	if (hold == HOLD_EARLY && found->taken_us == 0)
		return;
	if (hold == HOLD_TOP)
		snprintf(what, sizeof(what), ", and no remedy is left");
	else if (hold >= HOLD_EXCUSE)
		snprintf(what, sizeof(what), ", but is not %s, because %s",
		    remedy_rows[next].words,
		    hold == HOLD_EXCUSE ? excuse_rows[found->excuse].words :
					  holds[hold]);
	else if (next != REMEDY_NONE)
		snprintf(what, sizeof(what), ", and will be %s",
		    remedy_rows[next].words);
	/* The advice is never the remedy that has just failed. */
	if ((hold == HOLD_EXCUSE && found->trouble != TROUBLE_DOWN) ||
	    (hold == HOLD_TOP &&
		trouble_rows[found->trouble].last >= REMEDY_CLONE))
		verb = "check";
	else if (hold >= HOLD_EXCUSE)
		verb = hold != HOLD_TOP && next <= REMEDY_RESTART ? "restart" :
								    "reclone";
	status_warn_run(s, FINDING_no_progress,
	    verb != NULL && s->subject->id == s->reign->primary_id &&
		    (hold != HOLD_TOP || found->trouble != TROUBLE_NO_COMMIT) ?
		"failoverctl switchover" :
		verb != NULL ? FAILOVERCTL("%s %s", verb, name) :
			       NULL,
	    "%s %s%s%s%s", name, trouble_rows[found->trouble].words, what,
	    found->reason[0] != '\0' ? ": " : "", found->reason);
}

static void
advise_remedies(struct assessment *s)
{
	struct decide_input input;

	coordinator_input(s->parts->coordinator, &input);
	s->subject = state_member(s->state, s->reign->primary_id);
	if (remedy_fault_follows_primary(&input))
		status_warn_run(s, FINDING_no_progress,
		    FAILOVERCTL("check %s", s->reign->name),
		    "%s fails its clients as %s did, so the primary is not "
		    "replaced again. Remove the cause that follows the "
		    "primary, such as the clients' load or a library that "
		    "sessions load",
		    s->reign->name,
		    state_name(s->reign->record.from_id, s->state));
	for (uint32_t i = 0; i < s->state->member_count; i++) {
		const struct node_assessment *node = &s->nodes[i];
		const struct report_remedy *found;

		if (!node->reachable || node->hearing == NULL)
			continue;
		found = &node->hearing->report.more.remedy;
		s->subject = node->member;
		if (found->trouble != TROUBLE_NONE &&
		    excuse_rows[found->excuse].last != REMEDY_NONE)
			advise_remedy(s, found);
	}
	s->subject = NULL;
}

void
status_advise_way_on(struct assessment *s)
{
	const struct state *state = s->state;
	const bool remote = state->sync.k > 0 && sites_in_effect(state) &&
	    state->settings.sync_site == SYNC_SITE_REMOTE;
	const struct member *kept = state_kept_member(state);

	if (s->stale && kept != NULL)
		status_warn(s, FINDING_stayed_behind,
		    "%s has stayed behind on PostgreSQL %u", kept->name,
		    state->upgrade.previous.major);
	if (s->stale || state->watch.on || local_is_shut_out(s->local))
		return;
	advise_slow_starts(s);
	advise_remedies(s);
	advise_promotion(s);
	if (state_phase(state) == REIGN_OPEN &&
	    state->settings.durability != DURABILITY_ASYNC &&
	    (state->sync.k < state->settings.sync_standbys ||
		state->sync.count < state->sync.k ||
		(remote && !sites_list_is_remote(state))))
		advise_standbys(s, remote);
}
