/*
 * state_watch.h - replicated state of servers that failoverd only observes: the
 * outages seen, and the progress of adopting a member or handing it back.
 */
#ifndef FAILOVERD_STATE_WATCH_H
#define FAILOVERD_STATE_WATCH_H

#include <stdint.h>

#include "core/limits.h"

/*
 * An observed outage: the primary disappeared, or another node became primary.
 */
struct outage {
	/* unix time of the primary's last sign of life */
	int64_t begun_us;
	uint8_t cause; /* enum cause */
	/* time until a primary was seen again, or MS_UNKNOWN */
	uint32_t gone_ms;
	/*
	 * time until failoverd would have started a failover; MS_UNKNOWN if the
	 * outage was not detected
	 */
	uint32_t detect_ms;
	uint64_t risk_bytes; /* WAL that such a failover would have risked */
	char from[NAME_MAX_LEN + 1];
	char to[NAME_MAX_LEN + 1]; /* the next primary; "" = none yet */
	/* node that failoverd would have promoted; "" = none */
	char would[NAME_MAX_LEN + 1];
};

struct watch {
	/* failoverd only observes the primary, and promotes no node */
	bool on;
	/* the entry of the epoch history that was only observed; 0 = none */
	uint64_t epoch;
	uint32_t count;
	struct outage outages[OUTAGES_MAX]; /* oldest first */
	bool failed;			    /* the last handover failed */
	char outcome[TEXT_MAX_LEN + 1];	    /* result of the last handover */
};

/* Body of CMD_SEEN. */
struct seen_update {
	/* true: the primary is gone; false: member_id is the primary */
	bool missed;
	/* if the primary is gone, the node that would be promoted, or 0 */
	uint32_t member_id;
	uint32_t timeline;
	/*
	 * set only if the primary is gone, like the next two members; see
	 * struct outage
	 */
	uint8_t cause;
	uint32_t detect_ms;
	uint64_t risk_bytes;
};

/* The steps of CMD_HANDOVER.  A diagram in state_watch.c shows their order. */
enum handover_change {
	CHANGE_TAKE,
	CHANGE_TAKEN,
	CHANGE_LEAVE,
	CHANGE_STAY,
	CHANGE_GIVE,
	CHANGE_GIVEN
};

struct handover_update {
	uint32_t member_id;
	uint8_t change; /* enum handover_change */
	/* the primary's timeline, when the primary is adopted */
	uint32_t timeline;
};

struct member;
struct state;

/* Returns the outage that is still going on, or NULL. */
const struct outage *state_open_outage(const struct state *state);
/* Returns the one member that is being adopted or handed back, or NULL. */
const struct member *state_handed_over(const struct state *state);
uint32_t state_watched_members(const struct state *state);

#endif
