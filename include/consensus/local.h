/*
 * local.h - the local member: who it is, what it knows of the agreed state,
 * whom it has a link to, and how another turn is asked for.
 *
 * Every module of the agent is given this; it knows none of them.
 */
#ifndef FAILOVERD_LOCAL_H
#define FAILOVERD_LOCAL_H

#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

#include "consensus/raftio.h"
#include "consensus/world.h"
#include "core/state.h"
#include "core/wal_memory.h"
#include "lib/clock.h"
#include "lib/conf.h"
#include "net/peer.h"

#define LOCAL_PASSWORD_MAX	64

/* Why another turn is wanted; each does what the one above it does. */
enum turn_cause {
	TURN_ROUTINE,	/* seen or heard, and no news: the next beat will do,
			 * unless something is under way */
	TURN_STEP,	/* as soon as the loop is idle */
	TURN_NEWS,	/* and turns are frequent for a while */
	TURN_REPORT,	/* and the coordinator is told at once */
};

/* What has been said about WAL over one link; see wal_check.h. */
struct wal_link {
	bool greeted;			/* this agent has sent a FRAME_WAL_CHECK */
	bool understands;		/* the other agent has sent one */
	struct acknowledged told;	/* as it was sent last */
	uint64_t told_epoch;		/* of the flush position sent last */

	/* this node as the primary */
	uint64_t asked, answered;	/* numbers of start checks */
	struct wal_tail tail;		/* the other node's last record */
	bool tail_known;		/* it has sent one */
	bool rejected;			/* it was told not to follow */
	bool compare_due;
	uint8_t match;			/* enum wal_match of tail */

	/* this node as a standby */
	uint64_t question;		/* yet to be answered; 0 = none */
	struct wal_tail sent;
	monotime_t sent_at;
	uint64_t sent_epoch;
	bool verdict_due;
	bool agreed;			/* the primary has that record too */
};

struct agent_link {			/* one link that is up */
	char node[NAME_MAX_LEN + 1];
	uint32_t member_id;		/* as its hello said */
	uint64_t agent_start;
	uint8_t key_hash[KEY_HASH_LEN];
	monotime_t up_since, welcomed;
	bool heard;			/* a frame came: it has accepted us */
	bool lost;			/* it says that its state is gone */
	monotime_t renewed;		/* when that was proposed last */
	monotime_t secrets_sent;
	/* See link_ping.h. */
	monotime_t last_frame;
	monotime_t unanswered_since;	/* never = no ping is unanswered */
	bool pinged, knows_pings;
	struct wal_link wal;
};

struct heard_store {			/* how far a member was last heard */
	uint32_t member_id;
	uint64_t agent_start, generation;	/* of its store */
	lsn_t wal;			/* 0 = not known */
};

struct local {
	struct world *world;
	uv_loop_t *loop;	/* for what only a real host has; else NULL */
	struct conf conf;
	uint64_t start_ns;
	int64_t start_us;		/* unix time, a little before */
	monotime_t now;			/* read once a turn */
	bool stopping;
	bool leaving;			/* asked to: see shutdown.h */
	void (*ask_turn)(void *arg, enum turn_cause cause);
	void *ask_arg;

	struct state state;		/* written by raftio only */
	struct raftio *raftio;
	const struct raftio_callbacks *raft_callbacks;
	void *raft_arg;
	uint64_t log_at_start;		/* last entry in the own log then */
	bool lost_state;		/* was a member: needs a new identity */
	bool removed;			/* a majority says "not a member" */
	struct wal_memory wal_memory;
	uint64_t password_mark;		/* of the file in force */
	char password[LOCAL_PASSWORD_MAX];	/* as last read from that file */

	struct peers *peers;		/* a real host's, once it has a PKI */
	unsigned link_count;
	struct agent_link links[MEMBERS_MAX];
	struct heard_store stores[MEMBERS_MAX];
};

/*
 * Reads the store and starts local->raftio, which calls back with arg; a
 * damaged store sets lost_state.  -1 with errmsg.  [blocking; at start only]
 */
int	local_open_store(struct local *local,
	    const struct raftio_callbacks *callbacks, void *arg, char *errmsg);
/*
 * Forgets who this node was, as if its store had been found damaged: it takes
 * no part until it has been given a new identity.  -1: out of memory, and
 * local->raftio is gone.
 */
int	local_lose_state(struct local *local, char *errmsg);

/* The one way to have the agent take another turn. */
void	local_ask_turn(struct local *local, enum turn_cause cause);

/* The clock read anew; local->now stays. */
monotime_t local_clock(const struct local *local);
int64_t	local_wall_us(const struct local *local);

/* Begins a task beside the loop; false: done does not come. */
bool	local_begin(struct local *local, struct task *task, enum task_kind kind,
	    int (*run)(struct task *), void (*done)(struct task *));

/* Member ids of this node and of the coordinator; 0 = none. */
uint32_t local_self(const struct local *local);
uint32_t local_coordinator(const struct local *local);
/* By the state, or else by a link; NULL = unknown. */
const char *local_member_name(const struct local *local, uint32_t id);
/* Sends a frame to a member by id; -1 when no link is up. */
int	local_send(struct local *local, uint32_t member_id, uint8_t type,
	    const void *data, size_t len);
/* Where the WAL of that member ended when it said so last; 0 = unknown. */
lsn_t	local_heard_wal(const struct local *local, uint32_t member_id);
/* The highest generation heard of that member's store; 0 = none. */
uint64_t local_heard_generation(const struct local *local, uint32_t member_id);

/*
 * Every other member has been met, or had time to be: whoever knows that the
 * cluster went on without this node has been able to say so.
 */
bool	local_has_looked_around(const struct local *local);
/*
 * True until everything that stood in the own log at the start is applied:
 * orders may be older than what this node has promised or agreed to.
 */
bool	local_is_behind(const struct local *local);

#endif
