/*
 * state_codec_backup.c - encodes repositories and the restored copy, for the
 * state and for commands.
 */
#include "state_codec.h"

#define TEXT(codec, field) codec_string(codec, field, sizeof(field))

static void
format_schedule(struct codec *codec, struct schedule *schedule)
{
	codec_enum(codec, &schedule->days, SCHEDULE_DAILY);
	codec_u16(codec, &schedule->minute);
	codec_expect(codec, schedule->minute < SCHEDULE_MINUTES);
}

void
format_spec(struct codec *codec, struct repository_spec *spec)
{
	TEXT(codec, spec->place);
	TEXT(codec, spec->stanza);
	TEXT(codec, spec->options);
	codec_u64(codec, &spec->secret);
	codec_u32(codec, &spec->keep_days);
	format_schedule(codec, &spec->full);
	format_schedule(codec, &spec->incremental);
	format_schedule(codec, &spec->test);
	TEXT(codec, spec->query);
	TEXT(codec, spec->database);
}

static void
format_run(struct codec *codec, struct backup_job_run *run)
{
	codec_u32(codec, &run->id);
	codec_enum(codec, &run->backup_job, BACKUP_JOB_COUNT - 1);
	codec_u32(codec, &run->runner_id);
	codec_u32(codec, &run->source_id);
	codec_u64(codec, &run->epoch);
	codec_i64(codec, &run->begun_us);
}

static void
format_outcome(struct codec *codec, struct backup_job_outcome *outcome)
{
	codec_u32(codec, &outcome->good_id);
	codec_i64(codec, &outcome->good_us);
	codec_u32(codec, &outcome->took_s);
	codec_i64(codec, &outcome->ended_us);
	codec_u32(codec, &outcome->failures);
	TEXT(codec, outcome->text);
}

void
format_backup_job_update(struct codec *codec, struct backup_job_update *update)
{
	codec_enum(codec, &update->number, REPOSITORIES_MAX - 1);
	codec_enum(codec, &update->change, BACKUP_JOB_FED);
	format_run(codec, &update->run);
	codec_position(codec, &update->fed);
	TEXT(codec, update->text);
}

static void
format_restore(struct codec *codec, struct restore *restore)
{
	codec_enum(codec, &restore->step, RESTORE_TAKEN);
	codec_bool(codec, &restore->failed);
	codec_u32(codec, &restore->member_id);
	codec_u32(codec, &restore->timeline);
	codec_u32(codec, &restore->parent);
	codec_lsn(codec, &restore->fork);
	codec_u32(codec, &restore->closed_for);
	codec_u64(codec, &restore->epoch);
	codec_i64(codec, &restore->taken_us);
	codec_u32(codec, &restore->left_timeline);
	codec_lsn(codec, &restore->left_end);
	TEXT(codec, restore->plan);
	TEXT(codec, restore->text);
}

void
format_restore_update(struct codec *codec, struct restore_update *update)
{
	codec_enum(codec, &update->change, RESTORE_END);
	codec_u32(codec, &update->stop_ms);
	codec_u64(codec, &update->lost_bytes);
	format_restore(codec, &update->restore);
}

void
format_backups(struct codec *codec, struct state *state)
{
	struct repository *repository;
	unsigned i;

	for (i = 0; i < REPOSITORIES_MAX; i++) {
		repository = &state->repositories[i];
		format_spec(codec, &repository->spec);
		codec_i64(codec, &repository->set_us);
		codec_u8(codec, &repository->wanted);
		format_run(codec, &repository->run);
		format_outcome(codec, &repository->backup);
		format_outcome(codec, &repository->test);
		format_outcome(codec, &repository->walk);
		codec_i64(codec, &repository->full_us);
		codec_position(codec, &repository->fed);
		TEXT(codec, repository->feed_error);
	}
	codec_u32(codec, &state->last_run_id);
	format_restore(codec, &state->restore);
}
