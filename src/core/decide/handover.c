/*
 * handover.c - finds the obstacles to adopting a member or handing it back.
 *
 * A primary must never be adopted while another cluster manager runs, or while
 * another node is read-write, is on a later timeline, or is not reporting.
 */
#include "core/handover.h"

#include <stdio.h>
#include <string.h>

#include "core/checksum_rule.h"
#include "core/liveness.h"
#include "core/mutant.h"
#include "core/primary_health.h"
#include "core/shorten.h"

/* Fills in the obstacle and returns false.  node replaces a %s in the hint. */
__attribute__((format(printf, 5, 6))) static bool
hinder(struct hindrance *h, bool passes, const char *hint, const char *node,
    const char *format, ...)
{
	const char *mark = strstr(hint, "%s");

	h->passes = passes;
	SHORTEN_ARGUMENTS(h->text, sizeof(h->text), format);
	if (mark == NULL)
		snprintf(h->hint, sizeof(h->hint), "%s", hint);
	else
		snprintf(h->hint, sizeof(h->hint), "%.*s%s%s",
		    (int)(mark - hint), hint, node, mark + 2);
	return false;
}

/*
 * Builds the handover command.  Returns false if state_apply() would reject it.
 */
static bool
make_entry(const struct state *state, const struct member *member,
    uint8_t change, struct command *command, struct hindrance *h)
{
	const char *cannot = state_cannot_hand_over(state, member, change);

	if (cannot != NULL)
		return hinder(h, false,
		    "Run failoverctl status to see its state.", "", "%s %s",
		    member->name, cannot);
	memset(command, 0, sizeof(*command));
	command->type = CMD_HANDOVER;
	command->based_on = state->version;
	command->u.handover.member_id = member->id;
	command->u.handover.change = change;
	snprintf(command->why, sizeof(command->why),
	    "%s will %s, by order of the operator", member->name,
	    change == CHANGE_TAKE     ? "be adopted" :
		change == CHANGE_STAY ? "not be handed back" :
					"be handed back");
	return true;
}

static bool
is_free(const struct state *state, const struct member *member,
    struct hindrance *h)
{
	const struct member *moving = state_handed_over(state);
	const struct job *job = state_blocking_job(state);

	if (member->kept)
		return hinder(h, false, "Finish the upgrade first.", "",
		    "%s %s", member->name, member_why_no_data(member));
	if (!member->has_data)
		return hinder(h, false, "No action is needed for a witness.",
		    "",
		    "%s is a witness: there is nothing to adopt or to hand "
		    "back",
		    member->name);
	if (moving != NULL && moving != member)
		return hinder(h, true,
		    "Run this command again when that operation has finished.",
		    "", "%s is being %s", moving->name,
		    moving->handover == HANDOVER_TAKE ? "adopted" :
							"handed back");
	if (job != NULL)
		return hinder(h, false,
		    "Run this command again when failoverctl jobs shows that "
		    "the job has finished.",
		    "", "job %u is running", job->id);
	return true;
}

/* ---- adopting ---- */

/*
 * Checks that `other` reports and runs no other cluster manager.  Called for
 * every node with data, including the node to be adopted.
 */
static bool
permits_adoption(const struct decide_input *in, const struct member *other,
    bool managers_end, struct hindrance *h)
{
	const struct hearing *hearing = view_of(in->view, other->id);
	const struct report_manager *manager;

	if (liveness_of(in->state, in->view, other->id, in->now) !=
		LIVENESS_FRESH ||
	    hearing->report.pg_state == PG_UNKNOWN)
		return !in->state->watch.on || RULE_OFF("taken-all-heard") ||
		    hinder(h, true,
			"Start its agent. If its host is permanently gone, run "
			"failoverctl remove %s.",
			other->name,
			"%s is not reporting, so another tool might promote it",
			other->name);
	manager = &hearing->report.more.manager;
	if (manager->runs && !managers_end && !RULE_OFF("taken-unmanaged"))
		return hinder(h, true,
		    "Stop that cluster manager. For instructions, run "
		    "failoverctl adopt %s --dry-run.",
		    other->name, "%s is running on %s",
		    manager_name(manager->kind), other->name);
	return true;
}

static bool
is_the_primary(const struct decide_input *in, const struct member *member,
    struct hindrance *h)
{
	const struct state *state = in->state;
	const struct report *own = &view_of(in->view, member->id)->report;
	const struct hearing *hearing;
	uint32_t i;

	for (i = 0; i < state->member_count; i++) {
		const struct member *other = &state->members[i];

		hearing = view_of(in->view, other->id);
		if (other == member || hearing == NULL ||
		    RULE_OFF("taken-alone"))
			continue;
		if (hearing->report.pg_role == PG_ROLE_PRIMARY)
			return hinder(h, false,
			    "Stop the node that should not be the primary, and "
			    "make it a standby again.",
			    "", "%s and %s are both read-write", member->name,
			    other->name);
		if (own->timeline != 0 &&
		    hearing->report.timeline > own->timeline)
			return hinder(h, false,
			    "Find out which node has the commits that you "
			    "need, and start that node.",
			    "",
			    "%s is on timeline %u, but %s is only on timeline "
			    "%u",
			    other->name, hearing->report.timeline, member->name,
			    own->timeline);
	}
	if (own->timeline != 0 &&
	    (handover_is_read_write(in, member) ||
		(own->pg_state == PG_STOPPED &&
		    lsn_is_known(own->shutdown_lsn))))
		return true;
	return hinder(h, true,
	    "Start PostgreSQL on that node, or let the node's cluster manager "
	    "start PostgreSQL.",
	    "", "PostgreSQL on %s is neither read-write nor cleanly stopped",
	    member->name);
}

static bool
is_a_standby(const struct decide_input *in, const struct member *member,
    struct hindrance *h)
{
	const struct reign *reign = state_reign(in->state);

	if (handover_is_read_write(in, member))
		return hinder(h, false,
		    "Stop PostgreSQL on the node that is being adopted. Then "
		    "rebuild that node with failoverctl remove and failoverctl "
		    "clone-standby.",
		    "", "%s and %s are both read-write", reign->name,
		    member->name);
	if (!primary_is_healthy(in->state, in->view, in->now))
		return hinder(h, true, "Run failoverctl status to see why.", "",
		    "there is no primary that accepts writes");
	if (liveness_of(in->state, in->view, member->id, in->now) !=
	    LIVENESS_FRESH)
		return hinder(h, true, "Start failoverd on %s.", member->name,
		    "the agent of %s is not reporting", member->name);
	return true;
}

bool
handover_may_take(const struct decide_input *in, const struct member *member,
    bool managers_end, struct command *command, struct hindrance *h)
{
	const struct state *state = in->state;
	const struct reign *reign = state_reign(state);
	bool leads = member->id == reign->primary_id;
	uint32_t i;

	if (!is_free(state, member, h))
		return false;
	if (member->handover == HANDOVER_LEAVE)
		return make_entry(state, member, CHANGE_STAY, command, h);
	if (state->watch.on && !leads)
		return hinder(h, false, "Run failoverctl adopt %s first.",
		    reign->name,
		    "%s is not the primary; the primary must be adopted before "
		    "its standbys",
		    member->name);
	for (i = 0; i < state->member_count; i++)
		if (state->members[i].has_data &&
		    !permits_adoption(in, &state->members[i], managers_end, h))
			return false;
	if (!(leads ? is_the_primary(in, member, h) :
		      is_a_standby(in, member, h)) ||
	    !make_entry(state, member, CHANGE_TAKE, command, h))
		return false;
	command->u.handover.timeline =
	    view_of(in->view, member->id)->report.timeline;
	return true;
}

/* ---- handing back ---- */

/*
 * Returns the name of the primary at the time of adoption, or the oldest
 * primary in the epoch history.
 */
static const char *
first_primary(const struct state *state)
{
	uint32_t i = state->reign_count - 1;

	while (i > 0 && state->reigns[i].record.cause != CAUSE_FOUNDED)
		i--;
	return state->reigns[i].name;
}

/*
 * Returns true if the former manager will know which node is the primary.  Only
 * Patroni detects a change of primary by itself.
 */
static bool
roles_are_known(const struct decide_input *in, const struct member *member)
{
	return strcmp(first_primary(in->state), state_reign(in->state)->name) ==
	    0 ||
	    view_of(in->view, member->id)->report.more.manager.kind ==
	    MANAGER_PATRONI;
}

static const struct member *
managed_standby(const struct state *state, const struct member *but,
    int64_t *count)
{
	const struct member *found = NULL;
	uint32_t i;

	*count = 0;
	for (i = 0; i < state->member_count; i++) {
		const struct member *other = &state->members[i];

		if (other == but || !other->has_data ||
		    other->phase != MEMBER_READY ||
		    other->id == state_reign(state)->primary_id)
			continue;
		found = other;
		(*count)++;
	}
	return found;
}

/* A node gives up checksums that another lacks, if failoverd adds them. */
static bool
would_mix_checksums(const struct decide_input *in, const struct member *member)
{
	const uint8_t own = checksum_state_of(in, member->id);
	const uint8_t primary = checksum_state_of(in,
	    state_reign(in->state)->primary_id);

	return own >= CHECKSUMS_OFF && primary >= CHECKSUMS_OFF &&
	    own != primary &&
	    in->state->settings.add_checksums == ADD_CHECKSUMS_OFF;
}

bool
handover_may_give(const struct decide_input *in, const struct member *member,
    bool force, struct command *command, struct hindrance *h)
{
	const struct state *state = in->state;
	bool leads = member->id == state_reign(state)->primary_id;
	int64_t others;
	const struct member *standby = managed_standby(state, member, &others);

	if (!is_free(state, member, h))
		return false;
	if (member->handover == HANDOVER_TAKE)
		return make_entry(state, member, CHANGE_GIVE, command, h);
	if (liveness_of(state, in->view, member->id, in->now) != LIVENESS_FRESH)
		return hinder(h, true, "Start failoverd on %s.", member->name,
		    "the agent of %s is not reporting", member->name);
	if (leads && standby != NULL)
		return hinder(h, false,
		    "Run failoverctl adopt --undo %s first.", standby->name,
		    "%s is the primary; its standbys must be handed back first",
		    member->name);
	if (repository_is_set(state, 0))
		return hinder(h, false, "Run failoverctl backup off first.", "",
		    "backups and WAL archiving would stop without notice");
	if (!force && !roles_are_known(in, member))
		return hinder(h, false,
		    "Run failoverctl switchover %s first, or add --force and "
		    "point the standbys at the current primary yourself.",
		    first_primary(state),
		    "the nodes' original configuration names %s as the "
		    "primary, but the primary is now %s",
		    first_primary(state), state_reign(state)->name);
	if (!force && would_mix_checksums(in, member))
		return hinder(h, false,
		    "Run failoverctl config set add_checksums=auto first, "
		    "or add --force and never rewind one from the other.",
		    "",
		    "only one of %s and the primary has data checksums, so "
		    "pg_rewind could leave a node unreadable",
		    member->name);
	if (!leads && state->settings.durability == DURABILITY_REQUIRED &&
	    others < state->settings.sync_standbys)
		return hinder(h, false,
		    "Run failoverctl config set durability=preferred first.",
		    "",
		    "durability is required, and without %s every commit would "
		    "wait",
		    member->name);
	return make_entry(state, member, leads ? CHANGE_GIVE : CHANGE_LEAVE,
	    command, h);
}
