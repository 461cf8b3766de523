/*
 * shorten.h - fits a message into a buffer without losing its reason.
 *
 * Messages are wrapped as "outer: inner", so the cause stands at the end.  A
 * message that is too long keeps its beginning and its end, and "..." replaces
 * the middle.  No UTF-8 character is cut in two.  Use these instead of
 * snprintf() or a precision like "%.200s" wherever the text of an error is
 * stored.
 */
#ifndef FAILOVERD_SHORTEN_H
#define FAILOVERD_SHORTEN_H

#include <stdarg.h>
#include <stddef.h>

/*
 * Copies text, shortening it if necessary.  size includes the NUL and must be
 * at least 1.  No argument may overlap the buffer.
 */
void shorten_copy(char *buffer, size_t size, const char *text);
/* Like shorten_copy(), but copies only the first line of the text. */
void shorten_line(char *buffer, size_t size, const char *text);
void shorten_format(char *buffer, size_t size, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
void shorten_vformat(char *buffer, size_t size, const char *format, va_list ap)
    __attribute__((format(printf, 3, 0)));

/* Formats the arguments of the calling function, which follow its format. */
#define SHORTEN_ARGUMENTS(buffer, size, format)                                \
	do {                                                                   \
		va_list arguments_;                                            \
                                                                               \
		va_start(arguments_, format);                                  \
		shorten_vformat(buffer, size, format, arguments_);             \
		va_end(arguments_);                                            \
	} while (0)

#endif
