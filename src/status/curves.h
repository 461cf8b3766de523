/*
 * curves.h - graph data for the cluster's last day: the maximum of each series
 * (curve) in each minute.
 *
 * Does no I/O.  A minute is Unix time divided by 60.  Values can be recorded
 * repeatedly and in any order with the same result, so agents can exchange
 * their data as often as they like.
 */
#ifndef FAILOVERD_CURVES_H
#define FAILOVERD_CURVES_H

#include <jansson.h>
#include <stdint.h>

#define CURVE_MINUTES 1440
#define CURVE_UNKNOWN INT64_C(-1)

/* clang-format off */
#define CURVE_LIST(X)							\
	/* lag of the standby that is furthest behind */		\
	X(CURVE_LAG_BYTES, "lag_bytes")					\
	X(CURVE_LAG_MS, "lag_ms")					\
	/* how long no commit could be acknowledged */			\
	X(CURVE_NO_COMMIT_MS, "no_commit_ms")				\
	/* amount of WAL that only the primary has */			\
	X(CURVE_UNACKNOWLEDGED_BYTES, "unacknowledged_bytes")
/* clang-format on */

enum curve {
#define X(id, name) id,
	CURVE_LIST(X)
#undef X
	CURVE_COUNT
};

/* One day of graph data.  A zeroed struct is valid and empty. */
struct curves {
	struct curve_slot {
		int64_t minute;
		int64_t values[CURVE_COUNT];
	} slots[CURVE_MINUTES];
};

/*
 * Records a value for a minute.  Ignores unknown values, and minutes outside
 * the 24 hours that end with the minute "now".
 */
void curves_note(struct curves *curves, int64_t now, int64_t minute,
    enum curve curve, int64_t value);
int64_t curves_value(const struct curves *curves, int64_t minute,
    enum curve curve);
/*
 * Records a period without commits.  Each minute of the period gets the
 * duration that the outage had reached by the end of that minute.
 */
void curves_note_outage(struct curves *curves, int64_t now, int64_t begun_ms,
    int64_t ms);

/*
 * Returns the data of the last "minutes" minutes, starting at the first minute
 * that has any data: {"from":UNIX TIME,"lag_bytes":[N or null...],...}.  The
 * caller owns the result.
 */
json_t *curves_json(const struct curves *curves, int64_t now, int64_t minutes);
/* Merges in an object produced by curves_json().  Any other JSON is ignored. */
void curves_merge(struct curves *curves, int64_t now, const json_t *other);

#endif
