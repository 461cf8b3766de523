/*
 * raftio_internal.h - what the files of raftio share.
 *
 *	raftio.c		life, founding and joining, what can be asked
 *	raftio_queue.c		what waits for its step, and the bounds of it
 *	raftio_propose.c	requests, and the answer that each one gets
 *	raftio_step.c		one event after the other into the core
 *	raftio_store.c		the write, and what may follow only behind it
 *	raftio_effects.c	send, restore, apply, notify
 *	raftio_generation.c	a survivor alone, and those it gave up
 */
#ifndef FAILOVERD_RAFTIO_INTERNAL_H
#define FAILOVERD_RAFTIO_INTERNAL_H

#include "consensus/raftio.h"
#include "net/wire.h"

enum item_kind {
	ITEM_TICK,
	ITEM_MESSAGE,		/* data: a FRAME_RAFT payload */
	ITEM_PROPOSE,		/* data: an encoded command */
	ITEM_CHANGE,
	ITEM_TRANSFER,
	ITEM_REFUSED		/* data: why; never in the queue */
};

struct item {
	struct item *next;
	uint8_t kind;
	uint8_t change;
	uint32_t member_id;	/* MESSAGE: sender */
	raftio_done_fn *done;
	void *arg;
	uint64_t index, term;	/* of a proposal in the log */
	uint64_t seal;		/* CHANGE: the state's, when it was decided */
	size_t len;
	uint8_t data[];
};

struct raftio {
	struct world *world;
	struct alarm timer;	/* the core's next deadline */
	struct alarm wakeup;	/* something was asked for */
	struct raftio_callbacks callbacks;
	void *arg;
	char *state_dir;
	struct state *state;	/* the caller's */
	struct state *scratch;	/* what is decoded before it is believed */

	bool is_member;		/* raft has been started */
	bool stepping;		/* a step is being carried out */
	bool closed;
	char halted[ERRMSG_MAX];	/* "" = takes part */

	struct item *first, **end;
	struct item *tick;	/* the only one of its kind */
	bool tick_queued;
	uint32_t messages, requests;
	size_t message_bytes;
	unsigned long long dropped;
	struct item *pending;	/* proposals in the log, not applied */
	struct item *refused;	/* to be told why, which is their data */
	bool kept_due;		/* a promise asked for is kept already */

	monotime_t next_level_proposal;
	uint8_t founding[ENTRY_DATA_MAX];
	size_t founding_len;	/* proposed whenever this node leads, until
				 * the cluster is there */

	/* as last told to role() */
	uint8_t role;
	uint32_t leader;
	uint64_t term;

	/* on the disk */
	struct store_identity identity;
	uint64_t store_generation;
	uint64_t promise_wanted;
	bool rewrite_wanted;		/* see raftio_store_again() */
	uint64_t superseded_by;		/* to be stored, when above it */
	uint64_t former_store;		/* see raftio_keep_former_store() */

	/* the write under way: the world's, as is image, until it is done */
	struct store_save_task write;
	bool writing;
	monotime_t write_began;
	int64_t write_ms;		/* what the last one took */
	bool disk_failing;
	char disk_error[ERRMSG_MAX];
	monotime_t retry_due;

	uint64_t compacted_at;	/* applied index of the last attempt */
	uint8_t image[RAFT_IMAGE_MAX];
	uint8_t frame[RAFT_MESSAGE_MAX];
	uint8_t snapshot[SNAPSHOT_MAX];
	struct raft_entry entries[RAFT_BATCH_MAX];
	struct raft_config config;
	struct raft_effects effects;
	struct raft raft;
};

_Static_assert(RAFT_IMAGE_MAX + 1024 <= STORE_MAX, "the log fits its file");

static inline monotime_t
raftio_now(const struct raftio *raftio)
{
	return raftio->world->now(raftio->world);
}

/* ---- raftio_queue.c ---- */

/*
 * An item of that kind with a copy of data; the caller's until it is queued.
 * NULL = out of memory.
 */
struct item *raftio_item_new(enum item_kind kind, const void *data,
	    size_t len);
/* Takes the item.  Bounds are checked by whoever takes it from outside. */
void	raftio_enqueue(struct raftio *raftio, struct item *item);
/* Ticks are merged. */
void	raftio_enqueue_tick(struct raftio *raftio);
/* The caller's now, except the tick; NULL = nothing waits. */
struct item *raftio_dequeue(struct raftio *raftio);

/* ---- raftio_propose.c ---- */

/* Ends a request: the only place where done is called; frees the item. */
void	raftio_item_finish(struct item *item, enum proposal_result result,
	    const char *why);
/*
 * How the core took a request, from the effects of that step.  Takes the
 * item: a proposal in the log waits until it is applied or given up.
 */
void	raftio_settle_request(struct raftio *raftio, struct item *item);
/* An entry was applied: resolves the proposal that stood at its index. */
void	raftio_resolve_pending(struct raftio *raftio, uint64_t index,
	    uint64_t term, bool effect, const char *why);
/*
 * Ends all proposals in the log.  Whoever leads now may still commit them,
 * or overwrite them, so their result is PROPOSAL_UNKNOWN.
 */
void	raftio_give_up(struct raftio *raftio, const char *why);
/* Answers those that were refused at once. */
void	raftio_tell_refused(struct raftio *raftio);
/* This node leads: asks for the cluster to be there, if it founds one. */
void	raftio_propose_founding(struct raftio *raftio);
void	raftio_propose_level(struct raftio *raftio);

/* ---- raftio_step.c ---- */

/* Steps until a write begins, nothing is left or it is another's turn. */
void	raftio_pump(struct raftio *raftio);
/* Has the loop do so before it waits for anything. */
void	raftio_wake(struct raftio *raftio);
/* What timer and wakeup ring; arg is the raftio. */
void	raftio_on_timer(void *arg);
void	raftio_on_wakeup(void *arg);

/* ---- raftio_store.c ---- */

/*
 * Stores identity, promise and consensus state in a worker; what the effects
 * say is carried out when they are on the disk, and never if they are not.
 */
void	raftio_start_write(struct raftio *raftio);
/*
 * That identity and that consensus state to the disk, while no other write is
 * under way; the identity is this node's then.  [blocking]
 * -1 with errmsg: nothing has changed.
 */
int	raftio_store(struct raftio *raftio,
	    const struct store_identity *identity, const struct raft *raft,
	    char *errmsg);
/*
 * Identity and consensus state, as they are now, to the disk.  [blocking]
 * -1 with errmsg: this node is nobody, as it was before.
 */
int	raftio_store_now(struct raftio *raftio,
	    const struct store_identity *identity, char *errmsg);

/* ---- raftio_effects.c ---- */

/* Everything behind persist: send, restore, apply, notify. */
/* The messages of the last step: those that go ahead of the write, or the
 * others. */
void	raftio_send(struct raftio *raftio, bool ahead);
void	raftio_carry_out(struct raftio *raftio);
/* Ends proposals that this node cannot follow any more; tells role(). */
void	raftio_notify(struct raftio *raftio);

/* ---- raftio_generation.c ---- */

/* Returns true if a write would replace the former state by an unusable one. */
bool	raftio_defers_store(const struct raftio *raftio);
/* Has it on the disk that this generation is over, if that is so. */
void	raftio_store_superseded(struct raftio *raftio);
/* Started with a store that says so: shows its state, and does no more. */
void	raftio_begin_superseded(struct raftio *raftio);
/* Fills in raftio->write.  raft is NULL for a node that has no member id. */
struct task *raftio_prepare_write(struct raftio *raftio,
	    const struct store_identity *identity, const struct raft *raft);

#endif
