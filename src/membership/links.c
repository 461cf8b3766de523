/*
 * links.c - who may have a link to this agent, and what a refusal by others
 * means here.
 */
#include "membership/links.h"

#include <stdio.h>
#include <string.h>

#include "core/mutant.h"
#include "lib/log.h"
#include "membership/link_ping.h"
#include "membership/state_rollback.h"

#define TARGETS_MS	3000	/* whom to dial, while somebody is missing */

#define OTHER_KEY	"the key of \"%s\" is not the one pinned for that " \
	"member"

struct agent_link *
links_find(struct local *local, const char *node)
{
	unsigned i;

	for (i = 0; i < local->link_count; i++)
		if (strcmp(local->links[i].node, node) == 0)
			return &local->links[i];
	return NULL;
}

static bool
is_current(const struct links *links)
{
	struct local *local = links->local;
	return raftio_may_decide(local->raftio) ||
	    (!monotime_is_never(links->current_since) && monotime_diff_ms(
	    local->now, links->current_since) > CURRENT_MS);
}

/*
 * Is our state the cluster's, or may it be behind?  While a node catches up,
 * its state goes through times in which today's members were strangers.
 */
static void
follow_currency(struct links *links)
{
	struct local *local = links->local;
	const struct raft *raft = raftio_raft(local->raftio);

	if (raft->leader == RAFT_NOBODY ||
	    local->state.applied != raft_last_index(raft))
		links->current_since = monotime_never();
	else if (monotime_is_never(links->current_since))
		links->current_since = local->now;
	links->follows = raft->leader != RAFT_NOBODY &&
	    (links->follows || is_current(links));
}

/* A removed member is told so, and gets nothing more. */
static void
drop_strangers(struct links *links)
{
	struct local *local = links->local;
	char reason[ERRMSG_MAX];
	unsigned i;

	if (!is_current(links))
		return;
	for (i = local->link_count; i > 0; i--) {
		const struct agent_link *link = &local->links[i - 1];
		const struct member *member = state_member_named(
		    &local->state, link->node);

		if (member != NULL && state_key_is_known(member,
		    link->key_hash))
			continue;
		if (member != NULL)
			snprintf(reason, sizeof(reason), OTHER_KEY,
			    link->node);
		else
			snprintf(reason, sizeof(reason), "\"%s\" "
			    WORDS_NOT_A_MEMBER " \"%s\"", link->node,
			    local->state.cluster);
		local->world->drop_link(local->world, link->node,
		    member != NULL ? REFUSED_OTHER : REFUSED_NOT_A_MEMBER,
		    reason);
	}
}

void
links_beat(struct links *links)
{
	const struct local *local = links->local;

	follow_currency(links);
	drop_strangers(links);
	link_ping_beat(links->local);
	if (local->link_count + 1 < local->state.member_count &&
	    monotime_diff_ms(local->now, links->targets_set) > TARGETS_MS)
		links_set_targets(links);
}

/*
 * With the member's own key it is the same host, whose state directory is from
 * before it got a new identity.  With another key its name was given away.
 */
static void
refuse_other_id(const struct local *local, const struct peer_hello *hello,
    const struct member *member, const uint8_t key_hash[KEY_HASH_LEN],
    struct peer_refusal *refusal)
{
	if (hello->member_id < member->id &&
	    state_key_is_known(member, key_hash)) {
		refusal->code = REFUSED_WENT_BACK;
		snprintf(refusal->text, sizeof(refusal->text), "the state of "
		    "\"%s\" " WORDS_WENT_BACK ": it is that of member %u, and "
		    "the node has since become member %u; it needs a new "
		    "identity", hello->node, hello->member_id, member->id);
		return;
	}
	refusal->code = REFUSED_ANOTHER_MEMBER;
	snprintf(refusal->text, sizeof(refusal->text), "\"%s\" "
	    WORDS_ANOTHER_MEMBER " %u of cluster \"%s\", but %u", hello->node,
	    hello->member_id, local->state.cluster, member->id);
}

static bool
on_accept(void *arg, const struct peer_hello *hello,
    const uint8_t key_hash[KEY_HASH_LEN], struct peer_refusal *refusal)
{
	struct links *links = arg;
	struct local *local = links->local;
	char *errmsg = refusal->text;
	const struct member *member;
	bool sure;

	if (hello->guest)
		return links->callbacks != NULL &&
		    links->callbacks->accepts_guest(links->arg, hello, errmsg);
	if (local->state.member_count == 0)
		return true;	/* no member yet: the CA's word is all */
	member = state_member_named(&local->state, hello->node);
	/* What was a member's key and is no more is no news from elsewhere. */
	sure = is_current(links) || state_key_is_revoked(&local->state,
	    key_hash);
	if (member == NULL && !sure)
		return true;
	if (member == NULL) {
		refusal->code = REFUSED_NOT_A_MEMBER;
		snprintf(errmsg, ERRMSG_MAX, "\"%s\" " WORDS_NOT_A_MEMBER
		    " \"%s\"", hello->node, local->state.cluster);
		return false;
	}
	/* Another number than ours is believed only when we may be behind. */
	if (hello->member_id != 0 && hello->member_id != member->id &&
	    hello->member_id < local->state.next_member_id) {
		refuse_other_id(local, hello, member, key_hash, refusal);
		return false;
	}
	/* A date ends no link, but nothing new begins with a wrong one. */
	if (hello->expired && member->phase == MEMBER_JOINING) {
		snprintf(errmsg, ERRMSG_MAX,
		    "the certificate of new member "
		    "\"%s\" is not valid by the clock of \"%s\": set the "
		    "clocks of both hosts",
		    hello->node, local->conf.node);
		return false;
	}
	/*
	 * A node that was disconnected may have missed a change of the member's
	 * key, so it accepts an unknown key.  A node that follows a coordinator
	 * refuses the key.  If a log entry that is not applied yet makes the
	 * key valid, the member is accepted when it connects again.
	 */
	if (!state_key_is_known(member, key_hash) && (sure || links->follows)) {
		snprintf(errmsg, ERRMSG_MAX, OTHER_KEY, hello->node);
		return false;
	}
	if (hello->level < local->state.level) {
		snprintf(errmsg, ERRMSG_MAX,
		    "the failoverd of \"%s\" "
		    "understands level %u, cluster \"%s\" is at level %u; "
		    "install a newer failoverd there",
		    hello->node, hello->level, local->state.cluster,
		    local->state.level);
		return false;
	}
	return standing_judge(local, hello, refusal);
}

#define EXPIRED_MS	3600000

/* Whose clock or certificate is wrong, failoverctl check tells. */
static void
say_expired(struct links *links, const char *node)
{
	struct local *local = links->local;
	struct command command;

	if (!raftio_is_leader(local->raftio) ||
	    (!monotime_is_never(links->expired_said) && monotime_diff_ms(
	    local->now, links->expired_said) < EXPIRED_MS))
		return;
	links->expired_said = local->now;
	memset(&command, 0, sizeof(command));
	command.type = CMD_EVENT;
	command.time_us = local_wall_us(local);
	snprintf(command.why, sizeof(command.why), "the certificate of %s is "
	    "not valid by the clock of %s; its links are kept, run "
	    "failoverctl check", node, local->conf.node);
	raftio_propose(local->raftio, &command, NULL, NULL);
}

static void
forget_refusals(struct links *links)
{
	memset(links->refused_by, 0, sizeof(links->refused_by));
	links->local->removed = false;
}

static void
on_up(void *arg, const struct peer_hello *hello)
{
	struct links *links = arg;
	struct local *local = links->local;
	struct agent_link *link = links_find(local, hello->node);

	if (hello->guest) {
		links->callbacks->guest_up(links->arg, hello);
		return;
	}
	if (link == NULL) {
		if (local->link_count == MEMBERS_MAX)
			return;
		link = &local->links[local->link_count++];
	}
	memset(link, 0, sizeof(*link));
	memcpy(link->node, hello->node, sizeof(link->node));
	link->member_id = hello->member_id;
	link->agent_start = hello->agent_start;
	memcpy(link->key_hash, hello->key_hash, KEY_HASH_LEN);
	link->lost = hello->lost;
	link->up_since = local->now;
	standing_heard(local, hello->member_id, hello->agent_start,
	    hello->store_generation);
	if (RULE_OFF("accepted-when-heard"))
		forget_refusals(links);
	log_info("link", "%s is connected", hello->node);
	if (hello->expired)
		say_expired(links, hello->node);
	local_ask_turn(local, TURN_REPORT);
}

/*
 * "Not a member", or "not that one", from a majority of the voters we know:
 * this node has been removed while it was away, and its name may have been
 * given again.  One alone may merely be behind.
 */
static void
on_refused(void *arg, const char *node, const struct peer_refusal *refusal)
{
	struct links *links = arg;
	struct local *local = links->local;
	const struct state *state = &local->state;
	uint32_t i, voters = 0, refusing = 0;

	if (refusal->code == REFUSED_WENT_BACK &&
	    state_member_named(state, node) != NULL) {
		links->went_back = true;
		local_ask_turn(local, TURN_NEWS);
	}
	if ((refusal->code != REFUSED_NOT_A_MEMBER &&
	    refusal->code != REFUSED_ANOTHER_MEMBER) || local->removed)
		return;
	for (i = 0; i < state->member_count; i++) {
		const struct member *member = &state->members[i];

		if (strcmp(member->name, node) == 0 && i < MEMBERS_MAX)
			links->refused_by[i] = member->id;
		if (!member->voter || member->id == local_self(local))
			continue;
		voters++;
		if (links->refused_by[i] == member->id)
			refusing++;
	}
	if (voters == 0 || refusing < quorum_majority(voters))
		return;
	local->removed = true;
	log_error("link", "this node was removed from cluster \"%s\": its "
	    "PostgreSQL is stopped, its data is kept", state->cluster);
	local_ask_turn(local, TURN_NEWS);
}

/* Only a member that we know has a word in this. */
static void
on_generation(void *arg, const struct peer_hello *hello,
    const uint8_t key_hash[KEY_HASH_LEN])
{
	struct links *links = arg;
	struct local *local = links->local;
	const struct member *member = state_member_named(&local->state,
	    hello->node);

	if (member == NULL || !state_key_is_known(member, key_hash))
		return;
	raftio_supersede(local->raftio, hello->generation);
	local_ask_turn(local, TURN_NEWS);
}

static void
on_down(void *arg, const char *node, const char *reason)
{
	struct links *links = arg;
	struct local *local = links->local;
	struct agent_link *link = links_find(local, node);

	log_info("link", "%s is disconnected: %s", node, reason);
	if (link != NULL)
		*link = local->links[--local->link_count];
	if (links->callbacks != NULL)
		links->callbacks->down(links->arg, node);
	local_ask_turn(local, TURN_NEWS);
}

static void
on_frame(void *arg, const char *node, uint8_t type, const uint8_t *data,
    size_t len)
{
	struct links *links = arg;
	struct agent_link *link = links_find(links->local, node);

	/* A link is up here before a caller has judged us, and may refuse. */
	if (link != NULL && !link->heard) {
		link->heard = true;
		forget_refusals(links);
	}
	links->frame(links->arg, node, type, data, len);
}

const struct peer_callbacks links_peer_callbacks = {
	on_accept, on_up, on_down, on_frame, on_refused, on_generation
};

void
links_make_hello(const struct local *local, struct peer_hello *hello)
{
	const struct store_identity *identity =
	    raftio_identity(local->raftio);

	memset(hello, 0, sizeof(*hello));
	memcpy(hello->node, local->conf.node, sizeof(hello->node));
	memcpy(
	    hello->cluster, local->conf.cluster, sizeof(hello->cluster));
	memcpy(hello->cluster_id, identity->cluster_id,
	    sizeof(hello->cluster_id));
	hello->generation = identity->generation;
	hello->level = local->world->level;
	hello->member_id = identity->member_id;
	hello->agent_start = local->start_ns;
	hello->store_generation = raftio_store_generation(local->raftio);
	hello->lost = local->lost_state;
	memcpy(hello->advertise, local->conf.advertise,
	    sizeof(hello->advertise));
}

void
links_set_hello(struct local *local)
{
	struct peer_hello hello;

	links_make_hello(local, &hello);
	local->world->set_hello(local->world, &hello);
}

void
links_set_targets(struct links *links)
{
	struct local *local = links->local;
	struct peer_target targets[MEMBERS_MAX];
	const struct state *state = &local->state;
	unsigned i, count = 0;

	memset(targets, 0, sizeof(targets));
	for (i = 0; i < state->member_count; i++) {
		/*
		 * Of two members the one with the smaller name dials; both
		 * do while there is no link, since the other may have lost
		 * its state and know of nobody.
		 */
		if (strcmp(local->conf.node, state->members[i].name) ==
			0 ||
		    (strcmp(local->conf.node, state->members[i].name) >
			    0 &&
			links_find(local, state->members[i].name) != NULL))
			continue;
		memcpy(targets[count].node, state->members[i].name,
		    sizeof(targets[count].node));
		memcpy(targets[count].address, state->members[i].address,
		    sizeof(targets[count].address));
		count++;
	}
	if (state->member_count == 0)
		for (i = 0; i < local->conf.peer_count; i++)
			memcpy(targets[count++].address,
			    local->conf.peers[i],
			    sizeof(targets[0].address));
	links->targets_set = local_clock(local);
	local->world->set_targets(local->world, targets, count);
	links_set_hello(local);
}

void
links_drop_all(struct local *local, const char *reason)
{
	unsigned i;

	links_set_hello(local);
	for (i = local->link_count; i > 0; i--)
		local->world->drop_link(local->world, local->links[i - 1].node,
		    REFUSED_OTHER, reason);
}

void
links_hand_over(struct local *local)
{
	uint32_t i;

	if (!raftio_is_leader(local->raftio))
		return;
	for (i = 0; i < local->state.member_count; i++) {
		const struct member *member = &local->state.members[i];

		if (!member->voter || member->id == local_self(local) ||
		    links_find(local, member->name) == NULL)
			continue;
		log_info("agree", "handing the coordinator over to %s",
		    member->name);
		raftio_transfer(local->raftio, member->id);
		return;
	}
}
