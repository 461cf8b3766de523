/*
 * assess.c - has every judge look at the cluster, and gives the verdict.
 *
 * Only the coordinator sees the whole.  Another node judges what it knows of
 * itself and whom it can reach, and its verdict is always "unknown".
 */
#include "health/assess.h"

#include "clients/gateways.h"
#include "consensus/coordinator.h"
#include "core/copies.h"
#include "core/primary_health.h"
#include "health/status_warn.h"

static const struct view *
own_view(const struct control_parts *parts)
{
	static struct view view;
	struct report own;

	view_reset(&view, parts->local->now);
	parts->calls->report(parts->calls->arg, &own);
	state_hear(&view, &own, parts->local->now);
	return &view;
}

/*
 * The warnings are listed in this order, and of two with the same code and
 * subject the first one stays.
 */
static void
judge(struct assessment *s)
{
	const char *unsent = s->parts->alarms == NULL ?
	    NULL :
	    s->parts->calls->alarm_failure(s->parts->alarms);

	gateways_warn(s->parts->gateways, s);
	status_warn_of_corruption(s);
	status_judge_nodes(s);
	if (!status_warn_if_shut_out(s))
		status_warn_of_cluster(s);
	status_advise_way_on(s);
	status_judge_sites(s);
	status_judge_archive(s);
	status_warn_of_backups(s);
	status_warn_of_differences(s);
	status_warn_of_identities(s);
	window_warn(s);
	checksums_warn(s);
	if (unsent != NULL)
		status_warn(s, FINDING_alarm_unsent,
		    "an alarm could not be sent: %s", unsent);
	status_judge_virtual_ip(s);
	status_judge_writes(s);
	status_mark_silenced(s);
}

bool
assess_cluster(const struct control_parts *parts, struct assessment *s)
{
	const struct local *local = parts->local;
	const struct state *state = &local->state;
	const bool has_outage = state_open_outage(state) != NULL;
	const struct raft *raft;

	*s = (struct assessment){ .parts = parts,
		.local = local,
		.state = state,
		.reign = state_reign(state),
		.copies = -1 };
	if (s->reign == NULL)
		return false;
	s->stale = !raftio_may_decide(local->raftio);
	s->view = s->stale ? own_view(parts) : &parts->coordinator->view;
	raft = raftio_raft(local->raftio);
	s->voters = raft_voters(&raft->config);
	s->reachable_voters = s->stale ? (uint32_t)status_linked_voters(local) :
					 raft_fresh_voters(raft, local->now);
	if (state_phase(state) >= REIGN_OPEN && !has_outage)
		s->primary = state_name(s->reign->primary_id, state);
	if (!s->stale && !state->watch.on)
		s->copies = copies_count(state, s->view, local->now);
	status_find_manager(s);
	judge(s);
	if (s->stale)
		s->health = HEALTH_UNKNOWN;
	else if (state->watch.on ?
		has_outage :
		!primary_is_healthy(state, s->view, local->now))
		s->health = HEALTH_NO_PRIMARY;
	return true;
}
