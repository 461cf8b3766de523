/*
 * execute_start.h - the files of PostgreSQL, its start and its gate.
 */
#ifndef FAILOVERD_EXECUTE_START_H
#define FAILOVERD_EXECUTE_START_H

#include "core/sync_steps.h"
#include "execute/work_start.h"

struct execute;

/*
 * What owned.conf and the passfile say now; all but the hashes only while
 * sync.known, so not after a start of the agent.
 */
struct in_force {
	struct run_sync sync;
	char sync_text[SYNC_TEXT_MAX];	/* synchronous_standby_names ... */
	char sync_before[SYNC_TEXT_MAX];	/* ... and before that */
	int64_t unseen_us;		/* probe_loaded_us() when the list was
					 * confirmed; 0 after the next look */
	monotime_t written;
	uint32_t upstream_id;		/* 0 = none */
	char upstream[ADDRESS_MAX_LEN + 1];
	uint32_t incarnation;		/* in the name that it streams under */
	uint32_t apply_delay_ms;
	uint64_t hba_hash;		/* of the members' addresses */
	uint64_t lines_hash;		/* of the commands of the archive */
	uint64_t tried_command;		/* WAL was switched for that one */
	bool fed;			/* this server has had restore_command */
	bool gated;			/* pg_hba.conf without the user's part */
	uint64_t slots_hash;
	uint64_t switched_epoch;	/* WAL has gone on in another file */
	monotime_t slots_again;		/* one of nobody was in use */
	monotime_t advanced;		/* of a standby: moved on then ... */
	uint64_t wal_hash;		/* ... to this */
	bool role_made;			/* replication role, this server ... */
	uint64_t role_password;		/* ... with the password of this mark */
	uint64_t password;		/* mark of that in the passfile */
	bool new_timeline;		/* WAL files are made quickly */
	monotime_t retry_at;		/* the role, after a failure */
};

/* The restart gate, see gate.h; on disk a marker stands for it. */
struct gate_run {
	bool known;			/* closed has been read */
	bool closed;
	bool portless;			/* the last start; a marker as well */
	lsn_t recovered;		/* flushed when first read-write */
};

/* What the user has changed in pg_hba.conf, and what became of it. */
struct hba_run {
	uint64_t judged, stamp;		/* of the file: last, now */
	bool asked;		/* a reload wants the files read again ... */
	bool answering;		/* ... and they are not judged yet */
	monotime_t tried;
	char found[TEXT_MAX_LEN + 1];	/* now */
	char error[TEXT_MAX_LEN + 1];	/* of the last one; "" = in force */
};

/* ---- execute_start.c ---- */
/* Fills what owned.conf, pg_hba.conf and passfile are to say. */
void	start_fill(struct work *work, struct files *files,
	    uint32_t upstream_id, const struct ssn *ssn);
/* ... and of that only who is let in by pg_hba.conf. */
void	start_fill_addresses(const struct execute *ex,
	    struct hba_addresses *addresses);
void	start_postgres(struct execute *ex, bool standby,
	    uint32_t upstream_id, const struct ssn *ssn);
/* Rewrites the files of a running server and reloads it; ssn NULL: the list
 * that stands there. */
void	start_rewrite(struct execute *ex, uint32_t upstream_id,
	    const struct ssn *ssn);
/* The task of that, for whoever has a done of its own; NULL: out of memory. */
struct files_work *start_rewrite_new(struct execute *ex, uint32_t upstream_id,
	    const struct ssn *ssn);
/* What a task wrote under a running server is in force. */
void	start_wrote(struct execute *ex, const struct files *files);
uint64_t start_hba_hash(const struct execute *ex);

/* ---- execute_gate.c ---- */
bool	gate_is_closed(struct execute *ex);
/* A server runs that was started without its port. */
bool	gate_is_portless(const struct execute *ex);
/*
 * Is a start to be behind the gate?  What the loop knows (false: not yet, ask
 * again); the task finds the answer; then what came of it.
 */
bool	gate_for_start(struct execute *ex, struct start_work *start);
void	gate_started(struct execute *ex, const struct start_work *start);
/* A standby that streams: opens it. */
void	gate_follow(struct execute *ex);
/* Of a running primary: opens it when its rule holds, for primary_turn() to
 * write.  */
void	gate_look(struct execute *ex);

/* ---- execute_hba.c ---- */
/* The user has changed pg_hba.conf: true when a step has begun. */
bool	hba_turn(struct execute *ex);

/* ---- execute_unmanaged.c ---- */
/* Looks for a PostgreSQL here that no guard holds, and ends it. */
void	stray_turn(struct execute *ex);

#endif
