/*
 * local.h - the local member: its identity, its copy of the replicated state,
 * its links to other agents, and the way to wake up the main loop.
 *
 * Every module of the agent receives struct local, which depends on none of
 * those modules.  A "turn" is one iteration of the main loop.
 */
#ifndef FAILOVERD_LOCAL_H
#define FAILOVERD_LOCAL_H

#include <stdint.h>
#include <uv.h>

#include "consensus/raftio.h"
#include "consensus/world.h"
#include "core/log_mark.h"
#include "core/site_wait.h"
#include "core/state.h"
#include "core/wal_memory.h"
#include "lib/clock.h"
#include "lib/conf.h"
#include "lib/ip_address.h"
#include "net/peer.h"

#define LOCAL_PASSWORD_MAX 64

/*
 * The reason for requesting another main loop iteration, in order of urgency.
 * Each value includes the effect of the values before it.
 */
enum turn_cause {
	/*
	 * A probe or report showed no change.  The iteration can wait for the
	 * next heartbeat, unless an operation is in progress.
	 */
	TURN_ROUTINE,
	TURN_STEP,   /* iterate as soon as the loop is idle */
	TURN_CHANGE, /* also iterate frequently for a while */
	TURN_REPORT, /* also report to the coordinator at once */
};

/* The state of the WAL comparison on one link; see wal_check.h. */
struct wal_link {
	/* this agent has sent a FRAME_WAL_CHECK */
	bool greeted;
	/* the peer has sent a FRAME_WAL_CHECK */
	bool peer_greeted;
	/* acknowledged WAL position that was last sent to the peer */
	struct acknowledged told;
	/* epoch of the last flush position sent */
	uint64_t told_epoch;

	/* Used while this node is the primary. */
	/*
	 * sequence numbers of the last startup WAL check sent to the peer and
	 * of the last one it answered
	 */
	uint64_t asked, answered;
	struct wal_tail tail; /* the peer's last WAL record */
	/* the peer has sent its last WAL record */
	bool tail_known;
	/* Another program has run on the peer's files, and may have written it. */
	bool is_no_evidence;
	/* the peer was told not to follow this node */
	bool rejected;
	bool compare_due;
	/* compare the tail as soon as this node runs as the primary */
	bool postponed;
	/* result of comparing tail with the local WAL (enum wal_match) */
	uint8_t match;

	/* Used while this node is a standby. */
	/* number of the peer's unanswered WAL check; 0 = none */
	uint64_t question;
	struct wal_tail sent;
	monotime_t sent_at;
	uint64_t sent_epoch;
	/* The primary had flushed this much at its verdict, if it was running. */
	struct position verdict_flush;
	bool verdict_due;
	/* the primary also has the WAL record that this node sent */
	bool agreed;
};

/* The comparison of the replicated logs on one link; see log_compare.h. */
struct history_link {
	struct log_mark mark;  /* the peer's latest */
	uint64_t told_applied; /* in the mark that was last sent to the peer */
	bool differs;	       /* the peer's frames are therefore ignored */
};

/* an established link to another agent */
struct agent_link {
	char node[NAME_MAX_LEN + 1];
	uint32_t member_id; /* member id from the peer's hello */
	uint64_t agent_start;
	uint8_t key_hash[KEY_HASH_LEN];
	monotime_t up_since, welcomed;
	/* a frame has arrived, so the peer has accepted this node */
	bool heard;
	/* the peer reports that it has lost its stored state */
	bool lost;
	/* the peer knows the cluster's generation, even without a member id */
	bool has_generation;
	/* when a new identity was last proposed for the peer */
	monotime_t renewed;
	monotime_t secrets_sent;
	/* Liveness of the link; see link_ping.h. */
	monotime_t last_frame;
	monotime_t unanswered_since; /* never = no ping is unanswered */
	bool silent; /* as of the last heartbeat, and nothing has come since */
	/* The peer's release is "" until it has answered; see versions.h. */
	char version[VERSION_MAX_LEN + 1];
	monotime_t next_version_question;
	struct wal_link wal;
	struct history_link history;
	struct peer_hello hello;
};

/* the progress that a member last reported */
struct heard_store {
	uint32_t member_id;
	/* the member's agent start time and the generation of its store */
	uint64_t agent_start, generation;
	/* end of the member's WAL; 0 = unknown */
	lsn_t wal;
	/* the last frame on a link that has ended since */
	monotime_t last_frame;
};

/* A node that is kept apart from this one by a force-quorum. */
struct other_side {
	char node[NAME_MAX_LEN + 1];
	monotime_t heard; /* never = there is none */
};

/* What this agent knows of other generations; see membership/generations.h. */
struct generations {
	/* This node was forced to the same generation. */
	struct other_side rival;
	/* This one goes on in a later generation, and does not admit the agent. */
	struct other_side successor;
	/* This one claims either, but is not believed. */
	struct other_side stranger;
	/* This one goes on in spite of force-quorum, and is not believed either. */
	struct other_side removed;
	bool yields; /* this side stops writing beside the rival */
	bool
	    is_removed; /* ... which has removed this node, in any generation */
	/* the generation in which the agent asks for a member ID; 0 = none */
	uint64_t awaited;
	/* when it began to ask, or last made progress in joining */
	monotime_t since;
	bool has_changed; /* the identity, since the last main loop iteration */
};

/* A refused agent calls again well within this time. */
#define SHUT_OUT_MS 10000

/* The peers doubt that this agent is the member; see callers.h. */
struct shut_out {
	monotime_t refused;
	bool is_copy; /* another agent has answered as this member */
};

struct local {
	struct world *world;
	uv_loop_t *loop; /* event loop; NULL in the simulator */
	struct conf conf;
	uint64_t start_ns;
	/* Unix time shortly before the agent started */
	int64_t start_us;
	monotime_t now; /* read once per main loop iteration */
	bool stopping;
	/* the agent was asked to stop; see shutdown.h */
	bool leaving;
	void (*ask_turn)(void *arg, enum turn_cause cause);
	void *ask_arg;

	/* replicated state; only raftio writes it */
	struct state state;
	struct raftio *raftio;
	const struct raftio_callbacks *raft_callbacks;
	void *raft_arg;
	/* index of the last local log entry when the agent started */
	uint64_t log_at_start;
	/*
	 * this node was a member, but lost its store and needs a new identity
	 */
	bool lost_state;
	/* a majority reports that this node is not a member */
	bool removed;
	/* the majority has another history, so this node must give up its state */
	bool history_lost;
	/* on the coordinator: the primary last reported that it runs read-write */
	bool has_primary;
	struct shut_out shut_out;
	struct wal_memory wal_memory;
	struct site_wait site_wait;
	struct generations generations;
	/* secrets_mark() of the password file in effect */
	uint64_t password_mark;
	/* replication password as last read from its file */
	char password[LOCAL_PASSWORD_MAX];

	/*
	 * peer links; NULL in the simulator and until the node has certificates
	 */
	struct peers *peers;
	unsigned link_count;
	struct agent_link links[MEMBERS_MAX];
	struct heard_store stores[MEMBERS_MAX];
};

/*
 * Reads the store and starts local->raftio, which passes arg to the callbacks.
 * Sets lost_state if the store is damaged.  Returns -1 with errmsg on failure.
 * Blocks, so it is called only at startup.
 */
int local_open_store(struct local *local,
    const struct raftio_callbacks *callbacks, void *arg, char *errmsg);
/*
 * Discards the identity of this node, as if its store were damaged.  The node
 * does not take part in the cluster until it has been given a new identity.
 * Returns -1 if out of memory; local->raftio is then NULL.
 */
int local_lose_state(struct local *local, char *errmsg);

/*
 * Gives up this node's identity for a later generation, and never takes part in
 * an earlier one again.  Returns RAFT_E_BUSY during a write, or -1 with errmsg;
 * local->raftio is NULL only if memory has run out.  Blocks.
 */
int local_enter_generation(struct local *local, uint64_t generation,
    char *errmsg);

/* Requests another main loop iteration.  There is no other way to get one. */
void local_ask_turn(struct local *local, enum turn_cause cause);

/* Reads the monotonic clock without updating local->now. */
monotime_t local_clock(const struct local *local);
int64_t local_wall_us(const struct local *local);

/*
 * Starts a task outside the main loop.  Returns false if the task could not be
 * started; done is then never called.
 */
bool local_begin(struct local *local, struct task *task, enum task_kind kind,
    int (*run)(struct task *), void (*done)(struct task *));

/* Return the member ids of this node and of the coordinator; 0 = none. */
uint32_t local_self(const struct local *local);
uint32_t local_coordinator(const struct local *local);
/*
 * Returns the name of a member, from the replicated state or else from a link.
 * Returns NULL if the id is unknown.
 */
const char *local_member_name(const struct local *local, uint32_t id);
/* Returns the address that a member's agent gives now, or NULL without a link. */
const char *local_advertised(const struct local *local,
    const struct member *member);
/* Sends a frame to a member.  Returns -1 if there is no link to the member. */
int local_send(struct local *local, uint32_t member_id, uint8_t type,
    const void *data, size_t len);
/* Returns the end of WAL that a member last reported; 0 = unknown. */
lsn_t local_reported_wal(const struct local *local, uint32_t member_id);
/* Returns the highest store generation that a member reported; 0 = none. */
uint64_t local_reported_generation(const struct local *local,
    uint32_t member_id);

/*
 * Returns true once every other member is connected or has had time to connect.
 * By then, any member that knows that the cluster has continued without this
 * node has had a chance to report it.
 */
bool local_has_met_peers(const struct local *local);
/*
 * Returns true until all entries that were in the local log at startup are
 * applied.  Until then, orders may be older than the promises and votes that
 * this node has already given.
 */
bool local_is_behind(const struct local *local);
/* Returns true if the node was removed or replaced, and has learned of it. */
bool local_was_removed(const struct local *local);
/* Returns true while the peers keep this agent out as a possible copy. */
bool local_is_shut_out(const struct local *local);
/* Returns true while this node must not start a primary; see site_wait.h. */
bool local_waits_for_site(const struct local *local);
/* Returns the name of that node if it is there now, or NULL. */
const char *local_other_side(const struct local *local,
    const struct other_side *side);
/* Returns true while this side must not write because it sees a rival. */
bool local_yields(const struct local *local);
const char *local_rival(const struct local *local);

#endif
