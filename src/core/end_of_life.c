/*
 * end_of_life.c - when a major version of PostgreSQL gets its last release.
 */
#include "core/end_of_life.h"

#define DAY_S	  86400
#define NEAR_DAYS 183
/* PostgreSQL 13 ends in 2025, and each later version one year later. */
#define YEAR_OFFSET 2012
/* from January 1 to November 1, in a year that is no leap year */
#define DAYS_BEFORE_NOVEMBER 304

static int64_t
leap_days_through(int64_t year)
{
	return year / 4 - year / 100 + year / 400;
}

int64_t
end_of_life_s(uint32_t major)
{
	const int64_t year = YEAR_OFFSET + (int64_t)major;
	const int64_t november = (year - 1970) * 365 + leap_days_through(year) -
	    leap_days_through(1969) + DAYS_BEFORE_NOVEMBER;

	/* January 1, 1970 was a Thursday. */
	return (november + (7 - november % 7) % 7 + 7) * DAY_S;
}

bool
end_of_life_is_near(uint32_t major, int64_t now_s)
{
	return major != 0 &&
	    now_s >= end_of_life_s(major) - (int64_t)NEAR_DAYS * DAY_S;
}
