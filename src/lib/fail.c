/*
 * fail.c - the text of an error, for whoever gives up and logs it.
 */
#include "lib/fail.h"

#include <errno.h>

#include "core/shorten.h"

int
fail(char *errmsg, const char *format, ...)
{
	int error = errno;

	SHORTEN_ARGUMENTS(errmsg, ERRMSG_MAX, format);
	errno = error;
	return -1;
}
