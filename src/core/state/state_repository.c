/*
 * state_repository.c - applies the commands that configure a repository and
 * that start and end backup jobs.
 *
 * While a repository is configured, archive_command and restore_command point
 * to the first repository.
 */
#include "state_internal.h"

#include <stdio.h>
#include <string.h>

#define PGBACKREST                                                             \
	"pgbackrest --config=\"$" REPOSITORY_VARIABLE                          \
	"/repository1.conf\" --stanza=%s "

static void
set_commands(struct state *state)
{
	const char *stanza = state->repositories[0].spec.stanza;
	struct settings *settings = &state->settings;

	memset(settings->archive_command, 0, sizeof(settings->archive_command));
	memset(settings->restore_command, 0, sizeof(settings->restore_command));
	if (repository_is_set(state, 0)) {
		snprintf(settings->archive_command, SETTING_LINE_MAX + 1,
		    PGBACKREST "archive-push %%p", stanza);
		snprintf(settings->restore_command, SETTING_LINE_MAX + 1,
		    PGBACKREST "archive-get %%f \"%%p\"", stanza);
	}
	state_archive_command_changed(state);
	state->version++;
}

static bool
is_same(const struct repository_spec *a, const struct repository_spec *b)
{
	return strcmp(a->place, b->place) == 0 &&
	    strcmp(a->stanza, b->stanza) == 0;
}

/*
 * Removes a repository.  If the second repository becomes the first, a backup
 * is requested, because that repository may be missing the latest WAL.
 */
static void
remove_repository(struct state *state, unsigned number)
{
	struct repository *all = state->repositories;

	if (number == 0) {
		all[0] = all[1];
		if (repository_is_set(state, 0))
			all[0].wanted |= 1U << BACKUP_JOB_INCREMENTAL;
		all[0].run = (struct backup_job_run){ 0 };
		memset(all[0].feed_error, 0, sizeof(all[0].feed_error));
		set_commands(state);
	}
	memset(&all[1], 0, sizeof(all[1]));
}

bool
state_apply_repository(struct state *state, const struct command *command,
    uint64_t index, char *why)
{
	const struct repository_spec *spec = &command->u.repository.spec;
	const unsigned number = command->u.repository.number;
	struct repository *repository = &state->repositories[number];
	char errmsg[ERRMSG_MAX];
	struct repository_location place;

	(void)index;
	if (state->level < LEVEL_BACKUP || state->reign_count == 0)
		return state_ignored(why,
		    "some members do not support backups");
	if (state->restore.step == RESTORE_MAKING)
		return state_ignored(why, "a restore is in progress");
	if (spec->place[0] == '\0') {
		if (!repository_is_set(state, number))
			return state_ignored(why,
			    "there is no backup "
			    "repository");
		remove_repository(state, number);
		return true;
	}
	if (repository_parse_location(spec->place, &place, errmsg) != 0 ||
	    !repository_is_stanza(spec->stanza))
		return state_ignored(why,
		    "invalid repository location or stanza");
	if (number > 0 && !repository_is_set(state, 0))
		return state_ignored(why,
		    "the first backup repository is not configured yet");
	if (is_same(spec, &state->repositories[1 - number].spec))
		return state_ignored(why,
		    "the other backup repository already uses this location");
	if (is_same(spec, &repository->spec)) {
		repository->spec = *spec;
		repository->backup.failures = 0;
		return true;
	}
	*repository = (struct repository){ .spec = *spec,
		.set_us = command->time_us };
	if (number == 0)
		set_commands(state);
	else
		repository->fed = (struct position){ state_reign(state)->epoch,
			archived_due(state) };
	return true;
}

/* ---- backup jobs ---- */

static bool
is_backup(unsigned backup_job)
{
	return backup_job == BACKUP_JOB_FULL ||
	    backup_job == BACKUP_JOB_INCREMENTAL;
}

static void
end_run(struct repository *repository, const struct backup_job_update *update,
    int64_t time_us)
{
	const struct backup_job_run run = repository->run;
	struct backup_job_outcome *outcome = &repository->backup;

	if (!is_backup(run.backup_job))
		outcome = run.backup_job == BACKUP_JOB_TEST ?
		    &repository->test :
		    &repository->walk;
	repository->run = (struct backup_job_run){ 0 };
	if (update->change == BACKUP_JOB_BROKEN)
		repository->wanted |= 1U << BACKUP_JOB_INCREMENTAL;
	else if (update->change == BACKUP_JOB_INTERRUPTED ||
	    (update->change == BACKUP_JOB_FAILED && is_backup(run.backup_job)))
		repository->wanted |= (uint8_t)(1U << run.backup_job);
	if (update->change == BACKUP_JOB_INTERRUPTED)
		return;
	outcome->ended_us = time_us;
	memcpy(outcome->text, update->text, sizeof(outcome->text));
	if (update->change != BACKUP_JOB_DONE) {
		outcome->failures++;
		return;
	}
	outcome->failures = 0;
	outcome->good_id = run.id;
	outcome->good_us = run.begun_us;
	outcome->took_s = time_us > run.begun_us ?
	    (uint32_t)(((uint64_t)time_us - (uint64_t)run.begun_us) / 1000000) :
	    0;
	if (update->run.backup_job == BACKUP_JOB_FULL)
		repository->full_us = run.begun_us;
	/* After a backup, repeat a verification that had found a problem. */
	if (is_backup(run.backup_job) && repository->walk.failures > 0)
		repository->wanted |= 1U << BACKUP_JOB_VERIFY;
}

static bool
begin_run(struct state *state, struct repository *repository,
    const struct command *command, char *why)
{
	struct backup_job_run run = command->u.backup_job.run;
	unsigned met = 1U << run.backup_job;

	if (repository->run.backup_job != BACKUP_JOB_NONE ||
	    run.backup_job == BACKUP_JOB_NONE)
		return state_ignored(why, "the %s is in progress",
		    backup_job_text(repository->run.backup_job));
	run.id = ++state->last_run_id;
	run.epoch = state_reign(state)->epoch;
	run.begun_us = command->time_us;
	repository->run = run;
	if (run.backup_job == BACKUP_JOB_FULL)
		met |= 1U << BACKUP_JOB_INCREMENTAL;
	repository->wanted &= (uint8_t)~met;
	return true;
}

bool
state_apply_backup_job(struct state *state, const struct command *command,
    uint64_t index, char *why)
{
	const struct backup_job_update *update = &command->u.backup_job;
	struct repository *repository = &state->repositories[update->number];

	(void)index;
	if (!repository_is_set(state, update->number) ||
	    state->reign_count == 0)
		return state_ignored(why, "there is no backup repository");
	switch (update->change) {
	case BACKUP_JOB_WANT:
		repository->wanted |= (uint8_t)(1U << update->run.backup_job);
		if (is_backup(update->run.backup_job))
			repository->backup.failures = 0;
		return true;
	case BACKUP_JOB_BEGIN:
		return begin_run(state, repository, command, why);
	case BACKUP_JOB_FED:
		if (update->number == 0 ||
		    update->fed.epoch < repository->fed.epoch)
			return state_ignored(why,
			    "the reported WAL position belongs to an older "
			    "epoch");
		repository->fed = update->fed;
		memcpy(repository->feed_error, update->text,
		    sizeof(update->text));
		return true;
	default:
		if (repository->run.backup_job == BACKUP_JOB_NONE ||
		    repository->run.id != update->run.id)
			return state_ignored(why,
			    "the backup job has already ended");
		end_run(repository, update, command->time_us);
		return true;
	}
}
