/*
 * probe_statements.h - the statements with which probe_test.c sets up and
 * inspects its servers.
 */
#ifndef FAILOVERD_PROBE_STATEMENTS_H
#define FAILOVERD_PROBE_STATEMENTS_H

/* $1 name.  Makes it if it is missing, with WAL reserved at once.  No rows
 * when it was there. */
#define PROBE_SQL_SLOT_CREATE                                                  \
	"SELECT slot_name, lsn"                                                \
	" FROM pg_create_physical_replication_slot($1::name, true)"            \
	" WHERE NOT EXISTS (SELECT FROM pg_replication_slots"                  \
	"  WHERE slot_name = $1::name)"

/* $1 name.  No rows when there is none; an active one is an error (55006). */
#define PROBE_SQL_SLOT_DROP                                                    \
	"SELECT pg_drop_replication_slot(slot_name)"                           \
	" FROM pg_replication_slots WHERE slot_name = $1::name"

/* slot_name, active (t/f), restart_lsn, wal_status, bytes of WAL it keeps;
 * ours only. */
#define PROBE_SQL_SLOTS                                                        \
	"SELECT slot_name, active, restart_lsn, wal_status,"                   \
	" pg_wal_lsn_diff(CASE WHEN pg_is_in_recovery()"                       \
	"  THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_lsn() END,"       \
	"  restart_lsn)::bigint"                                               \
	" FROM pg_replication_slots WHERE slot_type = 'physical'"              \
	"  AND slot_name ~ '^failoverd_' ORDER BY slot_name"

/* $1 name, $2 LSN: lets go of WAL before it, never beyond what this node has
 * itself; no rows when there is nothing to do. */
#define PROBE_SQL_SLOT_ADVANCE                                                 \
	"SELECT a.end_lsn FROM pg_replication_slots s,"                        \
	" LATERAL (SELECT LEAST($2::pg_lsn, CASE WHEN pg_is_in_recovery()"     \
	"  THEN pg_last_wal_replay_lsn()"                                      \
	"  ELSE pg_current_wal_flush_lsn() END) AS lsn OFFSET 0) t,"           \
	" LATERAL pg_replication_slot_advance(s.slot_name, t.lsn) a"           \
	" WHERE s.slot_name = $1::name AND NOT s.active"                       \
	"  AND s.restart_lsn < t.lsn"

#define PROBE_SQL_SWITCH_WAL "SELECT pg_switch_wal()"

/* name, effective setting, sourcefile (NULL: command line or default),
 * pending_restart (t/f); every setting of owned.conf.  A sourcefile that is
 * postgresql.auto.conf defeats us: probe_sql_reset_setting(). */
#define PROBE_SQL_SETTINGS                                                     \
	"SELECT name, setting, sourcefile, pending_restart"                    \
	" FROM pg_settings WHERE name IN ('primary_conninfo',"                 \
	" 'primary_slot_name', 'restore_command',"                             \
	" 'synchronous_standby_names', 'hot_standby',"                         \
	" 'recovery_target_timeline', 'archive_command',"                      \
	" 'restart_after_crash', 'hba_file', 'wal_log_hints',"                 \
	" 'wal_receiver_status_interval',"                                     \
	" 'wal_retrieve_retry_interval', 'wal_level', 'port')"                 \
	" ORDER BY name"

/* The three that the seal and the cover look at, quick: primary_conninfo,
 * restore_command, synchronous_standby_names as in force in this session. */
#define PROBE_SQL_UPSTREAM                                                     \
	"SELECT current_setting('primary_conninfo'),"                          \
	" current_setting('restore_command'),"                                 \
	" current_setting('synchronous_standby_names')"

/* name, error of settings on disk that a reload would not take. */
#define PROBE_SQL_CONF_ERRORS                                                  \
	"SELECT coalesce(name, sourcefile), error FROM pg_file_settings"       \
	" WHERE error IS NOT NULL"                                             \
	" AND error <> 'setting could not be applied'"

/*
 * One row: wait_event of the startup process ('' when it works; NULL on a
 * primary), replay paused (t/f), receive LSN (NULL unknown), replay LSN, and
 * the greater of the two.
 */
#define PROBE_SQL_REPLAY                                                       \
	"SELECT (SELECT coalesce(wait_event, '') FROM pg_stat_activity"        \
	"  WHERE backend_type = 'startup'),"                                   \
	" CASE WHEN pg_is_in_recovery()"                                       \
	"  THEN pg_is_wal_replay_paused() END,"                                \
	" pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn(),"                \
	" greatest(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn())"

/* Ends a pause; no rows when there is none. */
#define PROBE_SQL_REPLAY_RESUME                                                \
	"SELECT pg_wal_replay_resume() WHERE CASE WHEN"                        \
	" pg_is_in_recovery() THEN pg_is_wal_replay_paused() ELSE false END"

/* Per walsender: pid, application_name, state, sync_state, sync_priority
 * (from the walsender's own copy of the list), flush LSN. */
#define PROBE_SQL_WALSENDERS                                                   \
	"SELECT pid, application_name, state, sync_state, sync_priority,"      \
	" flush_lsn FROM pg_stat_replication ORDER BY application_name, pid"

/* Afterwards: ends it, no user's. */
#define PROBE_SQL_COMMIT_END                                                   \
	"SELECT pg_terminate_backend(pid) FROM pg_stat_activity"               \
	" WHERE application_name = 'failoverd_commit' AND " PROBE_SQL_IS_OURS

/* Bytes of everything, tablespaces included. */
#define PROBE_SQL_DATA_BYTES                                                   \
	"SELECT sum(pg_tablespace_size(oid))::bigint FROM pg_tablespace"

#endif
