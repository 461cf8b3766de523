/*
 * quantity.c - writes sizes and durations the way people read them.
 */
#include "core/quantity.h"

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

char *
text_span(char out[TEXT_NUMBER_MAX], int64_t seconds)
{
	static const struct {
		int from, size;
		char name[4];
	} units[] = { { 172800, 86400, "d" }, { 3600, 3600, "h" },
		{ 60, 60, "min" }, { 0, 1, "s" } };
	size_t i = 0;
	int len, rest = 0;

	while (units[i].size > 1 && seconds < units[i].from)
		i++;
	if (units[i].size > 1)
		rest = (int)(seconds % units[i].size) / units[i + 1].size;
	len = snprintf(out, TEXT_NUMBER_MAX, "%d %.3s",
	    (int)(seconds / units[i].size), units[i].name);
	if (rest > 0)
		snprintf(out + len, TEXT_NUMBER_MAX - (size_t)len, " %d %.3s",
		    rest % 60, units[i + 1].name);
	return out;
}
