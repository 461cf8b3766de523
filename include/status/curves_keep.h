/*
 * curves_keep.h - an agent's copy of the curves of the last day (curves.h).
 *
 * In memory only.  The coordinator measures; the others fetch from it, and it from
 * them, so the day outlives any agent as long as another one runs.
 */
#ifndef FAILOVERD_CURVES_KEEP_H
#define FAILOVERD_CURVES_KEEP_H

#include <jansson.h>

#include "consensus/coordinator.h"
#include "consensus/node_asker.h"

struct curve_keeper;

/* Both must outlive it.  NULL: out of memory. */
struct curve_keeper *curve_keeper_new(const struct coordinator *coordinator,
	    const struct node_asker *asker);
void	curve_keeper_beat(struct curve_keeper *keeper);

/* As curves_json(), up to now; minutes 0 = the whole day. */
json_t	*curve_keeper_json(struct curve_keeper *keeper, int64_t minutes);
/*
 * For how long there has been no commit: now, which only a coordinator knows, and
 * at most in this minute and the one before.  Negative: not known.
 */
void	curve_keeper_no_commit(struct curve_keeper *keeper, int64_t *now_ms,
	    int64_t *peak_ms);

#endif
