/*
 * raftio.c - the glue between raft.c and the world: its life.
 *
 * Owns the one struct raft of this process, the queue of events before it and
 * the order in which effects are carried out: persist, send, restore, apply,
 * notify.  Decides nothing.  It must never feed an event while a write is
 * under way, never let anything out that is not on the disk yet, and never
 * call a proposal failed whose outcome is not known.
 *
 *	raftio_receive(), raftio_propose(), timer ...
 *	    -> queue -> raftio_pump() -> raft_step()
 *	    -> the write, a task -> raftio_carry_out() -> callbacks
 *
 * Whatever is asked for only queues and wakes the loop, so no step begins
 * before the last one is finished and nobody is called back before his own
 * call has returned.
 */
#include "consensus/raftio.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/mutant.h"
#include "lib/fail.h"
#include "raftio_internal.h"

static void
release(struct raftio *raftio)
{
	free(raftio->tick);
	free(raftio->scratch);
	free(raftio->state_dir);
	free(raftio);
}

static void
start(struct raftio *raftio, uint32_t election_ms, uint32_t heartbeat_ms)
{
	raft_start(&raftio->raft, election_ms, heartbeat_ms,
	    raftio->world->random(raftio->world), raftio_now(raftio));
	raftio->role = raftio->raft.role;
	raftio->leader = raftio->raft.leader;
	raftio->term = raftio->raft.term;
	raftio->is_member = true;
	/* Hands out the snapshot and what is known to be committed. */
	raftio_enqueue_tick(raftio);
	raftio_wake(raftio);
}

/*
 * The longest election timeout that may have been in force when this node
 * stopped: it must be silent for so long.  Entries behind the commit index
 * known here may be committed elsewhere, so they count too.
 */
static uint32_t
longest_election_ms(struct raftio *raftio, int64_t *heartbeat_ms)
{
	const struct raft *raft = &raftio->raft;
	struct state *state = raftio->scratch;
	char errmsg[ERRMSG_MAX], why[TEXT_MAX_LEN + 1];
	struct reader reader;
	int64_t longest;
	uint64_t index;
	bool unknown = false;

	state_init(state);
	reader_init(&reader, raft->snapshot, raft->snapshot_len);
	if (raft->snapshot_index > 0 &&
	    state_decode_at(state, raftio->world->level, &reader, errmsg) !=
		0) {
		state_init(state);	/* the first step says so and halts */
		unknown = true;
	}
	longest = state->settings.election_ms;
	*heartbeat_ms = state->settings.heartbeat_ms;
	for (index = raft->snapshot_index + 1;
	    index <= raft_last_index(raft) && !unknown; index++) {
		state_apply_at(state, raft_entry_at(raft, index), index,
		    raftio->world->level, why, &unknown);
		if (state->settings.election_ms > longest)
			longest = state->settings.election_ms;
		if (index <= raft->commit)
			*heartbeat_ms = state->settings.heartbeat_ms;
	}
	return (uint32_t)longest;
}

static int
decode_body(struct raftio *raftio, const void *body, size_t body_len,
    char *errmsg)
{
	struct reader reader;

	reader_init(&reader, body, body_len);
	if (raft_decode(&raftio->raft, &reader, errmsg) != 0)
		return -1;
	if (!reader_is_done(&reader))
		return fail(errmsg,
		    "the stored Raft state is followed by %zu unexpected bytes",
		    reader.size - reader.pos);
	if (raftio->raft.self != raftio->identity.member_id)
		return fail(errmsg,
		    "stored consensus state belongs to member %u, but this "
		    "node is member %u",
		    raftio->raft.self, raftio->identity.member_id);
	return 0;
}

static struct raftio *
allocate(const char *state_dir)
{
	struct raftio *raftio = malloc(sizeof(*raftio));

	if (raftio == NULL)
		return NULL;
	/* The buffers and the log take megabytes, and are written before use. */
	memset(raftio, 0, offsetof(struct raftio, image));
	memset(&raftio->config, 0, sizeof(raftio->config));
	memset(&raftio->effects, 0, sizeof(raftio->effects));
	raftio->end = &raftio->first;
	raftio->state_dir = strdup(state_dir);
	raftio->scratch = calloc(1, sizeof(*raftio->scratch));
	raftio->tick = raftio_item_new(ITEM_TICK, NULL, 0);
	if (raftio->state_dir != NULL && raftio->scratch != NULL &&
	    raftio->tick != NULL)
		return raftio;
	release(raftio);
	return NULL;
}

struct raftio *
raftio_new(struct world *world, const char *state_dir, struct state *state,
    const struct store_identity *identity, uint64_t store_generation,
    const void *body, size_t body_len,
    const struct raftio_callbacks *callbacks, void *arg, char *errmsg)
{
	struct raftio *raftio;
	int64_t heartbeat_ms;
	uint32_t election_ms;

	errmsg[0] = '\0';
	raftio = allocate(state_dir);
	if (raftio == NULL) {
		snprintf(errmsg, ERRMSG_MAX, "out of memory");
		return NULL;
	}
	raftio->world = world;
	raftio->state = state;
	raftio->identity = *identity;
	raftio->promise_wanted = identity->promise;
	raftio->store_generation = store_generation;
	raftio->callbacks = *callbacks;
	raftio->arg = arg;
	state_init(state);
	raft_init(&raftio->raft, RAFT_NOBODY);
	if ((identity->member_id != 0) != (body != NULL))
		snprintf(errmsg, ERRMSG_MAX, "the stored state of member %u is "
		    "inconsistent: the state file %s Raft data",
		    identity->member_id,
		    body != NULL ? "unexpectedly has" : "has no");
	else if (body == NULL || decode_body(raftio, body, body_len,
	    errmsg) == 0)
		errmsg[0] = '\0';
	if (errmsg[0] != '\0') {
		release(raftio);
		return NULL;
	}
	raftio->timer.ring = raftio_on_timer;
	raftio->wakeup.ring = raftio_on_wakeup;
	raftio->timer.arg = raftio->wakeup.arg = raftio;
	if (body != NULL && identity->superseded_by > identity->generation) {
		raftio_begin_superseded(raftio);
	} else if (body != NULL) {
		election_ms = longest_election_ms(raftio, &heartbeat_ms);
		start(raftio, election_ms, (uint32_t)heartbeat_ms);
	}
	return raftio;
}

void
raftio_free(struct raftio *raftio)
{
	struct item *item;

	if (raftio == NULL)
		return;
	assert(!raftio->stepping && !raftio->closed);
	raftio->closed = true;
	if (raftio->writing)
		raftio->world->abandon(raftio->world, &raftio->write.task);
	raftio_give_up(raftio, "outcome unknown: this agent is stopping");
	while ((item = raftio_dequeue(raftio)) != NULL)
		if (item != raftio->tick)
			raftio_item_finish(item, PROPOSAL_REFUSED,
			    "the change was not submitted: this agent is "
			    "stopping");
	raftio_tell_refused(raftio);
	/* Whoever was told may have asked again, and would for ever. */
	while ((item = raftio->refused) != NULL) {
		raftio->refused = item->next;
		free(item);
	}
	raftio->world->drop_alarm(raftio->world, &raftio->timer);
	raftio->world->drop_alarm(raftio->world, &raftio->wakeup);
	release(raftio);
}

/* Stored as the only member, but stopped before it was a cluster. */
static bool
is_half_founded(const struct raftio *raftio)
{
	const struct raft *raft = &raftio->raft;
	uint64_t index;

	if (raftio->writing || raftio->stepping || raftio->founding_len > 0 ||
	    raftio->identity.member_id != 1 || raft->snapshot_index > 0 ||
	    raft->config.count != 1 || raftio->state->reign_count > 0)
		return false;
	for (index = 1; index <= raft_last_index(raft); index++)
		if (raft_entry_at(raft, index)->type == RAFT_ENTRY_COMMAND)
			return false;
	return true;
}

static int
check_newcomer(const struct raftio *raftio,
    const struct store_identity *identity, char *errmsg)
{
	static const uint8_t none[sizeof(identity->cluster_id)];

	if (raftio->closed || raftio->identity.member_id != 0)
		return fail(errmsg,
		    "this node is already member %u of cluster \"%s\"",
		    raftio->identity.member_id, raftio->identity.cluster);
	if (identity->member_id == 0 ||
	    memcmp(identity->cluster_id, none, sizeof(none)) == 0)
		return fail(errmsg,
		    "this node's identity is incomplete: both a member number "
		    "and a cluster id are required");
	return 0;
}

int
raftio_bootstrap(struct raftio *raftio,
    const struct store_identity *identity, const struct command *command,
    char *errmsg)
{
	struct store_identity mine = *identity;
	struct buf buf;

	errmsg[0] = '\0';
	mine.member_id = 1;
	if (is_half_founded(raftio)) {
		raftio->is_member = false;
		raftio->identity.member_id = 0;
	}
	if (check_newcomer(raftio, &mine, errmsg) != 0)
		return -1;
	buf_init(&buf, raftio->founding, sizeof(raftio->founding));
	command_encode(command, &buf);
	if (buf.failed)
		return fail(errmsg,
		    "the command that creates the cluster is too large for the "
		    "replicated log");
	raft_init(&raftio->raft, mine.member_id);
	raft_bootstrap(&raftio->raft);
	if (raftio_store_now(raftio, &mine, errmsg) != 0)
		return -1;
	raftio->founding_len = buf.len;
	state_init(raftio->state);
	start(raftio, (uint32_t)raftio->state->settings.election_ms,
	    (uint32_t)raftio->state->settings.heartbeat_ms);
	return 0;
}

int
raftio_join(struct raftio *raftio, const struct store_identity *identity,
    char *errmsg)
{
	errmsg[0] = '\0';
	if (check_newcomer(raftio, identity, errmsg) != 0)
		return -1;
	raft_init(&raftio->raft, identity->member_id);
	if (raftio_store_now(raftio, identity, errmsg) != 0)
		return -1;
	start(raftio, (uint32_t)raftio->state->settings.election_ms,
	    (uint32_t)raftio->state->settings.heartbeat_ms);
	return 0;
}

void
raftio_retime(struct raftio *raftio)
{
	const struct settings *settings = &raftio->state->settings;

	raftio->raft.election_ms = (uint32_t)settings->election_ms;
	raftio->raft.heartbeat_ms = (uint32_t)settings->heartbeat_ms;
}

void
raftio_defer_election(struct raftio *raftio)
{
	raftio->raft.election_due = monotime_add_ms(raftio_now(raftio),
	    raftio->raft.election_ms);
}

uint64_t
raftio_kept_promise(const struct raftio *raftio)
{
	if (RULE_OFF("promise-durable") &&
	    raftio->promise_wanted > raftio->identity.promise)
		return raftio->promise_wanted;
	return raftio->identity.promise;
}

const struct raft *
raftio_raft(const struct raftio *raftio)
{
	return &raftio->raft;
}

const struct store_identity *
raftio_identity(const struct raftio *raftio)
{
	return &raftio->identity;
}

uint64_t
raftio_store_generation(const struct raftio *raftio)
{
	return raftio->store_generation;
}

const char *
raftio_halted(const struct raftio *raftio)
{
	return raftio->halted[0] != '\0' ? raftio->halted : NULL;
}

bool
raftio_is_leader(const struct raftio *raftio)
{
	return raftio->role == RAFT_LEADER && raftio->halted[0] == '\0' &&
	    raftio->raft.role == RAFT_LEADER &&
	    raftio->raft.term == raftio->term;
}

bool
raftio_may_decide(const struct raftio *raftio)
{
	return raftio_is_leader(raftio) && !state_awaits_level(raftio->state) &&
	    raft_may_decide(&raftio->raft, raftio_now(raftio));
}
