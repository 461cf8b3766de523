/*
 * window.c - parses the setting maintenance_window, and finds its next opening.
 */
#include "core/window.h"

#include <string.h>

#include "core/schedule.h"
#include "core/shorten.h"
#include "core/time_of_day.h"
#include "core/typed.h"

#define DAY_S		 86400
#define DEFAULT_LENGTH_S 7200
#define MIN_LENGTH_S	 180
#define THURSDAY	 4 /* weekday of 1 January 1970 */
#define EXPECTED                                                               \
	"expected days, then times, then a time zone, as in \"Sun "            \
	"02:00-04:00 Europe/Berlin\" or \"03:00 UTC\"; or off"

/* Returns the seconds since midnight, or -1 if the text begins with no time. */
static int32_t
take_time(const char **text)
{
	struct time_of_day time;
	const size_t len = time_of_day_read(*text, &time);

	if (len == 0 || time.minute > 59 || time.second != 0 ||
	    time.hour * 60 + time.minute > 24 * 60)
		return -1;
	*text += len + strspn(*text + len, " ,");
	return (time.hour * 60 + time.minute) * 60;
}

/* This and the next function return NULL, or what is wrong. */
static const char *
take_range(const char **text, struct window *window)
{
	const int32_t begin_s = take_time(text);
	int32_t end_s = begin_s + DEFAULT_LENGTH_S, length_s;

	if (**text == '-') {
		*text += 1 + strspn(*text + 1, " ");
		end_s = take_time(text);
	}
	if (begin_s < 0 || end_s < 0 || begin_s == DAY_S)
		return EXPECTED;
	length_s = end_s - begin_s + (end_s < begin_s ? DAY_S : 0);
	if (length_s == 0)
		return "it would never be open, because it ends when it begins";
	if (length_s < MIN_LENGTH_S)
		return "it is too short for one node, which needs 3 minutes";
	if (window->range_count == WINDOW_RANGES_MAX)
		return "it has more than 48 ranges of time";
	window->ranges[window->range_count++] = (struct window_range){ begin_s,
		length_s };
	return NULL;
}

static const char *
read_window(char *text, struct window *window)
{
	const char *wrong = NULL, *at = text + strcspn(text, "0123456789");
	char days[SETTING_LINE_MAX + 1], *zone = strrchr(text, ' ');
	struct schedule schedule;

	if (zone == NULL || at > zone)
		return EXPECTED;
	*zone++ = '\0';
	if (!typed_is(zone, "utc"))
		shorten_copy(window->zone, sizeof(window->zone), zone);
	/* An abbreviation would not say whether daylight saving time applies. */
	if (window->zone[0] != '\0' &&
	    (strchr(zone, '/') == NULL || zone[0] == '/' ||
		strchr(window->zone, '.') != NULL))
		return "it must end with UTC or a time zone of the form "
		       "Area/City, such as Europe/Berlin, not with an "
		       "abbreviation such as CET";
	shorten_format(days, sizeof(days), "%.*s 00:00", (int)(at - text),
	    text);
	if (schedule_parse(days, &schedule) != 0)
		return EXPECTED;
	window->days = schedule.days;
	while (*at != '\0' && wrong == NULL)
		wrong = take_range(&at, window);
	return wrong;
}

bool
window_is_on(const char *text)
{
	return text[0] != '\0' && !typed_is(text, "off") &&
	    !typed_is(text, "never");
}

int
window_parse(const char *text, struct window *window, char *errmsg)
{
	char copy[SETTING_LINE_MAX + 1];
	const char *wrong;

	*window = (struct window){ 0 };
	shorten_copy(copy, sizeof(copy), text);
	if (!window_is_on(text) ||
	    (wrong = read_window(typed_bare(copy), window)) == NULL)
		return 0;
	shorten_format(errmsg, ERRMSG_MAX,
	    "setting \"maintenance_window\" cannot be \"%s\": %s", text, wrong);
	return -1;
}

struct window_times
window_find(const struct window *window, int64_t now_s, int32_t zone_s)
{
	struct window_times best = { 0 };

	for (int64_t day = now_s / DAY_S - 2; day <= now_s / DAY_S + 8; day++)
		for (unsigned i = 0; i < window->range_count; i++) {
			const struct window_range range = window->ranges[i];
			const int64_t opens_s = day * DAY_S + range.begin_s -
			    zone_s;

			if ((window->days >> (day + THURSDAY) % 7 & 1) != 0 &&
			    opens_s + range.length_s > now_s &&
			    (best.opens_s == 0 || opens_s < best.opens_s))
				best = (struct window_times){ opens_s,
					opens_s + range.length_s };
		}
	return best;
}

bool
window_is_open(struct window_times times, int64_t now_us)
{
	return now_us / 1000000 >= times.opens_s &&
	    now_us / 1000000 < times.closes_s;
}
