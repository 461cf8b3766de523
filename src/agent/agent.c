/*
 * agent.c - what the agent does every turn.
 *
 * Look, say, agree, decide, fence, act: agent_turn() is the whole of it.
 * Owns the wiring between the modules; decides nothing itself.
 */
#include "agent.h"

#include <openssl/ssl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "certificate.h"
#include "check.h"
#include "disks.h"
#include "control_server.h"
#include "execute.h"
#include "bootstrap.h"
#include "hooks.h"
#include "http.h"
#include "log.h"
#include "pooler.h"
#include "secrets.h"
#include "sight.h"
#include "step.h"
#include "tls.h"

#define TURN_MS		50	/* between turns while something is going on */
#define LIVELY_MS	1000	/* something is, so long after news */
#define STUCK_MS	10000	/* no turn has ended for so long */
#define CURRENT_MS	2000	/* caught up for so long: nothing is missing */
#define EVENT_NEWS_US	10000000	/* an event this old is still news */
#define NOT_A_MEMBER	"is not a member of cluster"
#define ANOTHER_MEMBER	"is no longer member"
#define OTHER_KEY	"the key of \"%s\" is not the one pinned for that " \
	"member"
#define LOOK_AROUND_MS	2000	/* after a start; far more than a refusal takes */
#define TARGETS_MS	3000	/* whom to dial, while somebody is missing */
#define REST_BEATS	3	/* between two looks at a server at rest */

int64_t
agent_wall_us(void)
{
	struct timespec ts;

	clock_gettime(CLOCK_REALTIME, &ts);
	return (int64_t)ts.tv_sec * 1000000 + ts.tv_nsec / 1000;
}

uint32_t
agent_self(const struct agent *agent)
{
	return agent->raftio != NULL ?
	    raftio_identity(agent->raftio)->member_id : 0;
}

uint32_t
agent_coordinator(const struct agent *agent)
{
	return agent->raftio != NULL ? raftio_raft(agent->raftio)->leader : 0;
}

static struct agent_link *
find_link(struct agent *agent, const char *node)
{
	unsigned i;

	for (i = 0; i < agent->link_count; i++)
		if (strcmp(agent->links[i].node, node) == 0)
			return &agent->links[i];
	return NULL;
}

static bool
find_link_of(const struct agent *agent, const char *node)
{
	unsigned i;

	for (i = 0; i < agent->link_count; i++)
		if (strcmp(agent->links[i].node, node) == 0)
			return true;
	return false;
}

const char *
agent_member_name(const struct agent *agent, uint32_t id)
{
	const struct member *member = state_member(&agent->state, id);
	unsigned i;

	if (member != NULL)
		return member->name;
	for (i = 0; i < agent->link_count; i++)
		if (agent->links[i].member_id == id)
			return agent->links[i].node;
	return NULL;
}

int
agent_send(struct agent *agent, uint32_t member_id, uint8_t type,
    const void *data, size_t len)
{
	const char *name = agent_member_name(agent, member_id);

	if (agent->peers == NULL || name == NULL)
		return -1;
	return peers_send(agent->peers, name, type, data, len);
}

/*
 * Is our state the cluster's, or may it be behind?  While a node catches up,
 * its state goes through times in which today's members were strangers.
 */
static void
follow_currency(struct agent *agent)
{
	const struct raft *raft = raftio_raft(agent->raftio);

	if (raft->leader == RAFT_NOBODY ||
	    agent->state.applied != raft_last_index(raft))
		agent->current_since = monotime_never();
	else if (monotime_is_never(agent->current_since))
		agent->current_since = agent->now;
}

bool
agent_is_behind(const struct agent *agent)
{
	const struct raft *raft = raftio_raft(agent->raftio);

	return !step_log_applied(agent->state.applied,
	    raft_last_index(raft), agent->log_at_start,
	    raft_current_index(raft));
}

bool
agent_has_looked_around(const struct agent *agent)
{
	return agent->link_count + 1 >= agent->state.member_count ||
	    agent->now.ns - (int64_t)agent->start_ns >
	    (int64_t)LOOK_AROUND_MS * 1000000;
}

static bool
is_current(const struct agent *agent)
{
	return raftio_may_decide(agent->raftio) ||
	    (!monotime_is_never(agent->current_since) && monotime_diff_ms(
	    agent->now, agent->current_since) > CURRENT_MS);
}

/* A removed member is told so, and gets nothing more. */
static void
drop_strangers(struct agent *agent)
{
	char reason[ERRMSG_MAX];
	unsigned i;

	if (agent->peers == NULL || !is_current(agent))
		return;
	for (i = agent->link_count; i > 0; i--) {
		const struct agent_link *link = &agent->links[i - 1];
		const struct member *member = state_member_named(
		    &agent->state, link->node);

		if (member != NULL && state_key_is_known(member,
		    link->key_hash))
			continue;
		if (member != NULL)
			snprintf(reason, sizeof(reason), OTHER_KEY,
			    link->node);
		else
			snprintf(reason, sizeof(reason), "\"%s\" "
			    NOT_A_MEMBER " \"%s\"", link->node,
			    agent->state.cluster);
		peers_drop(agent->peers, link->node, reason);
	}
}

/* ---- the turn ---- */

/* No news, and the primary is heard or, here, has its lease renewed. */
static bool
is_calm(const struct agent *agent)
{
	monotime_t heard = agent->holder.epoch != 0 ?
	    agent->holder.majority_heard : agent->primary_heard;

	return !monotime_before(agent->now, agent->lively_until) &&
	    !monotime_is_never(heard) &&
	    monotime_diff_ms(agent->now, heard) * 2 <
	    agent->state.settings.heartbeat_ms * 3;
}

/* Neither this node nor the cluster has anything to do. */
static bool
is_idle(const struct agent *agent)
{
	return is_calm(agent) && execute_is_at_rest(agent->execute) &&
	    state_phase(&agent->state) == REIGN_OPEN &&
	    state_running_job(&agent->state, 0) == NULL;
}

/* Of a server at rest, in a cluster at rest, nothing new is to be expected. */
static void
look(struct agent *agent)
{
	const struct settings *settings = &agent->state.settings;
	pid_t postmaster = guarded_is_running(agent) ?
	    (pid_t)agent->node.status.postmaster_pid : 0;

	if (!is_idle(agent) || !probe_rests(agent->probe, postmaster,
	    settings->heartbeat_ms * REST_BEATS - settings->heartbeat_ms / 2))
		probe_look(agent->probe, postmaster,
		    (uint32_t)settings->detect_ms);
	pulse_beat(agent);
}

static void
agent_turn(struct agent *agent)
{
	bool beat;

	agent->now = monotime_now();
	beat = !monotime_before(agent->now, agent->next_beat);
	/* Before anybody hears which leases are clear here. */
	lease_voter_votes(&agent->voter, raft_is_voter(
	    &raftio_raft(agent->raftio)->config, agent_self(agent)),
	    agent->now);
	if (beat) {
		agent->beaten = agent->now;
		agent->next_beat = monotime_add_ms(agent->now,
		    agent->state.settings.heartbeat_ms);
		if (agent->probe != NULL)
			look(agent);
		guarded_beat(agent);
		say_look_at_primary(agent);
		fence_renew(agent);
		follow_currency(agent);
		drop_strangers(agent);
		certificate_turn(agent);
		join_follow_invitations(agent);
		address_turn(agent);
		if (agent->link_count + 1 < agent->state.member_count &&
		    monotime_diff_ms(agent->now, agent->targets_set) >
		    TARGETS_MS)
			agent_set_targets(agent);
	}
	standing_turn(agent);
	secrets_turn(agent);
	say_silence(agent);
	/* say */
	if (beat || agent->say_at_once) {
		agent->say_at_once = false;
		say_send(agent);
	}
	/* agree: raftio has its own timer; decide */
	coordinate(agent);
	/* fence */
	fence_check(agent);
	/* act */
	execute_turn(agent->execute);
	pooler_turn(agent);
	control_turn(agent->control);
	hooks_turn(agent->hooks);
	check_turn(agent);
	disks_turn(agent);
	if (!monotime_is_never(agent->stop_at) &&
	    !monotime_before(agent->now, agent->stop_at))
		agent_stop(agent, 0);
	agent->turned = monotime_now();
}

bool
agent_is_turning(const struct agent *agent, monotime_t now)
{
	return monotime_diff_ms(now, agent->turned) < STUCK_MS;
}

void
agent_heard(struct agent *agent, bool news)
{
	agent->now = monotime_now();
	if (news || !is_idle(agent))
		agent_turn_soon(agent);
	else	/* a turn that has nothing to do, but comes in time */
		late_turn(&agent->late, &agent->state.settings, agent->now);
}

/*
 * In calm times the coordinator's heartbeat is everybody's beat: what there is
 * to say leaves with it, or with the answer to it, and wakes nobody twice.  A
 * beat is never later for it than by that part of a heartbeat in which the own
 * timer still waits for it.
 */
static int64_t
patience_ms(const struct agent *agent)
{
	return agent->state.settings.heartbeat_ms / 8;
}

static void
follow_heartbeat(struct agent *agent)
{
	agent->now = monotime_now();
	agent->following = is_calm(agent);
	if (!agent->following)
		return;
	if (monotime_diff_ms(agent->now, agent->beaten) <
	    patience_ms(agent)) {
		agent->next_beat = monotime_add_ms(agent->now,
		    agent->state.settings.heartbeat_ms);
		return;
	}
	agent->next_beat = agent->now;
	agent_turn_soon(agent);
}

static void on_beat(uv_timer_t *timer);

/* Then the next one: with the beat, when nothing else is to be watched. */
static void
turn(struct agent *agent)
{
	int64_t wait_ms = TURN_MS;

	agent_turn(agent);
	if (agent->stopping)
		return;
	if (is_calm(agent))
		wait_ms = monotime_diff_ms(agent->next_beat, agent->now) + 1 +
		    (agent->following ? patience_ms(agent) : 0);
	uv_timer_start(&agent->beat, on_beat, wait_ms < 1 ? 1 :
	    (uint64_t)wait_ms, 0);
}

static void
on_beat(uv_timer_t *timer)
{
	struct agent *agent = timer->data;

	agent->following = false;
	turn(agent);
}

static void
on_wake(uv_idle_t *idle)
{
	struct agent *agent = idle->data;

	uv_idle_stop(idle);
	agent->waking = false;
	turn(agent);
}

void
agent_turn_soon(struct agent *agent)
{
	if (agent->waking || agent->stopping)
		return;
	agent->waking = true;
	uv_idle_start(&agent->wake, on_wake);
}

void
agent_wake(struct agent *agent)
{
	agent->lively_until = monotime_add_ms(monotime_now(), LIVELY_MS);
	agent_turn_soon(agent);
}

void
agent_say(struct agent *agent)
{
	agent->say_at_once = true;
	agent_wake(agent);
}

/* ---- links ---- */

static bool
on_accept(void *arg, const struct peer_hello *hello,
    const uint8_t key_hash[KEY_HASH_LEN], char *errmsg)
{
	struct agent *agent = arg;
	const struct member *member;
	bool sure;

	if (hello->guest)
		return join_accepts_guest(agent, hello, errmsg);
	if (agent->state.member_count == 0)
		return true;	/* no member yet: the CA's word is all */
	member = state_member_named(&agent->state, hello->node);
	/* What was a member's key and is no more is no news from elsewhere. */
	sure = is_current(agent) || state_key_is_revoked(&agent->state,
	    key_hash);
	if (member == NULL && !sure)
		return true;
	if (member == NULL) {
		snprintf(errmsg, ERRMSG_MAX, "\"%s\" " NOT_A_MEMBER
		    " \"%s\"", hello->node, agent->state.cluster);
		return false;
	}
	/* Another number than ours is believed only when we may be behind. */
	if (hello->member_id != 0 && hello->member_id != member->id &&
	    hello->member_id < agent->state.next_member_id) {
		snprintf(errmsg, ERRMSG_MAX, "\"%s\" " ANOTHER_MEMBER
		    " %u of cluster \"%s\", but %u", hello->node,
		    hello->member_id, agent->state.cluster, member->id);
		return false;
	}
	/* A date ends no link, but nothing new begins with a wrong one. */
	if (hello->expired && member->phase == MEMBER_JOINING) {
		snprintf(errmsg, ERRMSG_MAX, "the certificate of new member "
		    "\"%s\" is not valid by the clock of \"%s\": set the "
		    "clocks of both hosts", hello->node, agent->conf.node);
		return false;
	}
	/* It may have been changed while this node was away. */
	if (!state_key_is_known(member, key_hash) && sure) {
		snprintf(errmsg, ERRMSG_MAX, OTHER_KEY, hello->node);
		return false;
	}
	if (hello->level < agent->state.level) {
		snprintf(errmsg, ERRMSG_MAX, "the failoverd of \"%s\" "
		    "understands level %u, cluster \"%s\" is at level %u; "
		    "install a newer failoverd there", hello->node,
		    hello->level, agent->state.cluster, agent->state.level);
		return false;
	}
	return standing_judge(agent, hello, errmsg);
}

#define EXPIRED_MS	3600000

/* Whose clock or certificate is wrong, failoverctl check tells. */
static void
say_expired(struct agent *agent, const char *node)
{
	struct command command;

	if (!raftio_is_leader(agent->raftio) ||
	    (!monotime_is_never(agent->expired_said) && monotime_diff_ms(
	    agent->now, agent->expired_said) < EXPIRED_MS))
		return;
	agent->expired_said = agent->now;
	memset(&command, 0, sizeof(command));
	command.type = CMD_EVENT;
	command.time_us = agent_wall_us();
	snprintf(command.why, sizeof(command.why), "the certificate of %s is "
	    "not valid by the clock of %s; its links are kept, run "
	    "failoverctl check", node, agent->conf.node);
	raftio_propose(agent->raftio, &command, NULL, NULL);
}

static void
on_up(void *arg, const struct peer_hello *hello)
{
	struct agent *agent = arg;
	struct agent_link *link = find_link(agent, hello->node);

	if (hello->guest) {
		join_guest_up(agent, hello);
		return;
	}
	if (link == NULL) {
		if (agent->link_count == MEMBERS_MAX)
			return;
		link = &agent->links[agent->link_count++];
	}
	memset(link, 0, sizeof(*link));
	memcpy(link->node, hello->node, sizeof(link->node));
	link->member_id = hello->member_id;
	link->agent_start = hello->agent_start;
	memcpy(link->key_hash, hello->key_hash, KEY_HASH_LEN);
	link->lost = hello->lost;
	link->up_since = agent->now;
	standing_heard(agent, hello->member_id, hello->agent_start,
	    hello->store_generation);
	memset(agent->refused_by, 0, sizeof(agent->refused_by));
	agent->removed = false;
	log_info("link", "%s is connected", hello->node);
	if (hello->expired)
		say_expired(agent, hello->node);
	agent_say(agent);
}

static void
on_down(void *arg, const char *node, const char *reason)
{
	struct agent *agent = arg;
	struct agent_link *link = find_link(agent, node);
	struct guest *guest = join_guest(agent, node);

	if (guest != NULL)
		memset(guest, 0, sizeof(*guest));
	log_info("link", "%s is disconnected: %s", node, reason);
	if (link != NULL)
		*link = agent->links[--agent->link_count];
	control_link_down(agent->control, node);
	agent_wake(agent);
}

/*
 * "Not a member", or "not that one", from a majority of the voters we know:
 * this node has been removed while it was away, and its name may have been
 * given again.  One alone may merely be behind.
 */
static void
on_refused(void *arg, const char *node, const char *reason)
{
	struct agent *agent = arg;
	const struct state *state = &agent->state;
	uint32_t i, voters = 0, refusing = 0;

	if (strstr(reason, STANDING_WENT_BACK) != NULL &&
	    state_member_named(state, node) != NULL) {
		agent->went_back = true;
		agent_wake(agent);
	}
	if ((strstr(reason, NOT_A_MEMBER) == NULL &&
	    strstr(reason, ANOTHER_MEMBER) == NULL) || agent->removed)
		return;
	for (i = 0; i < state->member_count; i++) {
		const struct member *member = &state->members[i];

		if (strcmp(member->name, node) == 0 && i < MEMBERS_MAX)
			agent->refused_by[i] = member->id;
		if (!member->voter || member->id == agent_self(agent))
			continue;
		voters++;
		if (agent->refused_by[i] == member->id)
			refusing++;
	}
	if (voters == 0 || refusing < quorum_majority(voters))
		return;
	agent->removed = true;
	log_error("link", "this node was removed from cluster \"%s\": its "
	    "PostgreSQL is stopped, its data is kept", state->cluster);
	agent_wake(agent);
}

/* Only a member that we know has a word in this. */
static void
on_generation(void *arg, const struct peer_hello *hello,
    const uint8_t key_hash[KEY_HASH_LEN])
{
	struct agent *agent = arg;
	const struct member *member = state_member_named(&agent->state,
	    hello->node);

	if (member == NULL || !state_key_is_known(member, key_hash))
		return;
	raftio_supersede(agent->raftio, hello->generation);
	agent_wake(agent);
}

/* What it says of itself counts: our state may be behind.  0 = nobody. */
static uint32_t
sender_of(const struct agent *agent, const struct agent_link *link,
    const char *node)
{
	const struct member *member = state_member_named(&agent->state, node);

	if (link != NULL && link->member_id != 0)
		return link->member_id;
	return member != NULL ? member->id : 0;
}

/* Nobody speaks for another: one voter could make a majority. */
static void
on_lease(struct agent *agent, uint32_t from, const uint8_t *data, size_t len)
{
	struct lease_message message;
	struct reader reader;
	bool is_answer;

	reader_init(&reader, data, len);
	if (wire_get_lease(&reader, &message) != 0)
		return;
	is_answer = message.type == LEASE_GRANT || message.type == LEASE_DENY;
	if (from == (is_answer ? message.voter_id : message.holder_id))
		fence_message(agent, &message);
}

static void
on_frame(void *arg, const char *node, uint8_t type, const uint8_t *data,
    size_t len)
{
	struct agent *agent = arg;
	const struct agent_link *link = find_link(agent, node);

	agent->now = monotime_now();
	/* Until it is a member it has one thing to say: see control_join(). */
	if (link == NULL && join_guest(agent, node) != NULL &&
	    type != FRAME_CONTROL)
		return;
	switch (type) {
	case FRAME_RAFT:
		raftio_receive(agent->raftio, sender_of(agent, link, node),
		    data, len);
		if (link != NULL && link->member_id ==
		    agent_coordinator(agent))
			follow_heartbeat(agent);
		break;
	case FRAME_REPORT:
		say_heard(agent, node, data, len);
		break;
	case FRAME_MORE:
		sight_heard(agent, node, data, len);
		break;
	case FRAME_LEASE:
		on_lease(agent, sender_of(agent, link, node), data, len);
		break;
	case FRAME_STORE:
		standing_frame(agent, link, data, len);
		break;
	case FRAME_CONTROL:
	case FRAME_CONTROL_REPLY:
		control_frame(agent->control, node, type, data, len);
		break;
	default:
		join_frame(agent, node, type, data, len);
		break;
	}
}

static void
make_hello(const struct agent *agent, struct peer_hello *hello)
{
	const struct store_identity *identity =
	    raftio_identity(agent->raftio);

	memset(hello, 0, sizeof(*hello));
	memcpy(hello->node, agent->conf.node, sizeof(hello->node));
	memcpy(hello->cluster, agent->conf.cluster, sizeof(hello->cluster));
	memcpy(hello->cluster_id, identity->cluster_id,
	    sizeof(hello->cluster_id));
	hello->generation = identity->generation;
	hello->level = LEVEL_NEWEST;
	hello->member_id = identity->member_id;
	hello->agent_start = agent->start_ns;
	hello->store_generation = raftio_store_generation(agent->raftio);
	hello->lost = agent->lost_state;
	memcpy(hello->advertise, agent->conf.advertise,
	    sizeof(hello->advertise));
}

void
agent_set_hello(struct agent *agent)
{
	struct peer_hello hello;

	if (agent->peers == NULL)
		return;
	make_hello(agent, &hello);
	peers_set_hello(agent->peers, &hello);
}

void
agent_set_targets(struct agent *agent)
{
	struct peer_target targets[MEMBERS_MAX];
	const struct state *state = &agent->state;
	unsigned i, count = 0;

	if (agent->peers == NULL)
		return;
	memset(targets, 0, sizeof(targets));
	for (i = 0; i < state->member_count; i++) {
		/*
		 * Of two members the one with the smaller name dials; both
		 * do while there is no link, since the other may have lost
		 * its state and know of nobody.
		 */
		if (strcmp(agent->conf.node, state->members[i].name) == 0 ||
		    (strcmp(agent->conf.node, state->members[i].name) > 0 &&
		    find_link_of(agent, state->members[i].name)))
			continue;
		memcpy(targets[count].node, state->members[i].name,
		    sizeof(targets[count].node));
		memcpy(targets[count].address, state->members[i].address,
		    sizeof(targets[count].address));
		count++;
	}
	if (state->member_count == 0)
		for (i = 0; i < agent->conf.peer_count; i++)
			memcpy(targets[count++].address, agent->conf.peers[i],
			    sizeof(targets[0].address));
	agent->targets_set = monotime_now();
	peers_set_targets(agent->peers, targets, count);
	agent_set_hello(agent);
}

int
agent_open_links(struct agent *agent, char *errmsg)
{
	static const struct peer_callbacks callbacks = {
		on_accept, on_up, on_down, on_frame, on_refused,
		on_generation
	};
	struct peer_hello hello;

	if (agent->peers != NULL)
		return 0;
	secrets_look(agent);
	if (certificate_open(agent, errmsg) != 0)
		return -1;
	make_hello(agent, &hello);
	agent->peers = peers_start(agent->loop, agent->ssl,
	    agent->conf.listen, &hello, &callbacks, agent, errmsg);
	if (agent->peers == NULL)
		return -1;
	agent_set_targets(agent);
	return 0;
}

void
agent_hand_over(struct agent *agent)
{
	uint32_t i;

	if (!raftio_is_leader(agent->raftio))
		return;
	for (i = 0; i < agent->state.member_count; i++) {
		const struct member *member = &agent->state.members[i];

		if (!member->voter || member->id == agent_self(agent) ||
		    !find_link_of(agent, member->name))
			continue;
		log_info("agree", "handing the coordinator over to %s",
		    member->name);
		raftio_transfer(agent->raftio, member->id);
		return;
	}
}

/* ---- what raftio tells ---- */

static void
raft_send(void *arg, uint32_t member_id, const void *frame, size_t len)
{
	struct agent *agent = arg;

	standing_speak(arg);
	(void)agent_send(arg, member_id, FRAME_RAFT, frame, len);
	if (raftio_is_leader(agent->raftio))
		follow_heartbeat(agent);
}

static void
raft_applied(void *arg, const struct raft_entry *entry, uint64_t index,
    bool effect, const char *why)
{
	struct agent *agent = arg;
	const struct state *state = &agent->state;

	if (entry->type == RAFT_ENTRY_COMMAND) {
		if (!effect)
			log_info("agree", "entry %llu had no effect: %s",
			    (unsigned long long)index, why);
		else if (state->event_count > 0) {
			const struct event *event = &state->events[
			    (state->event_first + state->event_count - 1) %
			    EVENTS_MAX];

			/* What a restart applies again is no news. */
			if (event->id != agent->last_event_said &&
			    event->time_us >= agent->start_us) {
				log_info("event", "%s", event->text);
				hooks_say(agent->hooks, event);
			}
			agent->last_event_said = event->id;
		}
	}
	fence_applied(agent);
	/* Whoever got the token may be here already. */
	join_follow_invitations(agent);
	agent_set_targets(agent);
	agent_say(agent);
}

static void
raft_restored(void *arg)
{
	struct agent *agent = arg;

	log_info("agree", "state of entry %llu taken over",
	    (unsigned long long)agent->state.applied);
	agent_set_targets(agent);
	agent_say(agent);
}

static void
raft_role(void *arg)
{
	struct agent *agent = arg;
	const struct raft *raft = raftio_raft(agent->raftio);
	const char *name = agent_member_name(agent, raft->leader);

	if (raft->term != agent->view_term ||
	    monotime_is_never(agent->leader_since) ==
	    (raft->role == RAFT_LEADER)) {
		log_info("agree", "term %llu, coordinator %s",
		    (unsigned long long)raft->term,
		    raft->leader == agent_self(agent) &&
		    raft->leader != 0 ? "is this node" :
		    name != NULL ? name : "unknown");
		coordinate_reset(agent);
	}
	agent_say(agent);
}

static void
raft_disk_failed(void *arg, const char *errmsg)
{
	(void)arg;
	log_error("store", "%s", errmsg);
}

static void
raft_promise_kept(void *arg, uint64_t promise)
{
	struct agent *agent = arg;

	agent->voter.promise = promise;
	log_info("seal", "promised: nothing more for epochs before %llu",
	    (unsigned long long)promise);
	agent_say(agent);
}

/* ---- start and stop ---- */

static const struct raftio_callbacks raft_callbacks = {
	raft_send, raft_applied, raft_restored, raft_role,
	raft_disk_failed, raft_promise_kept
};

int
agent_lose_state(struct agent *agent, char *errmsg)
{
	const struct store_identity nobody = { 0 };
	uint64_t generation = raftio_store_generation(agent->raftio);
	uint64_t promise = raftio_kept_promise(agent->raftio);
	struct raftio *fresh;

	raftio_free(agent->raftio);
	fresh = raftio_new(agent->loop, agent->conf.state_dir, &agent->state,
	    &nobody, generation, NULL, 0, &raft_callbacks, agent, errmsg);
	if (fresh == NULL)
		return -1;
	agent->raftio = fresh;
	agent->lost_state = true;
	agent->log_at_start = 0;
	agent->current_since = agent->current_at = monotime_never();
	raftio_promise(agent->raftio, promise);
	return 0;
}

static int
open_store(struct agent *agent, char *errmsg)
{
	struct store_identity identity;
	enum store_found found;
	uint64_t generation;
	size_t len;
	void *body;
	int result = -1;

	body = malloc(STORE_MAX);
	if (body == NULL) {
		snprintf(errmsg, ERRMSG_MAX, "out of memory");
		return -1;
	}
	if (store_load(agent->conf.state_dir, &identity, &generation, &found,
	    body, &len, errmsg) != 0)
		goto out;
	if (found == STORE_DAMAGED) {
		/* It would vote twice: it takes no part until it rejoins. */
		log_error("store", "%s", errmsg);
		log_error("store", "this node takes no part until the "
		    "coordinator has given it a new identity");
		agent->lost_state = true;
		memset(&identity, 0, sizeof(identity));
	}
	if (found == STORE_WHOLE && strcmp(identity.cluster,
	    agent->conf.cluster) != 0) {
		snprintf(errmsg, ERRMSG_MAX, "\"%s\" belongs to cluster "
		    "\"%s\", but failoverd.conf says \"%s\"",
		    agent->conf.state_dir, identity.cluster,
		    agent->conf.cluster);
		goto out;
	}
	agent->raftio = raftio_new(agent->loop, agent->conf.state_dir,
	    &agent->state, &identity, generation,
	    found == STORE_WHOLE ? body : NULL, len, &raft_callbacks, agent,
	    errmsg);
	if (agent->raftio == NULL)
		goto out;
	agent->voter.promise = raftio_kept_promise(agent->raftio);
	agent->log_at_start = raft_last_index(raftio_raft(agent->raftio));
	result = 0;
out:
	free(body);
	return result;
}

static uint32_t
member_of_name(void *arg, const char *node)
{
	const struct agent *agent = arg;
	const struct member *member = state_member_named(&agent->state, node);

	return member != NULL ? member->id : 0;
}

static uint32_t
find_address(const struct agent *agent, const char *host, const char *port)
{
	char h[ADDRESS_MAX_LEN + 1], p[16], errmsg[ERRMSG_MAX];
	uint32_t i;

	for (i = 0; i < agent->state.member_count; i++)
		if (conf_split_address(agent->state.members[i].pg_address,
		    "5432", h, sizeof(h), p, sizeof(p), errmsg) == 0 &&
		    strcmp(h, host) == 0 && strcmp(p, port) == 0)
			return agent->state.members[i].id;
	return 0;
}

/* Asked after every look, and hardly ever another. */
static uint32_t
member_of_address(void *arg, const char *host, const char *port)
{
	struct agent *agent = arg;

	if (agent->upstream.applied == agent->state.applied &&
	    strcmp(agent->upstream.host, host) == 0 &&
	    strcmp(agent->upstream.port, port) == 0)
		return agent->upstream.id;
	agent->upstream.applied = agent->state.applied;
	snprintf(agent->upstream.host, sizeof(agent->upstream.host), "%s",
	    host);
	snprintf(agent->upstream.port, sizeof(agent->upstream.port), "%s",
	    port);
	agent->upstream.id = find_address(agent, host, port);
	return agent->upstream.id;
}

static void
probe_done(void *arg)
{
	struct agent *agent = arg;
	struct report seen;
	bool news;

	run_seal_look(&agent->node.seal, false,
	    probe_has_parked(agent->probe));
	execute_look(agent->execute);
	memset(&seen, 0, sizeof(seen));
	probe_fill_report(agent->probe, agent->now, &seen);
	news = report_tells_news(&seen, &agent->looked);
	memcpy(&agent->looked, &seen, sizeof(seen));
	if (agent->look_is_news) {
		agent->look_is_news = false;
		agent_say(agent);
	} else if (!monotime_is_never(probe_silent_since(agent->probe)))
		agent_wake(agent);
	else
		agent_heard(agent, news);
}

int
agent_start(struct agent *agent, const struct conf *conf, uv_loop_t *loop,
    char *errmsg)
{
	char path[CONF_PATH_MAX + 64];

	agent->loop = loop;
	agent->conf = *conf;
	agent->now = agent->turned = monotime_now();
	agent->start_ns = (uint64_t)agent->now.ns;
	agent->start_us = agent_wall_us() - EVENT_NEWS_US;
	agent->primary_heard = agent->now;
	state_init(&agent->state);
	lease_voter_init(&agent->voter, agent->now);
	uv_timer_init(loop, &agent->beat);
	uv_idle_init(loop, &agent->wake);
	agent->beat.data = agent->wake.data = agent;
	if (conf->has_postgresql && postgres_locate(&agent->pg, conf,
	    errmsg) != 0)
		return -1;
	found_forget(conf);
	if (open_store(agent, errmsg) != 0)
		return -1;
	agent->execute = execute_new(agent);
	found_resume(agent);
	agent->control = control_start(agent, errmsg);
	if (agent->control == NULL)
		return -1;
	join_path(agent, path, sizeof(path), "tls/node.crt");
	if ((agent_self(agent) != 0 || access(path, F_OK) == 0) &&
	    agent_open_links(agent, errmsg) != 0)
		return -1;
	if (conf->has_postgresql) {
		agent->probe = probe_new(loop, &agent->pg, member_of_name,
		    probe_done, agent);
		probe_set_upstream(agent->probe, member_of_address);
		guarded_recall_kill_time(agent);
		guarded_find(agent);
	}
	agent->hooks = hooks_new(agent);
	agent->http = http_start(agent);
	uv_timer_start(&agent->beat, on_beat, 0, 0);
	return 0;
}

void
agent_stop(struct agent *agent, int exit_status)
{
	if (!agent->stopping) {
		agent->stopping = true;
		agent->exit_status = exit_status;
		log_info("stop", "leaving");
	}
	uv_stop(agent->loop);
}
