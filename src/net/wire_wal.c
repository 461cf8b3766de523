/*
 * wire_wal.c - the frame in which agents exchange information about their WAL.
 *
 * wal_check.h explains its purpose.
 */
#include "net/wire.h"

#include "core/codec.h"

#define WAL_VERSION 1U

static void
format_tail(struct codec *codec, struct wal_tail *tail)
{
	codec_u32(codec, &tail->timeline);
	codec_lsn(codec, &tail->begin);
	codec_lsn(codec, &tail->end);
	codec_u32(codec, &tail->crc);
}

static void
format_wal_check(struct codec *codec, void *value)
{
	struct wal_message *message = value;

	codec_version(codec, WAL_VERSION);
	codec_enum(codec, &message->type, WAL_VERDICT);
	codec_position(codec, &message->acknowledged.position);
	codec_bool(codec, &message->acknowledged.promised);
	codec_u32(codec, &message->acknowledged.revision);
	codec_position(codec, &message->flush);
	codec_u64(codec, &message->number);
	format_tail(codec, &message->tail);
	codec_enum(codec, &message->match, WAL_MATCH_DIFFERENT);
}

void
wire_put_wal_check(struct buf *buf, const struct wal_message *message)
{
	codec_write(buf, format_wal_check, message);
}

int
wire_get_wal_check(struct reader *reader, struct wal_message *message)
{
	return codec_read(reader, format_wal_check, message, sizeof(*message));
}
