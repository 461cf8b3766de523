/*
 * postgres.h - the mechanics of the one local PostgreSQL.
 *
 * The only module that touches a data directory, its configuration or its
 * processes.  It decides nothing: execute.c says what, this says how.
 * Functions marked [worker] may block for long and are called only in a libuv
 * worker or a child, never in the loop; none of them touches global state, so
 * they may run beside the loop.  Errors: -1 and errmsg.
 */
#ifndef FAILOVERD_POSTGRES_H
#define FAILOVERD_POSTGRES_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "core/lsn.h"
#include "core/monotime.h"
#include "core/order.h"
#include "core/settings.h"
#include "guard/procfs.h"
#include "lib/arguments.h"
#include "lib/conf.h"

/* Where everything of the local cluster is; filled once by postgres_locate. */
struct postgres {
	char data_dir[CONF_PATH_MAX];
	char config_file[CONF_PATH_MAX];	/* postgresql.conf */
	char user_hba_file[CONF_PATH_MAX];	/* the user's pg_hba.conf */
	char ident_file[CONF_PATH_MAX];
	char bin_dir[CONF_PATH_MAX];
	char hba_file[CONF_PATH_MAX];	/* STATE_DIR/pg_hba.conf, ours */
	char owned_file[CONF_PATH_MAX];	/* STATE_DIR/owned.conf, ours */
	char passfile[CONF_PATH_MAX];	/* secrets/replication.pgpass in it */
	char agent_passfile[CONF_PATH_MAX];	/* of the agent's own sessions,
					 * "" = the socket asks for none */
	char start_conf[CONF_PATH_MAX];	/* Debian's start.conf, "" = none */
	char log_file[CONF_PATH_MAX];
	char state_dir[CONF_PATH_MAX];
	char run_dir[CONF_PATH_MAX];
	char superuser[64];		/* the agent's own sessions */
	char listen_addresses[256];	/* of failoverd.conf, "" = the user's */
	char socket_dir[CONF_PATH_MAX];	/* "" = the user's */
	char host[ADDRESS_MAX_LEN + 1];	/* advertised */
	char port[16];
	unsigned major;			/* 15; 0 = no data directory yet */
	bool examined;			/* started to show codes of its errors */
	bool portless;			/* started without listen_addresses */
	/* Set from the agreed state by whoever writes files or connects. */
	struct replication_tls tls;
};

/* In owned.conf: the cluster's command, as it was set. */
#define POSTGRES_ARCHIVE_MARK "failoverd.archive_command"
/* See execute/subscription_watch.h. */
#define SUBSCRIPTIONS_HELD "failoverd.subscriptions_held"

#define REPLICATION_ROLE "failoverd_replication"
#define AGENT_ROLE	 "failoverd_agent"	/* also names the ident map */
#define POSTGRES_SENDER_TIMEOUT_S 20	/* wal_sender_timeout of members */
#define CLONE_NAME	"failoverd_clone"	/* application_name of a copy */

/*
 * Reads failoverd.conf's view, PG_VERSION, /etc/postgresql (Debian).  A
 * missing or empty data_dir is no error: major is 0 and bin_dir the newest
 * PostgreSQL found.  To be repeated after initdb and after a clone.
 * postgres_locate_below() looks for /etc, /usr and /var below root, for tests.
 */
int	postgres_locate(struct postgres *pg, const struct conf *conf,
	    char *errmsg);
int	postgres_locate_below(const char *root, struct postgres *pg,
	    const struct conf *conf, char *errmsg);

/*
 * Is a postmaster of this data directory running?  By postmaster.pid and the
 * working directory of the process it names, so that a pid given to somebody
 * else does not count.  *pid (may be NULL) is it.  True, with pid 0, also when
 * that cannot be found out: data that may be in use are left alone.  [worker]
 */
bool	postgres_is_running(const struct postgres *pg, pid_t *pid);

/*
 * Before anything in the data directory is changed: 0 if nobody is at work in
 * it, a backend without its postmaster included.  -1 with errmsg.  [worker]
 */
int	postgres_check_stopped(const struct postgres *pg, char *errmsg);

/*
 * A server that no guard holds, before it is adopted and after it was given
 * back: a fast stop, and a start by pg_ctl.  0 also when it was so already, or
 * -1.  A fast stop that has not ended after timeout_ms lets nobody in any more
 * and may never end: it becomes an immediate one, which is -1 too, so that
 * whoever starts the server again finds it stopped.  [worker]
 */
#define POSTGRES_ALONE_MS	60000
int	postgres_stop_alone(const struct postgres *pg, uint32_t timeout_ms,
	    char *errmsg);
int	postgres_start_alone(const struct postgres *pg, char *errmsg);

/*
 * Before a start: after a crash the pid in postmaster.pid may be somebody
 * else's, or that of a process nobody has reaped, and PostgreSQL would refuse
 * to start for as long as there is one.  Then it gets a pid that nobody has;
 * the rest stays, since PostgreSQL looks at the shared memory named there.
 * Touches nothing while postgres_is_running().  0 or -1.  [worker]
 */
int	postgres_free_pidfile(const struct postgres *pg, char *errmsg);

/*
 * Is that process, without a doubt, a PostgreSQL at work in this directory?
 * Fills *entry if it is.  [worker]
 */
bool	postgres_is_at_work(const struct postgres *pg, pid_t pid,
	    struct procfs_entry *entry);

/*
 * The same of the oldest process there when postmaster.pid names a postmaster
 * that is no more: a busy backend outlives it.  [worker]
 */
bool	postgres_find_orphan(const struct postgres *pg,
	    struct procfs_entry *entry);

/* pg_controldata, run as a child with LC_ALL=C.  [worker] */
struct postgres_control {
	bool exists;			/* a data directory with pg_control */
	uint64_t system_identifier;
	uint32_t catalog_version;
	char state[64];			/* "in production", "shut down", ... */
	bool shut_down;			/* cleanly, as primary or standby */
	bool backup_label;		/* a copy that was never consistent yet */
	uint32_t timeline;		/* of the latest checkpoint */
	uint32_t min_recovery_timeline;
	lsn_t checkpoint_lsn, redo_lsn, min_recovery_lsn;
	lsn_t shutdown_end_lsn;		/* end of a shutdown checkpoint record
					 * of a primary; 0 otherwise */
	lsn_t crash_end_lsn;		/* end of a crashed primary's WAL, if
					 * postgres_read_crash_end() found it */
	lsn_t backup_start_lsn;		/* 0 once a backup is replayed */
	uint32_t next_oid, block_bytes, blocks_per_file;
	bool checksums, wal_log_hints, commit_timestamps;
	uint64_t segment_bytes, page_bytes;	/* of WAL */
	/* settings of the primary that wrote the WAL; a standby with less
	 * does not start (or pauses, 14 and later) */
	unsigned max_connections, max_worker_processes, max_wal_senders,
	    max_prepared_transactions, max_locks_per_transaction;
};
/* No pg_control: 0 with exists = false. */
int	postgres_read_control(const struct postgres *pg,
	    struct postgres_control *control, char *errmsg);

/* Reads from pg_wal where the WAL of a crashed primary ends.  [worker] */
void	postgres_read_crash_end(const struct postgres *pg,
	    struct postgres_control *control);

/*
 * initdb with checksums, SCRAM, UTF-8, -U superuser.  options is NULL, or a list
 * that overrides those and ends with NULL.  [worker]
 */
int	postgres_initdb(const struct postgres *pg, const char *const *options,
	    char *errmsg);

/*
 * Once per data directory, and again after every clone and rewind, which
 * bring the source's files: the `include` of owned_file as last line of
 * postgresql.conf (the original kept as .before-failoverd; an include of
 * another node's file, copied with the directory, is taken out), Debian's
 * start.conf set to "disabled", the unit of an RPM disabled as package_unit.h
 * says, settings of ours removed from postgresql.auto.conf (only while
 * PostgreSQL is stopped; otherwise a line names them, and
 * probe_sql_reset_setting() is the way).  Idempotent.
 * PostgreSQL does not start before owned_file is written, too.
 * changes gets one line per thing done; dry_run: that would be done.
 * A file that has to change while somebody is saving it is waited for; if that
 * takes too long, FILE_BEING_SAVED of file_shared.h.  [worker]
 */
int	postgres_take_over(const struct postgres *pg, bool dry_run,
	    char *changes, size_t changes_size, char *errmsg);
/* The same, and tells whether a setting of ALTER SYSTEM was removed. */
int	postgres_take_back(const struct postgres *pg, bool patient, char *changes,
	    size_t changes_size, bool *has_removed, char *errmsg);
/* The same for the includes in postgresql.conf alone. */
int	postgres_renew_includes(const struct postgres *pg, char *errmsg);
/*
 * The way back (detach): the include, start.conf and the unit; copies of ours
 * are removed.  The user's postgresql.conf keeps what was edited since.
 * [worker]
 */
int	postgres_give_back(const struct postgres *pg, char *changes,
	    size_t changes_size, char *errmsg);

/* What Debian's start.conf says: "auto" (also without the file), "manual",
 * "disabled"; "unknown" when there is none to read.  [worker] */
void	postgres_start_word(const struct postgres *pg, char *word,
	    size_t size);

/*
 * What the user has set, in postgresql.auto.conf or below config_file,
 * owned.conf aside; def, and false, if nothing.
 */
bool	postgres_user_value(const struct postgres *pg, const char *name,
	    const char *def, char *value, size_t size);

/* The first line of a postgresql.conf that postgres_set_up_new() has seen. */
#define NEW_CLUSTER_MARK "# With these, logical replication and backups need no restart later."
/* This archive_command lets archive_mode be on while there is no archive. */
#define NO_ARCHIVE	"true"
/* Reads a command of the user's; "", and false, for none or NO_ARCHIVE. */
bool	postgres_user_command(const struct postgres *pg, const char *name,
	    char *value, size_t size);
/*
 * Puts the primary's own command, "" for none, in the place of NO_ARCHIVE or of an
 * earlier copy.  A value of the user's stays.  True if that changed the file, which
 * then needs a reload.  [worker]
 */
bool	postgres_follow_archive_command(const struct postgres *pg,
	    const char *command);
/* Gives a new server what backups and logical replication need.  [worker] */
int	postgres_set_up_new(const struct postgres *pg, char *errmsg);

/*
 * Where the server is to listen, so that it is reached where this node is
 * advertised: where the user has set nothing, on all addresses; else on what
 * this host has of his list, and the advertised address.  If that is forwarded
 * to this host, and nothing of the list is on a network, link_address stands
 * for it: this host's end of a connection between agents, or "".  It is NULL
 * unless the server is about to start.
 * [worker]: names are looked up, unless owned.conf has the answer.
 */
#define POSTGRES_LISTEN_MAX	1024
#define POSTGRES_ADDRESS_MAX	80
#define POSTGRES_LISTEN_MARK	"failoverd.listen_addresses"
#define POSTGRES_LISTEN_FOUND	"failoverd.listen_found"
struct postgres_listen {
	char users[POSTGRES_LISTEN_MAX / 2];	/* what he has set, or "" */
	bool is_only_ours;		/* PostgreSQL's files do not have that */
	char list[POSTGRES_LISTEN_MAX];	/* to be set; "" = his will do */
	char mark[POSTGRES_LISTEN_MAX];	/* in owned.conf: of what it was made;
					 * "" = of nothing */
	char found[POSTGRES_ADDRESS_MAX];	/* where other nodes reach it,
						 * or last did; or "" */
	bool is_advertised;		/* found is not merely where the
					 * advertised address leads */
	bool is_unreachable;		/* the host has no such address now */
	bool awaits_advertised;		/* the list names it, and the host
					 * lacks it */
};
void	postgres_listen(const struct postgres *pg, const char *link_address,
	    struct postgres_listen *listen);

/*
 * Fails if a start has to wait for that address.  A server that is alone waits
 * only for one that is known.  [worker]
 */
int	postgres_check_listen(const struct postgres *pg,
	    const char *link_address, bool is_alone, char *errmsg);

/*
 * Finds a list that a release up to 0.4.0 has removed from postgresql.auto.conf
 * and kept in owned.conf.  [worker]
 */
bool	postgres_find_removed_listen(const struct postgres *pg, char *list,
	    size_t size);

/* Does this host have any address of that listen_addresses?  [worker] */
bool	postgres_can_listen(const char *list);

/* Is this a setting that owned.conf may set? */
bool	postgres_is_owned_setting(const char *name);
/* Would this value in postgresql.conf be replaced, other than by a higher one? */
bool	postgres_overrules(const char *name, const char *value);
/*
 * Would this value in postgresql.auto.conf, which is read last, defeat
 * owned.conf?
 */
bool	postgres_defeats_owned(const struct postgres *pg, const char *name,
	    const char *value);

/* Everything in owned.conf; written whole, fsynced, renamed. */
struct postgres_owned {
	uint32_t self_id, self_incarnation;
	const char *self_name;		/* node */
	/* upstream; host "" = none (primary, or sealed) */
	const char *upstream_host, *upstream_port;
	const char *upstream_address;	/* the host's number, so that nothing
				 * has to resolve it; NULL = unknown */
	const char *link_address;	/* for postgres_listen() */
	const char *slot_name;		/* ours on the upstream; "" = none */
	/* synchronous_standby_names as SQL text, "" = empty */
	const char *synchronous_standby_names;
	/* 17, with wal_level logical: slots of the synchronous standbys, which
	 * logical decoding waits for; NULL or "" = none */
	const char *synchronized_slots;
	enum setting_switch copies_slots;	/* copy_logical_slots */
	bool has_logical_slots;		/* see logical_has_slots() */
	bool pauses_feedback;		/* see struct logical_round */
	const char *archive_command;	/* NULL = leave the user's */
	bool archive_mode;		/* on, unless the user's is */
	const char *archive_gate;	/* the program that runs it; NULL or
					 * "" = PostgreSQL does */
	const char *restore_command;	/* NULL = none */
	uint32_t apply_delay_ms;	/* of a standby, 0 = none */
	uint32_t max_members;		/* for max_wal_senders and slots */
	bool some_observed;		/* members are yet to be adopted */
	/* most WAL that slots hold back, where the user has set no bound;
	 * 0 = no bound */
	unsigned long slot_keep_mb;
	/* of this data directory, or NULL: a standby is not given less than
	 * its WAL needs */
	const struct postgres_control *control;
	/* of a standby that may soon be on another timeline: commits wait
	 * until it has made the first WAL file of that */
	bool new_timeline;
	bool need_not_last;		/* written again before every start:
					 * no wait for the disk.  Never with
					 * an empty upstream of a seal */
};
/* The text of owned.conf, for tests and `init --dry-run`; to be freed. */
char	*postgres_owned_text(const struct postgres *pg,
	    const struct postgres_owned *owned, char *errmsg);
/* Half of the disk that the WAL is on; 0 = not known.  [worker] */
unsigned long postgres_slot_keep_mb(const struct postgres *pg);
int	postgres_write_owned(const struct postgres *pg,
	    const struct postgres_owned *owned, char *errmsg);	/* [worker] */

enum hba_gate {
	HBA_GATE_OPEN,
	HBA_GATE_CLOSED,
	HBA_GATE_RESCUE		/* closed to all but the local superuser */
};

/*
 * STATE_DIR/pg_hba.conf: our block (the agent's user on the local socket;
 * REPLICATION_ROLE from each address with scram-sha-256 and from nowhere
 * else), then the user's lines as they were found to be right last, unless
 * gate is closed: the restart gate lets nobody in but ourselves.  addresses are
 * host names or numbers without port; a name costs PostgreSQL a look-up both
 * ways at every connection, so pass its numbers too.  [worker]
 */
int	postgres_write_hba(const struct postgres *pg,
	    const char *const *addresses, unsigned address_count, enum hba_gate gate,
	    char *errmsg);
/*
 * Writes it with what the user's file says now, for PROBE_SQL_HBA_ERRORS to
 * look at; the first line of that is *first_line of ours.  Then either that is
 * kept, or postgres_write_hba() takes it back.  1: it says what was kept
 * last, and nothing is written.  FILE_BEING_SAVED: not now.  [worker]
 */
int	postgres_try_hba(const struct postgres *pg,
	    const char *const *addresses, unsigned address_count,
	    unsigned *first_line, char *errmsg);
int	postgres_keep_hba(const struct postgres *pg, char *errmsg);
/* The user's file has been checked in another way: the next start uses it. */
int	postgres_trust_hba(const struct postgres *pg, char *errmsg);
/* The text of it; user NULL: the gate.  To be freed. */
char	*postgres_hba_text(const struct postgres *pg,
	    const char *const *addresses, unsigned address_count,
	    const char *user, char *errmsg);

/* The passfile with the replication password, 0600.  [worker] */
int	postgres_write_passfile(const struct postgres *pg,
	    const char *password, char *errmsg);
/* The seal: the credential is gone until written again.  [worker] */
int	postgres_remove_passfile(const struct postgres *pg, char *errmsg);

/* standby.signal made or removed (recovery.signal is removed in any case),
 * fsynced.  [worker] */
int	postgres_set_standby(const struct postgres *pg, bool standby,
	    char *errmsg);
bool	postgres_is_standby_configured(const struct postgres *pg);

/*
 * The argv to hand to the guard: postgres -D ... -c config_file=..., and what a
 * standby needs more of than postgresql.auto.conf has.
 */
int	postgres_start_argv(const struct postgres *pg,
	    struct arguments *argv, char *errmsg);

/*
 * Around a start, for the case that it ends by itself.  log_from: where its log
 * begins.  [worker]
 */
int	postgres_note_start(const struct postgres *pg, int64_t *log_from,
	    char *errmsg);
/*
 * After that: did it end for what is in its data directory?  words: what its
 * log says last, "" = not known.  -1: something else is missing, and no start
 * can succeed before it is there.  [worker]
 */
int	postgres_judge_end(const struct postgres *pg, int64_t log_from,
	    bool *data, char *words, size_t size, char *errmsg);
struct postgres_stall {
	int64_t log_from;	/* The log was read this far; -1 = not yet. */
	char error[TEXT_MAX_LEN + 1];	/* the last one since then, or "" */
	bool is_refused;	/* That error is a failed connection. */
	bool is_asleep;		/* Replay neither runs nor has been stopped. */
	bool is_working;	/* Replay is using a processor or a disk. */
};
/* Finds out why a running standby makes no progress.  [worker] */
void	postgres_examine_stall(const struct postgres *pg, pid_t postmaster,
	    struct postgres_stall *stall);
bool	postgres_is_replay_asleep(pid_t postmaster);
/* Continues those of the server's processes that a signal has stopped. */
void	postgres_wake_all(pid_t postmaster);
/* Stores why archive_command last failed according to the log, or "".  [worker] */
void	postgres_archiver_reason(const struct postgres *pg, char *text,
	    size_t size);

/*
 * postmaster.pid: host and port of the running server, for libpq; both "" while
 * it has not written them yet.  The host is a directory, an abstract socket or,
 * without any socket, an IP address.  [worker]: a hung disk blocks it.
 */
int	postgres_read_pidfile(const struct postgres *pg, pid_t *pid,
	    char *host, size_t size, char *port, size_t port_size,
	    char *errmsg);

/*
 * Fails if postgresql.conf does not include owned.conf, because it is half saved
 * or was replaced.  A reload would then clear synchronous_standby_names.  It
 * also fails if a line after the include sets that parameter.
 */
int	postgres_check_include(const struct postgres *pg, char *errmsg);
/* That check, then SIGHUP to the postmaster of postmaster.pid.  [worker] */
int	postgres_reload(const struct postgres *pg, char *errmsg);
/* The same without the check, for a seal. */
int	postgres_reload_unchecked(const struct postgres *pg, char *errmsg);
/* The same by pid, for the loop; checks that it is a postgres. */
int	postgres_reload_pid(pid_t postmaster, char *errmsg);
/* Does what pg_promote(false) does, but without a session.  [worker] */
int	postgres_promote(const struct postgres *pg, char *errmsg);
/*
 * Could a walreceiver begin with settings of before?  1 while a child that
 * matters for the seal (startup, walreceiver) or the postmaster has a signal
 * that it has not taken yet, or a child that is no client's backend has yet to
 * say what it is; always for a stopped process.  -1 on error.
 */
int	postgres_is_unsettled(pid_t postmaster);
/*
 * Has the postmaster acted on every signal that it had taken by then?  True
 * once it sleeps or has let two clients in since.
 */
bool	postgres_has_acted(pid_t postmaster, monotime_t since);
/*
 * Does the startup process run just now?  If not, it has acted on what it has
 * taken.  It may replay for hours.
 */
bool	postgres_is_replaying(pid_t postmaster);
/*
 * Does the startup process wait for a restore_command?  What that brings is
 * replayed whatever the settings say by then.  -1 on error.
 */
int	postgres_is_restoring(pid_t postmaster);
/* Interrupts the startup process, which sleeps up to 1 s in a recovery conflict. */
void	postgres_wake_replay(pid_t postmaster);
bool	postgres_is_archiving(pid_t postmaster);
bool	postgres_has_archiver(pid_t postmaster);
/*
 * Has the archiver of a stopping server begin no further file, and kills its
 * command.  An archive_library can only be ended with "quit", which the
 * postmaster takes for a crash, so the shutdown checkpoint must have been sent.
 * Returns true if anything was interrupted.  [worker]
 */
bool	postgres_end_archiver(pid_t postmaster, bool quit);
/*
 * Where the WAL file begins that is being replayed, by the title of the
 * startup process, as long as nobody can be asked; 0 = not known.
 */
lsn_t	postgres_replayed_file(pid_t postmaster, uint64_t segment_bytes);

/*
 * What the postmaster has used since its start, to tell "hung" from "busy":
 * CPU in clock ticks, context switches.  -1: no such process.
 */
int	postgres_read_activity(pid_t postmaster, uint64_t *cpu_ticks,
	    uint64_t *context_switches);

/*
 * SIGTERM to every walreceiver child of the postmaster, found in /proc by
 * parent, title and signal masks, never SIGKILL.  Returns how many were found,
 * -1 on error.
 * A child forked this very moment has no title yet: 0 counts when it is seen
 * twice, 20 ms apart, and then goes on being watched.
 */
int	postgres_terminate_walreceivers(pid_t postmaster, char *errmsg);
int	postgres_count_walreceivers(pid_t postmaster);
/*
 * SIGTERM to every walsender of a postmaster that is being stopped and has
 * written its shutdown checkpoint: by then nobody else has a session.
 * Returns how many there were, -1 on error.  [worker]
 */
int	postgres_end_walsenders(pid_t postmaster);

/*
 * Sends SIGTERM to every child that waits in vain for its client's first message.
 * Before version 18, the postmaster does not signal a child that it started
 * during a shutdown, but waits for it until authentication_timeout.  Call this
 * only after the shutdown checkpoint.  Returns their number, or -1 on error.
 * [worker]
 */
int	postgres_end_silent_connections(pid_t postmaster);

/*
 * Finds the backend of a login through a Unix socket that began at `since`.
 * Returns its pid if it waits for a lock or for its client, else 0, or -1 on error.
 */
pid_t	postgres_find_waiting_login(pid_t postmaster, const char *role,
	    const char *database, monotime_t since);
/* Returns true if a walreceiver has received WAL.  [worker] */
bool	postgres_is_streaming(pid_t postmaster);
/*
 * If replay is asleep, terminates all clients' sessions that may hold a lock, and
 * the logins that wait for one.  Returns their number.
 */
int	postgres_end_readers(pid_t postmaster);

/* The clients' sessions that may hold a lock to which they have no right. */
struct postgres_suspects {
	const char *entitled;	/* the roles with that right, one on each line */
	const char *database;	/* where to look, or NULL for everywhere */
	bool	 terminates;
	/* The other members are results, and must be zero at first. */
	bool	 has_entitled;	/* A session of such a role may hold the lock. */
	pid_t	 last;		/* one of the suspects */
	uint64_t pages;		/* changes as long as any session writes */
};
/* Returns their number, or -1 on error. */
int	postgres_find_suspects(pid_t postmaster,
	    struct postgres_suspects *wanted);
/* Gets a backend's role, database and client from its title, for a message. */
void	postgres_describe_backend(pid_t pid, char *text, size_t size);

/*
 * For every timeline between the replayed one and `expected` that has no
 * history file in pg_wal, writes one with a fork point below replay_lsn, so
 * that PostgreSQL, which takes the newest contiguous one plus one, chooses
 * exactly `expected`.  Fsynced, and kept for ever: a follower fetches each.
 * -1 as well when `expected` exists already, and POSTGRES_HISTORY_AHEAD when
 * one between does not fork off below replay_lsn.  Idempotent.  [worker]
 */
#define POSTGRES_HISTORY_AHEAD (-2)
int	postgres_plant_histories(const struct postgres *pg, uint32_t current,
	    uint32_t expected, lsn_t replay_lsn, char *errmsg);

/*
 * Before a standby is started: PostgreSQL follows the newest timeline that
 * has a history file, and does not start, or drops WAL, when that has left the
 * one of the WAL here too early.  Such files go: those that were reserved for
 * a promotion that came to nothing, and those of a primary that others were
 * given up for.  With was_ahead, so do all that are later than any WAL here.  They
 * come again from whoever is followed.  [worker]
 */
int	postgres_drop_dead_ends(const struct postgres *pg,
	    const struct postgres_control *control, bool was_ahead, char *errmsg);

/*
 * Call this before standby.signal is put back.  A promotion removes that file,
 * writes the new history file, and only then writes WAL.  A server that was
 * killed before the last step would wait on that empty timeline for ever, so
 * the timeline is removed.  [worker]
 */
int	postgres_undo_promotion(const struct postgres *pg,
	    const struct postgres_control *control, char *errmsg);

/*
 * Before a standby is started: the file in which a timeline begins starts with
 * WAL of the one before it.  Where not even that has been received whole,
 * PostgreSQL reads it and does not start ("belongs to timeline").  So it becomes
 * the file of the timeline before, or goes where that has as much.  [worker]
 */
int	postgres_mend_first_files(const struct postgres *pg,
	    const struct postgres_control *control, char *errmsg);

/*
 * Before a standby is started whose upstream left its timeline at fork, which
 * its replay has not passed: what stands there is of nobody else's WAL.  Where
 * it is the half of a record, PostgreSQL would wait for the other half for
 * ever.  [worker]
 */
int	postgres_cut_wal(const struct postgres *pg, uint64_t segment_bytes,
	    uint32_t timeline, lsn_t fork, char *errmsg);

/*
 * Might a recovery of the stopped server replay anything from that place of
 * its timeline on, where a record ends, or go on to a later timeline?  Whatever
 * cannot be read might.  [worker]
 */
bool	postgres_has_wal_beyond(const struct postgres *pg,
	    const struct postgres_control *control, uint32_t timeline,
	    lsn_t fork);

/*
 * Where `timeline` forked from its parent, from its history file in pg_wal;
 * timeline 1: 0 and 0.  -1 when there is no such file.  [worker]
 */
int	postgres_timeline_begin(const struct postgres *pg, uint32_t timeline,
	    uint32_t *parent, lsn_t *begin, char *errmsg);

/*
 * argv of the children that take long: pg_basebackup with the passfile in its
 * environment (env is a NULL-terminated list), a rewind, pg_verifybackup.
 * Progress lines are parsed by postgres_parse_progress().  What a copy leaves
 * behind when it fails is the caller's to remove.
 */
struct postgres_copy {
	const char *host, *port;
	const char *address;		/* of a tunnel to the host, or NULL */
	const char *places;		/* file of tablespaces.h; "" = everything is
					 * to be where the source has it */
	const char *slot;		/* "" = a temporary one */
	bool archived;			/* what that loses comes from an archive */
	bool accepts_corrupt;		/* pages are not verified */
	lsn_t shared_end;		/* of the history that this node's files
					 * share with the source; 0 = not known */
	bool compares;			/* A rewind trusts no file of this node. */
	/* for a clone_command; the others go by the places */
	char wal_dir[CONF_PATH_MAX];	/* "" = in the data directory */
	char tablespaces[JOB_ARGS_MAX + 1];	/* { OLD: NEW } as JSON, or "" */
	unsigned max_rate_kb;		/* a second; 0 = no limit */
	char compress[8];		/* on the way, "" or "none", "gzip",
					 * "zstd"; before 15 never */
	const char *data_rule;	/* set for a copy that is staged; data_rule.h */
};
#define COPY_EXIT_CORRUPT 3	/* failover-copy has met a corrupt page */
struct postgres_child {
	struct arguments args, env;
};
/* program is the path of failover-copy, which finds out about places. */
int	postgres_basebackup_child(const struct postgres *pg,
	    const char *program, const struct postgres_copy *copy,
	    struct postgres_child *child, char *errmsg);
/*
 * The same, as failover-copy does it: only what differs
 * from what is in the data directory, or in `like` (NULL = none), is sent.
 * From the primary alone, and with a slot.
 */
int	postgres_delta_child(const struct postgres *pg, const char *program,
	    const struct postgres_copy *copy, const char *like,
	    struct postgres_child *child, char *errmsg);
/* every_byte: checksums of all files and the WAL of the backup as well, else
 * that every file is there and as long as it was. */
void	postgres_verify_child(const struct postgres *pg, bool every_byte,
	    struct postgres_child *child);
/*
 * The timeline on which another server writes; 0 if it is in recovery.  Needs
 * the passfile.  [worker]
 */
int	postgres_source_timeline(const struct postgres *pg, const char *host,
	    const char *address, const char *port, uint32_t *timeline,
	    char *errmsg);
/*
 * WAL that is no longer in the data directory comes by restore_command, "" =
 * from nowhere; every file has a deadline.  For rewinds alone it is written
 * to STATE_DIR/rewind.conf.  [worker]
 */
int	postgres_write_rewind_conf(const struct postgres *pg,
	    const char *restore_command, char *errmsg);
/* program is the path of failover-copy, which stages the rewind; stage.h. */
int	postgres_rewind_child(const struct postgres *pg, const char *program,
	    const struct postgres_copy *copy, struct postgres_child *child,
	    char *errmsg);
bool	postgres_parse_progress(const char *line, uint64_t *done_bytes,
	    uint64_t *total_bytes);

/*
 * Kills every pg_basebackup, failover-copy and pg_rewind that writes to this data directory,
 * left by an agent that was killed, and waits until none is left: -1 when one
 * stays.  [worker]
 */
int	postgres_end_copiers(const struct postgres *pg, char *errmsg);

/*
 * Writes STATE_DIR/markers/tablespaces (tablespaces.h) by the links in the data
 * directory, when that is one.  [worker]
 */
int	postgres_note_places(const struct postgres *pg, char *errmsg);

/*
 * What the files of a stopped cluster look like from outside: names, sizes,
 * times of change.  The same text later, in the same boot of the host, means
 * that nothing was changed; after another boot nobody knows, and the text is
 * another.  Tablespaces and a pg_wal elsewhere count.  others: a directory of
 * somebody else's that no rewind passes, "" = none.  [worker]
 */
#define POSTGRES_LOOK_MAX 128
int	postgres_look_of(const struct postgres *pg,
	    char look[POSTGRES_LOOK_MAX], char others[CONF_PATH_MAX],
	    char *errmsg);

/* WAL that a rewind is about to take back. */
struct postgres_divergence {
	uint32_t timeline;
	lsn_t from, to;
	uint64_t segment_bytes;
	/* filled: */
	bool counted;			/* commits is known */
	uint64_t commits;
	char kept[CONF_PATH_MAX];	/* directory of the copy, "" = none */
	char why_not[ERRMSG_MAX];	/* ... and why */
};
/*
 * Copies the WAL files between from and to into STATE_DIR/divergent/,
 * fsynced, where there is room for it, and counts the commits
 * in them; of earlier copies the last few stay.  What cannot be done is no
 * error: a rewind does not wait for it.  [worker]
 */
void	postgres_keep_wal(const struct postgres *pg,
	    struct postgres_divergence *divergence);

/* Is data_dir empty or missing (lost+found and dot files do not count)? */
bool	postgres_is_empty(const char *data_dir);
/*
 * Sets an old data directory aside as DIR.SUFFIX and leaves an empty one in
 * its place.  Refused while it is running.  Its tablespaces stay where they
 * are and belong to the copy that was set aside.  [worker]
 */
int	postgres_set_aside(const struct postgres *pg, const char *suffix,
	    char *errmsg);
/* After a copy that came to nothing: what was set aside is there again.  The
 * data directory must be empty.  0 also when nothing was.  [worker] */
int	postgres_put_back(const struct postgres *pg, const char *suffix,
	    char *errmsg);
/*
 * Could it be set aside, with room for another one of its size beside it?
 * Not with tablespaces or a pg_wal elsewhere, which can exist only once, nor
 * when something of that name is there already; then errmsg says why.
 * [worker]
 */
bool	postgres_may_set_aside(const struct postgres *pg, const char *suffix,
	    char *errmsg);
/*
 * Empties a data directory: only for a partial copy of ours, which the
 * caller knows from its marker.  Files of its tablespaces go too.  Refused
 * while it is running and when it does not look like a data directory.
 * [worker]
 */
int	postgres_remove_data(const struct postgres *pg, char *errmsg);
/*
 * The same for the place of a tablespace that a copy of ours had found empty:
 * it writes tablespaces before the data directory knows of them.  [worker]
 */
int	postgres_remove_tablespace(const struct postgres *pg,
	    const char *path, char *errmsg);

/* Names: "n2.3" is node n2, incarnation 3; slots are "failoverd_n2". */
void	postgres_application_name(const char *node, uint32_t incarnation,
	    char *text, size_t size);
int	postgres_parse_application_name(const char *text, char *node,
	    size_t size, uint32_t *incarnation);
void	postgres_slot_name(const char *node, char *text, size_t size);

#endif
