/*
 * site_force.c - gathers the facts for force_plan.c, and begins the generation.
 */
#include "membership/site_force.h"

#include "core/mutant.h"
#include "core/sites.h"
#include "lib/log.h"
#include "membership/generations.h"
#include "membership/link_ping.h"
#include "membership/site_contact.h"

/* Within this time an agent has called each of its peers twice. */
#define CALLS_MS 5000

struct position
site_force_position(const struct state *state, const struct report *report)
{
	struct position position = { state_epoch_of_timeline(state,
					 report->timeline),
		lsn_max(lsn_max(report->receive_lsn, report->replay_lsn),
		    lsn_max(report->flush_lsn, report->shutdown_lsn)) };

	if (report->has_position)
		return report->position;
	return position_compare(report->more.copy_end, position) > 0 ?
	    report->more.copy_end :
	    position;
}

/* The cluster that has removed a node would not stop for its force-quorum. */
bool
site_force_has_state(const struct local *local)
{
	return (raftio_halted(local->raftio) == NULL ||
		   raftio_superseded_by(local->raftio) != 0) &&
	    (!local->removed || RULE_OFF("removed-not-forced")) &&
	    state_reign(&local->state) != NULL &&
	    state_member(&local->state, local_self(local)) != NULL;
}

/* Returns true if this kept node is the only reachable node with a database. */
static bool
is_last_way_back(const struct local *local)
{
	const struct state *state = &local->state;

	for (unsigned i = 0; i < local->link_count; i++) {
		const struct member *member = state_member(state,
		    local->links[i].member_id);

		if (member != NULL && member->has_data &&
		    link_ping_reaches(local, member->name))
			return false;
	}
	return state_can_roll_back_to(state,
	    state_member(state, local_self(local)));
}

bool
site_force_keeps_members(const struct local *local)
{
	return site_force_has_state(local) && sites_in_effect(&local->state) &&
	    !is_last_way_back(local);
}

/* An agent that has lost its state answers, but has no vote. */
static bool
reaches_majority(const struct local *local)
{
	const struct raft_config *config = &raftio_raft(local->raftio)->config;
	uint32_t count = raft_is_voter(config, local_self(local));

	for (unsigned i = 0; i < local->link_count; i++)
		count += raft_is_voter(config, local->links[i].member_id) &&
		    link_ping_reaches(local, local->links[i].node);
	return count >= quorum_majority(raft_voters(config));
}

static void
answer_of_generations(const struct local *local, struct force_answer *answer)
{
	const struct generations *known = &local->generations;
	const struct store_identity *own = raftio_identity(local->raftio);

	answer->generation = own->generation;
	answer->forced_by = own->forced_by;
	answer->superseded_by = raftio_superseded_by(local->raftio);
	if (answer->superseded_by == 0 || RULE_OFF("force-beside-successor"))
		return;
	answer->hears_successor = local_other_side(local, &known->successor) !=
	    NULL;
	answer->unsure_ms = CALLS_MS;
	if (known->awaited == answer->superseded_by)
		answer->unsure_ms -= monotime_diff_ms(local->now, known->since);
	else if (!sites_in_effect(&local->state))
		answer->unsure_ms -= answer->running_ms;
}

void
site_force_answer(const struct local *local, const struct report *report,
    struct force_answer *answer)
{
	const struct state *state = &local->state;
	const monotime_t now = local_clock(local);
	const struct member *self = state_member(state, local_self(local));

	*answer = (struct force_answer){ .member_id = local_self(local),
		.has_unknown_timeline = self->has_data &&
		    report->more.copy != COPY_BROKEN &&
		    force_timeline_is_unknown(state, report),
		.has_copy = self->has_data && self->phase == MEMBER_READY &&
		    force_could_promote(state, report),
		.position = site_force_position(state, report),
		.hears_coordinator = site_contact_hears_coordinator(local),
		.primary_answers = report->primary_port == PORT_ANSWERS,
		.lacks_majority = !reaches_majority(local),
		.waits = local_waits_for_site(local),
		.has_rival = local_rival(local) != NULL &&
		    !local->generations.is_removed,
		.primary_heard = report->primary_heard,
		.writing = report->more.writing,
		.replay_time_us = report->replay_time_us,
		.running_ms = monotime_diff_ms(now,
		    (monotime_t){ (int64_t)local->start_ns }) };
	answer_of_generations(local, answer);
	/* A primary that has crashed does not know the end of its WAL. */
	if (answer->position.epoch == 0 && state_reign(state)->opened &&
	    state_reign(state)->primary_id == self->id)
		answer->position.epoch = state_reign(state)->epoch;
	for (uint32_t i = 0; i < state->member_count; i++) {
		const monotime_t last = standing_last_frame(local,
		    state->members[i].id);

		answer->silence_ms[i] = monotime_is_never(last) ?
		    -1 :
		    monotime_diff_ms(now, last);
	}
}

bool
site_force_takes_answer(struct local *local, const char *node,
    const struct force_answer *answer)
{
	const struct store_identity *own = raftio_identity(local->raftio);

	if (answer->generation > own->generation &&
	    (answer->has_copy || answer->hears_coordinator))
		generations_note(local, &local->generations.successor, node);
	/* An older agent does not say who began its generation. */
	return answer->generation == own->generation &&
	    (answer->forced_by == 0 || answer->forced_by == own->forced_by) &&
	    state_member(&local->state, answer->member_id) != NULL;
}

void
site_force_plan_alone(const struct local *local, const struct report *report,
    struct force_answer *own, struct force_plan *plan)
{
	const struct member *self = state_member(&local->state,
	    local_self(local));

	*plan = (struct force_plan){ .verdict = FORCE_NO_STATE };
	if (!site_force_has_state(local))
		return;
	site_force_answer(local, report, own);
	own->has_copy = (self->has_data ||
			    (is_last_way_back(local) &&
				report->more.way_back.applied_index != 0 &&
				report->more.way_back.error[0] == '\0')) &&
	    self->phase == MEMBER_READY && report->more.copy != COPY_BROKEN;
	force_plan_alone(&local->state, own, reaches_majority(local), plan);
}

int
site_force_run(struct local *local, const struct command *command, char *errmsg)
{
	const int result = raftio_force(local->raftio, command, errmsg);

	if (result != 0)
		return result;
	log_warning("agree", "%s", command->why);
	if (raftio_superseded_by(local->raftio) != 0)
		generations_reopen(local);
	site_wait_confirm(&local->site_wait, local_clock(local));
	local->generations.rival.heard = monotime_never();
	local_ask_turn(local, TURN_CHANGE);
	return 0;
}
