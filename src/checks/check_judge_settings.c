/*
 * check_judge_settings.c - judges a node's PostgreSQL settings, and the
 * access of the replication role.
 */
#include "check_judge.h"

#include <strings.h>

#include "core/shorten.h"
#include "host/postgres_value.h"

#define PASSWORD_WARN_S	      (60 * DAY_S)
#define STATUS_INTERVAL_MAX_S 10
#define COPY_SENDERS	      2 /* of one pg_basebackup */

/* A setting that only a restart changes is given its default again. */
static void
say_reset(const struct check_facts *f, struct check_finding *finding,
    enum check_level level, const char *setting, const char *text)
{
	char fix[CHECK_FIX_MAX + 1];

	snprintf(fix, sizeof(fix),
	    "Run \"ALTER SYSTEM RESET %s\" on this node, then run "
	    "\"failoverctl restart %s\".",
	    setting, f->node);
	say(finding, level, fix, "%s", text);
}

static void
judge_on(const struct check_facts *f, enum check_setting setting,
    const char *name, const char *without, struct check_finding *finding)
{
	char fix[CHECK_FIX_MAX + 1];

	pass(finding, "%s is on", name);
	if (is_set_to(f, setting, "on"))
		return;
	shorten_format(fix, sizeof(fix),
	    "On this node: ALTER SYSTEM RESET %s;" RELOAD_TOO
	    " Also remove \"%s\" from \"%s\" if it is set there.",
	    name, name, f->config_file);
	say(finding, CHECK_FAIL, fix, "%s is %s: %s", name,
	    f->setting[setting][0] != '\0' ? f->setting[setting] : "unknown",
	    without);
}

static bool
is_low_commit(const char *value)
{
	return postgres_boolean(value) == 0 ||
	    strcasecmp(value, "local") == 0 ||
	    strcasecmp(value, "remote_write") == 0;
}

bool
check_finds_unawaited(const struct check_facts *f)
{
	return f->commit_low.count > 0 || f->subscription.count > 0 ||
	    (f->is_primary &&
		is_low_commit(f->setting[SETTING_synchronous_commit]));
}

/* The publisher never sends again what the subscription has confirmed. */
static void
judge_subscriptions(const struct check_facts *f, struct check_finding *finding)
{
	char fix[CHECK_FIX_MAX + 1];

	if (f->subscription.count == 0 || !f->is_primary)
		return;
	snprintf(fix, sizeof(fix),
	    "In database %.130s: ALTER SUBSCRIPTION %.130s SET "
	    "(synchronous_commit = on);%s",
	    f->subscription.value, f->subscription.name,
	    f->durability == DURABILITY_ASYNC ?
		" That helps only if durability is not async." :
		"");
	say(finding, CHECK_WARN, fix,
	    "subscription %s%s confirms rows to its publisher before a standby "
	    "has them, so a failover can lose them for good",
	    f->subscription.name,
	    f->subscription.count > 1 ? ", like others," : "");
}

static void
judge_commit(const struct check_facts *f, struct check_finding *finding)
{
	bool async = f->durability == DURABILITY_ASYNC;
	const char *value = f->setting[SETTING_synchronous_commit];
	bool off = postgres_boolean(value) == 0, low = is_low_commit(value);
	char fix[CHECK_FIX_MAX + 1];

	pass(finding, "synchronous_commit is %s", value);
	if (off || (low && !async)) {
		shorten_format(fix, sizeof(fix),
		    "On this node: ALTER SYSTEM RESET "
		    "synchronous_commit;" RELOAD_TOO
		    " Also remove any synchronous_commit line from \"%s\". "
		    "Sessions that can tolerate losing commits may still lower "
		    "the setting for themselves.",
		    f->config_file);
		say(finding, async ? CHECK_WARN : CHECK_FAIL, fix,
		    async ? "synchronous_commit is %s: commits are "
			    "acknowledged before they are on disk" :
			    "synchronous_commit is %s: commits are "
			    "acknowledged before a standby has them on disk, "
			    "so a failover can lose them",
		    value);
	}
	if (f->commit_low.name[0] != '\0' && !async) {
		snprintf(fix, sizeof(fix),
		    "If this is not intended: ALTER %.150s RESET "
		    "synchronous_commit;",
		    f->commit_low.name);
		say(finding, CHECK_WARN, fix,
		    "%s for %s%s: its commits can be lost in a failover",
		    f->commit_low.value, f->commit_low.name,
		    f->commit_low.count > 1 ? " and others" : "");
	}
}

static void
judge_cancel(const struct check_facts *f, struct check_finding *finding)
{
	char fix[CHECK_FIX_MAX + 1];

	if (f->durability == DURABILITY_ASYNC || f->other_data_members == 0)
		return;
	pass(finding, "a cancel does not end a commit's wait for standbys");
	if (is_set_to(f, SETTING_holds_cancel, "on"))
		return;
	snprintf(fix, sizeof(fix),
	    "Run \"failoverctl restart %s\". If that does not help, the log of "
	    "its agent says why.",
	    f->node);
	say(finding, CHECK_WARN, fix,
	    "PostgreSQL runs without failover-commit.so, so a cancelled commit "
	    "can be reported as a success and then lost in a failover");
}

static void
judge_wal_level(const struct check_facts *f, struct check_finding *finding)
{
	char text[128];

	pass(finding, "wal_level is %s", f->setting[SETTING_wal_level]);
	if (is_set_to(f, SETTING_wal_level, "replica") ||
	    is_set_to(f, SETTING_wal_level, "logical"))
		return;
	snprintf(text, sizeof(text),
	    "wal_level is %s: no standby can replicate from this server",
	    f->setting[SETTING_wal_level]);
	say_reset(f, finding, CHECK_FAIL, "wal_level", text);
}

static void
judge_rewind(const struct check_facts *f, struct check_finding *finding)
{
	bool checksums = is_set_to(f, SETTING_data_checksums, "on");

	pass(finding,
	    checksums ? "data checksums are on" : "wal_log_hints is on");
	if (!checksums && !is_set_to(f, SETTING_wal_log_hints, "on"))
		say_reset(f, finding, CHECK_FAIL, "wal_log_hints",
		    "neither wal_log_hints nor data checksums are on: a rewind "
		    "is not possible, so a former primary has to be cloned "
		    "again");
}

static void
judge_status_interval(const struct check_facts *f,
    struct check_finding *finding)
{
	static const char fix[] =
	    "On this node: ALTER SYSTEM RESET "
	    "wal_receiver_status_interval;" RELOAD_TOO;
	long seconds = number_of(f, SETTING_wal_receiver_status_interval);

	pass(finding, "wal_receiver_status_interval is %ld s", seconds);
	if (seconds <= 0)
		say(finding, CHECK_FAIL, fix,
		    "wal_receiver_status_interval is 0: commits have to wait "
		    "for the walsender's keepalive");
	else if (seconds > STATUS_INTERVAL_MAX_S)
		say(finding, CHECK_WARN, fix,
		    "wal_receiver_status_interval is %ld s: standbys report "
		    "their WAL position too late",
		    seconds);
}

static void
judge_overridden(const struct check_facts *f, struct check_finding *finding)
{
	bool by_system = strstr(f->overridden.value, "postgresql.auto.conf") !=
	    NULL;
	char fix[CHECK_FIX_MAX + 1];

	pass(finding, "failoverd's settings are in effect");
	/* What stands behind an error is not read, and nothing is lost yet. */
	if (!f->has_our_file && !f->conf_blocked) {
		shorten_format(fix, sizeof(fix),
		    "Add as the last line of \"%s\": include '%s', then: "
		    "SELECT pg_reload_conf();",
		    f->config_file, f->owned_file);
		say(finding, CHECK_FAIL, fix,
		    "postgresql.conf does not include failoverd's settings");
	}
	if (f->overridden.name[0] == '\0')
		return;
	if (by_system)
		snprintf(fix, sizeof(fix),
		    "On this node: ALTER SYSTEM RESET %s;" RELOAD_TOO,
		    f->overridden.name);
	else
		shorten_format(fix, sizeof(fix),
		    "Remove \"%s\" from \"%s\", or move it above the line that "
		    "includes failoverd's file, then: SELECT pg_reload_conf();",
		    f->overridden.name, f->overridden.value);
	say(finding, CHECK_FAIL, fix, "%s%s overridden by \"%s\"",
	    f->overridden.name,
	    f->overridden.count > 1 ?
		" and other settings managed by failoverd are" :
		", which failoverd manages, is",
	    f->overridden.value);
}

static void
judge_hba(const struct check_facts *f, struct check_finding *finding)
{
	char fix[CHECK_FIX_MAX + 1], restart[CHECK_FIX_MAX + 1];

	/* The file is failoverd's, and made anew by either. */
	snprintf(fix, sizeof(fix), "failoverctl reload %s", f->node);
	snprintf(restart, sizeof(restart), "failoverctl restart %s", f->node);
	pass(finding, "the replication role requires a password");
	if (!f->hba_file_is_ours)
		say(finding, CHECK_FAIL, restart,
		    "PostgreSQL is not using \"%.180s\" as its hba_file",
		    f->hba_file);
	if (f->hba_weak.name[0] != '\0')
		say(finding, CHECK_FAIL, fix,
		    "line %.20s of \"%.100s\" admits the replication role with "
		    "method \"%.40s\", without its password",
		    f->hba_weak.name, f->hba_file, f->hba_weak.value);
	if (!f->hba_has_reject)
		say(finding, CHECK_FAIL, fix,
		    "\"%.100s\" is missing the lines that restrict access to "
		    "the replication role",
		    f->hba_file);
	if (f->hba_error.name[0] != '\0')
		say(finding, CHECK_FAIL, fix,
		    "line %.20s of \"%.100s\" is invalid, so the file cannot "
		    "be reloaded: %.100s",
		    f->hba_error.name, f->hba_file, f->hba_error.value);
	if (f->loaded_us != 0 && f->hba_written_us > f->loaded_us)
		say(finding, CHECK_WARN, fix,
		    "PostgreSQL has not loaded \"%.100s\" since it was "
		    "written, so other rules may be in force",
		    f->hba_file);
	if (f->login_without == LOGIN_ACCEPTED)
		say(finding, CHECK_FAIL, fix,
		    "the replication role can log in without a password");
}

static void
judge_conf(const struct check_facts *f,
    struct check_finding findings[CHECK_COUNT])
{
	struct check_finding *finding = &findings[CHECK_CONF_ERROR];
	char fix[CHECK_FIX_MAX + 1];

	pass(finding, "the configuration files have no errors");
	if (f->conf_blocked)
		snprintf(fix, sizeof(fix),
		    "Correct the error; the change is picked up "
		    "automatically.");
	else
		snprintf(fix, sizeof(fix),
		    "Correct the error, then: failoverctl reload %s", f->node);
	/* It reaches failoverd's own settings, too. */
	if (f->conf_error.name[0] != '\0')
		say(finding,
		    f->conf_blocked || !f->conf_kept ? CHECK_FAIL : CHECK_WARN,
		    fix, "%.120s is invalid, %s: %s", f->conf_error.name,
		    !f->conf_kept ? "so PostgreSQL would fail to restart" :
			f->conf_blocked ?
				    "so no setting can be changed" :
				    "so the previous value stays in effect",
		    f->conf_error.value);
	if (f->system_refused[0] != '\0') {
		snprintf(fix, sizeof(fix),
		    "Use ALTER SYSTEM to set the valid settings again, then "
		    "remove the file that contains the rejected settings.");
		say(finding, CHECK_WARN, fix,
		    "PostgreSQL could not start with the ALTER SYSTEM "
		    "settings, so they were moved to \"%.140s\"",
		    f->system_refused);
	}
	finding = &findings[CHECK_PENDING_RESTART];
	pass(finding, "no setting needs a restart");
	if (f->pending.name[0] != '\0') {
		snprintf(fix, sizeof(fix),
		    "failoverctl restart %s; or, for all nodes that need it: "
		    "failoverctl restart --rolling --pending",
		    f->node);
		say(finding, CHECK_WARN, fix, "%s%s a restart of PostgreSQL",
		    f->pending.name,
		    f->pending.count > 1 ? " and other settings need" :
					   " needs");
	}
	finding = &findings[CHECK_RESTART_AFTER_CRASH];
	pass(finding, "restart_after_crash is off");
	if (!is_set_to(f, SETTING_restart_after_crash, "off"))
		say(finding, CHECK_FAIL,
		    "On this node: ALTER SYSTEM RESET "
		    "restart_after_crash;" RELOAD_TOO,
		    "restart_after_crash is on: after a crash, clients could "
		    "see commits that no standby has acknowledged");
}

static void
judge_senders(const struct check_facts *f,
    struct check_finding findings[CHECK_COUNT])
{
	struct check_finding *finding = &findings[CHECK_WALSENDERS];
	long senders = number_of(f, SETTING_max_wal_senders);
	long slots = number_of(f, SETTING_max_replication_slots);
	long needed = (long)f->other_data_members;
	char text[TEXT_MAX_LEN + 1];

	pass(finding, "max_wal_senders is %ld, and this cluster needs %ld",
	    senders, needed);
	if (senders < needed || senders == 0) {
		snprintf(text, sizeof(text),
		    "max_wal_senders is %ld, but %ld standbys must be able to "
		    "stream from this node when it is the primary",
		    senders, needed);
		say_reset(f, finding, CHECK_FAIL, "max_wal_senders", text);
	} else if (senders < needed + COPY_SENDERS) {
		snprintf(text, sizeof(text),
		    "max_wal_senders is %ld: enough for %ld standbys, but not "
		    "for cloning a node at the same time",
		    senders, needed);
		say_reset(f, finding, CHECK_WARN, "max_wal_senders", text);
	}
	finding = &findings[CHECK_SLOTS];
	pass(finding,
	    "max_replication_slots is %ld, and this cluster needs %ld", slots,
	    needed);
	if (slots < needed || slots == 0) {
		snprintf(text, sizeof(text),
		    "max_replication_slots is %ld, but each of the %ld other "
		    "data nodes needs a slot",
		    slots, needed);
		say_reset(f, finding, CHECK_FAIL, "max_replication_slots",
		    text);
	}
}

static void
judge_password(const struct check_facts *f, struct check_finding *finding)
{
	static const char fix[] = "failoverctl rotate replication-password";
	const char *kind = f->role.value;
	int64_t left = f->role_until_s - f->now_s;
	char restart[NAME_MAX_LEN + 64];

	pass(finding, "the replication role has a SCRAM password");
	/* Whoever is primary makes it when its agent begins. */
	snprintf(restart, sizeof(restart), "failoverctl agent-restart %s",
	    f->primary);
	if (f->role.name[0] == '\0')
		say(finding, CHECK_FAIL, restart,
		    "role \"failoverd_replication\" does not exist");
	else if (strcmp(kind, "scram") != 0)
		say(finding, CHECK_FAIL,
		    strcmp(kind, "disabled") == 0 ?
			"On the primary: ALTER ROLE failoverd_replication "
			"LOGIN REPLICATION;" :
			fix,
		    strcmp(kind, "disabled") == 0 ?
			"the replication role does not have the LOGIN and "
			"REPLICATION attributes" :
			strcmp(kind, "none") == 0 ?
			"the replication role has no password" :
			"the password of the replication role is not stored as "
			"SCRAM");
	else if (f->role_until_s != 0 && left < PASSWORD_WARN_S)
		say(finding, left <= 0 ? CHECK_FAIL : CHECK_WARN,
		    "On the primary: ALTER ROLE failoverd_replication VALID "
		    "UNTIL 'infinity';",
		    left <= 0 ?
			"the password of the replication role has expired" :
			"the password of the replication role expires in %lld "
			"days",
		    (long long)(left / DAY_S));
	else if (f->login_with == LOGIN_REFUSED)
		say(finding, CHECK_FAIL, fix,
		    "the replication role cannot log in with the password "
		    "stored on this node");
}

void
check_judge_settings(const struct check_facts *f,
    struct check_finding findings[CHECK_COUNT])
{
	judge_on(f, SETTING_fsync, "fsync",
	    "acknowledged commits can be lost if the host crashes",
	    &findings[CHECK_FSYNC]);
	judge_on(f, SETTING_full_page_writes, "full_page_writes",
	    "a host crash can leave torn pages, and a rewind must read all "
	    "files",
	    &findings[CHECK_FULL_PAGE_WRITES]);
	judge_on(f, SETTING_hot_standby, "hot_standby",
	    "a standby cannot be queried for its WAL position",
	    &findings[CHECK_HOT_STANDBY]);
	judge_commit(f, &findings[CHECK_COMMIT]);
	judge_cancel(f, &findings[CHECK_CANCEL]);
	judge_subscriptions(f, &findings[CHECK_SUBSCRIPTIONS]);
	judge_wal_level(f, &findings[CHECK_WAL_LEVEL]);
	judge_rewind(f, &findings[CHECK_REWIND]);
	judge_status_interval(f, &findings[CHECK_STATUS_INTERVAL]);
	judge_overridden(f, &findings[CHECK_OVERRIDDEN]);
	judge_hba(f, &findings[CHECK_HBA]);
	judge_conf(f, findings);
	judge_senders(f, findings);
	judge_password(f, &findings[CHECK_PASSWORD]);
	if (f->beyond_limit[0] != '\0')
		say(&findings[CHECK_BEYOND_LIMIT], CHECK_WARN,
		    "Remove what is not needed; see failover-limits(7).", "%s",
		    f->beyond_limit);
}
