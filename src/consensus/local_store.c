/*
 * local_store.c - the local member and its store: found at the start, given
 * up when it cannot be trusted.
 *
 * Must never let a node take part under an identity whose votes and promises
 * it may have forgotten.
 */
#include "local.h"

#include <stdlib.h>
#include <string.h>

#include "fail.h"
#include "log.h"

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
		/* It would vote twice: it takes no part until it rejoins. */
		log_error("store", "%s", read->task.errmsg);
		log_error("store", "this node takes no part until the "
		    "coordinator has given it a new identity");
		local->lost_state = true;
		memset(&read->identity, 0, sizeof(read->identity));
	}
	if (read->found == STORE_WHOLE &&
	    strcmp(read->identity.cluster, local->conf.cluster) != 0)
		return fail(errmsg, "\"%s\" belongs to cluster \"%s\", but "
		    "failoverd.conf says \"%s\"", local->conf.state_dir,
		    read->identity.cluster, local->conf.cluster);
	local->raftio = raftio_new(local->world, local->conf.state_dir,
	    &local->state, &read->identity, read->generation,
	    read->found == STORE_WHOLE ? read->body : NULL, read->len,
	    local->raft_callbacks, local->raft_arg, errmsg);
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

int
local_lose_state(struct local *local, char *errmsg)
{
	const struct store_identity nobody = { 0 };
	uint64_t generation = raftio_store_generation(local->raftio);
	uint64_t promise = raftio_kept_promise(local->raftio);

	raftio_free(local->raftio);
	local->raftio = raftio_new(local->world, local->conf.state_dir,
	    &local->state, &nobody, generation, NULL, 0, local->raft_callbacks,
	    local->raft_arg, errmsg);
	if (local->raftio == NULL)
		return -1;
	local->lost_state = true;
	local->log_at_start = 0;
	raftio_promise(local->raftio, promise);
	return 0;
}
