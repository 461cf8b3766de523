/*
 * store.h - what this node must never forget, in one file per generation.
 *
 * STATE_DIR/state.N: a header with a checksum over everything, then identity
 * and the durable half of raft.  Written as a whole: temporary name, write,
 * fdatasync, rename to state.N+1, fsync of the directory; the older one is
 * removed after that.  The newest file is the only one that counts: an older
 * one is amnesia, so damage is never repaired by falling back.
 *
 * STATE_DIR/incarnation stands beside it as a witness that this node was
 * once a member: with it and without a whole state.N the node does not vote.
 */
#ifndef FAILOVERD_STORE_H
#define FAILOVERD_STORE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "core/limits.h"
#include "lib/task.h"

#define STORE_MAX	(2560u * 1024u)	/* one file */

struct store_identity {
	uint8_t cluster_id[16];		/* zero: no member of anything yet */
	uint64_t generation;		/* of the cluster */
	/*
	 * The member whose force-quorum began that generation and kept the
	 * members; otherwise 0.  It tells two sides apart that were both forced.
	 */
	uint32_t forced_by;
	uint32_t member_id;		/* 0: not yet told; with a cluster_id:
					 * it waits for one of that generation */
	uint64_t promise;		/* highest epoch this node has sealed */
	uint64_t superseded_by;		/* generation the cluster went on with,
					 * without this node; 0 = none */
	char cluster[NAME_MAX_LEN + 1];
	char node[NAME_MAX_LEN + 1];
};

enum store_found {
	STORE_EMPTY,		/* never a member: may join or be founded */
	STORE_WHOLE,
	STORE_DAMAGED		/* was a member; must not vote */
};

/*
 * Finds and reads the newest generation.  body (STORE_MAX bytes, the
 * caller's) gets the raft image, *body_len its length.  What is returned is
 * durable, whoever wrote it.  STORE_DAMAGED and -1 (I/O error) fill errmsg.
 * [blocking; at start only]
 */
int	store_load(const char *state_dir, struct store_identity *identity,
	    uint64_t *store_generation, enum store_found *found,
	    void *body, size_t *body_len, char *errmsg);

/* Reads one generation as a start would, and changes nothing.  [blocking] */
int	store_check(const char *state_dir, uint64_t store_generation,
	    char *errmsg);

/*
 * Writes generation `store_generation`; blocking, for a libuv worker; touches
 * nothing but its arguments.  Only when it returns 0 is anything durable.
 */
int	store_save(const char *state_dir,
	    const struct store_identity *identity, uint64_t store_generation,
	    const void *body, size_t body_len, char *errmsg);

/*
 * Writes a generation that holds nothing, so that store_load() finds
 * STORE_DAMAGED.  The older one stays, and counts no more.  [blocking]
 */
int	store_give_up(const char *state_dir, uint64_t store_generation,
	    char *errmsg);

/* These as tasks: their arguments. */
struct store_load_task {
	struct task task;
	const char *state_dir;
	struct store_identity identity;
	uint64_t generation;
	enum store_found found;
	size_t len;
	uint8_t body[STORE_MAX];
};

struct store_save_task {
	struct task task;
	const char *state_dir;
	struct store_identity identity;
	uint64_t generation;
	const void *body;
	size_t len;
};

#endif
