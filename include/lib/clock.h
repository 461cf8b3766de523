/*
 * clock.h - the clocks of this host.
 *
 * What the simulator runs too asks world.h instead.
 */
#ifndef FAILOVERD_CLOCK_H
#define FAILOVERD_CLOCK_H

#include <stdint.h>

#include "core/monotime.h"

/* CLOCK_BOOTTIME now. */
monotime_t monotime_now(void);
/* The same clock in milliseconds, for deadlines. */
int64_t	clock_now_ms(void);
/* Unix time, in microseconds; for records, never for a decision. */
int64_t	clock_wall_us(void);
/* How far the local time is ahead of Greenwich then. */
int32_t	clock_zone_s(int64_t at_us);

#endif
