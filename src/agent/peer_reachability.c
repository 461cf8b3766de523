/*
 * peer_reachability.c - probes whether this node can reach PostgreSQL on the
 * other nodes.
 *
 * Only one connection is open at a time and it asks for a single byte, so the
 * load on an idle agent or server is negligible.  reach.c chooses the node to
 * probe next and interprets the result.
 */
#include "agent/peer_reachability.h"

#include "execute/member_address.h"
#include "lib/log.h"

#define PATIENCE_MS (REACH_PROBE_MS * 3 / 4)

/* Returns true if there is a primary and it appears healthy from this node. */
static bool
is_calm(const struct peer_reachability *watch)
{
	if (state_phase(&watch->local->state) != REIGN_OPEN)
		return false;
	/*
	 * A learner gets no lease requests from the primary, so it assumes that
	 * the primary is healthy whenever there is a coordinator.
	 */
	if (!raft_is_voter(&raftio_raft(watch->local->raftio)->config,
		local_self(watch->local)))
		return local_coordinator(watch->local) != 0;
	return watch->primary->port == PORT_ANSWERS ||
	    monotime_diff_ms(watch->local->now,
		watch->primary->lease->primary_heard) <
	    watch->local->state.settings.detect_ms / 2;
}

static void
answered(void *arg, int answer)
{
	struct peer_reachability *watch = arg;
	uint32_t asked_id = watch->asked_id;

	watch->asked_id = 0;
	watch->local->now = local_clock(watch->local);
	if (!reach_note(watch->log, asked_id, (uint8_t)answer, is_calm(watch),
		watch->local->now))
		return;
	log_info("look", "PostgreSQL on %s %s",
	    state_name(asked_id, &watch->local->state),
	    port_answer_name((unsigned)answer));
	local_ask_turn(watch->local, TURN_REPORT);
}

/*
 * If the primary has lost its walsenders and this standby has not been told, then the
 * port is blocked.  A primary that is only busy gets the usual time.
 */
static uint32_t
patience_ms(const struct peer_reachability *watch, const struct member *member)
{
	const struct hearing *hearing = view_of(&watch->coordinator->view,
	    member->id);
	const struct report *own = &watch->primary->lease->server->looked;

	return raftio_is_leader(watch->local->raftio) && hearing != NULL &&
		own->receiver_streaming && own->upstream_id == member->id &&
		hearing->report.pg_role == PG_ROLE_PRIMARY &&
		hearing->report.walsender_count == 0 ?
	    REACH_DOUBT_MS / 2 + 2 * watch->primary->lease->round_trip_ms :
	    PATIENCE_MS;
}

void
peer_reachability_beat(struct peer_reachability *watch)
{
	const struct reign *reign = state_reign(&watch->local->state);
	const struct report *own = &watch->primary->lease->server->looked;
	const struct member *member;
	char text[ADDRESS_MAX_LEN + 1];

	reach_note_primary(watch->log, reign != NULL ? reign->primary_id : 0,
	    own->pg_role == PG_ROLE_STANDBY && !own->receiver_streaming,
	    watch->local->now);
	if (raftio_is_leader(watch->local->raftio))
		(void)reach_suspect(watch->log, &watch->local->state,
		    &watch->coordinator->view, watch->local->now);
	if (watch->asked_id != 0 || local_self(watch->local) == 0 ||
	    monotime_diff_ms(watch->local->now, watch->probed) <
		reach_pause_ms(watch->log))
		return;
	watch->probed = watch->local->now;
	member = state_member(&watch->local->state,
	    reach_next(watch->log, &watch->local->state,
		local_self(watch->local)));
	if (member != NULL &&
	    watch->local->world->probe_port(watch->local->world,
		member_address_numeric(watch->primary->lease->server, member,
		    member->pg_address, text),
		patience_ms(watch, member), answered, watch) == 0)
		watch->asked_id = member->id;
}
