/*
 * point_test.c - what people type after --to.
 */
#include "../../src/cli/point.h"

#include <stdlib.h>
#include <time.h>

#include "json_text.h"
#include "limits.h"
#include "tap.h"

#define NOW_US	INT64_C(1798326600000000)	/* 2026-12-27 00:10 in Berlin */

static void
reads(const char *text, const char *expected)
{
	char errmsg[ERRMSG_MAX] = "", time[POINT_TEXT_MAX];
	json_t *point = point_read(text, NOW_US, errmsg);
	char *json = point != NULL ? json_dumps(point, JSON_COMPACT) : NULL;

	if (json_object_get(point, "time_us") != NULL)
		is_text(point_text(json_number_of(point, "time_us"), time), expected,
		    text);
	else if (json != NULL)
		is_text(json, expected, text);
	else if (!ok(strstr(errmsg, expected) != NULL, "\"%s\" is refused", text))
		printf("# %s\n", errmsg);
	free(json);
	json_decref(point);
}

int
main(void)
{
	static const char *const cases[][2] = {
		{ "2026-12-26 14:32:07", "2026-12-26 14:32:07+01:00" },
		{ "2026-12-26 14:32:07.25+01:00", "2026-12-26 14:32:07.25+01:00" },
		{ "2026-12-26 13:32:07.123456789+00", "2026-12-26 14:32:07.123456+01:00" },
		{ "2026-12-26T13:32:07,5Z", "2026-12-26 14:32:07.5+01:00" },
		{ "2026-12-26 14:32:07.120 CET", "2026-12-26 14:32:07.12+01:00" },
		{ "2026-10-25 02:30 CEST", "2026-10-25 02:30:00+02:00" },
		{ "'2026-12-26 9:05 UTC'", "2026-12-26 10:05:00+01:00" },
		{ "0:05", "2026-12-27 00:05:00+01:00" },
		{ "23:50:10", "2026-12-26 23:50:10+01:00" },
		{ "00:20", "2026-12-27 00:20:00+01:00" },
		{ "Yesterday 08:00", "2026-12-26 08:00:00+01:00" },
		{ "10 min ago", "2026-12-27 00:00:00+01:00" },
		{ "2h", "2026-12-26 22:10:00+01:00" },
		{ "LATEST", "{}" }, { "0/16b3748", "{\"lsn\":\"0/16B3748\"}" },
		{ "735", "{\"xid\":\"735\"}" }, { "xid: 735", "{\"xid\":\"735\"}" },
		{ "before release", "{\"name\":\"before release\"}" },
		{ "name:2026", "{\"name\":\"2026\"}" },
		{ "", "needs a time" }, { "2026-12-26", "has no time of day" },
		{ "2026-10-25 02:30", "shows this time twice" },
		{ "2026-12-26 14:32 EST", "is no time zone" },
		{ "26.12.2026 14:32", "is no time" }, { "25:00", "no time of day" },
		{ "1969-01-01 00:00", "that old" },
	};
	size_t i;

	setenv("TZ", "CET-1CEST,M3.5.0,M10.5.0/3", 1);
	tzset();
	for (i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
		reads(cases[i][0], cases[i][1]);
	return done_testing();
}
