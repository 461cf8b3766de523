/*
 * plan.c - chooses the backup, timeline and recovery target for a requested
 * point.
 *
 * pgBackRest must never choose the backup, because it might pick one from an
 * abandoned timeline.  Recovery is given an exact target whenever one can be
 * determined, instead of running to the end of the WAL.
 *
 * A time or a transaction is converted to the LSN of the last commit before it.
 * With recovery_target_time or _xid, PostgreSQL would replay everything up to
 * the next commit, and DROP DATABASE destroys its database before it commits.
 */
#include <stdlib.h>
#include <string.h>

#include "core/mutant.h"
#include "core/texts.h"
#include "lib/clock.h"
#include "new_cluster.h"
#include "wal_scan.h"

#define SEE_LIST "Run \"failoverctl backup list\"."

struct plan_search {
	struct backup_run *run;
	const json_t *to;
	bool blind;
	struct timeline_branch branch;
	struct recovery_window window;
	/* requested time, or 0 for other targets */
	int64_t time_us;
	int64_t earlier_us, later_us; /* nearest restorable times */
	char missing[WAL_NAME_MAX];   /* the first WAL file of a gap, or "" */
	json_t *plan;
};

/*
 * Replaces a damaged backup with an older intact one, which reaches the same
 * point by replaying more WAL.
 */
static const struct backup *
prefer_sound(const struct plan_search *s, const struct backup *chosen)
{
	const struct backup *backup = chosen;

	while (backup > s->window.first &&
	    (backup->damaged || !branch_can_use(&s->branch, backup)))
		backup--;
	return backup->damaged || RULE_OFF("backup-prefers-sound") ? chosen :
								     backup;
}

static struct wal_span
span_of(const struct plan_search *s, lsn_t from, lsn_t to)
{
	return (struct wal_span){ &s->branch, from, to, s->window.reach };
}

/*
 * Returns the window's newest usable backup that ended before the given time
 * and LSN.
 */
static const struct backup *
choose_backup(const struct plan_search *s, int64_t time_us, lsn_t lsn)
{
	const struct catalog *catalog = s->branch.catalog;
	const struct backup *backup = &catalog->backups[catalog->count - 1];

	if (RULE_OFF("backup-before-target"))
		time_us = INT64_MAX;
	while (backup > s->window.first &&
	    (!branch_can_use(&s->branch, backup) ||
		backup->stop.value > lsn.value || backup->ready_us > time_us))
		backup--;
	return prefer_sound(s, backup);
}

/*
 * Creates s->plan; kind says which recovery_target parameter applies.  Returns
 * 1.
 */
static int
make_plan(struct plan_search *s, const struct backup *backup, const char *kind,
    const char *value, int64_t at_us)
{
	s->plan = restore_plan_json(&(struct restore_plan){
	    .label = backup->label,
	    .timeline = s->branch.timeline,
	    .taken_us = backup->ready_us,
	    .target_timeline = backup->timeline == s->branch.timeline ?
		0 :
		s->branch.timeline,
	    .kind = kind,
	    .value = value,
	    .at_us = at_us,
	    .newest_timeline = s->branch.catalog->newest,
	    .bytes = backup->bytes,
	    .damaged = backup->damaged });
	return 1;
}

static int
plan_to_record(struct plan_search *s, struct wal_record record,
    const char *kind)
{
	char text[LSN_TEXT_MAX];

	if (!lsn_is_known(record.lsn))
		return make_plan(s, s->window.first, "immediate", "",
		    s->window.first->ready_us);
	return make_plan(s, choose_backup(s, INT64_MAX, record.lsn), kind,
	    lsn_format(record.lsn, text), record.at_us);
}

/* Plans a restore to the last commit before limit; see wal_find_stop(). */
static int
plan_before(struct plan_search *s, lsn_t limit, uint32_t dropper, int64_t at_us)
{
	struct wal_stop stop = { .limit = limit };
	const struct backup *backup;
	char text[LSN_TEXT_MAX];
	struct wal_span span;

	do {
		backup = choose_backup(s,
		    s->time_us != 0 ? s->time_us : INT64_MAX, stop.limit);
		if (backup->stop.value > stop.limit.value)
			return run_fail_hint(s->run, SEE_LIST,
			    "a database or tablespace was being dropped at the "
			    "requested point, and no backup finished before "
			    "the drop started");
		span = span_of(s, s->window.first->start, limit);
		if (wal_find_stop(&span, backup->start, dropper, &stop) != 0)
			return -1;
	} while (backup->stop.value > stop.limit.value);
	if (stop.last.value < backup->stop.value)
		make_plan(s, backup, "immediate", "", at_us);
	else
		make_plan(s, backup, "through", lsn_format(stop.last, text),
		    at_us);
	MESSAGE_SET(restore_plan, s->plan, commit_us,
	    { true, stop.commit.at_us });
	if (stop.skipped > 0)
		MESSAGE_SET(restore_plan, s->plan, skipped, stop.skipped);
	return 1;
}

static int
plan_to_time(struct plan_search *s)
{
	const lsn_t reach = s->window.reach;
	const struct wal_span span = span_of(s,
	    choose_backup(s, s->time_us, reach)->stop, reach);
	struct wal_event next;
	const int found = wal_find_time(&span, s->time_us, &next);

	return found < 0 ? -1 :
			   plan_before(s, found == 1 ? next.lsn : reach,
			       next.detail != 0 ? next.xid : 0, s->time_us);
}

/*
 * Plans a restore to a time without reading WAL.  plan_complete() determines
 * the exact target later.
 */
static int
plan_without_wal(struct plan_search *s)
{
	char text[64] = "";

	clock_utc_text(text, sizeof(text), "%Y-%m-%d %H:%M:%S",
	    s->time_us / SECOND_US);
	text_append(text, sizeof(text), ".%06d+00",
	    (int)(s->time_us % SECOND_US));
	return make_plan(s, choose_backup(s, s->time_us, s->window.reach),
	    "time", text, s->time_us);
}

/* ---- trying one window: 1 = planned, 0 = not in it, -1 = error ---- */

static int
try_time(struct plan_search *s)
{
	struct recovery_window *window = &s->window;
	const int64_t begin_us = s->branch.lineage.turn.at_us;

	if (s->time_us <= begin_us && !RULE_OFF("backup-of-era"))
		return 0;
	if (s->time_us < window->first->ready_us) {
		s->later_us = window->first->ready_us;
		return 0;
	}
	/* The last WAL of a version was archived while the primary stopped. */
	if (s->blind && catalog_is_of_other_version(s->branch.catalog)) {
		if (branch_measure_or_estimate(&s->branch, window) != 0)
			return -1;
		if (s->time_us > window->to_us + SECOND_US) {
			s->earlier_us = s->earlier_us != 0 ? s->earlier_us :
							     window->to_us;
			return 0;
		}
	}
	if (s->blind)
		return plan_without_wal(s);
	if (s->earlier_us != 0)
		return 0;
	if (branch_measure(&s->branch, window) != 0)
		return -1;
	if (s->time_us > window->to_us && !RULE_OFF("backup-no-gap")) {
		s->earlier_us = window->to_us;
		(void)branch_ends_in_gap(&s->branch, window, s->missing);
		return 0;
	}
	return plan_to_time(s);
}

static int
try_lsn(struct plan_search *s, lsn_t lsn)
{
	if (lsn.value < s->window.first->stop.value ||
	    lsn.value > s->window.reach.value)
		return 0;
	if (!s->blind && branch_measure(&s->branch, &s->window) != 0)
		return -1;
	if (!s->blind && lsn.value > s->window.last.lsn.value)
		return plan_to_record(s, s->window.last, "through");
	return plan_to_record(s, (struct wal_record){ lsn, 0 }, "before");
}

/*
 * If no commit follows the newest backup, that backup is still chosen, so that
 * a restore test checks it.
 */
static int
try_latest(struct plan_search *s)
{
	const struct backup *last = choose_backup(s, INT64_MAX,
	    s->window.reach);

	if (s->blind)
		make_plan(s, last, "end", "", 0);
	else if (branch_measure(&s->branch, &s->window) != 0)
		return -1;
	else if (s->window.last.lsn.value < last->stop.value)
		make_plan(s, last, "immediate", "", last->ready_us);
	else
		plan_to_record(s, s->window.last, "through");
	if (branch_ends_in_gap(&s->branch, &s->window, s->missing))
		MESSAGE_SET(restore_plan, s->plan, missing_wal, s->missing);
	return 1;
}

static int
try_label(struct plan_search *s, const char *label)
{
	const struct backup *backup = catalog_find(s->branch.catalog, label);

	return backup == NULL || !branch_can_use(&s->branch, backup) ?
	    0 :
	    make_plan(s, backup, "immediate", "", backup->ready_us);
}

static int
try_xid(struct plan_search *s, const struct wal_span *span, uint32_t xid)
{
	struct wal_event commit;
	int found = wal_find_commit(span, xid, &commit);

	if (found == 1)
		found = plan_before(s, commit.lsn, commit.detail != 0 ? xid : 0,
		    commit.at_us);
	if (found == 1)
		MESSAGE_SET(restore_plan, s->plan, xid, xid);
	return found;
}

static int
try_window(struct plan_search *s)
{
	const char *xid = json_text(s->to, "xid"),
		   *name = json_text(s->to, "name");
	const struct wal_span span = span_of(s, s->window.first->stop,
	    s->window.reach);
	struct wal_record record;
	lsn_t lsn;
	int found;

	if (s->time_us != 0)
		return try_time(s);
	if (lsn_parse(json_text(s->to, "lsn"), &lsn) == 0)
		return try_lsn(s, lsn);
	if (json_object_get(s->to, "label") != NULL)
		return try_label(s, json_text(s->to, "label"));
	if (xid[0] == '\0' && name[0] == '\0')
		return try_latest(s);
	if (s->blind)
		return fail(s->run->errmsg,
		    catalog_is_of_other_version(s->branch.catalog) ?
			"another version can be restored only to a time, an "
			"LSN "
			"or a backup label" :
			"a node without data can restore only to a time, an "
			"LSN, a backup label or \"latest\"");
	if (xid[0] != '\0')
		return try_xid(s, &span, (uint32_t)strtoull(xid, NULL, 10));
	found = wal_find_name(&span, name, &record);
	return found != 1 ? found : plan_to_record(s, record, "through");
}

/* ---- refusing a target that is in no window ---- */

static void
refuse_time(struct plan_search *s)
{
	struct backup_run *run = s->run;

	run->nearest_us = s->later_us == 0 ||
		(s->earlier_us != 0 &&
		    s->time_us - s->earlier_us <= s->later_us - s->time_us) ?
	    s->earlier_us :
	    s->later_us;
	if (s->time_us > clock_wall_us())
		run_fail_hint(run, SEE_LIST,
		    "the requested time is in the "
		    "future");
	else if (s->earlier_us == 0)
		run_fail_hint(run, SEE_LIST,
		    "no backup is old enough to restore to the requested time");
	else if (s->missing[0] != '\0')
		run_fail_hint(run, SEE_LIST,
		    "the requested time is in a gap: WAL file %s is missing "
		    "from the archive",
		    s->missing);
	else if (s->later_us == 0 && s->branch.end.at_us == 0)
		run_fail_hint(run, SEE_LIST,
		    "the requested time is after the last archived commit");
	else
		run_fail_hint(run, SEE_LIST,
		    "the requested time is in a gap: its WAL is missing from "
		    "the archive");
}

static void
refuse(struct plan_search *s)
{
	const char *xid = json_text(s->to, "xid"),
		   *name = json_text(s->to, "name");

	if (s->time_us != 0)
		refuse_time(s);
	else if (json_object_get(s->to, "label") != NULL)
		run_fail_hint(s->run, SEE_LIST,
		    "there is no restorable backup %.60s",
		    json_text(s->to, "label"));
	else if (xid[0] != '\0')
		run_fail_hint(s->run, SEE_LIST,
		    "the archive has no commit of transaction %.30s", xid);
	else if (name[0] != '\0')
		run_fail_hint(s->run,
		    "Write a time as \"2026-03-01 02:30\", \"02:30\" or \"10 "
		    "min ago\".",
		    "\"%.100s\" is not a time, and the archive has no restore "
		    "point of that name",
		    name);
	else
		run_fail_hint(s->run, SEE_LIST,
		    "the requested point cannot be reached from any backup "
		    "with the archived WAL");
}

json_t *
plan_restore(struct catalog *catalog, const json_t *to, bool blind)
{
	static struct plan_search s;
	int more, found = 0;

	s = (struct plan_search){ .run = catalog->repo.run,
		.to = to,
		.blind = blind,
		.time_us = json_number_of(to, "time_us") };
	if (catalog->count == 0) {
		run_fail_hint(s.run, "Run \"failoverctl backup\".",
		    "%s has no backup yet", catalog->repo.spec.place);
		return NULL;
	}
	for (more = branch_current(catalog, &s.branch); more == 1;
	     more = branch_previous(&s.branch)) {
		s.window.first = NULL;
		while (found == 0 && branch_next_window(&s.branch, &s.window) &&
		    s.window.first != NULL)
			found = try_window(&s);
		if (found != 0 || s.time_us > s.branch.lineage.turn.at_us)
			break;
		if (s.time_us != 0)
			s.later_us = 0;
	}
	if (found == 0 && more != -1)
		refuse(&s);
	wal_archive_release();
	return s.plan;
}

/*
 * Handles a target time after the end of the WAL, which a plan made without
 * reading WAL could not detect.
 */
static int
accept_early_end(struct plan_search *s)
{
	if (branch_ends_in_gap(&s->branch, &s->window, s->missing)) {
		s->run->nearest_us = s->window.to_us;
		return run_fail_hint(s->run,
		    "Choose an earlier time, or one after the next backup.",
		    "the requested time is in a gap: WAL file %s is missing "
		    "from the archive",
		    s->missing);
	}
	run_progress(s->run,
	    "the archive ends before the requested time; restoring up to its "
	    "last commit");
	if (plan_to_time(s) != 1)
		return -1;
	if (s->window.to_us != 0)
		MESSAGE_SET(restore_plan, s->plan, at_us, s->window.to_us);
	return 1;
}

int
plan_complete(const struct pgbackrest *repo, json_t *plan)
{
	static struct catalog catalog;
	static struct plan_search s;
	const struct backup *best, *restored;
	int found;

	if (strcmp(restore_plan_read(plan).kind, "time") != 0)
		return 0;
	catalog.repo = *repo;
	s = (struct plan_search){ .run = repo->run,
		.time_us = restore_plan_read(plan).at_us };
	found = catalog_read(&catalog) == 0 ?
	    branch_current(&catalog, &s.branch) :
	    -1;
	while (found == 1 && s.time_us <= s.branch.lineage.turn.at_us)
		found = branch_previous(&s.branch);
	while (found == 1 && branch_next_window(&s.branch, &s.window) &&
	    s.window.first->ready_us > s.time_us)
		continue;
	if (s.window.first == NULL)
		return found < 0 ? -1 :
				   fail(s.run->errmsg,
				       "the backup expired during the restore");
	found = try_time(&s);
	if (found == 0)
		found = accept_early_end(&s);
	wal_archive_release();
	if (found != 1)
		return -1;
	best = catalog_find(&catalog, restore_plan_read(s.plan).label);
	restored = catalog_find(&catalog, restore_plan_read(plan).label);
	if (restored == best ||
	    (restored != NULL &&
		plan_change_backup(s.plan, best, &s.branch, restored)))
		return json_object_update_new(plan, s.plan);
	json_decref(s.plan);
	return run_fail_hint(s.run, "Choose a time before the drop started.",
	    "a database or tablespace was being dropped at the requested time, "
	    "and backup %s does not contain it",
	    restore_plan_read(plan).label);
}
