/*
 * probe_ask.c - defines the queries of a probe and parses their results.
 *
 * This file decides which queries a probe runs.  Values that change constantly
 * are read at every probe.  Lists cost ten times as much, so they are read only
 * periodically, or when a result leaves a question open.  Only a query that may
 * fail reads a catalog; probe_sql.h has the reason.
 */
#include "probe_ask.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/shorten.h"
#include "core/texts.h"
#include "core/wal_end.h"
#include "core/wal_file.h"
#include "postgres/probe_sql.h"

#define RARE_MS	    5000
#define WANTED_MS   2000
#define PAGE_HEADER 40 /* bytes in the longest WAL page header */

/* Up to these ages, wraparound_sql cannot find anything. */
#define OLD_XID_AGE	  1000000000
#define OLD_MULTIXACT_AGE 1000000

#define FIELD_END '\x1f'
#define ROW_END	  '\x1e'

#define BIT(question) (1u << (question))

/* ---- queries ---- */

/* The first columns of both the primary's and the standby's query. */
enum common {
	C_RECOVERY,
	C_WALSENDERS,
	C_SYNC_NAMES,
	C_LOADED,
	C_REPLAY_TIME,
	C_COMMON
};

#define SQL_COMMON                                                             \
	"SELECT pg_is_in_recovery(),"                                          \
	" (SELECT string_agg(concat(pid, E'\\x1f', state, E'\\x1f',"           \
	"   sent_lsn, E'\\x1f', write_lsn, E'\\x1f', flush_lsn, E'\\x1f',"     \
	"   replay_lsn, E'\\x1f',"                                             \
	"   (date_part('epoch', write_lag) * 1000)::bigint, E'\\x1f',"         \
	"   (date_part('epoch', flush_lag) * 1000)::bigint, E'\\x1f',"         \
	"   (date_part('epoch', replay_lag) * 1000)::bigint, E'\\x1f',"        \
	"   sync_state, E'\\x1f', sync_priority), E'\\x1e')"                   \
	"  FROM pg_stat_get_wal_senders()),"                                   \
	" current_setting('synchronous_standby_names'),"                       \
	" (date_part('epoch', pg_conf_load_time()) * 1000000)::bigint,"        \
	" (date_part('epoch', pg_last_xact_replay_timestamp())"                \
	"  * 1000000)::bigint,"

enum standby {
	S_REPLAY = C_COMMON,
	S_RECEIVE,
	S_PAUSED,
	S_CHECKPOINT_TLI,
	S_RECOVERY_TLI,
	S_STATUS,
	S_TLI,
	S_HOST,
	S_PORT,
	S_RESTORES,
	S_COUNT
};

/*
 * A standby's timeline is the highest of the timelines that it has replayed,
 * that it receives and, if it is not receiving, that its WAL file names show.
 * During a timeline switch, an LSN must not be read later than the timeline
 * reported with it.  So the replay LSN is read first, and the receive LSN is
 * read together with its timeline.  A streaming standby cannot have replayed a
 * later timeline than the one it receives.
 */
#define SQL_STANDBY                                                            \
	" one.replay, coalesce(r.flushed_lsn, pg_last_wal_receive_lsn()),"     \
	" CASE WHEN pg_is_in_recovery() THEN pg_is_wal_replay_paused() END,"   \
	" CASE WHEN r.status IS DISTINCT FROM 'streaming'"                     \
	"  AND pg_is_in_recovery()"                                            \
	"  THEN (pg_control_checkpoint()).timeline_id END,"                    \
	" CASE WHEN r.status IS DISTINCT FROM 'streaming'"                     \
	"  AND pg_is_in_recovery()"                                            \
	"  THEN (pg_control_recovery()).min_recovery_end_timeline END,"        \
	" r.status, r.received_tli, r.sender_host, r.sender_port,"             \
	" current_setting('restore_command') <> ''"                            \
	" FROM (SELECT pg_last_wal_replay_lsn() AS replay) one"                \
	" LEFT JOIN pg_stat_get_wal_receiver() r ON true"

enum primary {
	P_TIMELINE = C_COMMON,
	P_INSERT,
	P_FLUSH,
	P_COUNT
};

/*
 * A primary's timeline is taken from the name of its current WAL file, because
 * pg_control is updated only at the next checkpoint.
 */
#define SQL_PRIMARY                                                            \
	" substr(pg_walfile_name(pg_current_wal_insert_lsn()), 1, 8),"         \
	" pg_current_wal_insert_lsn(), pg_current_wal_flush_lsn()"

#define SQL_NAMES                                                              \
	"SELECT string_agg(concat(pid, E'\\x1f', application_name),"           \
	"  E'\\x1e') FROM " PROBE_SQL_SENDERS

/*
 * The process that holds WALWriteLock waits for a write or sync, and all others
 * wait for the lock.
 */
#define SQL_WAITS                                                              \
	"SELECT EXISTS (SELECT FROM pg_stat_get_activity(NULL)"                \
	"  WHERE lower(wait_event) IN ('walsync', 'walwrite',"                 \
	"   'walwritelock', 'walinitsync', 'walinitwrite'))"

/* clang-format off */
/*
 * The second column is true if replay waits for a session.  Replay shows no event
 * while it waits for one that it has cancelled, and whose client does not read.
 */
#define SQL_REPLAY							\
	"WITH a AS (SELECT backend_type, wait_event, wait_event_type"	\
	"  FROM pg_stat_get_activity(NULL))"				\
	" SELECT max(wait_event), bool_or(coalesce("			\
	"  wait_event ~ '^(RecoveryConflict|ProcSignalBarrier)'"	\
	"   OR wait_event_type IN ('Lock', 'BufferPin', 'Buffer'),"	\
	"  EXISTS (SELECT FROM a WHERE wait_event = 'ClientWrite')))"	\
	" FROM a WHERE backend_type = 'startup'"

/*
 * The databases that are being dropped, renamed, moved or copied.  The locks are
 * listed only while such a statement may be running.
 */
#define SQL_TAKEN							\
	"(SELECT objid FROM " PROBE_SQL_LOCKS " l WHERE locktype = 'object'" \
	"  AND classid = 1262 AND granted"				\
	"  AND mode IN ('ShareLock', 'AccessExclusiveLock')"		\
	"  AND EXISTS (SELECT FROM pg_stat_get_activity(NULL)"		\
	"   WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()" \
	"    AND (state = 'disabled' OR state = 'active'"		\
	"     AND query ~* '(create|drop|alter)\\s+database')))"

/*
 * Such a statement fails unless other sessions leave the database within 5 s, and a
 * smart shutdown waits for all sessions.  The query ends the other sessions of
 * failoverd then, including those of other nodes and of a role that was dropped.
 */
#define SQL_WANTED							\
	"WITH taken AS MATERIALIZED " SQL_TAKEN ","			\
	" me AS MATERIALIZED (SELECT datid IN (TABLE taken) AS wanted,"	\
	"  coalesce(pg_read_binary_file('postmaster.pid', 0, 8192, true), '')" \
	"   LIKE E'%\\nstopping%' AS stopping"				\
	"  FROM pg_stat_get_activity(pg_backend_pid()))"		\
	" SELECT wanted, stopping, CASE WHEN stopping OR EXISTS (TABLE taken)" \
	"  THEN (SELECT count(pg_terminate_backend(pid))"		\
	"   FROM pg_stat_get_activity(NULL) WHERE pid <> pg_backend_pid()" \
	"    AND backend_type = 'client backend'"			\
	"    AND (stopping OR datid IN (TABLE taken))"			\
	"    AND (application_name = '" PROBE_NAME "'"			\
	"     OR application_name ~ '^failoverd_'"			\
	"      AND pg_get_userbyid(usesysid) ~ '^unknown [(]OID='"	\
	"     OR pg_get_userbyid(usesysid) IN ('" AGENT_ROLE "',"	\
	"      '" REPLICATION_ROLE "'))) END FROM me"
/* clang-format on */

/*
 * Lists the databases and tablespaces whose files must exist.  DROP removes the
 * files before it commits, and a delayed standby replays the commit much later;
 * xmax shows that the row is being deleted.  A connection limit of -2 marks an
 * interrupted DROP DATABASE.  Temporary tablespaces are skipped, because they
 * may be on disks that a reboot empties.
 */
#define SQL_CATALOG                                                            \
	"(SELECT string_agg(concat(spc, '/', db), ' ') FROM ("                 \
	"  SELECT dattablespace AS spc, oid AS db FROM pg_database"            \
	"   WHERE datallowconn AND datconnlimit <> -2 AND xmax = '0'"          \
	"  UNION ALL SELECT oid, 0 FROM pg_tablespace"                         \
	"   WHERE oid >= 16384 AND xmax = '0' AND spcname <> ALL ("            \
	"    string_to_array(translate(current_setting('temp_tablespaces'),"   \
	"     ' \"', ''), ','))"                                               \
	"  ORDER BY 2, 1) entries)"

/*
 * max_connections limits only client backends.  reserved_connections exists
 * from version 16 on.
 *
 * Transactions are counted by their IDs, which only those that write receive.
 * pg_stat_database would also count the agent's own queries, and before version
 * 15 reading it can wait ten seconds for the statistics collector.
 */
#define SQL_ACTIVITY                                                           \
	" (SELECT count(*) FROM pg_stat_get_activity(NULL)"                    \
	"  WHERE backend_type = 'client backend'),"                            \
	" current_setting('max_connections'),"                                 \
	" current_setting('superuser_reserved_connections')::int"              \
	"  + coalesce(current_setting('reserved_connections', true)::int, 0)," \
	" CASE WHEN NOT pg_is_in_recovery()"                                   \
	"  THEN pg_snapshot_xmax(pg_current_snapshot()) END"

enum rare {
	R_CONNECTIONS,
	R_MAX_CONNECTIONS,
	R_RESERVED,
	R_XID_COUNT,
	R_LOST_SLOTS,
	R_LOGICAL,
	R_COUNT
};

enum catalogs {
	K_FILES,
	K_XID_AGE,
	K_MULTIXACT_AGE,
	K_COMMITS,
	K_ROLLBACKS,
	K_DATABASES,
	K_ALL_DATABASES,
	K_IDENT,
	K_ROLE,
	K_KEPT_ROLES,
	K_COUNT
};

/* clang-format off */
#define SQL_RARE							\
	"SELECT " SQL_ACTIVITY ","					\
	" CASE WHEN NOT pg_is_in_recovery() THEN"			\
	"  (SELECT string_agg(substr(slot_name, 11), ' ')"		\
	"   FROM pg_get_replication_slots()"					\
	"   WHERE wal_status = 'lost' AND slot_name LIKE 'failoverd\\_%') END," \
	/* From 17 on, standbys keep a copy of slots with failover = true. */ \
	/* Such a copy is a temporary slot until it has caught up. */ \
	" (SELECT string_agg(slot_name, ', ' ORDER BY slot_name)"	\
	"   FROM pg_get_replication_slots() s WHERE slot_type = 'logical'"	\
	"    AND CASE WHEN pg_is_in_recovery() THEN to_jsonb(s) ->> 'synced'" \
	"      = 'true' AND (temporary"					\
	"       OR to_jsonb(s) ->> 'invalidation_reason' IS NOT NULL)"	\
	"     ELSE NOT temporary"					\
	"      AND NOT " PROBE_SQL_SLOT_IS_COPIED " END)"

/* Before version 15 the sums are null; SQL_ACTIVITY has the reason. */
#define SQL_TOTALS							\
	"(SELECT max(age(datfrozenxid)), max(mxid_age(datminmxid)),"	\
	"  sum(pg_stat_get_db_xact_commit(oid)) FILTER (WHERE is_cheap)," \
	"  sum(pg_stat_get_db_xact_rollback(oid)) FILTER (WHERE is_cheap)" \
	" FROM pg_database, (SELECT current_setting('server_version_num')::int" \
	"  >= 150000) v (is_cheap) WHERE datconnlimit <> -2) totals"

#define SQL_CATALOGS							\
	"SELECT " SQL_CATALOG ", totals.*,"				\
	" (SELECT string_agg(datname, E'\\x1e') FROM (SELECT datname"	\
	"   FROM pg_database WHERE datallowconn AND NOT datistemplate"	\
	/* A login to a database that is being copied would wait. */	\
	"    AND (current_database() = 'postgres' OR oid NOT IN " SQL_TAKEN ")" \
	"   ORDER BY datname <> 'postgres', oid LIMIT 4) d),"		\
	/* A name has no fixed encoding, and must not be converted. */	\
	" (SELECT string_agg(concat(oid,"				\
	"   ' ', encode(replace(datname, chr(92), repeat(chr(92), 2))::bytea," \
	"   'hex')), ' ' ORDER BY oid) FROM (SELECT oid, datname"	\
	"  FROM pg_database WHERE datallowconn AND datconnlimit <> -2"	\
	"   AND (pg_is_in_recovery() OR NOT datistemplate)"		\
	"  ORDER BY datname <> 'postgres', oid"				\
	"  OFFSET CASE WHEN pg_is_in_recovery() THEN 0 ELSE 4 END) d),"	\
	" (SELECT current_setting('ident_file') FROM pg_roles"		\
	"   WHERE rolname = '" AGENT_ROLE "' AND rolsuper AND rolcanlogin)," \
	/* The privileges that failover-copy and pg_rewind need. */	\
	" CASE WHEN NOT pg_is_in_recovery() THEN EXISTS (SELECT"	\
	"  FROM pg_roles r WHERE rolname = '" REPLICATION_ROLE "'"	\
	"   AND rolcanlogin AND rolreplication"				\
	"   AND has_database_privilege(r.oid, current_database(), 'CONNECT')" \
	"   AND has_function_privilege(r.oid,"				\
	"    'pg_read_binary_file(text,bigint,bigint,boolean)', 'EXECUTE')" \
	"   AND has_function_privilege(r.oid,"				\
	"    'pg_ls_dir(text,boolean,boolean)', 'EXECUTE')"		\
	"   AND has_function_privilege(r.oid,"				\
	"    'pg_stat_file(text,boolean)', 'EXECUTE')) END,"		\
	LOCKS_SQL_KEEP_ROLES " FROM " SQL_TOTALS
/* clang-format on */

enum instance {
	I_SYSTEM,
	I_SEGMENT,
	I_STARTED,
	I_COUNT
};

#define SQL_INSTANCE                                                           \
	"SELECT (pg_control_system()).system_identifier,"                      \
	" pg_size_bytes(current_setting('wal_segment_size')),"                 \
	" (extract(epoch FROM pg_postmaster_start_time()) * 1000000)::bigint"

enum setting {
	T_ALTERED,
	T_PENDING,
	T_COUNT
};

/* clang-format off */
#define SQL_SETTINGS							\
	/* PROBE_ALTERED_MAX holds eight names; later probes get the rest. */ \
	"SELECT (SELECT string_agg(name, ' ')"				\
	" FROM (SELECT name FROM pg_show_all_settings()"		\
	"  WHERE sourcefile ~ '/postgresql[.]auto[.]conf$'"		\
	"  AND name IN ('primary_conninfo', 'primary_slot_name',"	\
	"   'restore_command', 'archive_command', 'archive_library',"	\
	"   'synchronous_standby_names', 'restart_after_crash',"	\
	"   'recovery_target_timeline', 'wal_receiver_status_interval',"	\
	"   'wal_retrieve_retry_interval', 'recovery_min_apply_delay',"	\
	"   'promote_trigger_file', 'idle_replication_slot_timeout',"	\
	"   'sync_replication_slots', 'synchronized_standby_slots')"	\
	"  LIMIT 8) altered),"						\
	" (SELECT string_agg(concat(s.name, ' ', s.setting, ' -> ',"	\
	"   coalesce(f.setting, s.boot_val)), ', '"			\
	"   ORDER BY s.name NOT IN ('max_connections',"			\
	"    'max_worker_processes', 'max_wal_senders',"		\
	"    'max_prepared_transactions', 'max_locks_per_transaction')," \
	"   s.name)"							\
	"  FROM pg_show_all_settings() s LEFT JOIN LATERAL (SELECT setting"	\
	"   FROM pg_show_all_file_settings() WHERE name = s.name"	\
	"   ORDER BY seqno DESC LIMIT 1) f ON true"			\
	/* PostgreSQL 13 keeps the agent's restore_command, to no harm. */ \
	"  WHERE s.pending_restart AND s.name <> 'restore_command'"	\
	/* Skip command-line settings and unchanged defaults, because a */ \
	/* restart would not change them. */				\
	"   AND s.source <> 'command line' AND (f.setting IS NOT NULL"	\
	"    OR s.boot_val IS DISTINCT FROM s.setting))"
/* clang-format on */

/*
 * Returns the fields of struct report_wraparound, or nulls.  The limits are
 * those of SetTransactionIdLimit() and SetMultiXactIdLimit(), less 100 because
 * the server's oldest ID can lag behind the catalog.  An age is no concern
 * until autovacuum has had its chance.  Before version 19, multixact members
 * fill at most 82,040 files, of which the first and the last are partly free.
 */
static const char wraparound_sql[] =
    "SELECT counter, greatest(most - used, 0), datname, (SELECT name FROM ("
    "  SELECT format('prepared transaction %L', gid), age(transaction)"
    "   FROM pg_prepared_xact()"
    "  UNION ALL SELECT 'replication slot ' || slot_name,"
    "   greatest(age(xmin), age(catalog_xmin)) FROM pg_get_replication_slots()"
    "  UNION ALL SELECT backend_type || ' with pid ' || pid,"
    "   greatest(age(backend_xid), age(backend_xmin))"
    "   FROM pg_stat_get_activity(NULL) WHERE pid <> pg_backend_pid()"
    "    AND backend_type <> 'autovacuum worker') h (name, held)"
    "  WHERE held > 0 ORDER BY held DESC, name LIMIT 1)"
    " FROM int4(current_setting('server_version_num')::numeric) AS v"
    " LEFT JOIN LATERAL (SELECT * FROM pg_database, LATERAL (VALUES"
    "  ('transaction IDs', age(datfrozenxid), age(datfrozenxid),"
    "   2147483547 - CASE WHEN v < 140000 THEN 1e6 ELSE 3e6 END,"
    "   current_setting('autovacuum_freeze_max_age')::int + 1e8),"
    "  ('multixact IDs', mxid_age(datminmxid), mxid_age(datminmxid),"
    "   2147483547 - CASE WHEN v < 140000 THEN 100 ELSE 3e6 END,"
    "   current_setting('autovacuum_multixact_freeze_max_age')::int + 1e8),"
    "  ('multixact members', mxid_age(datminmxid), (SELECT 52352 * count(*)"
    "    FROM pg_ls_dir('pg_multixact/members', true, false)"
    "    WHERE v < 190000), 52352 * 82038::bigint, 3.3e9))"
    "   c (counter, age, used, most, usual)"
    "  WHERE datconnlimit <> -2 AND used > greatest(usual, 1e9)"
    "  ORDER BY most - used, age DESC, oid DESC LIMIT 1) worst ON true";

const struct ask_text ask_texts[QUESTIONS] = {
	[ASK_LOCKS] = { "failoverd_locks", LOCKS_SQL, LOCKS_COLUMNS },
	[ASK_STANDBY] = { "failoverd_standby", SQL_COMMON SQL_STANDBY,
	    S_COUNT },
	[ASK_PRIMARY] = { "failoverd_primary", SQL_COMMON SQL_PRIMARY,
	    P_COUNT },
	[ASK_NAMES] = { "failoverd_names", SQL_NAMES, 1 },
	[ASK_WAITS] = { "failoverd_waits", SQL_WAITS, 1 },
	[ASK_REPLAY] = { "failoverd_replay", SQL_REPLAY, 2 },
	[ASK_FILES] = { "failoverd_files", PROBE_SQL_LAST_FILE, 1 },
	[ASK_INSTANCE] = { "failoverd_instance", SQL_INSTANCE, I_COUNT },
	[ASK_WANTED] = { "failoverd_wanted", SQL_WANTED, 3 },
	[ASK_RARE] = { "failoverd_rare", SQL_RARE, R_COUNT },
	[ASK_CATALOGS] = { "failoverd_catalogs", SQL_CATALOGS, K_COUNT },
	[ASK_UNLOCKED] = { "failoverd_unlocked", LOCKS_SQL_TRY, 1 },
	[ASK_MOST_LOCKS] = { "failoverd_most_locks", LOCKS_SQL_MOST, 2 },
	[ASK_SETTINGS] = { "failoverd_settings", SQL_SETTINGS, T_COUNT },
	[ASK_WRAPAROUND] = { "failoverd_wraparound", wraparound_sql, 4 },
};

/* ---- parsing results ---- */

static const char *
column_text(const PGresult *result, int column)
{
	return PQgetvalue(result, 0, column);
}

static bool
column_bool(const PGresult *result, int column)
{
	return column_text(result, column)[0] == 't';
}

static lsn_t
column_lsn(const PGresult *result, int column)
{
	lsn_t lsn;

	(void)lsn_parse(column_text(result, column), &lsn);
	return lsn;
}

static uint32_t
column_u32(const PGresult *result, int column, int base)
{
	return (uint32_t)strtoul(column_text(result, column), NULL, base);
}

/* Copies the text up to the next separator, and advances *at past the field. */
static void
next_field(const char **at, char *field, size_t size)
{
	size_t len = 0;

	for (; **at != '\0' && **at != FIELD_END && **at != ROW_END; (*at)++)
		if (len + 1 < size)
			field[len++] = **at;
	field[len] = '\0';
	if (**at == FIELD_END)
		(*at)++;
}

static enum sync_state
parse_sync(const char *text)
{
	if (strcmp(text, "sync") == 0)
		return SYNC_SYNC;
	if (strcmp(text, "quorum") == 0)
		return SYNC_QUORUM;
	if (strcmp(text, "potential") == 0)
		return SYNC_POTENTIAL;
	return strcmp(text, "async") == 0 ? SYNC_ASYNC : SYNC_NONE;
}

static const struct ask_name *
find_name(const struct ask *ask, uint32_t pid)
{
	uint32_t i;

	for (i = 0; i < ask->name_count; i++)
		if (ask->names[i].pid == pid)
			return &ask->names[i];
	return NULL;
}

/*
 * Maps a walsender to a member.  This is repeated at every probe, because a
 * node may become a member after its walsender has started.
 */
static void
name_walsender(struct ask *ask, uint32_t pid, struct walsender *walsender)
{
	const struct ask_name *name = find_name(ask, pid);

	ask->unnamed += name == NULL;
	if (name != NULL && name->node[0] != '\0' && ask->member != NULL) {
		walsender->member_id = ask->member(ask->arg, name->node);
		walsender->incarnation = name->incarnation;
	}
}

static void
parse_walsender(struct ask *ask, const char **at, struct walsender *walsender)
{
	char field[128];
	lsn_t *const lsns[] = { &walsender->sent, &walsender->write,
		&walsender->flush, &walsender->replay };
	uint32_t *const lags[] = { &walsender->write_lag_ms,
		&walsender->flush_lag_ms, &walsender->replay_lag_ms };
	unsigned long priority;
	size_t i;

	memset(walsender, 0, sizeof(*walsender));
	next_field(at, field, sizeof(field));
	name_walsender(ask, (uint32_t)strtoul(field, NULL, 10), walsender);
	next_field(at, field, sizeof(field));
	walsender->streaming = strcmp(field, "streaming") == 0;
	ask->is_unprivileged |= field[0] == '\0';
	for (i = 0; i < COUNT_OF(lsns); i++) {
		next_field(at, field, sizeof(field));
		(void)lsn_parse(field, lsns[i]);
	}
	for (i = 0; i < COUNT_OF(lags); i++) {
		next_field(at, field, sizeof(field));
		*lags[i] = (uint32_t)strtoul(field, NULL, 10);
	}
	next_field(at, field, sizeof(field));
	walsender->sync = (uint8_t)parse_sync(field);
	next_field(at, field, sizeof(field));
	priority = strtoul(field, NULL, 10);
	walsender->sync_priority = priority > 255 ? 255 : (uint8_t)priority;
}

/*
 * Parses the list of walsenders.  If there are more than a report can hold,
 * members take priority.  The names are queried again whenever a walsender
 * starts or exits, because a new one may reuse the pid.
 */
static void
parse_walsenders(struct ask *ask, const char *at)
{
	struct sample *sample = &ask->next;
	struct walsender walsender;
	uint32_t i, count = 0;

	sample->walsender_count = 0;
	ask->unnamed = 0;
	ask->is_unprivileged = false;
	for (; *at != '\0'; count++) {
		parse_walsender(ask, &at, &walsender);
		while (*at != '\0' && *at != ROW_END)
			at++;
		if (*at == ROW_END)
			at++;
		i = sample->walsender_count;
		if (i == WALSENDERS_MAX && walsender.member_id != 0)
			for (i = 0; i < WALSENDERS_MAX &&
			     sample->walsenders[i].member_id != 0;
			     i++)
				;
		if (i == WALSENDERS_MAX)
			continue;
		sample->walsenders[i] = walsender;
		if (i == sample->walsender_count)
			sample->walsender_count++;
	}
	if ((ask->unnamed > 0 || count != ask->name_count) && !ask->has_names)
		ask->due |= BIT(ASK_NAMES);
}

static void
take_names(struct ask *ask, const char *at)
{
	struct ask_name *name = ask->names;
	char field[128];

	memset(ask->names, 0, sizeof(ask->names));
	while (*at != '\0' && name < ask->names + WALSENDERS_MAX) {
		next_field(&at, field, sizeof(field));
		name->pid = (uint32_t)strtoul(field, NULL, 10);
		next_field(&at, field, sizeof(field));
		(void)postgres_parse_application_name(field, name->node,
		    sizeof(name->node), &name->incarnation);
		name++;
		if (*at == ROW_END)
			at++;
	}
	ask->name_count = (uint32_t)(name - ask->names);
	ask->has_names = true;
	/* Repeat the main query, now that the walsenders' names are known. */
	ask->due |= BIT(ask->next.role == PG_ROLE_PRIMARY ? ASK_PRIMARY :
							    ASK_STANDBY);
}

/*
 * Maps lost slots to members.  A slot name has "_" where the node name has "-".
 */
static void
parse_lost_slots(struct ask *ask, const char *at)
{
	struct sample *sample = &ask->next;
	char name[NAME_MAX_LEN + 1];
	size_t len, i;
	uint32_t id;

	sample->lost_slot_count = 0;
	for (; *at != '\0' && sample->lost_slot_count < LOST_SLOTS_MAX;
	     at += strspn(at, " ")) {
		len = strcspn(at, " ");
		snprintf(name, sizeof(name), "%.*s", (int)len, at);
		for (i = 0; name[i] != '\0'; i++)
			if (name[i] == '_')
				name[i] = '-';
		id = ask->member(ask->arg, name);
		if (id != 0)
			sample->lost_slots[sample->lost_slot_count++] = id;
		at += len;
	}
}

static void
take_common(struct ask *ask, const PGresult *result)
{
	struct sample *sample = &ask->next;

	sample->known = true;
	sample->role = column_bool(result, C_RECOVERY) ? PG_ROLE_STANDBY :
							 PG_ROLE_PRIMARY;
	parse_walsenders(ask, column_text(result, C_WALSENDERS));
	snprintf(sample->sync_names, sizeof(sample->sync_names), "%s",
	    column_text(result, C_SYNC_NAMES));
	sample->loaded_us = strtoll(column_text(result, C_LOADED), NULL, 10);
	sample->replay_time_us = strtoll(column_text(result, C_REPLAY_TIME),
	    NULL, 10);
	if (sample->loaded_us != ask->sample.loaded_us)
		ask->due |= BIT(ASK_SETTINGS);
}

static void
put_greatest(uint32_t *timeline, uint32_t another)
{
	if (another > *timeline)
		*timeline = another;
}

static void
take_standby(struct ask *ask, const PGresult *result)
{
	const char *status = column_text(result, S_STATUS);
	struct sample *sample = &ask->next;

	take_common(ask, result);
	if (sample->role == PG_ROLE_PRIMARY) {
		ask->due = (ask->due & ~BIT(ASK_NAMES)) | BIT(ASK_PRIMARY);
		return;
	}
	sample->receive_lsn = column_lsn(result, S_RECEIVE);
	sample->replay_lsn = column_lsn(result, S_REPLAY);
	sample->replay_paused = column_bool(result, S_PAUSED);
	/*
	 * Remember the highest timeline, because the walreceiver's timeline is
	 * no longer visible once a seal has stopped it.
	 */
	put_greatest(&ask->timeline, column_u32(result, S_TLI, 10));
	put_greatest(&ask->timeline, column_u32(result, S_CHECKPOINT_TLI, 10));
	put_greatest(&ask->timeline, column_u32(result, S_RECOVERY_TLI, 10));
	sample->timeline = ask->timeline;
	sample->receiver_streaming = strcmp(status, "streaming") == 0;
	sample->in_archive_recovery = status[0] == '\0' &&
	    column_bool(result, S_RESTORES);
	snprintf(sample->receiver_host, sizeof(sample->receiver_host), "%s",
	    column_text(result, S_HOST));
	snprintf(sample->receiver_port, sizeof(sample->receiver_port), "%s",
	    column_text(result, S_PORT));
	sample->upstream_id = status[0] != '\0' && ask->upstream != NULL ?
	    ask->upstream(ask->arg, sample->receiver_host,
		sample->receiver_port) :
	    0;
	if (status[0] == '\0')
		ask->due |= BIT(ASK_FILES);
	sample->replay_waits = false;
	if (ask->parked < 2 ||
	    (sample->replay_lsn.value == ask->sample.replay_lsn.value &&
		(sample->replay_lsn.value < sample->receive_lsn.value ||
		    !sample->receiver_streaming)))
		ask->due |= BIT(ASK_REPLAY);
}

/*
 * Returns true if all inserted WAL has been flushed.  At a page boundary, the
 * insert LSN is ahead by the size of the page header.
 */
static bool
is_written(lsn_t insert, lsn_t flush)
{
	return insert.value <=
	    flush.value + (flush.value % 4096 == 0 ? PAGE_HEADER : 0);
}

static void
take_primary(struct ask *ask, const PGresult *result)
{
	struct sample *sample = &ask->next;

	take_common(ask, result);
	/*
	 * The last sample before a quick promotion may still show a receiver.
	 */
	sample->receiver_streaming = false;
	sample->in_archive_recovery = false;
	sample->replay_paused = sample->replay_waits = false;
	sample->upstream_id = 0;
	sample->timeline = column_u32(result, P_TIMELINE, 16);
	sample->insert_lsn = column_lsn(result, P_INSERT);
	sample->flush_lsn = column_lsn(result, P_FLUSH);
	wal_switch_note(&ask->switches, sample->flush_lsn,
	    sample->segment_bytes, sample->sent);
	/*
	 * Wait events are queried only if the flush LSN has stopped advancing.
	 */
	sample->wal_waits = !is_written(sample->insert_lsn, sample->flush_lsn);
	if (sample->wal_waits &&
	    sample->flush_lsn.value == ask->sample.flush_lsn.value)
		ask->due |= BIT(ASK_WAITS);
}

static void
take_replay(struct ask *ask, const PGresult *result)
{
	const char *event = column_text(result, 0);

	ask->next.replay_waits = column_bool(result, 1);
	if (ask->parked >= 2)
		return;
	if (strcmp(event, "RecoveryWalStream") == 0 ||
	    strcmp(event, "RecoveryRetrieveRetryInterval") == 0)
		ask->parked++;
	else
		ask->parked = 0;
}

static void
take_files(struct ask *ask, const char *name)
{
	const struct walend_timelines timelines = { .received = ask->timeline,
		.files = wal_name_timeline(name) };

	ask->next.timeline = walend_timeline(&timelines);
}

/* Must be called while rare_asked is still the time of the previous query. */
static void
take_activity(struct ask *ask, const PGresult *result)
{
	struct report_activity *activity = &ask->next.activity;
	const uint64_t before = ask->xid_count;
	const uint32_t own = ask->own_commits;

	ask->own_commits = 0;
	*activity = (struct report_activity){
		.connections = column_u32(result, R_CONNECTIONS, 10),
		.max_connections = column_u32(result, R_MAX_CONNECTIONS, 10),
		.reserved_connections = column_u32(result, R_RESERVED, 10),
	};
	ask->xid_count = strtoull(column_text(result, R_XID_COUNT), NULL, 10);
	if (before == 0 || ask->xid_count < before)
		return;
	activity->transactions = (uint32_t)(ask->xid_count - before);
	if (activity->transactions >= own)
		activity->transactions -= own;
	activity->during_ms = (uint32_t)monotime_diff_ms(ask->next.sent,
	    ask->rare_asked);
}

static void
take_rare(struct ask *ask, const PGresult *result)
{
	struct sample *sample = &ask->next;

	parse_lost_slots(ask, column_text(result, R_LOST_SLOTS));
	snprintf(sample->logical, sizeof(sample->logical), "%s",
	    column_text(result, R_LOGICAL));
	take_activity(ask, result);
	ask->rare_asked = sample->sent;
}

/*
 * A sum falls when a database is dropped or its statistics are reset.  Prometheus
 * would take that for a restart, and count the whole remainder as new.
 */
static void
count_growth(struct probe_counter *counter, const PGresult *result, int column)
{
	const uint64_t sum = strtoull(column_text(result, column), NULL, 10);

	if (counter->is_known && sum > counter->last_sum)
		counter->total += sum - counter->last_sum;
	counter->last_sum = sum;
	counter->is_known = !PQgetisnull(result, 0, column);
}

static void
take_totals(struct probe_totals *totals, const PGresult *result)
{
	totals->has_ages = !PQgetisnull(result, 0, K_XID_AGE);
	totals->xid_age = column_u32(result, K_XID_AGE, 10);
	totals->multixact_age = column_u32(result, K_MULTIXACT_AGE, 10);
	count_growth(&totals->commits, result, K_COMMITS);
	count_growth(&totals->rollbacks, result, K_ROLLBACKS);
}

static void
take_catalogs(struct ask *ask, const PGresult *result)
{
	struct sample *sample = &ask->next;

	sample->roles_lack = sample->role == PG_ROLE_PRIMARY &&
	    (PQgetisnull(result, 0, K_IDENT) || !column_bool(result, K_ROLE));
	memset(&sample->wraparound, 0, sizeof(sample->wraparound));
	take_totals(&ask->totals, result);
	if (sample->role == PG_ROLE_PRIMARY &&
	    (ask->totals.xid_age > OLD_XID_AGE ||
		ask->totals.multixact_age > OLD_MULTIXACT_AGE))
		ask->due |= BIT(ASK_WRAPAROUND);
	data_catalog_parse(&ask->catalog, column_text(result, K_FILES),
	    sample->sent);
	ask->has_databases = true;
	snprintf(ask->databases, sizeof(ask->databases), "%s",
	    column_text(result, K_DATABASES));
	snprintf(ask->ident_file, sizeof(ask->ident_file), "%s",
	    column_text(result, K_IDENT));
}

const char *
ask_other_databases(const PGresult *result)
{
	return column_text(result, K_ALL_DATABASES);
}

const char *
ask_lock_roles(const PGresult *result)
{
	return column_text(result, K_KEPT_ROLES);
}

static void
take_instance(struct ask *ask, const PGresult *result)
{
	struct sample *sample = &ask->next;

	sample->system_identifier = strtoull(column_text(result, I_SYSTEM),
	    NULL, 10);
	sample->segment_bytes = column_u32(result, I_SEGMENT, 10);
	sample->postmaster_start_us = strtoll(column_text(result, I_STARTED),
	    NULL, 10);
}

static void
take_settings(struct ask *ask, const PGresult *result)
{
	struct sample *sample = &ask->next;

	snprintf(sample->altered, sizeof(sample->altered), "%s",
	    column_text(result, T_ALTERED));
	snprintf(sample->pending, sizeof(sample->pending), "%s",
	    column_text(result, T_PENDING));
	sample->pending_restart = sample->pending[0] != '\0';
	ask->is_unsettled = sample->pending_restart ||
	    sample->altered[0] != '\0';
}

static void
take_wraparound(struct report_wraparound *to, const PGresult *result)
{
	if (PQgetisnull(result, 0, 0))
		return;
	shorten_copy(to->counter, sizeof(to->counter), column_text(result, 0));
	to->left = column_u32(result, 1, 10);
	shorten_line(to->database, sizeof(to->database),
	    column_text(result, 2));
	shorten_line(to->holder, sizeof(to->holder), column_text(result, 3));
}

int
ask_take(struct ask *ask, enum question question, const PGresult *result)
{
	if (PQntuples(result) != 1 ||
	    PQnfields(result) != ask_texts[question].columns)
		return -1;
	ask->due &= ~BIT(question);
	ask->failing &= ~BIT(question);
	switch (question) {
	case ASK_STANDBY:
		take_standby(ask, result);
		break;
	case ASK_PRIMARY:
		take_primary(ask, result);
		break;
	case ASK_NAMES:
		take_names(ask, column_text(result, 0));
		break;
	case ASK_WAITS:
		ask->next.wal_waits = column_bool(result, 0);
		break;
	case ASK_REPLAY:
		take_replay(ask, result);
		break;
	case ASK_FILES:
		take_files(ask, column_text(result, 0));
		break;
	case ASK_INSTANCE:
		take_instance(ask, result);
		break;
	case ASK_WANTED:
		ask->is_wanted = column_bool(result, 0);
		ask->is_stopping = column_bool(result, 1);
		break;
	case ASK_RARE:
		take_rare(ask, result);
		break;
	case ASK_CATALOGS:
		take_catalogs(ask, result);
		break;
	case ASK_SETTINGS:
		take_settings(ask, result);
		break;
	case ASK_WRAPAROUND:
		take_wraparound(&ask->next.wraparound, result);
		break;
	case ASK_LOCKS:
	case ASK_UNLOCKED:
	case ASK_MOST_LOCKS:
	case QUESTIONS:
		break;
	}
	return 0;
}

bool
ask_skip(struct ask *ask, enum question question, const char *error)
{
	const bool is_news = (ask->failing & BIT(question)) == 0;

	ask->due &= ~BIT(question);
	ask->failing |= BIT(question);
	if (question == ASK_CATALOGS &&
	    text_starts(error, "53200: out of shared memory"))
		ask->due |= BIT(ASK_MOST_LOCKS);
	if (question == ASK_RARE) {
		ask->rare_asked = ask->next.sent;
		ask->xid_count = 0;
	}
	return is_news && question != ASK_UNLOCKED;
}

/* ---- running a probe ---- */

void
ask_forget(struct ask *ask)
{
	const struct ask nothing = { .member = ask->member,
		.upstream = ask->upstream,
		.arg = ask->arg,
		.rare_asked = monotime_never() };

	*ask = nothing;
}

void
ask_everything_next(struct ask *ask)
{
	ask->rare_asked = monotime_never();
	ask->xid_count = 0;
}

void
ask_begin(struct ask *ask, bool is_home, const struct locks *locks,
    monotime_t now)
{
	bool rare = monotime_is_never(ask->rare_asked) ||
	    monotime_diff_ms(now, ask->rare_asked) >= RARE_MS;

	ask->next = ask->sample;
	ask->next.sent = now;
	ask->has_names = ask->has_databases = false;
	ask->is_wanted = ask->is_stopping = false;
	ask->due = BIT(ask->sample.role == PG_ROLE_PRIMARY ? ASK_PRIMARY :
							     ASK_STANDBY);
	if (ask->sample.system_identifier == 0)
		ask->due |= BIT(ASK_INSTANCE);
	if (!is_home || monotime_diff_ms(now, ask->wanted_asked) >= WANTED_MS) {
		ask->due |= BIT(ASK_WANTED);
		ask->wanted_asked = now;
	}
	/* Only replay takes such locks on a standby. */
	if (ask->sample.role == PG_ROLE_PRIMARY) {
		if ((rare || locks_are_alert(locks, now)) &&
		    !monotime_before(now, locks->rests_until))
			ask->due |= BIT(ASK_LOCKS);
		if (rare)
			ask->due |= BIT(ASK_UNLOCKED);
	}
	if (!rare)
		return;
	ask->due |= BIT(ASK_RARE) | BIT(ASK_CATALOGS);
	if (ask->is_unsettled || (ask->failing & BIT(ASK_SETTINGS)) != 0)
		ask->due |= BIT(ASK_SETTINGS);
}

/*
 * Returns true if nothing has changed since the previous sample and all
 * standbys have replayed all WAL.
 */
static bool
is_at_rest(const struct sample *before, const struct sample *sample)
{
	bool primary = sample->role == PG_ROLE_PRIMARY;
	lsn_t end = primary ? sample->flush_lsn : sample->replay_lsn;
	uint32_t i;

	if (before->role != sample->role || sample->wal_waits ||
	    before->insert_lsn.value != sample->insert_lsn.value ||
	    before->flush_lsn.value != sample->flush_lsn.value ||
	    before->receive_lsn.value != sample->receive_lsn.value ||
	    before->replay_lsn.value != sample->replay_lsn.value ||
	    before->loaded_us != sample->loaded_us ||
	    before->walsender_count != sample->walsender_count ||
	    (!primary &&
		(!sample->receiver_streaming ||
		    sample->receive_lsn.value != sample->replay_lsn.value)))
		return false;
	for (i = 0; i < sample->walsender_count; i++)
		if (!sample->walsenders[i].streaming ||
		    sample->walsenders[i].sync != before->walsenders[i].sync ||
		    sample->walsenders[i].replay.value != end.value)
			return false;
	return true;
}

enum question
ask_next(struct ask *ask)
{
	enum question question;

	for (question = 0; question < QUESTIONS; question++)
		if ((ask->due & BIT(question)) != 0)
			return question;
	ask->at_rest = is_at_rest(&ask->sample, &ask->next);
	ask->sample = ask->next;
	return QUESTIONS;
}
