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

/* Returns the length of the UTF-8 character at text, or 0 if there is none. */
static size_t
decode(const unsigned char *text, uint32_t *code)
{
	static const uint32_t least[] = { 0, 0, 0x80, 0x800, 0x10000 };
	size_t len = 0;

	while ((text[0] & 0x80U >> len) != 0)
		len++;
	*code = text[0] & 0x7fU >> len;
	if (len < 2 || len > 4)
		return len == 0;
	for (size_t i = 1; i < len; i++) {
		if ((text[i] & 0xc0) != 0x80)
			return 0;
		*code = *code << 6 | (text[i] & 0x3fU);
	}
	if (*code < least[len] || *code > 0x10ffff ||
	    (*code >= 0xd800 && *code <= 0xdfff))
		return 0;
	return len;
}

char *
text_clean(char *text)
{
	uint32_t code;
	size_t len;

	for (char *at = text; *at != '\0'; at += len > 0 ? len : 1) {
		len = decode((const unsigned char *)at, &code);
		if (len == 0)
			*at = '?';
		else if (code < ' ' || (code >= 0x7f && code < 0xa0) ||
		    (code >= 0x2028 && code <= 0x202e) ||
		    (code >= 0x2066 && code <= 0x2069))
			memset(at, ' ', len);
	}
	return text;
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
