/*
 * join.c - who a new member is, and when it gets the secrets of the cluster.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "agent.h"
#include "fail.h"
#include "file.h"
#include "log.h"
#include "secrets.h"
#include "member_identity.h"

/* ---- the coordinator's half ---- */

static void
send_welcome(struct agent *agent, const struct member *member)
{
	const struct store_identity *identity =
	    raftio_identity(agent->local.raftio);
	struct wire_welcome welcome;
	uint8_t memory[128];
	struct buf buf;

	memset(&welcome, 0, sizeof(welcome));
	memcpy(welcome.cluster_id, identity->cluster_id,
	    sizeof(welcome.cluster_id));
	welcome.generation = identity->generation;
	welcome.member_id = member->id;
	buf_init(&buf, memory, sizeof(memory));
	wire_put_welcome(&buf, &welcome);
	if (!buf.failed)
		(void)local_send(&agent->local, member->id, FRAME_WELCOME,
		    buf.data, buf.len);
}

/* A member whose state is gone: a new identity is committed first. */
static void
renew(struct agent *agent, struct agent_link *link,
    const struct member *member)
{
	struct command command;

	link->renewed = agent->local.now;
	memset(&command, 0, sizeof(command));
	command.type = CMD_MEMBER_RENEW;
	command.time_us = clock_wall_us();
	command.u.renew.member_id = member->id;
	command.u.renew.agent_start = link->agent_start;
	snprintf(command.why, sizeof(command.why), "%s has lost the state of "
	    "its agent and becomes a new member", member->name);
	raftio_propose(agent->local.raftio, &command, NULL, NULL);
}

static bool
is_due(const struct agent *agent, monotime_t last)
{
	return monotime_is_never(last) ||
	    monotime_diff_ms(agent->local.now, last) >= WELCOME_EVERY_MS;
}

static void
look_at_link(struct agent *agent, struct agent_link *link,
    const struct member *member)
{
	const struct hearing *hearing =
	    view_of(&agent->coordinator.view, member->id);
	struct welcome_facts facts = {
		.member = member, .link_id = link->member_id,
		.lost = link->lost, .agent_start = link->agent_start,
		.heard_start = standing_start(agent, member->id),
		.heard = hearing != NULL,
		/* Before it knows itself it would not know us either. */
		.secrets_missing = hearing != NULL &&
		    ((hearing->report.secrets_missing &&
		    !agent->membership.secrets.missing) ||
		    (hearing->report.next_missing &&
		    !agent->membership.secrets.next_missing)) &&
		    hearing->report.incarnation != 0,
		.age_ms = monotime_diff_ms(agent->local.now, link->up_since)
	};
	enum welcome next = welcome_next(&facts);

	if (next == WELCOME_RENEW && is_due(agent, link->renewed))
		renew(agent, link, member);
	if (next == WELCOME_SEND && is_due(agent, link->welcomed)) {
		link->welcomed = agent->local.now;
		log_info("join", "welcoming %s as member %u", member->name,
		    member->id);
		/* It ends this link. */
		send_welcome(agent, member);
	}
	if (welcome_gives_secrets(&facts) &&
	    is_due(agent, link->secrets_sent)) {
		link->secrets_sent = agent->local.now;
		secrets_send(&agent->membership.secrets, member);
	}
}

void
join_welcome_members(struct agent *agent)
{
	const struct member *member;
	unsigned i;

	for (i = 0; i < agent->local.link_count; i++) {
		struct agent_link *link = &agent->local.links[i];

		member = state_member_named(&agent->local.state, link->node);
		if (member != NULL)
			look_at_link(agent, link, member);
	}
}

/* ---- the new member's half ---- */

static void
take_welcome(struct agent *agent, const char *from,
    const struct wire_welcome *welcome)
{
	struct store_identity identity;
	char errmsg[ERRMSG_MAX];
	unsigned i;

	if (local_self(&agent->local) != 0)
		return;		/* told before */
	identity = *raftio_identity(agent->local.raftio);
	memcpy(identity.cluster_id, welcome->cluster_id,
	    sizeof(identity.cluster_id));
	identity.generation = welcome->generation;
	identity.member_id = welcome->member_id;
	memcpy(identity.cluster, agent->local.conf.cluster,
	    sizeof(identity.cluster));
	memcpy(identity.node, agent->local.conf.node, sizeof(identity.node));
	if (raftio_join(agent->local.raftio, &identity, errmsg) != 0) {
		log_error("join", "%s", errmsg);
		return;
	}
	log_info("join", "welcomed by %s as member %u", from,
	    welcome->member_id);
	agent->local.lost_state = false;
	agent_set_targets(agent);
	/* Links that say "lost", or "no member", are not true any more: they
	 * are made anew. */
	for (i = agent->local.link_count; i > 0; i--)
		peers_close(agent->local.peers, agent->local.links[i - 1].node,
		    "a new identity was given");
}

void
join_frame(struct agent *agent, const char *from, uint8_t type,
    const uint8_t *data, size_t len)
{
	struct wire_welcome welcome;
	struct reader reader;

	reader_init(&reader, data, len);
	switch (type) {
	case FRAME_WELCOME:
		if (wire_get_welcome(&reader, &welcome) == 0)
			take_welcome(agent, from, &welcome);
		break;
	case FRAME_SECRET:
		secrets_frame(&agent->membership.secrets, from, data, len);
		break;
	default:
		log_debug("join", "frame of type %u from %s", type, from);
		break;
	}
}
