/*
 * last_service.c - combines what the agents know into the entry of an outage.
 *
 * An agent that was off or cut off knows of an earlier commit than the others,
 * so the latest evidence counts.  The restart of an agent must never be taken
 * for an outage while its PostgreSQL went on serving.
 */
#include "core/last_service.h"

#include <string.h>

#include "core/shorten.h"

/* Bounds that lie this close together are given as one length. */
#define EXACT_MS 600
/* A length gives way to that in the epoch's record if they differ by no more. */
#define RECORD_MS 200

bool
service_period_equal(const struct service_period *a,
    const struct service_period *b)
{
	return a->epoch == b->epoch && a->agent_start == b->agent_start &&
	    a->number == b->number;
}

void
service_memory_shift(struct service_memory *memory, int64_t ms)
{
	memory->last.until.earliest += ms;
	memory->last.until.likely += ms;
	memory->last.until.latest += ms;
	memory->gap.from_ms += ms;
	memory->gap.to_ms += ms;
}

void
last_service_extend(struct last_service *last, const struct settings *settings,
    int64_t now_ms, int64_t due_ms)
{
	last->until = time_bounds_between(now_ms, now_ms + due_ms);
	last->until.latest += settings->lease_ms;
}

void
last_service_note_port(struct last_service *last,
    const struct settings *settings, uint8_t answer, bool serves,
    int64_t now_ms)
{
	/* The port is probed once in a heartbeat. */
	const int64_t answered_ms = now_ms - settings->heartbeat_ms;

	if (last->end >= SERVICE_PORT_SILENT || answer == PORT_NOT_TRIED)
		return;
	if (answer != PORT_ANSWERS) {
		last->end = SERVICE_PORT_SILENT;
		last->until.latest = 2 * last->until.likely -
		    last->until.earliest;
	} else if (!serves)
		last->until.latest = now_ms + settings->lease_ms;
	else if (answered_ms > last->until.earliest)
		last_service_extend(last, settings, answered_ms,
		    settings->heartbeat_ms);
}

void
service_evidence_add(struct service_evidence *evidence, uint32_t member_id,
    const struct service_memory *memory)
{
	if (id_is_among(member_id, evidence->member_ids, evidence->count) ||
	    evidence->count == MEMBERS_MAX)
		return;
	evidence->member_ids[evidence->count] = member_id;
	evidence->memories[evidence->count++] = *memory;
}

bool
service_evidence_gap(const struct service_evidence *evidence,
    const struct state *state, int64_t since_ms, struct majority_gap *gap)
{
	uint32_t voters = 0, count = 0;

	*gap = (struct majority_gap){ INT64_MIN, INT64_MAX, true };
	for (uint32_t i = 0; i < state->member_count; i++)
		voters += state->members[i].voter;
	for (uint32_t i = 0; i < evidence->count; i++) {
		const struct majority_gap *own = &evidence->memories[i].gap;
		const struct member *member = state_member(state,
		    evidence->member_ids[i]);
		const bool counts = own->from_ms != own->to_ms &&
		    own->to_ms >= since_ms;

		gap->restarted = gap->restarted && counts && own->restarted;
		if (!counts || member == NULL || !member->voter)
			continue;
		count++;
		if (own->from_ms > gap->from_ms)
			gap->from_ms = own->from_ms;
		if (own->to_ms < gap->to_ms)
			gap->to_ms = own->to_ms;
	}
	return count >= quorum_majority(voters) && gap->from_ms < gap->to_ms;
}

/* ---- when the outage began ---- */

static const struct last_service *
find_latest(const struct service_evidence *evidence)
{
	const struct last_service *latest = NULL;

	for (uint32_t i = 0; i < evidence->count; i++) {
		const struct last_service *last = &evidence->memories[i].last;

		if (last->period.epoch == 0)
			continue;
		if (latest == NULL ||
		    last->period.epoch > latest->period.epoch ||
		    (last->period.epoch == latest->period.epoch &&
			last->until.earliest > latest->until.earliest))
			latest = last;
	}
	return latest;
}

/*
 * Returns false if no agent knows of an earlier period.  Agents that saw the
 * same end differ by up to slack_ms, because they look at different moments.
 */
static bool
combine(const struct service_evidence *evidence, int64_t slack_ms,
    struct last_service *result)
{
	const struct last_service *latest = find_latest(evidence);
	int64_t earliest, likely_ms;

	if (latest == NULL)
		return false;
	*result = *latest;
	earliest = latest->until.earliest;
	likely_ms = latest->until.likely - earliest;
	for (uint32_t i = 0; i < evidence->count; i++) {
		const struct last_service *last = &evidence->memories[i].last;
		const struct time_bounds *until = &last->until;

		if (!service_period_equal(&last->period, &latest->period))
			continue;
		/*
		 * The primary's agent notices waiting commits with a delay, so
		 * the end that it saw can lie before its last good report.
		 */
		if (last->end == SERVICE_STOPPED) {
			*result = *last;
			return true;
		}
		if (last->end > result->end &&
		    until->latest + slack_ms >= earliest)
			*result = *last;
		if (until->earliest + slack_ms >= earliest &&
		    until->likely - until->earliest < likely_ms)
			likely_ms = until->likely - until->earliest;
	}
	result->until.earliest = earliest;
	result->until.likely = earliest + likely_ms;
	if (result->until.latest < result->until.likely)
		result->until.latest = result->until.likely;
	return true;
}

/*
 * Returns true if a primary served between the two epochs although no agent
 * knows of its period.
 */
static bool
has_unknown_period(const struct state *state, uint64_t from, uint64_t to)
{
	for (uint32_t i = 0; i < state->reign_count; i++)
		if (state->reigns[i].epoch > from &&
		    state->reigns[i].epoch < to &&
		    state->reigns[i].record.commit_ms != MS_UNKNOWN)
			return true;
	return false;
}

/*
 * Decides whether a PostgreSQL that kept running had an outage, and may correct
 * its start.  An agent that has just started sees no running PostgreSQL at
 * first, which proves nothing.
 */
static bool
was_interrupted(struct last_service *last, const struct commit_watch *watch)
{
	if (last->end >= SERVICE_PORT_SILENT)
		return true;
	if (watch->last_cause < OUTAGE_STANDBY &&
	    watch->last_cause != OUTAGE_HANG)
		return false;
	if (watch->last_blocked_ms - watch->first_blocked_ms < COMMIT_STALL_MS)
		return false;
	last->cause = watch->last_cause;
	last->until = time_bounds_between(last->until.earliest,
	    watch->first_blocked_ms);
	return true;
}

/* ---- the entry ---- */

static void
set_length(struct outage_entry *entry, const struct time_bounds *begin,
    const struct time_bounds *end)
{
	entry->most_ms = end->latest - begin->earliest;
	entry->least_ms = end->earliest - begin->latest;
	entry->length_ms = end->likely - begin->likely;
	if (entry->least_ms < 0)
		entry->least_ms = 0;
	/* Clients also have to reconnect, so the earlier start fits better. */
	if (entry->most_ms - entry->least_ms <= EXACT_MS)
		entry->least_ms = entry->most_ms = entry->length_ms =
		    end->likely - begin->earliest;
	else if (entry->length_ms <= 0)
		entry->length_ms = entry->most_ms / 2;
}

/* Keeps `history` from showing two nearly equal lengths for one failover. */
static void
prefer_record(struct outage_entry *entry, const struct record *record)
{
	const int64_t ms = record_outage_ms(record);

	/* The record of a crash begins only when the crash was noticed. */
	if (record->cause == CAUSE_CRASH && entry->least_ms != entry->most_ms)
		return;
	if (ms == MS_UNKNOWN || ms < entry->least_ms - RECORD_MS / 2 ||
	    ms > entry->most_ms + RECORD_MS)
		return;
	entry->begun_us += (entry->length_ms - ms) * 1000;
	entry->length_ms = entry->least_ms = entry->most_ms = ms;
}

static uint8_t
first_cause(const struct state *state, const struct last_service *last,
    uint64_t to_epoch)
{
	uint8_t cause = OUTAGE_UNKNOWN;

	if (last->cause != OUTAGE_UNKNOWN && last->cause != OUTAGE_STOPPED)
		return last->cause;
	for (uint32_t i = 0; i < state->reign_count; i++)
		if (state->reigns[i].epoch > last->period.epoch &&
		    state->reigns[i].epoch <= to_epoch &&
		    cause == OUTAGE_UNKNOWN)
			cause = outage_cause_of_record(state->reigns[i]
							   .record.cause);
	if (cause != OUTAGE_UNKNOWN)
		return cause;
	return last->end == SERVICE_PORT_SILENT ? OUTAGE_SILENCE : last->cause;
}

static uint8_t
prolonging_cause(const struct service_evidence *evidence,
    const struct state *state, const struct service_start *start,
    int64_t begun_ms)
{
	const uint8_t last_cause = start->watch.last_cause;
	struct majority_gap gap;

	if (start->watch.moved)
		return OUTAGE_ADDRESS;
	if (service_evidence_gap(evidence, state, begun_ms, &gap))
		return gap.restarted ? OUTAGE_ALL_DOWN : OUTAGE_NO_MAJORITY;
	return last_cause >= OUTAGE_STANDBY ? last_cause : OUTAGE_UNKNOWN;
}

bool
service_evidence_outage(const struct service_evidence *evidence,
    const struct state *state, const struct service_start *start,
    struct outage_entry *entry)
{
	const struct reign *to = state_reign_of(state, start->epoch), *from;
	struct last_service last;

	memset(entry, 0, sizeof(*entry));
	if (to == NULL ||
	    !combine(evidence, 2 * state->settings.heartbeat_ms, &last) ||
	    last.period.agent_start == 0 || last.period.epoch > start->epoch ||
	    has_unknown_period(state, last.period.epoch, start->epoch))
		return false;
	if (last.period.epoch == start->epoch &&
	    last.postmaster_start_us == start->postmaster_start_us &&
	    !was_interrupted(&last, &start->watch))
		return false;
	set_length(entry, &last.until, &start->watch.changed);
	if (entry->length_ms <= 0)
		return false;
	entry->begun_us = 1000 *
	    (start->watch.changed.likely - entry->length_ms +
		start->wall_offset_ms);
	entry->from_epoch = last.period.epoch;
	entry->to_epoch = start->epoch;
	from = state_reign_of(state, entry->from_epoch);
	shorten_copy(entry->from, sizeof(entry->from),
	    from != NULL ? from->name : "");
	shorten_copy(entry->to, sizeof(entry->to), to->name);
	entry->cause = first_cause(state, &last, start->epoch);
	entry->prolonged_by = prolonging_cause(evidence, state, start,
	    last.until.earliest);
	if (entry->from_epoch != entry->to_epoch)
		prefer_record(entry, &to->record);
	if (entry->cause == OUTAGE_UNKNOWN)
		entry->cause = entry->prolonged_by;
	if (entry->prolonged_by == entry->cause)
		entry->prolonged_by = OUTAGE_UNKNOWN;
	return true;
}
