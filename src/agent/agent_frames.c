/*
 * agent_frames.c - dispatches each frame from a peer to the part of the agent
 * that handles it.
 */
#include "agent/agent.h"

#include "lib/log.h"
#include "membership/link_ping.h"
#include "membership/log_compare.h"
#include "net/wire.h"
#include "report_hear.h"

/*
 * Returns the sender's member ID, or 0 if it is unknown.  The ID that the peer
 * gave on its link takes precedence, because the local state may be out of
 * date.
 */
static uint32_t
sender_of(const struct agent *agent, const struct agent_link *link,
    const char *node)
{
	const struct member *member = state_member_named(&agent->local.state,
	    node);

	if (link != NULL && link->member_id != 0)
		return link->member_id;
	return member != NULL ? member->id : 0;
}

/*
 * Accepts a lease message only from the member that it names.  Otherwise a
 * single voter could forge a majority.
 */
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
		fence_message(&agent->lease, &message);
}

static void
on_report(struct agent *agent, const char *from, const uint8_t *data,
    size_t len)
{
	const struct member *member = state_member_named(&agent->local.state,
	    from);
	struct report report;
	struct reader reader;

	reader_init(&reader, data, len);
	if (wire_get_report(&reader, &report) != 0) {
		log_warning("say",
		    "received a malformed report from the agent "
		    "of %s",
		    from);
		return;
	}
	if (member == NULL || member->id != report.member_id)
		return;
	standing_heard(&agent->local, report.member_id, report.agent_start_ns,
	    report.store_generation);
	report_hear_frame(&agent->coordinator, &report);
}

void
agent_frame(void *arg, const char *node, uint8_t type, const uint8_t *data,
    size_t len)
{
	struct agent *agent = arg;
	struct local *local = &agent->local;
	struct agent_link *link = links_find(local, node);

	local->now = local_clock(local);
	/* A joining host may send only control frames until it is a member. */
	if (link == NULL && type != FRAME_CONTROL)
		return;
	if (link != NULL)
		link_ping_received(local, link);
	if (link != NULL && link->history.differs && type != FRAME_LOG_MARK &&
	    type != FRAME_PING)
		return;
	/* The IDs and epochs of a later generation do not fit this node's state. */
	if (local->generations.awaited != 0 && type != FRAME_PING &&
	    type != FRAME_WELCOME && type != FRAME_CONTROL &&
	    type != FRAME_CONTROL_REPLY)
		return;
	switch (type) {
	case FRAME_LOG_MARK:
		log_compare_frame(&agent->links, link, data, len);
		break;
	case FRAME_RAFT:
		raftio_receive(local->raftio, sender_of(agent, link, node),
		    data, len);
		if (link != NULL && link->member_id == local_coordinator(local))
			agent_follow_heartbeat(agent);
		break;
	case FRAME_REPORT:
		on_report(agent, node, data, len);
		break;
	case FRAME_MORE:
		report_hear_more(&agent->coordinator, node, data, len);
		break;
	case FRAME_PARTS:
		report_hear_parts(&agent->coordinator, node, data, len);
		break;
	case FRAME_WAL_CHECK:
		wal_announce_frame(&agent->server, link, data, len);
		break;
	case FRAME_LEASE:
		on_lease(agent, sender_of(agent, link, node), data, len);
		break;
	case FRAME_STORE:
		standing_frame(local, link, data, len);
		break;
	case FRAME_PING:
		link_ping_frame(local, link, data, len);
		break;
	case FRAME_SITE:
		site_contact_frame(&agent->site_contact, link, data, len);
		break;
	case FRAME_WELCOME:
		welcome_frame(&agent->links, node, data, len);
		break;
	default:
		agent->services->frame(agent->services, node, type, data, len);
		break;
	}
}
