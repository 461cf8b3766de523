/*
 * step.h - from an order and the facts to the next step.
 *
 * The policy of execute, pure: no program counter is remembered, every turn
 * the table of the order is read top down and the first row whose condition
 * holds says what to do.  A test walks every order in every combination of
 * facts: each has a row.
 */
#ifndef FAILOVERD_STEP_H
#define FAILOVERD_STEP_H

#include <stdbool.h>
#include <stdint.h>

#include "core/order.h"
#include "core/rejoin.h"

#define STEP_TABLE(X)							\
	X(STEP_IDLE, "this node has nothing to do")			\
	X(STEP_DONE, "the order has been carried out")			\
	X(STEP_WAIT, "wait")						\
	X(STEP_FAIL, "the order cannot be carried out")			\
	X(STEP_KILL, "kill PostgreSQL through its guard")		\
	X(STEP_STOP, "stop PostgreSQL fast")				\
	X(STEP_RELEASE, "release the lease")				\
	X(STEP_READ_CONTROL, "read pg_control")				\
	X(STEP_START_PRIMARY, "start PostgreSQL read-write")		\
	X(STEP_START_STANDBY, "start PostgreSQL as a standby")		\
	X(STEP_START_ALONE, "start PostgreSQL as a standby without upstream") \
	X(STEP_SEAL, "disconnect from older epochs and find the WAL position") \
	X(STEP_SEAL_STOPPED, "read the WAL position from pg_control")	\
	X(STEP_PROMOTE, "become primary")				\
	X(STEP_SERVE, "maintain the role, slots and synchronous standbys") \
	X(STEP_CONFIGURE, "set the upstream and reload")		\
	X(STEP_FOLLOW, "stream")					\
	X(STEP_FIND_LATE_COMMITS, "look for commits that the primary lacks") \
	X(STEP_CHECK_WAL, "have the primary look for the last WAL record") \
	X(STEP_RENEW, "wait for permission to rewind")			\
	X(STEP_REWIND, "rewind")					\
	X(STEP_JUDGE_REWIND, "check what the interrupted rewind changed") \
	X(STEP_ASK_CLONE, "wait to be cloned again")			\
	X(STEP_RECLONE, "copy the data directory again")		\
	X(STEP_CLONE, "copy the data directory")			\
	X(STEP_TAKE_RESTORED, "switch to the restored copy")		\
	X(STEP_ADD_CHECKSUMS, "add data checksums")			\
	X(STEP_KEEP_CLONE, "keep the finished copy of the data directory") \
	X(STEP_UNDO_CLONE, "remove the copy")

enum step {
#define X(name, text) name,
	STEP_TABLE(X)
#undef X
	STEP_COUNT
};

/* So long a PostgreSQL that has ended stays down where others can go on: to
 * recover it at once takes the disk that they may share. */
#define STEP_SETTLE_MS	1000

/* A plan that stops a running standby must have stood for so long. */
#define STEP_SETTLED_MS	200

struct step_facts {
	struct order order;
	bool failed;		/* this very order has failed: tried once */
	bool done;		/* ... or has been carried out */
	int64_t order_age_ms;
	int64_t detect_ms;	/* setting */
	bool others_hold;	/* standbys hold what it acknowledged */

	/* the server */
	bool guarded;		/* a guard lives, so may processes of it */
	bool answering;		/* running, and answers */
	bool locked_out;	/* ... or a lock on a catalog keeps the agent
				 * out, and its files answer instead */
	bool hung;		/* running, no answer for `hang` */
	bool armed;		/* read-write, or may be; stays set when it is
				 * gone until its lease is released */
	uint64_t armed_epoch;
	uint64_t opened_epoch;
	bool portless;		/* started without its TCP port, see gate.h */
	bool gated;		/* of such a one: the gate is still closed */

	/* the stopped server */
	bool control_known, data_exists, data_foreign;
	bool shut_down;		/* cleanly */
	bool shutdown_known;	/* and the end of a primary's WAL is known */
	bool just_gone;		/* its last process ended within
				 * STEP_SETTLE_MS */
	bool was_standby;	/* in recovery when it ended, or a fresh copy:
				 * it needs an upstream to become consistent */

	/* permission */
	bool given_up;		/* released under this very order */
	bool may_write;		/* holds the lease of the order's epoch */
	bool log_applied;	/* all that stood in the own log when this
				 * agent began */
	bool unmet;		/* the others have not been met since then:
				 * they may know of a later state of ours */
	uint64_t promise;	/* kept on disk */

	/* the standby */
	bool upstream_in_force;	/* the files name the order's upstream */
	bool upstream_other;	/* they name another one */
	bool end_known;		/* of its WAL, so plan means something */
	enum rejoin plan;
	bool counted_on;	/* a cover or the ledger names this incarnation */
	int64_t plan_age_ms;	/* how long it has been seen to hold */
	bool rewind_marked;	/* a rewind broke off, nobody has looked yet
				 * what it has changed */
	bool rewind_unfinished;	/* it has begun to write, or is hopeless */
	bool late_unsearched;	/* it may have late commits; see late_commits.h */
	bool doubted;		/* its files were changed; see doubt.h */
	bool relapsed;		/* PostgreSQL ends again and again, for what is
				 * in its data, and is to rest */
	bool reclone_wanted;	/* the order asks for a copy that is not made */
	bool restore_wanted;	/* ... or for a restored one, not yet in place */
	bool clone_marker;	/* a copy of ours that is not yet a member's */
	bool clone_half;	/* and it did not come to its end */
	bool newcomer;		/* this node is no full member yet, or left
				 * before it became one */
};

/* The next step; *why is the row's text, for log and status. */
enum step step_next(const struct step_facts *facts, const char **why);

const char *step_name(unsigned step);

/*
 * Has everything been applied that stood in the own log when this agent
 * began?  Orders may be older than what an earlier life of it has promised,
 * agreed to or taken into force.  applied: last entry applied; last: of the
 * log now; at_start: of the log then; current: raft_current_index(), because
 * the log itself may come from a disk that was set back.
 */
bool	step_log_applied(uint64_t applied, uint64_t last, uint64_t at_start,
	    uint64_t current);

/* The table itself, for `failoverd -D rules` and the tests. */
struct step_row {
	uint8_t order;
	const char *condition;
	uint8_t step;
	const char *why;
};
uint32_t step_row_count(void);
struct step_row step_row(uint32_t number);

/* The number of the row that step_next() obeys; step_row_count() = none. */
uint32_t step_find(const struct step_facts *facts);

#endif
