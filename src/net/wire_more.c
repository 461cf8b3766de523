/*
 * wire_more.c - the frame with what reports have had since their version 1.
 *
 * Released programs refuse a report that is longer than theirs, and pass over
 * a frame that they do not know.  So whatever is new goes in here.
 */
#include "wire.h"

#include <string.h>

#define MORE_VERSION	1u

static void
put_sight(struct buf *buf, const struct sight *sight)
{
	buf_put_u32(buf, sight->member_id);
	buf_put_u8(buf, sight->reach);
}

void
wire_put_more(struct buf *buf, const struct report_more *more)
{
	uint32_t i;

	if (more->sight_count > MEMBERS_MAX) {
		buf->failed = true;
		return;
	}
	buf_put_u8(buf, MORE_VERSION);
	buf_put_u8(buf, more->clients);
	buf_put_string(buf, more->clients_error);
	buf_put_u8(buf, (uint8_t)more->sight_count);
	for (i = 0; i < more->sight_count; i++)
		put_sight(buf, &more->sights[i]);
	buf_put_u8(buf, more->copy);
	buf_put_u64(buf, more->copy_end.epoch);
	buf_put_u64(buf, more->copy_end.lsn.value);
	buf_put_string(buf, more->waits_for);
}

int
wire_get_more(struct reader *reader, struct report_more *more)
{
	uint32_t i;

	memset(more, 0, sizeof(*more));
	if (reader_get_u8(reader) != MORE_VERSION)
		return -1;
	more->clients = reader_get_u8(reader);
	reader_get_string(reader, more->clients_error,
	    sizeof(more->clients_error));
	more->sight_count = reader_get_u8(reader);
	if (more->clients > CLIENTS_NO_SOCKET ||
	    more->sight_count > MEMBERS_MAX)
		reader->failed = true;
	for (i = 0; i < more->sight_count && !reader->failed; i++) {
		more->sights[i].member_id = reader_get_u32(reader);
		more->sights[i].reach = reader_get_u8(reader);
		if (more->sights[i].reach > REACH_NOT)
			reader->failed = true;
	}
	more->copy = reader_get_u8(reader);
	more->copy_end.epoch = reader_get_u64(reader);
	more->copy_end.lsn.value = reader_get_u64(reader);
	reader_get_string(reader, more->waits_for, sizeof(more->waits_for));
	if (more->copy > COPY_BROKEN)
		reader->failed = true;
	if (reader_is_done(reader))
		return 0;
	memset(more, 0, sizeof(*more));
	return -1;
}
