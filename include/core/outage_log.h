/*
 * outage_log.h - the list of outages, and the availability that follows from it.
 *
 * An outage is a time in which clients could not commit.  The primary that ends
 * an outage writes its entry, and no entry changes afterwards.  Agents can
 * therefore merge their lists in any order with the same result.
 *
 * The list is not part of the replicated state.
 */
#ifndef FAILOVERD_OUTAGE_LOG_H
#define FAILOVERD_OUTAGE_LOG_H

#include <stdint.h>

#include "core/limits.h"

#define OUTAGE_LOG_MAX	       400
#define AVAILABILITY_WINDOW_US (INT64_C(30) * 86400 * 1000000)
#define OUTAGE_NO_BOUND	       INT64_C(-1)

/*
 * The causes of an outage, each with its name for programs and its words for
 * people.  Files and frames hold the numbers, so new causes go at the end.
 */
/* clang-format off */
#define OUTAGE_CAUSE_LIST(X)						\
	X(OUTAGE_UNKNOWN, "unknown", "the cause is not known")		\
	X(OUTAGE_CRASH, "crash", "PostgreSQL exited unexpectedly")	\
	X(OUTAGE_HANG, "hang", "PostgreSQL did not answer")		\
	X(OUTAGE_STOPPED, "stopped", "PostgreSQL was stopped")		\
	X(OUTAGE_RESTART, "restart", "PostgreSQL was restarted")	\
	X(OUTAGE_SILENCE, "silence", "the primary did not respond")	\
	X(OUTAGE_LEASE, "lease", "the primary could not renew its lease") \
	X(OUTAGE_SWITCHOVER, "switchover", "switchover")		\
	X(OUTAGE_OPERATOR, "operator", "the operator ordered a failover") \
	X(OUTAGE_RESTORE, "restore", "a restored copy was accepted")	\
	X(OUTAGE_STANDBY, "standby", "commits waited for a standby")	\
	X(OUTAGE_DISK, "disk", "commits waited for the primary's disk")	\
	X(OUTAGE_REFUSED, "refused", "PostgreSQL refused new sessions")	\
	X(OUTAGE_UNREACHABLE, "unreachable",				\
	    "the primary's port was unreachable")			\
	X(OUTAGE_VIRTUAL_IP, "virtual ip", "the virtual IP was missing") \
	X(OUTAGE_ADDRESS, "address", "the primary's address changed")	\
	X(OUTAGE_NO_MAJORITY, "no majority", "there was no majority")	\
	X(OUTAGE_ALL_DOWN, "all down",					\
	    "the hosts were off or their agents were stopped")		\
	X(OUTAGE_UPGRADE, "upgrade", "the major version was being changed") \
	X(OUTAGE_WRAPAROUND, "wraparound",				\
	    "PostgreSQL refused writes to prevent a wraparound")	\
	X(OUTAGE_READ_ONLY, "read only", "sessions were read-only")
/* clang-format on */

enum outage_cause {
#define X(id, name, words) id,
	OUTAGE_CAUSE_LIST(X)
#undef X
	OUTAGE_CAUSE_COUNT
};

struct outage_entry {
	int64_t begun_us; /* Unix time, by the clock of the next primary */
	/* The most likely length and its bounds; most_ms may have none. */
	int64_t length_ms, least_ms, most_ms;
	uint8_t cause; /* enum outage_cause: how the outage began */
	/* enum outage_cause: what kept it from ending, or OUTAGE_UNKNOWN */
	uint8_t prolonged_by;
	/* The epochs and their primaries before and after the outage. */
	uint64_t from_epoch, to_epoch;
	char from[NAME_MAX_LEN + 1], to[NAME_MAX_LEN + 1];
	/* OUTAGE_RESTORE: Unix time that was restored to; 0 = not known */
	int64_t restored_us;
};

struct outage_log {
	int64_t since_us; /* Unix time when recording began; 0 = not yet */
	uint32_t count;
	struct outage_entry entries[OUTAGE_LOG_MAX]; /* oldest first */
};

struct availability {
	int64_t since_us; /* start of the time that is covered */
	int64_t covered_ms, outage_ms;
	uint32_t count;
	const struct outage_entry *longest; /* NULL if there was no outage */
};

const char *outage_cause_name(unsigned cause);
const char *outage_cause_words(unsigned cause);
/* Translates the cause of a new epoch (enum cause, record.h). */
uint8_t outage_cause_of_record(unsigned cause);

/*
 * Adds an entry, and drops the oldest one if the list is full.  Returns true if
 * the list has changed.
 */
bool outage_log_add(struct outage_log *log, const struct outage_entry *entry);
/* Adds what only the other list has.  Returns true if log has changed. */
bool outage_log_merge(struct outage_log *log, const struct outage_log *other);
/* Returns a number that is the same for lists with the same entries. */
uint64_t outage_log_digest(const struct outage_log *log);
/* Returns the entry of the outage in which the epoch began, or NULL. */
const struct outage_entry *outage_log_find_epoch(const struct outage_log *log,
    uint64_t epoch);

/*
 * Sums up the last 30 days, or as much of them as the list covers.  The result
 * points into the list.
 */
void outage_log_availability(const struct outage_log *log, int64_t now_us,
    struct availability *availability);

#endif
