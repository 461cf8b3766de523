/*
 * space.c - is there room, and for how long?
 *
 * Never takes a disk that nobody has measured for a full one.
 */
#include "core/space.h"

#include <stdio.h>

#include "core/mutant.h"
#include "core/quantity.h"

#define MB		(UINT64_C(1) << 20)
/* A tenth of a large disk is room enough. */
#define LOW_PERCENT	10u
#define LOW_BYTES	(UINT64_C(20) * 1024 * MB)
#define OUT_PERCENT	3u
#define OUT_BYTES	(UINT64_C(1024) * MB)
/* Less than two points apart a rate is chance. */
#define RATE_SPAN_MS	(2 * SPACE_POINT_MS)
/* Writes that last less than this are a burst, not a trend. */
#define TREND_SPAN_MS	(10 * SPACE_POINT_MS)
#define BURSTS_LEFT	4u

const char *
space_name(unsigned kind)
{
	static const char *const names[] = {
#define X(symbol, name, words) name,
		SPACE_LIST(X)
#undef X
	};

	return kind < SPACE_COUNT ? names[kind] : "unknown";
}

const char *
space_words(unsigned kind)
{
	static const char *const texts[] = {
#define X(symbol, name, words) words,
		SPACE_LIST(X)
#undef X
	};

	return kind < SPACE_COUNT ? texts[kind] : "unknown";
}

const char *
space_level_name(unsigned level)
{
	static const char *const names[] = {
#define X(symbol, name) name,
		SPACE_LEVEL_LIST(X)
#undef X
	};

	return level < SPACE_LEVEL_COUNT ? names[level] : "unknown";
}

int64_t
space_full_in_s(const struct space *space)
{
	uint64_t seconds;

	if (space->total_bytes == 0 || space->fill_rate == 0)
		return SPACE_NEVER;
	seconds = space->free_bytes / space->fill_rate;
	return seconds < (uint64_t)SPACE_NEVER ? (int64_t)seconds :
	    SPACE_NEVER;
}

/* Both a small part of the disk and little in itself; eased: by a quarter. */
static bool
is_below(const struct space *space, unsigned percent, uint64_t bytes,
    bool eased)
{
	uint64_t part = space->total_bytes / 100 * percent;
	uint64_t least = part < bytes ? part : bytes;

	return space->free_bytes < (eased ? least + least / 4 : least);
}

enum space_level
space_judge(const struct space *space, enum space_level before,
    uint64_t least, int64_t warn_ms)
{
	int64_t full_ms = space_full_in_s(space);

	if (space->total_bytes == 0)
		return SPACE_ENOUGH;
	if (space->free_bytes < least ||
	    is_below(space, OUT_PERCENT, OUT_BYTES, before == SPACE_OUT))
		return SPACE_OUT;
	if (is_below(space, LOW_PERCENT, LOW_BYTES, before == SPACE_LOW ||
	    before == SPACE_OUT))
		return SPACE_LOW;
	full_ms = full_ms < SPACE_NEVER / 1000 ? full_ms * 1000 : SPACE_NEVER;
	return full_ms < (before == SPACE_LOW ? 2 * warn_ms : warn_ms) ?
	    SPACE_LOW : SPACE_ENOUGH;
}

bool
space_is_repeated(const struct space *spaces, unsigned kind)
{
	unsigned i;

	for (i = 0; i < kind; i++)
		if (spaces[i].total_bytes != 0 &&
		    spaces[i].total_bytes == spaces[kind].total_bytes &&
		    spaces[i].level == spaces[kind].level)
			return true;
	return false;
}

bool
space_takes_wal(const struct space *wal, uint64_t needed)
{
	return wal->total_bytes == 0 || wal->free_bytes >= needed ||
	    RULE_OFF("space-for-wal");
}

/* A file system refuses writes before its very last blocks are used. */
static bool
is_full(const struct space *space)
{
	return space->level == SPACE_OUT && space->free_bytes < MB;
}

int
space_find_full(const struct space *spaces)
{
	if (is_full(&spaces[SPACE_DATA]))
		return SPACE_DATA;
	return is_full(&spaces[SPACE_TABLESPACE]) ? SPACE_TABLESPACE : -1;
}

void
space_meter_add(struct space_meter *meter, monotime_t now,
    uint64_t free_bytes)
{
	uint32_t last = (meter->first + meter->count + SPACE_POINTS - 1) %
	    SPACE_POINTS, next;

	if (meter->count > 0 && monotime_diff_ms(now,
	    meter->points[last].at) < SPACE_POINT_MS)
		return;
	next = (meter->first + meter->count) % SPACE_POINTS;
	if (meter->count == SPACE_POINTS)
		meter->first = (meter->first + 1) % SPACE_POINTS;
	else
		meter->count++;
	meter->points[next].at = now;
	meter->points[next].free_bytes = free_bytes;
}

/* Returns the bytes per second that were lost between two measurements. */
static uint64_t
rate_between(const struct space_point *from, const struct space_point *to)
{
	int64_t ms = monotime_diff_ms(to->at, from->at);

	return to->free_bytes >= from->free_bytes || ms < 1000 ? 0 :
	    (from->free_bytes - to->free_bytes) / ((uint64_t)ms / 1000);
}

static const struct space_point *
point_of(const struct space_meter *meter, uint32_t number)
{
	return &meter->points[(meter->first + number) % SPACE_POINTS];
}

uint64_t
space_meter_rate(const struct space_meter *meter, monotime_t now,
    uint64_t free_bytes)
{
	const struct space_point present = { now, free_bytes };
	const struct space_point *ends[] = { point_of(meter, 0),
		point_of(meter, meter->count / 3),
		point_of(meter, 2 * meter->count / 3), &present };
	int64_t ms = monotime_diff_ms(now, ends[0]->at);
	uint64_t least = UINT64_MAX, rate;
	unsigned i;

	if (meter->count == 0 || free_bytes >= ends[0]->free_bytes ||
	    ms < RATE_SPAN_MS)
		return 0;
	/* A burst counts if a few more of its size would fill the disk. */
	if (ends[0]->free_bytes - free_bytes > free_bytes / BURSTS_LEFT)
		return rate_between(ends[0], &present);
	if (ms < TREND_SPAN_MS)
		return 0;
	for (i = 0; i < 3; i++) {
		rate = rate_between(ends[i], ends[i + 1]);
		least = rate < least ? rate : least;
	}
	return least;
}

void
space_sentence(enum space_kind kind, const struct space *space, char *text,
    size_t size)
{
	int64_t full_in_s = space_full_in_s(space);
	char left[32], soon[32], when[48] = "";

	if (space->level == SPACE_STUCK) {
		snprintf(text, size, "the disk for its %s does not respond",
		    space_words(kind));
		return;
	}
	if (is_full(space)) {
		snprintf(text, size, "the disk for its %s is full: no space or "
		    "no inodes are left", space_words(kind));
		return;
	}
	text_bytes(left, (int64_t)space->free_bytes);
	if (full_in_s != SPACE_NEVER && space->level != SPACE_ENOUGH) {
		text_duration(soon, (full_in_s < INT32_MAX ? full_in_s :
		    INT32_MAX) * 1000);
		snprintf(when, sizeof(when), ", full in %s", soon);
	}
	snprintf(text, size, "the disk for its %s %s: %s left%s",
	    space_words(kind), space->level == SPACE_ENOUGH ?
	    "has recovered" : space->level == SPACE_OUT ? "is nearly full" :
	    "is filling up", left, when);
}
