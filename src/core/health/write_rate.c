/*
 * write_rate.c - measures the primary's WAL rate, to estimate a loss of data.
 *
 * A primary that is cut off keeps committing for a while without any other node
 * knowing.  So these texts must never suggest that little or nothing is lost.
 */
#include "core/write_rate.h"

#include <stdio.h>

#include "core/mutant.h"
#include "core/quantity.h"
#include "core/record.h"

/*
 * Minimum time over which the WAL rate is measured.  Over a shorter time, the
 * result would depend more on the heartbeat timing than on the load.
 */
#define SHORTEST_MS 1000

void
write_rate_note(struct write_rate *rate, struct position position,
    monotime_t now)
{
	const struct write_sample sample = { now, position.lsn };

	if (!lsn_is_known(position.lsn) || position.epoch < rate->epoch)
		return;
	/*
	 * A rate averaged over a long gap between samples would hide the
	 * current load.
	 */
	if (position.epoch > rate->epoch ||
	    monotime_diff_ms(now, rate->last.at) > WRITE_RATE_PERIOD_MS) {
		rate->epoch = position.epoch;
		rate->first = rate->middle = rate->last = sample;
		return;
	}
	if (position.lsn.value < rate->last.lsn.value)
		return;
	if (monotime_diff_ms(now, rate->middle.at) >= WRITE_RATE_PERIOD_MS) {
		rate->first = rate->middle;
		rate->middle = sample;
	}
	rate->last = sample;
}

struct report_writing
write_rate_of(const struct write_rate *rate, uint64_t epoch)
{
	struct report_writing writing = { 0, 0 };
	int64_t ms = monotime_diff_ms(rate->last.at, rate->first.at);

	if (rate->epoch != epoch || ms < SHORTEST_MS || RULE_OFF("rate-told"))
		return writing;
	writing.bytes = rate->last.lsn.value - rate->first.lsn.value;
	writing.during_ms = (uint32_t)ms;
	return writing;
}

static void
describe_rate(struct report_writing writing, char *text, size_t size)
{
	char bytes[TEXT_NUMBER_MAX];
	uint64_t rate;

	if (writing.during_ms == 0) {
		snprintf(text, size, "the primary's write rate is unknown");
		return;
	}
	if (writing.bytes == 0) {
		snprintf(text, size, "the primary was idle at its last report");
		return;
	}
	/* Round up, so that a very low rate is not shown as 0. */
	rate = writing.bytes > INT64_MAX / 1000 ?
	    INT64_MAX :
	    (writing.bytes * 1000 - 1) / writing.during_ms + 1;
	snprintf(text, size, "the primary was writing %s/s",
	    text_bytes(bytes, (int64_t)rate));
}

const char *
write_rate_risk(uint64_t behind_bytes, struct report_writing writing,
    char text[WRITE_RISK_MAX])
{
	char rate[56];

	describe_rate(writing, rate, sizeof(rate));
	if (behind_bytes == 0 || behind_bytes == BYTES_UNKNOWN)
		snprintf(text, WRITE_RISK_MAX, "an unknown amount of WAL (%s)",
		    rate);
	else
		snprintf(text, WRITE_RISK_MAX,
		    "at least %llu bytes of WAL (%s)",
		    (unsigned long long)behind_bytes, rate);
	return text;
}
