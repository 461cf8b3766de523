/*
 * time_of_day.c - reads clock times and weekdays.
 */
#include "core/time_of_day.h"

#include <string.h>
#include <strings.h>

#define DIGITS "0123456789"

/* Returns the length of word if text begins with that whole word, or else 0. */
static size_t
match(const char *text, const char *word)
{
	const size_t len = strlen(word);

	return strncasecmp(text, word, len) != 0 ||
		(text[len] >= 'a' && text[len] <= 'z') ||
		(text[len] >= 'A' && text[len] <= 'Z') ?
	    0 :
	    len;
}

static bool
read_field(const char **text, char separator, int *number)
{
	const char *p = *text;

	if (p[0] != separator || strspn(p + 1, DIGITS) != 2)
		return false;
	*number = (p[1] - '0') * 10 + (p[2] - '0');
	*text += 3;
	return true;
}

size_t
time_of_day_fraction(const char *text, int *microsecond)
{
	const size_t digits = *text == '.' || *text == ',' ?
	    strspn(text + 1, DIGITS) :
	    0;

	*microsecond = 0;
	for (size_t i = 1; i <= 6; i++)
		*microsecond = *microsecond * 10 +
		    (i <= digits ? text[i] - '0' : 0);
	return digits > 0 ? digits + 1 : 0;
}

/*
 * Reads an AM or PM suffix.  Accepts "21:32 PM", but not the contradictory
 * "21:32 AM" or "0:32 PM".
 */
static size_t
read_am_pm(const char *text, struct time_of_day *time)
{
	const size_t blanks = strspn(text, " ");
	const char *word = text + blanks;
	const size_t am = match(word, "am") + match(word, "a.m.");
	const size_t pm = match(word, "pm") + match(word, "p.m.");

	if (am > 0 && time->hour <= 12)
		time->hour %= 12;
	else if (pm > 0 && time->hour > 0)
		time->hour += time->hour < 12 ? 12 : 0;
	else
		return 0;
	time->has_am_pm = true;
	return blanks + am + pm;
}

size_t
time_of_day_read(const char *text, struct time_of_day *time)
{
	const size_t digits = strspn(text, DIGITS);
	const char *p = text;
	bool has_colon;

	*time = (struct time_of_day){ 0 };
	if (digits == 0 || digits > 2) {
		time->hour = match(text, "noon") > 0 ? 12 : 0;
		time->has_am_pm = true;
		return match(text, "noon") + match(text, "midnight");
	}
	while (p < text + digits)
		time->hour = time->hour * 10 + (*p++ - '0');
	has_colon = read_field(&p, ':', &time->minute);
	if (!has_colon)
		(void)read_field(&p, '.', &time->minute);
	else if (read_field(&p, ':', &time->second))
		p += time_of_day_fraction(p, &time->microsecond);
	p += read_am_pm(p, time);
	return has_colon || time->has_am_pm ? (size_t)(p - text) : 0;
}

int
weekday_read(const char *word, size_t len)
{
	static const char *const names[] = { "sundays", "mondays", "tuesdays",
		"wednesdays", "thursdays", "fridays", "saturdays" };

	for (int day = 0; day < 7 && len >= 3; day++)
		if (strncasecmp(names[day], word, len) == 0)
			return day;
	return -1;
}
