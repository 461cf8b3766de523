/*
 * when_internal.h - declarations shared by when.c, when_words.c and
 * when_zone.c.
 */
#ifndef FAILOVERCTL_WHEN_INTERNAL_H
#define FAILOVERCTL_WHEN_INTERNAL_H

#include "core/time_of_day.h"
#include "when.h"

#define WHEN_INPUT_MAX 256
#define DAY_S	       86400
#define UNSET	       (-1)

enum day_part {
	PART_NONE,
	PART_MORNING,
	PART_EVENING,
	PART_NIGHT
};

/*
 * The parts of a typed time, before they are resolved to an actual point in
 * time.
 */
struct parsed_time {
	/* parts of the date; each may be UNSET */
	int year, month, day, weekday;
	/* day and month could be swapped, as in 03/04/2026 */
	bool either_order;
	bool has_days;
	int days; /* days from today; "yesterday" is -1 */
	/* -1 for "last", 1 for "next", otherwise 0 */
	int direction;
	enum day_part part;
	bool has_time, is_midnight;
	struct time_of_day time;
	bool has_offset;
	int offset_s;		   /* seconds east of UTC */
	char zone[WHEN_INPUT_MAX]; /* time zone name or abbreviation */
};

/* ---- when_words.c; text must be shorter than WHEN_INPUT_MAX ---- */
/*
 * Splits text into date, time of day and zone.  Returns NULL on success, or a
 * pointer to the part of text that could not be parsed.
 */
const char *when_read_words(const char *text, struct parsed_time *w);
/*
 * Parses a relative time such as "an hour ago" or "in 2h".  *sign is changed
 * only if the text says whether the time is in the past or the future.
 */
bool when_read_duration(const char *text, int *sign, int64_t *ms);

/* ---- when_zone.c ---- */
/*
 * Replaces a time zone abbreviation in w->zone with its UTC offset, or corrects
 * the case of a zone name for use in TZ.  Returns 0, or -1 with a message in
 * errmsg.
 */
int when_find_zone(struct parsed_time *w, time_t now, char *errmsg);
/* Formats a UTC offset as "+01:00", and returns text. */
const char *when_offset_text(long offset_s, char text[16]);

#endif
