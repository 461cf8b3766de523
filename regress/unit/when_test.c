/*
 * when_test.c - tests the parsing of points in time typed by the user.
 */
#include "../../src/bin/failoverctl/when.h"

#include <stdlib.h>

#include "core/limits.h"
#include "tap.h"

#define NOW    1772330400 /* 2026-03-01 02:00 UTC, a Sunday */
#define NOW_US (NOW * INT64_C(1000000))

static char errmsg[ERRMSG_MAX];

static void
is_time(const char *text, int64_t want_s)
{
	int64_t at_us;

	ok(when_read(text, WHEN_FUTURE, NOW_US, &at_us, errmsg) == 0 &&
		at_us == want_s * 1000000,
	    "\"%s\"", text);
}

static void
is_none(const char *text, const char *why)
{
	int64_t at_us;

	ok(when_read(text, WHEN_FUTURE, NOW_US, &at_us, errmsg) < 0 &&
		at_us == 0,
	    "\"%s\" is refused", text);
	is_text(errmsg, why, "  because");
}

static void
test_forms(void)
{
	static const char *const same[] = { "2026-03-01 02:30",
		"2026-03-01 02:30:00", "2026-03-01T02:30", "2026-03-01T02:30Z",
		" 2026-03-01  02:30 ", "2026-03-01 03:30+01:00",
		"2026-03-01 03:30 +01", "2026-02-28 23:00-0330",
		"2026-03-01 02:30 UTC", "30min", "30 Min", "02:30", "2:30am",
		"01.03.2026 02:30", "2026-03-01 03:30 CET", "in half an hour",
		"+30m", "30 minutes from now", "tonight at 2:30",
		"Sunday 02:30", "Mar 1 02:30", "21:30 America/New_York" };
	size_t i;

	for (i = 0; i < sizeof(same) / sizeof(same[0]); i++)
		is_time(same[i], NOW + 1800);
	is_time("2028-02-29 00:00", 1835395200);
	is_time("01:00", NOW + 23 * 3600);
	is_time("tomorrow at 2am", NOW + 86400);
	is_time("next Sunday 02:00", NOW + 7 * 86400);
	is_none("soon",
	    "\"soon\" is not a valid time; use a form such as \"2026-03-01 "
	    "21:30\", \"9:30 PM\" or \"in 2h\"");
	is_none("0230",
	    "\"0230\" is ambiguous; write 02:30 for the time of day, or a "
	    "duration with its unit, such as 0230s");
	is_none("2026-03-01",
	    "\"2026-03-01\" has no time of day; write \"2026-03-01 02:30\"");
	is_none("1970-01-01 00:00",
	    "time \"1970-01-01 00:00\" is too far in the past");
}

static void
test_calendar(void)
{
	is_none("2026-11-31 02:30",
	    "invalid date 2026-11-31: that month has 30 days");
	is_none("2026-02-29 02:30",
	    "invalid date 2026-02-29: that month has 28 days");
	is_none("2026-13-01 02:30",
	    "invalid month 13; write dates as YEAR-MONTH-DAY");
	is_none("2026-03-00 02:30",
	    "invalid date 2026-03-00: that month has 31 days");
	is_none("2026-03-01 24:00",
	    "write midnight as 00:00 of the following day, not as 24:00");
	is_none("2026-03-01 25:61", "invalid time of day 25:61:00");
}

/*
 * In Berlin, clocks go forward on 2026-03-29 at 02:00 and back on 2026-10-25 at
 * 03:00.
 */
static void
test_clock_changes(void)
{
	setenv("TZ", "CET-1CEST,M3.5.0,M10.5.0/3", 1);
	tzset();
	is_time("2026-03-29 01:59", 1774745940);
	is_time("2026-03-29 03:00", 1774746000);
	is_none("2026-03-29 02:30",
	    "this time does not exist, because the clocks go forward that "
	    "night; write \"2026-03-29 01:30\" or \"2026-03-29 03:30\"");
	is_time("2026-10-25 01:59", 1792886340);
	is_time("2026-10-25 03:00", 1792893600);
	is_none("2026-10-25 02:30",
	    "this time occurs twice, because the clocks go back that night; "
	    "write \"2026-10-25 02:30+02:00\" for the first or \"2026-10-25 "
	    "02:30+01:00\" for the second");
	is_time("2026-10-25 02:30+02:00", 1792888200);
	is_time("2026-10-25 02:30+01:00", 1792891800);
	is_time(when_text(INT64_C(1792891800000000),
		    (char[WHEN_TEXT_MAX]){ 0 }),
	    1792891800);
	setenv("TZ", "UTC", 1);
	tzset();
}

int
main(void)
{
	setenv("TZ", "UTC", 1);
	tzset();
	test_forms();
	test_calendar();
	test_clock_changes();
	return done_testing();
}
