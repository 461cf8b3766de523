/*
 * curves.c - a ring buffer with one day of per-minute graph data.
 *
 * Each slot records which minute it belongs to, so old values never show up at
 * a new time after a clock change or after the agent was suspended.
 */
#include "curves.h"

#include "lib/json_text.h"

#define MINUTE_MS 60000

static const char *const names[CURVE_COUNT] = {
#define X(id, name) name,
	CURVE_LIST(X)
#undef X
};

void
curves_note(struct curves *curves, int64_t now, int64_t minute,
    enum curve curve, int64_t value)
{
	struct curve_slot *slot;
	unsigned i;

	if (value < 0 || minute <= 0 || minute > now ||
	    minute <= now - CURVE_MINUTES)
		return;
	slot = &curves->slots[minute % CURVE_MINUTES];
	if (slot->minute != minute) {
		slot->minute = minute;
		for (i = 0; i < CURVE_COUNT; i++)
			slot->values[i] = CURVE_UNKNOWN;
	}
	if (value > slot->values[curve])
		slot->values[curve] = value;
}

static bool
has_minute(const struct curves *curves, int64_t minute)
{
	return minute > 0 &&
	    curves->slots[minute % CURVE_MINUTES].minute == minute;
}

int64_t
curves_value(const struct curves *curves, int64_t minute, enum curve curve)
{
	return has_minute(curves, minute) ?
	    curves->slots[minute % CURVE_MINUTES].values[curve] :
	    CURVE_UNKNOWN;
}

void
curves_note_outage(struct curves *curves, int64_t now, int64_t begun_ms,
    int64_t ms)
{
	int64_t minute = begun_ms / MINUTE_MS, so_far;

	if (minute <= now - CURVE_MINUTES)
		minute = now - CURVE_MINUTES + 1;
	for (; minute <= now && minute * MINUTE_MS < begun_ms + ms; minute++) {
		so_far = (minute + 1) * MINUTE_MS - begun_ms;
		curves_note(curves, now, minute, CURVE_NO_COMMIT_MS,
		    so_far < ms ? so_far : ms);
	}
}

json_t *
curves_json(const struct curves *curves, int64_t now, int64_t minutes)
{
	int64_t first, minute, value;
	json_t *all, *list;
	unsigned i;

	if (minutes < 1 || minutes > CURVE_MINUTES)
		minutes = CURVE_MINUTES;
	first = now - minutes + 1;
	while (first < now && !has_minute(curves, first))
		first++;
	all = json_pack("{s:I}", "from", (json_int_t)first * 60);
	for (i = 0; i < CURVE_COUNT; i++) {
		list = json_array();
		for (minute = first; minute <= now; minute++) {
			value = curves_value(curves, minute, i);
			json_array_append_new(list,
			    value != CURVE_UNKNOWN ? json_integer(value) :
						     json_null());
		}
		json_object_set_new(all, names[i], list);
	}
	return all;
}

void
curves_merge(struct curves *curves, int64_t now, const json_t *other)
{
	int64_t first = json_number_of(other, "from") / 60;
	const json_t *value;
	unsigned i;
	size_t at;

	for (i = 0; i < CURVE_COUNT; i++)
		json_array_foreach(json_object_get(other, names[i]), at, value)
			if (json_is_integer(value))
				curves_note(curves, now, first + (int64_t)at, i,
				    json_integer_value(value));
}
