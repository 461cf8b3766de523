/*
 * raftio_effects.c - what one step of the core has to do with the world.
 *
 * Carries out send, restore, apply and notify, in this order, once what they
 * say is on the disk.  Only a leader's appends may go ahead, so that its
 * followers write at the same time.  Must never apply what it does not know:
 * it halts.
 */
#include "consensus/raftio.h"

#include <assert.h>
#include <stdio.h>

#include "core/shorten.h"
#include "lib/log.h"
#include "raftio_internal.h"

static unsigned long long
ull(uint64_t value)
{
	return value;
}

void
raftio_send(struct raftio *raftio, bool ahead)
{
	const struct raft_effects *effects = &raftio->effects;
	uint32_t i;

	for (i = 0; i < effects->message_count; i++) {
		const struct raft_message *message = &effects->messages[i];
		struct buf buf;

		if (raft_goes_ahead(&raftio->raft, message) != ahead)
			continue;
		buf_init(&buf, raftio->frame, sizeof(raftio->frame));
		wire_put_raft(&buf, message);
		if (buf.failed) {
			log_error("raft", "a Raft message of type %u for "
			    "member %u is too large to send",
			    (unsigned int)message->type, message->to);
			continue;
		}
		raftio->callbacks.send(raftio->arg, message->to, buf.data,
		    buf.len);
	}
}

/* Met something that this program does not know: takes part no longer. */
static void
halt(struct raftio *raftio, const char *why)
{
	snprintf(raftio->halted, sizeof(raftio->halted), "%s", why);
	log_error("raft", "this node no longer takes part in votes or "
	    "decisions: %s. Install a newer failoverd on this node.", why);
}

static void
restore_state(struct raftio *raftio)
{
	const struct raft *raft = &raftio->raft;
	char errmsg[ERRMSG_MAX], why[ERRMSG_MAX];
	struct reader reader;

	reader_init(&reader, raft->snapshot, raft->snapshot_len);
	if (state_decode_at(
		raftio->scratch, raftio->world->level, &reader, errmsg) != 0) {
		shorten_format(why, sizeof(why), "could not load the Raft "
		    "snapshot at log index %llu: %s",
		    ull(raft->snapshot_index), errmsg);
		halt(raftio, why);
		return;
	}
	if (raftio->scratch->applied != raft->snapshot_index) {
		shorten_format(why, sizeof(why),
		    "the Raft snapshot is labeled with log index %llu, but "
		    "contains the cluster state at index %llu",
		    ull(raft->snapshot_index),
		    ull(raftio->scratch->applied));
		halt(raftio, why);
		return;
	}
	*raftio->state = *raftio->scratch;
	raftio_retime(raftio);
	log_info("raft", "restored the cluster state from a Raft snapshot at "
	    "log index %llu",
	    ull(raft->snapshot_index));
	raftio->callbacks.restored(raftio->arg);
}

static void
apply_entries(struct raftio *raftio)
{
	uint64_t index;

	if (raftio->effects.apply_first == 0)
		return;
	for (index = raftio->effects.apply_first;
	    index <= raftio->effects.apply_last; index++) {
		const struct raft_entry *entry;
		char why[TEXT_MAX_LEN + 1];
		bool effect, unknown;

		entry = raft_entry_at(&raftio->raft, index);
		assert(entry != NULL);
		effect = state_apply_at(raftio->state, entry, index,
		    raftio->world->level, why, &unknown);
		if (unknown) {
			halt(raftio, why);
			return;
		}
		raftio_retime(raftio);
		raftio->callbacks.applied(raftio->arg, entry, index, effect,
		    why);
		raftio_resolve_pending(raftio, index, entry->term, effect, why);
	}
}

void
raftio_notify(struct raftio *raftio)
{
	const struct raft *raft = &raftio->raft;

	if (raftio->halted[0] != '\0')
		raftio_give_up(raftio, "outcome unknown: this node needs a "
		    "newer failoverd");
	if (raft->role != RAFT_LEADER || raft->term != raftio->term)
		raftio_give_up(raftio, "outcome unknown: this node stopped "
		    "being the coordinator before a majority had stored the "
		    "change");
	if (raft->role == raftio->role && raft->leader == raftio->leader &&
	    raft->term == raftio->term)
		return;
	raftio->role = raft->role;
	raftio->leader = raft->leader;
	raftio->term = raft->term;
	if (raft->role == RAFT_LEADER) {
		log_info("raft", "became the coordinator in election term %llu",
		    ull(raft->term));
		raftio_propose_founding(raftio);
	} else if (raft->leader != RAFT_NOBODY) {
		log_info("raft", "%s is the coordinator in election term %llu",
		    state_name(raft->leader, raftio->state), ull(raft->term));
	} else {
		log_info("raft", "no coordinator is known in election term "
		    "%llu",
		    ull(raft->term));
	}
	raftio->callbacks.role(raftio->arg);
}

void
raftio_carry_out(struct raftio *raftio)
{
	/* Out of it since the write began: nothing leaves this node. */
	if (raftio->halted[0] != '\0') {
		raftio_notify(raftio);
		return;
	}
	raftio_send(raftio, false);
	if (raftio->effects.restore)
		restore_state(raftio);
	if (raftio->halted[0] == '\0')
		apply_entries(raftio);
	raftio_notify(raftio);
	raftio_propose_level(raftio);
}
