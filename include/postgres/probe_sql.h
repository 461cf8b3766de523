/*
 * probe_sql.h - the SQL that orders need, for probe_command().
 *
 * Every text is one statement for PostgreSQL 13 to 19, with parameters as
 * text ($1, ...) and the columns named above it.  All of it runs as superuser
 * with search_path=pg_catalog.  None of it waits for synchronous standbys,
 * except PROBE_SQL_COMMIT on lane PROBE_COMMIT, which is made to.
 *
 * Any role can lock a view or a catalog, and the standbys replay that lock.  So
 * the agent calls the function behind a view, which takes no lock, and nothing
 * that a failover needs selects from a catalog.
 */
#ifndef FAILOVERD_PROBE_SQL_H
#define FAILOVERD_PROBE_SQL_H

#include <stddef.h>
#include <stdint.h>

#include "postgres/postgres.h"

/* The columns of pg_stat_replication that the agent uses. */
#define PROBE_SQL_SENDERS						\
	"(SELECT w.*, application_name, backend_xmin,"			\
	"  pg_get_userbyid(usesysid) AS usename"			\
	" FROM pg_stat_get_wal_senders() w"				\
	"  JOIN pg_stat_get_activity(NULL) USING (pid)) walsenders"

/*
 * The rows of pg_locks.  Called in FROM, the function would write them all to a
 * temporary file.  Even so it copies the whole lock table, so nothing may poll it.
 */
#define PROBE_SQL_LOCKS	"(SELECT (r).* FROM (SELECT pg_lock_status() AS r) locks)"

/* --- Role ----------------------------------------------------------------- */

#define PROBE_SQL_ROLE_MAX	2048

/* An error, PROBE_DUPLICATE, where it is there already. */
#define PROBE_SQL_ROLE_CREATE	"CREATE ROLE " REPLICATION_ROLE
#define PROBE_DUPLICATE		"42710"

/*
 * Sets attributes and password of REPLICATION_ROLE.
 * verifier: SCRAM-SHA-256$..., from PQencryptPasswordConn(), so that neither
 * the server nor its log ever sees the password.  -1 with errmsg when it is
 * none (a password given by mistake is never put into SQL).
 */
int	probe_sql_replication_role(const char *verifier, char *sql,
	    size_t size, char *errmsg);

#define PROBE_SQL_MAY_CONNECT						\
	"SELECT has_database_privilege('" REPLICATION_ROLE "',"		\
	" current_database(), 'CONNECT')"
/* REPLICATION_ROLE may connect, whatever PUBLIC may.  -1: does not fit. */
int	probe_sql_grant_connect(const char *database, char *sql, size_t size);
/* failover-copy calls these functions. */
#define PROBE_SQL_GRANT_COPY(backup)					\
	"GRANT EXECUTE ON FUNCTION " backup ","				\
	" pg_catalog.pg_ls_dir(text, boolean, boolean),"		\
	" pg_catalog.pg_stat_file(text, boolean),"			\
	" pg_catalog.pg_read_binary_file(text),"			\
	" pg_catalog.pg_read_binary_file(text, bigint, bigint, boolean)" \
	" TO " REPLICATION_ROLE
#define PROBE_SQL_GRANT_REWIND						\
	PROBE_SQL_GRANT_COPY("pg_catalog.pg_backup_start(text, boolean)," \
	    " pg_catalog.pg_backup_stop(boolean)")
/* The same before version 15. */
#define PROBE_SQL_GRANT_REWIND_14					\
	PROBE_SQL_GRANT_COPY("pg_catalog.pg_start_backup(text, boolean,"\
	    " boolean), pg_catalog.pg_stop_backup(boolean, boolean)")

/* --- Promotion and checkpoints -------------------------------------------- */

/* Returns at once; then ask PROBE_SQL_IS_OPEN.  (Its own wait would look
 * every 100 ms only.) */
#define PROBE_SQL_PROMOTE	"SELECT pg_promote(false)"

/* open (t/f), timeline (8 hex digits, NULL before), flush LSN (NULL before).
 * The timeline comes from the WAL that is being written. */
#define PROBE_SQL_IS_OPEN						\
	"SELECT NOT pg_is_in_recovery(),"				\
	" CASE WHEN NOT pg_is_in_recovery()"				\
	"  THEN substr(pg_walfile_name(pg_current_wal_lsn()), 1, 8) END," \
	" CASE WHEN NOT pg_is_in_recovery()"				\
	"  THEN pg_current_wal_flush_lsn() END"

/* Slow: for lane PROBE_SLOW.  On a standby, a restartpoint. */
#define PROBE_SQL_CHECKPOINT	"CHECKPOINT"

/*
 * Of a logical slot s of a primary: do standbys keep a copy?  From 17 on, of
 * those with failover = true; but 19 has such slots with wal_level = replica as
 * well, and then nothing is set for it.
 */
#define PROBE_SQL_SLOT_IS_COPIED					\
	"(coalesce(pg_catalog.to_jsonb(s) ->> 'failover', '') = 'true'"	\
	" AND pg_catalog.current_setting('wal_level') = 'logical')"

/* --- Settings ------------------------------------------------------------- */

/* ALTER SYSTEM RESET of one of owned.conf's; -1 for any other name. */
int	probe_sql_reset_setting(const char *name, char *sql, size_t size,
	    char *errmsg);

/*
 * line_number, error, file_name: what is wrong in the pg_hba.conf on disk, in
 * the user's file where it comes from there; no rows: the next reload takes it.
 * A line that PostgreSQL understands and only warns of (hostssl without ssl)
 * has a type.
 */
#define PROBE_SQL_HBA_WRONG	"(error IS NOT NULL AND type IS NULL)"
/*
 * The error repeats the word that is wrong, which may be part of an LDAP or RADIUS
 * secret.  That word stays only in the errors about other fields.
 */
#define PROBE_SQL_HBA_ERROR						\
	"CASE WHEN error ~ '^(invalid (authentication method|CIDR|IP)|"	\
	"authentication (method|option) \")[^=]*$'"			\
	" THEN error ELSE pg_catalog.regexp_replace(error,"		\
	" ':? ?\".*|: .*', ' [secret]') END"
#define PROBE_SQL_HBA_ERRORS						\
	"WITH lines AS (SELECT number, line FROM regexp_split_to_table("\
	"  pg_read_file(current_setting('hba_file')), '\\n')"		\
	"  WITH ORDINALITY AS l (line, number)),"			\
	" begins AS (SELECT number,"					\
	"  coalesce(substring(line FROM '^# From line (\\d+)')::int, 1)" \
	"   AS first, substring(line FROM '\"(.*)\"') AS file FROM lines" \
	"  WHERE line ~ '^# From (here on|line \\d+ of)')"		\
	" SELECT coalesce(r.line_number - b.number - 1 + b.first,"	\
	"  r.line_number), " PROBE_SQL_HBA_ERROR ", coalesce(b.file,"	\
	"  to_jsonb(r) ->> 'file_name', current_setting('hba_file'))"	\
	" FROM pg_hba_file_rules() r LEFT JOIN LATERAL (SELECT * FROM begins" \
	"  WHERE number < r.line_number AND coalesce("			\
	"   to_jsonb(r) ->> 'file_name', current_setting('hba_file')) ="\
	"   current_setting('hba_file')"				\
	"  ORDER BY number DESC LIMIT 1) b ON true"			\
	" WHERE " PROBE_SQL_HBA_WRONG " ORDER BY r.line_number"

/* --- Replay --------------------------------------------------------------- */

/*
 * Ends the sessions that replay may be waiting for: those that hold its lock,
 * those with a snapshot, or for a buffer or a tablespace every transaction.  Young
 * transactions may yet end by themselves.  pid of each; no rows when nothing is in
 * the way.
 *
 * Replay of DROP DATABASE, and from version 19 on every promotion, waits until all
 * processes have accepted a barrier.  One that waits for a password does not.  It
 * has a transaction but no database, and before version 18 no activity at all.
 * Nor does a session accept it while its client does not read.
 */
#define PROBE_SQL_END_BLOCKERS						\
	"SELECT b.pid, pg_terminate_backend(b.pid)" \
	" FROM pg_stat_get_activity(NULL) b, pg_stat_get_activity(NULL) s" \
	" WHERE s.backend_type = 'startup' AND b.datid IS NOT NULL" \
	"  AND (s.wait_event ~ '^(RecoveryConflict|ProcSignalBarrier)'" \
	"   OR s.wait_event_type IN ('Lock', 'BufferPin', 'Buffer'))" \
	"  AND (b.application_name, pg_get_userbyid(b.usesysid)) <>" \
	"   (current_setting('application_name'), session_user)" \
	"  AND coalesce(b.xact_start < now() - interval '0.2 s', true)" \
	"  AND CASE s.wait_event WHEN 'RecoveryConflictSnapshot'" \
	"   THEN b.backend_xmin IS NOT NULL" \
	"  WHEN 'ProcSignalBarrier' THEN b.wait_event = 'ClientWrite'" \
	"  WHEN 'relation' THEN b.pid IN (SELECT h.pid FROM " PROBE_SQL_LOCKS " h" \
	"   JOIN " PROBE_SQL_LOCKS " w USING (database, relation)" \
	"   WHERE h.granted AND NOT w.granted" \
	"    AND w.mode = 'AccessExclusiveLock')" \
	"  ELSE b.pid IN (SELECT pid FROM " PROBE_SQL_LOCKS " v" \
	"   WHERE locktype = 'virtualxid') END" \
	" UNION ALL SELECT l.pid, pg_terminate_backend(l.pid)" \
	" FROM " PROBE_SQL_LOCKS " l" \
	" WHERE l.locktype = 'virtualxid' AND l.granted" \
	"  AND EXISTS (SELECT FROM pg_stat_get_activity(NULL)" \
	"   WHERE backend_type = 'startup'" \
	"    AND wait_event = 'ProcSignalBarrier')" \
	"  AND l.pid NOT IN (SELECT pid FROM pg_stat_get_activity(NULL)" \
	"   WHERE state IS DISTINCT FROM 'starting')"

/*
 * The name of a WAL file of the highest timeline.  A timeline without a history file
 * is what a killed promotion leaves behind, and PostgreSQL never reads it.
 */
#define PROBE_SQL_LAST_FILE						\
	"WITH w AS MATERIALIZED (SELECT name FROM pg_ls_waldir())"	\
	" SELECT max(name) FROM w WHERE name ~ '^[0-9A-F]{24}$'"	\
	"  AND (name LIKE '00000001%'"					\
	"   OR left(name, 8) || '.history' IN (SELECT name FROM w))"

/* For execute_parse_place(); the caller appends whether replay waits for WAL. */
#define PROBE_SQL_PLACE							\
	"SELECT pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn(), "	\
	"(SELECT timeline_id FROM pg_control_checkpoint()), "		\
	"(SELECT min_recovery_end_timeline FROM pg_control_recovery()), " \
	"(" PROBE_SQL_LAST_FILE "), "

/* True if this server's archiver does something with a WAL file. */
#define PROBE_SQL_ARCHIVES						\
	"current_setting('archive_mode') <> 'off'"			\
	" AND (current_setting('archive_command') ~ '%'"		\
	"  OR current_setting('archive_library', true) <> '')"

/* --- Synchronous standbys ------------------------------------------------- */

/* A commit that has to wait for the list: on lane PROBE_COMMIT alone. */
#define PROBE_SQL_COMMIT						\
	"SELECT pg_logical_emit_message(true, 'failoverd', '')"

/*
 * A commit waits for standbys only if its transaction has written WAL.  A row lock
 * does, and neither changes data nor reaches logical decoding.  wal_reader.c knows
 * the commit by the catalog's tablespace, which no VACUUM FULL changes.
 */
#define PROBE_SQL_OWN_COMMIT						\
	"SET synchronous_commit = on;"					\
	" SELECT FROM pg_tablespace WHERE oid = 1664 FOR KEY SHARE"

/*
 * No user's: our sessions may have come in as another superuser than this.  Role
 * 10 is the first superuser, whose rights every other one has.
 */
#define PROBE_SQL_IS_OURS	"pg_has_role(usesysid, 10::oid, 'USAGE')"

/* On another lane meanwhile: pid of it, when it waits. */
#define PROBE_SQL_COMMIT_WAITS						\
	"SELECT pid FROM pg_stat_get_activity(NULL)"				\
	" WHERE application_name = 'failoverd_commit'"			\
	"  AND wait_event = 'SyncRep' AND " PROBE_SQL_IS_OURS

#endif
