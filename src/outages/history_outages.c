/*
 * history_outages.c - the outages of the cluster and its availability as JSON.
 *
 * An outage that is going on counts even if it is not certain, because no node
 * can be certain without a majority.  The availability is then a lower bound.
 */
#include "outages/history_outages.h"

#include <string.h>

#include "consensus/local.h"
#include "core/shorten.h"
#include "lib/json_text.h"

/* The list is too large for the stack. */
static struct outage_log all;

/*
 * Describes the outage before an epoch from the epoch's record.  Phases that
 * were not measured leave the length without an upper bound.
 */
static void
entry_of_reign(const struct state *state, const struct reign *before,
    const struct reign *reign, struct outage_entry *entry)
{
	const struct record *record = &reign->record;

	*entry = (struct outage_entry){ .begun_us = record->begun_us,
		.cause = outage_cause_of_record(record->cause),
		.from_epoch = before->epoch,
		.to_epoch = reign->epoch,
		.restored_us = outage_restored_us(state, before->epoch,
		    reign->epoch) };
	for (unsigned phase = PHASE_DETECT; phase <= PHASE_FIRST_COMMIT;
	     phase++)
		if (phase_ms(record, phase) != MS_UNKNOWN)
			entry->length_ms += phase_ms(record, phase);
	entry->least_ms = entry->length_ms;
	entry->most_ms = record_outage_ms(record) != MS_UNKNOWN ?
	    entry->length_ms :
	    OUTAGE_NO_BOUND;
	memcpy(entry->from, before->name, sizeof(entry->from));
	memcpy(entry->to, reign->name, sizeof(entry->to));
}

/* Returns true if clients could commit in the epoch, or may do so now. */
static bool
has_served(const struct state *state, const struct reign *reign)
{
	/* An accepted copy has an epoch of its own before it is promoted. */
	if (reign->record.cause == CAUSE_RESTORE && reign->lossy &&
	    reign->record.seal_ms == MS_UNKNOWN &&
	    reign->record.promote_ms == MS_UNKNOWN)
		return false;
	return reign->opened &&
	    (reign != state_reign(state) ||
		reign->record.commit_ms != MS_UNKNOWN);
}

/*
 * Returns the recorded outages together with those that only the replicated
 * state knows, which are the failovers and switchovers under older agents.
 */
static const struct outage_log *
list_outages(const struct outage_keeper *keeper)
{
	const struct state *state = &keeper->parts->local->state;
	const struct reign *before = &state->reigns[0];
	struct outage_entry entry;

	all = keeper->log;
	for (uint32_t i = 1; i < state->reign_count; i++) {
		const struct reign *reign = &state->reigns[i];

		if (!has_served(state, reign))
			continue;
		if (reign->record.cause != CAUSE_FOUNDED &&
		    reign->epoch != state->watch.epoch &&
		    outage_log_find_epoch(&keeper->log, reign->epoch) == NULL) {
			entry_of_reign(state, before, reign, &entry);
			(void)outage_log_add(&all, &entry);
		}
		before = reign;
	}
	return &all;
}

/* Writes a text such as "PostgreSQL on n1 ...; failover to n2". */
static void
describe(const struct outage_entry *entry, char text[TEXT_MAX_LEN + 1])
{
	const bool prolonged = entry->prolonged_by != OUTAGE_UNKNOWN;
	const char *change = "; failover to ";

	if (entry->cause == OUTAGE_SWITCHOVER)
		change = prolonged ? "; the new primary is " : " to ";
	else if (entry->cause == OUTAGE_RESTORE)
		change = " on ";
	if (entry->from_epoch == entry->to_epoch ||
	    strcmp(entry->from, entry->to) == 0)
		change = NULL;
	shorten_format(text, TEXT_MAX_LEN + 1, "%s%s%s%s%s",
	    outage_cause_words(entry->cause), prolonged ? "; " : "",
	    prolonged ? outage_cause_words(entry->prolonged_by) : "",
	    change != NULL ? change : "", change != NULL ? entry->to : "");
}

json_t *
history_outage_json(const struct outage_entry *entry, bool ongoing)
{
	const bool lacked_majority = entry->prolonged_by >= OUTAGE_ADDRESS;
	json_t *most = entry->most_ms != OUTAGE_NO_BOUND ?
	    json_integer(entry->most_ms) :
	    json_null();
	const char *cause = outage_cause_name(lacked_majority ?
		entry->prolonged_by :
		entry->cause);
	char why[TEXT_MAX_LEN + 1];

	describe(entry, why);
	return json_pack("{s:f,s:I,s:I,s:o,s:s,s:o,s:o,s:o,s:o,s:b}", "time",
	    (double)entry->begun_us / 1e6, "outage_ms",
	    (json_int_t)entry->length_ms, "least_ms",
	    (json_int_t)entry->least_ms, "most_ms", most, "cause", cause, "why",
	    control_text(why), "from", json_message_or_null(entry->from), "to",
	    json_message_or_null(entry->to), "epoch",
	    json_known(entry->to_epoch, entry->from_epoch), "ongoing", ongoing);
}

static json_t *
availability_json(const struct outage_entry *ongoing, int64_t now_us)
{
	struct availability sum;

	if (all.since_us == 0)
		return json_null();
	if (ongoing != NULL)
		(void)outage_log_add(&all, ongoing);
	outage_log_availability(&all, now_us, &sum);
	return json_pack("{s:f,s:f,s:I,s:I,s:o}", "since",
	    (double)sum.since_us / 1e6, "percent",
	    sum.outage_ms == 0 ?
		100.0 :
		100.0 - 100.0 * (double)sum.outage_ms / (double)sum.covered_ms,
	    "outages", (json_int_t)sum.count, "outage_ms",
	    (json_int_t)sum.outage_ms, "longest",
	    sum.longest == NULL ?
		json_null() :
		history_outage_json(sum.longest,
		    ongoing != NULL &&
			sum.longest->begun_us == ongoing->begun_us));
}

void
history_add_outages(json_t *data, const struct outage_keeper *keeper,
    size_t most)
{
	const struct outage_log *log = list_outages(keeper);
	struct outage_entry ongoing;
	bool goes_on = outage_keeper_ongoing(keeper, &ongoing);
	json_t *list = json_array();

	/* The record of a new epoch can arrive before its primary's word. */
	if (goes_on && log->count > 0 &&
	    log->entries[log->count - 1].to_epoch > ongoing.from_epoch)
		goes_on = false;
	if (goes_on)
		json_array_append_new(list,
		    history_outage_json(&ongoing, true));
	for (uint32_t i = log->count; i > 0 && json_array_size(list) < most;
	     i--)
		json_array_append_new(list,
		    history_outage_json(&log->entries[i - 1], false));
	json_object_set_new(data, "outages", list);
	json_object_set_new(data, "availability",
	    availability_json(goes_on ? &ongoing : NULL,
		local_wall_us(keeper->parts->local)));
}
