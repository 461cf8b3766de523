/*
 * handover.h - may a watched member be adopted now, or one be given back?
 *
 * Two managers must never both promote.  Pure: by what is agreed and heard; the
 * node itself looks again before it stops anything.
 */
#ifndef FAILOVERD_HANDOVER_H
#define FAILOVERD_HANDOVER_H

#include "core/decide.h"

struct hindrance {
	bool passes;		/* by itself, soon: ask again */
	char text[TEXT_MAX_LEN + 1];
	char hint[TEXT_MAX_LEN + 1];
};

/*
 * True: it may, and *command is the entry for it, but for its time.
 * managers_end: as if the processes of other managers had ended.
 */
bool	handover_may_take(const struct decide_input *input,
	    const struct member *member, bool managers_end,
	    struct command *command, struct hindrance *hindrance);
/* force: also where its former manager believes in another primary. */
bool	handover_may_give(const struct decide_input *input,
	    const struct member *member, bool force, struct command *command,
	    struct hindrance *hindrance);

/* Its agent has just said so. */
bool	handover_is_read_write(const struct decide_input *input,
	    const struct member *member);

#endif
