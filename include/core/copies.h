/*
 * copies.h - which data directories hold all acknowledged commits, and which
 * may be overwritten now.
 *
 * The answers rest on recent reports, so only the coordinator can use them.
 * Pure.
 */
#ifndef FAILOVERD_COPIES_H
#define FAILOVERD_COPIES_H

#include "core/state.h"
#include "core/view.h"

/*
 * Returns true if the standby keeps up with the primary of the current epoch,
 * so that every acknowledged commit is on its disk or about to arrive.
 */
bool copies_is_current(const struct state *state, const struct view *view,
    const struct member *member, monotime_t now);

/*
 * Counts the data directories that could be started alone now with all
 * acknowledged commits.  Returns -1 if there is no reporting primary to compare
 * them with.
 */
int copies_count(const struct state *state, const struct view *view,
    monotime_t now);

/* Buffer size for the reason why a rewind or a re-clone has to wait. */
#define COPIES_TEXT_MAX (2 * NAME_MAX_LEN + 96)

/*
 * These return the reason why the member must not be rewound, or cloned over,
 * for now, or "" if there is none.  A member waits if too few other standbys
 * keep up with the primary, and another member is being overwritten or has less
 * WAL and is to be rewound first.  No member waits for a member that is not
 * reporting.  A rewind does not wait if the agent reports that its data stay
 * usable throughout.
 */
const char *copies_hold_rewind(const struct state *state,
    const struct view *view, const struct member *member, monotime_t now,
    char text[COPIES_TEXT_MAX]);
const char *copies_hold_copy(const struct state *state, const struct view *view,
    const struct member *member, monotime_t now, char text[COPIES_TEXT_MAX]);

#endif
