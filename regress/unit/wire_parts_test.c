/*
 * wire_parts_test.c - tests the frame that carries the tagged parts of a
 * report.
 */
#include "net/wire.h"

#include "tap.h"

#define VERSION "\001"
/* An encoded "writing" part: 258 bytes of WAL in 3 ms. */
#define WRITING	   "\007\000\014\0\0\0\0\0\0\001\002\0\0\0\003"
#define UNKNOWN	   "\372\000\002ab"
#define READ(text) read_frame(text, sizeof(text) - 1)

static const struct report_more nothing;
static struct report_more got;

static int
read_frame(const char *bytes, size_t len)
{
	struct reader reader;

	memset(&got, 1, sizeof(got));
	reader_init(&reader, bytes, len);
	return wire_get_parts(&reader, &got);
}

static bool
is_written_as(const struct report_more *more, const char *bytes, size_t len)
{
	uint8_t memory[64];
	struct buf buf;

	buf_init(&buf, memory, sizeof(memory));
	wire_put_parts(&buf, more);
	return !buf.failed && buf.len == len && memcmp(memory, bytes, len) == 0;
}

static void
test_table(void)
{
	static const unsigned tags[] = {
#define X(tag, name) (tag),
		REPORT_PART_LIST(X)
#undef X
	};
	unsigned last = 0;
	size_t i;

	for (i = 0; i < sizeof(tags) / sizeof(tags[0]); i++) {
		ok(tags[i] > last && tags[i] <= UINT8_MAX,
		    "tag %u is above the tag before it", tags[i]);
		last = tags[i];
	}
}

static void
test_accepted(void)
{
	struct report_more more = { .writing = { 258, 3 } };

	ok(is_written_as(&nothing, VERSION, 1), "empty parts are not sent");
	ok(is_written_as(&more, VERSION WRITING, sizeof(VERSION WRITING) - 1),
	    "a part is its tag, its length and its fields");
	is_int(READ(VERSION), 0, "a frame without parts is read");
	is_int(got.writing.bytes, 0, "... and an absent part is zero");
	is_int(READ(VERSION WRITING UNKNOWN), 0,
	    "an unknown part is passed over");
	is_int(got.writing.bytes, 258, "... and the known part is read");
	is_int(got.writing.during_ms, 3, "... to its end");
}

static void
test_refused(void)
{
	is_int(READ(""), -1, "a frame without a version is refused");
	is_int(READ("\002" WRITING), -1, "so is another version");
	is_int(READ(VERSION WRITING WRITING), -1, "a part that comes twice");
	is_int(got.writing.bytes, 0, "... of which nothing is kept");
	is_int(READ(VERSION UNKNOWN WRITING), -1, "tags that descend");
	is_int(READ(VERSION "\000\000\001a"), -1, "tag 0");
	is_int(READ(VERSION "\372\000\000"), -1, "a part without bytes");
	is_int(READ(VERSION "\007\000\014\0\0\0\0\0\0\0\0\0\0\0\0"), -1,
	    "a part of zeros");
	is_int(READ(VERSION "\372\000\003ab"), -1, "a length beyond the frame");
	is_int(READ(VERSION WRITING "\372\000"), -1, "half a length");
	is_int(READ(VERSION "\007\000\001a"), -1, "a known part cut short");
	is_int(READ(VERSION "\007\000\015abcdefghijklm"), -1,
	    "a known part with a byte left over");
}

static void
test_copy(void)
{
	struct report_more to = { .copy = COPY_WHOLE, .writing = { 1, 1 } };
	struct report_more from = { .writing = { 258, 3 } };

	wire_copy_parts(&to, &from);
	is_int(to.writing.bytes, 258, "the parts are copied");
	is_int(to.copy, COPY_WHOLE, "the fields of the frame \"more\" stay");
}

int
main(void)
{
	test_table();
	test_accepted();
	test_refused();
	test_copy();
	return done_testing();
}
