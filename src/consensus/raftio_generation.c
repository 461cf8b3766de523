/*
 * raftio_generation.c - one generation of a cluster after another.
 *
 * Makes a survivor the only member of a new generation, and keeps what
 * belongs to one that is over out of everything for ever.  It must never
 * answer before the new generation is on the disk, and never let a node that
 * has heard of a later generation say another word.
 */
#include "consensus/raftio.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/generation.h"
#include "core/mutant.h"
#include "core/sites.h"
#include "lib/fail.h"
#include "lib/log.h"
#include "raftio_internal.h"

static unsigned long long
ull(uint64_t value)
{
	return value;
}

/*
 * Of a generation that is over: known for ever, so that two such nodes that
 * start again cannot take each other for a cluster.  [blocking, once]
 */
void
raftio_store_superseded(struct raftio *raftio)
{
	struct store_identity mine = raftio->identity;
	char errmsg[ERRMSG_MAX];

	if (raftio->superseded_by <= mine.superseded_by || raftio->writing ||
	    raftio->stepping || raftio->closed || RULE_OFF("superseded-stored"))
		return;
	mine.superseded_by = raftio->superseded_by;
	/* If not, it is heard again at the next contact. */
	if (raftio_store(raftio, &mine, &raftio->raft, errmsg) != 0)
		log_error("store", "%s", errmsg);
}

/*
 * What was agreed when this node took part last, for status; nothing is
 * told, because nobody will act on it.
 */
static void
load_committed(struct raftio *raftio)
{
	const struct raft *raft = &raftio->raft;
	char errmsg[ERRMSG_MAX], why[TEXT_MAX_LEN + 1];
	bool unknown = false;
	struct reader reader;
	uint64_t index;

	reader_init(&reader, raft->snapshot, raft->snapshot_len);
	if (raft->snapshot_index > 0 &&
	    state_decode_at(
		raftio->state, raftio->world->level, &reader, errmsg) != 0) {
		log_error("raft", "%s", errmsg);
		state_init(raftio->state);
		return;
	}
	for (index = raft->snapshot_index + 1; index <= raft->commit &&
	    !unknown; index++)
		state_apply_at(raftio->state, raft_entry_at(raft, index), index,
		    raftio->world->level, why, &unknown);
}

static void
say_superseded(struct raftio *raftio)
{
	snprintf(raftio->halted, sizeof(raftio->halted), "this agent belongs "
	    "to generation %llu, but the cluster is at generation %llu: the "
	    "cluster continued without this node after \"failoverctl "
	    "force-quorum\"",
	    ull(raftio->identity.generation), ull(raftio->superseded_by));
	if (sites_in_effect(raftio->state))
		log_warning("raft", "%s. PostgreSQL is stopped on this node, "
		    "which then rejoins with a new member ID.", raftio->halted);
	else
		log_error("raft", "%s. PostgreSQL is stopped on this node, and "
		    "its data is kept. To bring this node back, run "
		    "\"failoverctl clone-standby\" on a current member.",
		    raftio->halted);
}

void
raftio_begin_superseded(struct raftio *raftio)
{
	raftio->is_member = true;
	raftio->superseded_by = raftio->identity.superseded_by;
	load_committed(raftio);
	say_superseded(raftio);
}

void
raftio_supersede(struct raftio *raftio, uint64_t generation)
{
	if (raftio->closed || !raftio->is_member ||
	    generation <= raftio->identity.generation ||
	    generation <= raftio->identity.superseded_by)
		return;
	if (generation > raftio->superseded_by) {
		raftio->superseded_by = generation;
		say_superseded(raftio);
	}
	/* Once more if the disk has refused it. */
	raftio_wake(raftio);
}

int
raftio_store_successor(struct raftio *raftio, uint64_t generation,
    struct store_identity *identity, char *errmsg)
{
	struct store_save_task *write = &raftio->write;

	if (raftio->writing || raftio->stepping || raftio->closed) {
		snprintf(errmsg, ERRMSG_MAX, "%s", raft_strerror(RAFT_E_BUSY));
		return RAFT_E_BUSY;
	}
	*identity = raftio->identity;
	identity->generation = generation;
	identity->forced_by = identity->member_id = 0;
	/* The epochs of another generation mean nothing in this one. */
	identity->promise = identity->superseded_by = 0;
	raftio_prepare_write(raftio, identity, NULL);
	if (raftio->world->perform(raftio->world, &write->task) != 0)
		return fail(errmsg, "%s", write->task.errmsg);
	raftio->store_generation++;
	return 0;
}

void
raftio_keep_former_store(struct raftio *raftio)
{
	if (!RULE_OFF("former-state-kept"))
		raftio->former_store = raftio->store_generation;
}

static bool
has_former_store(const struct raftio *raftio)
{
	return raftio->former_store != 0 &&
	    raftio->former_store == raftio->store_generation;
}

bool
raftio_defers_store(const struct raftio *raftio)
{
	const struct raft *raft = &raftio->raft;

	return has_former_store(raftio) &&
	    state_member(raftio->state, raft->self) == NULL &&
	    !raft_is_voter(&raft->config, raft->self);
}

bool
raftio_replace_former_store(struct raftio *raftio)
{
	char errmsg[ERRMSG_MAX];

	/* The next ordinary write reports a disk that fails. */
	if (has_former_store(raftio) && !raftio_defers_store(raftio) &&
	    !raftio->writing && !raftio->stepping && !raftio->disk_failing)
		(void)raftio_store(raftio, &raftio->identity, &raftio->raft,
		    errmsg);
	return has_former_store(raftio);
}

uint64_t
raftio_superseded_by(const struct raftio *raftio)
{
	return raftio->superseded_by;
}

/*
 * The command as it will be applied: behind all that is in the log now.  A
 * node that its own log removes, or that cannot read it, is no survivor.
 */
static int
check_forced(struct raftio *raftio, const struct raft *forced, char *errmsg)
{
	struct state *state = raftio->scratch;
	char why[TEXT_MAX_LEN + 1] = "";
	bool effect = false, unknown = false;
	uint64_t index;

	*state = *raftio->state;
	for (index = state->applied + 1; index <= raft_last_index(forced) &&
	    !unknown; index++)
		effect = state_apply_at(state, raft_entry_at(forced, index),
		    index, raftio->world->level, why, &unknown);
	if (effect && !unknown)
		return 0;
	return fail(errmsg, "%s", why);
}

/* Its proposer is told when the loop runs; takes the item. */
static void
refuse_later(struct raftio *raftio, struct item *item, const char *why)
{
	struct item *answer = raftio_item_new(ITEM_REFUSED, why, strlen(why) + 1);

	if (answer == NULL) {
		log_error("raft", "out of memory");
		abort();	/* as in raftio_propose() */
	}
	answer->done = item->done;
	answer->arg = item->arg;
	answer->index = item->index;
	answer->next = raftio->refused;
	raftio->refused = answer;
	free(item);
}

/* Nothing of the old generation is heard or answered any more. */
static void
drop_requests(struct raftio *raftio)
{
	struct item *item;

	while ((item = raftio->pending) != NULL) {
		raftio->pending = item->next;
		refuse_later(raftio, item, "outcome unknown: \"failoverctl "
		    "force-quorum\" was run");
	}
	while ((item = raftio_dequeue(raftio)) != NULL)
		if (item != raftio->tick)
			refuse_later(raftio, item, "the change was not "
			    "submitted: \"failoverctl force-quorum\" was run");
}

static int
append_forced(struct raft *forced, const struct command *command)
{
	uint8_t data[ENTRY_DATA_MAX];
	struct buf buf;

	buf_init(&buf, data, sizeof(data));
	command_encode(command, &buf);
	return buf.failed ? RAFT_E_TOO_LARGE :
	    raft_force_alone(forced, buf.data, buf.len);
}

/* The whole log counts, including the entries that are not applied yet. */
static int
append_seal(struct raftio *raftio, struct raft *forced,
    const struct command *command)
{
	struct command seal = { .type = CMD_SEAL, .time_us = command->time_us,
		.u.seal = { .cause = CAUSE_FORCED, .detect_ms = MS_UNKNOWN } };
	char errmsg[ERRMSG_MAX];

	(void)check_forced(raftio, forced, errmsg);
	if (!generation_needs_timeline(raftio->scratch,
	    command->u.generation.survivor_id))
		return 0;
	seal.based_on = raftio->scratch->version;
	seal.u.seal.epoch = state_next_epoch(raftio->scratch);
	return append_forced(forced, &seal);
}

/* An entry raises the generation by one, so each that was heard of needs one. */
static int
append_generations(struct raftio *raftio, struct raft *forced,
    const struct command *command)
{
	struct command step = { .type = CMD_SECTION,
		.time_us = raftio->world->wall_us(raftio->world) };
	uint64_t generation = raftio->identity.generation;
	int rc = 0;

	if (state_awaits_level(raftio->state))
		rc = append_forced(forced, LEVEL_COMMAND);
	generation_add_lost(raftio->state, command->u.generation.survivor_id,
	    step.time_us, &step.u.row);
	if (rc == 0)
		rc = append_forced(forced, &step);
	if (rc == 0)
		rc = append_seal(raftio, forced, command);
	step = *command;
	step.why[0] = '\0';
	while (rc == 0 && generation < raftio->superseded_by) {
		step.u.generation.generation = ++generation;
		rc = append_forced(forced, &step);
	}
	return rc != 0 ? rc : append_forced(forced, command);
}

int
raftio_force(struct raftio *raftio, const struct command *command,
    char *errmsg)
{
	struct store_identity mine = raftio->identity;
	const bool runs = raftio->superseded_by == 0;
	struct raft *forced = NULL;
	int rc = -1;

	snprintf(errmsg, ERRMSG_MAX, "%s", raftio->halted[0] != '\0' ?
	    raftio->halted : "this node is not a member of a cluster yet");
	if (!raftio->is_member || raftio->closed ||
	    (runs ? raftio->halted[0] != '\0' :
	    command->u.generation.generation <= raftio->superseded_by))
		return -1;
	if (raftio->writing || raftio->stepping || (runs &&
	    (raftio->disk_failing ||
	    raftio->raft.applied != raftio->state->applied))) {
		snprintf(errmsg, ERRMSG_MAX, "%s",
		    raft_strerror(RAFT_E_BUSY));
		return RAFT_E_BUSY;
	}
	forced = malloc(sizeof(*forced));
	if (forced == NULL)
		goto out;
	*forced = raftio->raft;
	rc = append_generations(raftio, forced, command);
	if (rc != 0) {
		snprintf(errmsg, ERRMSG_MAX, "%s", raft_strerror(rc));
		goto out;
	}
	rc = check_forced(raftio, forced, errmsg);
	if (rc != 0)
		goto out;
	mine.generation = command->u.generation.generation;
	mine.forced_by = mine.member_id;
	mine.superseded_by = 0;
	mine.promise = raftio->promise_wanted;
	rc = raftio_store(raftio, &mine, forced, errmsg);
	if (rc != 0)
		goto out;
	raftio->raft = *forced;
	drop_requests(raftio);
	raftio_enqueue_tick(raftio);
	raftio_wake(raftio);
out:
	free(forced);
	return rc;
}
