/*
 * finding_table.h - everything that failoverd can find wrong with a cluster.
 *
 * status, check, the verdict, alarms, the web UI, the metric failoverd_finding
 * and failover-findings(7) all come from this table.  A code that was released
 * never changes.  The remedy is a command of failoverctl, in which %s stands for
 * the subject.  Where it is empty, it depends on the case and the judge gives it.
 */
#ifndef FAILOVERD_FINDING_TABLE_H
#define FAILOVERD_FINDING_TABLE_H

#define FINDING_SUBJECT_MAX 200

enum severity {
	SEVERITY_NOTICE, /* raises no alarm */
	SEVERITY_WARNING,
	SEVERITY_DEGRADED,
	/* applications cannot write; only degrades if it is about a standby */
	SEVERITY_CRITICAL
};

enum finding_judge {
	JUDGE_NODE,   /* the node itself, in a round of checks */
	JUDGE_MEMBER, /* the agent that compares the answers of a round */
	JUDGE_REPORT  /* status, from the reports and the replicated state */
};

/*
 * The findings that `check` lists for each node: symbol, code, judge, severity
 * of a failure, remedy, text.  Reports name those up to HBA by their numbers.
 */
/* clang-format off */
#define CHECK_LIST(X) \
	X(FSYNC, "fsync", NODE, DEGRADED, "check %s", \
	    "fsync is off: acknowledged commits can be lost if the host " \
	    "crashes") \
	X(FULL_PAGE_WRITES, "full_page_writes", NODE, DEGRADED, "check %s", \
	    "full_page_writes is off: a host crash can leave torn pages") \
	X(COMMIT, "synchronous_commit", NODE, DEGRADED, "check %s", \
	    "synchronous_commit is too low: a failover can lose commits") \
	X(WAL_LEVEL, "wal_level", NODE, DEGRADED, "check %s", \
	    "wal_level is minimal: no standby can replicate") \
	X(HOT_STANDBY, "hot_standby", NODE, DEGRADED, "check %s", \
	    "hot_standby is off: the node cannot be promoted") \
	X(REWIND, "rewind", NODE, DEGRADED, "check %s", \
	    "neither wal_log_hints nor data checksums are on") \
	X(STATUS_INTERVAL, "wal_receiver_status_interval", NODE, DEGRADED, \
	    "check %s", "wal_receiver_status_interval is 0, or too long") \
	X(OVERRIDDEN, "overridden", NODE, DEGRADED, "check %s", \
	    "settings managed by failoverd are overridden") \
	X(HBA, "pg_hba", NODE, DEGRADED, "check %s", \
	    "pg_hba.conf is invalid, or does not protect the replication " \
	    "role") \
	X(AGENT, "agent", MEMBER, DEGRADED, "", "the agent does not answer") \
	X(SERVER, "server", NODE, DEGRADED, "", "PostgreSQL does not answer") \
	X(RESTART_AFTER_CRASH, "restart_after_crash", NODE, DEGRADED, "", \
	    "restart_after_crash is on") \
	X(CONF_ERROR, "configuration", NODE, DEGRADED, "", \
	    "PostgreSQL's configuration has an error") \
	X(PENDING_RESTART, "pending_restart", REPORT, NOTICE, "restart %s", \
	    "changed settings need a restart") \
	X(WALSENDERS, "max_wal_senders", NODE, DEGRADED, "", \
	    "max_wal_senders is too low") \
	X(SLOTS, "max_replication_slots", NODE, DEGRADED, "", \
	    "max_replication_slots is too low") \
	X(WAL_KEPT, "wal_kept", NODE, DEGRADED, "", \
	    "WAL that a standby needs is gone, or may soon be") \
	X(LOGICAL, "logical_slots", REPORT, DEGRADED, "", \
	    "a failover would lose logical slots; the check fails if a " \
	    "standby lacks a copy that it should have") \
	X(ARCHIVE, "archive", NODE, WARNING, "", \
	    "archiving fails, is stalled, or is set up wrongly") \
	X(PASSWORD, "password", NODE, DEGRADED, "", \
	    "the replication role cannot log in, or not for much longer") \
	X(START_CONF, "start.conf", NODE, DEGRADED, "", \
	    "Debian's scripts may start PostgreSQL") \
	X(GUARD, "guard", NODE, DEGRADED, "", "PostgreSQL has no guard") \
	X(DISK, "disk", REPORT, DEGRADED, "check %s", \
	    "a disk is filling up, is nearly full, or does not respond") \
	X(CERTIFICATE, "certificate", NODE, DEGRADED, "", \
	    "the agent's or the CA's certificate expires within 60 days, or " \
	    "is unusable; the check fails from 7 days on") \
	X(PORTS, "ports", NODE, DEGRADED, "", "the node cannot reach a port") \
	X(CLOCK, "clock", MEMBER, DEGRADED, "", \
	    "the clock is off by a second; the check fails from a minute on") \
	X(VERSION, "version", MEMBER, DEGRADED, "", \
	    "the node has another version of PostgreSQL or failoverd") \
	X(LIMITS, "limits", MEMBER, DEGRADED, "", \
	    "a limit such as max_connections is lower than on the primary") \
	X(REACHED, "reached", MEMBER, DEGRADED, "", \
	    "other nodes cannot reach the node's PostgreSQL") \
	X(ARCHIVES, "archive_mode", MEMBER, WARNING, "", \
	    "the node would not archive as the primary") \
	X(OTHER_SLOTS, "other_slots", NODE, WARNING, "", \
	    "another program's slot has lost WAL, or holds back half of what " \
	    "it may, four times max_wal_size, or 64 MB while it is physical " \
	    "and inactive") \
	X(SOCKET, "socket", REPORT, WARNING, "", "the Unix socket is gone") \
	X(CLIENTS, "clients", REPORT, CRITICAL, "", \
	    "PostgreSQL rejects clients") \
	X(SERVICE, "service", NODE, DEGRADED, "", \
	    "another service starts PostgreSQL at boot") \
	X(PGBOUNCER, "pgbouncer", NODE, DEGRADED, "", \
	    "failoverd.conf names a PgBouncer, which the agent no longer manages") \
	X(GATEWAYS, "gateways", NODE, DEGRADED, "", \
	    "a gateway cannot use a node, or its proxy does not work; the " \
	    "check fails if its clients cannot reach the primary") \
	X(POOL_ROLES, "pool_roles", NODE, DEGRADED, "", \
	    "pooling gateways cannot serve a role; the check fails if they " \
	    "can serve none") \
	X(POOL_SIZE, "pool_size", NODE, WARNING, "", \
	    "the pools of all gateways together exceed max_connections") \
	X(VACUUM, "vacuum", NODE, WARNING, "", \
	    "replication holds back VACUUM") \
	X(DIFFERENCES, "differences", REPORT, WARNING, "", \
	    "the configuration differs from the primary's") \
	X(EXTENSIONS, "extensions", REPORT, WARNING, "", \
	    "the node lacks an extension or a library of the primary") \
	X(PROGRAM, "program", REPORT, WARNING, "", \
	    "the PostgreSQL package was upgraded, but the old binary is " \
	    "still running") \
	X(TLS, "replication_tls", NODE, DEGRADED, "", \
	    "TLS for replication fails, or its certificate expires within 14" \
	    " days") \
	X(PAGES, "page_checksums", REPORT, DEGRADED, "", \
	    "a node has corrupt pages, or looks for them after a checksum " \
	    "failure") \
	X(BACKUP_SITE, "backup_site", NODE, WARNING, "", \
	    "all backups are in one site") \
	X(ARCHIVE_TIMEOUT, "archive_timeout", NODE, NOTICE, "", \
	    "archive_timeout delays commits that wait for another site; " \
	    "only check shows this") \
	X(WRAPAROUND, "wraparound", REPORT, CRITICAL, "", \
	    "half of the transaction IDs or multixacts are used; the check " \
	    "fails when none are left") \
	X(COLLATION, "collation", REPORT, WARNING, "", \
	    "the host sorts text by another version than indexes were built " \
	    "with") \
	X(BEYOND_LIMIT, "beyond_limit", NODE, WARNING, "", \
	    "a list is longer, or there are more slots or databases, than " \
	    "failoverd handles") \
	X(SERVER_CERTIFICATE, "server_certificate", NODE, WARNING, "", \
	    "PostgreSQL offers no TLS, or its certificate expires soon, or is " \
	    "not the cluster's although server_certificates is on") \
	X(SERVER_NAME, "server_name", NODE, WARNING, "", \
	    "PostgreSQL's certificate lacks a name that applications use") \
	X(SUBSCRIPTIONS, "subscriptions", NODE, WARNING, "", \
	    "a failover can lose rows of a subscription for good") \
	X(SECRET_FILES, "secret_files", NODE, WARNING, "", \
	    "other users of the host can read or change a secret's file") \
	X(CANCEL, "cancelled_commits", NODE, WARNING, "", \
	    "PostgreSQL runs without failover-commit.so: a failover can lose " \
	    "a commit that was cancelled and reported as a success")

/* The findings that status judges: code, severity, remedy, text. */
#define FINDING_LIST(X) \
	X(no_primary, CRITICAL, "explain", "there is no primary yet") \
	X(primary_lost, CRITICAL, "explain", \
	    "the primary is silent, and its lease has run out") \
	X(primary_down, CRITICAL, "explain", \
	    "the primary's PostgreSQL is not running read-write") \
	X(primary_unreachable, CRITICAL, "explain", \
	    "clients cannot reach the primary") \
	X(primary_full, CRITICAL, "check", "a disk of the primary is full") \
	X(forming, CRITICAL, "", \
	    "clients are refused until the peers have formed the cluster") \
	X(restart_gate, CRITICAL, "explain", \
	    "clients are refused until a standby has all WAL") \
	X(data_damaged, CRITICAL, "", "data files are missing or unreadable") \
	X(files_changed, CRITICAL, "", \
	    "a stopped server's files were changed") \
	X(read_only, CRITICAL, "", "default_transaction_read_only is on") \
	X(connections_full, CRITICAL, "", "all connections are in use") \
	X(database_setting, DEGRADED, "", \
	    "a setting of one database keeps its clients out") \
	X(catalog_locked, DEGRADED, "", \
	    "a system catalog stays locked, or is locked again and again") \
	X(proof_failed, DEGRADED, "check %s", \
	    "the node has failed a test of what it will be needed for") \
	X(start_fails, DEGRADED, "", \
	    "PostgreSQL or the agent would not start again with its files") \
	X(proof_missing, DEGRADED, "check %s", \
	    "such a test has had no result for too long") \
	X(commits_fail, CRITICAL, "", "a test commit on the primary fails") \
	X(commits_wait, CRITICAL, "", "commits wait for a standby or a disk") \
	X(virtual_ip_missing, CRITICAL, "", \
	    "the primary lacks the virtual IP") \
	X(no_majority, CRITICAL, "", "the agent reaches too few voters") \
	X(election, DEGRADED, "", "no coordinator is elected yet") \
	X(state_disk_slow, DEGRADED, "", \
	    "a slow disk may prevent an election") \
	X(state_unwritable, DEGRADED, "", \
	    "an agent cannot write its state, and so cannot vote") \
	X(state_lost, DEGRADED, "", \
	    "an agent has lost its state and its vote") \
	X(state_reverted, DEGRADED, "", \
	    "the agents' state is older than the data") \
	X(histories_differ, DEGRADED, "", "nodes were reverted to snapshots") \
	X(halted, DEGRADED, "", "the agent has stopped taking part") \
	X(removed, DEGRADED, "", "the node is no longer a member") \
	X(shut_out, DEGRADED, "", "this host is kept out as a copy") \
	X(copy_running, WARNING, "", "a copy of the node is kept out") \
	X(other_cluster, WARNING, "", \
	    "another cluster answers at the address of a member or peer") \
	X(peers_differ, WARNING, "", "the node's peers do not match the members") \
	X(name_unresolved, WARNING, "", "a member's host name cannot be resolved") \
	X(no_data_node, DEGRADED, "backup list", \
	    "a witness reaches no data node") \
	X(primary_silent, DEGRADED, "explain", \
	    "the state of the primary is not known") \
	X(no_lease, DEGRADED, "explain", \
	    "the primary does not hold the lease") \
	X(takeover_barred, DEGRADED, "", \
	    "a tag, maintenance or a collation keeps the node from taking " \
	    "over") \
	X(takeover_lossy, DEGRADED, "failover --accept-data-loss --dry-run", \
	    "no node can take over without a possible loss of commits") \
	X(slow_start, WARNING, "", \
	    "PostgreSQL has been starting for ten minutes, or for one while " \
	    "there is no primary") \
	X(data_set_aside, DEGRADED, "", \
	    "the node may still have its old data") \
	X(paused, DEGRADED, "resume", "automatic failover is paused") \
	X(no_failover, WARNING, "", \
	    "no failover if the primary's host is lost") \
	X(logical_slot_lost, WARNING, "events", \
	    "a logical slot is invalidated, or was lost in a change of the " \
	    "primary within a day") \
	X(logical_slot_unsafe, WARNING, "events", \
	    "a slot's consumer was ahead of the new primary within a day, " \
	    "and may have skipped commits") \
	X(no_failover_on_crash, WARNING, "", \
	    "no failover if the primary crashes") \
	X(few_voters, DEGRADED, "", "some nodes are not voters yet") \
	X(only_voter, WARNING, "add-witness HOST", \
	    "a standby is the only voter") \
	X(last_copy, WARNING, "", "recent commits exist only on the primary") \
	X(not_synchronous, DEGRADED, "", "commits do not wait for a standby") \
	X(sync_changing, NOTICE, "", "the synchronous standbys are changing") \
	X(sync_unapplied, DEGRADED, "check", \
	    "the new synchronous standbys are not in effect yet") \
	X(sync_overridden, DEGRADED, "", \
	    "somebody changed synchronous_standby_names") \
	X(sync_too_few, DEGRADED, "", "too few standbys may be synchronous") \
	X(job, NOTICE, "", "a job is running") \
	X(being_added, DEGRADED, "", "a job is still adding the node") \
	X(machine_waits, DEGRADED, "", \
	    "admitting a machine could lose commits or stop writes") \
	X(half_added, DEGRADED, "remove %s", \
	    "no job finishes adding the node") \
	X(stopping, DEGRADED, "", "the agent was asked to stop") \
	X(node_message, DEGRADED, "", \
	    "the primary or a witness reports a problem") \
	X(not_streaming, DEGRADED, "", \
	    "the standby does not follow the primary") \
	X(path_fails, DEGRADED, "", \
	    "the node's packets do not arrive at another node") \
	X(no_progress, DEGRADED, "", \
	    "the server does not do its job, and remedies are being tried or " \
	    "have not helped") \
	X(wal_missing, DEGRADED, "", "the WAL that the standby needs is gone") \
	X(wal_conflict, DEGRADED, "", \
	    "the node has WAL that the cluster lacks") \
	X(wal_went_back, DEGRADED, "", \
	    "the data directory is older than expected") \
	X(replay_paused, DEGRADED, "restart %s", "WAL replay is paused") \
	X(delayed_replay, WARNING, "", \
	    "a delayed standby does not stream yet") \
	X(lagging, DEGRADED, "status --verbose", \
	    "the lag exceeds lag_warn or lag_warn_time") \
	X(upstream_bypassed, WARNING, "explain %s", \
	    "a cascading standby streams from the primary") \
	X(watchdog, DEGRADED, "", "the watchdog device cannot be used") \
	X(secrets_missing, DEGRADED, "", \
	    "the node lacks the cluster's secrets") \
	X(rotation_stalled, WARNING, "rotate %s", \
	    "no reachable node has the new secret") \
	X(config_unapplied, WARNING, "config diff", \
	    "the node cannot apply the cluster's configuration") \
	X(stayed_behind, WARNING, "", "a node stays on another major version") \
	X(no_rollback, WARNING, "", \
	    "the node that stayed behind is lost, or cannot start") \
	X(alarm_unsent, WARNING, "alarm test", "the alarm hook has failed") \
	X(gateway_lost, WARNING, "", \
	    "a gateway has vanished within the last hour without being stopped") \
	X(haproxy, WARNING, "haproxy", "an HAProxy does not know the node") \
	X(virtual_ip_service, DEGRADED, "", "failover-ip is missing or fails") \
	X(virtual_ip_differs, DEGRADED, "", "the node has another virtual IP") \
	X(virtual_ip_port, DEGRADED, "", "the node has another port") \
	X(virtual_ip_listen, DEGRADED, "", "listen_addresses is too narrow") \
	X(virtual_ip_blocked, DEGRADED, "", "the virtual IP does not respond") \
	X(window_stopped, WARNING, "events", \
	    "the maintenance window has stopped its round, or cannot open") \
	X(turn_overdue, DEGRADED, "", "a host has not returned from its turn") \
	X(patch_overdue, WARNING, "", \
	    "a restart or reboot has waited through two maintenance windows") \
	X(archive_overdue, WARNING, "", \
	    "WAL files are missing from the archive") \
	X(archive_gap, WARNING, "events", \
	    "WAL was lost for the archive within the last day") \
	X(pgbackrest_version, WARNING, "", \
	    "the node has another version of pgBackRest, or none") \
	X(backups_missing, WARNING, "", "a restored cluster has no backups") \
	X(staging_copy, NOTICE, "", "the cluster is a staging copy") \
	X(backup_failed, WARNING, "backup", "the last backup failed") \
	X(backup_late, WARNING, "backup", "a scheduled backup is overdue") \
	X(backup_warning, WARNING, "", "the last backup ended with a warning") \
	X(backup_damaged, WARNING, "backup list", \
	    "the last backup has corrupt pages") \
	X(page_overwritten, DEGRADED, "", \
	    "a primary has written to a zeroed or outdated page") \
	X(no_checksums, NOTICE, "", "the node has no data checksums yet") \
	X(indexes_suspect, WARNING, "", \
	    "a former primary sorted text by another collation version, and " \
	    "the indexes were not rebuilt since") \
	X(backup_untested, WARNING, "backup test", \
	    "the backups were not tested") \
	X(backup_test_failed, WARNING, "backup test", \
	    "the last restore test failed") \
	X(repository_damaged, DEGRADED, "backup", \
	    "the last backup or its WAL was not found in the repository") \
	X(repository_behind, WARNING, "", "WAL does not reach a repository") \
	X(restored_copy, WARNING, "restore", "a restored copy takes up space") \
	X(site_missing, WARNING, "set NODE site=NAME", \
	    "only some members have a site") \
	X(site_misspelled, WARNING, "", \
	    "the name of a site looks like a typo") \
	X(site_differs, WARNING, "", \
	    "the node's failoverd.conf names another site than the cluster") \
	X(site_needed, WARNING, "explain --site %s", \
	    "the loss of the site would stop writes") \
	X(site_not_remote, DEGRADED, "", \
	    "commits do not wait for another site") \
	X(site_silent, DEGRADED, "force-quorum --dry-run", \
	    "no member of a site answers") \
	X(site_isolated, DEGRADED, "force-quorum --dry-run", \
	    "a site starts no primary until it reaches another") \
	X(given_up, DEGRADED, "", "force-quorum went on without the node") \
	X(late_commits, DEGRADED, "rejoin %s", \
	    "a node that was given up has commits that the primary lacks") \
	X(unverified_data, DEGRADED, "", \
	    "a node came with data but without state, and does not stream") \
	X(join_secret, WARNING, "", \
	    "the cluster does not accept the node's join secret") \
	X(superseded, DEGRADED, "", "force-quorum went on without this side") \
	X(rival, DEGRADED, "", "two sides go on after force-quorum") \
	X(stranger, DEGRADED, "", \
	    "an agent that is no member says that it runs a second side") \
	X(old_ca_trusted, WARNING, "remove %s", \
	    "the previous CA is kept for a node that force-quorum dropped") \
	X(manager_running, DEGRADED, "", "the previous cluster manager runs") \
	X(manager_enabled, WARNING, "", "the previous manager starts at boot") \
	X(manager_rewrote, DEGRADED, "reload %s", \
	    "the previous manager has rewritten postgresql.conf") \
	X(unmanaged, DEGRADED, "adopt %s", "no cluster manager is in charge") \
	X(handover, DEGRADED, "", "the node is being adopted or handed back") \
	X(second_primary, DEGRADED, "", \
	    "a second observed node is read-write")
/* clang-format on */

enum check_id {
#define X(symbol, ...) CHECK_##symbol,
	CHECK_LIST(X)
#undef X
	CHECK_COUNT
};

enum finding_id {
	FINDING_LAST_CHECK = CHECK_COUNT - 1,
#define X(code, ...) FINDING_##code,
	FINDING_LIST(X)
#undef X
	FINDING_COUNT
};

struct finding_row {
	const char *code;
	enum finding_judge judge;
	enum severity severity;
	const char *remedy, *text;
};

/* The index is an enum check_id or an enum finding_id. */
extern const struct finding_row finding_rows[FINDING_COUNT];

/* Returns the index of a code, or FINDING_COUNT if it is unknown. */
unsigned finding_find(const char *code);
const char *severity_name(enum severity severity);

#endif
