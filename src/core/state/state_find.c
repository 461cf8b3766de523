/*
 * state_find.c - what the agreed state says, looked up: nothing here changes
 * it.
 */
#include "core/state.h"

#include <string.h>

bool
id_is_among(uint32_t id, const uint32_t *ids, uint32_t count)
{
	for (uint32_t i = 0; i < count; i++)
		if (ids[i] == id)
			return true;
	return false;
}

const struct member *
state_member(const struct state *state, uint32_t id)
{
	uint32_t i;

	for (i = 0; i < state->member_count; i++)
		if (state->members[i].id == id)
			return &state->members[i];
	return NULL;
}

const struct member *
state_member_named(const struct state *state, const char *name)
{
	uint32_t i;

	for (i = 0; i < state->member_count; i++)
		if (strcmp(state->members[i].name, name) == 0)
			return &state->members[i];
	return NULL;
}

const char *
state_name(uint32_t member_id, const void *arg)
{
	const struct state *state = arg;
	const struct member *member = state_member(state, member_id);

	return member != NULL ? member->name :
	    member_id == 0 ? "nobody" : "a former member";
}

const char *
state_name_then(const struct state *state, uint32_t member_id)
{
	uint32_t i;

	if (state_member(state, member_id) == NULL)
		for (i = state->reign_count; i > 0; i--)
			if (state->reigns[i - 1].primary_id == member_id &&
			    member_id != 0)
				return state->reigns[i - 1].name;
	return state_name(member_id, state);
}

uint64_t
state_next_epoch(const struct state *state)
{
	const struct reign *reign = state_reign(state);

	if (reign == NULL)
		return 0;
	return reign->epoch + 1 > state->least_epoch ? reign->epoch + 1 :
	    state->least_epoch;
}

const struct reign *
state_reign(const struct state *state)
{
	return state->reign_count > 0 ?
	    &state->reigns[state->reign_count - 1] : NULL;
}

const struct reign *
state_last_opened(const struct state *state)
{
	for (uint32_t i = state->reign_count; i > 0; i--)
		if (state->reigns[i - 1].opened)
			return &state->reigns[i - 1];
	return NULL;
}

const struct reign *
state_reign_of(const struct state *state, uint64_t epoch)
{
	uint32_t i;

	for (i = 0; i < state->reign_count; i++)
		if (state->reigns[i].epoch == epoch)
			return &state->reigns[i];
	return NULL;
}

uint64_t
state_epoch_of_timeline(const struct state *state, uint32_t timeline)
{
	uint32_t i;

	for (i = state->reign_count; i > 0; i--)
		if (state->reigns[i - 1].timeline == timeline)
			return state->reigns[i - 1].epoch;
	return 0;
}

const struct job *
state_job(const struct state *state, uint32_t id)
{
	uint32_t i;

	for (i = 0; i < state->job_count; i++)
		if (state->jobs[i].id == id)
			return &state->jobs[i];
	return NULL;
}

const struct job *
state_running_job(const struct state *state, int kind)
{
	uint32_t i;

	for (i = 0; i < state->job_count; i++)
		if (state->jobs[i].status == JOB_RUNNING &&
		    state->jobs[i].step != JOB_STEP_AT &&
		    (kind == 0 || state->jobs[i].kind == kind))
			return &state->jobs[i];
	return NULL;
}

const struct job *
state_blocking_job(const struct state *state)
{
	const struct job *job = state_running_job(state, 0);

	return job != NULL && job->primary == RESTART_CHECKSUMS ? NULL : job;
}

bool
state_waits_for_lease(const struct state *state)
{
	return state->settings.durability == DURABILITY_ASYNC ||
	    state->settings.failover_wait == FAILOVER_WAIT_LEASE;
}

bool
state_counts_on(const struct state *state, uint32_t id, uint32_t incarnation)
{
	uint32_t i;

	for (i = 0; i < state->reign_count; i++)
		if (state->reigns[i].primary_id == id &&
		    state->reigns[i].primary_incarnation == incarnation)
			return true;
	return state_covers(state, id, incarnation);
}

uint32_t
state_data_members(const struct state *state)
{
	uint32_t i, count = 0;

	for (i = 0; i < state->member_count; i++)
		if (state->members[i].has_data)
			count++;
	return count;
}

enum reign_phase
state_phase(const struct state *state)
{
	const struct reign *reign = state_reign(state);

	if (reign == NULL)
		return REIGN_NONE;
	if (state->watch.on)
		return REIGN_WATCHED;
	if (state->seal > reign->epoch)
		return REIGN_SEALING;
	return reign->opened ? REIGN_OPEN : REIGN_PROMOTING;
}

const struct cover *
state_cover(const struct state *state)
{
	const struct reign *reign = state_reign(state);

	if (reign == NULL || state->cover_count == 0 ||
	    state->covers[state->cover_count - 1].epoch != reign->epoch)
		return NULL;
	return &state->covers[state->cover_count - 1];
}

bool
state_covers(const struct state *state, uint32_t id, uint32_t incarnation)
{
	for (uint32_t i = 0; i < state->cover_count; i++)
		if (cover_has(&state->covers[i], id, incarnation))
			return true;
	return false;
}
