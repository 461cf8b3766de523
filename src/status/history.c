/*
 * history.c - the failovers and switchovers of the cluster as JSON.
 *
 * A value that was not measured is null, never 0.
 */
#include "status/history.h"

#include "lib/json_text.h"

#define HISTORY_EVENTS_MAX 16

static json_t *
json_ms(uint32_t ms)
{
	return ms != MS_UNKNOWN ? json_integer((json_int_t)ms) : json_null();
}

static json_t *
json_bytes(uint64_t bytes)
{
	return bytes != BYTES_UNKNOWN ? json_integer((json_int_t)bytes) :
					json_null();
}

static json_t *
json_position(lsn_t lsn)
{
	char text[LSN_TEXT_MAX];

	return lsn_is_known(lsn) ? json_string(lsn_format(lsn, text)) :
				   json_null();
}

/*
 * Returns the fields common to all failovers and switchovers, including one
 * that is still in progress.
 */
static json_t *
record_json(const struct state *state, const struct record *record,
    uint64_t epoch)
{
	return json_pack(
	    "{s:I,s:f,s:o,s:s,s:s,s:o,s:o,s:{s:o,s:o,s:o,s:o,"
	    "s:o}}",
	    "epoch", (json_int_t)epoch, "time", (double)record->begun_us / 1e6,
	    "from",
	    record->from_id != 0 ?
		control_text(state_name_then(state, record->from_id)) :
		json_null(),
	    "cause", record_cause(record->cause), "why",
	    record_cause_words(record->cause), "outage_ms",
	    json_ms(record_outage_ms(record)), "lost_bytes",
	    json_bytes(record->lost_bytes), "phases", "detect_ms",
	    json_ms(record->detect_ms), "seal_ms", json_ms(record->seal_ms),
	    "promote_ms", json_ms(record->promote_ms), "first_commit_ms",
	    json_ms(record->commit_ms), "followers_ms",
	    json_ms(record->followers_ms));
}

static json_t *
reign_json(const struct state *state, const struct reign *reign)
{
	json_t *item = record_json(state, &reign->record, reign->epoch);
	json_t *rest = json_pack("{s:o,s:b,s:b,s:i,s:o}", "to",
	    control_text(reign->name), "opened", reign->opened, "lossy",
	    reign->lossy, "timeline", (int)reign->timeline, "lsn",
	    json_position(reign->begin_lsn));

	json_object_update(item, rest);
	json_decref(rest);
	return item;
}

/*
 * Returns the history entry for a failover that is still sealing the old epoch,
 * so no new primary has been chosen yet.
 */
static json_t *
sealing_json(const struct state *state)
{
	json_t *item = record_json(state, &state->sealing, state->seal);
	json_t *rest = json_pack("{s:n,s:b,s:b,s:n,s:n}", "to", "opened", 0,
	    "lossy", 0, "timeline", "lsn");

	json_object_update(item, rest);
	json_decref(rest);
	return item;
}

/*
 * Returns the events with IDs from "first" up to but excluding "end", which are
 * the events of one history entry.
 */
static json_t *
events_json(const struct state *state, uint64_t first, uint64_t end)
{
	json_t *events = json_array();
	uint32_t i;

	for (i = 0; i < state->event_count &&
	     json_array_size(events) < HISTORY_EVENTS_MAX;
	     i++) {
		const struct event *event =
		    &state->events[(state->event_first + i) % EVENTS_MAX];

		if (event->id >= first && event->id < end)
			json_array_append_new(events,
			    json_pack("{s:I,s:f,s:o}", "id",
				(json_int_t)event->id, "time",
				(double)event->time_us / 1e6, "text",
				control_text(event->text)));
	}
	return events;
}

/*
 * Adds events and traces to a history entry.  The evidence and decision traces
 * are stored only for the newest entry.
 */
static void
add_details(const struct state *state, json_t *item, uint64_t first,
    uint64_t end, bool newest)
{
	json_object_set_new(item, "events", events_json(state, first, end));
	json_object_set_new(item, "evidence",
	    newest ? control_lines(state->evidence) : json_null());
	json_object_set_new(item, "decision",
	    newest ? control_lines(state->last_decision) : json_null());
}

/* Returns the outages seen in observed mode, newest first. */
static json_t *
outages_json(const struct watch *watch)
{
	json_t *list = json_array();
	uint32_t i;

	for (i = watch->count; i > 0; i--) {
		const struct outage *outage = &watch->outages[i - 1];

		json_array_append_new(list,
		    json_pack("{s:f,s:o,s:o,s:s,s:o,s:o,s:o,"
			      "s:o}",
			"time", (double)outage->begun_us / 1e6, "from",
			control_text(outage->from), "to",
			outage->to[0] != '\0' ? control_text(outage->to) :
						json_null(),
			"cause", record_cause(outage->cause), "gone_ms",
			json_ms(outage->gone_ms), "would",
			outage->would[0] != '\0' ? control_text(outage->would) :
						   json_null(),
			"detect_ms", json_ms(outage->detect_ms), "risk_bytes",
			json_bytes(outage->risk_bytes)));
	}
	return list;
}

json_t *
control_history_json(const struct state *state, uint64_t epoch, size_t most)
{
	json_t *list = json_array(), *item;
	uint64_t end = UINT64_MAX;
	bool newest = true;
	uint32_t i;

	if (state_reign(state) != NULL && state_phase(state) == REIGN_SEALING) {
		if (epoch == 0 || epoch == state->seal) {
			item = sealing_json(state);
			if (epoch != 0)
				add_details(state, item,
				    state->sealing.event_id, end, true);
			json_array_append_new(list, item);
		}
		end = state->sealing.event_id;
		newest = false;
	}
	for (i = state->reign_count; i > 0 && json_array_size(list) < most;
	     i--) {
		const struct reign *reign = &state->reigns[i - 1];

		if (reign->epoch != state->watch.epoch &&
		    (epoch == 0 || epoch == reign->epoch)) {
			item = reign_json(state, reign);
			if (epoch != 0)
				add_details(state, item, reign->record.event_id,
				    end, newest);
			json_array_append_new(list, item);
		}
		end = reign->record.event_id;
		newest = false;
	}
	return json_pack("{s:o,s:o}", "history", list, "observed",
	    outages_json(&state->watch));
}
