/*
 * status_warn_identity.c - the `status` warnings about machines that were copied,
 * or reverted together with their agent's state.
 */
#include "status/status_internal.h"

#include "core/liveness.h"
#include "core/shorten.h"

/* Every member reports the same caller, so "warned" collects those already named. */
static void
warn_of_caller(struct status *s, const struct report_caller *caller,
    json_t *warned)
{
	const struct member *member = state_member(s->state, caller->member_id);
	char key[TEXT_MAX_LEN + 1];

	shorten_format(key, sizeof(key), "%u %s", caller->member_id,
	    caller->host);
	if (member == NULL || json_object_get(warned, key) != NULL)
		return;
	json_object_set_new(warned, key, json_true());
	s->subject = member;
	if (caller->is_copy)
		status_warn(s, false, NULL,
		    "a copy of %s runs at %s and is kept out; the real %s is "
		    "at %s. Stop failoverd on the copy",
		    member->name, caller->host, member->name, member->address);
	else
		status_warn(s, false, NULL,
		    "an agent at %s claims to be %s, but does not answer at "
		    "%s, so it is kept out as a possible copy. If %s has "
		    "moved, set advertise in its failoverd.conf and restart "
		    "its agent",
		    caller->host, member->name, member->address, member->name);
	s->subject = NULL;
}

/* Returns true if every data node is on a timeline later than the cluster's. */
static bool
is_state_older_than_data(const struct status *s)
{
	if (state_phase(s->state) != REIGN_SEALING)
		return false;
	for (uint32_t i = 0; i < s->state->member_count; i++) {
		const struct member *member = &s->state->members[i];
		const struct hearing *hearing = view_of(s->view, member->id);

		if (member->has_data &&
		    (hearing == NULL ||
			hearing->report.timeline <= s->reign->timeline))
			return false;
	}
	return state_replacing_job(s->state) == NULL &&
	    state_data_members(s->state) > 1;
}

void
status_warn_of_identities(struct status *s)
{
	const struct local *local = s->local;
	json_t *warned = json_object();

	for (uint32_t i = 0; i < s->state->member_count; i++) {
		const uint32_t id = s->state->members[i].id;
		const struct hearing *hearing = view_of(s->view, id);

		if (hearing == NULL ||
		    liveness_of(s->state, s->view, id, local->now) >
			LIVENESS_LATE)
			continue;
		for (uint32_t j = 0; j < hearing->report.more.callers.count;
		     j++)
			warn_of_caller(s, &hearing->report.more.callers.list[j],
			    warned);
	}
	json_decref(warned);
	if (is_state_older_than_data(s))
		status_warn(s, true, NULL,
		    "every node is on a timeline that the agents do not know, "
		    "as if their state directories had been restored. The "
		    "data is unchanged; follow WHEN FAILOVERD ITSELF IS "
		    "BROKEN in failover(7)");
	for (unsigned i = 0; i < local->link_count; i++)
		if (local->links[i].history.differs)
			status_warn(s, true, NULL,
			    "%s and %s have different histories of the "
			    "cluster, because nodes were reverted to "
			    "snapshots. If neither side gets a primary, run "
			    "\"failoverctl force-quorum\" on a node that was "
			    "not reverted",
			    local->conf.node, local->links[i].node);
}

bool
status_warn_if_shut_out(struct status *s)
{
	const struct local *local = s->local;

	if (local->shut_out.is_copy)
		status_warn(s, true, NULL,
		    "this host is a copy of %s, which runs elsewhere, so it "
		    "stays out of the cluster. Stop failoverd on this host",
		    local->conf.node);
	else if (local_is_shut_out(local))
		status_warn(s, true, NULL,
		    "the members do not reach this host at the address of %s, "
		    "and keep it out as a possible copy. If it has moved, set "
		    "advertise in failoverd.conf and restart the agent",
		    local->conf.node);
	return local_is_shut_out(local);
}
