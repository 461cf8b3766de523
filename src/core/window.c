/*
 * window.c - parses the setting maintenance_window, and finds its next opening.
 *
 * A window keeps its length when the clocks change, so it never fails to come.
 */
#include "core/window.h"

#include <string.h>

#include "core/limits.h"
#include "core/schedule.h"
#include "core/shorten.h"
#include "core/texts.h"
#include "core/time_of_day.h"
#include "core/typed.h"

#define DAY_S		 86400
#define DEFAULT_LENGTH_S 7200
#define BLANKS		 " \t"
#define ZONE_LETTERS                                                           \
	"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/_+-"
#define EXPECTED                                                               \
	"expected days, times and a time zone, such as \"Sun 02:00-04:00 "     \
	"Europe/Berlin\", or off"

/* Returns the seconds since midnight, or -1 if the text begins with no time. */
static int32_t
take_time(const char **text)
{
	struct time_of_day time;
	const size_t len = time_of_day_read(*text, &time);

	if (len == 0 || time.minute > 59 || time.second != 0 ||
	    time.hour * 60 + time.minute > 24 * 60)
		return -1;
	*text += len + strspn(*text + len, BLANKS);
	return (time.hour * 60 + time.minute) * 60;
}

/* The next three functions return NULL, or what is wrong. */
static const char *
add_range(struct window *window, int32_t begin_s, const char **text)
{
	int32_t end_s = begin_s + DEFAULT_LENGTH_S, length_s;

	if (**text == '-') {
		*text += 1 + strspn(*text + 1, BLANKS);
		end_s = take_time(text);
	}
	if (end_s < 0 || begin_s == DAY_S)
		return EXPECTED;
	length_s = end_s - begin_s + (end_s < begin_s ? DAY_S : 0);
	if (length_s == 0)
		return "it would never be open, because it ends when it begins";
	if (length_s < WINDOW_MIN_S)
		return "it is too short for one node, which needs 3 minutes";
	if (window->range_count == WINDOW_RANGES_MAX)
		return "it has more than 48 ranges of time";
	window->ranges[window->range_count].begin_s = begin_s;
	window->ranges[window->range_count++].length_s = length_s;
	return NULL;
}

static const char *
read_zone(const char *word, struct window *window)
{
	const char *digits = word + 1;
	const int32_t offset_s = take_time(&digits);

	if (typed_is(word, "utc") || typed_is(word, "gmt"))
		return NULL;
	if ((word[0] == '+' || word[0] == '-') && offset_s >= 0 &&
	    offset_s <= 14 * 3600 && *digits == '\0') {
		window->zone_s = word[0] == '+' ? offset_s : -offset_s;
		return NULL;
	}
	/* An abbreviation would not say whether daylight saving time applies. */
	if (strchr(word, '/') == NULL || word[0] == '/' ||
	    word[strspn(word, ZONE_LETTERS)] != '\0' ||
	    strlen(word) >= sizeof(window->zone_name))
		return "it must end with a time zone, such as Europe/Berlin, "
		       "UTC or +01:00";
	strcpy(window->zone_name, word);
	return NULL;
}

static const char *
read_window(char *text, struct window *window)
{
	char days[2 * SCHEDULE_TEXT_MAX] = "00:00", *zone = strrchr(text, ' ');
	const char *wrong = read_zone(zone != NULL ? zone + 1 : text, window);
	unsigned ranges_at_first_day = 0;
	struct schedule schedule;

	if (zone == NULL || wrong != NULL)
		return zone == NULL ? EXPECTED : wrong;
	*zone = '\0';
	for (const char *at = text; *at != '\0' && wrong == NULL;
	     at += strspn(at, BLANKS ",")) {
		const int32_t begin_s = take_time(&at);
		const size_t len = strcspn(at, BLANKS ",");

		if (begin_s >= 0) {
			wrong = add_range(window, begin_s, &at);
			continue;
		}
		if (weekday_read(at, 3) >= 0) {
			if (ranges_at_first_day == 0)
				ranges_at_first_day = window->range_count + 1;
			if (ranges_at_first_day != window->range_count + 1)
				return "all its days must have the same times";
		}
		if (!text_join(days, sizeof(days), " ", "%.*s", (int)len, at))
			return EXPECTED;
		at += len;
	}
	if (wrong != NULL || window->range_count == 0 ||
	    schedule_parse(days, &schedule) != 0)
		return wrong != NULL ? wrong : EXPECTED;
	window->days = schedule.days;
	return NULL;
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
window_find(const struct window *window, const struct time_zone *zone,
    int64_t now_s)
{
	struct window_times best = { 0 };

	for (int64_t day = now_s / DAY_S - 3; day <= now_s / DAY_S + 9; day++)
		for (unsigned i = 0; i < window->range_count; i++) {
			const int64_t opens_s = time_zone_to_unix(zone,
			    day * DAY_S + window->ranges[i].begin_s);
			const int64_t closes_s = opens_s +
			    window->ranges[i].length_s;

			/* The first day of 1970 was a Thursday. */
			if ((window->days >> (day + 4) % 7 & 1) != 0 &&
			    closes_s > now_s &&
			    (best.opens_s == 0 || opens_s < best.opens_s))
				best = (struct window_times){ opens_s,
					closes_s };
		}
	return best;
}
