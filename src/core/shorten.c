/*
 * shorten.c - fits a message into a buffer without losing its reason.
 */
#include "core/shorten.h"

#include <stdio.h>
#include <string.h>

#define GAP	"..."
#define GAP_LEN (sizeof(GAP) - 1)
/* maximum size of a formatted message before shortening */
#define WHOLE_MAX 8192

static bool
is_continuation(char byte)
{
	return ((unsigned char)byte & 0xc0) == 0x80;
}

/*
 * Shortens text to a quarter from its beginning and three quarters from its
 * end.
 */
static void
fit(char *buffer, size_t size, const char *text, size_t len)
{
	const size_t gap = size > GAP_LEN ? GAP_LEN : size - 1;
	const size_t room = size - 1 - gap;
	size_t head = room / 4, tail;

	if (len < size) {
		memcpy(buffer, text, len);
		buffer[len] = '\0';
		return;
	}
	while (head > 0 && is_continuation(text[head]))
		head--;
	tail = room - head;
	while (tail > 0 && is_continuation(text[len - tail]))
		tail--;
	memcpy(buffer, text, head);
	memcpy(buffer + head, GAP, gap);
	memcpy(buffer + head + gap, text + len - tail, tail);
	buffer[head + gap + tail] = '\0';
}

void
shorten_copy(char *buffer, size_t size, const char *text)
{
	fit(buffer, size, text, strlen(text));
}

void
shorten_line(char *buffer, size_t size, const char *text)
{
	fit(buffer, size, text, strcspn(text, "\n"));
}

void
shorten_vformat(char *buffer, size_t size, const char *format, va_list ap)
{
	char whole[WHOLE_MAX];

	if (vsnprintf(whole, sizeof(whole), format, ap) < 0)
		whole[0] = '\0';
	shorten_copy(buffer, size, whole);
}

void
shorten_format(char *buffer, size_t size, const char *format, ...)
{
	SHORTEN_ARGUMENTS(buffer, size, format);
}
