/*
 * start_internal.h - the private state and functions of this folder.
 */
#ifndef FAILOVERD_START_INTERNAL_H
#define FAILOVERD_START_INTERNAL_H

#include "core/crash_loop.h"
#include "core/refusal.h"
#include "core/remedy.h"
#include "execute_start.h"

/*
 * The restart gate (see gate.h).  Marker files keep it across agent restarts.
 */
struct gate_run {
	bool known; /* the marker files have been read */
	bool closed;
	bool portless;	 /* the last start was without a TCP port */
	lsn_t recovered; /* flush LSN when the server became writable */
};

/* Validation of the user's changes to pg_hba.conf. */
struct hba_run {
	uint64_t judged; /* stamp of the last validated file */
	uint64_t stamp;	 /* stamp of the file being validated */
	bool asked;	 /* a reload has requested a validation */
	bool answering;	 /* the requested validation is not finished */
	monotime_t tried;
	char found[TEXT_MAX_LEN + 1]; /* error in the file being validated */
	char error[TEXT_MAX_LEN + 1]; /* last validation error, or "" */
};

/* A standby that keeps crashing. */
struct relapse_run {
	struct relapse count;
	uint32_t judged;  /* number of exits at the last diagnosis */
	bool is_data;	  /* the diagnosis blamed the data directory */
	bool blamed;	  /* ... after too many exits for an accident */
	int64_t log_from; /* log file offset at the last start */
	char words[TEXT_MAX_LEN + 1]; /* last log message, or "" */
};

/* A server that does not do its job; see core/remedy.h. */
struct remedy_run {
	struct remedy_watch watch;
	struct postgres_stall stall;
	char reason[TEXT_MAX_LEN + 1]; /* the last error during the stall */
	monotime_t examine_at;
	uint64_t applied;     /* The orders were read at this log index. */
	int64_t woken_for_us; /* the last order to reconnect to this node */
};

struct start_part {
	struct remedy_run remedy;
	struct gate_run gate;
	struct hba_run hba;
	struct relapse_run relapse;
	struct refusal refusal;
	/* PID of a postmaster that is restarted under the same lease, or 0. */
	uint32_t restarting;
	monotime_t accept_at;	 /* the next attempt to accept changed files */
	monotime_t start_failed; /* time of the last failed start */
	monotime_t rewrite_failed; /* time of the last failed rewrite */
	bool reload_wanted;	   /* a requested reload is outstanding */
	uint64_t reloads_asked;	   /* number of requested reloads */
	/* Names of the settings that still need an ALTER SYSTEM RESET. */
	char altered[PROBE_ALTERED_MAX];
	execute_sql_fn *after_reload; /* callback of repair_setting() */
	uint32_t taken_back;	      /* resets since the agent started */
	int64_t taken_back_us;	      /* wall clock time of the last reset */
};

/* ---- execute_start.c ---- */
/* Lists the addresses from which pg_hba.conf accepts the replication role. */
void start_fill_addresses(const struct execute *ex,
    struct hba_addresses *addresses);

/* ---- execute_gate.c ---- */
/*
 * Fills in the facts from which the start task decides whether to close the
 * restart gate.  Returns false if they are not known yet; the caller then tries
 * again later.
 */
bool gate_for_start(struct execute *ex, struct start_work *start);
/*
 * Records the two decisions of the start task: whether PostgreSQL starts with
 * the restart gate closed, which keeps clients out, and whether it also starts
 * without a TCP port.  If the task failed or found the data directory at fault,
 * the state of the gate is marked as unknown.
 */
void gate_started(struct execute *ex, const struct start_work *start);

/* ---- execute_crash_loop.c ---- */
/*
 * Returns true if the next start should first check whether the data directory
 * is the cause of the crashes.
 */
bool relapse_is_suspected(const struct execute *ex);
bool relapse_keeps_exiting(const struct execute *ex);
void relapse_judged(struct execute *ex, const struct start_work *start);

/* ---- execute_damage.c ---- */
/*
 * Returns true if missing files prevent PostgreSQL from starting, and puts the
 * reason into the order's result.
 */
bool damaged_stays_down(struct execute *ex);

/* ---- execute_doubt.c ---- */
/* Returns true, and says why, if a doubt forbids a start under this order. */
bool doubt_stays_down(struct execute *ex);
/* Returns true if a start need not examine the files. */
bool doubt_is_ruled_out(const struct execute *ex);
void doubt_fill_report(const struct execute *ex, struct report *report);

#endif
