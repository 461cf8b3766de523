/*
 * agent_consensus.c - passes Raft events on to the parts of the agent that need
 * them.
 */
#include "agent/agent.h"

#include "execute/hooks.h"
#include "lib/log.h"
#include "net/wire.h"

static void
raft_send(void *arg, uint32_t member_id, const void *frame, size_t len)
{
	struct agent *agent = arg;

	standing_speak(&agent->standing);
	(void)local_send(&agent->local, member_id, FRAME_RAFT, frame, len);
	if (raftio_is_leader(agent->local.raftio))
		agent_follow_heartbeat(agent);
}

static void
raft_applied(void *arg, const struct raft_entry *entry, uint64_t index,
    bool effect, const char *why)
{
	struct agent *agent = arg;
	struct local *local = &agent->local;
	const struct state *state = &local->state;

	if (entry->type == RAFT_ENTRY_COMMAND) {
		if (!effect)
			log_info("agree",
			    "cluster log entry %llu had no effect on the "
			    "cluster state: %s",
			    (unsigned long long)index, why);
		else if (state->event_count > 0) {
			const struct event *event = state_event(state,
			    state->event_count - 1);

			/*
			 * Do not log or run hooks for old events that are
			 * replayed after the agent restarts.
			 */
			if (event->id != agent->last_event_said &&
			    event->time_us >= local->start_us) {
				log_info("event", "%s", event->text);
				hooks_say(agent->server.hooks, event);
			}
			agent->last_event_said = event->id;
		}
	}
	fence_applied(&agent->lease);
	agent->services->applied(agent->services, entry, index);
	links_set_targets(&agent->links);
	local_ask_turn(local, TURN_REPORT);
}

static void
raft_restored(void *arg)
{
	struct agent *agent = arg;

	log_info("agree", "loaded the cluster state as of log entry %llu",
	    (unsigned long long)agent->local.state.applied);
	links_set_targets(&agent->links);
	local_ask_turn(&agent->local, TURN_REPORT);
}

static void
raft_role(void *arg)
{
	struct agent *agent = arg;
	struct local *local = &agent->local;
	const struct raft *raft = raftio_raft(local->raftio);
	const char *name = local_member_name(local, raft->leader);

	if (raft->term != agent->coordinator.view_term ||
	    monotime_is_never(agent->coordinator.leader_since) ==
		(raft->role == RAFT_LEADER)) {
		log_info("agree", "the coordinator in election term %llu is %s",
		    (unsigned long long)raft->term,
		    raft->leader == local_self(local) && raft->leader != 0 ?
			"this node" :
			name != NULL ? name :
				       "unknown");
		coordinate_reset(agent);
	}
	local_ask_turn(local, TURN_REPORT);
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

	agent->lease.voter.promise = promise;
	log_info("seal",
	    "this node is now sealed for a change of primary: it will no "
	    "longer replicate or accept writes in any epoch before epoch %llu",
	    (unsigned long long)promise);
	local_ask_turn(&agent->local, TURN_REPORT);
}

const struct raftio_callbacks agent_raft_callbacks = { raft_send, raft_applied,
	raft_restored, raft_role, raft_disk_failed, raft_promise_kept };
