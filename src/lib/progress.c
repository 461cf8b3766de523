/*
 * progress.c - how far something long is, in words.
 */
#include "lib/progress.h"

#include <stdio.h>

#include "core/quantity.h"

#define PART_MAX	32

int
progress_percent(uint64_t done_bytes, uint64_t total_bytes)
{
	double share;

	if (total_bytes == 0)
		return -1;
	share = (double)done_bytes * 100 / (double)total_bytes;
	return share > 100 ? 100 : (int)share;
}

int64_t
progress_seconds_left(uint64_t done_bytes, uint64_t total_bytes,
    int64_t elapsed_ms)
{
	double seconds;

	if (elapsed_ms < 1000 || done_bytes == 0 || total_bytes <= done_bytes)
		return -1;
	seconds = (double)(total_bytes - done_bytes) * (double)elapsed_ms /
	    (double)done_bytes / 1000 + 1;
	return seconds < 9e18 ? (int64_t)seconds : INT64_MAX;
}

const char *
progress_format(uint64_t done_bytes, uint64_t total_bytes,
    int64_t elapsed_ms, char text[PROGRESS_TEXT_MAX])
{
	char done[PART_MAX], total[PART_MAX], rate[PART_MAX], left[PART_MAX];
	double per_ms = elapsed_ms > 0 ? (double)done_bytes /
	    (double)elapsed_ms : 0;
	char share[2 * PART_MAX] = "", speed[2 * PART_MAX] = "";
	char remains[2 * PART_MAX] = "";
	int64_t s;

	if (total_bytes != 0)
		snprintf(share, sizeof(share), " of %s, %d %%",
		    text_bytes(total, (int64_t)total_bytes),
		    progress_percent(done_bytes, total_bytes));
	/* Of the first second nothing follows. */
	if (elapsed_ms >= 1000 && done_bytes != 0) {
		snprintf(speed, sizeof(speed), ", %s/s",
		    text_bytes(rate, (int64_t)(per_ms * 1000)));
		s = progress_seconds_left(done_bytes, total_bytes, elapsed_ms);
		if (total_bytes > done_bytes)
			snprintf(remains, sizeof(remains), ", %s left",
			    text_span(left, s < 120 ? s : s - s % 60));
	}
	snprintf(text, PROGRESS_TEXT_MAX, "%s%s%s%s",
	    text_bytes(done, (int64_t)done_bytes), share, speed, remains);
	return text;
}
