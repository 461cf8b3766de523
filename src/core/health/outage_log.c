/*
 * outage_log.c - keeps the list of outages sorted, merges lists and sums them
 * up.
 *
 * The availability must never cover a time for which entries may be missing.
 */
#include "core/outage_log.h"

#include <string.h>

#include "core/record.h"
#include "core/texts.h"

static const struct {
	const char *name, *words;
} causes[] = {
#define X(id, name, words) { name, words },
	OUTAGE_CAUSE_LIST(X)
#undef X
};

const char *
outage_cause_name(unsigned cause)
{
	return causes[cause < OUTAGE_CAUSE_COUNT ? cause : OUTAGE_UNKNOWN].name;
}

const char *
outage_cause_words(unsigned cause)
{
	return causes[cause < OUTAGE_CAUSE_COUNT ? cause : OUTAGE_UNKNOWN]
	    .words;
}

uint8_t
outage_cause_of_record(unsigned cause)
{
	static const uint8_t same[CAUSE_COUNT] = { [CAUSE_CRASH] = OUTAGE_CRASH,
		[CAUSE_HANG] = OUTAGE_HANG,
		[CAUSE_STOPPED] = OUTAGE_STOPPED,
		[CAUSE_NOT_STARTED] = OUTAGE_STOPPED,
		[CAUSE_SILENCE] = OUTAGE_SILENCE,
		[CAUSE_LOST_STATE] = OUTAGE_LEASE,
		[CAUSE_SWITCHOVER] = OUTAGE_SWITCHOVER,
		[CAUSE_OPERATOR] = OUTAGE_OPERATOR,
		[CAUSE_FORCED] = OUTAGE_NO_MAJORITY,
		[CAUSE_RESTORE] = OUTAGE_RESTORE,
		[CAUSE_UPGRADE] = OUTAGE_UPGRADE,
		[CAUSE_ROLLBACK] = OUTAGE_UPGRADE };

	return cause < CAUSE_COUNT ? same[cause] : OUTAGE_UNKNOWN;
}

static int
compare(const struct outage_entry *a, const struct outage_entry *b)
{
	if (a->begun_us != b->begun_us)
		return a->begun_us < b->begun_us ? -1 : 1;
	if (a->to_epoch != b->to_epoch)
		return a->to_epoch < b->to_epoch ? -1 : 1;
	return 0;
}

bool
outage_log_add(struct outage_log *log, const struct outage_entry *entry)
{
	struct outage_entry *list = log->entries;
	uint32_t at = log->count;

	while (at > 0 && compare(&list[at - 1], entry) > 0)
		at--;
	if (at > 0 && compare(&list[at - 1], entry) == 0)
		return false;
	if (log->count < OUTAGE_LOG_MAX) {
		memmove(&list[at + 1], &list[at],
		    (log->count - at) * sizeof(*list));
		log->count++;
	} else if (at == 0)
		return false;
	else
		memmove(&list[0], &list[1], --at * sizeof(*list));
	list[at] = *entry;
	return true;
}

bool
outage_log_merge(struct outage_log *log, const struct outage_log *other)
{
	bool changed = other->since_us != 0 &&
	    (log->since_us == 0 || other->since_us < log->since_us);

	if (changed)
		log->since_us = other->since_us;
	for (uint32_t i = 0; i < other->count; i++)
		if (outage_log_add(log, &other->entries[i]))
			changed = true;
	return changed;
}

uint64_t
outage_log_digest(const struct outage_log *log)
{
	uint64_t digest = (uint64_t)log->since_us;

	for (uint32_t i = 0; i < log->count; i++)
		digest = digest * FNV_PRIME +
		    (uint64_t)log->entries[i].begun_us +
		    log->entries[i].to_epoch;
	return digest;
}

const struct outage_entry *
outage_log_find_epoch(const struct outage_log *log, uint64_t epoch)
{
	for (uint32_t i = 0; i < log->count; i++)
		if (log->entries[i].from_epoch < epoch &&
		    epoch <= log->entries[i].to_epoch)
			return &log->entries[i];
	return NULL;
}

void
outage_log_availability(const struct outage_log *log, int64_t now_us,
    struct availability *availability)
{
	int64_t since_us = now_us - AVAILABILITY_WINDOW_US;

	memset(availability, 0, sizeof(*availability));
	if (log->since_us > since_us)
		since_us = log->since_us;
	if (log->count == OUTAGE_LOG_MAX && log->entries[0].begun_us > since_us)
		since_us = log->entries[0].begun_us;
	availability->since_us = since_us;
	if (now_us > since_us)
		availability->covered_ms = (now_us - since_us) / 1000;
	for (uint32_t i = 0; i < log->count; i++) {
		const struct outage_entry *entry = &log->entries[i];
		int64_t inside_ms = entry->length_ms;

		if (entry->begun_us < since_us)
			inside_ms -= (since_us - entry->begun_us) / 1000;
		if (inside_ms <= 0)
			continue;
		availability->count++;
		availability->outage_ms += inside_ms;
		if (availability->longest == NULL ||
		    entry->length_ms > availability->longest->length_ms)
			availability->longest = entry;
	}
	/* The sum can exceed the time covered if a clock was set back. */
	if (availability->covered_ms < availability->outage_ms)
		availability->covered_ms = availability->outage_ms;
}
