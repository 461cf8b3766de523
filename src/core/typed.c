/*
 * typed.c - parses values as users type them: sizes, times, Booleans and names.
 */
#include "core/typed.h"

#include <string.h>
#include <strings.h>

#include "core/quote.h"

#define BLANKS " \t\r\n"
/* fractions of a unit are truncated to millionths */
#define FRACTION_MAX 1000000

struct typed_unit {
	const char *name;
	int64_t factor;
};

static const struct typed_unit sizes[] = { { "b", 1 }, { "byte", 1 },
	{ "bytes", 1 }, { "k", INT64_C(1) << 10 }, { "kb", INT64_C(1) << 10 },
	{ "kib", INT64_C(1) << 10 }, { "m", INT64_C(1) << 20 },
	{ "mb", INT64_C(1) << 20 }, { "mib", INT64_C(1) << 20 },
	{ "g", INT64_C(1) << 30 }, { "gb", INT64_C(1) << 30 },
	{ "gib", INT64_C(1) << 30 }, { "t", INT64_C(1) << 40 },
	{ "tb", INT64_C(1) << 40 }, { "tib", INT64_C(1) << 40 }, { NULL, 0 } };

static const struct typed_unit times[] = { { "ms", 1 }, { "msec", 1 },
	{ "millisecond", 1 }, { "milliseconds", 1 }, { "s", 1000 },
	{ "sec", 1000 }, { "secs", 1000 }, { "second", 1000 },
	{ "seconds", 1000 }, { "m", 60000 }, { "min", 60000 },
	{ "mins", 60000 }, { "minute", 60000 }, { "minutes", 60000 },
	{ "h", 3600000 }, { "hr", 3600000 }, { "hrs", 3600000 },
	{ "hour", 3600000 }, { "hours", 3600000 }, { "d", 86400000 },
	{ "day", 86400000 }, { "days", 86400000 }, { NULL, 0 } };

static bool
is_digit(char c)
{
	return c >= '0' && c <= '9';
}

static bool
is_letter(char c)
{
	return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}

static const char *
skip_blanks(const char *text)
{
	return text + strspn(text, BLANKS);
}

/* Returns the length of text without trailing blanks. */
static size_t
trimmed(const char *text)
{
	size_t len = strlen(text);

	while (len > 0 && strchr(BLANKS, text[len - 1]) != NULL)
		len--;
	return len;
}

/* Skips the unit at *text and returns its factor, or 0 for an unknown unit. */
static int64_t
read_unit(const struct typed_unit *units, const char **text, int64_t plain)
{
	const char *start = *text, *end = start;
	size_t len;

	while (is_letter(*end))
		end++;
	*text = end;
	len = (size_t)(end - start);
	if (len == 0)
		return plain;
	/* Refuse "M" as a time unit: it could mean months or minutes. */
	if (units == times && len == 1 && start[0] == 'M')
		return 0;
	for (; units->name != NULL; units++)
		if (strlen(units->name) == len &&
		    strncasecmp(units->name, start, len) == 0)
			return units->factor;
	return 0;
}

/* Parses "12" or "1.5" into a whole part and a fraction in millionths. */
static int
read_digits(const char **text, int64_t *whole, int64_t *fraction)
{
	const char *p = *text;
	int64_t part = FRACTION_MAX;

	*whole = *fraction = 0;
	if (!is_digit(*p))
		return -1;
	for (; is_digit(*p); p++) {
		if (*whole > (INT64_MAX - 9) / 10)
			return -1;
		*whole = *whole * 10 + (*p - '0');
	}
	if (*p == '.' && !is_digit(*++p))
		return -1;
	for (; is_digit(*p); p++) {
		part /= 10;
		*fraction += part * (*p - '0');
	}
	*text = p;
	return 0;
}

/* Parses one number with its unit at *text, and adds its value to *sum. */
static int
read_part(const struct typed_unit *units, const char **text, int64_t plain,
    int64_t *sum, int64_t *factor)
{
	int64_t whole, fraction;

	if (read_digits(text, &whole, &fraction) != 0)
		return -1;
	*text = skip_blanks(*text);
	if (whole == 0 && fraction == 0 && plain == 0)
		plain = 1;
	*factor = read_unit(units, text, plain);
	/* Fractions of a byte or of a millisecond are refused. */
	if (*factor == 0 || (*factor == 1 && fraction != 0) ||
	    whole > (INT64_MAX - *sum) / *factor - 1)
		return -1;
	*sum += whole * *factor + (*factor / FRACTION_MAX) * fraction +
	    (*factor % FRACTION_MAX) * fraction / FRACTION_MAX;
	*text = skip_blanks(*text);
	return 0;
}

int
typed_size(const char *text, int64_t plain, int64_t *bytes)
{
	int64_t sum = 0, factor;

	*bytes = 0;
	text = skip_blanks(text);
	if (read_part(sizes, &text, plain, &sum, &factor) != 0 || *text != '\0')
		return -1;
	*bytes = sum;
	return 0;
}

int
typed_time(const char *text, int64_t plain, int64_t *ms)
{
	int64_t sum = 0, factor, before = INT64_MAX;

	*ms = 0;
	text = skip_blanks(text);
	do {
		if (read_part(times, &text, plain, &sum, &factor) != 0 ||
		    factor >= before)
			return -1;
		/* Later parts need a unit, because "2h 30" is ambiguous. */
		plain = 0;
		before = factor;
	} while (*text != '\0');
	*ms = sum;
	return 0;
}

int
typed_number(const char *text, int64_t *number)
{
	const char *p = skip_blanks(text);
	bool negative = *p == '-';
	int64_t whole, fraction;

	*number = 0;
	p += negative;
	if (read_digits(&p, &whole, &fraction) != 0 || fraction != 0 ||
	    *skip_blanks(p) != '\0')
		return -1;
	*number = negative ? -whole : whole;
	return 0;
}

bool
typed_is(const char *text, const char *word)
{
	size_t len;

	text = skip_blanks(text);
	len = trimmed(text);
	return len == strlen(word) && strncasecmp(text, word, len) == 0;
}

int
typed_flag(const char *text, bool *on)
{
	static const char *const words[] = { "off", "on", "no", "yes", "false",
		"true", "0", "1" };
	size_t i;

	*on = false;
	for (i = 0; i < sizeof(words) / sizeof(words[0]); i++)
		if (typed_is(text, words[i])) {
			*on = i % 2 == 1;
			return 0;
		}
	return -1;
}

static char
lower(char c)
{
	return (char)(c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c);
}

char *
typed_word(const char *text, char *out, size_t size)
{
	size_t len, i;

	text = skip_blanks(text);
	len = trimmed(text);
	for (i = 0; i < len && i + 1 < size; i++)
		out[i] = lower(text[i]);
	out[i] = '\0';
	return out;
}

char *
typed_key(const char *text, char *out, size_t size)
{
	char *p;

	typed_word(text, out, size);
	for (p = out; *p != '\0'; p++)
		if (*p == '-')
			*p = '_';
	return out;
}

int
typed_name(const char *text, char name[NAME_MAX_LEN + 1])
{
	size_t len, i;

	name[0] = '\0';
	text = skip_blanks(text);
	len = trimmed(text);
	if (len == 0 || len > NAME_MAX_LEN || !is_letter(text[0]))
		return -1;
	for (i = 0; i < len; i++)
		if (!is_letter(text[i]) && !is_digit(text[i]) && text[i] != '-')
			return -1;
	for (i = 0; i < len; i++)
		name[i] = lower(text[i]);
	name[len] = '\0';
	return 0;
}

char *
typed_bare(char *text)
{
	size_t len = trimmed(text), blank = strspn(text, BLANKS);

	if (blank > len)
		blank = len;
	len -= blank;
	memmove(text, text + blank, len);
	text[len] = '\0';
	if (len >= 2 && (text[0] == '\'' || text[0] == '"') &&
	    text[len - 1] == text[0] &&
	    strchr(text + 1, text[0]) == text + len - 1) {
		memmove(text, text + 1, len - 2);
		text[len - 2] = '\0';
	}
	return text;
}

char *
typed_quote(const char *text, char *out, size_t size)
{
	if (quote_text(quote_if_needed(QUOTE_SHELL, text), text, out, size) >=
	    size)
		memcpy(out, "...", 4);
	return out;
}
