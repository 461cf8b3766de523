/*
 * codec.c - uses one description of a format for both writing and reading.
 *
 * Each function reads or writes one field; buf.c checks the lengths.  A codec
 * must never store into a value that it is writing, because the value may be a
 * constant.
 */
#include "core/codec.h"

#include <assert.h>
#include <string.h>

void *
codec_source(const void *value)
{
	union {
		const void *constant;
		void *field;
	} source = { .constant = value };

	return source.field;
}

void
codec_write(struct buf *buf, codec_format_fn *format, const void *value)
{
	struct codec codec = { .buf = buf };

	format(&codec, codec_source(value));
}

int
codec_read(struct reader *reader, codec_format_fn *format, void *value,
    size_t size)
{
	struct codec codec = { .reader = reader };

	memset(value, 0, size);
	format(&codec, value);
	if (reader_is_done(reader))
		return 0;
	memset(value, 0, size);
	return -1;
}

void
codec_fail(struct codec *codec)
{
	if (codec->reader != NULL)
		codec->reader->failed = true;
	else
		codec->buf->failed = true;
}

bool
codec_has_failed(const struct codec *codec)
{
	return codec->reader != NULL ? codec->reader->failed :
				       codec->buf->failed;
}

void
codec_expect(struct codec *codec, bool condition)
{
	if (codec->reader != NULL && !condition)
		codec->reader->failed = true;
}

void
codec_version(struct codec *codec, uint8_t version)
{
	uint8_t found = version;

	codec_u8(codec, &found);
	codec_expect(codec, found == version);
}

uint32_t
codec_count(struct codec *codec, uint32_t *count, size_t width, uint32_t max)
{
	uint32_t number = codec->reader != NULL ? 0 : *count;
	uint16_t two = (uint16_t)number;
	uint8_t one = (uint8_t)number;

	assert(width == 4 ||
	    ((width == 1 || width == 2) && max >> (8 * width) == 0));
	if (number > max)
		codec_fail(codec);
	if (width == 1) {
		codec_u8(codec, &one);
		number = one;
	} else if (width == 2) {
		codec_u16(codec, &two);
		number = two;
	} else {
		codec_u32(codec, &number);
	}
	codec_expect(codec, number <= max);
	if (codec_has_failed(codec))
		number = 0;
	if (codec->reader != NULL)
		*count = number;
	return number;
}

uint32_t
codec_count8(struct codec *codec, uint8_t *count, uint8_t max)
{
	uint32_t wide = codec->reader != NULL ? 0 : *count;
	uint32_t number = codec_count(codec, &wide, 1, max);

	if (codec->reader != NULL)
		*count = (uint8_t)number;
	return number;
}

void
codec_string(struct codec *codec, char *text, size_t size)
{
	if (codec->reader != NULL)
		reader_get_string(codec->reader, text, size);
	else
		buf_put_string(codec->buf, text);
}

void
codec_bytes(struct codec *codec, void *bytes, size_t len)
{
	if (codec->reader != NULL)
		reader_get_bytes(codec->reader, bytes, len);
	else
		buf_put_bytes(codec->buf, bytes, len);
}

void
codec_blob(struct codec *codec, const uint8_t **bytes, size_t *len)
{
	if (codec->reader != NULL)
		*bytes = reader_get_blob(codec->reader, len);
	else
		buf_put_blob(codec->buf, *bytes, *len);
}
