/*
 * execute_internal.h - what the files of execute share: its state, and
 * through a header for each job their functions.
 */
#ifndef FAILOVERD_EXECUTE_INTERNAL_H
#define FAILOVERD_EXECUTE_INTERNAL_H

#include "archive/archive_internal.h"
#include "core/refusal.h"
#include "execute/execute.h"
#include "execute/lease_client.h"
#include "execute_work.h"
#include "handover/execute_handover.h"
#include "postgres/probe.h"
#include "primary/execute_primary.h"
#include "rejoin/rejoin_internal.h"
#include "standby/execute_seal.h"
#include "standby/execute_standby.h"
#include "start/execute_start.h"

struct execute {
	struct local *local;
	struct server *server;
	struct lease_client *lease;
	struct order order;
	uint8_t result;			/* enum order_result */
	char message[TEXT_MAX_LEN + 1];
	const char *busy;		/* step under way */
	monotime_t busy_since;
	bool working;			/* ... in a worker */
	execute_sql_fn *sql_done;	/* ... or as a statement, ... */
	uint64_t sql_run;		/* ... under this order */
	uint64_t run;			/* rises when the order changes */
	struct alarm again;		/* a look sooner than the next turn */
	bool again_asked;
	struct in_force in_force;
	struct clone_run clone;
	struct gate_run gate;
	struct pause_run pause;
	struct successor_run successor;
	struct archive_run archive;
	struct archiver archiver;
	struct hba_run hba;
	struct handover_run handover;
	bool checkpointing, checkpoint_error;
	monotime_t checkpoint_at;	/* not before, after an error */
	uint64_t checkpoint_asked, checkpoint_index;	/* orders' entries */
	monotime_t start_failed;	/* last failed start */
	monotime_t rewrite_failed;	/* ... and writing of the files */
	monotime_t order_since;
	uint64_t role_password;		/* mark of the one being set */
	bool waiter_pending;		/* our own commit, on lane COMMIT */
	monotime_t blockers_ended;	/* sessions that replay waited for */
	char altered[PROBE_ALTERED_MAX];	/* settings to be taken back */
	execute_sql_fn *after_reload;
	uint32_t taken_back, strays;	/* since this agent began */
	struct report_counted counted;
	struct rewind_run rewind;
	struct relapse_run relapse;
	struct refusal refusal;		/* of the list by this server */
	bool conf_refused;		/* its whole configuration was */
	uint32_t restarting;		/* postmaster that is stopped, to be
					 * started here again under the same
					 * lease; 0 = none */
	bool rewinding;			/* clone.child is pg_rewind, ... */
	bool rewind_copies;		/* ... and says that it writes */
	bool newcomer;			/* when last a member, no full one */
	bool markers_known, clone_half, clone_marker, rewind_marker;
	bool adopt_marker;
	char markers_error[ERRMSG_MAX];	/* they cannot be read; "" = they can */
	uint32_t cloned;		/* incarnation that marker names */
	uint32_t restored;		/* timeline of the copy taken last */
	uint64_t markers_run;
	struct {
		bool known;
		uint32_t timeline;
		lsn_t begin;
	} history;			/* of the timeline asked for last */
	struct rejoin_wal end;		/* of the own WAL ... */
	bool end_known, foreign;
	struct rejoin_found found;	/* ... and what that means */
	enum rejoin plan;
	monotime_t plan_since;		/* it is that plan */
	unsigned last_step;
	const struct duty_row *last_duty;
	const char *last_run_step;	/* of the machine under way */
	bool shutting_down;
	bool reload_wanted;		/* the user's files may be others */
	uint64_t reloads_asked;		/* calls of execute_reload() */
	bool stray_looking;
	monotime_t stray_looked;
};

/* ---- execute.c ---- */
void	execute_again(struct execute *ex, uint32_t in_ms);
void	execute_result(struct execute *ex, uint8_t result,
	    const char *format, ...) __attribute__((format(printf, 3, 4)));
/* A machine has judged: logs the reason, and waits as its row says. */
void	execute_row(struct execute *ex, const char *tag,
	    const struct run_row *row);
/* Every look at PostgreSQL is news for the coordinator now: looks again soon,
 * and tells what it saw at once. */
void	execute_look_often(struct execute *ex);
/* Names the upstream of the order in the files of a running standby. */
void	execute_configure(struct execute *ex);
/* At debug level, once per step. */
void	execute_say_step(struct execute *ex, const struct run_table *table,
	    unsigned step, monotime_t begun);

#endif
