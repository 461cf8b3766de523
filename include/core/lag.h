/*
 * lag.h - how far a standby is behind, in bytes and in time.
 *
 * From one sample of the primary, which sees its own WAL and what each standby
 * has answered at the same moment.  Whoever streams from another standby is
 * not seen there: its own report counts, and the time its upstream measured.
 * Idle is not lagging: where nothing is left to do, the time is 0.
 */
#ifndef FAILOVERD_LAG_H
#define FAILOVERD_LAG_H

#include <stdbool.h>
#include <stdint.h>

#include "core/state.h"
#include "core/view.h"

struct lag_part {
	uint64_t bytes;
	uint32_t ms;		/* MS_UNKNOWN: nobody has measured it */
};

struct lag {
	bool known;
	struct lag_part write, flush, replay;
	lsn_t flushed;		/* the standby has all WAL up to here */
};

/*
 * Returns how much of the primary's WAL follows the position "here", which must
 * be known.  The padding of a recent WAL switch is not counted.
 */
uint64_t lag_bytes_behind(const struct report *primary, lsn_t here);

void	lag_of(const struct state *state, const struct view *view,
	    uint32_t member_id, struct lag *lag);

/* By the settings lag_warn and lag_warn_time. */
enum lag_verdict { LAG_SMALL, LAG_BETWEEN, LAG_GREAT };
/* The replay of one that is delayed on purpose is not judged. */
enum lag_verdict lag_judge(const struct state *state,
	    const struct member *member, const struct lag *lag);

#endif
