/*
 * scheduling_stall.c - does this host keep time?
 *
 * Owns nothing but the memory of the last beats.  It must never call a host
 * late for a gap that agents which share it with a busy server see every day.
 */
#include "core/scheduling_stall.h"

#include "core/mutant.h"

static int64_t
limit_ms(const struct settings *settings)
{
	int64_t beats = 2 * settings->heartbeat_ms;

	return settings->detect_ms / 2 > beats ? settings->detect_ms / 2 :
	    beats;
}

void
late_turn(struct late *late, const struct settings *settings, monotime_t now)
{
	if (!monotime_is_never(late->turn) &&
	    monotime_diff_ms(now, late->turn) > limit_ms(settings) &&
	    !RULE_OFF("late-turn")) {
		late->now_late = true;
		/* Each member's next report is due in one, and on its way. */
		late->until = monotime_add_ms(now,
		    2 * settings->heartbeat_ms);
	}
	late->turn = now;
	if (!monotime_is_never(late->beat) &&
	    monotime_diff_ms(now, late->beat) < settings->heartbeat_ms)
		return;
	late->beat = now;
	late->beats = (late->beats << 1 | late->now_late) &
	    ((1u << LATE_BEATS) - 1);
	late->now_late = false;
}

bool
late_is_holding(const struct late *late, monotime_t now)
{
	return monotime_before(now, late->until);
}

bool
late_is_often(const struct late *late)
{
	uint32_t bits = late->beats, count = late->now_late;

	for (; bits != 0; bits &= bits - 1)
		count++;
	return count >= LATE_OFTEN;
}
