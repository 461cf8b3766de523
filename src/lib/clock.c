/*
 * clock.c - reads the real clocks of this host.
 */
#include "lib/clock.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "lib/fail.h"
#include "lib/file.h"
#include "lib/path.h"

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

int
clock_check_zone(const char *zone, char *errmsg)
{
	char magic[sizeof("TZif")];

	(void)file_read_head(PATH_JOIN("/usr/share/zoneinfo", zone), magic,
	    sizeof(magic));
	if (zone[0] == '\0' || strcmp(magic, "TZif") == 0)
		return 0;
	return fail(errmsg,
	    "time zone \"%s\" is not known on this host; check its "
	    "spelling and capitals, or install the package tzdata (on "
	    "Debian 13, old names such as US/Eastern are in tzdata-legacy)",
	    zone);
}

void
clock_pause_ms(int64_t ms)
{
	const struct timespec pause = { (time_t)(ms / 1000),
		(long)(ms % 1000) * 1000000 };

	(void)nanosleep(&pause, NULL);
}

/* The compiler checks the formats where these functions are called. */
#pragma GCC diagnostic ignored "-Wformat-nonliteral"

char *
clock_local_text(char *text, size_t size, const char *format, int64_t at_s)
{
	const time_t at = (time_t)at_s;
	struct tm tm;

	if (localtime_r(&at, &tm) == NULL ||
	    strftime(text, size, format, &tm) == 0)
		text[0] = '\0';
	return text;
}

char *
clock_utc_text(char *text, size_t size, const char *format, int64_t at_s)
{
	const time_t at = (time_t)at_s;
	struct tm tm;

	if (gmtime_r(&at, &tm) == NULL ||
	    strftime(text, size, format, &tm) == 0)
		text[0] = '\0';
	return text;
}
