/*
 * postgres_value.c - reads the value of a setting as PostgreSQL does.
 *
 * The rules are those of parse_bool(), parse_int(), parse_real() and
 * SplitDirectoriesString().
 */
#include "host/postgres_value.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "core/typed.h"

#define BLANKS " \t\n\r\f\v"

/* A size is in bytes or in microseconds. */
static const struct value_unit {
	const char *name;
	double size;
	bool is_time;
} units[] = { { "B", 1, false }, { "kB", 0x1p10, false },
	{ "MB", 0x1p20, false }, { "GB", 0x1p30, false },
	{ "TB", 0x1p40, false }, { "us", 1, true }, { "ms", 1e3, true },
	{ "s", 1e6, true }, { "min", 6e7, true }, { "h", 36e8, true },
	{ "d", 864e8, true } };

int
postgres_boolean(const char *value)
{
	static const char *const words[] = { "off", "on", "false", "true", "no",
		"yes", "0", "1" };
	const size_t len = strlen(value);

	/* Any prefix will do, but "o" is ambiguous. */
	for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++)
		if (len > (i < 2) && strncasecmp(value, words[i], len) == 0)
			return (int)(i % 2);
	return -1;
}

static const struct value_unit *
find_unit(const char *name)
{
	for (size_t i = 0; i < sizeof(units) / sizeof(units[0]); i++)
		if (typed_is(name, units[i].name))
			return &units[i];
	return NULL;
}

/* Rounds like rint(), which would need libm. */
static double
round_to_even(double number)
{
	char text[320];

	(void)snprintf(text, sizeof(text), "%.0f", number);
	return strtod(text, NULL);
}

static double
convert(double number, const char *given, const char *unit)
{
	char *name;
	const double count = strtod(unit, &name);
	const struct value_unit *from = find_unit(given), *to = find_unit(name);

	if (given[strspn(given, BLANKS)] == '\0')
		return number;
	if (from == NULL || to == NULL || from->is_time != to->is_time)
		return NAN;
	number *= from->size;
	/* A fraction is rounded to the next smaller unit. */
	if (from->size > 1)
		number = round_to_even(number / from[-1].size) * from[-1].size;
	return number / to->size / (name != unit ? count : 1);
}

double
postgres_real(const char *value, const char *unit)
{
	char *end;
	const double number = strtod(value, &end);

	return end != value ? convert(number, end, unit) : NAN;
}

int64_t
postgres_integer(const char *value, const char *unit)
{
	char *end;
	double number = (double)strtoll(value, &end, 0);

	if (strspn(end, ".eE") > 0)
		number = strtod(value, &end);
	number = convert(number, end, unit);
	return end != value && number > -1e15 && number < 1e15 ?
	    (int64_t)round_to_even(number) :
	    POSTGRES_NO_INTEGER;
}

bool
postgres_same_value(const char *a, const char *b, const char *unit)
{
	const int64_t number = postgres_integer(a, unit);
	const int on = postgres_boolean(a);

	return strcmp(a, b) == 0 || (on >= 0 && on == postgres_boolean(b)) ||
	    (number != POSTGRES_NO_INTEGER &&
		number == postgres_integer(b, unit));
}

const char *
postgres_exact_unit(const char *value, char *exact, size_t size)
{
	const size_t digits = strspn(value, "0123456789. ");
	const struct value_unit *unit = find_unit(value + digits);

	if (unit == NULL || strlen(value) >= size)
		return value;
	(void)snprintf(exact, size, "%.*s%s", (int)digits, value, unit->name);
	return exact;
}

bool
postgres_next_item(const char **list, char *item, size_t size)
{
	const char *at = *list + strspn(*list, "," BLANKS);
	const bool quoted = *at == '"';
	size_t len = 0;

	if (*at == '\0')
		return false;
	for (at += quoted; *at != '\0' && (quoted || *at != ','); at++) {
		if (quoted && *at == '"' && *++at != '"')
			break;
		if (len + 1 < size)
			item[len++] = *at;
	}
	while (!quoted && len > 0 && strchr(BLANKS, item[len - 1]) != NULL)
		len--;
	item[len] = '\0';
	*list = at;
	return true;
}
