/*
 * when_internal.h - what when.c, when_words.c and when_zone.c share.
 */
#ifndef FAILOVERCTL_WHEN_INTERNAL_H
#define FAILOVERCTL_WHEN_INTERNAL_H

#include <stdbool.h>

#include "core/time_of_day.h"
#include "when.h"

#define WHEN_INPUT_MAX	256
#define DAY_S		86400
#define UNSET		(-1)

enum day_part { PART_NONE, PART_MORNING, PART_EVENING, PART_NIGHT };

/* What a text says, before the calendar and the clock are consulted. */
struct written {
	int year, month, day, weekday;	/* each may be UNSET */
	bool either_order;		/* of day and month: 03/04/2026 */
	bool has_days;
	int days;			/* from today: yesterday is -1 */
	int direction;			/* "last" is -1, "next" is 1 */
	enum day_part part;
	bool has_time, is_midnight;
	struct time_of_day time;
	bool has_offset;
	int offset_s;			/* east of Greenwich */
	char zone[WHEN_INPUT_MAX];	/* a name or an abbreviation */
};

/* ---- when_words.c; the text is shorter than WHEN_INPUT_MAX ---- */
/* Returns NULL, or the place in text that was not understood. */
const char *when_read_words(const char *text, struct written *w);
/* "an hour ago", "in 2h".  *sign stays as it is unless the text gives one. */
bool	when_read_duration(const char *text, int *sign, int64_t *ms);

/* ---- when_zone.c ---- */
/*
 * Replaces an abbreviation in w->zone by its offset, or spells a name as TZ
 * needs it.  Returns 0, or -1 with errmsg.
 */
int	when_find_zone(struct written *w, time_t now, char *errmsg);
/* "+01:00".  Returns text. */
const char *when_offset_text(long offset_s, char text[16]);

#endif
