/*
 * report_events.h - turns changes in a member's report into events.
 *
 * The coordinator checks every report against a table before it stores the
 * report in its view.  Each row whose condition holds yields one event.
 */
#ifndef FAILOVERD_NEWS_H
#define FAILOVERD_NEWS_H

#include <stdint.h>

#include "core/report.h"
#include "core/state.h"
#include "core/view.h"

#define NEWS_MAX	12	/* at least the number of rows in the table */

/* An event older than this is assumed to be about an earlier incident. */
#define NEWS_TOLD_US	60000000

/*
 * Allowance for clock skew: an event may be dated this long before its cause.
 */
#define NEWS_CLOCKS_APART_US	1000000

struct news {
	uint32_t count;
	char texts[NEWS_MAX][TEXT_MAX_LEN + 1];	/* "NODE: what happened" */
};

/* Collects the events for a report.  wall_us is the coordinator's unix time. */
void	news_of_report(const struct state *state, const struct view *view,
	    const struct report *report, int64_t wall_us, struct news *news);

/*
 * Returns a row's description for `failoverd -D rules`, or NULL past the end.
 */
const char *news_row(uint32_t number);

#endif
