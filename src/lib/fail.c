/*
 * fail.c - the text of an error, for whoever gives up and logs it.
 */
#include "lib/fail.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>

#include "core/shorten.h"

int
fail(char *errmsg, const char *format, ...)
{
	int error = errno;
	va_list ap;

	va_start(ap, format);
	shorten_vformat(errmsg, ERRMSG_MAX, format, ap);
	va_end(ap);
	errno = error;
	return -1;
}
