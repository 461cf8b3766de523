/*
 * generations.c - takes an agent from one generation of the cluster to a later one.
 *
 * A member never carries a vote, a promise or a running PostgreSQL from one
 * generation into the next.
 */
#include "membership/generations.h"

#include <stdlib.h>
#include <string.h>

#include "core/generation.h"
#include "core/mutant.h"
#include "core/shorten.h"
#include "core/sites.h"
#include "lib/log.h"
#include "membership/link_ping.h"
#include "membership/site_contact.h"

/* A node with a new member ID waits so long for a coordinator to send the state. */
#define STATE_AWAITED_MS 10000

void
generations_note(const struct local *local, struct other_side *side,
    const char *node)
{
	shorten_copy(side->node, sizeof(side->node), node);
	side->heard = local_clock(local);
}

static bool
keeps_members(const struct state *state)
{
	return (sites_in_effect(state) || state->forced.survivor_id != 0) &&
	    !RULE_OFF("given-up-rejoins");
}

static bool
has_no_state(const struct local *local)
{
	return local->state.member_count == 0 &&
	    raft_last_index(raftio_raft(local->raftio)) == 0 &&
	    (local->lost_state || local_self(local) != 0 ||
		raftio_identity(local->raftio)->forced_by != 0);
}

static bool
is_believed(const struct local *local, const struct peer_hello *hello,
    const uint8_t key_hash[KEY_HASH_LEN])
{
	const struct state *state = &local->state;
	struct generation_claim claim = { .node = hello->node,
		.key_hash = key_hash,
		.forced_by = hello->forced_by,
		.is_expired = hello->expired };

	for (uint32_t i = 0; i < state->member_count; i++)
		claim.is_present[i] = state->members[i].id ==
			local_self(local) ||
		    link_ping_reaches(local, state->members[i].name);
	return generation_is_believed(state, &claim);
}

void
generations_hear(void *arg, const struct peer_hello *hello,
    const uint8_t key_hash[KEY_HASH_LEN])
{
	struct links *links = arg;
	struct local *local = links->local;
	struct generations *known = &local->generations;
	const struct store_identity *own = raftio_identity(local->raftio);
	struct peer_refusal refusal;

	if (hello->generation < own->generation)
		return;
	/* force-quorum on a copy must not stop the cluster that it was copied from. */
	if (!callers_judge(links, hello, &refusal))
		return;
	/* Without a state there are no keys to compare, and nothing to stop. */
	if (has_no_state(local)) {
		if (hello->generation > links->next_generation)
			links->next_generation = hello->generation;
	} else if (!is_believed(local, hello, key_hash)) {
		if (!hello->lost && local->state.member_count > 0)
			generations_note(local, &known->stranger, hello->node);
	} else if (hello->generation > own->generation) {
		raftio_supersede(local->raftio, hello->generation);
		if (!keeps_members(&local->state) &&
		    hello->generation == raftio_superseded_by(local->raftio))
			generations_note(local, &known->successor, hello->node);
	} else if (raftio_superseded_by(local->raftio) == 0) {
		const bool yields = generation_yields(own->forced_by,
		    hello->forced_by);

		/* Of several rivals, one that stops this side is remembered. */
		if (!yields && local_yields(local))
			return;
		known->yields = yields;
		known->is_removed = false;
		generations_note(local, &known->rival, hello->node);
	}
	local_ask_turn(local, TURN_CHANGE);
}

bool
generations_has_removed(void *arg, const struct peer_hello *hello,
    struct peer_refusal *refusal)
{
	const struct local *local = ((struct links *)arg)->local;

	if (hello->generation < raftio_identity(local->raftio)->generation ||
	    !site_contact_hears_coordinator(local) || local_yields(local) ||
	    is_believed(local, hello, hello->key_hash) ||
	    (state_member(&local->state, hello->forced_by) != NULL &&
		!state_key_is_revoked(&local->state, hello->key_hash)) ||
	    RULE_OFF("removed-side-yields"))
		return false;
	refusal->code = REFUSED_FORCED_REMOVED;
	shorten_format(refusal->text, sizeof(refusal->text),
	    "the majority around \"%s\" does not accept the key of \"%s\", and "
	    "goes on in spite of force-quorum",
	    local->conf.node, hello->node);
	return true;
}

void
generations_yield_to(struct local *local, const char *node)
{
	if (!generation_yields_to_removal(&local->state, node,
		local_wall_us(local)))
		return;
	local->generations.yields = local->generations.is_removed = true;
	generations_note(local, &local->generations.rival, node);
	local_ask_turn(local, TURN_CHANGE);
}

/* ---- changing the identity ---- */

static void
note_change(struct local *local, const char *errmsg)
{
	/* An agent without a store can do nothing. */
	if (local->raftio == NULL) {
		log_error("store", "%s", errmsg);
		abort();
	}
	local->generations = (struct generations){ .since = local_clock(local),
		.has_changed = true };
	local->site_wait = (struct site_wait){ 0 };
	local->removed = false;
	/* The remembered positions may belong to epochs that were given up. */
	memset(&local->wal_memory, 0, sizeof(local->wal_memory));
	local_ask_turn(local, TURN_CHANGE);
}

void
generations_leave(struct local *local)
{
	const uint64_t written = raftio_store_generation(local->raftio);
	char errmsg[ERRMSG_MAX];

	raftio_free(local->raftio);
	local->raftio = raftio_new(local->world, local->conf.state_dir,
	    &local->state, &(struct store_identity){ 0 }, written, NULL, 0,
	    local->raft_callbacks, local->raft_arg, errmsg);
	local->log_at_start = 0;
	note_change(local, errmsg);
	raftio_keep_former_store(local->raftio);
}

void
generations_reopen(struct local *local)
{
	char errmsg[ERRMSG_MAX];

	raftio_free(local->raftio);
	local->raftio = NULL;
	(void)local_open_store(local, local->raft_callbacks, local->raft_arg,
	    errmsg);
	note_change(local, errmsg);
}

static void
await_state(struct local *local)
{
	if (site_contact_hears_coordinator(local) ||
	    state_member(&local->state, local_self(local)) != NULL)
		local->generations.since = local->now;
	if (monotime_diff_ms(local->now, local->generations.since) <
	    STATE_AWAITED_MS)
		return;
	log_warning("join",
	    "no coordinator has sent the state of the new generation, so this "
	    "node asks for a member ID again");
	/* One run of an agent would be given the same member ID a second time. */
	local->start_ns++;
	generations_reopen(local);
}

static void
follow_without_state(struct local *local, uint64_t heard)
{
	const uint64_t own = raftio_identity(local->raftio)->generation;
	char errmsg[ERRMSG_MAX];

	if (own == 0)
		return;
	if (local->lost_state)
		memset(&local->wal_memory, 0, sizeof(local->wal_memory));
	/* A write that fails is repeated. */
	if (heard > own &&
	    (local_enter_generation(local, heard, errmsg) == 0 ||
		local->raftio == NULL))
		note_change(local, errmsg);
}

static void
ask_for_member_id(struct standing *standing, bool is_stopped)
{
	struct local *local = standing->local;
	const uint64_t later = raftio_identity(local->raftio)->superseded_by;

	if (later <= local->generations.awaited ||
	    !keeps_members(&local->state) ||
	    (!is_stopped && !RULE_OFF("stopped-before-rejoining")))
		return;
	log_info("join", "this node waits for a member ID of generation %llu",
	    (unsigned long long)later);
	local->generations = (struct generations){ .awaited = later,
		.since = local->now };
	standing_start_anew(standing);
}

bool
generations_turn(struct standing *standing, bool is_stopped)
{
	struct local *local = standing->local;

	/* The state may have been discarded for another reason meanwhile. */
	if (raftio_superseded_by(local->raftio) == 0)
		local->generations.awaited = 0;
	if (raftio_replace_former_store(local->raftio))
		await_state(local);
	else if (has_no_state(local))
		follow_without_state(local, standing->links->next_generation);
	else if (!local->generations.has_changed)
		ask_for_member_id(standing, is_stopped);
	if (!local->generations.has_changed)
		return false;
	local->generations.has_changed = false;
	standing_start_anew(standing);
	return true;
}
