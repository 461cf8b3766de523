/*
 * execute_internal.h - what the files of execute share.
 */
#ifndef FAILOVERD_EXECUTE_INTERNAL_H
#define FAILOVERD_EXECUTE_INTERNAL_H

#include <uv.h>

#include "child.h"
#include "clone_options.h"
#include "crash_loop.h"
#include "execute.h"
#include "gate.h"
#include "lease_client.h"
#include "probe.h"
#include "refusal.h"
#include "step.h"
#include "sync_steps.h"

#define SYNC_TEXT_MAX	1024
#define HBA_ADDRESSES_MAX	(MEMBERS_MAX + ORIGINS_MAX)

/*
 * What owned.conf and the passfile say now; all but the hashes only while
 * sync.known, so not after a start of the agent.
 */
struct in_force {
	struct run_sync sync;
	char sync_text[SYNC_TEXT_MAX];	/* synchronous_standby_names ... */
	char sync_before[SYNC_TEXT_MAX];	/* ... and before that */
	monotime_t written;
	uint32_t upstream_id;		/* 0 = none */
	char upstream[ADDRESS_MAX_LEN + 1];
	uint32_t incarnation;		/* in the name that it streams under */
	uint32_t apply_delay_ms;
	uint64_t hba_hash;		/* of the members' addresses */
	uint64_t lines_hash;		/* of the commands of the archive */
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

/* What a standby takes from the archive, and a primary's lost slots. */
struct archive_run {
	bool feeds;		/* restore_command is to be in force */
	lsn_t end;		/* so far its WAL reached ... */
	monotime_t moved;	/* ... since then */
	monotime_t broken;	/* it was last seen not to stream */
	monotime_t slots_made;
	uint32_t lost_count;	/* members that have yet to stream again */
	uint32_t lost[LOST_SLOTS_MAX];
};

/* Whether the next primary takes WAL, see execute_successor.c. */
struct successor_run {
	uint64_t index;		/* entry of the order that it is asked for */
	monotime_t begun;
	lsn_t mark;		/* something was written after that; 0 = not
				 * yet */
	lsn_t flushed;		/* there; ... */
	monotime_t moved;	/* ... that was more than before */
};

/* pg_rewind, and what became of the last one. */
struct rewind_run {
	bool judged;		/* the marker that stands was looked into ... */
	bool changed;		/* ... and it had begun to write */
	unsigned errors;	/* that the source's absence does not explain */
	monotime_t ended;	/* the last one, nothing changed */
	char error[TEXT_MAX_LEN + 1];
	struct rejoin_wal kept;	/* the WAL that was kept last */
	bool restores;		/* what it lacks comes from the archive */
	/* for an event: what it was */
	uint32_t count;
	uint64_t bytes, commits;
	bool counted;
};

/* A standby that does not get well. */
struct relapse_run {
	struct relapse count;
	uint32_t judged;	/* count.ends when that was judged last ... */
	bool blamed;		/* ... and the data were found to blame */
	bool stuck;		/* it runs, and gets no WAL */
	int64_t log_from;	/* where its log began at the last start */
	char words[TEXT_MAX_LEN + 1];	/* its last, "" = not known */
};

struct clone_run {
	int step;
	unsigned tries;			/* of a member's own copy */
	uint64_t index;			/* entry of a job's, incarnation of a
					 * member's own copy */
	monotime_t begun, retry_at;
	struct child *child;
	struct postgres_child spec;
	uint64_t done_bytes, total_bytes;
	uint32_t source_id;
	monotime_t copying_since;
	monotime_t heard;		/* the copy last said something */
	bool syncing;			/* ... and needs the source no more */
	unsigned attempt;		/* copies that broke off */
	unsigned refused;		/* ... and those that never began */
	bool from_backup;		/* by clone_command */
	bool delta;			/* much of it may be here already ... */
	char like[CONF_PATH_MAX];	/* ... or there; "" = nowhere else */
	bool whole;			/* it does not help: all is sent */
	char error[TEXT_MAX_LEN + 1];	/* first that the child complained of */
	struct clone_options options;
};

/* Why the replay of this standby is paused. */
struct pause_run {
	monotime_t looked;
	int32_t postmaster;		/* of whose replay this is said: */
	char why[TEXT_MAX_LEN + 1];	/* only a restart helps; "" = it may */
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
	monotime_t tried;
	unsigned first_line;		/* of the user's, in ours */
	char found[TEXT_MAX_LEN + 1];	/* now */
	char error[TEXT_MAX_LEN + 1];	/* of the last one; "" = in force */
};

/* One SQL command; done gets the execute, unless the order has changed. */
typedef void execute_sql_fn(struct execute *ex, const char *error,
	    int row_count, int column_count, const char *const *rows);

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
	uint64_t run;			/* rises when the order changes */
	uv_timer_t again;		/* a look sooner than the next turn */
	bool again_asked;
	struct in_force in_force;
	struct clone_run clone;
	struct gate_run gate;
	struct pause_run pause;
	struct successor_run successor;
	struct archive_run archive;
	struct hba_run hba;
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

/* What markers/clone says of a copy that has come to its end; then comes the
 * incarnation that it was made under. */
#define CLONE_WHOLE	"the copy is whole\nincarnation "

/*
 * One blocking step in a libuv worker.  run fills work->errmsg and returns
 * 0 or -1; done is called in the loop, unless the order has changed, in
 * which case only the step is over.  If start_fill() was called and it went
 * wrong or nobody waited, nobody knows what the files say.
 */
struct work {
	uv_work_t req;
	struct execute *ex;
	uint64_t run;
	int result;
	char errmsg[ERRMSG_MAX];
	struct postgres pg;
	int (*work)(struct work *work);
	void (*done)(struct work *work);

	/* what starting and rewriting need */
	bool standby, start, replace, hba_stands, gated, keep_marker;
	bool need_not_last;
	bool new_timeline;		/* it may soon be on another one */
	bool again, whole, aside, changed, early, unasked;
	bool taken_back;		/* settings that others had set */
	bool delta, send_all, unused;
	bool suspected, blamed;		/* see crash_loop.h */
	struct gate_end gate_end;	/* of the server before ... */
	uint32_t gate_timeline;		/* ... and what its fork is of */
	bool portless;
	int64_t log_from;
	char words[TEXT_MAX_LEN + 1];
	char like[CONF_PATH_MAX];
	struct postgres_divergence divergence;
	char rewind_marker[CONF_PATH_MAX + 64];
	char host[ADDRESS_MAX_LEN + 1], port[16];	/* upstream */
	char slot[64];
	struct ssn ssn;
	char sync_text[SYNC_TEXT_MAX], sync_slots[SYNC_TEXT_MAX];
	char password[64];
	uint64_t password_mark;
	uint32_t self_id, self_incarnation, member_count, apply_delay_ms;
	char self_name[NAME_MAX_LEN + 1];
	char addresses[HBA_ADDRESSES_MAX][ADDRESS_MAX_LEN + 1];
	uint32_t address_count;
	uint32_t upstream_id;
	uint64_t hba_hash, lines_hash;
	bool archives;			/* archive_command is the cluster's */
	char archive_command[SETTING_LINE_MAX + 1];
	char restore_command[SETTING_LINE_MAX + 1];
	struct guard_page_agent page;
	uint32_t timeline, expected;
	lsn_t lsn, begin_lsn;
	uint32_t parent;
	char guard_program[CONF_PATH_MAX], socket_path[CONF_PATH_MAX + 32];
	char watchdog[CONF_PATH_MAX], gate_marker[CONF_PATH_MAX + 64];
	char path[CONF_PATH_MAX + 64];
	unsigned first_line;
	char sql[2048];
	uint64_t system_identifier;
	struct state *state;		/* a copy, for an adoption */
	struct procfs_entry stray;	/* a server without a guard */
	unsigned major;			/* of the cluster */
	char args[JOB_ARGS_MAX + 1], args_path[CONF_PATH_MAX + 64];
};
struct work *execute_work_new(struct execute *ex);
void	execute_work(struct work *work, const char *name,
	    int (*run)(struct work *), void (*done)(struct work *));

void	execute_sql(struct execute *ex, const char *name, const char *sql,
	    int param_count, const char *const *params, uint32_t timeout_ms,
	    execute_sql_fn *done);

/* ---- execute_start.c ---- */
/* Fills what owned.conf, pg_hba.conf and passfile are to say. */
void	start_fill(struct execute *ex, struct work *work,
	    uint32_t upstream_id, const struct ssn *ssn);
/* ... and of that only who is let in by pg_hba.conf. */
void	start_fill_addresses(const struct execute *ex, struct work *work);
void	start_postgres(struct execute *ex, bool standby,
	    uint32_t upstream_id, const struct ssn *ssn);
/* Rewrites the files of a running server and reloads it; ssn NULL: the list
 * that stands there. */
void	start_rewrite(struct execute *ex, uint32_t upstream_id,
	    const struct ssn *ssn);
int	start_write_files(struct work *work);
/* In the worker: the same, and a reload. */
int	start_rewrite_files(struct work *work);
/* In the loop: what the worker wrote under a running server is in force. */
void	start_wrote(struct work *work);
uint64_t start_hba_hash(const struct execute *ex);

/* ---- execute_hba.c ---- */
/* The user has changed pg_hba.conf: true when a step has begun. */
bool	hba_turn(struct execute *ex);

/* ---- execute_slots.c ---- */
/* Is a slot missing, or one there that is nobody's? */
bool	slots_due(const struct execute *ex);
void	slots_make(struct execute *ex, bool standby);
/* "failoverd_n2,failoverd_n3": of those in that list. */
void	slots_of_list(const struct execute *ex, const struct ssn *ssn,
	    char *text, size_t size);
/* Of a standby: has somebody's WAL gone on, and is it time to follow? */
bool	slots_advance_due(const struct execute *ex);
void	slots_advance(struct execute *ex);

/* ---- execute_gate.c ---- */
bool	gate_is_closed(struct execute *ex);
/* A server runs that was started without its port. */
bool	gate_is_portless(const struct execute *ex);
/*
 * Is a start to be behind the gate?  What the loop knows (false: not yet, ask
 * again); then, in the worker and before any other file is written, the answer;
 * then what came of it.
 */
bool	gate_for_start(struct execute *ex, struct work *work);
int	gate_judge(struct work *work);
void	gate_started(struct execute *ex, const struct work *work);
/* A standby that streams: opens it. */
void	gate_follow(struct execute *ex);
/* In the worker, around the writing of pg_hba.conf. */
int	gate_write_marker(struct work *work);
/* Of a running primary: opens it when its rule holds, for primary_turn() to
 * write.  */
void	gate_look(struct execute *ex);

/* ---- execute_refusal.c ---- */
/*
 * The list of the order is not in force yet: does PostgreSQL refuse it with all
 * its configuration?  True when a step has begun.
 */
bool	refusal_turn(struct execute *ex);

/* ---- execute_pause.c ---- */
/* Is replay paused, and why?  True while that is being found out. */
bool	pause_turn(struct execute *ex, const struct report *report);
/* This PostgreSQL replays no more, and could not be promoted. */
bool	pause_needs_restart(const struct execute *ex);
const char *pause_why(const struct execute *ex);	/* "" = it does */

/* ---- execute_successor.c ---- */
/*
 * Of a primary that is to stop for a switchover: does the next one confirm at
 * this moment what is written here?  false: it is being asked, or it does not
 * and the order has failed.  patient: as long as it gets on.
 */
bool	successor_answers(struct execute *ex, bool patient);

/* ---- execute_crash_loop.c ---- */
/* A standby that follows: true when its PostgreSQL is started again. */
bool	relapse_turn(struct execute *ex, const struct report *report);
/* Before a start: is it to be found out whether the data are to blame? */
bool	relapse_is_suspected(const struct execute *ex);
void	relapse_judged(struct execute *ex, const struct work *work);
/* They are, and no start is tried for now. */
bool	relapse_is_resting(const struct execute *ex);
/* Its data are others now. */
void	relapse_forget(struct execute *ex);

/* ---- execute_archive.c ---- */
/*
 * A standby that follows: is it to be fed from the archive?  True while its
 * PostgreSQL is stopped for that.
 */
bool	archive_turn(struct execute *ex, const struct report *report);
/* Do the files say other commands than they are to? */
bool	archive_is_due(const struct execute *ex);
void	archive_fill(struct execute *ex, struct work *work,
	    uint32_t upstream_id);
/* On a primary: has a slot been lost whose member the archive may help? */
bool	archive_slots_due(struct execute *ex);
void	archive_fill_report(const struct execute *ex, struct report *report);

/* ---- one file an order ---- */
void	seal_turn(struct execute *ex);	/* of a running standby */
/* The same while another step is under way: only its deadline. */
void	seal_deadline(struct execute *ex);
void	seal_stopped(struct execute *ex);
/*
 * Of a standby that has been waited for since then: what may hold its replay up
 * for longer, sessions of readers, is ended.  To be called again and again.
 */
void	seal_end_blockers(struct execute *ex, monotime_t since);
void	promote_turn(struct execute *ex);
/*
 * Ahead of a switchover to this node: do its hooks agree?  false: not yet, or
 * they refuse and the order has failed.
 */
bool	promote_is_agreed(struct execute *ex);
void	standby_turn(struct execute *ex);	/* it runs, and has its upstream */
void	primary_turn(struct execute *ex);	/* of a running primary */
void	primary_make_roles(struct execute *ex);
void	primary_checkpoint(struct execute *ex);
/* The order is done once the copies of logical slots are complete. */
void	primary_await_copies(struct execute *ex);
/* Has it had a checkpoint since its epoch was opened? */
bool	primary_is_checkpointed(const struct execute *ex);
void	sync_text(const struct execute *ex, const struct ssn *ssn,
	    char *text, size_t size);
/* Its names, as an array for SQL. */
void	sync_names(const struct execute *ex, const struct ssn *ssn,
	    char *text, size_t size);
/* The list of the order. */
struct ssn sync_of_order(const struct execute *ex);
/* Only once the list in force is known. */
void	sync_turn(struct execute *ex);
/* After a start of the agent: what a session of the primary shows. */
void	sync_learn(struct execute *ex);
/* What a look at a primary showed of its list. */
void	sync_look(struct execute *ex);
/* ALTER SYSTEM RESET and a reload; done gets the error of either. */
void	repair_setting(struct execute *ex, const char *name,
	    execute_sql_fn *done);
/* Settings of ours in postgresql.auto.conf: true while they are taken back. */
bool	repair_turn(struct execute *ex);
/* Looks for a PostgreSQL here that no guard holds, and ends it. */
void	stray_turn(struct execute *ex);
void	clone_turn(struct execute *ex);
void	clone_forget(struct execute *ex);
/*
 * Another order has come, or the agent ends: a copy is given up.  So is a rewind,
 * which has changed nothing yet; one that has begun to fetch goes on as long as
 * its source is the same.
 */
void	clone_interrupt(struct execute *ex);
/* A copy whose marker goes: keep = it is a member's; else it goes too. */
void	clone_end(struct execute *ex, bool keep);
/* The last steps of a copy, and of a rewind: in the worker, then the loop. */
void	clone_finish(struct execute *ex, const char *marker,
	    const char *name);
/* So long may a source that is waited for say nothing. */
int64_t	clone_silence_ms(const struct execute *ex);
/* Host and port of the order's source; false: failed. */
bool	clone_source(struct execute *ex, char *host, size_t host_size,
	    char *port, size_t port_size);
/* A child of this order from clone.spec; its end is done's.  False: failed. */
bool	clone_start_child(struct execute *ex, child_line_fn *line,
	    child_done_fn *done);
/* Is there a markers/WHAT?  1, 0, or -1 with errmsg: nobody knows. */
int	execute_marker_exists(const struct execute *ex, const char *what,
	    char *errmsg);
/* markers/WHAT; made with its directory, and removed, in the worker. */
void	execute_marker_path(const struct execute *ex, const char *what,
	    char *path, size_t size);
int	execute_write_marker(const char *path, const char *text, char *errmsg);
int	execute_make_marker(struct work *work, const char *text);
int	execute_remove_marker(struct work *work);

/* ---- execute_backup.c ---- */
/* Is this copy to be made by clone_command? */
bool	backup_is_wanted(const struct execute *ex);
/* Its end is done's.  -1: it could not be started. */
int	backup_begin(struct execute *ex, child_done_fn *done, char *errmsg);

/* ---- execute_adopt.c ---- */
#define ADOPT_MARKER	"adopted"
/* Takes over the standby in the data directory, or leaves it as it is. */
void	adopt_begin(struct execute *ex);
/* keep = it is a member's now; else it is given back as it was. */
void	adopt_end(struct execute *ex, bool keep);

/* ---- execute_rewind.c ---- */
/* Rewinds a stopped standby to the fork that gather() found. */
void	rewind_begin(struct execute *ex);
/* A marker that stands from an earlier one: had it begun to write? */
void	rewind_judge(struct execute *ex);
/* While pg_rewind runs: ends it when its source hangs. */
void	rewind_watch(struct execute *ex);
bool	rewind_is_hopeless(const struct execute *ex);

/* ---- execute_plan.c ---- */
/* How does this node get back to the primary? */
void	plan_make(struct execute *ex, struct step_facts *f);
/*
 * Where the local history file says that this timeline began, 0 = it does
 * not; false: it is being read, ask again.
 */
bool	plan_history(struct execute *ex, uint32_t timeline, lsn_t *begin);
void	plan_fill_report(const struct execute *ex, struct report *report);

#endif
