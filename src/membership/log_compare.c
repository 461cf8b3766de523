/*
 * log_compare.c - exchanges marks of the replicated log with the peers.
 *
 * A node gives up its history only at the word of a coordinator that has a
 * majority, because only such a coordinator can admit the node again.
 * That majority must also have a primary.  Otherwise the node's history may be the
 * only one that fits the data, and force-quorum can still go on with it.
 */
#include "membership/log_compare.h"

#include <string.h>

#include "core/mutant.h"
#include "core/shorten.h"
#include "lib/log.h"
#include "net/wire.h"

/* A voter that has committed more has this many election timeouts to be elected. */
#define ELECTIONS_DEFERRED 5
/* After this time with a coordinator, clients may rely on what it has decided. */
#define GONE_ON_MS 3000

static bool
could_admit(const struct local *local, const struct peer_hello *hello)
{
	const struct member *member = state_member_named(&local->state,
	    hello->node);

	return raftio_may_decide(local->raftio) &&
	    (local->has_primary || RULE_OFF("history-needs-primary")) &&
	    member != NULL && state_key_is_known(member, hello->key_hash);
}

static void
send_mark(struct local *local, struct agent_link *link)
{
	const struct raft *raft = raftio_raft(local->raftio);
	struct log_news news = { .differs = link->history.differs,
		.decides = link->history.differs &&
		    could_admit(local, &link->hello) };
	uint8_t memory[128];
	struct buf buf;

	log_mark_of(raft, &local->state, &news.mark);
	for (uint32_t i = 0; i < raft->progress_count; i++)
		if (raft->role == RAFT_LEADER &&
		    raft->progress[i].id == link->member_id) {
			news.term = raft->term;
			news.acknowledged = raft->progress[i].match;
		}
	link->history.told_applied = news.mark.applied;
	buf_init(&buf, memory, sizeof(memory));
	wire_put_log_mark(&buf, &news);
	(void)local->world->send(local->world, link->node, FRAME_LOG_MARK,
	    buf.data, buf.len);
}

/* Right after force-quorum, the log is in a later generation than the state. */
static bool
is_comparable(const struct local *local, const struct agent_link *link)
{
	return local_self(local) != 0 && link->member_id != 0 &&
	    link->hello.generation ==
	    raftio_identity(local->raftio)->generation;
}

void
log_compare_greet(struct local *local, struct agent_link *link)
{
	if (is_comparable(local, link))
		send_mark(local, link);
}

static void
give_up_history(struct local *local, const char *coordinator)
{
	if (local->history_lost || local_self(local) == 0)
		return;
	local->history_lost = true;
	log_error("agree",
	    "the majority around %s has another history of the cluster, "
	    "because nodes were reverted to snapshots: this node rejoins with "
	    "a new member ID, and keeps its data",
	    coordinator);
	local_ask_turn(local, TURN_CHANGE);
}

static void
compare(struct local *local, struct agent_link *link, bool peer_differs)
{
	const struct reign *reign = state_reign(&local->state);
	struct acknowledged *acknowledged = &local->wal_memory.cluster;

	if (link->history.differs ||
	    !(peer_differs ||
		log_mark_differs(raftio_raft(local->raftio), &local->state,
		    &link->history.mark)))
		return;
	link->history.differs = true;
	log_warning("agree",
	    "the cluster log of %s has diverged from that of this node",
	    link->node);
	/* The peer may have announced a position in an epoch of its own history. */
	if (reign != NULL && acknowledged->position.epoch > reign->epoch)
		memset(acknowledged, 0, sizeof(*acknowledged));
	send_mark(local, link);
}

void
log_compare_frame(struct links *links, struct agent_link *link,
    const uint8_t *data, size_t len)
{
	struct local *local = links->local;
	struct log_news news;
	struct reader reader;

	reader_init(&reader, data, len);
	if (wire_get_log_mark(&reader, &news) != 0 ||
	    !is_comparable(local, link))
		return;
	link->history.mark = news.mark;
	compare(local, link, news.differs);
	if (link->history.differs &&
	    log_mark_prevails(raftio_raft(local->raftio), &local->state,
		link->member_id, &news))
		give_up_history(local, link->node);
	if (!link->history.differs &&
	    log_mark_is_forgotten(raftio_raft(local->raftio), &news))
		links->went_back = true;
}

/*
 * A node that lacks a committed entry can be elected only by a reverted majority.
 * If the peer is elected instead, nothing is lost.
 */
static bool
should_lead_instead(const struct local *local, const struct agent_link *link)
{
	const struct raft *raft = raftio_raft(local->raftio);

	return raft->leader == RAFT_NOBODY && !link->history.differs &&
	    link->history.mark.applied > raft_last_index(raft) &&
	    raft_is_voter(&raft->config, link->member_id) &&
	    monotime_diff_ms(local->now, link->up_since) <
	    ELECTIONS_DEFERRED * local->state.settings.election_ms &&
	    !RULE_OFF("history-leads");
}

void
log_compare_beat(struct local *local)
{
	for (unsigned i = 0; i < local->link_count; i++) {
		struct agent_link *link = &local->links[i];

		if (!is_comparable(local, link))
			continue;
		compare(local, link, false);
		if (link->history.differs ||
		    link->history.told_applied != local->state.applied)
			send_mark(local, link);
		if (should_lead_instead(local, link))
			raftio_defer_election(local->raftio);
	}
}

/* ---- peers that refuse a link because they remember more ---- */

bool
log_compare_judge(struct links *links, const struct peer_hello *hello,
    bool accepted, struct peer_refusal *refusal)
{
	const struct local *local = links->local;

	if (!accepted && refusal->code == REFUSED_WENT_BACK &&
	    local_coordinator(local) == 0)
		refusal->code = REFUSED_WENT_BACK_ALONE;
	if (!accepted || strcmp(hello->node, links->remembers_more) != 0)
		return accepted;
	if (hello->member_id == 0 || !could_admit(local, hello)) {
		links->remembers_more[0] = '\0';
		return true;
	}
	refusal->code = REFUSED_OTHER_HISTORY;
	shorten_format(refusal->text, sizeof(refusal->text),
	    "the majority has lost the history that \"%s\" remembers, and has "
	    "gone on without it",
	    hello->node);
	return false;
}

void
log_compare_refused(struct links *links, const char *node,
    const struct peer_refusal *refusal)
{
	struct local *local = links->local;

	if (state_member_named(&local->state, node) == NULL)
		return;
	if (refusal->code == REFUSED_OTHER_HISTORY &&
	    local_coordinator(local) == 0)
		give_up_history(local, node);
	if (refusal->code != REFUSED_WENT_BACK_ALONE)
		return;
	if (!monotime_is_never(links->first_followed) &&
	    monotime_diff_ms(local->now, links->first_followed) >= GONE_ON_MS &&
	    !RULE_OFF("history-gone-on")) {
		shorten_copy(links->remembers_more,
		    sizeof(links->remembers_more), node);
		return;
	}
	links->went_back = true;
	local_ask_turn(local, TURN_CHANGE);
}
