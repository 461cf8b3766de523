/*
 * handover.h - decides whether an observed member may be adopted now, or a
 * managed member handed back.
 *
 * Two managers must never both be able to promote.  These functions are pure
 * and use only the replicated state and the reports; the node checks again
 * before it stops anything.
 */
#ifndef FAILOVERD_HANDOVER_H
#define FAILOVERD_HANDOVER_H

#include "core/decide.h"

struct hindrance {
	bool passes; /* the obstacle should go away soon, so retry */
	char text[TEXT_MAX_LEN + 1];
	char hint[TEXT_MAX_LEN + 1];
};

/*
 * Returns true if the member may be adopted, and fills *command except for its
 * time.  With managers_end, assumes that other cluster managers have been
 * stopped.
 */
bool handover_may_take(const struct decide_input *input,
    const struct member *member, bool managers_end, struct command *command,
    struct hindrance *hindrance);
/*
 * Returns true if the member may be handed back.  force allows this even if its
 * former manager believes that another node is the primary.
 */
bool handover_may_give(const struct decide_input *input,
    const struct member *member, bool force, struct command *command,
    struct hindrance *hindrance);

/* Returns true if the member has just reported that it runs read-write. */
bool handover_is_read_write(const struct decide_input *input,
    const struct member *member);

#endif
