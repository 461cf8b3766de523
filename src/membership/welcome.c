/*
 * welcome.c - tells a new node its member ID and sends it the secrets of the
 * cluster.
 */
#include "membership/welcome.h"

#include <stdio.h>
#include <string.h>

#include "core/late_commits.h"
#include "core/member_identity.h"
#include "core/mutant.h"
#include "core/sites.h"
#include "lib/log.h"
#include "membership/generations.h"
#include "membership/state_rollback.h"
#include "net/wire.h"

/* ---- on the coordinator ---- */

static void
send_welcome(struct local *local, const struct member *member)
{
	const struct store_identity *identity = raftio_identity(local->raftio);
	struct wire_welcome welcome;
	uint8_t memory[128];
	struct buf buf;

	memset(&welcome, 0, sizeof(welcome));
	memcpy(welcome.cluster_id, identity->cluster_id,
	    sizeof(welcome.cluster_id));
	welcome.generation = identity->generation;
	welcome.forced_by = identity->forced_by;
	welcome.member_id = member->id;
	buf_init(&buf, memory, sizeof(memory));
	wire_put_welcome(&buf, &welcome);
	if (!buf.failed)
		(void)local_send(local, member->id, FRAME_WELCOME, buf.data,
		    buf.len);
}

/*
 * Proposes a new identity for a member that has lost its state.  The identity
 * must be committed before the member is welcomed again.
 */
static void
renew(struct local *local, struct agent_link *link, const struct member *member)
{
	struct command command;

	link->renewed = local->now;
	if (late_commits_withdraw_clone(&local->state, member, &command)) {
		raftio_propose(local->raftio, &command, NULL, NULL);
		return;
	}
	memset(&command, 0, sizeof(command));
	command.type = CMD_MEMBER_RENEW;
	command.time_us = local_wall_us(local);
	command.u.renew.member_id = member->id;
	command.u.renew.agent_start = link->agent_start;
	snprintf(command.why, sizeof(command.why),
	    sites_awaits_identity(&local->state, member) ?
		"%s has heard of force-quorum and gets a new member ID" :
		"%s has lost its agent state and is added again as a new "
		"member",
	    member->name);
	raftio_propose(local->raftio, &command, NULL, NULL);
}

static bool
is_due(const struct local *local, monotime_t last)
{
	return monotime_is_never(last) ||
	    monotime_diff_ms(local->now, last) >= WELCOME_EVERY_MS;
}

static void
look_at_link(const struct welcomer *welcomer, struct agent_link *link,
    const struct member *member)
{
	struct local *local = welcomer->local;
	const struct hearing *hearing = view_of(&welcomer->coordinator->view,
	    member->id);
	struct welcome_facts facts = { .member = member,
		.link_id = link->member_id,
		.lost = link->lost,
		.agent_start = link->agent_start,
		.heard_start = standing_start(local, member->id),
		.heard = hearing != NULL,
		/*
		 * Send no secrets to a node that does not know its own identity
		 * yet, because that node would not recognize the sender.
		 */
		.secrets_missing = hearing != NULL &&
		    hearing->report.incarnation != 0 &&
		    welcomer->callbacks != NULL &&
		    welcomer->callbacks->has_secrets_for(welcomer->arg,
			&hearing->report),
		.age_ms = monotime_diff_ms(local->now, link->up_since) };
	enum welcome next = welcome_next(&facts);

	if (next == WELCOME_RENEW && is_due(local, link->renewed))
		renew(local, link, member);
	if (next == WELCOME_SEND && is_due(local, link->welcomed)) {
		link->welcomed = local->now;
		log_info("join", "assigning %s the member ID %u", member->name,
		    member->id);
		/*
		 * The new member closes this link when it receives its member
		 * ID.
		 */
		send_welcome(local, member);
	}
	if (welcomer->callbacks != NULL && welcome_gives_secrets(&facts) &&
	    is_due(local, link->secrets_sent)) {
		link->secrets_sent = local->now;
		welcomer->callbacks->send_secrets(welcomer->arg, member);
	}
}

/*
 * A node of another site that has lost its state may have been forced before.
 * As a member, it would end this site's wait although it knows nothing.
 */
static bool
could_end_wait(const struct local *local, const struct agent_link *link,
    const struct member *member)
{
	return !link->has_generation && local_waits_for_site(local) &&
	    !site_has(member->site,
		state_member(&local->state, local_self(local))) &&
	    !RULE_OFF("waiting-admits-nobody");
}

void
welcome_members(const struct welcomer *welcomer)
{
	struct local *local = welcomer->local;
	const struct member *member;
	unsigned i;

	for (i = 0; i < local->link_count; i++) {
		struct agent_link *link = &local->links[i];

		member = state_member_named(&local->state, link->node);
		if (member != NULL && !could_end_wait(local, link, member))
			look_at_link(welcomer, link, member);
	}
}

/* ---- on the new member ---- */

static void
take_welcome(struct links *links, const char *from,
    const struct wire_welcome *welcome)
{
	struct local *local = links->local;
	struct store_identity identity;
	char errmsg[ERRMSG_MAX];
	unsigned i;

	if (local->generations.awaited != 0 &&
	    welcome->generation == raftio_superseded_by(local->raftio))
		generations_leave(local);
	if (local_self(local) != 0)
		return; /* this node already has an identity */
	identity = *raftio_identity(local->raftio);
	memcpy(identity.cluster_id, welcome->cluster_id,
	    sizeof(identity.cluster_id));
	identity.generation = welcome->generation;
	identity.forced_by = welcome->forced_by;
	identity.member_id = welcome->member_id;
	memcpy(identity.cluster, local->conf.cluster, sizeof(identity.cluster));
	memcpy(identity.node, local->conf.node, sizeof(identity.node));
	if (raftio_join(local->raftio, &identity, errmsg) != 0) {
		log_error("join", "%s", errmsg);
		return;
	}
	log_info("join", "%s has assigned this node the member ID %u", from,
	    welcome->member_id);
	local->lost_state = false;
	links_set_targets(links);
	/*
	 * The existing links were opened with a hello that reported a lost
	 * state or no member ID.  Close them so that they are reopened with the
	 * new identity.
	 */
	for (i = local->link_count; i > 0; i--)
		local->world->close_link(local->world, local->links[i - 1].node,
		    "this node has been given a new member ID");
}

void
welcome_frame(struct links *links, const char *from, const uint8_t *data,
    size_t len)
{
	struct wire_welcome welcome;
	struct reader reader;

	reader_init(&reader, data, len);
	if (wire_get_welcome(&reader, &welcome) == 0)
		take_welcome(links, from, &welcome);
}
