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
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "agent.h"
#include "execute.h"
#include "log.h"
#include "member_identity.h"

#define WAL_TOLD_MS	10000

static const struct heard_store *
store_of(const struct agent *agent, uint32_t member_id)
{
	unsigned i;

	for (i = 0; i < MEMBERS_MAX; i++)
		if (agent->local.stores[i].member_id == member_id)
			return &agent->local.stores[i];
	return NULL;
}

bool
standing_judge(const struct agent *agent, const struct peer_hello *hello,
    struct peer_refusal *refusal)
{
	const struct member *member = state_member(&agent->local.state,
	    hello->member_id);
	const struct heard_store *heard = store_of(agent, hello->member_id);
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
	    WORDS_WENT_BACK ": it is at write %llu and was at %llu; it "
	    "needs a new identity", hello->node,
	    (unsigned long long)hello->store_generation,
	    (unsigned long long)known);
	return false;
}

uint64_t
standing_start(const struct agent *agent, uint32_t member_id)
{
	const struct heard_store *heard = store_of(agent, member_id);

	return heard != NULL ? heard->agent_start : 0;
}

/* Room for one more: members that are gone leave theirs. */
static struct heard_store *
free_store(struct agent *agent)
{
	unsigned i;

	for (i = 0; i < MEMBERS_MAX; i++)
		if (agent->local.stores[i].member_id == 0 ||
		    state_member(&agent->local.state,
			agent->local.stores[i].member_id) == NULL)
			return &agent->local.stores[i];
	return NULL;
}

void
standing_heard(struct agent *agent, uint32_t member_id, uint64_t agent_start,
    uint64_t generation)
{
	struct heard_store *heard = NULL;
	unsigned i;

	if (member_id == 0)
		return;
	for (i = 0; i < MEMBERS_MAX && heard == NULL; i++)
		if (agent->local.stores[i].member_id == member_id)
			heard = &agent->local.stores[i];
	if (heard == NULL && (heard = free_store(agent)) == NULL)
		return;
	if (heard->member_id != member_id) {
		heard->generation = 0;
		heard->wal.value = 0;
	}
	heard->member_id = member_id;
	heard->agent_start = agent_start;
	if (generation > heard->generation)
		heard->generation = generation;
}

void
standing_frame(struct agent *agent, const struct agent_link *link,
    const uint8_t *data, size_t len)
{
	struct reader reader;
	uint64_t generation;
	unsigned i;
	lsn_t wal;

	reader_init(&reader, data, len);
	if (link == NULL || wire_get_store(&reader, &generation, &wal) != 0)
		return;
	standing_heard(agent, link->member_id, link->agent_start,
	    generation);
	for (i = 0; i < MEMBERS_MAX && lsn_is_known(wal); i++)
		if (agent->local.stores[i].member_id == link->member_id)
			agent->local.stores[i].wal = wal;
}

/* What this node would stream from. */
static lsn_t
own_wal(const struct agent *agent)
{
	struct report report;

	memset(&report, 0, sizeof(report));
	if (agent->server.probe != NULL)
		probe_fill_report(
		    agent->server.probe, agent->local.now, &report);
	return report.pg_role == PG_ROLE_PRIMARY ? report.flush_lsn :
	    lsn_max(report.receive_lsn, report.replay_lsn);
}

static void
tell(struct agent *agent, bool voters_only)
{
	uint8_t memory[32];
	struct buf buf;
	unsigned i;

	/* Whoever hears of it from us must never be greeted with less. */
	agent_set_hello(agent);
	buf_init(&buf, memory, sizeof(memory));
	wire_put_store(&buf, raftio_store_generation(agent->local.raftio),
	    own_wal(agent));
	for (i = 0; i < agent->local.link_count; i++) {
		const struct member *member = state_member(&agent->local.state,
		    agent->local.links[i].member_id);

		if (!voters_only || (member != NULL && member->voter))
			(void)peers_send(agent->local.peers,
			    agent->local.links[i].node, FRAME_STORE, buf.data,
			    buf.len);
	}
}

void
standing_speak(struct agent *agent)
{
	if (agent->local.peers == NULL || local_self(&agent->local) == 0 ||
	    raftio_store_generation(agent->local.raftio) == agent->store_sworn)
		return;
	agent->store_sworn = raftio_store_generation(agent->local.raftio);
	tell(agent, true);
}

/* As with a damaged store, but found out while running. */
static void
give_up(struct agent *agent)
{
	char errmsg[ERRMSG_MAX];
	unsigned i;

	agent->went_back = false;
	if (local_self(&agent->local) == 0)
		return;
	log_error("store", "the state in \"%s\" has gone back in time: a "
	    "member has heard of a later one; this node takes no part until "
	    "the coordinator has given it a new identity",
	    agent->local.conf.state_dir);
	if (agent_lose_state(agent, errmsg) != 0) {
		log_error("store", "%s", errmsg);
		abort();	/* without a store there is nothing to do */
	}
	execute_forget(agent->server.execute);
	agent_set_targets(agent);
	for (i = agent->local.link_count; i > 0; i--)
		peers_drop(agent->local.peers, agent->local.links[i - 1].node,
		    REFUSED_OTHER, "it has to be given a new identity");
}

void
standing_turn(struct agent *agent)
{
	int64_t since_ms =
	    monotime_diff_ms(agent->local.now, agent->store_told_at);

	if (agent->went_back)
		give_up(agent);
	if (agent->local.peers == NULL || local_self(&agent->local) == 0 ||
	    !(raftio_store_generation(agent->local.raftio) !=
			agent->store_told ?
		    since_ms >= agent->local.state.settings.heartbeat_ms :
		    since_ms >= WAL_TOLD_MS &&
			own_wal(agent).value != agent->wal_told.value))
		return;
	agent->wal_told = own_wal(agent);
	agent->store_told = raftio_store_generation(agent->local.raftio);
	agent->store_told_at = agent->local.now;
	tell(agent, false);
}
