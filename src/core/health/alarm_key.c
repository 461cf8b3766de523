/*
 * alarm_key.c - derives the identity of a warning from its text.
 */
#include "core/alarm_rule.h"

#include <string.h>

#define FNV_OFFSET UINT64_C(14695981039346656037)
#define FNV_PRIME  UINT64_C(1099511628211)

#define COUNT_OF(array) (sizeof(array) / sizeof((array)[0]))

/*
 * The text after one of these phrases varies while the problem stays the same,
 * for example when another agent becomes the coordinator.
 */
static const char *const last_phrases[] = { "its agent has not reported",
	"were never tested" };

/* These words change with the number of things that a warning counts. */
static const char *const verbs[] = { "is", "are", "has", "have", "was",
	"were" };

static bool
starts_with(const char *text, const char *prefix)
{
	return strncmp(text, prefix, strlen(prefix)) == 0;
}

static bool
is_digit(char c)
{
	return c >= '0' && c <= '9';
}

static bool
is_word_byte(char c)
{
	return is_digit(c) || (c >= 'a' && c <= 'z') ||
	    (c >= 'A' && c <= 'Z') || c == '-' || c == '_' ||
	    (unsigned char)c >= 0x80;
}

/*
 * Returns true for a number, a date, half of an LSN, or the name of a WAL file.
 * The name of a node is none of these: it starts with a lower-case letter.
 */
static bool
is_number(const char *word, size_t len)
{
	if (is_digit(word[0]) || word[0] == '-')
		return true;
	for (size_t i = 0; i < len; i++)
		if (!is_digit(word[i]) && (word[i] < 'A' || word[i] > 'F'))
			return false;
	return true;
}

static bool
is_verb(const char *word, size_t len)
{
	for (size_t i = 0; i < COUNT_OF(verbs); i++)
		if (strlen(verbs[i]) == len && starts_with(word, verbs[i]))
			return true;
	return false;
}

static bool
is_last_phrase(const char *text)
{
	for (size_t i = 0; i < COUNT_OF(last_phrases); i++)
		if (starts_with(text, last_phrases[i]))
			return true;
	return false;
}

static uint64_t
hash_word(uint64_t hash, const char *word, size_t len)
{
	for (size_t i = 0; i < len; i++)
		hash = (hash ^ (unsigned char)word[i]) * FNV_PRIME;
	return (hash ^ ' ') * FNV_PRIME;
}

uint64_t
alarm_warning_key(const char *text)
{
	uint64_t hash = FNV_OFFSET;
	/* The word after a number is its unit, which changes with its size. */
	bool is_unit = false;

	if (text[0] == '\0' || (starts_with(text, "job ") && is_digit(text[4])))
		return 0;
	/* A lost majority is one problem, whichever agent reports it. */
	if (starts_with(text, "no majority:") ||
	    starts_with(text, "read-only: no majority:"))
		text = "no majority";
	while (*text != '\0') {
		size_t len = 0;

		while (is_word_byte(text[len]))
			len++;
		if (len == 0) {
			text++;
			continue;
		}
		if (is_number(text, len)) {
			is_unit = text[len] == ' ';
		} else {
			if (!is_unit && !is_verb(text, len))
				hash = hash_word(hash, text, len);
			is_unit = false;
		}
		if (is_last_phrase(text))
			break;
		text += len;
	}
	return hash | 1;
}
