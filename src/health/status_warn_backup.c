/*
 * status_warn_backup.c - the `status` warnings about the WAL archive, backups and
 * restore tests.
 *
 * A stalled PostgreSQL archiver is detected by `check`, not here.
 */
#include "health/status_warn.h"

#include <stdio.h>

#include "checks/check_backups.h"
#include "core/backup_outcome.h"
#include "core/liveness.h"
#include "core/typed.h"
#include "execute/archiver.h"
#include "lib/clock.h"

/* Some WAL files are briefly overdue after every failover. */
#define OVERDUE_MS   20000
#define HOLE_WARN_US INT64_C(86400000000)
/* A new backup ends the warning, but not before it has raised an alarm. */
#define HOLE_ALARM_US INT64_C(30000000)
/* A backup is late if it has not started this long after it was due. */
#define LATE_US INT64_C(3600000000)
/*
 * How long a scheduled backup may be delayed, without a warning, while a backup
 * to the other repository is running.
 */
#define QUEUED_US (12 * LATE_US)
/* The first restore test is late if it has not started after this long. */
#define FIRST_TEST_US INT64_C(60000000)

/* ---- the WAL archive ---- */

/* Returns a data node that is not reporting, or NULL if all are. */
static const struct member *
absent_member(const struct assessment *s)
{
	const struct member *member;
	uint32_t i;

	for (i = 0; i < s->state->member_count; i++) {
		member = &s->state->members[i];
		if (member->has_data && member->phase == MEMBER_READY &&
		    liveness_of(s->state, s->view, member->id, s->local->now) !=
			LIVENESS_FRESH)
			return member;
	}
	return NULL;
}

static void
warn_of_overdue(struct assessment *s, const struct archive_gaps *overdue)
{
	const uint32_t pusher_id = s->state->archived.pusher_id;
	const struct hearing *pusher = view_of(s->view, pusher_id);
	const struct member *absent = absent_member(s);
	const uint64_t count = archived_file_count(overdue);
	char name[WAL_NAME_MAX], what[96];

	wal_name(overdue->list[0].wal, overdue->segment_bytes, name);
	if (count == 1)
		snprintf(what, sizeof(what), "the WAL archive is missing %s",
		    name);
	else
		snprintf(what, sizeof(what),
		    "the WAL archive is missing %llu files, starting at %s",
		    (unsigned long long)count, name);
	if (pusher != NULL && pusher->report.more.archive.push_error[0] != '\0')
		status_warn(s, FINDING_archive_overdue,
		    "%s; archive_command fails on %s: %s", what,
		    state_name(pusher_id, s->state),
		    pusher->report.more.archive.push_error);
	else if (pusher != NULL &&
	    pusher->report.more.archive.offer.timeline != 0)
		status_warn(s, FINDING_archive_overdue,
		    "%s; archive_command is slow or hangs on %s", what,
		    state_name(pusher_id, s->state));
	else if (absent != NULL)
		status_warn(s, FINDING_archive_overdue,
		    "%s; only %s may have that WAL, and it is not reporting",
		    what, absent->name);
	else
		status_warn_run(s, FINDING_archive_overdue,
		    "failoverctl events", "%s", what);
}

static void
warn_of_gap(struct assessment *s, const struct archived_range *range)
{
	const uint32_t bytes = s->state->archived.segment_bytes;
	const bool has_new_backup = s->state->repositories[0].backup.good_us >
	    range->lost_us;
	char first[WAL_NAME_MAX], last[WAL_NAME_MAX];

	if (range->lost_us == 0 ||
	    clock_wall_us() - range->lost_us >=
		(has_new_backup ? HOLE_ALARM_US : HOLE_WARN_US))
		return;
	wal_name(range->wal, bytes, first);
	wal_name(wal_last_file(range->wal, bytes), bytes, last);
	/* A gap that grows stays the same finding. */
	status_warn_about(s, FINDING_archive_gap, first,
	    "the WAL archive has a gap that ends with %s: older "
	    "backups cannot be recovered past it, so take a new backup",
	    last);
}

void
status_judge_archive(struct assessment *s)
{
	const struct archive_gaps *overdue;
	int64_t still_ms;

	if (s->state->watch.on || !archived_is_kept(s->state))
		return;
	overdue = archiver_overdue(s->parts->server->execute, &still_ms);
	s->overdue_files = archived_file_count(overdue);
	if (still_ms >= OVERDUE_MS && !s->stale)
		warn_of_overdue(s, overdue);
	for (uint32_t i = s->state->archived.count; i-- > 0;)
		warn_of_gap(s, &s->state->archived.ranges[i]);
}

/* ---- backups ---- */

bool
status_backup_is_late(const struct state *state, unsigned number)
{
	const struct repository *repository = &state->repositories[number];
	const unsigned other = state->repositories[1 - number].run.backup_job;
	const int64_t then_us = clock_wall_us() -
	    (other == BACKUP_JOB_FULL || other == BACKUP_JOB_INCREMENTAL ?
		    QUEUED_US :
		    LATE_US);
	const int32_t zone_s = clock_zone_s(then_us);
	const int64_t last_us = repository->backup.good_us;

	if (repository->run.backup_job != BACKUP_JOB_NONE)
		return false;
	if (last_us == 0)
		return repository->set_us < then_us;
	return schedule_last_us(repository->spec.full, then_us, zone_s) >
	    last_us ||
	    schedule_last_us(repository->spec.incremental, then_us, zone_s) >
	    last_us;
}

static void
warn_of_test(struct assessment *s, const struct repository *repository)
{
	const struct backup_job_outcome *test = &repository->test;
	const char *place = repository->spec.place;
	const bool running = repository->run.backup_job == BACKUP_JOB_TEST;
	/* The first test starts by itself when the first backup has ended. */
	const bool due = repository->spec.test.days != 0 &&
	    clock_wall_us() - repository->backup.ended_us < FIRST_TEST_US;
	/* Another test of the same files would fail in the same way. */
	const bool is_latest = repository->backup.good_us < test->ended_us;
	const struct status_progress first = { running || due, NOT_AWAITED,
		NULL };

	if (outcome_test_failed(test))
		status_add(s,
		    (struct warning){ .id = FINDING_backup_test_failed,
			.command = is_latest ? "failoverctl backup full" : NULL,
			.topic = place },
		    "the last restore test from %s failed: %s%s", place,
		    test->text,
		    is_latest ? ". Correct the cause and test again, or take a "
				"new backup" :
				"");
	else if (outcome_had_no_room(test->text) && !running)
		status_warn_about(s, FINDING_backup_untested, place,
		    "the backups in %s were %s, because %s", place,
		    test->good_us == 0 ? "never tested" : "not tested again",
		    test->text);
	else if (test->good_us == 0 && repository->backup.good_us != 0)
		status_add(s,
		    (struct warning){ .id = FINDING_backup_untested,
			.progress = first,
			.topic = place },
		    "the backups in %s were never tested%s", place,
		    running ? "; the first test is running" : "");
}

static void
warn_of_loss(struct assessment *s, unsigned number)
{
	const struct repository *repository = &s->state->repositories[number];
	const char *place = repository->spec.place;
	struct warning warning = { .id = FINDING_repository_damaged,
		.topic = place };
	char quoted[PATH_BUFFER_SIZE];

	if (outcome_lacks_stanza(repository->walk.text))
		warning.command = FAILOVERCTL("backup setup %s%s",
		    typed_quote(place, quoted, sizeof(quoted)),
		    number > 0 ? " --also" : "");
	/* Without a key, it is damage.  A new stanza leaves the old files alone. */
	else if (outcome_is_unreadable(repository->walk.text) &&
	    repository->spec.secret == 0)
		warning.command =
		    FAILOVERCTL("backup setup %s --stanza %.*s-2%s",
			typed_quote(place, quoted, sizeof(quoted)),
			STANZA_MAX_LEN - 2, repository->spec.stanza,
			number > 0 ? " --also" : "");
	status_add(s, warning, "the last backup was not found whole in %s: %s",
	    place, repository->walk.text);
}

static void
warn_of_repository(struct assessment *s, unsigned number)
{
	const struct repository *repository = &s->state->repositories[number];
	const char *warning = outcome_warning(repository->backup.text);
	const char *place = repository->spec.place;

	/* Another backup is no remedy for a repository without a stanza. */
	if (repository->backup.failures > 0 &&
	    !(outcome_doubts_backup(repository) &&
		outcome_lacks_stanza(repository->backup.text)))
		status_warn_about(s, FINDING_backup_failed, place,
		    "the last backup to %s failed: %s", place,
		    repository->backup.text);
	else if (status_backup_is_late(s->state, number))
		status_warn_about(s, FINDING_backup_late, place,
		    "the scheduled backup to %s is overdue and has not started",
		    place);
	else if (warning != NULL)
		status_warn_about(s, FINDING_backup_warning, place,
		    "the last backup to %s completed, but %s", place, warning);
	if (outcome_is_corrupt(repository->backup.text))
		status_warn_about(s, FINDING_backup_damaged, place,
		    "the last backup to %s is damaged, and older good backups "
		    "will not expire until it is replaced: %s",
		    place, repository->backup.text);
	warn_of_test(s, repository);
	if (outcome_doubts_backup(repository))
		warn_of_loss(s, number);
	if (repository->feed_error[0] != '\0')
		status_warn_about(s, FINDING_repository_behind, place,
		    "WAL is not being archived to %s: %s", place,
		    repository->feed_error);
}

void
status_warn_of_backups(struct assessment *s)
{
	const struct state *state = s->state;
	unsigned i;

	if (check_backups_are_missing(s->parts->checker))
		status_warn_run(s, FINDING_backups_missing, NO_BACKUPS_COMMAND,
		    NO_BACKUPS_TEXT);
	if (check_backups_is_staging(s->parts->checker))
		status_warn(s, FINDING_staging_copy,
		    "this is a staging copy: it has no backups, and a refresh "
		    "discards all changes to it");
	for (i = 0; repository_is_set(state, i); i++)
		warn_of_repository(s, i);
	if (state->restore.step == RESTORE_READY)
		status_warn(s, FINDING_restored_copy,
		    "a restored copy will use disk space on %s until you "
		    "accept it or cancel the restore",
		    state_name(state->restore.member_id, state));
}
