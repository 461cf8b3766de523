/*
 * time_zone.h - reads the offset from UTC out of a time zone's file.  Pure.
 *
 * The C library can do that only for the zone of the whole process.
 */
#ifndef FAILOVERD_TIME_ZONE_H
#define FAILOVERD_TIME_ZONE_H

#include <stddef.h>
#include <stdint.h>

/* Without a file, the zone always has the fixed offset. */
struct time_zone {
	int32_t fixed_s;
	size_t len;
	uint8_t file[8192]; /* as tzfile(5) describes it, from version 2 on */
};

/* Finds the offset east of UTC at a Unix time.  Returns -1 for a bad file. */
int time_zone_offset(const struct time_zone *zone, int64_t at_s,
    int32_t *offset_s);
/*
 * Returns the Unix time at which the zone's clocks show local_s.  If they show it
 * twice, that is the first time.  If they skip it, it is later by what they skip.
 */
int64_t time_zone_to_unix(const struct time_zone *zone, int64_t local_s);

#endif
