/*
 * codec.h - uses one description of a format for writing and reading.
 *
 * A format is a function that names its fields in order:
 *
 *	codec_u32(codec, &member->id);
 *	codec_string(codec, member->name, sizeof(member->name));
 *
 * A writing codec takes each field from the value and never changes the value.
 * A reading codec stores each field into a value that was cleared beforehand.
 * As in buf.h, errors are remembered, so the caller checks once, at the end.
 */
#ifndef FAILOVERD_CODEC_H
#define FAILOVERD_CODEC_H

#include "core/buf.h"
#include "core/lsn.h"
#include "core/wal_file.h"

/* A codec either writes to buf or reads from reader; the other is NULL. */
struct codec {
	struct buf *buf;
	struct reader *reader;
};

typedef void codec_format_fn(struct codec *codec, void *value);

void codec_write(struct buf *buf, codec_format_fn *format, const void *value);
/*
 * Decodes all remaining bytes of the reader into a value of size bytes.
 * Returns 0 on success.  Clears the value and returns -1 if reading failed or
 * bytes are left over.
 */
int codec_read(struct reader *reader, codec_format_fn *format, void *value,
    size_t size);
/*
 * Casts const away, so that a constant can be passed to a format for writing.
 */
void *codec_source(const void *value);

void codec_fail(struct codec *codec);
bool codec_has_failed(const struct codec *codec);
/* Makes reading fail unless the condition holds.  Has no effect on writing. */
void codec_expect(struct codec *codec, bool condition);

/* Encodes a version as one byte; reading fails on any other version. */
void codec_version(struct codec *codec, uint8_t version);
/*
 * Encodes an element count as a number of width bytes (1, 2 or 4).  A count
 * above max makes both reading and writing fail.  Returns the number of
 * elements to process, which is 0 after a failure.
 */
uint32_t codec_count(struct codec *codec, uint32_t *count, size_t width,
    uint32_t max);
uint32_t codec_count8(struct codec *codec, uint8_t *count, uint8_t max);
/* Encodes or decodes a string in a buffer of size bytes, including the NUL. */
void codec_string(struct codec *codec, char *text, size_t size);
void codec_bytes(struct codec *codec, void *bytes, size_t len);
/* After reading, *bytes points into the reader's memory. */
void codec_blob(struct codec *codec, const uint8_t **bytes, size_t *len);

/* Most fields are numbers, so the functions that encode numbers are inline. */
#define CODEC_NUMBER(name, type, wire, wire_type)                              \
	static inline void codec_##name(struct codec *codec,                   \
	    type field[static 1])                                              \
	{                                                                      \
		if (codec->reader != NULL)                                     \
			*field = (type)reader_get_##wire(codec->reader);       \
		else                                                           \
			buf_put_##wire(codec->buf, (wire_type)*field);         \
	}
CODEC_NUMBER(u8, uint8_t, u8, uint8_t)	   /* codec_u8() */
CODEC_NUMBER(u16, uint16_t, u16, uint16_t) /* codec_u16() */
CODEC_NUMBER(u32, uint32_t, u32, uint32_t) /* codec_u32() */
CODEC_NUMBER(u64, uint64_t, u64, uint64_t) /* codec_u64() */
CODEC_NUMBER(i32, int32_t, u32, uint32_t)  /* codec_i32() */
CODEC_NUMBER(i64, int64_t, u64, uint64_t)  /* codec_i64() */
#undef CODEC_NUMBER

/*
 * Encodes an enum as one byte.  Reading a value above max fails and stores 0.
 */
static inline void
codec_enum(struct codec *codec, uint8_t *field, unsigned max)
{
	codec_u8(codec, field);
	if (codec->reader != NULL && *field > max) {
		codec->reader->failed = true;
		*field = 0;
	}
}

/*
 * Encodes a bool as one byte.  A byte other than 0 or 1 is treated as corrupt.
 */
static inline void
codec_bool(struct codec *codec, bool *field)
{
	uint8_t number = codec->reader == NULL && *field;

	codec_enum(codec, &number, 1);
	if (codec->reader != NULL)
		*field = number == 1;
}

static inline void
codec_lsn(struct codec *codec, lsn_t *lsn)
{
	codec_u64(codec, &lsn->value);
}

static inline void
codec_wal(struct codec *codec, struct wal_range *wal)
{
	codec_u32(codec, &wal->timeline);
	codec_lsn(codec, &wal->from);
	codec_lsn(codec, &wal->to);
}

static inline void
codec_position(struct codec *codec, struct position *position)
{
	codec_u64(codec, &position->epoch);
	codec_lsn(codec, &position->lsn);
}

#endif
