/*
 * command_codec.c - commands as bytes.
 *
 * Every one begins with the level it was written at.  A command of a type or
 * level that is not known fails to decode: the binary is too old for this
 * cluster.
 */
#include "state_codec.h"

#include <string.h>

const char *
command_name(unsigned type)
{
	static const char *const names[] = {
		"none",
#define X(name, text) text,
		COMMAND_LIST(X)
#undef X
	};

	return type < CMD_COUNT ? names[type] : "unknown";
}

/* ---- one pair for what each command carries ---- */

static void
put_bootstrap(struct buf *buf, const struct command *command)
{
	buf_put_bytes(buf, command->u.bootstrap.cluster_id, 16);
	buf_put_string(buf, command->u.bootstrap.cluster);
	buf_put_u64(buf, command->u.bootstrap.system_identifier);
	buf_put_u32(buf, command->u.bootstrap.pg_major);
	buf_put_u32(buf, command->u.bootstrap.timeline);
	codec_put_member(buf, &command->u.bootstrap.first);
	codec_put_settings(buf, &command->u.bootstrap.settings);
}

static void
get_bootstrap(struct reader *reader, struct command *command)
{
	reader_get_bytes(reader, command->u.bootstrap.cluster_id, 16);
	reader_get_string(reader, command->u.bootstrap.cluster,
	    sizeof(command->u.bootstrap.cluster));
	command->u.bootstrap.system_identifier = reader_get_u64(reader);
	command->u.bootstrap.pg_major = reader_get_u32(reader);
	command->u.bootstrap.timeline = reader_get_u32(reader);
	codec_get_member(reader, &command->u.bootstrap.first);
	codec_get_settings(reader, &command->u.bootstrap.settings);
}

static void
put_promote(struct buf *buf, const struct command *command)
{
	buf_put_u64(buf, command->u.promote.epoch);
	buf_put_u32(buf, command->u.promote.primary_id);
	buf_put_u32(buf, command->u.promote.primary_incarnation);
	buf_put_u32(buf, command->u.promote.timeline);
	buf_put_u8(buf, command->u.promote.lossy);
	codec_put_position(buf, command->u.promote.position);
	buf_put_u32(buf, command->u.promote.seal_ms);
	buf_put_u64(buf, command->u.promote.lost_bytes);
	codec_put_list(buf, &command->u.promote.sync);
	buf_put_string(buf, command->u.promote.trace);
}

static void
get_promote(struct reader *reader, struct command *command)
{
	command->u.promote.epoch = reader_get_u64(reader);
	command->u.promote.primary_id = reader_get_u32(reader);
	command->u.promote.primary_incarnation = reader_get_u32(reader);
	command->u.promote.timeline = reader_get_u32(reader);
	command->u.promote.lossy = codec_get_bool(reader);
	codec_get_position(reader, &command->u.promote.position);
	command->u.promote.seal_ms = reader_get_u32(reader);
	command->u.promote.lost_bytes = reader_get_u64(reader);
	codec_get_list(reader, &command->u.promote.sync);
	reader_get_string(reader, command->u.promote.trace,
	    sizeof(command->u.promote.trace));
}

static void
put_job_step(struct buf *buf, const struct command *command)
{
	buf_put_u32(buf, command->u.job_step.id);
	buf_put_u8(buf, command->u.job_step.step);
	buf_put_u8(buf, command->u.job_step.status);
	buf_put_u32(buf, command->u.job_step.member_id);
	buf_put_string(buf, command->u.job_step.text);
}

static void
get_job_step(struct reader *reader, struct command *command)
{
	command->u.job_step.id = reader_get_u32(reader);
	command->u.job_step.step = reader_get_u8(reader);
	command->u.job_step.status = reader_get_u8(reader);
	command->u.job_step.member_id = reader_get_u32(reader);
	reader_get_string(reader, command->u.job_step.text,
	    sizeof(command->u.job_step.text));
}

static void
put_member(struct buf *buf, const struct command *command)
{
	codec_put_member(buf, &command->u.member);
}

static void
get_member(struct reader *reader, struct command *command)
{
	codec_get_member(reader, &command->u.member);
}

static void
put_phase(struct buf *buf, const struct command *command)
{
	buf_put_u32(buf, command->u.phase.id);
	buf_put_u8(buf, command->u.phase.phase);
	buf_put_u8(buf, command->u.phase.new_incarnation);
}

static void
get_phase(struct reader *reader, struct command *command)
{
	command->u.phase.id = reader_get_u32(reader);
	command->u.phase.phase = reader_get_u8(reader);
	command->u.phase.new_incarnation = codec_get_bool(reader);
}

static void
put_address(struct buf *buf, const struct command *command)
{
	buf_put_u32(buf, command->u.address.id);
	buf_put_string(buf, command->u.address.address);
	buf_put_string(buf, command->u.address.pg_address);
}

static void
get_address(struct reader *reader, struct command *command)
{
	command->u.address.id = reader_get_u32(reader);
	reader_get_string(reader, command->u.address.address,
	    sizeof(command->u.address.address));
	reader_get_string(reader, command->u.address.pg_address,
	    sizeof(command->u.address.pg_address));
}

static void
put_removal(struct buf *buf, const struct command *command)
{
	buf_put_u32(buf, command->u.member_id);
}

static void
get_removal(struct reader *reader, struct command *command)
{
	command->u.member_id = reader_get_u32(reader);
}

static void
put_renew(struct buf *buf, const struct command *command)
{
	buf_put_u32(buf, command->u.renew.member_id);
	buf_put_u64(buf, command->u.renew.agent_start);
}

static void
get_renew(struct reader *reader, struct command *command)
{
	command->u.renew.member_id = reader_get_u32(reader);
	command->u.renew.agent_start = reader_get_u64(reader);
}

static void
put_setting(struct buf *buf, const struct command *command)
{
	buf_put_string(buf, command->u.setting.name);
	buf_put_u64(buf, (uint64_t)command->u.setting.value);
	buf_put_string(buf, command->u.setting.line);
}

static void
get_setting(struct reader *reader, struct command *command)
{
	reader_get_string(reader, command->u.setting.name,
	    sizeof(command->u.setting.name));
	command->u.setting.value = (int64_t)reader_get_u64(reader);
	reader_get_string(reader, command->u.setting.line,
	    sizeof(command->u.setting.line));
}

static void
put_seal(struct buf *buf, const struct command *command)
{
	buf_put_u64(buf, command->u.seal.epoch);
	buf_put_u8(buf, command->u.seal.cause);
	buf_put_u32(buf, command->u.seal.detect_ms);
	buf_put_string(buf, command->u.seal.trace);
}

static void
get_seal(struct reader *reader, struct command *command)
{
	command->u.seal.epoch = reader_get_u64(reader);
	command->u.seal.cause = reader_get_u8(reader);
	command->u.seal.detect_ms = reader_get_u32(reader);
	reader_get_string(reader, command->u.seal.trace,
	    sizeof(command->u.seal.trace));
}

static void
put_opened(struct buf *buf, const struct command *command)
{
	buf_put_u64(buf, command->u.opened.epoch);
	buf_put_u32(buf, command->u.opened.timeline);
	buf_put_u64(buf, command->u.opened.begin_lsn.value);
	buf_put_u32(buf, command->u.opened.promote_ms);
}

static void
get_opened(struct reader *reader, struct command *command)
{
	command->u.opened.epoch = reader_get_u64(reader);
	command->u.opened.timeline = reader_get_u32(reader);
	command->u.opened.begin_lsn.value = reader_get_u64(reader);
	command->u.opened.promote_ms = reader_get_u32(reader);
}

static void
put_sync_begin(struct buf *buf, const struct command *command)
{
	buf_put_u64(buf, command->u.sync_begin.epoch);
	codec_put_list(buf, &command->u.sync_begin.list);
	buf_put_u8(buf, command->u.sync_begin.lost);
}

static void
get_sync_begin(struct reader *reader, struct command *command)
{
	command->u.sync_begin.epoch = reader_get_u64(reader);
	codec_get_list(reader, &command->u.sync_begin.list);
	command->u.sync_begin.lost = codec_get_bool(reader);
}

static void
put_sync_done(struct buf *buf, const struct command *command)
{
	buf_put_u64(buf, command->u.sync_done.epoch);
	buf_put_u64(buf, command->u.sync_done.version);
}

static void
get_sync_done(struct reader *reader, struct command *command)
{
	command->u.sync_done.epoch = reader_get_u64(reader);
	command->u.sync_done.version = reader_get_u64(reader);
}

static void
put_cover_drop(struct buf *buf, const struct command *command)
{
	buf_put_u64(buf, command->u.cover_drop.epoch);
	buf_put_u32(buf, command->u.cover_drop.commit_ms);
}

static void
get_cover_drop(struct reader *reader, struct command *command)
{
	command->u.cover_drop.epoch = reader_get_u64(reader);
	command->u.cover_drop.commit_ms = reader_get_u32(reader);
}

static void
put_job(struct buf *buf, const struct command *command)
{
	codec_put_job(buf, &command->u.job);
}

static void
get_job(struct reader *reader, struct command *command)
{
	codec_get_job(reader, &command->u.job);
}

static void
put_pause(struct buf *buf, const struct command *command)
{
	buf_put_u64(buf, (uint64_t)command->u.paused_until_us);
}

static void
get_pause(struct reader *reader, struct command *command)
{
	command->u.paused_until_us = (int64_t)reader_get_u64(reader);
}

static void
put_generation(struct buf *buf, const struct command *command)
{
	buf_put_u64(buf, command->u.generation.generation);
	buf_put_u32(buf, command->u.generation.survivor_id);
}

static void
get_generation(struct reader *reader, struct command *command)
{
	command->u.generation.generation = reader_get_u64(reader);
	command->u.generation.survivor_id = reader_get_u32(reader);
}

static void
put_level(struct buf *buf, const struct command *command)
{
	buf_put_u32(buf, command->u.level);
}

static void
get_level(struct reader *reader, struct command *command)
{
	command->u.level = reader_get_u32(reader);
}

static void
put_store(struct buf *buf, const struct command *command)
{
	buf_put_u32(buf, command->u.member_store.id);
	buf_put_u64(buf, command->u.member_store.generation);
}

static void
get_store(struct reader *reader, struct command *command)
{
	command->u.member_store.id = reader_get_u32(reader);
	command->u.member_store.generation = reader_get_u64(reader);
}

static void
put_followed(struct buf *buf, const struct command *command)
{
	buf_put_u64(buf, command->u.followed.epoch);
	buf_put_u32(buf, command->u.followed.followers_ms);
}

static void
get_followed(struct reader *reader, struct command *command)
{
	command->u.followed.epoch = reader_get_u64(reader);
	command->u.followed.followers_ms = reader_get_u32(reader);
}

static void
put_fetch(struct buf *buf, const struct command *command)
{
	buf_put_u64(buf, command->u.fetch.epoch);
	buf_put_u32(buf, command->u.fetch.target_id);
	buf_put_u32(buf, command->u.fetch.source_id);
	codec_put_position(buf, command->u.fetch.position);
}

static void
get_fetch(struct reader *reader, struct command *command)
{
	command->u.fetch.epoch = reader_get_u64(reader);
	command->u.fetch.target_id = reader_get_u32(reader);
	command->u.fetch.source_id = reader_get_u32(reader);
	codec_get_position(reader, &command->u.fetch.position);
}

static void
put_reclone(struct buf *buf, const struct command *command)
{
	buf_put_u32(buf, command->u.reclone.id);
	buf_put_u32(buf, command->u.reclone.done);
}

static void
get_reclone(struct reader *reader, struct command *command)
{
	command->u.reclone.id = reader_get_u32(reader);
	command->u.reclone.done = reader_get_u32(reader);
}

static void
put_away(struct buf *buf, const struct command *command)
{
	buf_put_u32(buf, command->u.away.id);
	buf_put_u8(buf, command->u.away.slot);
	buf_put_u64(buf, (uint64_t)command->u.away.away_us);
}

static void
get_away(struct reader *reader, struct command *command)
{
	command->u.away.id = reader_get_u32(reader);
	command->u.away.slot = reader_get_u8(reader);
	command->u.away.away_us = (int64_t)reader_get_u64(reader);
}

static void
put_tag(struct buf *buf, const struct command *command)
{
	buf_put_u32(buf, command->u.tag.id);
	buf_put_u8(buf, command->u.tag.tag);
	buf_put_u64(buf, (uint64_t)command->u.tag.value);
}

static void
get_tag(struct reader *reader, struct command *command)
{
	command->u.tag.id = reader_get_u32(reader);
	command->u.tag.tag = reader_get_u8(reader);
	command->u.tag.value = (int64_t)reader_get_u64(reader);
}

static void
put_mark(struct buf *buf, const struct command *command)
{
	buf_put_u32(buf, command->u.mark.id);
	buf_put_u8(buf, command->u.mark.mark);
	buf_put_u8(buf, command->u.mark.value);
}

static void
get_mark(struct reader *reader, struct command *command)
{
	command->u.mark.id = reader_get_u32(reader);
	command->u.mark.mark = reader_get_u8(reader);
	command->u.mark.value = reader_get_u8(reader);
}

static void
put_secret(struct buf *buf, const struct command *command)
{
	buf_put_u8(buf, command->u.secret.kind);
	buf_put_u8(buf, command->u.secret.change);
	buf_put_u64(buf, command->u.secret.mark);
}

static void
get_secret(struct reader *reader, struct command *command)
{
	command->u.secret.kind = reader_get_u8(reader);
	command->u.secret.change = reader_get_u8(reader);
	command->u.secret.mark = reader_get_u64(reader);
}

static void
put_key(struct buf *buf, const struct command *command)
{
	buf_put_u32(buf, command->u.key.id);
	buf_put_u8(buf, command->u.key.change);
	buf_put_bytes(buf, command->u.key.hash, sizeof(command->u.key.hash));
}

static void
get_key(struct reader *reader, struct command *command)
{
	command->u.key.id = reader_get_u32(reader);
	command->u.key.change = reader_get_u8(reader);
	reader_get_bytes(reader, command->u.key.hash,
	    sizeof(command->u.key.hash));
}

static void
put_maintenance(struct buf *buf, const struct command *command)
{
	buf_put_u32(buf, command->u.maintenance.id);
	buf_put_u64(buf, (uint64_t)command->u.maintenance.until_us);
}

static void
get_maintenance(struct reader *reader, struct command *command)
{
	command->u.maintenance.id = reader_get_u32(reader);
	command->u.maintenance.until_us = (int64_t)reader_get_u64(reader);
}

static void
put_invite(struct buf *buf, const struct command *command)
{
	codec_put_invitation(buf, &command->u.invitation);
}

static void
get_invite(struct reader *reader, struct command *command)
{
	codec_get_invitation(reader, &command->u.invitation);
}

static void
put_nothing(struct buf *buf, const struct command *command)
{
	(void)buf;
	(void)command;
}

static void
get_nothing(struct reader *reader, struct command *command)
{
	(void)reader;
	(void)command;
}

/* ---- the table ---- */

static const struct {
	void (*put)(struct buf *buf, const struct command *command);
	void (*get)(struct reader *reader, struct command *command);
} formats[CMD_COUNT] = {
	[CMD_BOOTSTRAP] = { put_bootstrap, get_bootstrap },
	[CMD_MEMBER_ADD] = { put_member, get_member },
	[CMD_MEMBER_PHASE] = { put_phase, get_phase },
	[CMD_MEMBER_ADDRESS] = { put_address, get_address },
	[CMD_MEMBER_REMOVE] = { put_removal, get_removal },
	[CMD_SETTING] = { put_setting, get_setting },
	[CMD_SEAL] = { put_seal, get_seal },
	[CMD_PROMOTE] = { put_promote, get_promote },
	[CMD_OPENED] = { put_opened, get_opened },
	[CMD_SYNC_BEGIN] = { put_sync_begin, get_sync_begin },
	[CMD_SYNC_DONE] = { put_sync_done, get_sync_done },
	[CMD_COVER_DROP] = { put_cover_drop, get_cover_drop },
	[CMD_JOB_START] = { put_job, get_job },
	[CMD_JOB_STEP] = { put_job_step, get_job_step },
	[CMD_JOB_END] = { put_job_step, get_job_step },
	[CMD_PAUSE] = { put_pause, get_pause },
	[CMD_EVENT] = { put_nothing, get_nothing },
	[CMD_MEMBER_RENEW] = { put_renew, get_renew },
	[CMD_GENERATION] = { put_generation, get_generation },
	[CMD_LEVEL] = { put_level, get_level },
	[CMD_MEMBER_STORE] = { put_store, get_store },
	[CMD_FOLLOWED] = { put_followed, get_followed },
	[CMD_FETCH] = { put_fetch, get_fetch },
	[CMD_MEMBER_TAG] = { put_tag, get_tag },
	[CMD_MEMBER_RECLONE] = { put_reclone, get_reclone },
	[CMD_SECRET] = { put_secret, get_secret },
	[CMD_MEMBER_KEY] = { put_key, get_key },
	[CMD_MEMBER_AWAY] = { put_away, get_away },
	[CMD_MEMBER_MAINTENANCE] = { put_maintenance, get_maintenance },
	[CMD_INVITE] = { put_invite, get_invite },
	[CMD_MEMBER_MARK] = { put_mark, get_mark },
};

void
command_encode(const struct command *command, struct buf *buf)
{
	command_encode_at(command, LEVEL_FIRST, buf);
}

void
command_encode_at(const struct command *command, uint32_t level,
    struct buf *buf)
{
	buf_put_u8(buf, (uint8_t)level);
	buf_put_u8(buf, command->type);
	buf_put_u64(buf, command->based_on);
	buf_put_u64(buf, (uint64_t)command->time_us);
	buf_put_string(buf, command->why);
	/* Of what only a newer program knows there is no more than that. */
	if (command->type >= CMD_COUNT)
		return;
	if (formats[command->type].put == NULL)
		buf->failed = true;
	else
		formats[command->type].put(buf, command);
}

int
command_decode(struct command *command, struct reader *reader)
{
	return command_decode_at(command, LEVEL_NEWEST, reader);
}

int
command_decode_at(struct command *command, uint32_t known,
    struct reader *reader)
{
	uint8_t level;

	memset(command, 0, sizeof(*command));
	level = reader_get_u8(reader);
	if (level < LEVEL_FIRST || level > known)
		return -1;
	command->type = reader_get_u8(reader);
	command->based_on = reader_get_u64(reader);
	command->time_us = (int64_t)reader_get_u64(reader);
	reader_get_string(reader, command->why, sizeof(command->why));
	if (command->type >= CMD_COUNT || formats[command->type].get == NULL)
		return -1;
	formats[command->type].get(reader, command);
	return reader_is_done(reader) ? 0 : -1;
}
