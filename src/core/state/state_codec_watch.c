/*
 * state_codec_watch.c - encodes the parts of the state and the commands that
 * LEVEL_WATCH adds.
 */
#include "state_codec.h"

void
format_seen_update(struct codec *codec, struct seen_update *update)
{
	codec_bool(codec, &update->missed);
	codec_u32(codec, &update->member_id);
	codec_u32(codec, &update->timeline);
	codec_u8(codec, &update->cause);
	codec_u32(codec, &update->detect_ms);
	codec_u64(codec, &update->risk_bytes);
}

void
format_handover_update(struct codec *codec, struct handover_update *update)
{
	codec_u32(codec, &update->member_id);
	codec_enum(codec, &update->change, CHANGE_GIVEN);
	codec_u32(codec, &update->timeline);
}

static void
format_outage(struct codec *codec, struct outage *outage)
{
	codec_i64(codec, &outage->begun_us);
	codec_u8(codec, &outage->cause);
	codec_u32(codec, &outage->gone_ms);
	codec_u32(codec, &outage->detect_ms);
	codec_u64(codec, &outage->risk_bytes);
	codec_string(codec, outage->from, sizeof(outage->from));
	codec_string(codec, outage->to, sizeof(outage->to));
	codec_string(codec, outage->would, sizeof(outage->would));
}

void
format_watch(struct codec *codec, struct state *state)
{
	struct watch *watch = &state->watch;
	uint32_t i, count;

	codec_bool(codec, &watch->on);
	codec_expect(codec, !watch->on || state->reign_count > 0);
	codec_u64(codec, &watch->epoch);
	count = codec_count(codec, &watch->count, 1, OUTAGES_MAX);
	for (i = 0; i < count; i++)
		format_outage(codec, &watch->outages[i]);
	codec_bool(codec, &watch->failed);
	codec_string(codec, watch->outcome, sizeof(watch->outcome));
	for (i = 0; i < state->member_count && i < MEMBERS_MAX; i++) {
		codec_enum(codec, &state->members[i].handover, HANDOVER_GIVE);
		codec_u64(codec, &state->members[i].handover_index);
	}
}
