/*
 * clock.h - reads the real clocks of this host.
 *
 * Code that also runs in the simulator gets the time through world.h instead.
 */
#ifndef FAILOVERD_CLOCK_H
#define FAILOVERD_CLOCK_H

#include <stdint.h>

#include "core/monotime.h"

/* Returns the current time of CLOCK_BOOTTIME. */
monotime_t monotime_now(void);
/* Returns CLOCK_BOOTTIME in milliseconds, for deadlines. */
int64_t clock_now_ms(void);
/*
 * Returns the Unix time in microseconds.  Use it for timestamps only, never to
 * make a decision.
 */
int64_t clock_wall_us(void);
/* Returns the offset of the local time zone from UTC at at_us, in seconds. */
int32_t clock_zone_s(int64_t at_us);

#endif
