/*
 * probe.h - how the local PostgreSQL is judged, and how it is talked to.
 *
 * Non-blocking libpq over the Unix socket in a libuv loop.  One persistent
 * session for the beat's probe; further commands (promote, checkpoint, slots,
 * synchronous list) are queued on a second one, so that a slow checkpoint
 * never delays a probe.  Any answer of the server, an error included, is
 * life.  All sessions: search_path=pg_catalog, synchronous_commit=local, own
 * statement_timeout and lock_timeout, application_name failoverd.
 */
#ifndef FAILOVERD_PROBE_H
#define FAILOVERD_PROBE_H

#include <stdbool.h>
#include <uv.h>

#include "core/monotime.h"
#include "core/report.h"
#include "postgres/data_files.h"
#include "postgres/postgres.h"

struct probe;

/* Member id of a node name, 0 = not a member: for walsenders. */
typedef uint32_t probe_member_fn(void *arg, const char *node);
/* Member id by where its PostgreSQL is reached, 0 = not a member: for the
 * upstream.  host and port as in the conninfo we wrote. */
typedef uint32_t probe_upstream_fn(void *arg, const char *host,
	    const char *port);
/* Called in the loop after every look, answered or not. */
typedef void probe_done_fn(void *arg);

/* pg must outlive the probe; it may be located anew meanwhile.  The process
 * must ignore SIGPIPE. */
struct probe *probe_new(uv_loop_t *loop, const struct postgres *pg,
	    probe_member_fn *member, probe_done_fn *done, void *arg);
/* Without it, report.upstream_id stays 0. */
void	probe_set_upstream(struct probe *probe, probe_upstream_fn *upstream);
/*
 * The server is somebody else's: from the next postmaster on sessions come by the
 * user's socket and role, and nothing is tried that would be refused.
 */
void	probe_be_guest(struct probe *probe, bool guest);
/*
 * Tells the probe what the agent has started or promoted, which it cannot ask while
 * a lock keeps it out.  Only on a read-write server does it end transactions then.
 */
void	probe_note_read_write(struct probe *probe, bool is_read_write);
/* Returns true if a lock on a catalog has kept the last look out. */
bool	probe_is_locked_out(const struct probe *probe);
/* Returns true if replay waits for a session, or if a lock hides whether it does. */
bool	probe_replay_may_wait(const struct probe *probe);
/* Returns true if all logins have long failed, for no cause that is known. */
bool	probe_is_refused_strangely(const struct probe *probe);
/* Puts the position that was read from a standby's files into the sample. */
struct replay_end;
void	probe_take_files(struct probe *probe, const struct replay_end *found,
	    bool is_streaming, monotime_t read_at);
/* Returns true if nothing else is known of this postmaster yet. */
bool	probe_is_from_files(const struct probe *probe);
#define PROBE_LOCK_NOT_AVAILABLE	"55P03"
/* Returns true, and the text of an event, once after the probe has ended sessions. */
bool	probe_take_ended(struct probe *probe, char text[TEXT_MAX_LEN + 1]);

/*
 * Begins one look if none is under way; a look that is not answered within
 * timeout_ms is given up and counted (PROBE_CONNECT_TIMEOUT or
 * PROBE_QUERY_TIMEOUT).  postmaster_pid 0 = known not to run: all sessions
 * are dropped, commands get an error, the result is PROBE_SOCKET at once.
 * So do other sessions when the pid is another than before.
 *
 * A connection attempt that was given up goes on and answers a later look, so
 * that a stopped postmaster is not buried in attempts; a session whose query
 * was given up is dropped (at most one in SESSION_KEEP_MS), so that the next
 * look tries the server with another one.
 */
#define SESSION_KEEP_MS		5000
void	probe_look(struct probe *probe, pid_t postmaster_pid,
	    uint32_t timeout_ms);

/*
 * May the next look wait?  The last one, less than ms ago, saw what the one
 * before saw, and a cluster in which everybody has everything.
 */
bool	probe_rests(const struct probe *probe, pid_t postmaster_pid,
	    monotime_t now, int64_t ms);

/* Copies what the last answered look saw into the PostgreSQL part of report
 * (pg_role, LSNs, walsenders, ..., probe, sample_age_ms).  Values of an
 * earlier postmaster are never reported.  sample_age_ms counts from when the
 * question was sent; UINT32_MAX = there is no sample.  system_identifier is
 * left alone when PostgreSQL has not told it (it is in pg_control, too). */
void	probe_fill_report(const struct probe *probe, monotime_t now,
	    struct report *report);

/*
 * Since when no look and no command has been answered: the beginning of the
 * first look that was not.  never = answering, or not running.  A command
 * that is given up says nothing: it may just be long.
 */
monotime_t probe_silent_since(const struct probe *probe);

/*
 * Did the last answered look see somebody wait for WAL to be written, and how
 * far was it durable then?  Uncommitted WAL that nobody waits for is none;
 * nobody is asked as long as more and more becomes durable.  False when the last
 * look was not answered.
 */
bool	probe_wal_waits(const struct probe *probe, lsn_t *flush);

/* Where this server's Unix socket is, the user's or our own, which a server of
 * an older agent has not; -1: not known yet, or too long. */
int	probe_socket_path(const struct probe *probe, bool own, char *path,
	    size_t size);

/* The one that our sessions are in. */
const char *probe_database(const struct probe *probe);
/* How a client fares that brings no settings of ours.  error: why it is refused,
 * or where the socket is gone; borrowed. */
enum client_answer probe_clients(const struct probe *probe,
	    const char **error);
/* Gives the proof the result of a round of such logins, and asks for the next. */
struct proof_log;
void	probe_prove_login(struct probe *probe, struct proof_log *log,
	    monotime_t now);
/* Leaves one transaction out of those that are reported. */
void	probe_note_own_commit(struct probe *probe);
/* The tablespaces and databases that this postmaster listed last; borrowed. */
const struct data_catalog *probe_catalog(const struct probe *probe);

/* How much a sum has grown since the probe first read it from this postmaster. */
struct probe_counter {
	bool	 is_known;
	uint64_t total, last_sum;
};
/* These values cover all databases, and are read every few seconds. */
struct probe_totals {
	bool	 has_ages;
	uint32_t xid_age, multixact_age;	/* of the oldest unfrozen ones */
	struct probe_counter commits, rollbacks;	/* from version 15 on */
};
/* The result is borrowed. */
const struct probe_totals *probe_totals(const struct probe *probe);
/* Returns how many transaction IDs a primary has used, or 0 if that is unknown. */
uint64_t probe_xid_count(const struct probe *probe);

/* A role of ours is missing, or a right that it needs; of a primary. */
bool	probe_roles_lack(const struct probe *probe);
/* It has been seen to, until a look says otherwise. */
void	probe_roles_made(struct probe *probe);

/* Of the last look: "SQLSTATE: message" in one line, "" when answered. */
const char *probe_error(const struct probe *probe);

/* Does a command's or probe_error()'s text have this SQLSTATE?  NULL has not. */
bool	probe_error_is(const char *error, const char *sqlstate);
/* The server is starting up, shutting down or recovering. */

/*
 * Has replay been seen parked at the end of its WAL in two looks in a row
 * since this postmaster started?  Then greatest(receive, replay) is all there
 * is.  False once more after a restart.
 */
bool	probe_has_parked(const struct probe *probe);
/* There is WAL that no walreceiver has brought: it is to be seen again. */
void	probe_forget_parked(struct probe *probe);

/* When the server has read its configuration last, us since 1970; 0: not known. */
int64_t	probe_loaded_us(const struct probe *probe);

/* synchronous_standby_names as the last look's session shows it; NULL: it was
 * not answered. */
#define PROBE_SYNC_NAMES_MAX	1024
const char *probe_sync_names(const struct probe *probe);
/* The next look opens a new session, which has the postmaster's settings. */
void	probe_renew_session(struct probe *probe);

/*
 * Settings of ours that stand in postgresql.auto.conf, where they beat
 * owned.conf, with a space between them; asked every few seconds, and given
 * once for each time.
 */
#define PROBE_ALTERED_MAX	256
void	probe_take_altered(struct probe *probe,
	    char names[PROBE_ALTERED_MAX]);

/*
 * Queues one SQL command on the command session.  Parameters are text and
 * copied, as sql is; results come as text: rows[row * columns + column], NULL
 * for SQL NULL, borrowed for the call.  error is NULL on success, else one
 * line "SQLSTATE: message" (08006: no answer, 57014: given up).  timeout_ms is
 * the client's own deadline and counts from when the command's turn comes;
 * the server's statement_timeout is a tenth shorter.  A command that is given
 * up on its deadline drops the session; whether it took effect is unknown.
 * The callback comes from the loop, never from within probe_command().  The
 * queue of one lane is in order; nothing orders lanes among each other.  But a
 * command that meets a lock goes to the end of the queue, again and again for
 * two thirds of timeout_ms, and then fails with 55P03.
 */
enum probe_lane {
	PROBE_QUICK,		/* probe_command()'s */
	PROBE_SLOW,		/* checkpoints and what else takes its time */
	PROBE_COMMIT,		/* synchronous_commit=on, application_name
				 * PROBE_COMMIT_NAME: only for the commit that
				 * shows that commits wait */
	PROBE_LANES
};
#define PROBE_NAME		"failoverd"
#define PROBE_COMMIT_NAME	"failoverd_commit"

typedef void probe_result_fn(void *arg, const char *error, int row_count,
	    int column_count, const char *const *rows);
void	probe_command(struct probe *probe, const char *sql, int param_count,
	    const char *const *params, uint32_t timeout_ms,
	    probe_result_fn *done, void *arg);
void	probe_command_on(struct probe *probe, enum probe_lane lane,
	    const char *sql, int param_count, const char *const *params,
	    uint32_t timeout_ms, probe_result_fn *done, void *arg);
/* Gives up everything queued on all lanes; each callback gets an error, from
 * within this call. */
void	probe_cancel_commands(struct probe *probe);

/*
 * Does a PostgreSQL answer on "host:port", "[v6]:port" or, when address
 * begins with a slash, on a Unix socket ("/run/postgresql/.s.PGSQL.5432")?
 * Sends a GSSENCRequest and waits for its one byte: an open port is no answer,
 * a stopped postmaster still accepts.  A new connection every time, and so
 * the second kind of look at the own server.  Names are resolved within the
 * deadline.  Result: enum port_answer.  done is called once, from the loop;
 * -1 (address without sense, no memory): it is not.  There is no way to
 * cancel: arg must outlive timeout_ms.
 */
typedef void probe_port_fn(void *arg, int answer);
int	probe_port(uv_loop_t *loop, const char *address, uint32_t timeout_ms,
	    probe_port_fn *done, void *arg);
/*
 * The same of a port that is not PostgreSQL's, by TCP alone: is the way
 * there open?  The other side is sent nothing.
 */
int	probe_listener(uv_loop_t *loop, const char *address,
	    const char *usual_port, uint32_t timeout_ms, probe_port_fn *done,
	    void *arg);
/*
 * Sends the filler, which fills at least one packet on any network.  The other
 * side answers by closing the connection when it has read the beginning.  The
 * answer is PORT_SILENT only if there was a connection, and nothing was acknowledged.
 */
#define PROBE_FILLER_BYTES	10000
int	probe_path(uv_loop_t *loop, const char *address, const char *usual_port,
	    const char filler[PROBE_FILLER_BYTES], uint32_t timeout_ms,
	    probe_port_fn *done, void *arg);

#endif
