/*
 * when.h - parses a point in time typed by the user.  All options that take a
 * time use this parser; failoverctl(1) lists the accepted forms under TIME
 * FORMATS.
 */
#ifndef FAILOVERCTL_WHEN_H
#define FAILOVERCTL_WHEN_H

#include <stdint.h>
#include <time.h>

/*
 * Whether inputs such as "02:30", "Friday 02:30" and "2h" refer to the future
 * or the past.
 */
enum when_side {
	WHEN_FUTURE,
	WHEN_PAST,
	/*
	 * like WHEN_PAST, but a date without a time means the start of that day
	 */
	WHEN_SINCE
};

enum {
	/* the time is impossible, incomplete or ambiguous */
	WHEN_REFUSED = -1,
	WHEN_NO_TIME = -2 /* the text does not look like a time at all */
};

/*
 * Parses text and stores the Unix time, in microseconds, in *at_us.  Returns 0,
 * or WHEN_REFUSED or WHEN_NO_TIME with a message in errmsg.
 */
int when_read(const char *text, enum when_side side, int64_t now_us,
    int64_t *at_us, char *errmsg);

/* Prints on standard error how the time given for an option was interpreted. */
void when_explain(const char *option, int64_t at_us, int64_t now_us);

/*
 * when_text() formats a local time as "2026-03-01 02:30", adding the UTC offset
 * if the time is ambiguous without it.  It returns out.
 */
#define WHEN_TEXT_MAX 40
char *when_text(int64_t at_us, char out[WHEN_TEXT_MAX]);

#endif
