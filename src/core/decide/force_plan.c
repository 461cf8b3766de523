/*
 * force_plan.c - judges the answers of the surviving members to force-quorum.
 *
 * The command must be refused while there is any sign that the cluster lives on.
 */
#include "core/force_plan.h"

#include "core/mutant.h"
#include "core/site_wait.h"
#include "core/sites.h"

struct survivors {
	const struct state *state;
	const struct force_answer *answers;
	uint32_t count;
};

/*
 * A cascading standby follows a new timeline even if its agent has missed the
 * failover.  Its WAL cannot be compared, so such a node is the last choice.
 */
bool
force_timeline_is_unknown(const struct state *state,
    const struct report *report)
{
	const uint32_t timeline = report->end_timeline > report->timeline ?
	    report->end_timeline :
	    report->timeline;

	return timeline != 0 && state_epoch_of_timeline(state, timeline) == 0 &&
	    !RULE_OFF("force-knows-timeline");
}

bool
force_could_promote(const struct state *state, const struct report *report)
{
	return report->more.copy != COPY_BROKEN &&
	    !force_timeline_is_unknown(state, report);
}

static bool
has_answered(const struct survivors *s, uint32_t member_id)
{
	for (uint32_t i = 0; i < s->count; i++)
		if (s->answers[i].member_id == member_id)
			return true;
	return false;
}

static void
sum_up(const struct survivors *s, struct force_plan *plan)
{
	const struct state *state = s->state;
	const struct member *primary = state_member_named(state,
	    state_reign(state)->name);

	for (uint32_t i = 0; i < state->member_count; i++)
		plan->is_lost[i] = !has_answered(s, state->members[i].id);
	plan->primary_is_lost = primary == NULL ||
	    !has_answered(s, primary->id);
	for (uint32_t i = 0; i < s->count; i++) {
		const struct force_answer *answer = &s->answers[i];
		const struct member *member = state_member(state,
		    answer->member_id);

		if (member != NULL)
			plan->has_unknown_timeline[member - state->members] =
			    answer->has_unknown_timeline;
		if (answer->superseded_by > plan->superseded_by)
			plan->superseded_by = answer->superseded_by;
		if (answer->unsure_ms > plan->wait_ms)
			plan->wait_ms = answer->unsure_ms;
		plan->waits = plan->waits || answer->waits;
		plan->has_rival = plan->has_rival || answer->has_rival;
		if (answer->has_copy &&
		    position_compare(answer->position, plan->greatest) > 0)
			plan->greatest = answer->position;
		if (position_compare(answer->primary_heard,
			plan->primary_heard) > 0) {
			plan->primary_heard = answer->primary_heard;
			plan->writing = answer->writing;
		}
	}
}

/* ---- signs of life ---- */

static bool
has_majority(const struct survivors *s)
{
	uint32_t voters = 0, answering = 0, lacking = 0;

	for (uint32_t i = 0; i < s->count; i++)
		lacking += s->answers[i].lacks_majority;
	for (uint32_t i = 0; i < s->state->member_count; i++) {
		const struct member *member = &s->state->members[i];

		voters += member->voter;
		answering += member->voter && has_answered(s, member->id);
	}
	return answering >= quorum_majority(voters) && lacking < s->count;
}

static enum force_verdict
find_sign_of_life(const struct survivors *s, struct force_plan *plan)
{
	const bool may_have_majority = plan->waits || plan->has_rival ||
	    plan->superseded_by != 0;

	for (uint32_t i = 0; i < s->count; i++) {
		plan->chosen = &s->answers[i];
		if (plan->chosen->hears_successor)
			return FORCE_HAS_SUCCESSOR;
		if (plan->chosen->hears_coordinator && !may_have_majority &&
		    !RULE_OFF("force-beside-coordinator"))
			return FORCE_HAS_COORDINATOR;
		if (plan->chosen->primary_answers && plan->primary_is_lost &&
		    !RULE_OFF("force-beside-primary"))
			return FORCE_PRIMARY_ANSWERS;
	}
	return has_majority(s) && !may_have_majority ? FORCE_HAS_MAJORITY :
						       FORCE_ALLOWED;
}

/* ---- the next primary ---- */

static bool
is_eligible(const struct member *member)
{
	return !member->no_failover && member->apply_delay_ms == 0 &&
	    member->maintenance_us == 0 && !member->leaving;
}

/* A node that ranks higher with less WAL fetches the rest under the seal. */
static bool
ranks_higher(const struct state *state, const struct force_answer *a,
    const struct force_answer *b)
{
	const struct member *one = state_member(state, a->member_id);
	const struct member *other = state_member(state, b->member_id);
	const uint32_t primary_id = state_reign(state)->primary_id;
	const int order = position_compare(a->position, b->position);

	if (a->has_copy != b->has_copy)
		return a->has_copy;
	/* A primary reports less WAL after a crash than it really has. */
	if (a->position.epoch == b->position.epoch &&
	    (one->id == primary_id || other->id == primary_id))
		return one->id == primary_id;
	if (a->position.epoch == b->position.epoch &&
	    is_eligible(one) != is_eligible(other))
		return is_eligible(one);
	if (order != 0 && !RULE_OFF("force-on-greatest"))
		return order > 0;
	if (one->priority != other->priority)
		return one->priority > other->priority;
	return one->id < other->id;
}

static const struct force_answer *
choose(const struct survivors *s)
{
	const struct force_answer *best = NULL;

	for (uint32_t i = 0; i < s->count; i++) {
		const struct force_answer *answer = &s->answers[i];
		const struct member *member = state_member(s->state,
		    answer->member_id);

		if (member != NULL && member->has_data &&
		    member->phase == MEMBER_READY &&
		    (answer->has_copy || answer->has_unknown_timeline) &&
		    (best == NULL || ranks_higher(s->state, answer, best)))
			best = answer;
	}
	return best;
}

/* ---- the last contact ---- */

/* Returns the time since any survivor heard that member; -1 = none has. */
static int64_t
silence_ms(const struct survivors *s, uint32_t index)
{
	int64_t least = -1;

	for (uint32_t i = 0; i < s->count; i++) {
		const int64_t ms = s->answers[i].silence_ms[index];

		if (ms >= 0 && (least < 0 || ms < least))
			least = ms;
	}
	return least;
}

/* Returns for how long every lost member is known to have been silent. */
static int64_t
shortest_silence_ms(const struct survivors *s, const struct force_plan *plan)
{
	int64_t watched_ms = 0, least = INT64_MAX;

	for (uint32_t i = 0; i < s->count; i++)
		if (s->answers[i].running_ms > watched_ms)
			watched_ms = s->answers[i].running_ms;
	for (uint32_t i = 0; i < s->state->member_count; i++) {
		const int64_t ms = silence_ms(s, i) >= 0 ? silence_ms(s, i) :
							   watched_ms;

		if (plan->is_lost[i] && ms < least)
			least = ms;
	}
	return least;
}

/*
 * A witness or another site may have been heard for hours after the primary's
 * site, which ran on meanwhile.  Agents that have started since the loss know
 * only the time of the last commit that they replayed.
 */
static int64_t
last_heard_us(const struct survivors *s, const struct force_plan *plan,
    int64_t now_us)
{
	const char *site = sites_of_primary(s->state);
	int64_t latest = 0;

	for (uint32_t i = 0; i < s->state->member_count; i++) {
		const struct member *member = &s->state->members[i];
		const int64_t heard_us = now_us - silence_ms(s, i) * 1000;

		if (plan->is_lost[i] && member->has_data &&
		    silence_ms(s, i) >= 0 && heard_us > latest &&
		    (!plan->primary_is_lost || site_has(site, member)))
			latest = heard_us;
	}
	if (latest != 0 || !plan->primary_is_lost)
		return latest;
	for (uint32_t i = 0; i < s->count; i++)
		if (s->answers[i].replay_time_us > latest)
			latest = s->answers[i].replay_time_us;
	return latest;
}

/* ---- what is given up ---- */

const struct reign *
force_plan_missing_epoch(const struct state *state,
    const struct force_plan *plan)
{
	for (uint32_t i = 0; i < state->reign_count; i++) {
		const struct reign *reign = &state->reigns[i];

		if (plan->greatest.epoch != 0 &&
		    reign->epoch > plan->greatest.epoch &&
		    (reign->opened ||
			reign->epoch <= plan->primary_heard.epoch))
			return reign;
	}
	return NULL;
}

/*
 * Two sites that start while a third is silent cannot tell that it was forced.  To
 * wait for it would give up the very recovery that a third site is for.
 */
bool
force_plan_lost_could_resume(const struct state *state,
    const struct force_plan *plan)
{
	const char *site = NULL;

	for (uint32_t i = 0; i < state->member_count; i++) {
		const struct member *member = &state->members[i];

		if (!plan->is_lost[i])
			continue;
		if (plan->superseded_by != 0 ||
		    !site_wait_applies(state, member->id) ||
		    (site != NULL && !site_has(site, member)))
			return true;
		site = member->site;
	}
	return false;
}

/* ---- the plan ---- */

void
force_plan_make(const struct state *state, const struct force_answer *answers,
    uint32_t count, int64_t now_us, struct force_plan *plan)
{
	const struct survivors survivors = { state, answers, count };
	int64_t silent_ms;

	*plan = (struct force_plan){ 0 };
	sum_up(&survivors, plan);
	plan->verdict = find_sign_of_life(&survivors, plan);
	if (plan->verdict != FORCE_ALLOWED)
		return;
	plan->chosen = choose(&survivors);
	plan->last_heard_us = last_heard_us(&survivors, plan, now_us);
	silent_ms = shortest_silence_ms(&survivors, plan);
	if (site_wait_silence_ms(state) - silent_ms > plan->wait_ms &&
	    !RULE_OFF("force-after-silence"))
		plan->wait_ms = site_wait_silence_ms(state) - silent_ms;
	if (plan->chosen == NULL)
		plan->verdict = FORCE_NO_DATA;
	else if (plan->wait_ms > 0)
		plan->verdict = FORCE_TOO_EARLY;
}

void
force_plan_alone(const struct state *state, const struct force_answer *own,
    bool has_majority, struct force_plan *plan)
{
	*plan = (struct force_plan){ .chosen = own, .drops_others = true };
	sum_up(&(struct survivors){ state, own, 1 }, plan);
	if (own->hears_successor)
		plan->verdict = FORCE_HAS_SUCCESSOR;
	else if (!own->has_copy)
		plan->verdict = FORCE_NO_DATA;
	else if (has_majority && !own->has_rival && own->superseded_by == 0)
		plan->verdict = FORCE_HAS_MAJORITY;
	else if (plan->wait_ms > 0)
		plan->verdict = FORCE_TOO_EARLY;
}

void
force_plan_command(const struct state *state, const struct force_plan *plan,
    struct command *command)
{
	*command = (struct command){ .type = CMD_GENERATION };
	command->u.generation.generation = 1 +
	    (plan->superseded_by != 0 ? plan->superseded_by :
					state->generation);
	command->u.generation.survivor_id = plan->chosen->member_id;
	if (plan->drops_others)
		return;
	command->type = CMD_SITE_GENERATION;
	/* If more than the last moments is missing, every such commit is late. */
	if (force_plan_missing_epoch(state, plan) == NULL &&
	    plan->superseded_by == 0 && !plan->has_rival)
		command->u.generation.last_heard_us = plan->last_heard_us;
	for (uint32_t i = 0; i < state->member_count; i++)
		if (plan->is_lost[i] ||
		    (plan->has_unknown_timeline[i] &&
			state->members[i].id != plan->chosen->member_id &&
			!RULE_OFF("unknown-timeline-kept")))
			command->u.generation
			    .lost[command->u.generation.lost_count++] =
			    state->members[i].id;
}
