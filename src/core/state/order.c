/*
 * order.c - what one node must do now, derived from the agreed state alone.
 */
#include <string.h>

#include "core/state.h"
#include "core/tags.h"

/* The running switchover of the present epoch, in that step or NULL. */
static const struct job *
switchover_in(const struct state *state, enum job_step step)
{
	const struct job *job = state_switching_job(state);
	const struct reign *reign = state_reign(state);

	if (job == NULL || reign == NULL || job->epoch != reign->epoch ||
	    job->step != step)
		return NULL;
	return job;
}

/* The running restart, when that member is at this step of it; or NULL. */
static const struct job *
restart_in(const struct state *state, enum job_step step, uint32_t member_id)
{
	const struct job *job = state_running_job(state, JOB_RESTART);

	return job != NULL && job->step == step &&
	    job->member_id == member_id &&
	    job->epoch == state_reign(state)->epoch ? job : NULL;
}

/* The newest end of a switchover: it allows a restart in place. */
static uint64_t
last_switchover_end(const struct state *state)
{
	uint64_t index = 0;
	uint32_t i;

	for (i = 0; i < state->job_count; i++)
		if (job_switches(&state->jobs[i]) &&
		    state->jobs[i].status != JOB_RUNNING &&
		    state->jobs[i].step_index > index)
			index = state->jobs[i].step_index;
	return index;
}

static void
order_open(const struct state *state, const struct member *member,
    const struct reign *reign, struct order *order)
{
	const struct job *job;

	if (member->id == reign->primary_id) {
		job = switchover_in(state, JOB_STEP_STOP);
		if (job == NULL)
			job = restart_in(state, JOB_STEP_STOP, member->id);
		if (job != NULL) {
			order->kind = ORDER_STOP;
			order->index = job->step_index;
			order->job_id = job->id;
			return;
		}
		order->kind = ORDER_PRIMARY;
		order->index = last_switchover_end(state);
		if (order->index < state->opened_index)
			order->index = state->opened_index;
		order->sync = state->sync;
		order->sync_version = state->sync_version;
	} else if ((job = restart_in(state, JOB_STEP_DOWN, member->id)) !=
	    NULL) {
		order->kind = ORDER_RESTART;
		order->adds_checksums = job->primary == RESTART_CHECKSUMS;
		order->index = job->step_index;
		order->job_id = job->id;
		return;
	} else {
		order->kind = ORDER_FOLLOW;
		order->index = state->opened_index;
		order->upstream_id = tag_upstream_of(state, member);
		order->source_id = reign->primary_id;
		order->reclone = member->reclone;
		job = switchover_in(state, JOB_STEP_STOP);
		order->awaited = job != NULL && job->member_id == member->id;
	}
	job = switchover_in(state, JOB_STEP_PREPARE);
	if (job == NULL)
		job = restart_in(state, JOB_STEP_PREPARE, member->id);
	if (job != NULL && (member->id == reign->primary_id ||
	    (member->id == job->member_id &&
	    state_replacing_job(state) == NULL))) {
		order->checkpoint = true;
		order->index = job->step_index;
	}
}

/* The clone that wants the data of this member, or NULL. */
static const struct job *
clone_of(const struct state *state, const struct member *member)
{
	uint32_t i;

	for (i = 0; i < state->job_count; i++) {
		const struct job *job = &state->jobs[i];

		if (job->kind == JOB_CLONE && job->status == JOB_RUNNING &&
		    job->member_id == member->id &&
		    (job->step == JOB_STEP_COPY ||
		    job->step == JOB_STEP_STREAM))
			return job;
	}
	return NULL;
}

/*
 * It has acknowledged nothing and holds no position, so a seal does not need
 * it; what it has copied stays, and goes on once there is a primary.
 */
static void
order_newcomer(const struct state *state, const struct member *member,
    const struct reign *reign, struct order *order)
{
	const struct job *job = clone_of(state, member);

	order->kind = ORDER_NOTHING;
	if (job == NULL)
		return;
	order->job_id = job->id;
	if (state_phase(state) != REIGN_OPEN)
		return;
	order->kind = job->step == JOB_STEP_COPY ? ORDER_CLONE : ORDER_FOLLOW;
	order->index = job->step_index;
	order->upstream_id = order->source_id = reign->primary_id;
}

/* One that is being adopted is told what it will be told afterwards. */
static void
order_watched(const struct state *state, const struct member *member,
    const struct reign *reign, struct order *order)
{
	bool leads = member->id == reign->primary_id;

	if (member->handover != HANDOVER_TAKE) {
		order->kind = ORDER_WATCH;
		order->leads = leads;
	} else if (state->watch.on ? leads : state_phase(state) == REIGN_OPEN)
		order_open(state, member, reign, order);
	order->index = member->handover_index > state->opened_index ?
	    member->handover_index : state->opened_index;
}

void
state_order(const struct state *state, uint32_t member_id,
    struct order *order)
{
	const struct member *member = state_member(state, member_id);
	const struct reign *reign = state_reign(state);

	memset(order, 0, sizeof(*order));
	order->generation = state->generation;
	order->target_id = member_id;
	if (member == NULL) {
		order->kind = member_id != 0 &&
		    member_id < state->next_member_id ? ORDER_LEAVE :
		    ORDER_NOTHING;
		return;
	}
	order->target_incarnation = member->incarnation;
	if (reign == NULL)
		return;
	order->epoch = reign->epoch;
	order->timeline = reign->timeline;
	order->begin_lsn = reign->begin_lsn;
	order->seal_epoch = state->seal;
	if (!member->has_data) {
		order->kind = ORDER_WITNESS;
		order->index = state->seal_index;
		return;
	}
	order->handover = member->handover;
	if (member->phase == MEMBER_WATCHED) {
		order_watched(state, member, reign, order);
		return;
	}
	switch (state_phase(state)) {
	case REIGN_NONE:
	case REIGN_WATCHED:
		return;
	case REIGN_PROMOTING:
		if (member->id == reign->primary_id) {
			order->kind = ORDER_PROMOTE;
			order->index = state->promote_index;
			order->sync = state->sync;
			order->sync_version = state->sync_version;
			return;
		}
		break;
	case REIGN_SEALING:
		break;
	case REIGN_OPEN:
		if (member->phase == MEMBER_READY)
			order_open(state, member, reign, order);
		else
			order_newcomer(state, member, reign, order);
		return;
	}
	if (member->phase != MEMBER_READY) {
		order_newcomer(state, member, reign, order);
		return;
	}
	order->kind = ORDER_SEAL;
	order->index = state->seal_index;
	if (state_phase(state) == REIGN_PROMOTING) {
		order->index = state->promote_index;
		order->join_id = reign->primary_id;
		order->join_fork.epoch = reign->parent;
		order->join_fork.lsn = reign->begin_lsn;
		return;
	}
	if (state->restore.step == RESTORE_TAKEN &&
	    state->restore.epoch == reign->epoch &&
	    state->restore.member_id == member->id)
		order->restore = state->restore.timeline;
	order->new_version = state->upgrade.epoch == reign->epoch;
	if (state->fetch.target_id != member->id)
		return;
	order->index = state->fetch.index;
	order->fetch_from = state->fetch.source_id;
	order->fetch_to = state->fetch.position;
}

bool
sync_list_names(const struct sync_list *list, uint32_t member_id)
{
	for (uint8_t i = 0; i < list->count; i++)
		if (list->names[i].member_id == member_id)
			return true;
	return false;
}

bool
sync_list_has(const struct sync_list *list, uint32_t member_id,
    uint32_t incarnation)
{
	for (uint8_t i = 0; i < list->count; i++)
		if (list->names[i].member_id == member_id &&
		    list->names[i].incarnation == incarnation)
			return true;
	return false;
}
