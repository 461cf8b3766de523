/*
 * schedule.c - parses and formats schedules, and finds their last due time.
 */
#include "core/schedule.h"

#include <stdio.h>
#include <string.h>

#include "core/texts.h"
#include "core/time_of_day.h"
#include "core/typed.h"

#define WEEK_DAYS 7U
#define DAY_S	  86400
#define THURSDAY  4 /* weekday of 1 January 1970 */

static const char *const day_names[WEEK_DAYS] = { "sun", "mon", "tue", "wed",
	"thu", "fri", "sat" };

static bool
is_word(const char *text, size_t len, const char *word)
{
	return len == strlen(word) && strncmp(text, word, len) == 0;
}

/*
 * Returns the day bits for "daily", "mon" or "mon-fri"; 0 for any other word.
 */
static unsigned
days_of(const char *word, size_t len)
{
	const size_t dash = strcspn(word, "-");
	int day = weekday_read(word, dash < len ? dash : len);
	const int last = dash < len ?
	    weekday_read(word + dash + 1, len - dash - 1) :
	    day;
	unsigned days = 0;

	if (is_word(word, len, "daily") || is_word(word, len, "day"))
		return SCHEDULE_DAILY;
	if (day < 0 || last < 0)
		return 0;
	for (; day != last; day = (day + 1) % (int)WEEK_DAYS)
		days |= 1U << (unsigned)day;
	return days | 1U << (unsigned)last;
}

int
schedule_parse(const char *text, struct schedule *schedule)
{
	char plain[2 * SCHEDULE_TEXT_MAX];
	struct time_of_day time;
	unsigned days = 0;
	int minute = -1;
	size_t len;

	*schedule = (struct schedule){ 0 };
	if (typed_is(text, "off") || typed_is(text, "never"))
		return 0;
	if (strlen(text) >= sizeof(plain))
		return -1;
	for (const char *at = typed_word(text, plain, sizeof(plain));
	     *at != '\0'; at += len + strspn(at + len, ", \t")) {
		len = time_of_day_read(at, &time);
		if (len > 0 && minute < 0 && time.hour < 24 &&
		    time.minute < 60 && time.second == 0) {
			minute = time.hour * 60 + time.minute;
			continue;
		}
		len = strcspn(at, ", \t");
		if (days_of(at, len) == 0 && !is_word(at, len, "at") &&
		    !is_word(at, len, "on") && !is_word(at, len, "and") &&
		    !is_word(at, len, "every"))
			return -1;
		days |= days_of(at, len);
		/* Refuse "every 02:00", which reads like an interval. */
		if (is_word(at, len, "every") &&
		    time_of_day_read(at + len + strspn(at + len, " \t"),
			&time) > 0)
			return -1;
	}
	if (minute < 0)
		return -1;
	schedule->minute = (uint16_t)minute;
	schedule->days = (uint8_t)(days != 0 ? days : SCHEDULE_DAILY);
	return 0;
}

char *
schedule_format(struct schedule schedule, char text[SCHEDULE_TEXT_MAX])
{
	if (schedule.days == 0) {
		snprintf(text, SCHEDULE_TEXT_MAX, "off");
		return text;
	}
	text[0] = '\0';
	for (unsigned i = 0; i < WEEK_DAYS && schedule.days != SCHEDULE_DAILY;
	     i++)
		if ((schedule.days & 1U << i) != 0)
			text_join(text, SCHEDULE_TEXT_MAX, ",", "%.3s",
			    day_names[i]);
	text_append(text, SCHEDULE_TEXT_MAX, "%s %02u:%02u",
	    text[0] != '\0' ? "" : "daily", schedule.minute / 60U % 24U,
	    schedule.minute % 60U);
	return text;
}

int64_t
schedule_last_us(struct schedule schedule, int64_t now_us, int32_t zone_s)
{
	const int64_t shown_s = now_us / 1000000 + zone_s;
	int64_t day, at_s;

	for (day = shown_s / DAY_S;
	     day >= 0 && day + WEEK_DAYS >= shown_s / DAY_S; day--) {
		at_s = day * DAY_S + (int64_t)schedule.minute * 60;
		if (at_s <= shown_s &&
		    (schedule.days &
			1U << (unsigned)((day + THURSDAY) % WEEK_DAYS)) != 0)
			return (at_s - zone_s) * 1000000;
	}
	return 0;
}
