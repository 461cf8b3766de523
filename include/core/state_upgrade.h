/*
 * state_upgrade.h - replicated state of a major upgrade of PostgreSQL.
 *
 * A switchover job stops the primary, which then runs pg_upgrade.  One command,
 * UPGRADE_TAKE, is the point of no return: it changes the cluster's version and
 * system identifier, and adds a sealed epoch whose WAL only the upgraded nodes
 * have.  One of them is then promoted as in an ordinary failover.
 */
#ifndef FAILOVERD_STATE_UPGRADE_H
#define FAILOVERD_STATE_UPGRADE_H

#include <stdint.h>

#include "core/limits.h"
#include "core/lsn.h"

#define UPGRADE_BIN_DIR_MAX 127

/* A database system of one major version. */
struct upgrade_database {
	uint32_t major;
	uint32_t catalog_version;
	uint64_t system_identifier;
};

/* What the operator has asked for. */
struct upgrade_plan {
	uint32_t major;
	uint32_t keep_id; /* the standby that stays behind; 0 = none */
	uint32_t max_pause_ms;
	char bin_dir[UPGRADE_BIN_DIR_MAX + 1]; /* "" = each node finds it */
};

/* What the primary has reported since it stopped for an upgrade. */
struct upgrade_progress {
	uint32_t job_id;
	/* the start and the end of the primary's shutdown checkpoint record */
	lsn_t checkpoint, end;
	/* the new cluster; all zero until pg_upgrade has finished */
	struct upgrade_database next;
	lsn_t next_checkpoint;
};

struct upgrade {
	struct upgrade_plan plan;
	struct upgrade_progress progress;
	/* the epoch that the last change of version added; 0 = there was none */
	uint64_t epoch;
	int64_t taken_us; /* unix time of that change */
	bool went_back;	  /* that change was to the older version */
	bool analyzed;	  /* the new version has its statistics */
	uint32_t catalog_version;
	/* Only this database system may be overwritten by a delta copy. */
	struct upgrade_database previous;
	/* The previous system's last timeline, and its first and last LSN. */
	uint32_t left_timeline;
	lsn_t left_begin, left_end;
	/*
	 * The timeline of a copy that was restored from a backup of the
	 * previous major version.
	 */
	uint32_t restored_timeline;
};

enum upgrade_change {
	UPGRADE_PLAN = 1,
	UPGRADE_STOPPED,
	UPGRADE_CONVERTED,
	UPGRADE_CANCEL,
	/*
	 * The following changes are ignored if the replicated state has changed
	 * since they were proposed; see based_on in struct command.
	 */
	UPGRADE_TAKE,
	UPGRADE_ANALYZED,
	UPGRADE_FINISH,
	UPGRADE_ROLL_BACK,
	UPGRADE_RESTORED, /* sets restored_timeline to that of the present copy */
	/*
	 * From LEVEL_RECOVERY on, this replaces UPGRADE_ROLL_BACK.  It works in
	 * both directions, and with any member that the last change left behind.
	 */
	UPGRADE_RETURN
};

/* The member whose data directory becomes the cluster's database. */
struct upgrade_holder {
	uint32_t member_id;
	uint64_t system_identifier;
	uint32_t timeline;
	lsn_t lsn; /* Its WAL reaches at least this far. */
};

/* Body of CMD_UPGRADE.  Each change sets only the members that it needs. */
struct upgrade_update {
	uint8_t change; /* enum upgrade_change */
	struct upgrade_plan plan;
	struct upgrade_progress progress;
	struct upgrade_holder holder; /* for UPGRADE_RETURN */
	/* The rest belongs to UPGRADE_TAKE. */
	uint32_t catalog_version; /* of the old cluster */
	uint32_t stop_ms;
	uint32_t ready_count;
	uint32_t
	    ready[MEMBERS_MAX]; /* the standbys that have the new catalogs */
};

struct job;
struct member;
struct state;

/* Returns the upgrade job if it can still reach the point of no return. */
const struct job *state_open_upgrade(const struct state *state);
/* Returns the member that has stayed on the previous version, or NULL. */
const struct member *state_kept_member(const struct state *state);
/* Returns true if the member has stayed behind as the way back. */
bool state_can_roll_back_to(const struct state *state,
    const struct member *member);
/*
 * Returns true from a rollback until a primary accepts writes.  No logical slot
 * may survive that time: its consumer has a position in the other version's WAL,
 * and would skip the commits below it.
 */
bool state_is_rolling_back(const struct state *state);
/* Returns the primary of the last epoch that has opened, or NULL if it is gone. */
const struct member *state_last_primary(const struct state *state);
/*
 * Returns true if the member has to be copied because a restore or a change of
 * version has replaced the database, and not for a fault of its own.
 */
bool state_has_left_behind(const struct state *state,
    const struct member *member);
/* Returns false only for a witness.  A kept member's PostgreSQL is stopped. */
bool member_has_postgresql(const struct member *member);
/*
 * Returns why a witness or a kept member has no usable data, as the rest of a
 * sentence that begins with the member's name.
 */
const char *member_why_no_data(const struct member *member);
/*
 * Returns true if the member takes part in the steps of an upgrade.  Any other
 * data node gets a delta copy afterwards.
 */
bool upgrade_takes_part(const struct member *member);

#endif
