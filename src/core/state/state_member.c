/*
 * state_member.c - members as agreed: they come, go, and become somebody else.
 *
 * No number and no incarnation is ever given twice, and nobody goes whom a
 * held cover, a majority or the data still needs.
 */
#include "state_internal.h"

#include <string.h>

#include "core/mutant.h"
#include "core/sites.h"

/*
 * In the same entry: no coordinator ever finds the job without its member, or
 * takes the job back and leaves the member.
 */
static void
name_in_job(struct state *state, const struct member *member)
{
	uint32_t i;

	for (i = 0; i < state->job_count; i++)
		if (state->jobs[i].kind == JOB_CLONE &&
		    state->jobs[i].status == JOB_RUNNING &&
		    state->jobs[i].member_id == 0 &&
		    strcmp(state->jobs[i].name, member->name) == 0)
			state->jobs[i].member_id = member->id;
}

bool
state_apply_member_add(struct state *state, const struct command *command,
    uint64_t index, char *why)
{
	struct member *member;

	(void)index;
	if (state_member_named(state, command->u.member.name) != NULL)
		return state_ignored(why, "\"%s\" is already a member",
		    command->u.member.name);
	if (state->member_count == MEMBERS_MAX)
		return state_ignored(why, "a cluster can have at most %d "
		    "members",
		    MEMBERS_MAX);
	if (sites_in_effect(state) && command->u.member.site[0] == '\0')
		return state_ignored(why, "every member of this cluster has a "
		    "site, but \"%s\" has none", command->u.member.name);
	member = &state->members[state->member_count++];
	*member = command->u.member;
	member->id = state->next_member_id++;
	member->incarnation = state->next_incarnation++;
	member->voter = false;
	member->phase = MEMBER_JOINING;
	member->ready_index = 0;
	state_end_invitation(state, member->name);
	state_pardon_name(state, member->name);
	state_pardon_key(state, member->key_hash);
	state_replace_dropped(state, member);
	name_in_job(state, member);
	return true;
}

/* Its copy is removed: what would make it a full member comes too late. */
static bool
is_taken_back(const struct state *state, uint32_t member_id)
{
	uint32_t i;

	if (RULE_OFF("taken-back"))
		return false;
	for (i = 0; i < state->job_count; i++)
		if (state->jobs[i].kind == JOB_CLONE &&
		    state->jobs[i].status == JOB_RUNNING &&
		    state->jobs[i].step == JOB_STEP_UNDO &&
		    state->jobs[i].member_id == member_id)
			return true;
	return false;
}

bool
state_apply_member_phase(struct state *state, const struct command *command,
    uint64_t index, char *why)
{
	struct member *member = state_member_by_id(state, command->u.phase.id);

	if (member == NULL)
		return state_ignored(why, "no member has id %u",
		    command->u.phase.id);
	if (member->phase != MEMBER_READY && is_taken_back(state, member->id))
		return state_ignored(why, "the clone of %s is being rolled "
		    "back",
		    member->name);
	if (member->phase < MEMBER_READY && member->admitted_us != 0) {
		member->reclone_tries = 0;
		member->reclone_us = 0;
	}
	member->phase = command->u.phase.phase;
	/* What was decided with its earlier life in mind is over. */
	if (command->u.phase.new_incarnation) {
		member->incarnation = state->next_incarnation++;
		state->version++;
	}
	if (member->phase == MEMBER_READY)
		member->ready_index = index;
	return true;
}

bool
state_apply_member_address(struct state *state, const struct command *command,
    uint64_t index, char *why)
{
	struct member *member = state_member_by_id(state,
	    command->u.address.id);

	(void)index;
	if (member == NULL)
		return state_ignored(why, "no member has id %u",
		    command->u.address.id);
	memcpy(member->address, command->u.address.address,
	    sizeof(member->address));
	memcpy(member->pg_address, command->u.address.pg_address,
	    sizeof(member->pg_address));
	return true;
}

/*
 * Without it a held cover could never be met again, or the voters that are
 * left might be no majority.
 */
static bool
is_needed(const struct state *state, const struct member *member)
{
	if (RULE_OFF("leave-first"))
		return false;
	return member->voter ||
	    state_covers(state, member->id, member->incarnation);
}

/* Would nobody that stays have the data any more? */
static bool
is_last_with_data(const struct state *state, const struct member *member)
{
	uint32_t i;

	if (!member->has_data || member->phase != MEMBER_READY)
		return false;
	for (i = 0; i < state->member_count; i++)
		if (state->members[i].id != member->id &&
		    state->members[i].has_data && !state->members[i].leaving &&
		    state->members[i].phase == MEMBER_READY)
			return false;
	return true;
}

/* The first time it is only marked; decide() asks again when it may go. */
bool
state_apply_member_remove(struct state *state, const struct command *command,
    uint64_t index, char *why)
{
	struct member *member = state_member_by_id(state, command->u.member_id);
	const struct reign *reign = state_reign(state);

	(void)index;
	for (uint32_t i = 0; i < state->dropped_count; i++)
		if (state->dropped[i].id == command->u.member_id)
			state_remember_removed(state, state->dropped[i].name);
	if (state_forget_dropped(state, command->u.member_id))
		return true;
	if (member == NULL)
		return state_ignored(why, "no member has id %u",
		    command->u.member_id);
	if (reign != NULL && reign->primary_id == member->id)
		return state_ignored(why, "\"%s\" is the primary",
		    member->name);
	if (is_last_with_data(state, member))
		return state_ignored(why, "\"%s\" is the last node with "
		    "the data", member->name);
	/* It may be the primary itself, whose agent has lost its state. */
	if (reign != NULL && member->has_data &&
	    member->phase == MEMBER_READY &&
	    state_member(state, reign->primary_id) == NULL &&
	    !RULE_OFF("only-copy-stays"))
		return state_ignored(why, "\"%s\" may be the only node with "
		    "all the data until there is a primary again (see "
		    "failoverctl explain)", member->name);
	if (is_needed(state, member)) {
		if (member->leaving)
			return state_ignored(why, "\"%s\" still votes or is "
			    "needed for acknowledged commits", member->name);
		member->leaving = true;
		return true;
	}
	state_revoke_keys(state, member);
	state_remember_removed(state, member->name);
	*member = state->members[--state->member_count];
	memset(&state->members[state->member_count], 0, sizeof(*member));
	state_replace_upstream(state, command->u.member_id, 0);
	/* No list that was decided upon before may name it. */
	state->version++;
	return true;
}

/* What was begun for the old one goes on for the new one, from its step on. */
static void
hand_over_clone(struct state *state, uint32_t old_id, uint32_t new_id,
    uint64_t index)
{
	uint32_t i;

	for (i = 0; i < state->job_count; i++) {
		struct job *job = &state->jobs[i];

		if (job->kind != JOB_CLONE || job->status != JOB_RUNNING ||
		    job->member_id != old_id)
			continue;
		job->member_id = new_id;
		job->step_index = index;
	}
}

void
state_renew_member(struct state *state, struct member *member, uint64_t index)
{
	const uint32_t old_id = member->id;

	member->id = state->next_member_id++;
	member->incarnation = state->next_incarnation++;
	member->voter = false;
	member->store_generation = 0;
	hand_over_clone(state, old_id, member->id, index);
	state_replace_upstream(state, old_id, member->id);
	/* Whether its copy was made, only the lost marker could say. */
	if (member->reclone != 0)
		member->reclone = member->incarnation;
	state->version++;
}

/*
 * Where machines join by the secret, one that has kept only its certificate is
 * like any other without state: its data may be a restored copy.
 */
static bool
comes_with_unknown_data(const struct state *state, const struct member *member)
{
	struct section_row row;
	size_t at = 0;

	return member->has_data && member->phase == MEMBER_READY &&
	    member->reclone == 0 && !member->given_up && !member->kept &&
	    !sites_awaits_identity(state, member) &&
	    section_next(&state->sections, SECTION_JOIN_SECRETS, &at, &row) &&
	    !RULE_OFF("renewed-unverified");
}

/*
 * A member that has lost its state comes back as somebody else: what the old
 * one promised, voted and acknowledged is not the new one's.
 */
bool
state_apply_member_renew(struct state *state, const struct command *command,
    uint64_t index, char *why)
{
	struct member *member = state_member_by_id(state,
	    command->u.renew.member_id);
	uint32_t old_id = command->u.renew.member_id;

	if (member == NULL)
		return state_ignored(why, "no member has id %u", old_id);
	/* A coordinator that came later heard of the same loss. */
	if (member->renewed_for == command->u.renew.agent_start &&
	    command->u.renew.agent_start != 0)
		return state_ignored(why, "\"%s\" already has a new member id "
		    "after losing its state files",
		    member->name);
	member->renewed_for = command->u.renew.agent_start;
	if (comes_with_unknown_data(state, member)) {
		member->unverified = true;
		member->discards_commits = false;
	}
	state_renew_member(state, member, index);
	return true;
}

/* How far its store has come, for whoever has not heard that himself. */
bool
state_apply_member_store(struct state *state, const struct command *command,
    uint64_t index, char *why)
{
	struct member *member = state_member_by_id(state,
	    command->u.member_store.id);

	(void)index;
	if (member == NULL)
		return state_ignored(why, "no member has id %u",
		    command->u.member_store.id);
	if (command->u.member_store.generation <= member->store_generation)
		return state_ignored(why, "the cluster has already recorded "
		    "that %s is at state file version %llu", member->name,
		    (unsigned long long)member->store_generation);
	member->store_generation = command->u.member_store.generation;
	return true;
}

/* Whoever may lead, or acknowledges, is another question from here on. */
bool
state_apply_maintenance(struct state *state, const struct command *command,
    uint64_t index, char *why)
{
	struct member *member = state_member_by_id(state,
	    command->u.maintenance.id);

	(void)index;
	if (member == NULL)
		return state_ignored(why, "no member has id %u",
		    command->u.maintenance.id);
	if (member->maintenance_us == 0 &&
	    command->u.maintenance.until_us == 0)
		return state_ignored(why, "%s is not in maintenance",
		    member->name);
	/* Its time was up; meanwhile it may have been given more. */
	if (command->based_on != 0 && command->based_on != state->version)
		return state_ignored(why, "the decision was based on an "
		    "outdated cluster state (version %llu, now %llu)",
		    (unsigned long long)command->based_on,
		    (unsigned long long)state->version);
	member->maintenance_us = command->u.maintenance.until_us;
	state->version++;
	return true;
}

void
state_count_clone(struct member *member, int64_t now_us)
{
	int64_t since_us = now_us - member->reclone_us;

	if (since_us < 0 || since_us >= RECLONE_HOUR_US)
		member->reclone_tries = 0;
	member->reclone_tries++;
	member->reclone_us = now_us;
}

void
state_order_reclone(struct state *state, struct member *member, int64_t now_us)
{
	if (!RULE_OFF("reclone-renewed"))
		member->incarnation = state->next_incarnation++;
	member->reclone = member->incarnation;
	state_clear_site_upstreams(state, member->id);
	if (member->upstream_id != 0)
		member->direct = DIRECT_UPSTREAM;
	state_count_clone(member, now_us);
	state->version++;
}

/*
 * What it has acknowledged is counted under its incarnation: its data go only
 * under a new one, which nothing agreed upon rests on.
 */
bool
state_apply_member_reclone(struct state *state,
    const struct command *command, uint64_t index, char *why)
{
	struct member *member = state_member_by_id(state,
	    command->u.reclone.id);
	const struct reign *reign = state_reign(state);

	(void)index;
	if (member == NULL)
		return state_ignored(why, "no member has id %u",
		    command->u.reclone.id);
	if (command->u.reclone.done != 0) {
		if (member->reclone != command->u.reclone.done)
			return state_ignored(why, "no request is pending to "
			    "replace copy %u of the data directory with a new "
			    "clone", command->u.reclone.done);
		member->reclone = 0;
		return true;
	}
	if (!member->has_data || member->phase != MEMBER_READY ||
	    member->leaving)
		return state_ignored(why, "%s is a witness, or is not a full "
		    "member",
		    member->name);
	if (state_phase(state) != REIGN_OPEN ||
	    reign->primary_id == member->id)
		return state_ignored(why, "there is no primary other than %s "
		    "to clone from", member->name);
	state_order_reclone(state, member, command->time_us);
	return true;
}

/* Nothing is decided upon it but for how long WAL is kept. */
bool
state_apply_member_away(struct state *state, const struct command *command,
    uint64_t index, char *why)
{
	struct member *member = state_member_by_id(state,
	    command->u.away.id);

	(void)index;
	if (member == NULL)
		return state_ignored(why, "no member has id %u",
		    command->u.away.id);
	member->slot = command->u.away.slot;
	member->away_us = command->u.away.away_us;
	return true;
}
