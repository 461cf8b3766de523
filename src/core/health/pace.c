/*
 * pace.c - adapts the failure detection timeouts to the delays actually seen.
 *
 * A timeout must never exceed its setting, and must stay long enough for a link
 * that loses an occasional packet.
 */
#include "core/pace.h"

#include <string.h>

#include "core/mutant.h"

#define MINUTE_MS INT64_C(60000)

void
pace_note(struct pace *pace, int64_t gap_ms, monotime_t now)
{
	if (monotime_is_never(pace->since))
		pace->since = pace->minute = now;
	while (monotime_diff_ms(now, pace->minute) >= MINUTE_MS) {
		memmove(&pace->longest_ms[1], &pace->longest_ms[0],
		    sizeof(pace->longest_ms) - sizeof(pace->longest_ms[0]));
		pace->longest_ms[0] = 0;
		/*
		 * After a long pause, all recorded gaps have expired, so skip
		 * ahead.
		 */
		pace->minute = monotime_diff_ms(now, pace->minute) >=
			(PACE_MINUTES + 1) * MINUTE_MS ?
		    monotime_add_ms(now, -PACE_MINUTES * MINUTE_MS) :
		    monotime_add_ms(pace->minute, MINUTE_MS);
	}
	if (gap_ms > pace->longest_ms[0])
		pace->longest_ms[0] = gap_ms;
}

void
pace_heartbeat(struct pace *pace, uint64_t whom, monotime_t now)
{
	if (pace->whom == whom && !monotime_is_never(pace->heard))
		pace_note(pace, monotime_diff_ms(now, pace->heard), now);
	pace->whom = whom;
	pace->heard = now;
}

/* Returns the shortest timeout, which still tolerates two lost heartbeats. */
static int64_t
least_ms(const struct settings *settings)
{
	return settings->heartbeat_ms * 7 / 2;
}

/* Returns three times the longest recent gap, less one heartbeat interval. */
static int64_t
learned_ms(const struct pace *pace, const struct settings *settings,
    int64_t most_ms, monotime_t now)
{
	int64_t ms = 0;
	unsigned i;

	if (monotime_is_never(pace->since) ||
	    monotime_diff_ms(now, pace->since) < PACE_LEARN_MS)
		return most_ms;
	for (i = 0; i < PACE_MINUTES; i++)
		if (pace->longest_ms[i] > ms)
			ms = pace->longest_ms[i];
	ms = RULE_OFF("pace-learned") ? 0 : 3 * ms - settings->heartbeat_ms;
	if (ms < least_ms(settings))
		ms = least_ms(settings);
	return ms < most_ms ? ms : most_ms;
}

int64_t
pace_detect_ms(const struct pace *pace, const struct settings *settings,
    monotime_t now)
{
	if (settings->detect_ms != setting_named("detect")->def)
		return settings->detect_ms;
	return learned_ms(pace, settings, settings->detect_ms, now);
}

/*
 * Shortens the `hang` timeout in proportion to `detect`: on a host that
 * normally responds promptly, a long delay indicates a real fault.
 */
int64_t
pace_hang_ms(const struct pace *pace, const struct settings *settings,
    monotime_t now)
{
	int64_t most = setting_named("detect")->def, least = least_ms(settings);
	int64_t ms = learned_ms(pace, settings, most, now);

	if (settings->hang_ms != setting_named("hang")->def || ms >= most)
		return settings->hang_ms;
	/* The result lies between 40% and 100% of the `hang` setting. */
	return settings->hang_ms * 2 / 5 +
	    settings->hang_ms * 3 / 5 * (ms - least) / (most - least);
}
