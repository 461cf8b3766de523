/*
 * state_rollback.c - has the disk of a member gone back in time?
 *
 * A state directory that was restored from a backup or a snapshot has
 * forgotten votes, promises and entries.  Its store's generation, which rises
 * with every write, tells: every agent greets with it, tells the others when
 * it has risen, and remembers the highest one heard of each member.  Those who
 * vote are told before anybody hears what rests on the write: a disk that
 * forgets no more than that is found out as well.  A member that comes back
 * with a lower one is refused, and then does what a node does that has lost its
 * state: it waits for a new identity.
 *
 * What is remembered is volatile: to store it would itself be a write, and so
 * a generation, at everybody.  The coordinator has it noted in the replicated
 * state now and then, which is for a whole cluster that was stopped.  So a
 * step back of less than that shows only while somebody has been up since;
 * nothing shows when all went back together, to one moment.
 *
 * Within one run of an agent the store is only written: greetings of one run
 * may overtake each other and prove nothing.
 */
#include "membership/state_rollback.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/member_identity.h"
#include "core/mutant.h"
#include "lib/log.h"
#include "net/wire.h"

#define WAL_TOLD_MS	10000

static const struct heard_store *
store_of(const struct local *local, uint32_t member_id)
{
	unsigned i;

	for (i = 0; i < MEMBERS_MAX; i++)
		if (local->stores[i].member_id == member_id)
			return &local->stores[i];
	return NULL;
}

bool
standing_judge(const struct local *local, const struct peer_hello *hello,
    struct peer_refusal *refusal)
{
	const struct member *member = state_member(&local->state,
	    hello->member_id);
	const struct heard_store *heard = store_of(local, hello->member_id);
	struct welcome_store store = { 0 };
	uint64_t known;

	store.member_id = hello->member_id;
	store.lost = hello->lost;
	store.agent_start = hello->agent_start;
	store.generation = hello->store_generation;
	store.noted = member != NULL ? member->store_generation : 0;
	if (heard != NULL) {
		store.heard = heard->generation;
		store.heard_start = heard->agent_start;
	}
	known = welcome_went_back(&store);
	if (known == 0)
		return true;
	refusal->code = REFUSED_WENT_BACK;
	snprintf(refusal->text, sizeof(refusal->text), "the state of \"%s\" "
	    "has gone back in time: its state file is an old copy (version %llu, "
	    "but %llu was seen earlier), so the node needs a new member ID",
	    hello->node,
	    (unsigned long long)hello->store_generation,
	    (unsigned long long)known);
	return false;
}

uint64_t
standing_start(const struct local *local, uint32_t member_id)
{
	const struct heard_store *heard = store_of(local, member_id);

	return heard != NULL ? heard->agent_start : 0;
}

/* Room for one more: members that are gone leave theirs. */
static struct heard_store *
free_store(struct local *local)
{
	unsigned i;

	for (i = 0; i < MEMBERS_MAX; i++)
		if (local->stores[i].member_id == 0 ||
		    state_member(&local->state,
			local->stores[i].member_id) == NULL)
			return &local->stores[i];
	return NULL;
}

void
standing_heard(struct local *local, uint32_t member_id, uint64_t agent_start,
    uint64_t generation)
{
	struct heard_store *heard = NULL;
	unsigned i;

	if (member_id == 0)
		return;
	for (i = 0; i < MEMBERS_MAX && heard == NULL; i++)
		if (local->stores[i].member_id == member_id)
			heard = &local->stores[i];
	if (heard == NULL && (heard = free_store(local)) == NULL)
		return;
	if (heard->member_id != member_id) {
		heard->generation = 0;
		heard->wal.value = 0;
		heard->last_frame = monotime_never();
	}
	heard->member_id = member_id;
	heard->agent_start = agent_start;
	if (generation > heard->generation)
		heard->generation = generation;
}

void
standing_link_ended(struct local *local, const struct agent_link *link)
{
	unsigned i;

	for (i = 0; i < MEMBERS_MAX && link->member_id != 0; i++)
		if (local->stores[i].member_id == link->member_id &&
		    monotime_before(local->stores[i].last_frame,
		    link->last_frame))
			local->stores[i].last_frame = link->last_frame;
}

monotime_t
standing_last_frame(const struct local *local, uint32_t member_id)
{
	const struct heard_store *heard = store_of(local, member_id);
	monotime_t last = heard != NULL ? heard->last_frame : monotime_never();
	unsigned i;

	for (i = 0; i < local->link_count; i++)
		if (local->links[i].member_id == member_id &&
		    monotime_before(last, local->links[i].last_frame))
			last = local->links[i].last_frame;
	return last;
}

void
standing_frame(struct local *local, const struct agent_link *link,
    const uint8_t *data, size_t len)
{
	struct reader reader;
	uint64_t generation;
	unsigned i;
	lsn_t wal;

	reader_init(&reader, data, len);
	if (link == NULL || wire_get_store(&reader, &generation, &wal) != 0)
		return;
	standing_heard(local, link->member_id, link->agent_start,
	    generation);
	for (i = 0; i < MEMBERS_MAX && lsn_is_known(wal); i++)
		if (local->stores[i].member_id == link->member_id)
			local->stores[i].wal = wal;
}

static lsn_t
own_wal(const struct standing *standing)
{
	return standing->callbacks->own_wal(standing->arg);
}

static void
tell(struct standing *standing, bool voters_only)
{
	struct local *local = standing->local;
	uint8_t memory[32];
	struct buf buf;
	unsigned i;

	/* Whoever hears of it from us must never be greeted with less. */
	links_set_hello(local);
	buf_init(&buf, memory, sizeof(memory));
	wire_put_store(&buf, raftio_store_generation(local->raftio),
	    own_wal(standing));
	for (i = 0; i < local->link_count; i++) {
		const struct member *member = state_member(&local->state,
		    local->links[i].member_id);

		if (!voters_only || (member != NULL && member->voter))
			(void)local->world->send(local->world,
			    local->links[i].node, FRAME_STORE, buf.data,
			    buf.len);
	}
}

void
standing_speak(struct standing *standing)
{
	struct local *local = standing->local;
	if (local_self(local) == 0 ||
	    raftio_store_generation(local->raftio) == standing->store_sworn ||
	    RULE_OFF("store-sworn"))
		return;
	standing->store_sworn = raftio_store_generation(local->raftio);
	tell(standing, true);
}

void
standing_start_anew(struct standing *standing)
{
	standing->links->current_since = monotime_never();
	standing->links->follows = false;
	standing->links->first_followed = monotime_never();
	standing->callbacks->forget(standing->arg);
	links_set_targets(standing->links);
	links_drop_all(standing->local, "this node needs a new member ID");
}

void
standing_discard(struct standing *standing)
{
	char errmsg[ERRMSG_MAX];

	if (local_lose_state(standing->local, errmsg) != 0) {
		log_error("store", "%s", errmsg);
		abort();	/* without a store there is nothing to do */
	}
	standing_start_anew(standing);
}

/* As with a damaged store, but found out while running. */
static void
give_up(struct standing *standing)
{
	struct local *local = standing->local;

	standing->links->went_back = false;
	if (local_self(local) == 0 || local->history_lost)
		return;
	log_error("store", "the state in \"%s\" has gone back in time: the "
	    "state file is an old copy, so this node stays inactive until the "
	    "coordinator readmits the node as a new member",
	    local->conf.state_dir);
	standing_discard(standing);
}

void
standing_turn(struct standing *standing)
{
	struct local *local = standing->local;
	int64_t since_ms =
	    monotime_diff_ms(local->now, standing->store_told_at);

	if (standing->links->went_back)
		give_up(standing);
	if (local_self(local) == 0 ||
	    !(raftio_store_generation(local->raftio) !=
			standing->store_told ?
		    since_ms >= local->state.settings.heartbeat_ms :
		    since_ms >= WAL_TOLD_MS &&
			own_wal(standing).value != standing->wal_told.value))
		return;
	standing->wal_told = own_wal(standing);
	standing->store_told = raftio_store_generation(local->raftio);
	standing->store_told_at = local->now;
	tell(standing, false);
}
