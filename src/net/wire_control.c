/*
 * wire_control.c - what clients ask of the coordinator by way of another node,
 * and the names of all frames.
 *
 * Pure over a buffer; does not look into the text.
 */
#include "wire.h"

#include <string.h>

#define CONTROL_FRAME_VERSION	1u
#define REPLY_VERSION		1u

const char *
frame_name(uint8_t type)
{
	switch (type) {
#define X(symbol, number, name) case number: return name;
	FRAME_LIST(X)
#undef X
	default:
		return "unknown";
	}
}

void
wire_put_control(struct buf *buf, const struct wire_control *control)
{
	buf_put_u8(buf, CONTROL_FRAME_VERSION);
	buf_put_u32(buf, control->id);
	buf_put_blob(buf, control->text, control->len);
}

int
wire_get_control(struct reader *reader, struct wire_control *control)
{
	memset(control, 0, sizeof(*control));
	if (reader_get_u8(reader) != CONTROL_FRAME_VERSION)
		return -1;
	control->id = reader_get_u32(reader);
	control->text = reader_get_blob(reader, &control->len);
	return reader_is_done(reader) ? 0 : -1;
}

void
wire_put_control_reply(struct buf *buf, const struct wire_control *control)
{
	buf_put_u8(buf, REPLY_VERSION);
	buf_put_u32(buf, control->id);
	buf_put_u8(buf, control->last);
	buf_put_blob(buf, control->text, control->len);
}

int
wire_get_control_reply(struct reader *reader, struct wire_control *control)
{
	uint8_t last;

	memset(control, 0, sizeof(*control));
	if (reader_get_u8(reader) != REPLY_VERSION)
		return -1;
	control->id = reader_get_u32(reader);
	last = reader_get_u8(reader);
	reader->failed = reader->failed || last > 1;
	control->last = last == 1;
	control->text = reader_get_blob(reader, &control->len);
	return reader_is_done(reader) ? 0 : -1;
}
