/*
 * status_haproxy.c - the warning about data nodes that are missing from an
 * HAProxy configuration.
 *
 * Anyone who can reach the HTTP port can trigger this warning, so it must never
 * change the health of the cluster.
 */
#include "status/status_internal.h"

#include "core/liveness.h"
#include "core/shorten.h"

/*
 * Warns that a node is missing from an HAProxy configuration.  Every node that
 * HAProxy polls reports the same omission, so "warned" collects the warnings
 * already given.
 */
static void
warn_once(struct status *s, const struct haproxy_gap *gap, json_t *warned)
{
	const struct member *member = state_member(s->state, gap->member_id);
	char text[TEXT_MAX_LEN + 1];

	if (member == NULL)
		return;
	shorten_format(text, sizeof(text),
	    "HAProxy at %s is not configured for %s", gap->address,
	    member->name);
	if (json_object_get(warned, text) != NULL)
		return;
	json_object_set_new(warned, text, json_true());
	s->subject = member;
	status_warn(s, false, "failoverctl haproxy", "%s", text);
	s->subject = NULL;
}

void
status_warn_of_haproxy(struct status *s)
{
	json_t *warned = json_object();
	uint32_t i, j;

	for (i = 0; i < s->state->member_count; i++) {
		const uint32_t id = s->state->members[i].id;
		const struct hearing *hearing = view_of(s->view, id);

		if (hearing == NULL ||
		    liveness_of(s->state, s->view, id, s->local->now) >
			LIVENESS_LATE)
			continue;
		for (j = 0; j < hearing->report.more.haproxy.gap_count; j++)
			warn_once(s, &hearing->report.more.haproxy.gaps[j],
			    warned);
	}
	json_decref(warned);
}
