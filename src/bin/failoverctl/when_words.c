/*
 * when_words.c - splits a typed time into its date, time of day and zone.
 *
 * The parts may appear in any order, which covers the output formats of most
 * programs.  The parser must never skip a word that could change the meaning,
 * or accept the same part twice.
 */
#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "core/texts.h"
#include "core/typed.h"
#include "when_internal.h"

#define DIGITS	"0123456789"
#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"

/*
 * Returns the index of a word in a space-separated list such as "a b c", or
 * UNSET if it is not in the list.
 */
static int
position(const char *word, size_t len, const char *list)
{
	for (int i = 0; *list != '\0'; i++) {
		const size_t one = strcspn(list, " ");

		if (one == len && strncasecmp(word, list, len) == 0)
			return i;
		list += one + (list[one] == ' ');
	}
	return UNSET;
}

/*
 * Reads count digits as a number and advances *text.  The caller must ensure
 * that the digits are present and that count is at most nine.
 */
static int
take_digits(const char **text, size_t count)
{
	int number = 0;

	while (count-- > 0)
		number = number * 10 + (*(*text)++ - '0');
	return number;
}

static bool
set_once(int *field, int value)
{
	const bool was_unset = *field == UNSET;

	*field = value;
	return was_unset;
}

static bool
set_date(struct parsed_time *w, int year, int month, int day)
{
	return (year == UNSET || set_once(&w->year, year)) &&
	    set_once(&w->month, month) && set_once(&w->day, day);
}

static bool
set_days(struct parsed_time *w, int days)
{
	const bool was_unset = !w->has_days;

	w->has_days = true;
	w->days = days;
	return was_unset;
}

/* ---- parsers for one part; each returns the part's end, or NULL ---- */

/* Parses a UTC offset such as "+01:00", "-0330" or "+2". */
static const char *
read_offset(const char *p, struct parsed_time *w)
{
	const int sign = *p++ == '-' ? -1 : 1;
	const size_t digits = strspn(p, DIGITS);
	int hours, minutes = 0;

	if (w->has_offset || digits == 0 || digits == 3 || digits > 4 ||
	    (w->zone[0] != '\0' &&
		position(w->zone, strlen(w->zone), "utc gmt") == UNSET))
		return NULL;
	hours = take_digits(&p, digits == 1 ? 1 : 2);
	p += digits < 4 && *p == ':';
	if (strspn(p, DIGITS) == 2)
		minutes = take_digits(&p, 2);
	w->zone[0] = '\0';
	w->has_offset = true;
	w->offset_s = sign * (hours * 3600 + minutes * 60);
	/*
	 * Skip the zone name that mail headers and JavaScript append in
	 * parentheses.
	 */
	if (strncmp(p, " (", 2) == 0 && strchr(p, ')') != NULL)
		p = strchr(p, ')');
	return hours <= 14 && minutes < 60 && !isdigit((unsigned char)*p) ?
	    p :
	    NULL;
}

/*
 * Parses a time without colons, such as "2132" or "213207", which may only
 * follow a complete date.
 */
static const char *
read_compact_time(const char *p, struct parsed_time *w)
{
	w->has_time = true;
	w->time.hour = take_digits(&p, 2);
	w->time.minute = take_digits(&p, 2);
	if (!isdigit((unsigned char)*p))
		return p;
	w->time.second = take_digits(&p, 2);
	return p + time_of_day_fraction(p, &w->time.microsecond);
}

/*
 * Parses a date such as "2026-12-26", "26.12.2026", "26.12.", "12/26/2026" or
 * "12/26".
 */
static const char *
read_numeric_date(const char *p, struct parsed_time *w)
{
	const char separator = p[strspn(p, DIGITS)];
	int n[3] = { UNSET, UNSET, UNSET };
	size_t width[3] = { 0 };

	for (size_t i = 0; i < 3 && (i == 0 || *p == separator); i++) {
		p += i > 0;
		width[i] = strspn(p, DIGITS);
		if (width[i] > 4)
			return NULL;
		if (width[i] > 0)
			n[i] = take_digits(&p, width[i]);
	}
	if (width[0] == 4)
		return set_date(w, n[0], n[1], n[2]) ? p : NULL;
	if (separator == '.' && width[2] == 2)
		n[2] += 2000;
	else if (width[2] % 4 != 0 ||
	    (separator == '.' && width[2] == 0 && p[-1] != '.'))
		return NULL;
	if (separator == '.' || n[0] > 12)
		return set_date(w, n[2], n[1], n[0]) ? p : NULL;
	w->either_order = n[1] <= 12 && n[1] != n[0];
	return set_date(w, n[2], n[0], n[1]) ? p : NULL;
}

static const char *
read_number(const char *p, struct parsed_time *w)
{
	const size_t digits = strspn(p, DIGITS);
	int number;

	if ((digits == 4 || digits == 6) && !w->has_time &&
	    (w->has_days || (w->year != UNSET && w->day != UNSET)))
		return read_compact_time(p, w);
	if (digits == 8 || digits == 12 || digits == 14) {
		number = take_digits(&p, 8);
		return set_date(w, number / 10000, number / 100 % 100,
			   number % 100) ?
		    p :
		    NULL;
	}
	if (digits > 4)
		return NULL;
	if (strspn(p + digits, "-/.") == 1 &&
	    isdigit((unsigned char)p[digits + 1]))
		return read_numeric_date(p, w);
	number = take_digits(&p, digits);
	if (strncasecmp(p, " days ago", strlen(" days ago")) == 0)
		return set_days(w, -number) ? p + strlen(" days ago") : NULL;
	if (position(p, strspn(p, LETTERS), "st nd rd th") != UNSET)
		p += 2;
	return set_once(digits == 4 ? &w->year : &w->day, number) ? p : NULL;
}

static int
month_of(const char *word, size_t len)
{
	static const char *const names[] = { "january", "february", "march",
		"april", "may", "june", "july", "august", "september",
		"october", "november", "december" };

	for (int i = 0; i < 12 && len >= 3; i++)
		if (strncasecmp(names[i], word, len) == 0)
			return i + 1;
	return UNSET;
}

static const char *
read_zone(const char *p, size_t len, struct parsed_time *w)
{
	if (w->zone[0] != '\0' || !w->has_time ||
	    position(p, len, "am pm ago") != UNSET)
		return NULL;
	if (p[len] == '/' || isdigit((unsigned char)p[len]))
		len = strspn(p, LETTERS DIGITS "/_+-");
	snprintf(w->zone, sizeof(w->zone), "%.*s", (int)len, p);
	return p + len;
}

static const char *
read_word(const char *p, struct parsed_time *w)
{
	static const enum day_part parts[] = { PART_MORNING, PART_EVENING,
		PART_EVENING, PART_NIGHT, PART_NIGHT };
	const size_t len = strspn(p, LETTERS);
	const int day = position(p, len, "yesterday today tomorrow");
	const int direction = position(p, len, "last this next");
	const int part = position(p, len,
	    "morning afternoon evening night tonight");
	bool valid = true;

	if (month_of(p, len) != UNSET)
		valid = set_once(&w->month, month_of(p, len));
	else if (weekday_read(p, len) != UNSET)
		valid = set_once(&w->weekday, weekday_read(p, len));
	else if (day != UNSET)
		valid = set_days(w, day - 1);
	else if (direction != UNSET && w->direction == 0)
		w->direction = direction - 1;
	else if (part != UNSET && w->part == PART_NONE)
		w->part = parts[part];
	else if (position(p, len, "at on of the t") == UNSET)
		return read_zone(p, len, w);
	return valid ? p + len : NULL;
}

static const char *
read_part(const char *p, struct parsed_time *w)
{
	struct time_of_day time;
	const size_t len = time_of_day_read(p, &time);

	if (len > 0 && !w->has_time) {
		w->time = time;
		w->has_time = true;
		w->is_midnight = *p == 'm' || *p == 'M';
		return p + len;
	}
	if (isdigit((unsigned char)*p))
		return len == 0 ? read_number(p, w) : NULL;
	if (strspn(p, LETTERS) > 0)
		return read_word(p, w);
	if (w->has_time && (*p == '+' || *p == '-'))
		return read_offset(p, w);
	/*
	 * Skip a separator within or after a date, as in "26/Dec/2026:21:32:07"
	 * and "20261226-213207".
	 */
	if (!w->has_time && (w->day != UNSET || w->year != UNSET) &&
	    strchr("-/:_", *p) != NULL)
		return p + 1;
	return strchr(" ,.[]()", *p) != NULL ? p + 1 : NULL;
}

const char *
when_read_words(const char *text, struct parsed_time *w)
{
	const char *next;

	*w = (struct parsed_time){
		.year = UNSET, .month = UNSET, .day = UNSET, .weekday = UNSET
	};
	for (const char *p = text; *p != '\0'; p = next) {
		next = read_part(p, w);
		if (next == NULL)
			return p;
	}
	if ((w->month == UNSET) != (w->day == UNSET) ||
	    (w->day == UNSET && w->year != UNSET) ||
	    (w->day != UNSET && w->has_days) ||
	    (w->direction != 0 && w->weekday == UNSET && w->part != PART_NIGHT))
		return text;
	return w->has_time || w->has_days || w->day != UNSET ||
		w->weekday != UNSET ?
	    NULL :
	    text;
}

/* ---- durations ---- */

static bool
cut_suffix(char *text, const char *suffix)
{
	const size_t len = strlen(text), cut = strlen(suffix);

	if (len <= cut || strcasecmp(text + len - cut, suffix) != 0)
		return false;
	text[len - cut] = '\0';
	return true;
}

/*
 * Replaces number words with digits: "an hour and ten minutes" becomes "1 hour
 * 10 minutes".
 */
static void
spell_numbers(char *text, char *out, size_t size)
{
	static const char *const numbers[] = { "", "1", "1", "1", "2", "3", "4",
		"5", "6", "7", "8", "9", "10", "11", "12", "15", "20", "30" };
	const char *word;
	int known;

	snprintf(out, size, "%s",
	    text_skip(&text, "half an ") || text_skip(&text, "half a ") ?
		"0.5" :
		"");
	while ((word = strsep(&text, " ")) != NULL) {
		known = position(word, strlen(word),
		    "and a an one two three four five six seven eight nine ten "
		    "eleven twelve fifteen twenty thirty");
		text_append(out, size, " %s",
		    known != UNSET ? numbers[known] : word);
	}
}

bool
when_read_duration(const char *text, int *sign, int64_t *ms)
{
	char copy[WHEN_INPUT_MAX], plain[2 * WHEN_INPUT_MAX], *p = copy;

	*ms = 0;
	snprintf(copy, sizeof(copy), "%s", text);
	if (text_skip(&p, "now") && *p != '+' && *p != '-')
		return *p == '\0';
	if (text_skip(&p, "-") || cut_suffix(p, " ago"))
		*sign = -1;
	else if (text_skip(&p, "+") || text_skip(&p, "in ") ||
	    cut_suffix(p, " from now"))
		*sign = 1;
	spell_numbers(p, plain, sizeof(plain));
	if (cut_suffix(plain, "weeks") || cut_suffix(plain, "week") ||
	    cut_suffix(plain, "w"))
		return strpbrk(plain, LETTERS) == NULL &&
		    typed_time(plain, INT64_C(7000) * DAY_S, ms) == 0;
	return typed_time(plain, 0, ms) == 0;
}
