/*
 * control_history.c - the epochs and the events that the cluster remembers.
 *
 * Shows what is in the replicated state, so any agent can answer.
 */

#include "../control_internal.h"
#include "status/event_log.h"
#include "status/history.h"

void
control_history(struct request *r)
{
	const struct state *state = &r->local->state;
	json_int_t epoch = json_number_of(r->args, "epoch");
	json_auto_t *data = NULL;

	if (state_reign(state) == NULL) {
		control_without_coordinator(r);
		return;
	}
	data = control_history_json(r->parts->outages, (uint64_t)epoch,
	    SIZE_MAX);
	if (json_array_size(json_object_get(data, "history")) == 0 &&
	    epoch != 0)
		request_refuse(r,
		    "Run failoverctl history to list the recorded epochs.",
		    "epoch %lld is not in the history", (long long)epoch);
	else
		request_data(r, json_incref(data));
}

void
control_events(struct request *r)
{
	const struct state *state = &r->local->state;
	json_int_t after = json_number_of(r->args, "after");
	uint64_t first = after > 0 ? (uint64_t)after + 1 : 0;

	if (!request_flag_arg(r, "older") && first < state_event(state, 0)->id)
		first = state_event(state, 0)->id;
	request_data(r, json_pack("{s:o}", "events",
	    event_log_json(r->parts->events, first, UINT64_MAX, EVENTS_MAX)));
}
