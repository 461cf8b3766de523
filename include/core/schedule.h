/*
 * schedule.h - a time of day on some days of the week.  Pure.
 */
#ifndef FAILOVERD_SCHEDULE_H
#define FAILOVERD_SCHEDULE_H

#include <stdint.h>

#define SCHEDULE_DAILY		0x7FU
#define SCHEDULE_MINUTES	1440U
#define SCHEDULE_TEXT_MAX	40

struct schedule {
	uint8_t days;		/* bit 0 is Sunday; 0 = never */
	uint16_t minute;	/* of the day */
};

/* "02:00", "Sun 2:00", "mon,thursday 23:30", "daily 02:00", "off".  0 or -1. */
int	schedule_parse(const char *text, struct schedule *schedule);
/* What schedule_parse() reads again.  Returns text. */
char	*schedule_format(struct schedule schedule,
	    char text[SCHEDULE_TEXT_MAX]);
/*
 * When it came last, at or before now; 0 = never.  Unix times; zone_s is how far
 * the local clock is ahead of Greenwich.
 */
int64_t	schedule_last_us(struct schedule schedule, int64_t now_us,
	    int32_t zone_s);

#endif
