/*
 * links.c - who may have a link to this agent, and what a refusal by others
 * means here.
 */
#include <stdio.h>
#include <string.h>

#include "agent.h"
#include "log.h"

#define OTHER_KEY	"the key of \"%s\" is not the one pinned for that " \
	"member"

struct agent_link *
links_find(struct agent *agent, const char *node)
{
	unsigned i;

	for (i = 0; i < agent->local.link_count; i++)
		if (strcmp(agent->local.links[i].node, node) == 0)
			return &agent->local.links[i];
	return NULL;
}

static bool
find_link_of(const struct agent *agent, const char *node)
{
	unsigned i;

	for (i = 0; i < agent->local.link_count; i++)
		if (strcmp(agent->local.links[i].node, node) == 0)
			return true;
	return false;
}

/*
 * Is our state the cluster's, or may it be behind?  While a node catches up,
 * its state goes through times in which today's members were strangers.
 */
void
links_follow_currency(struct agent *agent)
{
	const struct raft *raft = raftio_raft(agent->local.raftio);

	if (raft->leader == RAFT_NOBODY ||
	    agent->local.state.applied != raft_last_index(raft))
		agent->current_since = monotime_never();
	else if (monotime_is_never(agent->current_since))
		agent->current_since = agent->local.now;
}

static bool
is_current(const struct agent *agent)
{
	return raftio_may_decide(agent->local.raftio) ||
	    (!monotime_is_never(agent->current_since) && monotime_diff_ms(
	    agent->local.now, agent->current_since) > CURRENT_MS);
}

/* A removed member is told so, and gets nothing more. */
void
links_drop_strangers(struct agent *agent)
{
	char reason[ERRMSG_MAX];
	unsigned i;

	if (agent->local.peers == NULL || !is_current(agent))
		return;
	for (i = agent->local.link_count; i > 0; i--) {
		const struct agent_link *link = &agent->local.links[i - 1];
		const struct member *member = state_member_named(
		    &agent->local.state, link->node);

		if (member != NULL && state_key_is_known(member,
		    link->key_hash))
			continue;
		if (member != NULL)
			snprintf(reason, sizeof(reason), OTHER_KEY,
			    link->node);
		else
			snprintf(reason, sizeof(reason), "\"%s\" "
			    WORDS_NOT_A_MEMBER " \"%s\"", link->node,
			    agent->local.state.cluster);
		peers_drop(agent->local.peers, link->node, member != NULL ?
		    REFUSED_OTHER : REFUSED_NOT_A_MEMBER, reason);
	}
}

bool
links_accept(void *arg, const struct peer_hello *hello,
    const uint8_t key_hash[KEY_HASH_LEN], struct peer_refusal *refusal)
{
	struct agent *agent = arg;
	char *errmsg = refusal->text;
	const struct member *member;
	bool sure;

	if (hello->guest)
		return guests_accept(&agent->membership.guests, hello, errmsg);
	if (agent->local.state.member_count == 0)
		return true;	/* no member yet: the CA's word is all */
	member = state_member_named(&agent->local.state, hello->node);
	/* What was a member's key and is no more is no news from elsewhere. */
	sure = is_current(agent) || state_key_is_revoked(&agent->local.state,
	    key_hash);
	if (member == NULL && !sure)
		return true;
	if (member == NULL) {
		refusal->code = REFUSED_NOT_A_MEMBER;
		snprintf(errmsg, ERRMSG_MAX, "\"%s\" " WORDS_NOT_A_MEMBER
		    " \"%s\"", hello->node, agent->local.state.cluster);
		return false;
	}
	/* Another number than ours is believed only when we may be behind. */
	if (hello->member_id != 0 && hello->member_id != member->id &&
	    hello->member_id < agent->local.state.next_member_id) {
		refusal->code = REFUSED_ANOTHER_MEMBER;
		snprintf(errmsg, ERRMSG_MAX, "\"%s\" " WORDS_ANOTHER_MEMBER
		    " %u of cluster \"%s\", but %u", hello->node,
		    hello->member_id, agent->local.state.cluster, member->id);
		return false;
	}
	/* A date ends no link, but nothing new begins with a wrong one. */
	if (hello->expired && member->phase == MEMBER_JOINING) {
		snprintf(errmsg, ERRMSG_MAX,
		    "the certificate of new member "
		    "\"%s\" is not valid by the clock of \"%s\": set the "
		    "clocks of both hosts",
		    hello->node, agent->local.conf.node);
		return false;
	}
	/* It may have been changed while this node was away. */
	if (!state_key_is_known(member, key_hash) && sure) {
		snprintf(errmsg, ERRMSG_MAX, OTHER_KEY, hello->node);
		return false;
	}
	if (hello->level < agent->local.state.level) {
		snprintf(errmsg, ERRMSG_MAX,
		    "the failoverd of \"%s\" "
		    "understands level %u, cluster \"%s\" is at level %u; "
		    "install a newer failoverd there",
		    hello->node, hello->level, agent->local.state.cluster,
		    agent->local.state.level);
		return false;
	}
	return standing_judge(agent, hello, refusal);
}

#define EXPIRED_MS	3600000

/* Whose clock or certificate is wrong, failoverctl check tells. */
static void
say_expired(struct agent *agent, const char *node)
{
	struct command command;

	if (!raftio_is_leader(agent->local.raftio) ||
	    (!monotime_is_never(agent->expired_said) && monotime_diff_ms(
	    agent->local.now, agent->expired_said) < EXPIRED_MS))
		return;
	agent->expired_said = agent->local.now;
	memset(&command, 0, sizeof(command));
	command.type = CMD_EVENT;
	command.time_us = clock_wall_us();
	snprintf(command.why, sizeof(command.why), "the certificate of %s is "
	    "not valid by the clock of %s; its links are kept, run "
	    "failoverctl check", node, agent->local.conf.node);
	raftio_propose(agent->local.raftio, &command, NULL, NULL);
}

void
links_up(void *arg, const struct peer_hello *hello)
{
	struct agent *agent = arg;
	struct agent_link *link = links_find(agent, hello->node);

	if (hello->guest) {
		guests_up(&agent->membership.guests, hello);
		return;
	}
	if (link == NULL) {
		if (agent->local.link_count == MEMBERS_MAX)
			return;
		link = &agent->local.links[agent->local.link_count++];
	}
	memset(link, 0, sizeof(*link));
	memcpy(link->node, hello->node, sizeof(link->node));
	link->member_id = hello->member_id;
	link->agent_start = hello->agent_start;
	memcpy(link->key_hash, hello->key_hash, KEY_HASH_LEN);
	link->lost = hello->lost;
	link->up_since = agent->local.now;
	standing_heard(agent, hello->member_id, hello->agent_start,
	    hello->store_generation);
	memset(agent->refused_by, 0, sizeof(agent->refused_by));
	agent->local.removed = false;
	log_info("link", "%s is connected", hello->node);
	if (hello->expired)
		say_expired(agent, hello->node);
	local_ask_turn(&agent->local, TURN_REPORT);
}

/*
 * "Not a member", or "not that one", from a majority of the voters we know:
 * this node has been removed while it was away, and its name may have been
 * given again.  One alone may merely be behind.
 */
void
links_refused(void *arg, const char *node, const struct peer_refusal *refusal)
{
	struct agent *agent = arg;
	const struct state *state = &agent->local.state;
	uint32_t i, voters = 0, refusing = 0;

	if (refusal->code == REFUSED_WENT_BACK &&
	    state_member_named(state, node) != NULL) {
		agent->went_back = true;
		local_ask_turn(&agent->local, TURN_NEWS);
	}
	if ((refusal->code != REFUSED_NOT_A_MEMBER &&
	    refusal->code != REFUSED_ANOTHER_MEMBER) || agent->local.removed)
		return;
	for (i = 0; i < state->member_count; i++) {
		const struct member *member = &state->members[i];

		if (strcmp(member->name, node) == 0 && i < MEMBERS_MAX)
			agent->refused_by[i] = member->id;
		if (!member->voter || member->id == local_self(&agent->local))
			continue;
		voters++;
		if (agent->refused_by[i] == member->id)
			refusing++;
	}
	if (voters == 0 || refusing < quorum_majority(voters))
		return;
	agent->local.removed = true;
	log_error("link", "this node was removed from cluster \"%s\": its "
	    "PostgreSQL is stopped, its data is kept", state->cluster);
	local_ask_turn(&agent->local, TURN_NEWS);
}

/* Only a member that we know has a word in this. */
void
links_generation(void *arg, const struct peer_hello *hello,
    const uint8_t key_hash[KEY_HASH_LEN])
{
	struct agent *agent = arg;
	const struct member *member = state_member_named(&agent->local.state,
	    hello->node);

	if (member == NULL || !state_key_is_known(member, key_hash))
		return;
	raftio_supersede(agent->local.raftio, hello->generation);
	local_ask_turn(&agent->local, TURN_NEWS);
}

void
links_make_hello(const struct agent *agent, struct peer_hello *hello)
{
	const struct store_identity *identity =
	    raftio_identity(agent->local.raftio);

	memset(hello, 0, sizeof(*hello));
	memcpy(hello->node, agent->local.conf.node, sizeof(hello->node));
	memcpy(
	    hello->cluster, agent->local.conf.cluster, sizeof(hello->cluster));
	memcpy(hello->cluster_id, identity->cluster_id,
	    sizeof(hello->cluster_id));
	hello->generation = identity->generation;
	hello->level = LEVEL_NEWEST;
	hello->member_id = identity->member_id;
	hello->agent_start = agent->local.start_ns;
	hello->store_generation = raftio_store_generation(agent->local.raftio);
	hello->lost = agent->local.lost_state;
	memcpy(hello->advertise, agent->local.conf.advertise,
	    sizeof(hello->advertise));
}

void
agent_set_hello(struct agent *agent)
{
	struct peer_hello hello;

	if (agent->local.peers == NULL)
		return;
	links_make_hello(agent, &hello);
	peers_set_hello(agent->local.peers, &hello);
}

void
agent_set_targets(struct agent *agent)
{
	struct peer_target targets[MEMBERS_MAX];
	const struct state *state = &agent->local.state;
	unsigned i, count = 0;

	if (agent->local.peers == NULL)
		return;
	memset(targets, 0, sizeof(targets));
	for (i = 0; i < state->member_count; i++) {
		/*
		 * Of two members the one with the smaller name dials; both
		 * do while there is no link, since the other may have lost
		 * its state and know of nobody.
		 */
		if (strcmp(agent->local.conf.node, state->members[i].name) ==
			0 ||
		    (strcmp(agent->local.conf.node, state->members[i].name) >
			    0 &&
			find_link_of(agent, state->members[i].name)))
			continue;
		memcpy(targets[count].node, state->members[i].name,
		    sizeof(targets[count].node));
		memcpy(targets[count].address, state->members[i].address,
		    sizeof(targets[count].address));
		count++;
	}
	if (state->member_count == 0)
		for (i = 0; i < agent->local.conf.peer_count; i++)
			memcpy(targets[count++].address,
			    agent->local.conf.peers[i],
			    sizeof(targets[0].address));
	agent->targets_set = monotime_now();
	peers_set_targets(agent->local.peers, targets, count);
	agent_set_hello(agent);
}

void
agent_hand_over(struct agent *agent)
{
	uint32_t i;

	if (!raftio_is_leader(agent->local.raftio))
		return;
	for (i = 0; i < agent->local.state.member_count; i++) {
		const struct member *member = &agent->local.state.members[i];

		if (!member->voter || member->id == local_self(&agent->local) ||
		    !find_link_of(agent, member->name))
			continue;
		log_info("agree", "handing the coordinator over to %s",
		    member->name);
		raftio_transfer(agent->local.raftio, member->id);
		return;
	}
}
