/*
 * record.h - how an epoch began: why the one before ended, how long each
 * phase took.  One for every reign, kept in the replicated state.
 *
 * Each duration is measured by one clock, that of whoever proposed the entry
 * that ends the phase, from when it applied the entry that began it.  Who did
 * not see that says unknown; two clocks are never compared.
 */
#ifndef FAILOVERD_RECORD_H
#define FAILOVERD_RECORD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "core/monotime.h"

#define MS_UNKNOWN	UINT32_MAX
#define BYTES_UNKNOWN	UINT64_MAX

/* name for programs, words for people */
#define CAUSE_LIST(X)							\
	X(CAUSE_UNKNOWN, "unknown", "unknown")				\
	X(CAUSE_FOUNDED, "founded", "the cluster was created")		\
	X(CAUSE_CRASH, "crash", "its PostgreSQL exited unexpectedly")	\
	X(CAUSE_HANG, "hang", "its PostgreSQL did not answer and was killed") \
	X(CAUSE_STOPPED, "stopped", "its PostgreSQL was stopped by its agent") \
	X(CAUSE_SILENCE, "silence", "its agent, host or network did not " \
	    "respond")							\
	X(CAUSE_SWITCHOVER, "switchover", "switchover, by a command or an agent") \
	X(CAUSE_OPERATOR, "operator", "failover, by order of the operator") \
	X(CAUSE_LOST_STATE, "lost state", "its agent had lost its state") \
	X(CAUSE_BURNT, "burnt", "the previous promotion failed")	\
	X(CAUSE_FORCED, "forced", "force-quorum, by order of the operator") \
	X(CAUSE_NOT_STARTED, "not started", "its agent could not start its " \
	    "PostgreSQL")						\
	X(CAUSE_RESTORE, "restore", "restore, by order of the operator") \
	X(CAUSE_UPGRADE, "upgrade", "major upgrade, by order of the operator") \
	X(CAUSE_ROLLBACK, "rollback", "rollback of a major upgrade, by order " \
	    "of the operator")

enum cause {
#define X(name, code, words) name,
	CAUSE_LIST(X)
#undef X
	CAUSE_COUNT
};

static inline bool
cause_replaces_database(unsigned cause)
{
	return cause == CAUSE_RESTORE || cause == CAUSE_UPGRADE ||
	    cause == CAUSE_ROLLBACK;
}

struct record {
	uint8_t cause;		/* enum cause */
	uint32_t from_id;	/* the last that was read-write, 0 = nobody */
	int64_t begun_us;	/* unix time of its last sign of life, or of
				 * the seal when that is not known */
	uint32_t detect_ms;	/* from there to the seal: of its PostgreSQL,
				 * which may outlive its agent */
	uint32_t seal_ms;	/* to the choice of the next primary */
	uint32_t promote_ms;	/* until that is read-write */
	uint32_t commit_ms;	/* until enough standbys hold the switch: the
				 * first synchronous commit is possible */
	uint32_t followers_ms;	/* from read-write until every other data node
				 * streams again; no part of the outage */
	uint64_t lost_bytes;	/* that may be gone, by what was heard last;
				 * 0 = none */
	uint64_t event_id;	/* of its first event */
};

/* What is measured of each: name, as metrics have it; where it is known. */
#define PHASE_LIST(X)							\
	X(PHASE_DETECT, "detect", record->detect_ms)			\
	X(PHASE_SEAL, "seal", record->seal_ms)				\
	X(PHASE_PROMOTE, "promote", record->promote_ms)			\
	X(PHASE_FIRST_COMMIT, "first_commit", record->commit_ms)	\
	X(PHASE_FOLLOWERS, "followers", record->followers_ms)		\
	X(PHASE_OUTAGE, "outage", record_outage_ms(record))

enum record_phase {
#define X(id, name, ms) id,
	PHASE_LIST(X)
#undef X
	PHASE_COUNT
};

/*
 * How often one phase took how long, since the cluster was founded: the
 * ledger forgets, this only grows.
 */
#define TALLY_BUCKETS	12	/* the last one has no upper bound */
struct phase_tally {
	uint64_t sum_ms;
	uint32_t counts[TALLY_BUCKETS];	/* each duration once */
};

const char *phase_name(unsigned phase);
uint32_t phase_ms(const struct record *record, unsigned phase);
/* Upper bound of a bucket, inclusive; MS_UNKNOWN = it has none. */
uint32_t tally_bound_ms(unsigned bucket);
/* What is not known is not counted. */
void	tally_add(struct phase_tally *tally, uint32_t ms);

/* Nothing known but the cause. */
void	record_init(struct record *record, uint8_t cause);

/* detect to first commit; MS_UNKNOWN unless all four are known. */
uint32_t record_outage_ms(const struct record *record);

/* a + b, which is unknown if one of them is. */
uint32_t record_add_ms(uint32_t a, uint32_t b);

/* From since to now; unknown when since is never, or lies ahead. */
uint32_t record_elapsed_ms(monotime_t now, monotime_t since);

const char *record_cause(unsigned cause);	/* "crash" */
const char *record_cause_words(unsigned cause);

/*
 * "failover to n2 took 0.23 s: detect 12 ms, seal 50, promote 60, first
 * commit 98"; what is not known is "?".
 */
void	record_sentence(const struct record *record, const char *to,
	    char *text, size_t size);

#endif
