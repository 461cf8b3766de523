/*
 * status_upgrade.c - what the status says about PostgreSQL's major version.
 */
#include <time.h>

#include "core/end_of_life.h"
#include "lib/clock.h"
#include "status_internal.h"

/* The date is no warning, because an alarm about it would last for months. */
static json_t *
end_of_life_json(uint32_t major)
{
	const time_t end = (time_t)end_of_life_s(major);
	char date[16];

	if (!end_of_life_is_near(major, clock_wall_us() / 1000000))
		return json_null();
	return json_pack("{s:s,s:b}", "date",
	    clock_utc_text(date, sizeof(date), "%Y-%m-%d", end), "passed",
	    clock_wall_us() / 1000000 > end);
}

json_t *
status_version_json(struct status *s)
{
	const struct member *kept = state_kept_member(s->state);

	return json_pack("{s:i,s:o,s:o}", "major", (int)s->state->pg_major,
	    "end_of_life", end_of_life_json(s->state->pg_major), "kept",
	    kept == NULL ? json_null() :
			   json_pack("{s:s,s:i}", "node", kept->name, "major",
			       (int)s->state->upgrade.previous.major));
}
