/*
 * state_watch.h - what is agreed about servers that something else manages:
 * the outages that were seen, and the way of a member to us and back.
 */
#ifndef FAILOVERD_STATE_WATCH_H
#define FAILOVERD_STATE_WATCH_H

#include <stdbool.h>
#include <stdint.h>

#include "core/limits.h"

/* The primary was missed, or another one was seen. */
struct outage {
	int64_t begun_us;	/* unix time of its last sign of life */
	uint8_t cause;		/* enum cause */
	uint32_t gone_ms;	/* until a primary was seen; MS_UNKNOWN */
	uint32_t detect_ms;	/* until a failover of ours would have begun;
				 * MS_UNKNOWN: nobody missed it */
	uint64_t risk_bytes;	/* of that failover */
	char from[NAME_MAX_LEN + 1];
	char to[NAME_MAX_LEN + 1];	/* "" = there is none yet */
	char would[NAME_MAX_LEN + 1];	/* our choice; "" = nobody */
};

struct watch {
	bool on;		/* the primary is not ours: nothing is promoted */
	uint64_t epoch;		/* of the ledger, that is only seen; 0 = none */
	uint32_t count;
	struct outage outages[OUTAGES_MAX];	/* oldest first */
	bool failed;		/* the last handover has come to nothing */
	char outcome[TEXT_MAX_LEN + 1];	/* of it */
};

/* CMD_SEEN */
struct seen_news {
	bool missed;		/* the primary is; else member_id is the one */
	uint32_t member_id;	/* missed: who would be promoted, 0 = nobody */
	uint32_t timeline;
	uint8_t cause;		/* missed: as in struct outage */
	uint32_t detect_ms;
	uint64_t risk_bytes;
};

/* CMD_HANDOVER: a member's next step; state_watch.c has their order. */
enum handover_change {
	CHANGE_TAKE,
	CHANGE_TAKEN,
	CHANGE_LEAVE,
	CHANGE_STAY,
	CHANGE_GIVE,
	CHANGE_GIVEN
};

struct handover_news {
	uint32_t member_id;
	uint8_t change;		/* enum handover_change */
	uint32_t timeline;	/* CHANGE_TAKE of the primary */
};

struct member;
struct state;

/* The outage that has no end yet, or NULL. */
const struct outage *state_open_outage(const struct state *state);
/* Who is being adopted or given back: one at a time.  NULL: nobody. */
const struct member *state_handed_over(const struct state *state);
uint32_t state_watched_members(const struct state *state);

#endif
