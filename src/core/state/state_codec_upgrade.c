/*
 * state_codec_upgrade.c - the encoding of what format level 7 adds to the state
 * and to the commands.
 */
#include "state_codec.h"

static void
format_database(struct codec *codec, struct upgrade_database *database)
{
	codec_u32(codec, &database->major);
	codec_u32(codec, &database->catalog_version);
	codec_u64(codec, &database->system_identifier);
}

static void
format_plan(struct codec *codec, struct upgrade_plan *plan)
{
	codec_u32(codec, &plan->major);
	codec_u32(codec, &plan->keep_id);
	codec_u32(codec, &plan->max_pause_ms);
	codec_string(codec, plan->bin_dir, sizeof(plan->bin_dir));
}

static void
format_progress(struct codec *codec, struct upgrade_progress *progress)
{
	codec_u32(codec, &progress->job_id);
	codec_lsn(codec, &progress->checkpoint);
	codec_lsn(codec, &progress->end);
	format_database(codec, &progress->next);
	codec_lsn(codec, &progress->next_checkpoint);
}

void
format_upgrade(struct codec *codec, struct state *state)
{
	struct upgrade *upgrade = &state->upgrade;

	for (uint32_t i = 0; i < state->member_count && i < MEMBERS_MAX; i++)
		codec_bool(codec, &state->members[i].kept);
	format_plan(codec, &upgrade->plan);
	format_progress(codec, &upgrade->progress);
	codec_u64(codec, &upgrade->epoch);
	codec_i64(codec, &upgrade->taken_us);
	codec_bool(codec, &upgrade->went_back);
	codec_bool(codec, &upgrade->analyzed);
	codec_u32(codec, &upgrade->catalog_version);
	format_database(codec, &upgrade->previous);
	codec_u32(codec, &upgrade->left_timeline);
	codec_lsn(codec, &upgrade->left_begin);
	codec_lsn(codec, &upgrade->left_end);
	codec_u32(codec, &upgrade->restored_timeline);
}

void
format_upgrade_update(struct codec *codec, struct upgrade_update *update)
{
	uint32_t count;

	codec_enum(codec, &update->change, UPGRADE_RETURN);
	codec_expect(codec, update->change != 0);
	format_plan(codec, &update->plan);
	format_progress(codec, &update->progress);
	codec_u32(codec, &update->catalog_version);
	codec_u32(codec, &update->stop_ms);
	count = codec_count(codec, &update->ready_count, 1, MEMBERS_MAX);
	for (uint32_t i = 0; i < count; i++)
		codec_u32(codec, &update->ready[i]);
	if (update->change != UPGRADE_RETURN)
		return;
	codec_u32(codec, &update->holder.member_id);
	codec_u64(codec, &update->holder.system_identifier);
	codec_u32(codec, &update->holder.timeline);
	codec_lsn(codec, &update->holder.lsn);
}
