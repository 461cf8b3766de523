/*
 * write_rate.h - how fast the primary wrote WAL, and what may have been lost.
 *
 * Every voter measures the rate from the positions in the primary's requests
 * for its lease, so that whoever survives can tell the operator.
 */
#ifndef FAILOVERD_WRITE_RATE_H
#define FAILOVERD_WRITE_RATE_H

#include "core/monotime.h"
#include "core/report.h"

/* The rate covers between one and two such periods, once they have passed. */
#define WRITE_RATE_PERIOD_MS	5000
#define WRITE_RISK_MAX		112

struct write_sample {
	monotime_t at;
	lsn_t lsn;
};

/* Zeroed to begin with. */
struct write_rate {
	uint64_t epoch;
	struct write_sample first, middle, last;
};

/* The primary was heard at that position; an unknown LSN is ignored. */
void	write_rate_note(struct write_rate *rate, struct position position,
	    monotime_t now);
/* Up to the last position noted; all 0 if that is not of the given epoch. */
struct report_writing write_rate_of(const struct write_rate *rate,
	    uint64_t epoch);
/*
 * What is at risk when a node takes over that lacks behind_bytes of the WAL
 * that was heard of, or BYTES_UNKNOWN: "an unknown amount of WAL (the primary
 * was writing 35 kB/s)".  Returns text.
 */
const char *write_rate_risk(uint64_t behind_bytes,
	    struct report_writing writing, char text[WRITE_RISK_MAX]);

#endif
