/*
 * links.c - decides which peers may connect to this agent, and how the agent
 * reacts when peers refuse it.
 */
#include "membership/links.h"

#include <stdio.h>
#include <string.h>

#include "core/generation.h"
#include "core/mutant.h"
#include "core/shorten.h"
#include "lib/ip_address.h"
#include "lib/log.h"
#include "membership/generations.h"
#include "membership/link_ping.h"
#include "membership/log_compare.h"
#include "membership/state_rollback.h"
#include "membership/versions.h"

/* interval for refreshing the connection targets while a member has no link */
#define TARGETS_MS 3000

#define OTHER_KEY                                                              \
	"the key of \"%s\" is not the one pinned for that "                    \
	"member"

#define SUPERSEDED                                                             \
	"this node has stopped, because force-quorum was run elsewhere"

/* A link to such a node would count towards a majority that does not exist. */
static bool
takes_no_links(const struct local *local)
{
	return raftio_superseded_by(local->raftio) != 0 &&
	    local->generations.awaited == 0 && !RULE_OFF("halted-silent");
}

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
	    (!monotime_is_never(links->current_since) &&
		monotime_diff_ms(local->now, links->current_since) >
		    CURRENT_MS);
}

/*
 * Tracks whether this node's replicated state is current or may be behind.
 * While a node catches up, it passes through old states in which current
 * members had not joined yet.
 */
static void
follow_currency(struct links *links)
{
	struct local *local = links->local;
	const struct raft *raft = raftio_raft(local->raftio);

	if (local_coordinator(local) == RAFT_NOBODY ||
	    local->state.applied != raft_last_index(raft))
		links->current_since = monotime_never();
	else if (monotime_is_never(links->current_since))
		links->current_since = local->now;
	links->follows = local_coordinator(local) != RAFT_NOBODY &&
	    (links->follows || is_current(links));
	if (raft->leader != RAFT_NOBODY &&
	    monotime_is_never(links->first_followed))
		links->first_followed = local->now;
}

/*
 * Drops the links of peers that were removed or use an unknown key, and tells
 * them the reason.
 */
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
		const struct member *member = state_member_named(&local->state,
		    link->node);

		if (member != NULL &&
		    state_key_is_known(member, link->key_hash))
			continue;
		if (member != NULL)
			snprintf(reason, sizeof(reason), OTHER_KEY, link->node);
		else
			snprintf(reason, sizeof(reason),
			    "\"%s\" is not a member of cluster \"%s\"",
			    link->node, local->state.cluster);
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
	if (takes_no_links(local) && local->link_count > 0)
		links_drop_all(links->local, SUPERSEDED);
	link_ping_beat(links->local);
	log_compare_beat(links->local);
	member_hosts_save(&links->callers.hosts, links->local);
	if (local->link_count + 1 < local->state.member_count &&
	    monotime_diff_ms(local->now, links->targets_set) > TARGETS_MS)
		links_set_targets(links);
}

/*
 * Refuses a peer whose member ID is outdated.  If the peer has the member's
 * key, it is the same host with a state directory from before it got a new
 * identity.  If the key differs, the peer's name now belongs to another node.
 */
static void
refuse_other_id(const struct local *local, const struct peer_hello *hello,
    const struct member *member, const uint8_t key_hash[KEY_HASH_LEN],
    struct peer_refusal *refusal)
{
	if (hello->member_id < member->id &&
	    state_key_is_known(member, key_hash)) {
		refusal->code = REFUSED_WENT_BACK;
		snprintf(refusal->text, sizeof(refusal->text),
		    "the state of \"%s\" has gone back in time: its state file "
		    "is an old copy (member ID %u instead of %u), so the node "
		    "needs a new member ID",
		    hello->node, hello->member_id, member->id);
		return;
	}
	refusal->code = REFUSED_ANOTHER_MEMBER;
	snprintf(refusal->text, sizeof(refusal->text),
	    "\"%s\" is no longer member %u of cluster \"%s\"; that name now "
	    "belongs to member %u",
	    hello->node, hello->member_id, local->state.cluster, member->id);
}

static bool
judge_member(const struct links *links, const struct peer_hello *hello,
    const uint8_t key_hash[KEY_HASH_LEN], struct peer_refusal *refusal)
{
	struct local *local = links->local;
	char *errmsg = refusal->text;
	const struct member *member;
	bool sure;

	if (takes_no_links(local)) {
		snprintf(errmsg, ERRMSG_MAX, SUPERSEDED);
		return false;
	}
	if (local->generations.awaited != 0)
		return !state_key_is_revoked(&local->state, key_hash);
	if (local->state.member_count == 0)
		/* not a member yet, so trust any certificate from the CA */
		return true;
	member = state_member_named(&local->state, hello->node);
	/* A revoked key can be refused even if this node's state is behind. */
	sure = is_current(links) ||
	    state_key_is_revoked(&local->state, key_hash);
	if (member == NULL && !sure)
		return true;
	if (member == NULL) {
		refusal->code = REFUSED_NOT_A_MEMBER;
		snprintf(errmsg, ERRMSG_MAX,
		    "\"%s\" is not a member of cluster \"%s\"", hello->node,
		    local->state.cluster);
		return false;
	}
	/*
	 * Accept a different member ID only if the ID is newer than this node's
	 * state, which may be behind.
	 */
	if (hello->member_id != 0 && hello->member_id != member->id &&
	    hello->member_id < local->state.next_member_id) {
		refuse_other_id(local, hello, member, key_hash, refusal);
		return false;
	}
	/*
	 * An expired certificate never breaks the link of an existing member,
	 * but a new member may not join with one.
	 */
	if (hello->expired && member->phase == MEMBER_JOINING) {
		snprintf(errmsg, ERRMSG_MAX,
		    "the certificate of new member \"%s\" is not valid "
		    "according to the clock of \"%s\": check the clocks of "
		    "both hosts",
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
	return standing_judge(local, hello, refusal);
}

static bool
on_accept(void *arg, const struct peer_hello *hello,
    const uint8_t key_hash[KEY_HASH_LEN], struct peer_refusal *refusal)
{
	struct links *links = arg;

	/* A copy has an old state, and must not be sent to get a new member ID. */
	return versions_judge(links, hello, refusal) &&
	    callers_judge(links, hello, refusal) &&
	    log_compare_judge(links, hello,
		judge_member(links, hello, key_hash, refusal), refusal);
}

#define EXPIRED_MS 3600000

/*
 * Records an event about a peer's expired certificate, at most once an hour.
 * failoverctl check shows whether a clock or the certificate is wrong.
 */
static void
say_expired(struct links *links, const char *node)
{
	struct local *local = links->local;
	struct command command;

	if (!raftio_is_leader(local->raftio) ||
	    (!monotime_is_never(links->expired_said) &&
		monotime_diff_ms(local->now, links->expired_said) < EXPIRED_MS))
		return;
	links->expired_said = local->now;
	memset(&command, 0, sizeof(command));
	command.type = CMD_EVENT;
	command.time_us = local_wall_us(local);
	snprintf(command.why, sizeof(command.why),
	    "the certificate of %s is not valid according to the clock of %s, "
	    "but the node stays connected; run \"failoverctl check\"",
	    node, local->conf.node);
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
	link->has_generation = hello->generation != 0;
	link->up_since = local->now;
	link->hello = *hello;
	log_compare_greet(local, link);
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
 * Handles a refusal by a peer.  If a majority of the known voters reply that
 * this node is not a member, or is no longer the member it claims to be, the
 * node was removed while it was disconnected, and its name may have been
 * reused.  A single refusal proves nothing, because that peer may be behind.
 */
static void
on_refused(void *arg, const char *node, const struct peer_refusal *refusal)
{
	struct links *links = arg;
	struct local *local = links->local;
	const struct state *state = &local->state;
	uint32_t i, voters = 0, refusing = 0;

	if (local->generations.awaited != 0) {
		const struct agent_link *link = links_find(local, node);

		/* A member that has spoken to this node is only changing its ID. */
		if (link == NULL || (link->member_id != 0 && !link->heard))
			generations_note(local, &local->generations.successor,
			    node);
		return;
	}
	if (refusal->code == REFUSED_FORCED_REMOVED)
		generations_yield_to(local, node);
	if (refusal->code == REFUSED_FORCED_GUESSED &&
	    raftio_identity(local->raftio)->forced_by != 0)
		generations_note(local, &local->generations.removed, node);
	callers_refused(local, node, refusal);
	log_compare_refused(links, node, refusal);
	if (refusal->code == REFUSED_WENT_BACK &&
	    state_member_named(state, node) != NULL) {
		links->went_back = true;
		local_ask_turn(local, TURN_CHANGE);
	}
	if ((refusal->code != REFUSED_NOT_A_MEMBER &&
		refusal->code != REFUSED_ANOTHER_MEMBER) ||
	    local->removed)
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
	log_error("link",
	    "this node was removed from cluster \"%s\": its PostgreSQL is "
	    "stopped and its data is kept",
	    state->cluster);
	local_ask_turn(local, TURN_CHANGE);
}

static void
on_down(void *arg, const char *node, const char *reason)
{
	struct links *links = arg;
	struct local *local = links->local;
	struct agent_link *link = links_find(local, node);

	log_info("link", "%s is disconnected: %s", node, reason);
	if (link != NULL) {
		standing_link_ended(local, link);
		*link = local->links[--local->link_count];
	}
	if (links->callbacks != NULL)
		links->callbacks->down(links->arg, node);
	local_ask_turn(local, TURN_CHANGE);
}

static void
on_frame(void *arg, const char *node, uint8_t type, const uint8_t *data,
    size_t len)
{
	struct links *links = arg;
	struct agent_link *link = links_find(links->local, node);

	/*
	 * A peer that connects to this node may still refuse it after the link
	 * is up.  Only the first frame proves that the peer has accepted this
	 * node.
	 */
	if (link != NULL && !link->heard) {
		link->heard = true;
		callers_link_heard(links, link);
		forget_refusals(links);
	}
	links->frame(links->arg, node, type, data, len);
}

const struct peer_callbacks links_peer_callbacks = { on_accept, on_up, on_down,
	on_frame, on_refused, generations_hear, generations_has_removed };

void
links_make_hello(const struct local *local, struct peer_hello *hello)
{
	const struct store_identity *identity = raftio_identity(local->raftio);

	memset(hello, 0, sizeof(*hello));
	memcpy(hello->node, local->conf.node, sizeof(hello->node));
	memcpy(hello->cluster, local->conf.cluster, sizeof(hello->cluster));
	memcpy(hello->cluster_id, identity->cluster_id,
	    sizeof(hello->cluster_id));
	hello->generation = identity->generation;
	hello->forced_by = identity->forced_by;
	hello->level = local->world->level;
	hello->member_id = identity->member_id;
	hello->agent_start = local->start_ns;
	hello->store_generation = raftio_store_generation(local->raftio);
	hello->lost = local->lost_state;
	if (local->generations.awaited != 0) {
		hello->generation = local->generations.awaited;
		hello->forced_by = hello->member_id = 0;
		hello->lost = true;
	}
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

/* Without a name server, a member is still found where it was last met. */
static bool
guess_last_host(const struct links *links, const struct member *member,
    struct peer_target *target)
{
	const char *number = member_hosts_last(&links->callers.hosts,
	    member->name);
	char host[ADDRESS_MAX_LEN + 1], port[16], errmsg[ERRMSG_MAX];
	struct ip_address parsed;

	if (conf_split_address(member->address, "7432", host, sizeof(host),
		port, sizeof(port), errmsg) != 0 ||
	    ip_address_parse(host, &parsed) ||
	    !ip_address_parse(number, &parsed))
		return false;
	memcpy(target->node, member->name, sizeof(target->node));
	shorten_format(target->address, sizeof(target->address),
	    parsed.family == AF_INET6 ? "[%s]:%s" : "%s:%s", number, port);
	target->is_guess = true;
	return true;
}

/* The members may all have moved to addresses that only "peers" has. */
static bool
guess_peer(const struct state *state, const char *peer,
    struct peer_target *target)
{
	for (uint32_t i = 0; i < state->member_count; i++)
		if (address_is_same(state->members[i].address, peer, "7432"))
			return false;
	shorten_copy(target->address, sizeof(target->address), peer);
	target->is_guess = state->member_count > 0;
	return true;
}

/*
 * Adds the addresses that members had before a force-quorum, and returns the new
 * count.  An agent there stops when it gets a hello of this generation.  It may
 * have been removed since, so all that counts in its answer is that it goes on.
 */
static unsigned
add_lost_addresses(const struct local *local, struct peer_target *targets,
    unsigned count)
{
	struct section_row row;
	char *rest = row.value, *address;

	generation_lost_addresses(&local->state, local_wall_us(local), &row);
	while (count < 2 * MEMBERS_MAX &&
	    (address = strsep(&rest, " ")) != NULL)
		if (address[0] != '\0' &&
		    guess_peer(&local->state, address, &targets[count]))
			targets[count++].is_lost = true;
	return count;
}

static void
set_targets_except(struct links *links, const char *node)
{
	struct local *local = links->local;
	struct peer_target targets[2 * MEMBERS_MAX + CONF_PEERS_MAX];
	const struct state *state = &local->state;
	unsigned i, count = 0;

	memset(targets, 0, sizeof(targets));
	for (i = 0; i < state->member_count; i++) {
		/*
		 * Of two members, the one whose name sorts first opens the
		 * connection.  While there is no link, both try, because the
		 * other member may have lost its state and know no peers.
		 */
		if (strcmp(local->conf.node, state->members[i].name) == 0 ||
		    strcmp(node, state->members[i].name) == 0 ||
		    (strcmp(local->conf.node, state->members[i].name) > 0 &&
			links_find(local, state->members[i].name) != NULL))
			continue;
		memcpy(targets[count].node, state->members[i].name,
		    sizeof(targets[count].node));
		memcpy(targets[count].address, state->members[i].address,
		    sizeof(targets[count].address));
		count++;
		count += guess_last_host(links, &state->members[i],
		    &targets[count]);
	}
	for (i = 0; i < state->dropped_count && count < 2 * MEMBERS_MAX; i++)
		memcpy(targets[count++].address, state->dropped[i].address,
		    sizeof(targets[0].address));
	count = add_lost_addresses(local, targets, count);
	for (i = 0; i < local->conf.peer_count; i++)
		count += guess_peer(state, local->conf.peers[i],
		    &targets[count]);
	links->targets_set = local_clock(local);
	local->world->set_targets(local->world, targets, count);
	links_set_hello(local);
}

void
links_set_targets(struct links *links)
{
	set_targets_except(links, "");
}

/* A new target is called at once. */
void
links_call_now(struct links *links, const char *node)
{
	set_targets_except(links, node);
	links_set_targets(links);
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
		log_info("agree", "transferring the coordinator role to %s",
		    member->name);
		raftio_transfer(local->raftio, member->id);
		return;
	}
}
