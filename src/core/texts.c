/*
 * texts.c - builds, compares and hashes C strings.
 */
#include "core/texts.h"

#include <stdio.h>
#include <string.h>

#include "core/shorten.h"

bool
text_join(char *text, size_t size, const char *separator, const char *format,
    ...)
{
	size_t len = strlen(text);
	va_list ap;
	bool fits;

	if (len > 0)
		len += (size_t)snprintf(text + len, size - len, "%s",
		    separator);
	if (len >= size)
		return false;
	va_start(ap, format);
	fits = (size_t)vsnprintf(text + len, size - len, format, ap) <
	    size - len;
	va_end(ap);
	if (!fits)
		SHORTEN_ARGUMENTS(text + len, size - len, format);
	return fits;
}

char *
text_hex(char *text, const uint8_t *bytes, size_t len)
{
	text[0] = '\0';
	for (size_t i = 0; i < len; i++)
		snprintf(text + 2 * i, 3, "%02x", bytes[i]);
	return text;
}

bool
text_starts(const char *text, const char *prefix)
{
	return strncmp(text, prefix, strlen(prefix)) == 0;
}

bool
text_skip(char **text, const char *prefix)
{
	if (strncasecmp(*text, prefix, strlen(prefix)) != 0)
		return false;
	*text += strlen(prefix);
	*text += strspn(*text, " \t");
	return true;
}

bool
text_starts_with_any(const char *text, const char *const *prefixes,
    size_t count)
{
	while (count > 0 && !text_starts(text, prefixes[count - 1]))
		count--;
	return count > 0;
}

bool
text_is_among(const char *text, const char *const *words, size_t count)
{
	while (count > 0 && strcmp(text, words[count - 1]) != 0)
		count--;
	return count > 0;
}

uint64_t
fnv_add(uint64_t hash, const void *bytes, size_t len)
{
	for (const uint8_t *byte = bytes; len > 0; len--)
		hash = (hash ^ *byte++) * FNV_PRIME;
	return hash;
}

uint64_t
fnv_add_text(uint64_t hash, const char *text)
{
	return fnv_add(hash, text, strlen(text) + 1);
}
