/*
 * check_judge.c - from what a node is like to what is wrong with it, and how
 * to put it right.
 *
 * Pure.  A fact that could not be learned is never taken for a good one: it
 * is said to be unknown, or the check that covers it fails.  Every finding
 * that is not a pass names what to do.
 */
#include "check_judge.h"

#include "core/corruption.h"
#include "core/texts.h"
#include "core/window.h"
#include "lib/clock.h"
#include "postgres/probe.h"

const char *
check_name(unsigned id)
{
	return id < CHECK_COUNT ? finding_rows[id].code : "unknown";
}

const char *
check_level_name(enum check_level level)
{
	static const char *const names[] = { "none", "pass", "warn", "fail" };

	return level <= CHECK_FAIL ? names[level] : "unknown";
}

uint32_t
check_dangers(const struct check_finding findings[CHECK_COUNT])
{
	uint32_t bits = 0;
	unsigned id;

	for (id = 0; id <= CHECK_HBA; id++)
		if (findings[id].level == CHECK_FAIL)
			bits |= UINT32_C(1) << id;
	return bits;
}

/* ---- the node ---- */

void
check_judge(const struct check_facts *f,
    struct check_finding findings[CHECK_COUNT])
{
	struct check_finding *server = &findings[CHECK_SERVER];
	char fix[CHECK_FIX_MAX + 1];
	unsigned id;

	for (id = 0; id < CHECK_COUNT; id++)
		if (finding_rows[id].judge != JUDGE_MEMBER)
			memset(&findings[id], 0, sizeof(findings[id]));
	if (f->has_data) {
		pass(server, f->is_primary ? "PostgreSQL is running as the "
		    "primary" :
		    "PostgreSQL is running as a standby");
		snprintf(fix, sizeof(fix), "failoverctl explain %s; then check "
		    "the PostgreSQL log on that node.", f->node);
		if (!f->server_answered &&
		    text_starts(f->server_error, PROBE_LOCK_NOT_AVAILABLE))
			say(server, CHECK_WARN, "Check again when the lock is "
			    "gone.", "a lock keeps the settings from being "
			    "checked: %.160s", f->server_error);
		else if (!f->server_answered && f->server_expected)
			say(server, CHECK_FAIL, fix, "PostgreSQL does not "
			    "answer, so its settings could not be checked: "
			    "%.160s",
			    f->server_error);
		else if (!f->server_answered)
			say(server, CHECK_WARN, "Wait until the clone has "
			    "finished (see \"failoverctl jobs\"), then check "
			    "again.",
			    "this node is still being cloned");
		else {
			check_judge_settings(f, findings);
			check_judge_wal(f, findings);
		}
	}
	check_judge_host(f, findings);
}

/* ---- what a report shows ---- */

static void
judge_logical(const struct member *member, const struct report *report,
    bool is_primary, struct check_finding *finding)
{
	const char *reason = report->more.slots.reason;

	pass(finding, "no logical replication slot would be lost in a "
	    "failover");
	if (report->logical[0] == '\0')
		return;
	if (!is_primary)
		say(finding, member->no_failover || member->apply_delay_ms != 0 ?
		    CHECK_WARN : CHECK_FAIL, reason[0] != '\0' ?
		    "See failover-logical(7)." :
		    "Let their consumers catch up.",
		    "these logical replication slots have not been copied to "
		    "this standby yet and would be lost in a failover to it: "
		    "%s%s%s", report->logical, reason[0] != '\0' ? "; " : "",
		    reason);
	else
		say(finding, CHECK_WARN, report->server_version >= 190000 ?
		    "Set wal_level = logical on every node, and "
		    SETTING_COPY_SLOTS "=auto." :
		    "failoverctl config set " SETTING_COPY_SLOTS "=auto",
		    "logical replication slots do not survive a failover "
		    "unless " SETTING_COPY_SLOTS " is on: %s", report->logical);
}

static void
judge_wraparound(const struct report_wraparound *found,
    struct check_finding *finding)
{
	char fix[CHECK_FIX_MAX + 1];

	shorten_format(fix, sizeof(fix), "%s%s%sRun VACUUM in database \"%s\", "
	    "and then in the others.", found->holder[0] != '\0' ? "First end "
	    "or drop what holds back VACUUM most: the " : "", found->holder,
	    found->holder[0] != '\0' ? ". " : "", found->database);
	if (wraparound_stops_writes(found))
		say(finding, CHECK_FAIL, fix, "PostgreSQL refuses all writes "
		    "that need new %s, to prevent a wraparound", found->counter);
	else if (found->counter[0] != '\0')
		say(finding, CHECK_WARN, fix, "%u %s are left until PostgreSQL "
		    "refuses writes to prevent a wraparound", found->left,
		    found->counter);
}

void
check_judge_collations(const struct report *report,
    struct check_finding *finding)
{
	if (report->more.libraries.collations[0] != '\0')
		say(finding, CHECK_WARN, "Indexes on text may miss rows on this "
		    "node. As the primary it can damage them on all nodes, even "
		    "if you switch back. Upgrade the older hosts, and REINDEX "
		    "on an upgraded primary; see COLLATIONS in "
		    "failover-configuration(7).", "collation versions differ: %s",
		    report->more.libraries.collations);
}

/* An older agent keeps no record, so the word of a backup has to do. */
void
check_judge_pages(const struct state *state, const char *node,
    const struct report *report, struct check_finding *finding)
{
	static const char fix[] = "See \"Corrupt pages\" in failover-backup(7).";
	const struct report_integrity *part = &report->more.integrity;
	const char *text, *gap = report->more.comparison.gap;
	char when[64] = "never";

	if (part->verified_us != 0)
		clock_local_text(when, sizeof(when), "%Y-%m-%d %H:%M:%S",
		    part->verified_us / 1000000);
	if (part->pages == PAGES_CORRUPT)
		say(finding, CHECK_WARN, fix, "corrupt pages in %s", part->text);
	else if (part->pages == PAGES_SUSPECTED)
		say(finding, CHECK_WARN, fix, "a page has failed its checksum; "
		    "all pages are being read to find the corrupt ones");
	else if (part->pages == PAGES_SOUND)
		say(finding, CHECK_PASS, "", "no corrupt page is known%s; last "
		    "complete read: %s%s%s", report->more.comparison.skips_encrypted ?
		    ", but the databases with keys of pg_tde are not verified" :
		    part->lacks_checksums ? ", but data "
		    "checksums are off, so only a comparison finds changed bytes" : "", when,
		    gap[0] != '\0' ? "; " : "", gap);
	else if (corruption_in_backup(state, node, &text) != 0)
		say(finding, CHECK_WARN, fix, "%s", text);
}

void
check_judge_report(const struct state *state, const struct member *member,
    const struct report *report, struct check_finding findings[CHECK_COUNT])
{
	const struct reign *reign = state_reign(state);
	const bool is_primary = reign != NULL && reign->primary_id == member->id;
	char fix[CHECK_FIX_MAX + 1];

	/* With a window, status shows the restart as one of its steps. */
	if (report->more.program.replaced &&
	    !window_is_on(state->settings.maintenance_window))
		say(&findings[CHECK_PROGRAM], CHECK_WARN, "failoverctl restart "
		    "--rolling", "%s", finding_rows[CHECK_PROGRAM].text);
	if (!member->has_data || member->phase != MEMBER_READY)
		return;
	/* A standby that is restarted to load a copy still lacks it. */
	if ((report->pg_state == PG_RUNNING || (!is_primary &&
	    report->logical[0] != '\0')) && state_data_members(state) > 1)
		judge_logical(member, report, is_primary,
		    &findings[CHECK_LOGICAL]);
	judge_wraparound(&report->more.wraparound, &findings[CHECK_WRAPAROUND]);
	check_judge_collations(report, &findings[CHECK_COLLATION]);
	check_judge_pages(state, member->name, report, &findings[CHECK_PAGES]);
	if (report->hba_error[0] != '\0')
		say(&findings[CHECK_HBA], CHECK_WARN, "Correct that line; the "
		    "file is then reloaded automatically.", "%s",
		    report->hba_error);
	snprintf(fix, sizeof(fix), "Install what is missing, or revert the "
	    "setting%s%s", is_primary ? "." : ". If its files are damaged, run "
	    "failoverctl reclone ", is_primary ? "" : member->name);
	if (report->more.clients == CLIENTS_REFUSED)
		say(&findings[CHECK_CLIENTS], CHECK_FAIL, fix, "PostgreSQL "
		    "rejects client connections: %s", report->more.clients_error);
	snprintf(fix, sizeof(fix), "failoverctl restart %s", member->name);
	if (report->more.clients == CLIENTS_NO_SOCKET)
		say(&findings[CHECK_SOCKET], CHECK_WARN, fix, "PostgreSQL's Unix "
		    "socket files were removed; clients can connect only over "
		    "TCP");
}

void
check_judge_dangers(uint32_t dangers, struct check_finding findings[CHECK_COUNT])
{
	/* The only warning of CHECK_HBA is in the report, too. */
	for (unsigned id = 0; id <= CHECK_HBA; id++)
		if ((dangers >> id & 1) != 0)
			say(&findings[id], CHECK_FAIL, "", "%s",
			    finding_rows[id].text);
		else if (findings[id].level == CHECK_FAIL || id == CHECK_HBA)
			findings[id].level = CHECK_NONE;
}
