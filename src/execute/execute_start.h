/*
 * execute_start.h - writes PostgreSQL's configuration files and starts it.
 */
#ifndef FAILOVERD_EXECUTE_START_H
#define FAILOVERD_EXECUTE_START_H

#include "core/step.h"
#include "execute_internal.h"

/* The point at which a standby's WAL is truncated before the standby starts. */
struct wal_cut {
	uint32_t timeline;
	lsn_t lsn; /* 0 if nothing is truncated */
};

/* ---- execute_start.c ---- */
void start_fill_report(const struct execute *ex, struct report *report);
/*
 * Fills in the intended contents of owned.conf, pg_hba.conf and the passfile.
 */
void start_fill(struct work *work, struct files *files, uint32_t upstream_id,
    const struct ssn *ssn);
/* Starts PostgreSQL under a guard.  cut may be NULL. */
void start_postgres(struct execute *ex, bool standby, uint32_t upstream_id,
    const struct ssn *ssn, const struct wal_cut *cut);
/* Records that an attempt to start PostgreSQL has just failed. */
void start_note_failure(struct execute *ex);
bool start_failed_within(const struct execute *ex, int64_t ms);
/*
 * Rewrites the files of a running server and reloads it.  If ssn is NULL,
 * synchronous_standby_names keeps its value.
 */
void start_rewrite(struct execute *ex, uint32_t upstream_id,
    const struct ssn *ssn);
/*
 * Returns the task that start_rewrite() would run, for a caller that has its
 * own completion callback.
 */
struct files_work *start_rewrite_new(struct execute *ex, uint32_t upstream_id,
    const struct ssn *ssn);
/* Records that a task has written these files and reloaded the server. */
void start_wrote(struct execute *ex, const struct files *files);
/* Returns a hash that changes when pg_hba.conf has to be rewritten. */
uint64_t start_hba_hash(const struct execute *ex);

/* ---- execute_sync_text.c ---- */
/* Returns the synchronous standbys that the order asks for. */
struct ssn sync_of_order(const struct execute *ex);
/* Formats ssn as a value of synchronous_standby_names. */
void sync_text(const struct execute *ex, const struct ssn *ssn, char *text,
    size_t size);
/* Formats the standby names of ssn as an SQL array. */
void sync_names(const struct execute *ex, const struct ssn *ssn, char *text,
    size_t size);

/* ---- execute_gate.c ---- */
bool gate_is_closed(struct execute *ex);
/* Returns true if the running server was started without a TCP port. */
bool gate_is_portless(const struct execute *ex);
/* Makes the next gate_is_closed() read the marker files again. */
void gate_forget(struct execute *ex);
/* Closes the gate for the next start, as a crash would. */
void gate_close(struct execute *ex);
/* Opens the restart gate of a standby that has started to stream. */
void gate_follow(struct execute *ex);
/*
 * Opens the restart gate of a running primary if gate_may_open() allows it.
 * primary_turn() then rewrites pg_hba.conf.
 */
void gate_look(struct execute *ex);

/* ---- execute_hba.c ---- */
/*
 * Applies the user's changes to pg_hba.conf.  Returns true if a step started.
 */
bool hba_turn(struct execute *ex);

/* ---- execute_repair.c ---- */
/*
 * Runs ALTER SYSTEM RESET for the setting and then reloads.  done receives the
 * error of whichever step failed.
 */
void repair_setting(struct execute *ex, const char *name, execute_sql_fn *done);
/*
 * Removes settings that failoverd manages from postgresql.auto.conf, one per
 * call.  Returns true if a setting is being removed.
 */
bool repair_turn(struct execute *ex);

/* ---- execute_refusal.c ---- */
/*
 * While a new synchronous_standby_names is not in effect, checks whether
 * PostgreSQL is rejecting its whole configuration.  Returns true if a step
 * started.
 */
bool refusal_turn(struct execute *ex);
/* Returns true if the last check found the configuration to be rejected. */
bool refusal_is_seen(const struct execute *ex);
void refusal_forget(struct execute *ex);
/*
 * Returns true if PostgreSQL was stopped in order to be restarted at once, in
 * which case the lease is kept.
 */
bool refusal_restarts(const struct execute *ex);

/* ---- execute_crash_loop.c ---- */
/*
 * Records that PostgreSQL exited by itself.  If it had never answered, the next
 * start is delayed.
 */
void relapse_note_exit(struct execute *ex, bool answered);
/*
 * Returns true if starts are suspended because the data directory is the cause
 * of repeated crashes.
 */
bool relapse_is_resting(const struct execute *ex);
/* Returns PostgreSQL's last log message before it crashed, or "". */
const char *relapse_words(const struct execute *ex);
/* Discards the crash history after the data directory has been replaced. */
void relapse_forget(struct execute *ex);

/* ---- execute_remedy.c ---- */
void remedy_turn(struct execute *ex);
/* Returns true if the standby makes no progress, and nothing else has helped. */
bool remedy_needs_clone(const struct execute *ex);

/* ---- execute_damage.c ---- */
/*
 * Stops a following standby if files are missing without which it could not
 * start.  Returns true if the standby is being stopped.
 */
bool damaged_standby_stops(struct execute *ex);
/* Returns true if files are missing that only a new clone brings back. */
bool damaged_needs_clone(const struct execute *ex);
/* Returns true if a stopped standby lacks a disk, and has to wait. */
bool damaged_awaits_person(const struct execute *ex,
    const struct step_facts *f);
/* Adds missing files to the report. */
void damaged_fill_report(const struct execute *ex, struct report *report);

/* ---- execute_doubt.c ---- */
/* Returns true if somebody has changed this node's files; see doubt.h. */
bool doubt_holds(const struct execute *ex);
/* Examines a stopped server's files again, and accepts them if so ordered. */
void doubt_turn(struct execute *ex);

#endif
