/*
 * codec_test.c - one format serves both directions, and writing changes
 * nothing.
 */
#include "core/codec.h"

#include <string.h>

#include "tap.h"

#define IDS_MAX	 2
#define KIND_MAX 3

struct codec_sample {
	uint8_t kind;
	bool flag;
	uint32_t id_count;
	uint16_t ids[IDS_MAX];
	int32_t priority;
	struct position position;
	char name[4];
	const uint8_t *data;
	size_t len;
};

/* This sample is in read-only memory, so a codec that modifies it crashes. */
static const struct codec_sample constant = { .kind = KIND_MAX,
	.flag = true,
	.id_count = 2,
	.ids = { 5, 0x607 },
	.priority = -2,
	.position = { 8, { 9 } },
	.name = "abc" };
static const uint8_t encoded[] = { 7, KIND_MAX, 1, 2, 0, 5, 6, 7, 0xff, 0xff,
	0xff, 0xfe, 0, 0, 0, 0, 0, 0, 0, 8, 0, 0, 0, 0, 0, 0, 0, 9, 0, 3, 'a',
	'b', 'c', 0, 0, 0, 0 };

static void
format_sample(struct codec *codec, void *value)
{
	struct codec_sample *sample = value;
	uint32_t i, count;

	codec_version(codec, 7);
	codec_enum(codec, &sample->kind, KIND_MAX);
	codec_expect(codec, sample->kind != 0);
	codec_bool(codec, &sample->flag);
	count = codec_count(codec, &sample->id_count, 1, IDS_MAX);
	for (i = 0; i < count; i++)
		codec_u16(codec, &sample->ids[i]);
	codec_i32(codec, &sample->priority);
	codec_position(codec, &sample->position);
	codec_string(codec, sample->name, sizeof(sample->name));
	codec_blob(codec, &sample->data, &sample->len);
}

static int
read_sample(const uint8_t *bytes, size_t len, struct codec_sample *sample)
{
	struct reader reader;

	memset(sample, 0x55, sizeof(*sample));
	reader_init(&reader, bytes, len);
	return codec_read(&reader, format_sample, sample, sizeof(*sample));
}

static bool
is_refused(const uint8_t *bytes, size_t len)
{
	struct codec_sample sample;

	return read_sample(bytes, len, &sample) == -1 && sample.kind == 0 &&
	    sample.id_count == 0 && sample.ids[0] == 0 && sample.data == NULL;
}

static void
test_both_directions(void)
{
	uint8_t memory[sizeof(encoded)];
	struct codec_sample sample;
	struct buf buf;

	buf_init(&buf, memory, sizeof(memory));
	codec_write(&buf, format_sample, &constant);
	ok(!buf.failed && buf.len == sizeof(encoded) &&
		memcmp(memory, encoded, buf.len) == 0,
	    "a constant is written");
	is_int(read_sample(encoded, sizeof(encoded), &sample), 0, "and read");
	ok(sample.kind == KIND_MAX && sample.flag && sample.id_count == 2 &&
		sample.ids[1] == 0x607 && sample.priority == -2 &&
		sample.position.epoch == 8 && sample.position.lsn.value == 9 &&
		strcmp(sample.name, "abc") == 0 && sample.len == 0,
	    "with the same fields");
	buf_init(&buf, memory, 3);
	codec_write(&buf, format_sample, &constant);
	ok(buf.failed, "too little room fails, and stores nothing either");
}

static void
test_damage(void)
{
	static const struct {
		size_t at;
		uint8_t byte;
		const char *name;
	} cases[] = {
		{ 0, 8, "another version" },
		{ 1, KIND_MAX + 1, "a number above its bound" },
		{ 1, 0, "what was not expected" },
		{ 2, 2, "a flag of 2" },
		{ 3, IDS_MAX + 1, "a count above its bound" },
		{ 29, 4, "a string that is too long" },
	};
	uint8_t bytes[sizeof(encoded) + 1] = { 0 };
	size_t i, refused = 0;

	for (i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		memcpy(bytes, encoded, sizeof(encoded));
		bytes[cases[i].at] = cases[i].byte;
		ok(is_refused(bytes, sizeof(encoded)), "%s is refused",
		    cases[i].name);
	}
	memcpy(bytes, encoded, sizeof(encoded));
	ok(is_refused(bytes, sizeof(bytes)), "so is a byte left over");
	for (i = 0; i < sizeof(encoded); i++)
		refused += is_refused(encoded, i);
	is_int(refused, sizeof(encoded), "and every truncation");
}

static void
test_count(size_t width)
{
	uint8_t memory[4];
	struct reader reader;
	struct buf buf;
	struct codec writing = { .buf = &buf }, reading = { .reader = &reader };
	uint32_t count = 9;

	buf_init(&buf, memory, sizeof(memory));
	ok(codec_count(&writing, &count, width, 9) == 9 && buf.len == width &&
		memory[width - 1] == 9,
	    "a count of %zu bytes", width);
	count = 0;
	reader_init(&reader, memory, width);
	ok(codec_count(&reading, &count, width, 9) == 9 && count == 9 &&
		reader_is_done(&reader),
	    "is read up to its bound");
	reader_init(&reader, memory, width);
	ok(codec_count(&reading, &count, width, 8) == 0 && count == 0 &&
		reader.failed,
	    "above it there is nothing to visit");
	count = 0x10001;
	buf_init(&buf, memory, sizeof(memory));
	ok(codec_count(&writing, &count, width, 9) == 0 && count == 0x10001 &&
		buf.failed,
	    "nor is one written whose low bytes would fit");
}

int
main(void)
{
	test_both_directions();
	test_damage();
	test_count(1);
	test_count(2);
	test_count(4);
	return done_testing();
}
