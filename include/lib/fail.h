/*
 * fail.h - the text of an error, for whoever gives up and logs it.
 */
#ifndef FAILOVERD_FAIL_H
#define FAILOVERD_FAIL_H

#include "core/limits.h"

/*
 * The formatted text into errmsg (ERRMSG_MAX bytes), shortened if longer.
 * Returns -1, so that it can be returned.  Keeps errno.
 */
int	fail(char *errmsg, const char *format, ...)
	    __attribute__((format(printf, 2, 3)));

#endif
