/*
 * news.h - what in a member's report is worth an event.
 *
 * The coordinator reads the table for every report, before that is taken into
 * its view.  Every row whose fact holds yields one event.
 */
#ifndef FAILOVERD_NEWS_H
#define FAILOVERD_NEWS_H

#include <stdint.h>

#include "core/report.h"
#include "core/state.h"
#include "core/view.h"

#define NEWS_MAX	12	/* one for each row */

/* A kill that was told longer ago than this is taken for another one. */
#define NEWS_TOLD_US	60000000

/* An event may be dated this much before its cause, since two clocks differ. */
#define NEWS_CLOCKS_APART_US	1000000

struct news {
	uint32_t count;
	char texts[NEWS_MAX][TEXT_MAX_LEN + 1];	/* "NODE: what happened" */
};

/* wall_us: unix time on the coordinator, as events have it. */
void	news_of_report(const struct state *state, const struct view *view,
	    const struct report *report, int64_t wall_us, struct news *news);

/* The table itself, for `failoverd -D rules`; NULL beyond the end. */
const char *news_row(uint32_t number);

#endif
