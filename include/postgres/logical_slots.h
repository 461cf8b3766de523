/*
 * logical_slots.h - follows the primary's logical replication slots on a standby,
 * keeps copies of them, and finds out what a promotion has done to them.
 *
 * core/slot_copy_rule.h has the rules.  All functions block.  [worker]
 */
#ifndef FAILOVERD_LOGICAL_SLOTS_H
#define FAILOVERD_LOGICAL_SLOTS_H

#include "core/report.h"
#include "core/slot_copy_rule.h"
#include "postgres/postgres_conninfo.h"
#include "postgres/sql_session.h"

/* ---- logical_marks.c ---- */

struct slot_mark logical_read_mark(const struct postgres *pg, const char *slot);
/* Returns true if this node has a logical slot, or knows of one on the primary. */
bool logical_has_slots(const struct postgres *pg);
/* Marks the logical slots of a stopped server that has been the primary. */
void logical_mark_originals(const struct postgres *pg);
/* Drops all logical slots of a stopped server; see state_is_rolling_back(). */
int logical_remove_all(const struct postgres *pg, char *errmsg);
/*
 * Drops the copies that must not be offered, and records which of the previous
 * primary's slots the node lacks.  After -1, the node must not be promoted.
 */
int logical_prepare_promotion(const struct postgres *pg, uint64_t epoch,
    struct slot_wal_end end, char *errmsg);

/* ---- logical_fetch.c ---- */

/*
 * Gives a stopped standby a copy of each slot that it lacks, unless the conninfo
 * of the primary is empty.  A failure is only logged.
 */
void logical_fetch(const struct postgres *pg, const char *primary,
    uint64_t epoch);

/* ---- logical_round.c ---- */

struct logical_slot {
	char name[64], database[64];
	struct slot_position position;
	bool is_failover; /* PostgreSQL itself copies it. */
	bool is_synced;
	bool is_active;

	/* The rest is kept from round to round, for a slot of the primary. */
	struct logical_progress {
		struct slot_proof proof;
		int64_t restart_due_ms;
		unsigned restarts, failures;
		bool awaits_restart;
		bool has_paused_feedback; /* for the present copy */
		bool consumer_seen;	  /* on the new primary */
	} progress;
	lsn_t target; /* The copy should be advanced, unless this is 0. */
	enum {
		ADVANCE_PUT_OFF,
		ADVANCE_DONE,
		ADVANCE_FAILED
	} advanced;
};

struct logical_list {
	struct logical_slot *each;
	size_t count;
};

/* A server on the route from the standby to the primary, which comes last. */
struct logical_upstream {
	char conninfo[POSTGRES_CONNINFO_MAX];
	char slot[80]; /* the physical slot of the node that streams from it */
	PGconn *conn;
};

struct logical_round {
	/* The caller sets these before each round. */
	struct postgres pg;
	uint64_t epoch, route;
	bool is_primary, copies, has_restarted;
	bool sets_failover; /* A primary gives its slots failover = true. */
	bool was_primary; /* in this epoch, even if it runs as a standby now */
	lsn_t fork; /* where this primary took over from another node, or 0 */
	uint32_t upstream_count; /* 0 unless the standby streams */
	struct logical_upstream upstreams[MEMBERS_MAX];
	struct logical_list
	    advanced; /* the last logical_advance(); it is freed */

	/* These are kept from round to round. */
	PGconn *local;
	uint64_t connected_route;
	int64_t route_since_ms, failover_due_ms, pause_end_ms;
	struct logical_list originals;

	/* These are the results. */
	bool is_idle; /* No slot can be made until a server is restarted. */
	bool has_compared; /* The primary has answered. */
	bool awaits_consumers, has_slots;
	bool pauses_feedback; /* hot_standby_feedback must be off for now. */
	char event[TEXT_MAX_LEN + 1]; /* what was done to a slot, or "" */
	uint32_t own_copies;
	char uncopied[SLOTS_TEXT_MAX + 1];
	int64_t lost_ms, ahead_ms; /* Unix times of these parts of the report */
	struct report_slots report;
};

void logical_run_round(struct logical_round *round);
/* Advances each slot that has a target, which can take long. */
void logical_advance(const struct postgres *pg, struct logical_list *list);

#endif
