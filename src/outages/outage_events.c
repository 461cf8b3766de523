/*
 * outage_events.c - the coordinator's part in recording outages: the events for
 * lost nodes and lost majorities.
 *
 * Nothing can be added to the replicated log without a majority, so its loss is
 * recorded only once it is back.
 */
#include "outage_internal.h"

#include <stdio.h>
#include <string.h>

#include "consensus/coordinator.h"
#include "core/reach.h"
#include "core/shorten.h"
#include "membership/link_ping.h"

static void
propose(struct local *local, int64_t time_us, const char *text)
{
	struct command command = { .type = CMD_EVENT, .time_us = time_us };

	shorten_copy(command.why, sizeof(command.why), text);
	raftio_propose(local->raftio, &command, NULL, NULL);
}

static void
follow_term(struct outage_keeper *keeper)
{
	const uint64_t term = raftio_raft(keeper->parts->local->raftio)->term;

	if (term == keeper->coordinator.term)
		return;
	memset(&keeper->coordinator, 0, sizeof(keeper->coordinator));
	keeper->coordinator.term = term;
}

/* ---- the majority ---- */

/* Returns the time of the last contact with a coordinator, or 0. */
static int64_t
coordinator_heard_ms(const struct outage_keeper *keeper)
{
	const struct local *local = keeper->parts->local;
	const struct agent_link *link = link_of_member(local,
	    local_coordinator(local));

	if (raftio_may_decide(local->raftio))
		return outage_now_ms(keeper);
	return link != NULL ? link->last_frame.ns / 1000000 : 0;
}

static void
follow_majority(struct outage_keeper *keeper)
{
	const struct local *local = keeper->parts->local;
	const int64_t heard_ms = coordinator_heard_ms(keeper);

	if (heard_ms == 0) {
		if (!keeper->has_majority(local))
			keeper->majority.lacked = true;
		return;
	}
	if (!majority_watch_hear(&keeper->majority, &local->state.settings,
		heard_ms, &keeper->memory.gap))
		return;
	if (local_coordinator(local) == local_self(local))
		outage_events_hear_gap(keeper, local_self(local),
		    &keeper->memory);
	else
		outage_send(keeper, local_coordinator(local), SERVICE_GAP);
}

void
outage_events_hear_gap(struct outage_keeper *keeper, uint32_t member_id,
    const struct service_memory *memory)
{
	follow_term(keeper);
	service_evidence_add(&keeper->coordinator.gaps, member_id, memory);
}

static void
record_gap(struct outage_keeper *keeper)
{
	struct local *local = keeper->parts->local;
	struct majority_gap gap;
	char text[TEXT_MAX_LEN + 1];

	if (keeper->coordinator.gap_recorded ||
	    !service_evidence_gap(&keeper->coordinator.gaps, &local->state,
		INT64_MIN, &gap))
		return;
	keeper->coordinator.gap_recorded = true;
	propose(local, (gap.from_ms + outage_wall_offset_ms(keeper)) * 1000,
	    gap.restarted ? "the majority was lost: voters were off, or "
			    "their agents were stopped" :
			    "the majority was lost: too few voters could reach "
			    "each other");
	(void)snprintf(text, sizeof(text),
	    "the cluster has a majority again, after about %lld s without a "
	    "majority",
	    (long long)((gap.to_ms - gap.from_ms + 500) / 1000));
	propose(local, local_wall_us(local), text);
}

/* ---- the coordinator ---- */

/* Only the other nodes can tell that the primary's port is unreachable. */
static void
tell_primary(struct outage_keeper *keeper)
{
	const struct local *local = keeper->parts->local;
	const uint32_t id = state_reign(&local->state)->primary_id;

	if (state_phase(&local->state) != REIGN_OPEN ||
	    !reach_is_shut(&local->state, &keeper->parts->coordinator->view, id,
		local->now))
		return;
	if (id == local_self(local))
		keeper->primary.unreachable_ms = outage_now_ms(keeper);
	else
		outage_send(keeper, id, SERVICE_UNREACHABLE);
}

void
outage_events_turn(struct outage_keeper *keeper, bool beat)
{
	const struct coordinator *coordinator = keeper->parts->coordinator;
	struct local *local = keeper->parts->local;
	struct command command = { .time_us = local_wall_us(local) };

	follow_majority(keeper);
	if (!raftio_may_decide(local->raftio) || local->stopping)
		return;
	follow_term(keeper);
	record_gap(keeper);
	/* The reports of a coordinator that was stalled are out of date. */
	if (!beat || late_is_holding(&coordinator->late, local->now) ||
	    monotime_diff_ms(local->now, coordinator->late.turn) >
		2 * local->state.settings.heartbeat_ms)
		return;
	tell_primary(keeper);
	if (absence_next_event(&keeper->coordinator.absences, &local->state,
		&coordinator->view, local->now, &command))
		raftio_propose(local->raftio, &command, NULL, NULL);
}
