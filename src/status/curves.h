/*
 * curves.h - the last day of a cluster: of each minute the highest values.
 *
 * Pure.  A minute is unix time / 60.  Noting a value twice changes nothing, nor
 * does the order, so agents can exchange what they have as often as they like.
 */
#ifndef FAILOVERD_CURVES_H
#define FAILOVERD_CURVES_H

#include <jansson.h>
#include <stdint.h>

#define CURVE_MINUTES	1440
#define CURVE_UNKNOWN	INT64_C(-1)

#define CURVE_LIST(X)							\
	/* of the standby that is furthest behind */			\
	X(CURVE_LAG_BYTES, "lag_bytes")					\
	X(CURVE_LAG_MS, "lag_ms")					\
	/* for how long no commit could be acknowledged */		\
	X(CURVE_NO_COMMIT_MS, "no_commit_ms")				\
	/* WAL that only the primary has */				\
	X(CURVE_UNACKNOWLEDGED_BYTES, "unacknowledged_bytes")

enum curve {
#define X(id, name) id,
	CURVE_LIST(X)
#undef X
	CURVE_COUNT
};

/* All zero: nothing is known. */
struct curves {
	struct curve_slot {
		int64_t minute;
		int64_t values[CURVE_COUNT];
	} slots[CURVE_MINUTES];
};

/* What is unknown, or not of the day that ends with the minute now, is dropped. */
void	curves_note(struct curves *curves, int64_t now, int64_t minute,
	    enum curve curve, int64_t value);
int64_t	curves_value(const struct curves *curves, int64_t minute,
	    enum curve curve);
/* A time without commits, in each minute as long as it had been by then. */
void	curves_note_outage(struct curves *curves, int64_t now, int64_t begun_ms,
	    int64_t ms);

/*
 * The last so many minutes, from the first of them of which anything is known:
 * {"from":UNIX TIME,"lag_bytes":[N or null...],...}.  The caller owns it.
 */
json_t	*curves_json(const struct curves *curves, int64_t now, int64_t minutes);
/* Notes all of such an object; what is none adds nothing. */
void	curves_merge(struct curves *curves, int64_t now, const json_t *other);

#endif
