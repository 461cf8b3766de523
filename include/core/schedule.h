/*
 * schedule.h - a time of day on some days of the week.  Pure.
 */
#ifndef FAILOVERD_SCHEDULE_H
#define FAILOVERD_SCHEDULE_H

#include <stdint.h>

#define SCHEDULE_DAILY	  0x7FU
#define SCHEDULE_MINUTES  1440U
#define SCHEDULE_TEXT_MAX 40

struct schedule {
	uint8_t days;	 /* bit 0 is Sunday; 0 = never */
	uint16_t minute; /* minutes since midnight */
};

/*
 * Parses a schedule such as "02:00", "Sun 2:00", "mon,thursday 23:30", "daily
 * 02:00" or "off".  Returns 0, or -1 if the text is invalid.
 */
int schedule_parse(const char *text, struct schedule *schedule);
/* Formats a schedule so that schedule_parse() can read it.  Returns text. */
char *schedule_format(struct schedule schedule, char text[SCHEDULE_TEXT_MAX]);
/*
 * Returns the last scheduled time at or before now_us, or 0 if there is none.
 * Both are unix times.  zone_s is the local time zone's offset east of UTC.
 */
int64_t schedule_last_us(struct schedule schedule, int64_t now_us,
    int32_t zone_s);

#endif
