/*
 * quantity.c - writes sizes and durations the way people read them.
 */
#include "lib/quantity.h"

#include <stdio.h>

char *
text_bytes(char out[TEXT_NUMBER_MAX], int64_t bytes)
{
	static const char *const unit[] = { "kB", "MB", "GB", "TB", "PB" };
	const size_t last = sizeof(unit) / sizeof(unit[0]) - 1;
	double value = (double)bytes / 1024;
	size_t i = 0;

	if (bytes < 1024) {
		snprintf(out, TEXT_NUMBER_MAX, "%lld B", (long long)bytes);
		return out;
	}
	while (value >= 1023.5 && i < last) {
		value /= 1024;
		i++;
	}
	snprintf(out, TEXT_NUMBER_MAX, value < 9.95 ? "%.1f %s" : "%.0f %s",
	    value, unit[i]);
	return out;
}

/* Formats a duration of one second or more. */
static char *
long_duration(char out[TEXT_NUMBER_MAX], int64_t ms)
{
	long long s = ms / 1000;

	if (ms < 10000)
		snprintf(out, TEXT_NUMBER_MAX, "%lld.%lld s", s,
		    (long long)(ms % 1000 / 100));
	else if (s < 120)
		snprintf(out, TEXT_NUMBER_MAX, "%lld s", s);
	else if (s < 120LL * 60)
		snprintf(out, TEXT_NUMBER_MAX, "%lld min", s / 60);
	else if (s < 48LL * 3600)
		snprintf(out, TEXT_NUMBER_MAX, "%lld h", s / 3600);
	else
		snprintf(out, TEXT_NUMBER_MAX, "%lld d", s / 86400);
	return out;
}

char *
text_duration(char out[TEXT_NUMBER_MAX], int64_t ms)
{
	if (ms >= 1000)
		return long_duration(out, ms);
	snprintf(out, TEXT_NUMBER_MAX, "%lld ms", (long long)ms);
	return out;
}

char *
text_age(char out[TEXT_NUMBER_MAX], int64_t ms)
{
	if (ms >= 1000)
		return long_duration(out, ms);
	if (ms < 0)
		ms = 0;
	/* Rounded up: a sample is never shown fresher than it is. */
	ms = (ms + 99) / 100;
	snprintf(out, TEXT_NUMBER_MAX, "%lld.%lld s", (long long)(ms / 10),
	    (long long)(ms % 10));
	return out;
}
