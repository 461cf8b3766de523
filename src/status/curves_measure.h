/*
 * curves_measure.h - the values of the curves at this moment, from what a
 * coordinator has heard.
 *
 * Pure, and of no influence on any decision.
 */
#ifndef FAILOVERD_CURVES_MEASURE_H
#define FAILOVERD_CURVES_MEASURE_H

#include "core/state.h"
#include "core/view.h"
#include "curves.h"

/* What is remembered between two measurements; all zero at first. */
struct curve_meter {
	struct commit_stall {
		monotime_t since;	/* never = commits are acknowledged */
		lsn_t awaited;		/* of the standbys; 0 = a primary is */
	} stall;
	bool was_level;			/* no standby lagged, at some time */
	monotime_t behind_since;	/* never = none does */
};

/* CURVE_UNKNOWN where nobody can say. */
void	curves_measure(struct curve_meter *meter, const struct state *state,
	    const struct view *view, monotime_t now, int64_t values[CURVE_COUNT]);

/* Notes the outages that the cluster has agreed upon; now is a minute. */
void	curves_note_history(struct curves *curves, const struct state *state,
	    int64_t now);

#endif
