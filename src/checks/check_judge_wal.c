/*
 * check_judge_wal.c - judges a node's replication slots and its archiving.
 */
#include "check_judge.h"

#include <stdlib.h>

#define MB		 1048576
#define WAL_KEEP_MIN_MB	 64
#define OTHER_SLOT_BYTES (UINT64_C(64) << 20)
#define ARCHIVE_STILL_MS 28000 /* of two looks of `status` */

static void
judge_wal_kept(const struct check_facts *f, struct check_finding *finding)
{
	long keep = number_of(f, SETTING_wal_keep_size);
	const char *member = f->slot_member[0] != '\0' ? f->slot_member :
							 "NODE";
	char fix[CHECK_FIX_MAX + 1];

	pass(finding,
	    "wal_keep_size is %ld MB, and no replication slot has lost WAL",
	    keep);
	if (f->slot_lost.name[0] != '\0' &&
	    strcmp(f->slot_lost.value, "lost") == 0) {
		snprintf(fix, sizeof(fix), "failoverctl reclone %s", member);
		say(finding, CHECK_FAIL, fix,
		    "replication slot %s has lost WAL that its standby needs",
		    f->slot_lost.name);
	} else if (f->slot_lost.name[0] != '\0') {
		snprintf(fix, sizeof(fix),
		    "Start the agent of %s, or keep more WAL by running this "
		    "SQL on this node: ALTER SYSTEM SET max_slot_wal_keep_size "
		    "= '...';" RELOAD_TOO,
		    member);
		say(finding, CHECK_WARN, fix,
		    "replication slot %s is about to lose WAL that its standby "
		    "needs",
		    f->slot_lost.name);
	}
	if (keep < WAL_KEEP_MIN_MB)
		say(finding, CHECK_WARN,
		    "On this node: ALTER SYSTEM RESET "
		    "wal_keep_size;" RELOAD_TOO,
		    "wal_keep_size is %ld MB: a standby that switches to a new "
		    "primary may find that the WAL it needs has been removed",
		    keep);
}

/* A consumer can be connected and still confirm nothing. */
static void
judge_slot_behind(const struct check_remark *slot,
    struct check_finding *finding)
{
	char fix[CHECK_FIX_MAX + 1], limit[96] = "", *end;
	const long long kept = strtoll(slot->value + 1, &end, 10);
	const long long safe = strtoll(end, NULL, 10);

	snprintf(fix, sizeof(fix),
	    "%s; if that is gone for good, on this node: SELECT "
	    "pg_drop_replication_slot('%s');",
	    slot->value[0] == '+' ?
		"Find out why its connected consumer confirms too little" :
		"Start its consumer",
	    slot->name);
	if (safe >= 0)
		snprintf(limit, sizeof(limit),
		    ", and can be lost after %lld MB more", safe / MB);
	if (kept < 0)
		say(finding, CHECK_WARN, fix,
		    "replication slot %s has lost WAL that its consumer needs",
		    slot->name);
	else
		say(finding, CHECK_WARN, fix,
		    "replication slot %s holds back %lld MB of WAL%s",
		    slot->name, kept / MB, limit);
}

/* Its user is away for a moment, or for ever. */
static void
judge_other_slots(const struct check_facts *f, struct check_finding *finding)
{
	char fix[CHECK_FIX_MAX + 1];
	unsigned i;

	pass(finding, "no other replication slot holds back much WAL");
	if (f->slot_behind.name[0] != '\0') {
		judge_slot_behind(&f->slot_behind, finding);
		return;
	}
	for (i = 0; i < f->other_count; i++) {
		const struct check_other *slot = &f->others[i];

		if (slot->active || slot->kept_bytes < OTHER_SLOT_BYTES)
			continue;
		snprintf(fix, sizeof(fix),
		    "Start its consumer; if that is gone for good, on this "
		    "node: SELECT pg_drop_replication_slot('%s');",
		    slot->name);
		say(finding, CHECK_WARN, fix,
		    "replication slot %s is inactive and holds back %llu MB of "
		    "WAL",
		    slot->name, (unsigned long long)(slot->kept_bytes >> 20));
	}
}

/* Names a holder of xmin, and says how to release it. */
static void
describe_holder(const struct xmin_holder *holder, const char *error,
    char name[128], char fix[CHECK_FIX_MAX + 1])
{
	const size_t size = CHECK_FIX_MAX + 1;

	snprintf(name, 128, "the %s%s replication slot %s",
	    holder->active ? "" : "inactive ",
	    holder->kind == XMIN_LOGICAL ? "logical" : "physical",
	    holder->name);
	if (holder->kind == XMIN_WALSENDER) {
		snprintf(name, 128, "hot standby feedback sent to walsender %s",
		    holder->name);
		snprintf(fix, size,
		    "End the oldest transaction on its standby, or turn "
		    "hot_standby_feedback off there. To find that standby, on "
		    "this node: SELECT application_name, client_addr FROM "
		    "pg_stat_replication WHERE pid = %s;",
		    holder->name);
	} else if (holder->active && holder->member[0] != '\0') {
		snprintf(name, 128, "hot standby feedback from %s",
		    holder->member);
		snprintf(fix, size,
		    "On %s, end the oldest transaction (see backend_xmin in "
		    "pg_stat_activity), drop an unused slot (see "
		    "pg_replication_slots), or let replay catch up.",
		    holder->member);
	} else if (holder->active)
		snprintf(fix, size, "%s",
		    holder->kind == XMIN_LOGICAL ?
			"Find out why the slot's consumer is not catching up." :
			"End the oldest transaction on the standby that uses "
			"the slot, or turn hot_standby_feedback off there.");
	else if (holder->kept)
		snprintf(fix, size,
		    "failoverd could not clear the slot's xmin%s%s",
		    error[0] != '\0' ? ": " : " yet.", error);
	else
		snprintf(fix, size,
		    "Start its consumer; if that is gone for good, on this "
		    "node: SELECT pg_drop_replication_slot('%s');",
		    holder->name);
}

/* The slots of a standby reach the primary only by the standby's feedback. */
static void
judge_vacuum(const struct check_facts *f, struct check_finding *finding)
{
	const struct xmin_holder *holder = xmin_holders_worst(&f->xmin_holders);
	char name[128], fix[CHECK_FIX_MAX + 1];

	pass(finding, "replication does not hold back VACUUM");
	if (holder == NULL || (!f->is_primary && !f->sends_feedback))
		return;
	describe_holder(holder, f->xmin_error, name, fix);
	say(finding, CHECK_WARN, fix,
	    "%s has held back VACUUM%s for %lld min (xmin age: %u "
	    "transactions)",
	    name, holder->xmin == 0 ? " of the system catalogs" : "",
	    (long long)(holder->held_ms / 60000), xmin_holder_age(holder));
}

/* This may stand for months, and must not hide a failure from the alarms. */
static void
say_of_setup(struct check_finding *finding, const char *fix, const char *text)
{
	if (finding->level < CHECK_WARN)
		memcpy(finding->topic, "setup", sizeof("setup"));
	say(finding, CHECK_WARN, fix, "%s", text);
}

/* The archiver ends with some errors without a word in pg_stat_archiver. */
static void
judge_archiver(const struct check_facts *f, struct check_finding *finding)
{
	static const char fix[] =
	    "See the PostgreSQL log for the output of archive_command.";
	const char *error = f->archive_error[0] == '\0' &&
		f->archiver.name[0] != '\0' ?
	    f->logged_error :
	    f->archive_error;

	if (!f->is_primary && !is_set_to(f, SETTING_archive_mode, "always"))
		return;
	if (error[0] != '\0')
		say(finding, CHECK_WARN, fix,
		    "archive_command fails, and WAL will pile up until it "
		    "works: %s",
		    error);
	else if (f->archiver.name[0] != '\0')
		say(finding, CHECK_WARN, fix,
		    "segment %s could not be archived: WAL will pile up until "
		    "archiving works",
		    f->archiver.name);
	else if (f->unarchived_ms >= ARCHIVE_STILL_MS)
		say(finding, CHECK_WARN, fix,
		    "archiving is stalled: %s has been waiting for %lld s, and "
		    "%u files are not archived yet%s%s",
		    f->unarchived_first, (long long)f->unarchived_ms / 1000,
		    f->unarchived,
		    f->logged_error[0] != '\0' ? "; last error: " : "",
		    f->logged_error);
	else if (f->archive_refuses)
		say_of_setup(finding,
		    "Make archive_command succeed if an identical file is "
		    "already archived, as \"failoverd-archive -d\" does.",
		    "archive_command fails for a file that is already "
		    "archived; this can block archiving after a failover, when "
		    "recent WAL files are archived again");
}

static void
judge_archiving(const struct check_facts *f, struct check_finding *finding)
{
	if (is_set_to(f, SETTING_archive_mode, "off")) {
		pass(finding, "archive_mode is off");
		/* The others are compared with the primary. */
		if (f->archive_command[0] != '\0' && f->is_primary)
			say(finding, CHECK_WARN,
			    strcmp(f->pending.name, "archive_mode") == 0 ?
				"failoverctl restart --rolling --pending" :
				"Run \"ALTER SYSTEM SET archive_mode = on\" on "
				"every node, then run \"failoverctl restart "
				"--rolling\".",
			    "archive_command is set, but archive_mode is off: "
			    "nothing is archived");
		return;
	}
	pass(finding, "archive_mode is %s", f->setting[SETTING_archive_mode]);
	/* The agent suspends the cluster's command while the primary changes. */
	if (f->archive_command[0] == '\0' &&
	    f->setting[SETTING_archive_command][0] == '\0' &&
	    f->setting[SETTING_archive_library][0] == '\0')
		say(finding, CHECK_WARN,
		    "failoverctl config set archive_command='...'; or set "
		    "archive_mode to off.",
		    "archive_mode is on without an archive_command: WAL piles "
		    "up on the primary");
	if (f->no_program[0] != '\0')
		say(finding, CHECK_WARN,
		    "Install the program on this node, or correct the command: "
		    "failoverctl config set archive_command='...'",
		    "archive_command cannot work: program \"%.100s\" was not "
		    "found",
		    f->no_program);
	judge_archiver(f, finding);
	/* "true" is how archiving is held ready, to need no restart later. */
	if (f->is_primary && f->other_data_members > 0 &&
	    f->archive_command[0] == '\0' &&
	    strchr(f->setting[SETTING_archive_command], '%') != NULL)
		say_of_setup(finding,
		    "failoverctl config set archive_command='...'",
		    "archive_command is not a cluster setting: a failover may "
		    "leave a gap in the WAL archive");
}

/* The command cannot be cut short: PostgreSQL exits if it is killed. */
static void
judge_archive(const struct check_facts *f, struct check_finding *finding)
{
	judge_archiving(f, finding);
	if (f->setting[SETTING_recovery_end_command][0] != '\0')
		say_of_setup(finding,
		    "Remove the setting, and use a hook instead; see "
		    "failoverd(8).",
		    "recovery_end_command is set: clients wait for it when "
		    "this node is promoted");
}

void
check_judge_wal(const struct check_facts *f,
    struct check_finding findings[CHECK_COUNT])
{
	judge_wal_kept(f, &findings[CHECK_WAL_KEPT]);
	judge_other_slots(f, &findings[CHECK_OTHER_SLOTS]);
	judge_vacuum(f, &findings[CHECK_VACUUM]);
	judge_archive(f, &findings[CHECK_ARCHIVE]);
}
