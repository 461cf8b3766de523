/*
 * wire_refused_test.c - tests the codes of refusals.
 */
#include "net/wire.h"

#include "tap.h"

static uint8_t memory[2 * ERRMSG_MAX];

static size_t
write_without_code(const char *text)
{
	struct buf buf;

	buf_init(&buf, memory, sizeof(memory));
	buf_put_u8(&buf, 1);
	buf_put_string(&buf, text);
	return buf.len;
}

static size_t
we_write(uint8_t code, const char *text)
{
	struct peer_refusal refusal = { .code = code };
	struct buf buf;

	snprintf(refusal.text, sizeof(refusal.text), "%s", text);
	buf_init(&buf, memory, sizeof(memory));
	wire_put_refused(&buf, &refusal);
	return buf.len;
}

/*
 * Decodes a frame and returns its code, or -1 if the frame is unreadable or its
 * text differs from the expected text.
 */
static int
we_read(size_t len, const char *text)
{
	struct peer_refusal refusal;
	struct reader reader;

	reader_init(&reader, memory, len);
	if (wire_get_refused(&reader, &refusal) != 0 ||
	    strcmp(refusal.text, text) != 0)
		return -1;
	return refusal.code;
}

/*
 * A refusal can contain names, addresses and certificate subjects, which must
 * not be able to fake a code.
 */
static void
test_no_faking(void)
{
	static const char *const quoting[] = {
		"address \"[002] \" has no valid host",
		"[2] short",
		"[0002] long",
		"[002]tight",
		"[258] wraps",
		"[+02] signed",
		"[000] none",
		"[002",
		"\"",
	};

	for (size_t i = 0; i < sizeof(quoting) / sizeof(quoting[0]); i++)
		ok(we_read(write_without_code(quoting[i]), quoting[i]) == -1,
		    "no code in: %s", quoting[i]);
	is_int(we_read(we_write(REFUSED_OTHER, "[002] x"), "[002] x"),
	    REFUSED_OTHER, "a code goes before a text that looks like one");
}

int
main(void)
{
	is_int(we_read(we_write(REFUSED_WENT_BACK, "no"), "no"),
	    REFUSED_WENT_BACK, "a code arrives, whatever the words");
	is_int(we_read(we_write(255, "new"), "new"), 255,
	    "a code of the future is read as none of ours");
	test_no_faking();
	return done_testing();
}
