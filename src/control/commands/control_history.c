/*
 * control_history.c - the epochs and the events that the cluster remembers.
 *
 * Shows what is in the replicated state, so any agent can answer.
 */
#include <stdio.h>

#include "../control_internal.h"
#include "status/history.h"

void
control_history(struct request *r)
{
	const struct state *state = &r->local->state;
	json_int_t epoch = json_number_of(r->args, "epoch");
	json_t *data;

	if (state_reign(state) == NULL) {
		control_without_coordinator(r);
		return;
	}
	data = control_history_json(r->parts->outages, (uint64_t)epoch,
	    SIZE_MAX);
	if (json_array_size(json_object_get(data, "history")) == 0 && epoch != 0) {
		json_decref(data);
		request_refuse(r,
		    "Run failoverctl history to list the recorded epochs.",
		    "epoch %lld is not in the history", (long long)epoch);
		return;
	}
	request_data(r, data);
}

void
control_events(struct request *r)
{
	const struct state *state = &r->local->state;
	json_int_t after = json_number_of(r->args, "after");
	json_t *events = json_array();
	uint32_t i;

	for (i = 0; i < state->event_count; i++) {
		const struct event *event = &state->events[
		    (state->event_first + i) % EVENTS_MAX];

		if ((json_int_t)event->id > after)
			json_array_append_new(events, json_pack(
			    "{s:I,s:f,s:o}", "id", (json_int_t)event->id,
			    "time", (double)event->time_us / 1e6, "text",
			    control_text(event->text)));
	}
	request_data(r, json_pack("{s:o}", "events", events));
}
