/*
 * local.c - functions on the local member that every module may call.
 */
#include "consensus/local.h"

#include <string.h>

#include "core/mutant.h"
#include "core/step.h"

/*
 * time after startup for peers to connect; far longer than a peer needs to
 * refuse this node
 */
#define MEET_PEERS_MS 2000
/* Agents that refuse each other try again well within this time. */
#define RIVAL_MS 15000

void
local_ask_turn(struct local *local, enum turn_cause cause)
{
	local->ask_turn(local->ask_arg, cause);
}

monotime_t
local_clock(const struct local *local)
{
	return local->world->now(local->world);
}

int64_t
local_wall_us(const struct local *local)
{
	return local->world->wall_us(local->world);
}

bool
local_begin(struct local *local, struct task *task, enum task_kind kind,
    int (*run)(struct task *), void (*done)(struct task *))
{
	task->kind = kind;
	task->run = run;
	task->done = done;
	return local->world->begin(local->world, task) == 0;
}

uint32_t
local_self(const struct local *local)
{
	return local->raftio != NULL ?
	    raftio_identity(local->raftio)->member_id :
	    0;
}

uint32_t
local_coordinator(const struct local *local)
{
	if (local->raftio == NULL || raftio_superseded_by(local->raftio) != 0)
		return 0;
	return raftio_raft(local->raftio)->leader;
}

const char *
local_member_name(const struct local *local, uint32_t id)
{
	const struct member *member = state_member(&local->state, id);
	unsigned i;

	if (member != NULL)
		return member->name;
	for (i = 0; i < local->link_count; i++)
		if (local->links[i].member_id == id)
			return local->links[i].node;
	return NULL;
}

int
local_send(struct local *local, uint32_t member_id, uint8_t type,
    const void *data, size_t len)
{
	const char *name = local_member_name(local, member_id);

	if (name == NULL)
		return -1;
	return local->world->send(local->world, name, type, data, len);
}

bool
local_is_behind(const struct local *local)
{
	const struct raft *raft = raftio_raft(local->raftio);

	return !step_log_applied(local->state.applied, raft_last_index(raft),
	    local->log_at_start, raft_current_index(raft));
}

bool
local_has_met_peers(const struct local *local)
{
	return RULE_OFF("looked-around") ||
	    local->link_count + 1 >= local->state.member_count ||
	    local->now.ns - (int64_t)local->start_ns >
	    (int64_t)MEET_PEERS_MS * 1000000;
}

const char *
local_advertised(const struct local *local, const struct member *member)
{
	if (strcmp(member->name, local->conf.node) == 0)
		return local->conf.advertise;
	for (unsigned i = 0; i < local->link_count; i++)
		if (strcmp(local->links[i].node, member->name) == 0)
			return local->links[i].hello.advertise;
	return NULL;
}

/* A new member is missing from its own state until the log has reached it. */
bool
local_was_removed(const struct local *local)
{
	return local->removed ||
	    (local_self(local) < local->state.next_member_id &&
		state_member(&local->state, local_self(local)) == NULL);
}

bool
local_is_shut_out(const struct local *local)
{
	return local->shut_out.is_copy ||
	    (!monotime_is_never(local->shut_out.refused) &&
		monotime_diff_ms(local->now, local->shut_out.refused) <
		    SHUT_OUT_MS);
}

bool
local_waits_for_site(const struct local *local)
{
	return local_yields(local) ||
	    site_wait_holds(&local->site_wait, &local->state, local_self(local),
		local_clock(local));
}

const char *
local_other_side(const struct local *local, const struct other_side *side)
{
	return !monotime_is_never(side->heard) &&
		monotime_diff_ms(local->now, side->heard) < RIVAL_MS ?
	    side->node :
	    NULL;
}

const char *
local_rival(const struct local *local)
{
	return local_other_side(local, &local->generations.rival);
}

bool
local_yields(const struct local *local)
{
	return local->generations.yields && local_rival(local) != NULL;
}

lsn_t
local_reported_wal(const struct local *local, uint32_t member_id)
{
	unsigned i;

	for (i = 0; i < MEMBERS_MAX; i++)
		if (local->stores[i].member_id == member_id)
			return local->stores[i].wal;
	return (lsn_t){ 0 };
}

uint64_t
local_reported_generation(const struct local *local, uint32_t member_id)
{
	unsigned i;

	for (i = 0; i < MEMBERS_MAX; i++)
		if (local->stores[i].member_id == member_id)
			return local->stores[i].generation;
	return 0;
}
