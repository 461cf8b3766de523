/*
 * clock.c - reads the real clocks of this host.
 */
#include "lib/clock.h"

#include <stdlib.h>
#include <time.h>

monotime_t
monotime_now(void)
{
	struct timespec ts;

	if (clock_gettime(CLOCK_BOOTTIME, &ts) != 0)
		abort(); /* leases are unsafe if the clock cannot be read */
	return (monotime_t){ (int64_t)ts.tv_sec * 1000000000 + ts.tv_nsec };
}

int64_t
clock_now_ms(void)
{
	return monotime_now().ns / 1000000;
}

int64_t
clock_wall_us(void)
{
	struct timespec ts;

	clock_gettime(CLOCK_REALTIME, &ts);
	return (int64_t)ts.tv_sec * 1000000 + ts.tv_nsec / 1000;
}

int32_t
clock_zone_s(int64_t at_us)
{
	const time_t seconds = (time_t)(at_us / 1000000);
	struct tm tm;

	return localtime_r(&seconds, &tm) != NULL ? (int32_t)tm.tm_gmtoff : 0;
}
