/*
 * record.c - how an epoch began, in numbers and in words.
 *
 * Adds and formats; decides nothing.  Must never show a number for a
 * duration that nobody measured.
 */
#include "core/record.h"

#include <stdio.h>
#include <string.h>

void
record_init(struct record *record, uint8_t cause)
{
	memset(record, 0, sizeof(*record));
	record->cause = cause;
	record->detect_ms = record->seal_ms = record->promote_ms =
	    record->commit_ms = record->followers_ms = MS_UNKNOWN;
	record->lost_bytes = BYTES_UNKNOWN;
}

uint32_t
record_add_ms(uint32_t a, uint32_t b)
{
	return a == MS_UNKNOWN || b == MS_UNKNOWN || a >= MS_UNKNOWN - b ?
	    MS_UNKNOWN : a + b;
}

uint32_t
record_outage_ms(const struct record *record)
{
	return record_add_ms(record_add_ms(record->detect_ms,
	    record->seal_ms), record_add_ms(record->promote_ms,
	    record->commit_ms));
}

uint32_t
record_elapsed_ms(monotime_t now, monotime_t since)
{
	int64_t ms;

	if (monotime_is_never(since) || monotime_before(now, since))
		return MS_UNKNOWN;
	ms = monotime_diff_ms(now, since);
	return ms >= (int64_t)MS_UNKNOWN ? MS_UNKNOWN : (uint32_t)ms;
}

const char *
record_cause(unsigned cause)
{
	static const char *const names[] = {
#define X(name, code, words) code,
		CAUSE_LIST(X)
#undef X
	};

	return cause < CAUSE_COUNT ? names[cause] : names[CAUSE_UNKNOWN];
}

const char *
record_cause_words(unsigned cause)
{
	static const char *const words_of[] = {
#define X(name, code, words) words,
		CAUSE_LIST(X)
#undef X
	};

	return cause < CAUSE_COUNT ? words_of[cause] :
	    words_of[CAUSE_UNKNOWN];
}

const char *
phase_name(unsigned phase)
{
	static const char *const names[] = {
#define X(id, name, ms) name,
		PHASE_LIST(X)
#undef X
	};

	return phase < PHASE_COUNT ? names[phase] : "";
}

uint32_t
phase_ms(const struct record *record, unsigned phase)
{
	switch (phase) {
#define X(id, name, ms) case id: return ms;
	PHASE_LIST(X)
#undef X
	default:
		return MS_UNKNOWN;
	}
}

uint32_t
tally_bound_ms(unsigned bucket)
{
	static const uint32_t bounds[TALLY_BUCKETS - 1] = { 25, 50, 100, 250,
		500, 1000, 2000, 4000, 10000, 30000, 120000 };

	return bucket < TALLY_BUCKETS - 1 ? bounds[bucket] : MS_UNKNOWN;
}

void
tally_add(struct phase_tally *tally, uint32_t ms)
{
	unsigned i = 0;

	if (ms == MS_UNKNOWN)
		return;
	while (ms > tally_bound_ms(i))
		i++;
	tally->counts[i]++;
	tally->sum_ms += ms;
}

static const char *
ms_text(uint32_t ms, char text[16])
{
	if (ms == MS_UNKNOWN)
		return "?";
	snprintf(text, 16, "%u", ms);
	return text;
}

void
record_sentence(const struct record *record, const char *to, char *text,
    size_t size)
{
	uint32_t total = record_outage_ms(record);
	char took[32] = "an unknown time", part[4][16];
	const char *ordered = record->cause == CAUSE_SWITCHOVER ||
	    cause_replaces_database(record->cause) ? record_cause(record->cause) :
	    NULL;

	if (total != MS_UNKNOWN)
		snprintf(took, sizeof(took), "%u.%02u s", total / 1000,
		    total % 1000 / 10);
	snprintf(text, size, "%s to %s took %s: %s %s ms, seal %s, promote "
	    "%s, first commit %s", ordered != NULL ? ordered : "failover", to,
	    took, ordered != NULL ? "stop" : "detect",
	    ms_text(record->detect_ms, part[0]),
	    ms_text(record->seal_ms, part[1]),
	    ms_text(record->promote_ms, part[2]),
	    ms_text(record->commit_ms, part[3]));
}
