/*
 * window_steps.h - what the files of the maintenance window's rule share.
 */
#ifndef FAILOVERD_WINDOW_STEPS_H
#define FAILOVERD_WINDOW_STEPS_H

#include "core/window_rule.h"

struct facts;

/* Returns a part that is all zero for a member that has not reported. */
const struct report_window *window_report(const struct view *view,
    uint32_t member_id);
/* Returns true if the member asks for a turn in the window, and may have one. */
bool window_offers_turn(const struct decide_input *in,
    const struct window_facts *facts, uint32_t member_id);
/* Returns true if "failoverctl wait ready" would return on the member. */
bool window_is_back(const struct facts *f, const struct member *member);

#endif
