/*
 * local_store.c - loads the local member's store at startup, and discards the
 * store when it cannot be trusted.
 *
 * A node must never take part in the cluster under an identity whose votes and
 * promises it may have forgotten.
 */
#include "consensus/local.h"

#include <stdlib.h>
#include <string.h>

#include "core/mutant.h"
#include "lib/fail.h"
#include "lib/log.h"

static int
load(struct task *task)
{
	struct store_load_task *read = (struct store_load_task *)task;

	return store_load(read->state_dir, &read->identity, &read->generation,
	    &read->found, read->body, &read->len, task->errmsg);
}

static int
start_with(struct local *local, struct store_load_task *read, char *errmsg)
{
	if (read->found == STORE_DAMAGED) {
		/*
		 * The node could vote twice, so it stays out until it rejoins.
		 */
		log_error("store", "%s", read->task.errmsg);
		log_error("store",
		    "this node cannot take part in the cluster until the "
		    "coordinator has given it a new identity");
		local->lost_state = true;
		memset(&read->identity, 0, sizeof(read->identity));
	}
	if (read->found == STORE_WHOLE &&
	    strcmp(read->identity.cluster, local->conf.cluster) != 0)
		return fail(errmsg,
		    "\"%s\" belongs to cluster \"%s\", but failoverd.conf "
		    "specifies \"%s\"",
		    local->conf.state_dir, read->identity.cluster,
		    local->conf.cluster);
	/* The node has left its generation, and waits for a new member id. */
	if (read->found == STORE_WHOLE && read->identity.member_id == 0 &&
	    read->len == 0)
		local->lost_state = true;
	local->raftio = raftio_new(local->world, local->conf.state_dir,
	    &local->state, &read->identity, read->generation,
	    read->found == STORE_WHOLE && !local->lost_state ? read->body :
							       NULL,
	    read->len, local->raft_callbacks, local->raft_arg, errmsg);
	if (local->raftio == NULL)
		return -1;
	local->log_at_start = raft_last_index(raftio_raft(local->raftio));
	return 0;
}

int
local_open_store(struct local *local, const struct raftio_callbacks *callbacks,
    void *arg, char *errmsg)
{
	struct store_load_task *read = malloc(sizeof(*read));
	int result;

	if (read == NULL)
		return fail(errmsg, "out of memory");
	memset(read, 0, offsetof(struct store_load_task, body));
	read->task.kind = TASK_LOAD_STORE;
	read->task.run = load;
	read->state_dir = local->conf.state_dir;
	local->raft_callbacks = callbacks;
	local->raft_arg = arg;
	if (local->world->perform(local->world, &read->task) != 0)
		result = fail(errmsg, "%s", read->task.errmsg);
	else
		result = start_with(local, read, errmsg);
	free(read);
	return result;
}

static int
give_up(struct task *task)
{
	const struct store_save_task *write = (struct store_save_task *)task;

	return store_give_up(write->state_dir, write->generation, task->errmsg);
}

/*
 * Records on disk that the node's identity is lost.  Otherwise a restart would
 * bring back the old identity, which the other members may have replaced by
 * then.  Returns the resulting generation of the store.
 */
static uint64_t
store_loss(struct local *local, uint64_t generation)
{
	struct store_save_task write = { .task = { .kind = TASK_DISCARD_STORE,
					     .run = give_up },
		.state_dir = local->conf.state_dir,
		.generation = generation + 1 };

	if (RULE_OFF("give-up-stored"))
		return generation;
	if (local->world->perform(local->world, &write.task) == 0)
		return write.generation;
	log_error("store", "%s", write.task.errmsg);
	return generation;
}

int
local_lose_state(struct local *local, char *errmsg)
{
	const struct store_identity nobody = { 0 };
	uint64_t generation = raftio_store_generation(local->raftio);
	uint64_t promise = raftio_kept_promise(local->raftio);

	raftio_free(local->raftio);
	generation = store_loss(local, generation);
	local->raftio = raftio_new(local->world, local->conf.state_dir,
	    &local->state, &nobody, generation, NULL, 0, local->raft_callbacks,
	    local->raft_arg, errmsg);
	if (local->raftio == NULL)
		return -1;
	local->lost_state = true;
	local->log_at_start = 0;
	/* The epochs of a lost history mean nothing in the cluster's. */
	raftio_promise(local->raftio, local->history_lost ? 0 : promise);
	local->history_lost = false;
	return 0;
}

int
local_enter_generation(struct local *local, uint64_t generation, char *errmsg)
{
	struct store_identity identity;
	uint64_t store_generation;
	const int result = raftio_store_successor(local->raftio, generation,
	    &identity, errmsg);

	if (result != 0)
		return result;
	store_generation = raftio_store_generation(local->raftio);
	raftio_free(local->raftio);
	local->raftio = raftio_new(local->world, local->conf.state_dir,
	    &local->state, &identity, store_generation, NULL, 0,
	    local->raft_callbacks, local->raft_arg, errmsg);
	local->lost_state = true;
	local->log_at_start = 0;
	return local->raftio != NULL ? 0 : -1;
}
