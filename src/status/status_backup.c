/*
 * status_backup.c - backups in `status`: the repositories, the results of their
 * last backups and restore tests, any restored copy, and the WAL archive.
 */
#include "core/backup_outcome.h"
#include "lib/json_text.h"
#include "pgbackrest/repository_conf.h"
#include "status_internal.h"

static json_t *
outcome_json(const struct backup_job_outcome *outcome)
{
	return json_pack("{s:I,s:o,s:I,s:o,s:I,s:o}", "run",
	    (json_int_t)outcome->good_id, "time", json_time(outcome->good_us),
	    "seconds", (json_int_t)outcome->took_s, "tried",
	    json_time(outcome->ended_us), "failures",
	    (json_int_t)outcome->failures, "text", json_message(outcome->text));
}

/*
 * Returns the result of the last restore test.  A test that was skipped for
 * lack of free space does not count as a failure.
 */
static json_t *
test_json(const struct backup_job_outcome *test)
{
	json_t *object = outcome_json(test);

	json_object_set_new(object, "skipped",
	    json_boolean(outcome_had_no_room(test->text)));
	if (!outcome_test_failed(test))
		json_object_set_new(object, "failures", json_integer(0));
	return object;
}

static json_t *
repository_json(const struct state *state, const struct repository *repository)
{
	const struct backup_job_run *run = &repository->run;

	return json_pack("{s:o,s:b,s:o,s:o,s:o,s:o}", "setup",
	    repository_spec_json(&repository->spec), "missing",
	    outcome_doubts_backup(repository), "backup",
	    outcome_json(&repository->backup), "test",
	    test_json(&repository->test), "walk",
	    outcome_json(&repository->walk), "running",
	    run->backup_job == BACKUP_JOB_NONE ?
		json_null() :
		json_pack("{s:s,s:s,s:o}", "what",
		    backup_job_name(run->backup_job), "node",
		    state_name(run->source_id, state), "since",
		    json_time(run->begun_us)));
}

static json_t *
restore_json(const struct state *state)
{
	static const char *const steps[] = { "none", "making", "ready",
		"accepted" };
	const struct restore *restore = &state->restore;

	return json_pack("{s:s,s:b,s:s,s:I,s:o,s:o?,s:o}", "step",
	    steps[restore->step], "failed", restore->failed, "node",
	    state_name(restore->member_id, state), "timeline",
	    (json_int_t)restore->timeline, "accepted",
	    json_time(restore->taken_us), "plan",
	    json_loads(restore->plan, 0, NULL), "text",
	    json_message(restore->text));
}

json_t *
status_backups_json(const struct state *state)
{
	json_t *list = json_array();
	unsigned i;

	for (i = 0; repository_is_set(state, i); i++)
		json_array_append_new(list,
		    repository_json(state, &state->repositories[i]));
	return json_pack("{s:o,s:o,s:I}", "repositories", list, "restore",
	    state->restore.timeline != 0 ? restore_json(state) : json_null(),
	    "applied", (json_int_t)state->applied);
}

static json_t *
holes_json(const struct archived *archived)
{
	const uint32_t bytes = archived->segment_bytes;
	char first[WAL_NAME_MAX], last[WAL_NAME_MAX];
	json_t *holes = json_array();

	for (uint32_t i = 0; i < archived->count; i++) {
		const struct archived_range *range = &archived->ranges[i];

		if (range->lost_us == 0)
			continue;
		wal_name(range->wal, bytes, first);
		wal_name(wal_last_file(range->wal, bytes), bytes, last);
		json_array_append_new(holes,
		    json_pack("{s:s,s:s,s:o}", "first", first, "last", last,
			"time", json_time(range->lost_us)));
	}
	return holes;
}

json_t *
status_archive_json(const struct assessment *s)
{
	const lsn_t complete = archived_complete(s->state);
	char lsn[LSN_TEXT_MAX];

	if (s->state->watch.on || !archived_is_kept(s->state))
		return json_null();
	return json_pack("{s:s?,s:I,s:o}", "lsn",
	    lsn_is_known(complete) ? lsn_format(complete, lsn) : NULL,
	    "overdue", (json_int_t)s->overdue_files, "holes",
	    holes_json(&s->state->archived));
}
