/*
 * copy_progress.c - reports the progress of a copy, and limits its rate.
 *
 * The agent reads these lines.  It takes a silent copy for one whose source
 * hangs, so a copy that is slowed down on purpose keeps reporting.
 */
#include "copy.h"

#include <stdio.h>

#include "lib/clock.h"
#include "lib/progress.h"

#define REPORT_MS 200

void
copy_begin_phase(struct copy *copy, enum rejoin_phase phase,
    uint64_t total_bytes)
{
	fprintf(stderr, "failover-copy: %s\n", rejoin_phase_text(phase));
	copy->phase_total = total_bytes;
	copy->phase_done = 0;
	copy->reported_ms = 0;
}

/* The line has the form of pg_basebackup's. */
void
copy_advance(struct copy *copy, uint64_t bytes)
{
	const int64_t now_ms = clock_now_ms();

	copy->phase_done += bytes;
	if (now_ms - copy->reported_ms < REPORT_MS)
		return;
	copy->reported_ms = now_ms;
	fprintf(stderr, "%llu/%llu kB (%d%%)\n",
	    (unsigned long long)(copy->phase_done / 1024),
	    (unsigned long long)(copy->phase_total / 1024),
	    copy->phase_total == 0 ?
		0 :
		progress_percent(copy->phase_done, copy->phase_total));
}

void
copy_count_sent(struct copy *copy, uint64_t bytes)
{
	if (copy->sent == 0)
		copy->begun_ms = clock_now_ms();
	copy->sent += bytes;
	while (copy->rate_kb != 0) {
		const int64_t ahead_ms = (int64_t)(copy->sent * 1000 / 1024 /
					     copy->rate_kb) -
		    (clock_now_ms() - copy->begun_ms);

		if (ahead_ms <= 0)
			return;
		clock_pause_ms(ahead_ms < REPORT_MS ? ahead_ms : REPORT_MS);
		copy_advance(copy, 0);
	}
}
