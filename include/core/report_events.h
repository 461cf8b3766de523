/*
 * report_events.h - turns changes in a member's report into events.
 *
 * The coordinator checks every report against a table before it stores the
 * report in its view.  Each row whose condition holds yields one event.
 */
#ifndef FAILOVERD_REPORT_EVENTS_H
#define FAILOVERD_REPORT_EVENTS_H

#include <stdint.h>

#include "core/report.h"
#include "core/state.h"
#include "core/view.h"

/* Maximum number of events from one report: one for each row of the table. */
#define REPORT_EVENTS_MAX 16

/* An event older than this is assumed to be about an earlier incident. */
#define EVENT_REPEAT_US 60000000

/*
 * Allowance for clock skew: an event may be dated this long before its cause.
 */
#define EVENT_CLOCK_SKEW_US 1000000

struct report_events {
	uint32_t count;
	/* event texts, each in the form "NODE: what happened" */
	char texts[REPORT_EVENTS_MAX][TEXT_MAX_LEN + 1];
};

/* Collects the events for a report.  wall_us is the coordinator's unix time. */
void report_events_find(const struct state *state, const struct view *view,
    const struct report *report, int64_t wall_us, struct report_events *news);

/*
 * Returns a row's description for `failoverd -D rules`, or NULL past the end.
 */
const char *report_events_row(uint32_t number);

#endif
