/*
 * time_zone.c - follows the table of transitions in a time zone's file, and after
 * the last one the rule at the end of the file.
 */
#include "core/time_zone.h"

#include <string.h>

#define HEADER_BYTES 44
#define HOUR_S	     3600
#define DAY_S	     86400
#define YEAR_S	     31556952

/* ---- a rule such as "CET-1CEST,M3.5.0,M10.5.0/3" ---- */

/* Returns 0 if no number follows the separator. */
static int
take_number(const char **text, char separator)
{
	int number = 0;

	if (separator != '\0' && **text != separator)
		return 0;
	for (*text += separator != '\0';
	     **text >= '0' && **text <= '9' && number < 1000; ++*text)
		number = number * 10 + (**text - '0');
	return number;
}

static int32_t
take_seconds(const char **text)
{
	const int sign = **text == '-' ? -1 : 1;
	int32_t seconds;

	*text += **text == '-' || **text == '+';
	seconds = take_number(text, '\0') * HOUR_S;
	seconds += take_number(text, ':') * 60;
	return sign * (seconds + take_number(text, ':'));
}

static void
skip_name(const char **text)
{
	*text += strcspn(*text, **text == '<' ? ">" : "+-0123456789,\n");
	*text += **text == '>';
}

/* Counts the days from 1970 to the first of a month, which may be 13. */
static int64_t
days_until(int64_t year, int month)
{
	year -= month <= 2;
	month += month <= 2 ? 9 : -3;
	return year * 365 + year / 4 - year / 100 + year / 400 +
	    (153 * month + 2) / 5 - 719468;
}

/* Reads ",Mmonth.week.weekday/time", and returns that local time of the year. */
static int64_t
take_change(const char **text, int64_t year)
{
	int month, week, weekday;
	int64_t day;

	*text += **text == ',';
	month = take_number(text, 'M');
	week = take_number(text, '.');
	weekday = take_number(text, '.');
	day = days_until(year, month);
	day += (weekday + 10 - day % 7) % 7 + 7 * (week - 1);
	if (day >= days_until(year, month + 1))
		day -= 7;
	if (**text != '/')
		return day * DAY_S + 2 * HOUR_S;
	++*text;
	return day * DAY_S + take_seconds(text);
}

static int32_t
follow_rule(const char *rule, int64_t at_s)
{
	const int64_t year = 1970 + at_s / YEAR_S;
	int32_t winter_s, summer_s;
	int64_t from_s, until_s;

	skip_name(&rule);
	winter_s = -take_seconds(&rule);
	if (*rule == '\n')
		return winter_s;
	skip_name(&rule);
	summer_s = *rule == ',' ? winter_s + HOUR_S : -take_seconds(&rule);
	/* The other forms of a date only serve for summer time all year. */
	if (strncmp(rule, ",M", 2) != 0)
		return summer_s;
	from_s = take_change(&rule, year) - winter_s;
	until_s = take_change(&rule, year) - summer_s;
	return ((at_s >= from_s) != (at_s >= until_s)) == (from_s < until_s) ?
	    summer_s :
	    winter_s;
}

/* ---- the file ---- */

static uint64_t
number_at(const struct time_zone *zone, uint64_t at, unsigned bytes)
{
	uint64_t number = 0;

	for (; bytes > 0; bytes--, at++)
		number = number << 8 | (at < zone->len ? zone->file[at] : 0);
	return number;
}

/* Returns the end of the header at that place and of its data. */
static uint64_t
block_end(const struct time_zone *zone, uint64_t at, unsigned time_bytes)
{
	const unsigned sizes[] = { 1, 1, time_bytes + 4, time_bytes + 1, 6, 1 };
	uint64_t end = at + HEADER_BYTES;

	for (unsigned i = 0; i < 6; i++)
		end += number_at(zone, at + 20 + 4 * i, 4) * sizes[i];
	return end;
}

int
time_zone_offset(const struct time_zone *zone, int64_t at_s, int32_t *offset_s)
{
	const uint64_t header = block_end(zone, 0, 4);
	const uint64_t end = block_end(zone, header, 8);
	const uint64_t count = number_at(zone, header + 32, 4);
	const uint64_t times = header + HEADER_BYTES;
	uint64_t passed = 0, type = 0;
	char rule[64] = "";

	*offset_s = zone->fixed_s;
	if (zone->len == 0)
		return 0;
	if (memcmp(zone->file, "TZif", 4) != 0 || end + 2 > zone->len ||
	    zone->len - end > sizeof(rule))
		return -1;
	memcpy(rule, zone->file + end + 1, zone->len - end - 1);
	while (passed < count &&
	    (int64_t)number_at(zone, times + 8 * passed, 8) <= at_s)
		type = number_at(zone, times + 8 * count + passed++, 1);
	*offset_s = passed == count && rule[0] != '\n' ?
	    follow_rule(rule, at_s) :
	    (int32_t)number_at(zone, times + 9 * count + 6 * type, 4);
	return *offset_s > -DAY_S && *offset_s < DAY_S ? 0 : -1;
}

int64_t
time_zone_to_unix(const struct time_zone *zone, int64_t local_s)
{
	int32_t before_s, after_s, then_s;

	(void)time_zone_offset(zone, local_s - DAY_S, &before_s);
	(void)time_zone_offset(zone, local_s - before_s, &after_s);
	(void)time_zone_offset(zone, local_s - after_s, &then_s);
	return local_s - (then_s == after_s ? after_s : before_s);
}
