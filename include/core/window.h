/*
 * window.h - the times of the maintenance window.  Pure.
 */
#ifndef FAILOVERD_WINDOW_H
#define FAILOVERD_WINDOW_H

#include <stdint.h>

#define WINDOW_RANGES_MAX 48
/* No step begins when less than this is left of a window. */
#define WINDOW_MARGIN_S 60

struct window {
	uint8_t days; /* as in struct schedule; 0 = the window is off */
	unsigned range_count;
	struct window_range {
		int32_t begin_s, length_s; /* The begin is a time of day. */
	} ranges[WINDOW_RANGES_MAX];
	char zone[64]; /* such as "Europe/Berlin"; "" = UTC */
};

/* One opening of the window, in Unix time; all 0 = there is none. */
struct window_times {
	int64_t opens_s, closes_s;
};

/* Parses "Sun 02:00-04:00 Europe/Berlin", "03:00 UTC", "off" or "". */
int window_parse(const char *text, struct window *window, char *errmsg);
bool window_is_on(const char *text);
/* Returns the opening that lasts at now_s, or the next.  zone_s is east of UTC. */
struct window_times window_find(const struct window *window, int64_t now_s,
    int32_t zone_s);
bool window_is_open(struct window_times times, int64_t now_us);

#endif
