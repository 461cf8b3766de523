/*
 * wire_more.c - the frame with what reports have had since their version 1.
 *
 * Released programs refuse a report that is longer than theirs, and pass over
 * a frame that they do not know.  So whatever is new goes in here.
 */
#include "wire.h"

#include "codec.h"

#define MORE_VERSION	1u

static void
format_sight(struct codec *codec, struct sight *sight)
{
	codec_u32(codec, &sight->member_id);
	codec_enum(codec, &sight->reach, REACH_NOT);
}

static void
format_more(struct codec *codec, void *value)
{
	struct report_more *more = value;
	uint32_t i, count;

	codec_version(codec, MORE_VERSION);
	codec_enum(codec, &more->clients, CLIENTS_NO_SOCKET);
	codec_string(codec, more->clients_error, sizeof(more->clients_error));
	count = codec_count(codec, &more->sight_count, 1, MEMBERS_MAX);
	for (i = 0; i < count; i++)
		format_sight(codec, &more->sights[i]);
	codec_enum(codec, &more->copy, COPY_BROKEN);
	codec_position(codec, &more->copy_end);
	codec_string(codec, more->waits_for, sizeof(more->waits_for));
}

void
wire_put_more(struct buf *buf, const struct report_more *more)
{
	codec_write(buf, format_more, more);
}

int
wire_get_more(struct reader *reader, struct report_more *more)
{
	return codec_read(reader, format_more, more, sizeof(*more));
}
