/*
 * write_rate.h - measures the primary's WAL rate, to estimate a loss of data.
 *
 * Every voter computes the rate from the positions in the primary's lease
 * requests, so that any surviving voter can tell the operator.
 */
#ifndef FAILOVERD_WRITE_RATE_H
#define FAILOVERD_WRITE_RATE_H

#include "core/monotime.h"
#include "core/report.h"

/* The rate is averaged over the last one to two periods of this length. */
#define WRITE_RATE_PERIOD_MS 5000
#define WRITE_RISK_MAX	     112

struct write_sample {
	monotime_t at;
	lsn_t lsn;
};

/* Samples of the primary's WAL position.  Initialize this struct to zero. */
struct write_rate {
	uint64_t epoch;
	struct write_sample first, middle, last;
};

/* Records a position that the primary has reported.  Ignores an unknown LSN. */
void write_rate_note(struct write_rate *rate, struct position position,
    monotime_t now);
/*
 * Returns the rate up to the last sample, or all 0 if that sample is not from
 * the given epoch.
 */
struct report_writing write_rate_of(const struct write_rate *rate,
    uint64_t epoch);
/*
 * Describes the WAL at risk if a node takes over that is behind_bytes (or
 * BYTES_UNKNOWN) behind the primary's last known position, for example "an
 * unknown amount of WAL (the primary was writing 35 kB/s)".  Returns text.
 */
const char *write_rate_risk(uint64_t behind_bytes,
    struct report_writing writing, char text[WRITE_RISK_MAX]);

#endif
