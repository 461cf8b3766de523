/*
 * execute_internal.h - the state and functions that all parts of execute share.
 *
 * fence/ has the guard, the lease and the WAL check before a start, and tasks/ the
 * blocking operations on the host.  execute.c chooses the next step, together with
 * execute_duty.c.  Each other part has its interface in execute_NAME.h, and its
 * state in NAME_internal.h.
 */
#ifndef FAILOVERD_EXECUTE_INTERNAL_H
#define FAILOVERD_EXECUTE_INTERNAL_H

#include "core/sync_steps.h"
#include "execute/lease_client.h"
#include "execute/work_start.h"
#include "execute_work.h"
#include "postgres/probe.h"

/*
 * The configuration that the running PostgreSQL was last given.  Except for the
 * hashes, it is valid only while sync.known is true, which it is not after the
 * agent has started.
 */
struct in_force {
	struct run_sync sync;
	char sync_text[SYNC_TEXT_MAX];	/* synchronous_standby_names */
	char sync_before[SYNC_TEXT_MAX];	/* the previous sync_text */
	monotime_t written;		/* when the files were last written */
	uint32_t upstream_id;		/* 0 if there is no upstream */
	char upstream[ADDRESS_MAX_LEN + 1];
	uint32_t incarnation;		/* incarnation in application_name */
	uint32_t apply_delay_ms;
	uint64_t hba_hash;		/* hash of the members' addresses */
	uint64_t lines_hash;		/* hash of the archive commands */
	bool fed;			/* restore_command has been set */
	bool started_alone;		/* no upstream since its start */
	bool gated;			/* pg_hba.conf omits the user's rules */
	bool rescues;			/* but then admits the local superuser */
	uint64_t password;		/* hash of the passfile's password */
	bool new_timeline;		/* configured for a timeline switch */
};

/* A CHECKPOINT that runs in the background, on a session of its own. */
struct checkpoint_run {
	bool running;
	bool failed;			/* the last checkpoint failed */
	bool repeated;			/* run again for the same order */
	monotime_t begun;
	int64_t previous_ms;		/* duration of the last checkpoint */
	monotime_t retry_at;		/* earliest retry after a failure */
	uint64_t asked_index;		/* order index at the last request */
	uint64_t done_index;		/* asked_index of the last success */
};

/* The result of the last read of a timeline history file. */
struct history_cache {
	bool known;
	uint32_t timeline;
	lsn_t begin;			/* where the timeline starts */
};

struct execute {
	struct local *local;
	struct server *server;
	struct lease_client *lease;
	bool shutting_down;

	struct order order;
	monotime_t order_since;
	uint64_t first_sync_version;	/* what the order had at that time */
	uint64_t run;			/* rises when the order changes */
	uint8_t result;			/* enum order_result */
	char message[TEXT_MAX_LEN + 1];
	bool cannot_start;		/* the message says why */
	void (*result_changed)(struct execute *);

	const char *busy;		/* name of the running step, or NULL */
	monotime_t busy_since;
	bool working;			/* the running step is a task */
	execute_sql_fn *sql_done;	/* callback of the running SQL step */
	uint64_t sql_run;		/* run when that SQL step started */
	struct alarm again;		/* timer of execute_again() */
	bool again_asked;
	const char *last_run_step;	/* last step execute_say_step() saw */

	struct in_force in_force;
	struct checkpoint_run checkpoint;
	struct history_cache history;
	/* the verdict on this node's late commits; see execute_late.c */
	struct report_site late;
	struct {
		struct checksum_progress progress;
		monotime_t since;
		char error[TEXT_MAX_LEN + 1];	/* of the job's last attempt */
	} checksums;
	/* false forces a reread of the markers */
	bool markers_known;
	/* The coordinator's order waits for a step of a major upgrade. */
	bool upgrade_holds;

	struct archive_part *archive;
	struct start_part *start;
	struct primary_part *primary;
	struct standby_part *standby;
	struct rejoin_part *rejoin;
	struct handover_part *handover;
	struct upgrade_part *upgrade;
	struct dispatcher *dispatcher;
};

/* ---- execute_step.c ---- */
/* Has execute_turn() called again after in_ms. */
void	execute_again(struct execute *ex, uint32_t in_ms);
/* Sets the order's result and message, and logs and reports a change. */
void	execute_result(struct execute *ex, uint8_t result,
	    const char *format, ...) __attribute__((format(printf, 3, 4)));
/* Logs the reason for a state machine's transition, and waits for its delay. */
void	execute_row(struct execute *ex, const char *tag,
	    const struct run_row *row);
/* Logs a state machine's step at debug level, unless it was just logged. */
void	execute_say_step(struct execute *ex, const struct run_table *table,
	    unsigned step, monotime_t begun);

/* ---- execute_checkpoint.c ---- */
/* Starts a CHECKPOINT in the background, unless one is already running. */
void	execute_checkpoint(struct execute *ex);
/* Returns true if a switchover need not wait for a checkpoint on this node. */
bool	execute_checkpoint_is_made(const struct execute *ex);
/* Returns true if a checkpoint has completed since the epoch was opened. */
bool	execute_is_checkpointed(const struct execute *ex);

/* ---- execute_checksums.c ---- */
/* Returns the progress for a task that adds them.  A new order stops that task. */
struct checksum_progress *checksums_begin(struct execute *ex);
void	checksums_step(struct execute *ex, const char *why);
void	checksums_fill_report(const struct execute *ex, struct report *report);

/* ---- execute_history.c ---- */
/*
 * Sets *begin to the LSN at which the timeline starts according to the local
 * history file, or to 0 if there is no such file.  Returns false while the file
 * has not been read yet; the caller then tries again later.
 */
bool	execute_timeline_begin(struct execute *ex, uint32_t timeline,
	    lsn_t *begin);

#endif
