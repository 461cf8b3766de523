/*
 * point_test.c - tests the parsing of the argument of --to.
 */
#include "../../src/bin/failoverctl/point.h"

#include <stdlib.h>
#include <time.h>

#include "core/limits.h"
#include "lib/json_text.h"
#include "tap.h"

#define NOW_US INT64_C(1798326600000000) /* 2026-12-27 00:10 in Berlin */

static void
reads(const char *text, const char *expected)
{
	char errmsg[ERRMSG_MAX] = "", time[POINT_TEXT_MAX];
	json_t *point = point_read(text, NOW_US, errmsg);
	char *json = point != NULL ? json_dumps(point, JSON_COMPACT) : NULL;

	if (json_object_get(point, "time_us") != NULL)
		is_text(point_text(json_number_of(point, "time_us"), time),
		    expected, text);
	else if (json != NULL)
		is_text(json, expected, text);
	else if (!ok(strstr(errmsg, expected) != NULL, "\"%s\" is refused",
		     text))
		printf("# %s\n", errmsg);
	free(json);
	json_decref(point);
}

int
main(void)
{
	static const char *const cases[][2] = {
		{ "2026-12-26 14:32:07", "2026-12-26 14:32:07+01:00" },
		{ "2026-12-26 14:32:07.25+01:00",
		    "2026-12-26 14:32:07.25+01:00" },
		{ "2026-12-26 13:32:07.123456789+00",
		    "2026-12-26 14:32:07.123456+01:00" },
		{ "2026-12-26T13:32:07,5Z", "2026-12-26 14:32:07.5+01:00" },
		{ "2026-12-26 14:32:07.120 CET",
		    "2026-12-26 14:32:07.12+01:00" },
		{ "2026-10-25 02:30 CEST", "2026-10-25 02:30:00+02:00" },
		{ "'2026-12-26 9:05 UTC'", "2026-12-26 10:05:00+01:00" },
		{ "0:05", "2026-12-27 00:05:00+01:00" },
		{ "23:50:10", "2026-12-26 23:50:10+01:00" },
		{ "00:20", "2026-12-27 00:20:00+01:00" },
		{ "Yesterday 08:00", "2026-12-26 08:00:00+01:00" },
		{ "10 min ago", "2026-12-27 00:00:00+01:00" },
		{ "2h", "2026-12-26 22:10:00+01:00" },
		{ "LATEST", "{}" },
		{ "0/16b3748", "{\"lsn\":\"0/16B3748\"}" },
		{ "735", "{\"xid\":\"735\"}" },
		{ "xid: 735", "{\"xid\":\"735\"}" },
		{ "before release", "{\"name\":\"before release\"}" },
		{ "name:2026", "{\"name\":\"2026\"}" },
		{ "", "needs a time" },
		{ "2026-12-26", "has no time of day" },
		{ "2026-10-25 02:30", "this time occurs twice" },
		{ "25:00", "invalid time of day" },
		{ "1969-01-01 00:00", "too far in the past" },
		{ "an hour ago", "2026-12-26 23:10:00+01:00" },
		{ "two weeks ago", "2026-12-13 00:10:00+01:00" },
		{ "today at 12:05 AM", "2026-12-27 00:05:00+01:00" },
		{ "yesterday noon", "2026-12-26 12:00:00+01:00" },
		{ "2 days ago at 9pm", "2026-12-25 21:00:00+01:00" },
		{ "Sunday 21:32", "2026-12-20 21:32:00+01:00" },
		{ "03.04.2026 10:00", "2026-04-03 10:00:00+02:00" },
		{ "Jul 1 12:00 Europe/London", "2026-07-01 13:00:00+02:00" },
		{ "20261226-213207F", "{\"label\":\"20261226-213207F\"}" },
		{ "xid:2132", "{\"xid\":\"2132\"}" },
		{ "2172", "{\"xid\":\"2172\"}" },
		{ "friday", "{\"name\":\"friday\"}" },
		{ "march-release", "{\"name\":\"march-release\"}" },
		{ "2132", "\"21:32\" for the time, or --to xid:2132" },
		{ "213207", "\"21:32:07\" for the time" },
		{ "1798317120", "\"2026-12-26 21:32:00+01:00\" for the time" },
		{ "03/04/2026 9:32 PM UTC",
		    "\"2026-03-04 21:32+00:00\" or "
		    "\"2026-04-03 21:32+00:00\"" },
		{ "Fri Dec 26 21:32",
		    "\"2026-12-26 21:32\" or \"2026-12-25 21:32\"" },
		{ "yesterday midnight",
		    "\"2026-12-26 00:00\" or \"2026-12-27 00:00" },
		{ "2026-11-01 01:30 America/New_York",
		    "01:30-04:00\" for the first" },
		{ "2026-03-08 02:30 America/New_York",
		    "03:30 America/New_York\"" },
		{ "21:32 IST", "+05:30 for India" },
		{ "21:32 Europe/Berlim", "is not known on this host" },
		{ "21:32 Europe", "is not known on this host" },
		{ "21:32 AM", "is not a valid time" },
		{ "21:32+25:00", "is not a valid time" },
		{ "21:32 21:33", "is not a valid time" },
		{ "21.12", "is not a valid time" },
		{ "26/12/25 21:32", "is not a valid time" },
		{ "1:30 ago", "is not a valid time" },
		{ "1,5h ago", "is not a valid time" },
		{ "yesterday", "has no time of day" },
		{ "name:", "needs a time" },
	};
	static const char *const evening[] = { "21:32", "9:32 PM", "9.32p.m.",
		"9:32\u202fPM", "26.12.2026 21:32", "26.12.26, 21:32",
		"26.12. 21:32", "12/26/2026 9:32:00 PM", "26/12/2026 21:32",
		"2026/12/26 21:32", "Dec 26 21:32:00",
		"December 26th, 2026 at 9:32 pm",
		"Sat Dec 26 21:32:00 CET 2026",
		"Sat Dec 26 08:32:00 PM UTC 2026",
		"Sat Dec 26 17:32:00 -03 2026",
		"Sat 26 Dec 2026 03:32:00 PM EST",
		"Sat, 26 Dec 2026 21:32:00 +0100 (CET)",
		"Sat 2026-12-26 21:32:00 CET",
		("Sat Dec 26 2026 21:32:00 GMT+0100 (Central European Standard "
		 "Time)"),
		"2026-12-26 21:32:00 +0100 CET", "[26/Dec/2026:21:32:00 +0100]",
		"2026-12-26T21:32+01:00[Europe/Berlin]", "26-Dec-2026 21:32",
		"20261226T203200Z", "20261226-213200", "@1798317120",
		"1798317120.0", "21:32 Europe/Berlin",
		"today 15:32 america/new_york", "02:02 Asia/Kolkata",
		"20:32 UTC", "yesterday at 21:32\r\n", "21:32 yesterday",
		"last night at 9:32", "yesterday evening 9:32",
		"Saturday 21:32", "last sat 21:32",
		"2 hours and 38 minutes ago", "-158min", "now-158m" };
	size_t i;

	setenv("TZ", "CET-1CEST,M3.5.0,M10.5.0/3", 1);
	tzset();
	for (i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
		reads(cases[i][0], cases[i][1]);
	for (i = 0; i < sizeof(evening) / sizeof(evening[0]); i++)
		reads(evening[i], "2026-12-26 21:32:00+01:00");
	return done_testing();
}
