/*
 * history.c - the failovers and switchovers of the cluster as JSON.
 *
 * A value that was not measured is null, never 0.
 */
#include "status/history.h"

#include "consensus/local.h"
#include "core/shorten.h"
#include "lib/clock.h"
#include "lib/json_text.h"
#include "outages/history_outages.h"
#include "status/event_log.h"

#define HISTORY_EVENTS_MAX 16

static json_t *
json_ms(uint32_t ms)
{
	return json_known(ms, MS_UNKNOWN);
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
	    json_known(record->lost_bytes, BYTES_UNKNOWN), "phases",
	    "detect_ms", json_ms(record->detect_ms), "seal_ms",
	    json_ms(record->seal_ms), "promote_ms", json_ms(record->promote_ms),
	    "first_commit_ms", json_ms(record->commit_ms), "followers_ms",
	    json_ms(record->followers_ms));
}

static json_t *
reign_json(const struct state *state, const struct reign *reign)
{
	json_t *item = record_json(state, &reign->record, reign->epoch);

	json_object_update_new(item,
	    json_pack("{s:o,s:b,s:b,s:i,s:o}", "to", control_text(reign->name),
		"opened", reign->opened, "lossy", reign->lossy, "timeline",
		(int)reign->timeline, "lsn", json_lsn(reign->begin_lsn)));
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

	json_object_update_new(item,
	    json_pack("{s:n,s:b,s:b,s:n,s:n}", "to", "opened", 0, "lossy", 0,
		"timeline", "lsn"));
	return item;
}

/*
 * Adds events and traces to a history entry.  The evidence and decision traces
 * are stored only for the newest entry.
 */
static void
add_details(const struct control_parts *parts, json_t *item, uint64_t first,
    uint64_t end, bool newest)
{
	const struct state *state = &parts->local->state;

	json_object_set_new(item, "events",
	    event_log_json(parts->events, first, end, HISTORY_EVENTS_MAX));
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
			json_message_or_null(outage->to), "cause",
			record_cause(outage->cause), "gone_ms",
			json_ms(outage->gone_ms), "would",
			json_message_or_null(outage->would), "detect_ms",
			json_ms(outage->detect_ms), "risk_bytes",
			json_known(outage->risk_bytes, BYTES_UNKNOWN)));
	}
	return list;
}

/* ---- restores ---- */

static const char *
time_text(int64_t at_us, char text[48])
{
	return clock_local_text(text, 48, "%Y-%m-%d %H:%M:%S %Z",
	    at_us / 1000000);
}

/*
 * Returns the epoch of the accepted copy that the given epoch went on from, or
 * NULL.  A restore or an upgrade takes two epochs, because the copy is promoted
 * like any standby, but it is one entry of the history.
 */
static const struct reign *
accepted_copy(const struct state *state, const struct reign *reign)
{
	const struct reign *parent = state_reign_of(state, reign->parent);

	return cause_replaces_database(reign->record.cause) && parent != NULL &&
		parent != reign &&
		parent->record.cause == reign->record.cause &&
		parent->record.event_id == reign->record.event_id ?
	    parent :
	    NULL;
}

/* Says in a history entry what the copy went back to, and what was given up. */
static void
add_restore(json_t *item, const struct outage_keeper *keeper,
    const struct reign *copy)
{
	const struct outage_entry *outage = outage_log_find_epoch(&keeper->log,
	    copy->epoch);
	const int64_t restored_us = outage != NULL ?
	    outage->restored_us :
	    outage_restored_us(&keeper->parts->local->state, copy->epoch - 1,
		copy->epoch);
	char target[48], stopped[48], text[TEXT_MAX_LEN + 1];

	shorten_format(text, sizeof(text),
	    "the database was restored to %s; the commits from then until %s "
	    "were given up",
	    restored_us != 0 ? time_text(restored_us, target) :
			       lsn_format(copy->begin_lsn, target),
	    time_text(copy->record.begun_us, stopped));
	json_object_set_new(item, "loss", control_text(text));
	json_object_set_new(item, "restored_to", json_time(restored_us));
	json_object_set_new(item, "lost_bytes",
	    json_known(copy->record.lost_bytes, BYTES_UNKNOWN));
	json_object_set_new(item, "lossy", json_true());
}

static void
add_rollback(json_t *item)
{
	json_object_set_new(item, "loss",
	    json_string("the commits since the major upgrade were given up"));
	json_object_set_new(item, "lost_bytes", json_null());
	json_object_set_new(item, "lossy", json_true());
}

/* ---- the list ---- */

json_t *
control_history_json(const struct outage_keeper *keeper, uint64_t epoch,
    size_t most)
{
	const struct state *state = &keeper->parts->local->state;
	const struct reign *copy = NULL;
	json_t *list = json_array(), *item, *data;
	uint64_t end = UINT64_MAX;
	bool newest = true;

	if (state_reign(state) != NULL && state_phase(state) == REIGN_SEALING) {
		if (epoch == 0 || epoch == state->seal) {
			item = sealing_json(state);
			if (epoch != 0)
				add_details(keeper->parts, item,
				    state->sealing.event_id, end, true);
			json_array_append_new(list, item);
		}
		end = state->sealing.event_id;
		newest = false;
	}
	for (uint32_t i = state->reign_count;
	     i > 0 && json_array_size(list) < most; i--) {
		const struct reign *reign = &state->reigns[i - 1];

		if (reign == copy)
			continue;
		copy = accepted_copy(state, reign);
		if (reign->epoch != state->watch.epoch &&
		    (epoch == 0 || epoch == reign->epoch ||
			(copy != NULL && epoch == copy->epoch))) {
			item = reign_json(state, reign);
			if (reign->record.cause == CAUSE_ROLLBACK)
				add_rollback(item);
			else if (reign->record.cause == CAUSE_RESTORE &&
			    (copy != NULL ||
				reign->epoch == state->restore.epoch))
				add_restore(item, keeper,
				    copy != NULL ? copy : reign);
			if (epoch != 0)
				add_details(keeper->parts, item,
				    reign->record.event_id, end, newest);
			json_array_append_new(list, item);
		}
		end = reign->record.event_id;
		newest = false;
	}
	data = json_pack("{s:o,s:o}", "history", list, "observed",
	    outages_json(&state->watch));
	if (epoch == 0)
		history_add_outages(data, keeper, most);
	return data;
}
