/*
 * upgrade_phase.h - how far one node has come in a major upgrade.
 *
 * The phase is stored in the node's marker file and sent in its reports, so
 * neither the names nor the numbers may change.
 */
#ifndef FAILOVERD_UPGRADE_PHASE_H
#define FAILOVERD_UPGRADE_PHASE_H

#define UPGRADE_PHASE_LIST(X)                                                  \
	X(UPGRADING_NOT, "none")                                               \
	/* Up to UPGRADING_READY, the node can return to its old files. */     \
	X(UPGRADING_PREPARING, "preparing")                                    \
	X(UPGRADING_PREPARED, "prepared")                                      \
	/* A standby has written the primary's shutdown checkpoint to disk. */ \
	X(UPGRADING_SETTLED, "settled")                                        \
	/* The primary runs pg_upgrade, or a standby fetches the catalogs. */  \
	X(UPGRADING_CONVERTING, "converting")                                  \
	X(UPGRADING_READY, "ready")                                            \
	/* The next three phases switch the node to the other version. */      \
	X(UPGRADING_DATA, "switching data")                                    \
	X(UPGRADING_SETTINGS, "switching settings")                            \
	X(UPGRADING_PATHS, "switching paths")                                  \
	/* Only the previous version's files remain to be removed. */          \
	X(UPGRADING_SWITCHED, "switched")

enum upgrade_phase {
#define X(name, text) name,
	UPGRADE_PHASE_LIST(X)
#undef X
	UPGRADE_PHASE_COUNT
};

/* The work that an agent has failover-upgrade do; see failover-upgrade(8). */
#define UPGRADE_WORK_LIST(X)                                                   \
	X(UPGRADE_WORK_NONE, "")                                               \
	X(UPGRADE_WORK_TRY, "try")                                             \
	X(UPGRADE_WORK_REHEARSE, "rehearse")                                   \
	X(UPGRADE_WORK_VERIFY, "verify")                                       \
	X(UPGRADE_WORK_DISCARD, "discard")                                     \
	X(UPGRADE_WORK_PREPARE, "prepare")                                     \
	X(UPGRADE_WORK_SETTLE, "settle")                                       \
	X(UPGRADE_WORK_CONVERT, "convert")                                     \
	X(UPGRADE_WORK_FETCH, "fetch")                                         \
	X(UPGRADE_WORK_UNDO, "undo")                                           \
	X(UPGRADE_WORK_SWITCH, "switch")                                       \
	X(UPGRADE_WORK_KEEP, "keep")                                           \
	X(UPGRADE_WORK_ADAPT, "adapt")                                         \
	X(UPGRADE_WORK_CLEAN, "clean")                                         \
	X(UPGRADE_WORK_ANALYZE, "analyze")

enum upgrade_work {
#define X(name, text) name,
	UPGRADE_WORK_LIST(X)
#undef X
	UPGRADE_WORK_COUNT
};

#endif
