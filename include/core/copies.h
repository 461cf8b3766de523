/*
 * copies.h - which data directories hold what was acknowledged, and whose may
 * be overwritten now.
 *
 * By what the coordinator has heard lately, so for it alone.  Pure.
 */
#ifndef FAILOVERD_COPIES_H
#define FAILOVERD_COPIES_H

#include "core/state.h"
#include "core/view.h"

/*
 * Does that standby keep up with the primary of the present epoch?  Then what
 * is acknowledged is on its disk, or a moment away.
 */
bool	copies_is_current(const struct state *state, const struct view *view,
	    const struct member *member, monotime_t now);

/*
 * How many data directories could be started now, alone, with all that was
 * acknowledged?  -1: there is no primary that says what that is.
 */
int	copies_count(const struct state *state, const struct view *view,
	    monotime_t now);

/* Why somebody waits with a rewind, or with a copy over old data. */
#define COPIES_TEXT_MAX	(2 * NAME_MAX_LEN + 96)

/*
 * Must the data of that member not be rewound, or copied over, for now?  So it
 * is where too few others keep up with the primary, and another one's data are
 * being overwritten, or are to be rewound first because they hold less.  One
 * clause that says so, or "".  Nobody waits for one that is silent; and an
 * agent that says of what use its copy is rewinds without ever being without.
 */
const char *copies_hold_rewind(const struct state *state,
	    const struct view *view, const struct member *member,
	    monotime_t now, char text[COPIES_TEXT_MAX]);
const char *copies_hold_copy(const struct state *state,
	    const struct view *view, const struct member *member,
	    monotime_t now, char text[COPIES_TEXT_MAX]);

#endif
