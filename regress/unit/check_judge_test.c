/*
 * check_judge_test.c - a good node passes everything; every single thing that
 * can be wrong is found, at its level, and named with its fix.
 */
#include "checks/check.h"

#include <stdlib.h>
#include <string.h>

#include "core/report.h"
#include "core/state.h"
#include "tap.h"

#define DAY	86400
#define NOW	INT64_C(1800000000)
#define MB	(UINT64_C(1) << 20)

static struct check_finding findings[CHECK_COUNT];
static struct check_facts facts;
static struct check_member member;
static struct report report;
static struct state state = { .reign_count = 1, .reigns[0].primary_id = 1,
	.member_count = 2, .members = {
	    { .id = 1, .name = "n1", .has_data = true, .phase = MEMBER_READY },
	    { .id = 2, .has_data = true, .phase = MEMBER_READY } } };

static void
set(enum check_setting setting, const char *value)
{
	snprintf(facts.setting[setting], sizeof(facts.setting[0]), "%s",
	    value);
}

static void
remark(struct check_remark *to, const char *name, const char *value)
{
	snprintf(to->name, sizeof(to->name), "%s", name);
	snprintf(to->value, sizeof(to->value), "%s", value);
	to->count++;
}

static void
good_settings(void)
{
	static const char *const values[SETTING_COUNT] = {
		[SETTING_fsync] = "on", [SETTING_full_page_writes] = "on",
		[SETTING_synchronous_commit] = "on",
		[SETTING_holds_cancel] = "on",
		[SETTING_wal_level] = "replica", [SETTING_hot_standby] = "on",
		[SETTING_wal_log_hints] = "on",
		[SETTING_data_checksums] = "on",
		[SETTING_wal_receiver_status_interval] = "1",
		[SETTING_restart_after_crash] = "off",
		[SETTING_wal_keep_size] = "256",
		[SETTING_archive_mode] = "on",
		[SETTING_archive_command] = "cp %p /archive/%f",
		[SETTING_max_replication_slots] = "10",
		[SETTING_max_wal_senders] = "10",
	};
	unsigned i;

	for (i = 0; i < SETTING_COUNT; i++)
		set((enum check_setting)i, values[i] != NULL ? values[i] :
		    "");
}

static void
good_node(void)
{
	unsigned i;

	memset(&facts, 0, sizeof(facts));
	report = (struct report){ .pg_state = PG_RUNNING };
	strcpy(facts.node, "n1");
	strcpy(facts.primary, "n3");
	facts.has_data = facts.server_expected = facts.server_answered = true;
	facts.guarded = facts.has_our_file = facts.hba_file_is_ours = true;
	facts.hba_has_reject = facts.files_known = true;
	facts.other_data_members = 2;
	facts.durability = DURABILITY_PREFERRED;
	facts.now_s = NOW;
	good_settings();
	strcpy(facts.config_file, "/etc/postgresql.conf");
	strcpy(facts.owned_file, "/state/owned.conf");
	strcpy(facts.hba_file, "/state/pg_hba.conf");
	remark(&facts.role, "failoverd_replication", "scram");
	facts.login_without = LOGIN_REFUSED;
	facts.login_with = LOGIN_ACCEPTED;
	for (i = 0; i < SPACE_COUNT; i++) {
		snprintf(facts.disk[i].path, sizeof(facts.disk[i].path),
		    "/disk%u", i);
		facts.disk[i].space.total_bytes = 100 * 1024 * MB;
		facts.disk[i].space.free_bytes = 50 * 1024 * MB;
	}
	strcpy(facts.start_conf, "/etc/postgresql/15/main/start.conf");
	strcpy(facts.start_word, "disabled");
	facts.certificate_known = true;
	facts.certificate_begins_s = NOW - DAY;
	facts.certificate_ends_s = NOW + 700 * DAY;
	facts.ca_ends_s = NOW + 3000 * DAY;
	facts.port_count = 2;
	for (i = 0; i < 2; i++) {
		strcpy(facts.ports[i].node, "n2");
		snprintf(facts.ports[i].address,
		    sizeof(facts.ports[i].address), "10.0.0.12:%u", 7432 + i);
		facts.ports[i].what = i == 0 ? "agent" : "PostgreSQL";
		facts.ports[i].answer = PORT_ANSWERS;
	}
}

/* ---- what can be wrong with a node ---- */

static void
old_xmin(void)
{
	facts.sends_feedback = true;
	xmin_holders_add(&facts.xmin_holders, "report", "p f 700 0 750");
	facts.xmin_holders.each[0].held_ms = 600000;
}

static void fsync_off(void) { set(SETTING_fsync, "off"); }
static void pages_off(void) { set(SETTING_full_page_writes, "off"); }
static void standby_off(void) { set(SETTING_hot_standby, "off"); }
static void fsync_unknown(void) { set(SETTING_fsync, ""); }
static void commit_off(void) { set(SETTING_synchronous_commit, "off"); }
static void commit_local(void) { set(SETTING_synchronous_commit, "local"); }
static void no_library(void) { set(SETTING_holds_cancel, ""); }
static void
commit_write(void)
{
	set(SETTING_synchronous_commit, "remote_write");
}
static void
commit_async(void)
{
	commit_off();
	facts.durability = DURABILITY_ASYNC;
}
static void
commit_role(void)
{
	remark(&facts.commit_low, "ROLE app", "synchronous_commit=off");
}
static void minimal(void) { set(SETTING_wal_level, "minimal"); }
static void
no_rewind(void)
{
	set(SETTING_data_checksums, "off");
	set(SETTING_wal_log_hints, "off");
}
static void
status_zero(void)
{
	set(SETTING_wal_receiver_status_interval, "0");
}
static void
status_long(void)
{
	set(SETTING_wal_receiver_status_interval, "60");
}
static void
by_system(void)
{
	remark(&facts.overridden, "primary_conninfo",
	    "/data/postgresql.auto.conf");
}
static void
by_file(void)
{
	remark(&facts.overridden, "wal_log_hints", "/etc/late.conf");
}
static void not_included(void) { facts.has_our_file = false; }
static void let_in(void) { facts.login_without = LOGIN_ACCEPTED; }
static void other_hba(void) { facts.hba_file_is_ours = false; }
static void weak_hba(void) { remark(&facts.hba_weak, "7", "trust"); }
static void no_reject(void) { facts.hba_has_reject = false; }
static void bad_hba(void) { remark(&facts.hba_error, "9", "odd word"); }
static void
bad_user_hba(void)
{
	strcpy(report.hba_error, "line 3 of \"/etc/pg_hba.conf\" is "
	    "wrong");
}
static void silent(void) { facts.server_answered = false; }
static void
copying(void)
{
	facts.server_answered = facts.server_expected = false;
}
static void restarts(void) { set(SETTING_restart_after_crash, "on"); }
static void
bad_conf(void)
{
	remark(&facts.conf_error, "line 7 of \"/etc/more.conf\"",
	    "shared_buffers: no number");
}
static void
bad_conf_kept(void)
{
	bad_conf();
	facts.conf_kept = true;
}
static void
bad_conf_blocked(void)
{
	bad_conf_kept();
	facts.conf_blocked = true;
	/* It stands behind the error. */
	facts.has_our_file = false;
}
static void
other_service(void)
{
	strcpy(facts.service, "postgresql-15.service");
}
static void
other_slot(void)
{
	facts.other_count = 3;
	strcpy(facts.others[0].name, "busy");
	facts.others[0].active = true;
	facts.others[0].kept_bytes = 900 * MB;
	strcpy(facts.others[1].name, "short");
	facts.others[1].kept_bytes = 60 * MB;
	strcpy(facts.others[2].name, "barman");
	facts.others[2].kept_bytes = 80 * MB;
}
static void
refused_system(void)
{
	strcpy(facts.system_refused, "/data/postgresql.auto.conf.refused");
}
static void pending(void) { remark(&facts.pending, "shared_buffers", ""); }
static void few_senders(void) { set(SETTING_max_wal_senders, "1"); }
static void tight_senders(void) { set(SETTING_max_wal_senders, "3"); }
static void few_slots(void) { set(SETTING_max_replication_slots, "1"); }
static void
lost_slot(void)
{
	remark(&facts.slot_lost, "failoverd_n2", "lost");
	strcpy(facts.slot_member, "n2");
}
static void
late_slot(void)
{
	remark(&facts.slot_lost, "failoverd_n2", "unreserved");
}
static void logical_slot(void) { strcpy(report.logical, "debezium"); }
static void slot_of_17(void) { logical_slot(); report.server_version = 170000; }
static void slot_of_19(void) { logical_slot(); report.server_version = 190000; }
static void little_wal(void) { set(SETTING_wal_keep_size, "0"); }
static void no_command(void) { set(SETTING_archive_command, ""); }
static void
not_archived(void)
{
	facts.is_primary = true;
	remark(&facts.archiver, "00000001000000000000000A", "");
}
static void
no_role(void)
{
	memset(&facts.role, 0, sizeof(facts.role));
}
static void role_md5(void) { strcpy(facts.role.value, "md5"); }
static void role_none(void) { strcpy(facts.role.value, "none"); }
static void role_off(void) { strcpy(facts.role.value, "disabled"); }
static void role_ends(void) { facts.role_until_s = NOW + 3 * DAY; }
static void role_ended(void) { facts.role_until_s = NOW - 1; }
static void wrong_password(void) { facts.login_with = LOGIN_REFUSED; }
static void starts(void) { strcpy(facts.start_word, "auto"); }
static void unguarded(void) { facts.guarded = false; }
static void hung_disk(void) { facts.files_known = false; }
static void no_disk(void) { facts.disk[SPACE_WAL].space.total_bytes = 0; }
static void
low_disk(void)
{
	facts.disk[SPACE_WAL].space.free_bytes = 8000 * MB;
}
static void
full_disk(void)
{
	facts.disk[SPACE_DATA].space.free_bytes = 900 * MB;
}
static void
filling_disk(void)
{
	facts.disk_warn_ms = 3600000;
	facts.disk[SPACE_TABLESPACE].space.fill_rate = 20 * MB;
}
static void
no_segment_left(void)
{
	facts.wal_needed = 60 * 1024 * MB;
}
static void
just_enough_again(void)
{
	facts.disk[SPACE_WAL].space.level = SPACE_LOW;
	facts.disk[SPACE_WAL].space.free_bytes = 11000 * MB;
}
static void stuck_disk(void) { facts.disk[SPACE_STATE].space.level = SPACE_STUCK; }
static void cert_soon(void) { facts.certificate_ends_s = NOW + 30 * DAY; }
static void cert_now(void) { facts.certificate_ends_s = NOW + 3 * DAY; }
static void cert_over(void) { facts.certificate_ends_s = NOW; }
static void cert_brought(void) { cert_soon(); facts.ca_elsewhere = true; }
static void cert_early(void) { facts.certificate_begins_s = NOW + 60; }
static void ca_soon(void) { facts.ca_ends_s = NOW + 30 * DAY; }
static void
cert_gone(void)
{
	facts.certificate_known = false;
	strcpy(facts.certificate_error, "could not open file");
}
static void refused(void) { facts.ports[1].answer = PORT_REFUSED; }
static void unheard(void) { facts.ports[0].answer = PORT_SILENT; }

static const struct {
	const char *what;
	void (*spoil)(void);
	enum check_id id;
	enum check_level level;
	const char *text, *fix;
} cases[] = {
	{ "fsync off", fsync_off, CHECK_FSYNC, CHECK_FAIL,
	    "fsync is off: acknowledged commits can be lost",
	    "ALTER SYSTEM RESET fsync; SELECT pg_reload_conf();" },
	{ "fsync unknown", fsync_unknown, CHECK_FSYNC, CHECK_FAIL,
	    "fsync is unknown", "ALTER SYSTEM RESET fsync" },
	{ "full_page_writes off", pages_off, CHECK_FULL_PAGE_WRITES,
	    CHECK_FAIL, "torn pages", "RESET full_page_writes;" },
	{ "hot_standby off", standby_off, CHECK_HOT_STANDBY, CHECK_FAIL,
	    "cannot be queried", "RESET hot_standby;" },
	{ "synchronous_commit off", commit_off, CHECK_COMMIT, CHECK_FAIL,
	    "synchronous_commit is off", "RESET synchronous_commit;" },
	{ "synchronous_commit local", commit_local, CHECK_COMMIT, CHECK_FAIL,
	    "before a standby has them", "RESET synchronous_commit;" },
	{ "synchronous_commit remote_write", commit_write, CHECK_COMMIT,
	    CHECK_FAIL, "on disk", "RESET synchronous_commit;" },
	{ "... off where durability is async", commit_async, CHECK_COMMIT,
	    CHECK_WARN, "before they are on disk", "RESET" },
	{ "... off for one role", commit_role, CHECK_COMMIT, CHECK_WARN,
	    "synchronous_commit=off for ROLE app",
	    "ALTER ROLE app RESET synchronous_commit;" },
	{ "no failover-commit.so", no_library, CHECK_CANCEL, CHECK_WARN,
	    "runs without failover-commit.so", "failoverctl restart n1" },
	{ "wal_level", minimal, CHECK_WAL_LEVEL, CHECK_FAIL, "minimal",
	    "RESET wal_level\" on this node, then run "
	    "\"failoverctl restart n1" },
	{ "no rewind", no_rewind, CHECK_REWIND, CHECK_FAIL, "a rewind",
	    "RESET wal_log_hints\" on this node, then run "
	    "\"failoverctl restart n1" },
	{ "status interval 0", status_zero, CHECK_STATUS_INTERVAL,
	    CHECK_FAIL, "is 0", "RESET wal_receiver_status_interval;" },
	{ "status interval long", status_long, CHECK_STATUS_INTERVAL,
	    CHECK_WARN, "is 60 s", "RESET wal_receiver_status_interval;" },
	{ "ALTER SYSTEM against us", by_system, CHECK_OVERRIDDEN, CHECK_FAIL,
	    "primary_conninfo, which failoverd manages, is overridden by "
	    "\"/data/postgresql.auto.conf\"",
	    "ALTER SYSTEM RESET primary_conninfo; SELECT pg_reload_conf();" },
	{ "a file against us", by_file, CHECK_OVERRIDDEN, CHECK_FAIL,
	    "/etc/late.conf", "Remove \"wal_log_hints\" from" },
	{ "our file is not included", not_included, CHECK_OVERRIDDEN,
	    CHECK_FAIL, "does not include", "include '/state/owned.conf'" },
	{ "let in without password", let_in, CHECK_HBA, CHECK_FAIL,
	    "log in without a password", "failoverctl reload n1" },
	{ "another hba_file", other_hba, CHECK_HBA, CHECK_FAIL,
	    "is not using \"/state/pg_hba.conf\"", "failoverctl restart n1" },
	{ "a line of trust", weak_hba, CHECK_HBA, CHECK_FAIL,
	    "line 7 of \"/state/pg_hba.conf\" admits the replication role "
	    "with method \"trust\"", "failoverctl reload n1" },
	{ "no reject", no_reject, CHECK_HBA, CHECK_FAIL, "is missing",
	    "failoverctl reload n1" },
	{ "an error in pg_hba.conf", bad_hba, CHECK_HBA, CHECK_FAIL,
	    "odd word", "failoverctl reload n1" },
	{ "an error in the user's own", bad_user_hba, CHECK_HBA, CHECK_WARN,
	    "line 3 of", "Correct that line" },
	{ "no answer", silent, CHECK_SERVER, CHECK_FAIL, "does not answer",
	    "failoverctl explain n1" },
	{ "being copied", copying, CHECK_SERVER, CHECK_WARN, "cloned",
	    "failoverctl jobs" },
	{ "restart_after_crash", restarts, CHECK_RESTART_AFTER_CRASH,
	    CHECK_FAIL, "is on", "RESET restart_after_crash;" },
	{ "an error in a file", bad_conf, CHECK_CONF_ERROR, CHECK_FAIL,
	    "line 7 of \"/etc/more.conf\" is invalid, so PostgreSQL would "
	    "fail to restart: shared_buffers: no number",
	    "failoverctl reload n1" },
	{ "... where the files of before are kept", bad_conf_kept,
	    CHECK_CONF_ERROR, CHECK_WARN, "previous value stays",
	    "failoverctl reload n1" },
	{ "... that keeps all changes out", bad_conf_blocked,
	    CHECK_CONF_ERROR, CHECK_FAIL, "no setting can be changed",
	    "picked up automatically" },
	{ "a service beside us", other_service, CHECK_SERVICE, CHECK_FAIL,
	    "postgresql-15.service starts this PostgreSQL",
	    "systemctl disable postgresql-15.service" },
	{ "a slot that nobody uses", other_slot, CHECK_OTHER_SLOTS,
	    CHECK_WARN, "barman is inactive and holds back 80 MB",
	    "pg_drop_replication_slot('barman')" },
	{ "a slot that stops VACUUM", old_xmin, CHECK_VACUUM, CHECK_WARN,
	    "slot report has held back VACUUM",
	    "pg_drop_replication_slot('report')" },
	{ "what ALTER SYSTEM set was refused", refused_system,
	    CHECK_CONF_ERROR, CHECK_WARN, "postgresql.auto.conf.refused",
	    "remove the file" },
	{ "waiting for a restart", pending, CHECK_PENDING_RESTART,
	    CHECK_WARN, "shared_buffers needs", "failoverctl restart n1" },
	{ "too few walsenders", few_senders, CHECK_WALSENDERS, CHECK_FAIL,
	    "max_wal_senders is 1, but 2 standbys", "RESET max_wal_senders\"" },
	{ "no walsender to spare", tight_senders, CHECK_WALSENDERS,
	    CHECK_WARN, "not for cloning", "RESET max_wal_senders\"" },
	{ "too few slots", few_slots, CHECK_SLOTS, CHECK_FAIL,
	    "each of the 2 other data nodes", "RESET max_replication_slots\"" },
	{ "a lost slot", lost_slot, CHECK_WAL_KEPT, CHECK_FAIL,
	    "slot failoverd_n2 has lost WAL", "failoverctl reclone n2" },
	{ "a slot about to be lost", late_slot, CHECK_WAL_KEPT, CHECK_WARN,
	    "about to lose", "max_slot_wal_keep_size" },
	{ "a logical slot", logical_slot, CHECK_LOGICAL, CHECK_WARN,
	    "copy_logical_slots is on: debezium",
	    "config set copy_logical_slots=auto" },
	{ "one of 17", slot_of_17, CHECK_LOGICAL, CHECK_WARN,
	    "do not survive", "config set copy_logical_slots=auto" },
	{ "one of 19", slot_of_19, CHECK_LOGICAL,
	    CHECK_WARN, "do not survive", "Set wal_level = logical" },
	{ "no WAL kept", little_wal, CHECK_WAL_KEPT, CHECK_WARN, "is 0 MB",
	    "RESET wal_keep_size;" },
	{ "no archive_command", no_command, CHECK_ARCHIVE, CHECK_WARN,
	    "piles up", "archive_command" },
	{ "archiving fails", not_archived, CHECK_ARCHIVE, CHECK_WARN,
	    "00000001000000000000000A", "PostgreSQL log" },
	{ "no role", no_role, CHECK_PASSWORD, CHECK_FAIL, "does not exist",
	    "failoverctl agent-restart n3" },
	{ "md5", role_md5, CHECK_PASSWORD, CHECK_FAIL, "SCRAM",
	    "failoverctl rotate replication-password" },
	{ "no password", role_none, CHECK_PASSWORD, CHECK_FAIL,
	    "has no password", "rotate replication-password" },
	{ "a role that may not log in", role_off, CHECK_PASSWORD, CHECK_FAIL,
	    "LOGIN and REPLICATION", "LOGIN REPLICATION;" },
	{ "a password that ends soon", role_ends, CHECK_PASSWORD, CHECK_WARN,
	    "expires in 3 days", "VALID UNTIL 'infinity';" },
	{ "a password that has ended", role_ended, CHECK_PASSWORD,
	    CHECK_FAIL, "has expired", "VALID UNTIL 'infinity';" },
	{ "another password", wrong_password, CHECK_PASSWORD, CHECK_FAIL,
	    "cannot log in", "rotate replication-password" },
	{ "start.conf", starts, CHECK_START_CONF, CHECK_FAIL,
	    "start.conf says \"auto\"",
	    "echo disabled > /etc/postgresql/15/main/start.conf" },
	{ "no guard", unguarded, CHECK_GUARD, CHECK_FAIL,
	    "cannot be fenced", "failoverctl restart n1" },
	{ "a disk that hangs", hung_disk, CHECK_DISK, CHECK_FAIL,
	    "did not respond", "dmesg" },
	{ "a disk that is not there", no_disk, CHECK_DISK, CHECK_WARN,
	    "free space of \"/disk1\"", "mounted" },
	{ "a disk that fills", low_disk, CHECK_DISK, CHECK_WARN,
	    "its WAL is filling up: 7.8 GB left (\"/disk1\")",
	    "pg_replication_slots" },
	{ "... until the report has it recovered", just_enough_again,
	    CHECK_DISK, CHECK_WARN, "is filling up", "Free" },
	{ "a disk that takes no write", stuck_disk, CHECK_DISK, CHECK_FAIL,
	    "does not respond", "dmesg" },
	{ "a disk that will be full soon", filling_disk, CHECK_DISK,
	    CHECK_WARN, "50 GB left, full in 42 min (\"/disk2\")",
	    "Free some disk space" },
	{ "a disk without room for WAL", no_segment_left, CHECK_DISK,
	    CHECK_FAIL, "its WAL is nearly full", "pg_stat_archiver" },
	{ "a disk that is full", full_disk, CHECK_DISK, CHECK_FAIL,
	    "data directory is nearly full: 900 MB left (\"/disk0\")",
	    "Free some disk space" },
	{ "a certificate of a month", cert_soon, CHECK_CERTIFICATE,
	    CHECK_WARN, "of this node expires in 30 days", "rotate certificate" },
	{ "a certificate of days", cert_now, CHECK_CERTIFICATE, CHECK_FAIL,
	    "expires in 3 days", "rotate certificate" },
	{ "a certificate that has ended", cert_over, CHECK_CERTIFICATE,
	    CHECK_FAIL, "has expired", "renewed automatically" },
	{ "a certificate of somebody else's CA", cert_brought,
	    CHECK_CERTIFICATE, CHECK_WARN, "expires in 30 days, on 20",
	    "prints a signing request for your CA" },
	{ "a certificate of tomorrow", cert_early, CHECK_CERTIFICATE,
	    CHECK_FAIL, "not valid yet", "timedatectl" },
	{ "an authority of a month", ca_soon, CHECK_CERTIFICATE, CHECK_WARN,
	    "built-in CA expires in 30 days", "rotate ca" },
	{ "no certificate", cert_gone, CHECK_CERTIFICATE, CHECK_FAIL,
	    "could not open file", "Restore \"/disk3/tls\"" },
	{ "a port that refuses", refused, CHECK_PORTS, CHECK_FAIL,
	    "1 of 2 ports answer from this node; PostgreSQL of n2 at "
	    "10.0.0.12:7433 refuses connections", "Start the PostgreSQL" },
	{ "a port that is silent", unheard, CHECK_PORTS, CHECK_FAIL,
	    "agent of n2 at 10.0.0.12:7432 is silent", "firewall" },
};

static bool
is_whole(const struct check_finding *finding)
{
	return finding->text[0] != '\0' && (finding->level <= CHECK_PASS) ==
	    (finding->fix[0] == '\0');
}

static void
test_cases(void)
{
	bool covered[CHECK_COUNT] = { false };
	const struct check_finding *finding;
	unsigned id, others;
	size_t i;

	for (i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		good_node();
		cases[i].spoil();
		check_judge(&facts, findings);
		check_judge_report(&state, state.members, &report, findings);
		finding = &findings[cases[i].id];
		ok(finding->level == cases[i].level &&
		    strstr(finding->text, cases[i].text) != NULL,
		    "%s: %s, %s", cases[i].what,
		    check_level_name(finding->level), finding->text);
		ok(strstr(finding->fix, cases[i].fix) != NULL,
		    "... fix: %s", finding->fix);
		for (id = others = 0; id < CHECK_COUNT; id++)
			others += id != cases[i].id &&
			    findings[id].level > CHECK_PASS;
		is_int(others, 0, "... and nothing else is blamed");
		is_int(check_dangers(findings), cases[i].level == CHECK_FAIL &&
		    cases[i].id <= CHECK_HBA ? 1u << cases[i].id : 0,
		    "... it is a danger if it is watched and fails");
		ok(cases[i].level < CHECK_FAIL || finding_rows[cases[i].id].
		    severity >= SEVERITY_DEGRADED, "... a failure degrades");
		covered[cases[i].id] = true;
	}
	good_node();
	check_judge(&facts, findings);
	for (id = 0; id < CHECK_COUNT; id++)
		if (findings[id].level != CHECK_NONE)
			ok(covered[id] && findings[id].level == CHECK_PASS &&
			    is_whole(&findings[id]), "%s passes: %s",
			    check_name(id), findings[id].text);
	is_int(CHECK_HBA, 8, "the numbers in reports stay");
}

static void
test_not_applying(void)
{
	unsigned id, seen = 0;

	good_node();
	facts.has_data = false;
	check_judge(&facts, findings);
	for (id = 0; id < CHECK_COUNT; id++)
		seen += findings[id].level != CHECK_NONE;
	is_int(seen, 3, "a witness has disk, certificate and ports");
	good_node();
	silent();
	check_judge(&facts, findings);
	ok(findings[CHECK_FSYNC].level == CHECK_NONE &&
	    findings[CHECK_GUARD].level == CHECK_NONE,
	    "of a silent server nothing is said to be right");
	good_node();
	copying();
	starts();
	check_judge(&facts, findings);
	is_int(findings[CHECK_START_CONF].level, CHECK_NONE,
	    "nor is start.conf wrong before the copy is there");
	good_node();
	facts.start_conf[0] = '\0';
	set(SETTING_archive_mode, "off");
	set(SETTING_archive_command, "");
	facts.login_without = LOGIN_UNREACHABLE;
	facts.login_with = LOGIN_NOT_TRIED;
	check_judge(&facts, findings);
	is_int(findings[CHECK_START_CONF].level, CHECK_NONE,
	    "no start.conf elsewhere");
	is_int(findings[CHECK_ARCHIVE].level, CHECK_PASS, "no archive");
	is_int(findings[CHECK_HBA].level, CHECK_PASS,
	    "an own address that cannot be reached says nothing");
	good_node();
	facts.disk[SPACE_DATA].space.total_bytes = 8000 * 1024 * MB;
	facts.disk[SPACE_DATA].space.free_bytes = 100 * 1024 * MB;
	check_judge(&facts, findings);
	is_int(findings[CHECK_DISK].level, CHECK_PASS,
	    "a small part of a large disk is enough");
	good_node();
	commit_role();
	facts.durability = DURABILITY_ASYNC;
	check_judge(&facts, findings);
	is_int(findings[CHECK_COMMIT].level, CHECK_PASS,
	    "async: roles may do as they like");
}

static void
archived(enum check_level level, const char *text, const char *fix)
{
	check_judge(&facts, findings);
	ok(findings[CHECK_ARCHIVE].level == level &&
	    strstr(findings[CHECK_ARCHIVE].text, text) != NULL &&
	    strstr(findings[CHECK_ARCHIVE].fix, fix) != NULL, "archive: %s %s",
	    findings[CHECK_ARCHIVE].text, findings[CHECK_ARCHIVE].fix);
}

static void
test_archive(void)
{
	good_node();
	strcpy(facts.archive_command, "push %p");
	set(SETTING_archive_mode, "off");
	archived(CHECK_PASS, "", "");
	facts.is_primary = true;
	archived(CHECK_WARN, "archive_mode is off: nothing",
	    "archive_mode = on\" on every node, then run "
	    "\"failoverctl restart --rolling");
	facts.is_primary = false;
	set(SETTING_archive_mode, "on");
	archived(CHECK_PASS, "", "");
	strcpy(facts.no_program, "push");
	archived(CHECK_WARN, "\"push\" was not found", "config set");
	facts.no_program[0] = '\0';
	strcpy(facts.unarchived_first, "000000010000000000000007");
	facts.unarchived = 3;
	facts.unarchived_ms = 45000;
	archived(CHECK_PASS, "", "");
	facts.is_primary = true;
	archived(CHECK_WARN, "000000010000000000000007 has been waiting for 45 "
	    "s, and 3 files", "PostgreSQL log");
	facts.unarchived_ms = 5000;
	archived(CHECK_PASS, "", "");
	facts.is_primary = false;
	remark(&facts.archiver, "000000010000000000000007", "");
	archived(CHECK_PASS, "", "");
	set(SETTING_archive_mode, "always");
	archived(CHECK_WARN, "could not be archived", "PostgreSQL log");
	strcpy(facts.archive_error, "cp: no space left");
	archived(CHECK_WARN, "cp: no space left", "PostgreSQL log");

	good_node();
	facts.is_primary = facts.archive_refuses = true;
	strcpy(facts.archive_command, "push %p");
	set(SETTING_archive_mode, "on");
	archived(CHECK_WARN, "that is already archived", "identical file");
	facts.archive_refuses = false;
	set(SETTING_archive_command, "");
	archived(CHECK_PASS, "", "");
	facts.archive_command[0] = '\0';
	set(SETTING_archive_command, "push %p");
	archived(CHECK_WARN, "not a cluster setting", "config set");
	is_text(findings[CHECK_ARCHIVE].topic, "setup", "... as its own subject");
	strcpy(facts.logged_error, "push: not found");
	archived(CHECK_WARN, "not a cluster setting", "config set");
	facts.unarchived_ms = 45000;
	archived(CHECK_WARN, "last error: push: not found", "");
	is_text(findings[CHECK_ARCHIVE].topic, "", "... so a failure is news");
	facts.unarchived_ms = 0;
	set(SETTING_archive_command, "/bin/true");
	archived(CHECK_PASS, "", "");
}

/* ---- one beside the others ---- */

static void
good_member(void)
{
	unsigned i;

	memset(&member, 0, sizeof(member));
	member.heard = member.has_data = true;
	member.limits_known = member.primary_known = true;
	strcpy(member.name, "n2");
	strcpy(member.agent_version, "1.0");
	strcpy(member.our_version, "1.0");
	member.server_version = member.primary_version = 150020;
	for (i = 0; i < CHECK_LIMIT_COUNT; i++)
		member.limits[i] = member.primary_limits[i] = 100 + i;
}

static void
judged(enum check_id id, enum check_level level, const char *text,
    const char *fix)
{
	check_judge_member(&member, findings);
	ok(findings[id].level == level &&
	    strstr(findings[id].text, text) != NULL &&
	    strstr(findings[id].fix, fix) != NULL, "%s: %s, %s %s",
	    check_name(id), check_level_name(findings[id].level),
	    findings[id].text, findings[id].fix);
}

static void
test_reached(void)
{
	good_member();
	strcpy(member.pg_address, "10.0.0.12:5432");
	strcpy(member.unreached_from, "n1, n3");
	strcpy(member.port_answer, "is silent");
	judged(CHECK_REACHED, CHECK_NONE, "", "");
	member.answers = true;
	judged(CHECK_REACHED, CHECK_FAIL, "from n1, n3: 10.0.0.12:5432 is "
	    "silent", "firewall");
	member.unreached_from[0] = '\0';
	judged(CHECK_REACHED, CHECK_PASS, "", "");
	judged(CHECK_ARCHIVES, CHECK_NONE, "", "");
	member.primary_archives = true;
	judged(CHECK_ARCHIVES, CHECK_WARN, "off here but enabled on the",
	    "failoverctl restart n2");
	member.archives = true;
	judged(CHECK_ARCHIVES, CHECK_PASS, "", "");
}

static void
test_shown(void)
{
	good_node();
	fsync_off();
	by_file();
	check_judge(&facts, findings);
	check_judge_dangers(1u << CHECK_OVERRIDDEN | 1u << CHECK_REWIND |
	    1u << 31, findings);
	is_int(findings[CHECK_FSYNC].level, CHECK_NONE,
	    "a newer report ends a failure");
	is_int(findings[CHECK_REWIND].level, CHECK_FAIL, "... begins one");
	ok(strstr(findings[CHECK_OVERRIDDEN].text, "late.conf") != NULL,
	    "... and leaves the details of one that lasts");
}

static void
test_members(void)
{
	good_member();
	judged(CHECK_AGENT, CHECK_PASS, "answers", "");
	judged(CHECK_CLOCK, CHECK_PASS, "in sync", "");
	judged(CHECK_VERSION, CHECK_PASS, "PostgreSQL 15.20, failoverd 1.0",
	    "");
	judged(CHECK_LIMITS, CHECK_PASS, "as high as", "");
	member.offset_us = -2300000;
	judged(CHECK_CLOCK, CHECK_WARN, "2.3 s behind", "chrony");
	member.error_us = 1500000;
	judged(CHECK_CLOCK, CHECK_PASS, "in sync", "");
	member.offset_us = INT64_C(90000000);
	judged(CHECK_CLOCK, CHECK_FAIL, "88.5 s ahead of", "chrony");
	good_member();
	member.server_version = 150019;
	judged(CHECK_VERSION, CHECK_WARN, "15.19, but the primary runs 15.20",
	    "standbys first");
	member.server_version = 160001;
	judged(CHECK_VERSION, CHECK_FAIL, "16 and cannot replicate from the "
	    "primary, which runs version 15", "clone");
	good_member();
	strcpy(member.agent_version, "0.9");
	strcpy(member.our_name, "n1");
	judged(CHECK_VERSION, CHECK_WARN, "failoverd 0.9, but n1 has 1.0",
	    "same version");
	good_member();
	member.limits[0] = 50;
	judged(CHECK_LIMITS, CHECK_FAIL, "max_connections is 50 here and 100",
	    "ALTER SYSTEM SET max_connections = 100\" on this node, then run "
	    "\"failoverctl "
	    "restart n2");
	member.is_primary = true;
	judged(CHECK_LIMITS, CHECK_NONE, "", "");
	good_member();
	member.heard = false;
	judged(CHECK_AGENT, CHECK_FAIL, "did not answer",
	    "failoverctl remove n2");
	judged(CHECK_VERSION, CHECK_NONE, "", "");
}

/* A node on which this holder has held back VACUUM for ten minutes. */
static struct xmin_holder *
node_with_holder(const char *name, const char *text)
{
	good_node();
	facts.is_primary = true;
	xmin_holders_add(&facts.xmin_holders, name, text);
	facts.xmin_holders.each[0].held_ms = 600000;
	return facts.xmin_holders.each;
}

static void
vacuum_says(const char *text, const char *fix)
{
	const struct check_finding *finding = &findings[CHECK_VACUUM];

	check_judge(&facts, findings);
	ok(finding->level == CHECK_WARN && strstr(finding->text, text) != NULL &&
	    strstr(finding->fix, fix) != NULL, "vacuum: %s", text);
}

static void
test_vacuum(void)
{
	strcpy(node_with_holder("failoverd_n2", "p t 700 0 750")->member, "n2");
	vacuum_says("hot standby feedback from n2 has held back VACUUM for 10 "
	    "min (xmin age: 50 transactions)",
	    "On n2, end the oldest transaction");
	node_with_holder("4711", "w t 700 0 750");
	vacuum_says("walsender 4711", "WHERE pid = 4711;");
	node_with_holder("orders", "l t 0 700 9000");
	vacuum_says("the logical replication slot orders has held back VACUUM "
	    "of the system catalogs", "slot's consumer");
	node_with_holder("failoverd_n2", "p f 700 0 750")->kept = true;
	strcpy(facts.xmin_error, "no walsender");
	vacuum_says("slot failoverd_n2", "xmin: no walsender");
	node_with_holder("report", "p f 700 0 750");
	vacuum_says("the inactive physical replication slot report",
	    "pg_drop_replication_slot('report')");
	facts.is_primary = false;
	check_judge(&facts, findings);
	ok(findings[CHECK_VACUUM].level == CHECK_PASS,
	    "a slot on a standby without feedback holds back nothing");
	facts.sends_feedback = true;
	vacuum_says("slot report", "on this node");
}

static void
test_names(void)
{
	is_text(check_name(CHECK_HBA), "pg_hba", "a name");
	is_text(check_name(CHECK_COUNT), "unknown", "no check");
}

int
main(void)
{
	test_cases();
	test_not_applying();
	test_archive();
	test_members();
	test_reached();
	test_shown();
	test_vacuum();
	test_names();
	return done_testing();
}
