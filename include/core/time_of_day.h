/*
 * time_of_day.h - parses clock times and weekdays as users type them, both in
 * schedules and in points in time.
 */
#ifndef FAILOVERD_TIME_OF_DAY_H
#define FAILOVERD_TIME_OF_DAY_H

#include <stddef.h>

struct time_of_day {
	int hour, minute, second, microsecond;
	bool has_am_pm;
};

/*
 * Reads "21:32", "9:32:07.25 PM", "9pm", "noon" or "midnight" at the start of
 * text.  Returns the length, or 0 if there is none.  The caller checks the
 * range: "25:61" is read as written.
 */
size_t time_of_day_read(const char *text, struct time_of_day *time);
/* Reads a fraction of a second, ".25" or ",25".  Returns its length, or 0. */
size_t time_of_day_fraction(const char *text, int *microsecond);

/*
 * Returns 0 for "Sun" or "Sunday", up to 6 for Saturday, or -1 for other words.
 */
int weekday_read(const char *word, size_t len);

#endif
