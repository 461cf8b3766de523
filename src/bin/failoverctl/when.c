/*
 * when.c - parses a point in time typed by the user.
 *
 * The parser must never guess.  mktime() would silently adjust 31 November, or
 * a time that is skipped when daylight saving time starts, to something that
 * the user did not mean.
 *
 * A "wall" time in this file is a local wall-clock reading, stored in a time_t
 * as if it were UTC.
 */
#include "when.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/quantity.h"
#include "core/texts.h"
#include "core/typed.h"
#include "lib/allocate.h"
#include "lib/clock.h"
#include "lib/fail.h"
#include "when_internal.h"

#define SECOND_US	INT64_C(1000000)
#define DIGITS		"0123456789"
#define THURSDAY	4 /* weekday of 1 January 1970 */
#define DURATION_MAX_MS (INT64_C(1000) * 365 * DAY_S * 1000)

/*
 * Returns the local time zone's offset from UTC at the given time, in seconds.
 */
static long
offset_at(time_t at)
{
	struct tm tm;

	return localtime_r(&at, &tm) != NULL ? tm.tm_gmtoff : 0;
}

static time_t
day_begin(int year, int month, int day)
{
	struct tm tm = {
		.tm_year = year - 1900, .tm_mon = month - 1, .tm_mday = day
	};

	return timegm(&tm);
}

static int
weekday_of(time_t wall)
{
	return (int)((wall / DAY_S % 7 + 7 + THURSDAY) % 7);
}

static char *
wall_text(time_t wall, char out[WHEN_TEXT_MAX])
{
	return clock_utc_text(out, WHEN_TEXT_MAX,
	    wall % 60 != 0 ? "%F %T" : "%F %R", wall);
}

/*
 * Formats one possible interpretation of an ambiguous time, with the time zone
 * that the user typed.
 */
static const char *
reading(const struct parsed_time *w, time_t wall, char out[WHEN_INPUT_MAX])
{
	char time[WHEN_TEXT_MAX], fraction[16] = "", offset[16];

	if (w->time.microsecond != 0)
		snprintf(fraction, sizeof(fraction), "%s.%06d",
		    wall % 60 == 0 ? ":00" : "", w->time.microsecond);
	snprintf(out, WHEN_INPUT_MAX, "%s%s%s%.100s", wall_text(wall, time),
	    fraction, !w->has_offset && w->zone[0] != '\0' ? " " : "",
	    w->has_offset ? when_offset_text(w->offset_s, offset) : w->zone);
	return out;
}

static int
refuse_both(const struct parsed_time *w, const char *why, time_t one,
    time_t other, char *errmsg)
{
	char text[2][WHEN_INPUT_MAX];

	return fail(errmsg, "%s; write \"%s\" or \"%s\"", why,
	    reading(w, one, text[0]), reading(w, other, text[1]));
}

/* ---- resolving the date and time ---- */

/*
 * Returns the parsed time of day in seconds since midnight, or -1 if it is
 * invalid.
 */
static int
find_clock(const struct parsed_time *w, char *errmsg)
{
	const struct time_of_day *t = &w->time;
	int hour = t->hour;

	if (hour == 24 && t->minute == 0 && t->second == 0)
		return fail(errmsg,
		    "write midnight as 00:00 of the following day, not as "
		    "24:00");
	if (hour > 23 || t->minute > 59 || t->second > 59)
		return fail(errmsg, "invalid time of day %02d:%02d:%02d", hour,
		    t->minute, t->second);
	if (!t->has_am_pm &&
	    ((w->part == PART_EVENING && hour < 12) ||
		(w->part == PART_NIGHT && hour >= 7 && hour <= 12)))
		hour = (hour + 12) % 24;
	return hour * 3600 + t->minute * 60 + t->second;
}

/*
 * Chooses the year for a date that was typed without one: the next occurrence
 * if a future date is expected, otherwise the previous one.  A date up to a
 * month on the wrong side of today is taken to be a mistake, and is not moved
 * by a year.
 */
static int
find_year(const struct parsed_time *w, int month, int day, int sign, time_t now)
{
	const time_t edge = now - sign * 31L * DAY_S;
	struct tm tm = { 0 };
	int year;

	if (w->year != UNSET)
		return w->year;
	(void)gmtime_r(&edge, &tm);
	year = tm.tm_year + 1900;
	return (day_begin(year, month, day) - edge) * sign < 0 ? year + sign :
								 year;
}

static int
find_date(const struct parsed_time *w, int sign, time_t now, int clock,
    time_t *wall, char *errmsg)
{
	const int year = find_year(w, w->month, w->day, sign, now);
	const long days = (long)(day_begin(year, w->month + 1, 1) -
			      day_begin(year, w->month, 1)) /
	    DAY_S;
	const int other_month = w->day, other_day = w->month;

	if (w->month < 1 || w->month > 12)
		return fail(errmsg,
		    "invalid month %02d; write dates as YEAR-MONTH-DAY",
		    w->month);
	if (w->day < 1 || w->day > days)
		return fail(errmsg,
		    "invalid date %04d-%02d-%02d: that month has %ld days",
		    year, w->month, w->day, days);
	*wall = day_begin(year, w->month, w->day) + clock;
	if (!w->either_order)
		return 0;
	return refuse_both(w,
	    "the date is ambiguous, because either the month or the day may "
	    "come first",
	    *wall,
	    day_begin(find_year(w, other_month, other_day, sign, now),
		other_month, other_day) +
		clock,
	    errmsg);
}

/*
 * Chooses the day for a time that was typed without a date.  Both now and the
 * result are wall-clock times.
 */
static time_t
find_day(const struct parsed_time *w, enum when_side side, time_t now,
    int clock)
{
	const long usual = side == WHEN_FUTURE ? 1 : -1;
	const long sign = w->direction != 0 ? w->direction : usual;
	time_t wall = now - now % DAY_S + clock;

	if (w->has_days)
		return wall + (long)w->days * DAY_S;
	if (w->weekday != UNSET) {
		if (w->direction != 0 || (wall - now) * sign < 0)
			wall += sign * DAY_S;
		while (weekday_of(wall) != w->weekday)
			wall += sign * DAY_S;
		return wall;
	}
	if (w->part == PART_MORNING || w->part == PART_EVENING)
		return wall;
	if (w->direction < 0 && clock >= DAY_S / 2)
		return wall - DAY_S;
	/*
	 * If a past time is expected, a time up to 12 hours ahead was more
	 * likely typed in another time zone than meant as yesterday.
	 */
	if (side == WHEN_PAST && w->part == PART_NONE &&
	    wall - now <= DAY_S / 2)
		return wall;
	return (wall - now) * sign < 0 ? wall + sign * DAY_S : wall;
}

/*
 * Converts a local wall-clock time to Unix time, trying the UTC offsets of the
 * previous and the next day.  Around a daylight saving change the two differ:
 * both fit a time that occurs twice, and neither fits a time that is skipped.
 * Both cases are errors.
 */
static int
from_local(const struct parsed_time *w, time_t wall, time_t *at, char *errmsg)
{
	const long before = offset_at(wall - DAY_S);
	const long after = offset_at(wall + DAY_S);
	const bool first = offset_at(wall - before) == before;
	const bool second = offset_at(wall - after) == after;
	struct parsed_time both[2] = { *w, *w };
	char text[2][WHEN_INPUT_MAX];

	*at = wall - (first ? before : after);
	if (before == after || first != second)
		return 0;
	if (!first)
		return refuse_both(w,
		    "this time does not exist, because the clocks go forward "
		    "that night",
		    wall - (after - before), wall + (after - before), errmsg);
	both[0].has_offset = both[1].has_offset = true;
	both[0].offset_s = (int)before;
	both[1].offset_s = (int)after;
	return fail(errmsg,
	    "this time occurs twice, because the clocks go back that night; "
	    "write \"%s\" for the first or \"%s\" for the second",
	    reading(&both[0], wall, text[0]), reading(&both[1], wall, text[1]));
}

static int
resolve(const struct parsed_time *w, enum when_side side, time_t now,
    time_t *at, char *errmsg)
{
	const int clock = find_clock(w, errmsg);
	char text[WHEN_TEXT_MAX];
	time_t wall = 0;

	if (clock < 0)
		return -1;
	now += w->has_offset ? w->offset_s : offset_at(now);
	if (w->day == UNSET)
		wall = find_day(w, side, now, clock);
	else if (find_date(w, side == WHEN_FUTURE ? 1 : -1, now, clock, &wall,
		     errmsg) != 0)
		return -1;
	if (!w->has_time && side != WHEN_SINCE)
		return fail(errmsg,
		    "\"%.10s\" has no time of day; write \"%.10s 02:30\"",
		    wall_text(wall, text), text);
	if (w->weekday != UNSET && w->weekday != weekday_of(wall))
		return refuse_both(w, "the weekday does not match the date",
		    wall,
		    wall +
			((w->weekday - weekday_of(wall) + 10L) % 7 - 3) * DAY_S,
		    errmsg);
	if ((w->is_midnight || (w->part == PART_NIGHT && clock < DAY_S / 2)) &&
	    (w->day != UNSET || w->weekday != UNSET || w->has_days))
		return refuse_both(w,
		    "the time is ambiguous, because it could be at the start "
		    "or the end of that day",
		    wall, wall + DAY_S, errmsg);
	*at = wall - w->offset_s;
	return w->has_offset ? 0 : from_local(w, wall, at, errmsg);
}

/*
 * Resolves a time in a named time zone.  The C library supports only one zone
 * at a time, so TZ is changed temporarily.
 */
static int
resolve_in_zone(const struct parsed_time *w, enum when_side side, time_t now,
    time_t *at, char *errmsg)
{
	const char *own = getenv("TZ");
	SCOPED_FREE char *saved = own != NULL ? allocate_text(own) : NULL;
	int result;

	if (setenv("TZ", w->zone, 1) != 0)
		return fail(errmsg, "out of memory");
	tzset();
	result = resolve(w, side, now, at, errmsg);
	(void)(saved != NULL ? setenv("TZ", saved, 1) : unsetenv("TZ"));
	tzset();
	return result;
}

/* ---- parsing the input ---- */

/*
 * Replaces typographic dashes with "-", and typographic spaces and quotes with
 * spaces.  Text pasted from a browser or a chat often contains them.
 */
static void
make_plain(const char *text, char plain[WHEN_INPUT_MAX])
{
	static const char *const forms[][2] = { { "\t", " " }, { "\r", " " },
		{ "\n", " " }, { "\u00a0", " " }, { "\u202f", " " },
		{ "\ufeff", " " }, { "\u201c", " " }, { "\u201d", " " },
		{ "\u2018", " " }, { "\u2019", " " }, { "\u2011", "-" },
		{ "\u2013", "-" }, { "\u2212", "-" } };
	size_t len = 0, step;

	for (; *text != '\0'; text += step, len++) {
		plain[len] = *text;
		step = 1;
		for (size_t i = 0; i < sizeof(forms) / sizeof(forms[0]); i++)
			if (text_starts(text, forms[i][0])) {
				plain[len] = forms[i][1][0];
				step = strlen(forms[i][0]);
			}
	}
	plain[len] = '\0';
	(void)typed_bare(plain);
}

/*
 * Parses a Unix time such as "@1798326600.25".  The "@" is optional, and the
 * number of digits decides between seconds, milliseconds and microseconds.
 */
static bool
read_unix_time(const char *text, int64_t *at_us)
{
	const char *number = text + (*text == '@');
	const size_t digits = strspn(number, DIGITS);
	const char *end = number + digits;
	int fraction = 0;

	if (digits == 10)
		end += time_of_day_fraction(end, &fraction);
	if (*end != '\0' || (digits != 10 && digits != 13 && digits != 16))
		return false;
	*at_us = strtoll(number, NULL, 10) *
		(digits == 10	     ? SECOND_US :
			digits == 13 ? 1000 :
				       1) +
	    fraction;
	return true;
}

static int
refuse_text(const char *text, const char *rest, enum when_side side,
    char *errmsg)
{
	const size_t len = strlen(text);
	char clock[8], detail[80] = "";
	struct time_of_day time;

	if (len >= 3 && len <= 4 && strspn(text, DIGITS) == len) {
		snprintf(clock, sizeof(clock), "%.*s:%.2s", (int)len - 2, text,
		    text + len - 2);
		if (time_of_day_read(clock, &time) > 0 && time.hour < 24 &&
		    time.minute < 60)
			return fail(errmsg,
			    "\"%s\" is ambiguous; write %s for the time of "
			    "day, or a duration with its unit, such as %ss",
			    text, clock, text);
	}
	if (rest != text)
		snprintf(detail, sizeof(detail), " (at \"%.40s\")", rest);
	fail(errmsg,
	    "\"%.100s\" is not a valid time%s; use a form such as \"2026-03-01 "
	    "21:30\", \"9:30 PM\" or \"%s\"",
	    text, detail, side == WHEN_FUTURE ? "in 2h" : "10 min ago");
	return WHEN_NO_TIME;
}

int
when_read(const char *text, enum when_side side, int64_t now_us, int64_t *at_us,
    char *errmsg)
{
	const time_t now = (time_t)(now_us / SECOND_US);
	int sign = side == WHEN_FUTURE ? 1 : -1;
	char plain[WHEN_INPUT_MAX];
	struct parsed_time w;
	const char *rest;
	time_t at = 0;
	int64_t ms;

	*at_us = 0;
	if (strlen(text) >= sizeof(plain))
		return refuse_text(text, text, side, errmsg);
	make_plain(text, plain);
	if (when_read_duration(plain, &sign, &ms) && ms < DURATION_MAX_MS)
		*at_us = now_us + sign * ms * 1000;
	else if (!read_unix_time(plain, at_us)) {
		rest = when_read_words(plain, &w);
		if (rest != NULL)
			return refuse_text(plain, rest, side, errmsg);
		if (when_find_zone(&w, now, errmsg) != 0 ||
		    (w.zone[0] != '\0' ?
			    resolve_in_zone(&w, side, now, &at, errmsg) :
			    resolve(&w, side, now, &at, errmsg)) != 0)
			return WHEN_REFUSED;
		*at_us = at * SECOND_US + w.time.microsecond;
	}
	/*
	 * The result must be positive, because callers use 0 to mean that no
	 * time was given.
	 */
	if (*at_us > 0)
		return 0;
	*at_us = 0;
	return fail(errmsg, "time \"%.100s\" is too far in the past", plain);
}

void
when_explain(const char *option, int64_t at_us, int64_t now_us)
{
	const long long s = (llabs(at_us - now_us) + SECOND_US / 2) / SECOND_US;
	char date[64], fraction[16] = "", offset[16], distance[TEXT_NUMBER_MAX];

	if (at_us % SECOND_US != 0 && at_us < now_us)
		snprintf(fraction, sizeof(fraction), ".%06d",
		    (int)(at_us % SECOND_US));
	fprintf(stderr, "%s is read as %s%s%s (%s %s)\n", option,
	    clock_local_text(date, sizeof(date), "%a %F %T", at_us / SECOND_US),
	    fraction, when_offset_text(clock_zone_s(at_us), offset),
	    text_span(distance, s), at_us > now_us ? "from now" : "ago");
}

char *
when_text(int64_t at_us, char out[WHEN_TEXT_MAX])
{
	time_t at = (time_t)(at_us / SECOND_US);
	const long offset_s = offset_at(at);
	char errmsg[ERRMSG_MAX], offset[16];

	wall_text(at + offset_s, out);
	if (from_local(&(struct parsed_time){ 0 }, at + offset_s, &at,
		errmsg) != 0)
		text_append(out, WHEN_TEXT_MAX, "%s",
		    when_offset_text(offset_s, offset));
	return out;
}
