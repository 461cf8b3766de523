/*
 * wire_control.c - what clients ask of the coordinator by way of another node,
 * and the names of all frames.
 *
 * Pure over a buffer; does not look into the text.
 */
#include "net/wire.h"

#include "core/codec.h"

#define CONTROL_FRAME_VERSION	1u
#define REPLY_VERSION		1u

static void
format_control(struct codec *codec, void *value)
{
	struct wire_control *control = value;

	codec_version(codec, CONTROL_FRAME_VERSION);
	codec_u32(codec, &control->id);
	codec_blob(codec, &control->text, &control->len);
}

void
wire_put_control(struct buf *buf, const struct wire_control *control)
{
	codec_write(buf, format_control, control);
}

int
wire_get_control(struct reader *reader, struct wire_control *control)
{
	return codec_read(reader, format_control, control, sizeof(*control));
}

static void
format_control_reply(struct codec *codec, void *value)
{
	struct wire_control *control = value;

	codec_version(codec, REPLY_VERSION);
	codec_u32(codec, &control->id);
	codec_bool(codec, &control->last);
	codec_blob(codec, &control->text, &control->len);
}

void
wire_put_control_reply(struct buf *buf, const struct wire_control *control)
{
	codec_write(buf, format_control_reply, control);
}

int
wire_get_control_reply(struct reader *reader, struct wire_control *control)
{
	return codec_read(reader, format_control_reply, control,
	    sizeof(*control));
}
