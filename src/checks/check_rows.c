/*
 * check_rows.c - queries PostgreSQL for the facts that the checks need.
 *
 * Defines the SQL and stores each result row in struct check_facts.  The facts
 * are evaluated in check_judge.c.
 */
#include "check_rows.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/texts.h"
#include "execute/archiver.h"
#include "postgres/data_files.h"
#include "postgres/postgres_agent_access.h"
#include "postgres/probe_sql.h"

/*
 * All facts are fetched in one statement, so that the session that also runs
 * orders is never busy for long.  synchronous_commit is read from the files
 * because failoverd's sessions override it.  pg_file_settings shows the same
 * error for an invalid value and for a value that needs a restart; reading that
 * view sets pending_restart for the latter, which tells them apart.  Only the
 * first pending setting is kept, and the advice on archiving depends on it.
 */
#define SQL_SETTINGS                                                           \
	"SELECT 'setting', name, setting FROM pg_show_all_settings()"          \
	" WHERE name IN ('fsync', 'full_page_writes', 'wal_level',"            \
	"  'hot_standby', 'wal_log_hints', 'data_checksums',"                  \
	"  'wal_receiver_status_interval', 'restart_after_crash',"             \
	"  'wal_keep_size', 'archive_mode', 'archive_command',"                \
	"  'archive_library', 'archive_timeout', 'max_replication_slots',"     \
	"  'max_connections', 'max_prepared_transactions',"                    \
	"  'max_locks_per_transaction', 'max_wal_senders',"                    \
	"  'max_worker_processes', 'recovery_end_command')"                    \
	" UNION ALL SELECT 'setting', 'synchronous_commit', coalesce("         \
	"  (SELECT setting FROM files WHERE name = 'synchronous_commit'"       \
	"    ORDER BY seqno DESC LIMIT 1), boot_val)"                          \
	"  FROM pg_show_all_settings() WHERE name = 'synchronous_commit'"      \
	" UNION ALL SELECT 'setting', 'holds_cancel', setting"                 \
	"  FROM pg_show_all_settings() WHERE name = 'failoverd.holds_cancel'"  \
	" UNION ALL (SELECT 'pending', name, '' FROM pg_show_all_settings()"   \
	"  WHERE pending_restart AND source <> 'command line'"                 \
	"   AND name <> 'restore_command'"                                     \
	"  ORDER BY name <> 'archive_mode', name)"                             \
	" UNION ALL SELECT 'hba_file', current_setting('hba_file'), ''"        \
	" UNION ALL (SELECT DISTINCT ON (2) 'length', lower(name),"            \
	"  octet_length(setting)::text FROM files WHERE sourcefile <> $1"      \
	"  AND name ~* '_(addresses|directories|libraries)$'"                  \
	"  ORDER BY 2, seqno DESC)"                                            \
	" UNION ALL SELECT 'ours', '', '' FROM files"                          \
	"  WHERE sourcefile = $1"                                              \
	" UNION ALL SELECT 'overridden', name, sourcefile FROM ("              \
	"  SELECT DISTINCT ON (name) name, setting, sourcefile FROM files"     \
	"   WHERE name IN (SELECT name FROM files WHERE sourcefile = $1)"      \
	"   ORDER BY name, seqno DESC) l WHERE sourcefile <> $1"               \
	"   AND (name, setting) NOT IN (('hot_standby_feedback', 'on'),"       \
	"    ('archive_mode', 'on'))"                                          \
	"   AND name NOT IN (SELECT name FROM pg_show_all_settings()"          \
	"    WHERE source = 'command line')"                                   \
	" UNION ALL SELECT 'conf_error', CASE WHEN sourceline IS NULL THEN"    \
	"   'the configuration' ELSE format('line %s of \"%s\"',"              \
	"   sourceline, sourcefile) END, concat_ws(': ', name, error)"         \
	"  FROM files f WHERE error IS NOT NULL"                               \
	"   AND (error <> 'setting could not be applied'"                      \
	"    OR NOT EXISTS (SELECT FROM pg_show_all_settings() s"              \
	"     WHERE s.name = f.name AND s.pending_restart))"                   \
	"   AND NOT " CHECK_SQL_TAKEN_OUT("f")

/*
 * Selects the settings in the user's files, which are saved so that PostgreSQL
 * can be started if the files later become invalid.  For a setting with a
 * pending restart the running value is saved, because the new value is
 * untested.
 */
#define SQL_KEPT                                                               \
	" UNION ALL SELECT 'conf_blocked', '', '' FROM files"                  \
	"  HAVING NOT coalesce(bool_or(applied), false)"                       \
	" UNION ALL SELECT 'runs_with_kept', '', '' FROM files"                \
	"  WHERE sourcefile = $2"                                              \
	" UNION ALL SELECT 'kept', l.name, coalesce(s.setting, l.setting)"     \
	"  FROM (SELECT DISTINCT ON (lower(name)) name, setting"               \
	"    FROM files WHERE sourcefile <> $1"                                \
	"     AND sourcefile !~ '/postgresql[.]auto[.]conf$'"                  \
	"    ORDER BY lower(name), seqno DESC) l"                              \
	"   LEFT JOIN pg_show_all_settings() s ON s.name = lower(l.name)"      \
	"    AND s.pending_restart AND s.source <> 'command line'"

/*
 * pg_hba_file_rules shows the file.  These are the rules in force only if the file
 * is older than the last reload, which the agent asks for within moments.  An
 * idle session reloads late, so the time of the reload comes from the samples.
 */
#define SQL_HBA                                                                \
	" UNION ALL SELECT 'hba_written', '',"                                 \
	"  extract(epoch FROM modification)::text"                             \
	"  FROM pg_stat_file(current_setting('hba_file'), true)"               \
	"  WHERE modification < now() - interval '5 s'"                        \
	" UNION ALL SELECT 'hba_error',"                                       \
	"  line_number::text, " PROBE_SQL_HBA_ERROR                            \
	"  FROM rules WHERE " PROBE_SQL_HBA_WRONG                              \
	" UNION ALL SELECT 'hba_reject', '', '' FROM rules"                    \
	"  WHERE n = (SELECT n FROM reject)"                                   \
	" UNION ALL SELECT 'hba_weak', line_number::text, auth_method"         \
	"  FROM rules WHERE error IS NULL AND auth_method NOT IN"              \
	"   ('scram-sha-256', 'md5', 'cert', 'reject')"                        \
	"   AND (user_name && ARRAY['all', '" REPLICATION_ROLE                 \
	"']"                                                                   \
	"    OR array_to_string(user_name, ' ') ~ '(^| )[+/]')"                \
	"   AND n < coalesce((SELECT n FROM reject), 2147483647)"

#define SQL_ROLES                                                              \
	" UNION ALL SELECT 'role', rolname, CASE WHEN NOT rolcanlogin"         \
	"   OR NOT rolreplication THEN 'disabled'"                             \
	"   WHEN rolpassword IS NULL THEN 'none'"                              \
	"   WHEN rolpassword ~ '^SCRAM-SHA-256[$]' THEN 'scram'"               \
	"   ELSE 'md5' END"                                                    \
	"  FROM pg_authid WHERE rolname = '" REPLICATION_ROLE                  \
	"'"                                                                    \
	" UNION ALL SELECT 'role_until', extract(epoch FROM"                   \
	"   rolvaliduntil)::bigint::text, '' FROM pg_authid"                   \
	"  WHERE rolname = '" REPLICATION_ROLE                                 \
	"'"                                                                    \
	"   AND isfinite(rolvaliduntil)"

/*
 * Finds the commits that do not wait for a standby's disk.  PostgreSQL stores the
 * value as it was typed.  A subscription has "off" unless it was given another.
 */
#define LOW_COMMIT "(off|false|no|0|local|remote_write)$'"
#define SQL_COMMITS                                                            \
	" UNION ALL SELECT 'commit_low', concat_ws(' IN ', CASE"               \
	"   WHEN setrole <> 0 THEN 'ROLE ' || quote_ident(rolname)"            \
	"   WHEN setdatabase = 0 THEN 'ROLE ALL' END,"                         \
	"   'DATABASE ' || quote_ident(datname)), c"                           \
	"  FROM pg_db_role_setting s"                                          \
	"   LEFT JOIN pg_database d ON d.oid = s.setdatabase"                  \
	"   LEFT JOIN pg_roles r ON r.oid = s.setrole,"                        \
	"   unnest(s.setconfig) c"                                             \
	"  WHERE c ~* '^synchronous_commit=" LOW_COMMIT                        \
	" UNION ALL SELECT 'subscription', quote_ident(subname),"              \
	"   quote_ident(datname) FROM pg_subscription, pg_database d"          \
	"  WHERE d.oid = subdbid AND subenabled"                               \
	"   AND subsynccommit ~* '^" LOW_COMMIT

/*
 * Produces the rows for xmin_holders_add().  Invalidated slots are left out
 * because they hold nothing back, and synchronized slots because they are
 * reported on the primary.
 */
#define SQL_XMIN                                                               \
	"SELECT 'xmin', name, concat_ws(' ', kind, active,"                    \
	"  coalesce(rows_xmin, '0'), coalesce(catalog_xmin, '0'),"             \
	"  pg_snapshot_xmin(pg_current_snapshot()))"                           \
	" FROM (SELECT slot_name::text, left(slot_type, 1), active, xmin,"     \
	"   catalog_xmin FROM pg_get_replication_slots() s"                    \
	"  WHERE coalesce(xmin, catalog_xmin) IS NOT NULL"                     \
	"   AND wal_status IS DISTINCT FROM 'lost'"                            \
	"   AND to_jsonb(s) ->> 'conflicting' IS DISTINCT FROM 'true'"         \
	"   AND NOT (pg_is_in_recovery()"                                      \
	"    AND to_jsonb(s) ->> 'synced' IS NOT DISTINCT FROM 'true')"        \
	"  UNION ALL SELECT pid::text, 'w', true, backend_xmin, NULL"          \
	"  FROM " PROBE_SQL_SENDERS                                            \
	" WHERE backend_xmin IS NOT NULL"                                      \
	"   AND NOT EXISTS (SELECT FROM pg_get_replication_slots()"            \
	"    WHERE active_pid = walsenders.pid))"                              \
	"  AS holders (name, kind, active, rows_xmin, catalog_xmin)"

/*
 * Finds the slots of other programs that have used half of the WAL that they may
 * keep, or keep several times what PostgreSQL would, the worst first.  A standby's
 * inactive slots are mostly copies, and a lost logical slot has its own finding.
 */
#define SQL_SLOTS_BEHIND                                                       \
	" UNION ALL (SELECT 'slot_behind', slot_name, concat(CASE"             \
	"   WHEN active THEN '+' ELSE '-' END, CASE WHEN wal_status = 'lost'"  \
	"   THEN -1 ELSE kept END, ' ',"                                       \
	"   coalesce(greatest(safe_wal_size, 0 * safe_wal_size), -1))"         \
	"  FROM (SELECT *, (CASE WHEN pg_is_in_recovery()"                     \
	"    THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_lsn() END"      \
	"    - restart_lsn)::bigint AS kept FROM pg_get_replication_slots()"   \
	"   WHERE slot_name !~ '^failoverd_' AND NOT temporary"                \
	"    AND (active OR NOT pg_is_in_recovery())) s"                       \
	"  WHERE CASE WHEN wal_status = 'lost' THEN slot_type = 'physical'"    \
	"   ELSE kept > least(safe_wal_size,"                                  \
	"    4 * pg_size_bytes(current_setting('max_wal_size'))) END"          \
	"  ORDER BY kept DESC NULLS LAST)"

/*
 * Selects the facts that can change without any change of configuration.  None of
 * them may be stored in the part of struct check_facts that begins with "setting".
 */
#define SQL_OFTEN                                                              \
	"SELECT 'slot', slot_name, CASE WHEN active THEN '+'"                  \
	"  ELSE '-' END || greatest(pg_wal_lsn_diff(CASE WHEN"                 \
	"   pg_is_in_recovery() THEN pg_last_wal_replay_lsn()"                 \
	"   ELSE pg_current_wal_lsn() END, restart_lsn), 0)::bigint"           \
	"  FROM pg_get_replication_slots() WHERE restart_lsn IS NOT NULL"      \
	" UNION ALL SELECT 'other_slot', slot_name, CASE WHEN active"          \
	"  THEN '+' ELSE '-' END || restart_lsn || ' '"                        \
	"  || greatest(pg_wal_lsn_diff(CASE WHEN pg_is_in_recovery()"          \
	"   THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_lsn() END,"      \
	"   restart_lsn), 0)::bigint FROM pg_get_replication_slots()"          \
	"  WHERE slot_type = 'physical' AND NOT temporary"                     \
	"   AND restart_lsn IS NOT NULL AND slot_name !~ '^failoverd_'"        \
	" UNION ALL SELECT 'slot_lost', slot_name, wal_status"                 \
	"  FROM pg_get_replication_slots() WHERE slot_name ~ '^failoverd_'"    \
	"   AND (wal_status = 'unreserved' OR"                                 \
	"    (wal_status = 'lost' AND NOT pg_is_in_recovery()))"               \
	"   AND slot_name <> '" ARCHIVE_SLOT                                   \
	"'"                                                                    \
	" UNION ALL SELECT 'archiver', last_failed_wal, ''"                    \
	"  FROM pg_stat_get_archiver() WHERE last_failed_wal IS NOT NULL"      \
	"   AND last_failed_time > coalesce(last_archived_time,"               \
	"    '-infinity')"                                                     \
	" UNION ALL SELECT 'feedback', '', '' WHERE pg_is_in_recovery()"       \
	"  AND current_setting('hot_standby_feedback')::bool"                  \
	" UNION ALL (SELECT 'restricted', quote_ident(datname), ''"            \
	"  FROM pg_db_role_setting, pg_database d, unnest(setconfig) c"        \
	"  WHERE d.oid = setdatabase AND setrole = 0 AND NOT datistemplate"    \
	"   AND c ~* '^default_transaction_read_only=(on|t|y|1)'"              \
	"  UNION ALL SELECT 'restricted', quote_ident(datname),"               \
	"   datconnlimit::text FROM pg_database d"                             \
	"  WHERE datconnlimit >= 0 AND datallowconn AND NOT datistemplate"     \
	"   AND datconnlimit <= (SELECT count(*)"                              \
	"    FROM pg_stat_get_activity(NULL) WHERE datid = d.oid"              \
	"    AND backend_type = 'client backend'"                              \
	"    AND pg_get_userbyid(usesysid) <> session_user) ORDER BY 2)"       \
	" UNION ALL SELECT 'count', 'databases and tablespaces', (count(*) +"  \
	"  (SELECT count(*) FROM pg_tablespace WHERE oid >= 16384))::text"     \
	"  FROM pg_database WHERE datallowconn"                                \
	" UNION ALL SELECT 'count', 'slots of other programs', count(*)::text" \
	"  FROM pg_get_replication_slots() WHERE slot_name !~ '^failoverd_'"   \
	"   AND slot_type = 'physical' AND NOT temporary"                      \
	" UNION ALL " SQL_XMIN SQL_COMMITS SQL_SLOTS_BEHIND

const char check_rows_all[] =
    "WITH files AS (SELECT * FROM pg_show_all_file_settings()),"
    " rules AS (SELECT row_number() OVER () AS n, *"
    "  FROM pg_hba_file_rules()),"
    " reject AS (SELECT min(n) AS n FROM rules"
    "  WHERE auth_method = 'reject' AND address = 'all'"
    "   AND user_name = ARRAY['" REPLICATION_ROLE
    "'])"
    " " SQL_SETTINGS SQL_KEPT SQL_HBA SQL_ROLES " UNION ALL " SQL_OFTEN;

const char check_rows_often[] = SQL_OFTEN;

static void
take_setting(struct check_facts *facts, const char *name, const char *value)
{
	static const char *const names[SETTING_COUNT] = {
#define X(setting) #setting,
		CHECK_SETTING_LIST(X)
#undef X
	};
	unsigned i;

	for (i = 0; i < SETTING_COUNT; i++)
		if (strcmp(names[i], name) == 0)
			snprintf(facts->setting[i], sizeof(facts->setting[i]),
			    "%s", value);
}

static void
take_remark(struct check_remark *remark, const char *name, const char *value)
{
	if (remark->count++ > 0)
		return;
	snprintf(remark->name, sizeof(remark->name), "%s", name);
	snprintf(remark->value, sizeof(remark->value), "%s", value);
}

/*
 * Stores a "slot" row.  value is "+" for an active slot or "-" for an inactive
 * one, followed by the number of WAL bytes that the slot retains.
 */
static void
take_slot(struct check_facts *facts, const char *name, const char *value)
{
	struct check_slot *slot = &facts->slots[facts->slot_count];

	if (facts->slot_count == CHECK_SLOTS_MAX || value[0] == '\0')
		return;
	snprintf(slot->name, sizeof(slot->name), "%s", name);
	slot->active = value[0] == '+';
	slot->kept_bytes = strtoull(value + 1, NULL, 10);
	facts->slot_count++;
}

/*
 * Stores an "other_slot" row.  value is "+" for an active slot or "-" for an
 * inactive one, then restart_lsn, a space, and the number of retained bytes.
 */
static void
take_other_slot(struct check_facts *facts, const char *name, const char *value)
{
	struct check_other *slot = &facts->others[facts->other_count];
	char lsn[LSN_TEXT_MAX];
	const char *bytes = strchr(value, ' ');

	if (facts->other_count == CHECK_SLOTS_MAX || bytes == NULL)
		return;
	snprintf(lsn, sizeof(lsn), "%.*s", (int)(bytes - value - 1), value + 1);
	if (lsn_parse(lsn, &slot->from) != 0)
		return;
	snprintf(slot->name, sizeof(slot->name), "%s", name);
	slot->active = value[0] == '+';
	slot->kept_bytes = strtoull(bytes, NULL, 10);
	facts->other_count++;
}

/* These can outgrow their limit without a command that could be refused. */
static void
take_size(struct check_facts *facts, const char *name, const char *value)
{
	static const struct {
		const char *name;
		long limit;
		const char *effect;
	} limits[] = {
		{ "listen_addresses", POSTGRES_LISTEN_MAX / 2 - 1,
		    "bytes are sure to be used" },
		{ "unix_socket_directories", DIRECTORIES_MAX - 1,
		    "bytes are used" },
		{ "shared_preload_libraries", DIRECTORIES_MAX - 1,
		    "bytes are read" },
		{ "session_preload_libraries", DIRECTORIES_MAX - 1,
		    "bytes are read" },
		{ "databases and tablespaces", DATA_CATALOG_MAX,
		    "are checked for missing files" },
		{ "slots of other programs", CHECK_SLOTS_MAX,
		    "are watched, and survive a failover" },
	};

	for (size_t i = 0; i < COUNT_OF(limits); i++)
		if (strcmp(name, limits[i].name) == 0 &&
		    strtol(value, NULL, 10) > limits[i].limit)
			text_join(facts->beyond_limit,
			    sizeof(facts->beyond_limit), "; ",
			    "%s: only %ld of %s %s", name, limits[i].limit,
			    value, limits[i].effect);
}

void
check_rows_take(struct check_facts *facts, const char *kind, const char *name,
    const char *value)
{
	const struct {
		const char *kind;
		struct check_remark *remark;
	} remarks[] = {
		{ "overridden", &facts->overridden },
		{ "conf_error", &facts->conf_error },
		{ "pending", &facts->pending },
		{ "hba_weak", &facts->hba_weak },
		{ "hba_error", &facts->hba_error },
		{ "commit_low", &facts->commit_low },
		{ "subscription", &facts->subscription },
		{ "slot_lost", &facts->slot_lost },
		{ "slot_behind", &facts->slot_behind },
		{ "archiver", &facts->archiver },
		{ "role", &facts->role },
	};
	size_t i;

	for (i = 0; i < sizeof(remarks) / sizeof(remarks[0]); i++)
		if (strcmp(remarks[i].kind, kind) == 0)
			take_remark(remarks[i].remark, name, value);
	if (strcmp(kind, "setting") == 0)
		take_setting(facts, name, value);
	else if (strcmp(kind, "slot") == 0)
		take_slot(facts, name, value);
	else if (strcmp(kind, "other_slot") == 0)
		take_other_slot(facts, name, value);
	else if (strcmp(kind, "length") == 0 || strcmp(kind, "count") == 0)
		take_size(facts, name, value);
	else if (strcmp(kind, "xmin") == 0)
		xmin_holders_add(&facts->xmin_holders, name, value);
	else if (strcmp(kind, "feedback") == 0)
		facts->sends_feedback = true;
	else if (strcmp(kind, "ours") == 0)
		facts->has_our_file = true;
	else if (strcmp(kind, "conf_blocked") == 0)
		facts->conf_blocked = true;
	else if (strcmp(kind, "runs_with_kept") == 0)
		facts->runs_with_kept = true;
	else if (strcmp(kind, "hba_reject") == 0)
		facts->hba_has_reject = true;
	else if (strcmp(kind, "hba_written") == 0)
		facts->hba_written_us = strtoll(value, NULL, 10) * 1000000;
	else if (strcmp(kind, "hba_file") == 0)
		facts->hba_file_is_ours = strcmp(name, facts->hba_file) == 0;
	else if (strcmp(kind, "role_until") == 0)
		facts->role_until_s = strtoll(name, NULL, 10);
}
