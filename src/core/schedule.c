/*
 * schedule.c - reads a schedule as people type it, and says when it came last.
 */
#include "schedule.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include "typed.h"

#define WEEK_DAYS	7U
#define DAY_S		86400
#define THURSDAY	4	/* 1 January 1970 */

static const char *const day_names[WEEK_DAYS] = { "sunday", "monday", "tuesday",
	"wednesday", "thursday", "friday", "saturday" };

/* 0: that word is no day. */
static unsigned
days_of(const char *word, size_t len)
{
	unsigned i;

	if (len == strlen("daily") && strncmp(word, "daily", len) == 0)
		return SCHEDULE_DAILY;
	for (i = 0; i < WEEK_DAYS && len >= 3; i++)
		if (strncmp(day_names[i], word, len) == 0)
			return 1U << i;
	return 0;
}

static bool
is_digit(char c)
{
	return c >= '0' && c <= '9';
}

static int
read_minute(const char *text, uint16_t *minute)
{
	int hour = 0, digits;

	for (digits = 0; digits < 2 && is_digit(*text); digits++)
		hour = hour * 10 + (*text++ - '0');
	if (digits == 0 || hour > 23 || text[0] != ':' || !is_digit(text[1]) ||
	    text[1] > '5' || !is_digit(text[2]) || text[3] != '\0')
		return -1;
	*minute = (uint16_t)(hour * 60 + (text[1] - '0') * 10 + text[2] - '0');
	return 0;
}

int
schedule_parse(const char *text, struct schedule *schedule)
{
	char plain[2 * SCHEDULE_TEXT_MAX];
	unsigned days = 0, day;
	const char *at = plain;
	size_t len;

	*schedule = (struct schedule){ 0 };
	if (typed_is(text, "off") || typed_is(text, "never"))
		return 0;
	if (strlen(text) >= sizeof(plain))
		return -1;
	typed_word(text, plain, sizeof(plain));
	while (*at != '\0' && !is_digit(*at)) {
		len = strcspn(at, ", \t");
		day = days_of(at, len);
		if (day == 0)
			return -1;
		days |= day;
		at += len + strspn(at + len, ", \t");
	}
	if (read_minute(at, &schedule->minute) != 0)
		return -1;
	schedule->days = (uint8_t)(days != 0 ? days : SCHEDULE_DAILY);
	return 0;
}

char *
schedule_format(struct schedule schedule, char text[SCHEDULE_TEXT_MAX])
{
	size_t len = 0;
	unsigned i;

	if (schedule.days == 0) {
		snprintf(text, SCHEDULE_TEXT_MAX, "off");
		return text;
	}
	for (i = 0; i < WEEK_DAYS && schedule.days != SCHEDULE_DAILY; i++)
		if ((schedule.days & 1U << i) != 0)
			len += (size_t)snprintf(text + len, SCHEDULE_TEXT_MAX -
			    len, "%s%.3s", len > 0 ? "," : "", day_names[i]);
	snprintf(text + len, SCHEDULE_TEXT_MAX - len, "%s %02u:%02u", len > 0 ?
	    "" : "daily", schedule.minute / 60U % 24U, schedule.minute % 60U);
	return text;
}

int64_t
schedule_last_us(struct schedule schedule, int64_t now_us, int32_t zone_s)
{
	const int64_t shown_s = now_us / 1000000 + zone_s;
	int64_t day, at_s;

	for (day = shown_s / DAY_S; day >= 0 && day + WEEK_DAYS >=
	    shown_s / DAY_S; day--) {
		at_s = day * DAY_S + (int64_t)schedule.minute * 60;
		if (at_s <= shown_s && (schedule.days &
		    1U << (unsigned)((day + THURSDAY) % WEEK_DAYS)) != 0)
			return (at_s - zone_s) * 1000000;
	}
	return 0;
}
