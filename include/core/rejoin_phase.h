/*
 * rejoin_phase.h - the phases in which a node gets back to streaming.
 */
#ifndef FAILOVERD_REJOIN_PHASE_H
#define FAILOVERD_REJOIN_PHASE_H

/*
 * The rows are X(constant, name in JSON, text).  Reports carry the numbers, so
 * new phases are appended.
 */
#define REJOIN_PHASE_LIST(X)                                                   \
	X(REJOINING_NONE, "", "")                                              \
	X(REJOINING_PREPARING, "preparing", "saving the diverged WAL")         \
	X(REJOINING_CHECKPOINT, "checkpoint",                                  \
	    "waiting for a checkpoint on the source")                          \
	X(REJOINING_LISTING, "listing", "listing the source's files")          \
	X(REJOINING_READING_WAL, "reading-wal", "reading this node's WAL")     \
	X(REJOINING_COMPARING, "comparing", "comparing files with the source") \
	X(REJOINING_FETCHING, "fetching", "fetching data from the source")     \
	X(REJOINING_FETCHING_WAL, "fetching-wal",                              \
	    "fetching WAL from the source")                                    \
	X(REJOINING_SYNCING, "syncing", "syncing data to disk")                \
	X(REJOINING_INSTALLING, "installing", "installing the fetched data")   \
	X(REJOINING_CRASH_RECOVERY, "crash-recovery", "crash recovery")        \
	X(REJOINING_REPLAY, "replay", "replaying WAL")

enum rejoin_phase {
#define X(constant, name, text) constant,
	REJOIN_PHASE_LIST(X)
#undef X
	REJOIN_PHASE_COUNT
};

const char *rejoin_phase_name(unsigned phase);
const char *rejoin_phase_text(unsigned phase);
/* Returns the phase that a line of failover-copy announces, if any. */
enum rejoin_phase rejoin_phase_of_line(const char *line);

#endif
