/*
 * wire_refused_test.c - tests refusal codes, including exchanges with older
 * agents that do not know them.
 *
 * The older agent's logic is reimplemented here, with its own copy of the
 * phrases.
 */
#include "net/wire.h"

#include "tap.h"

static uint8_t memory[2 * ERRMSG_MAX];

/*
 * The refusals that older agents send, each with the code that it stands for.
 */
static const struct peer_refusal said[] = {
	{ 2, "\"n3\" is not a member of cluster \"sales\"" },
	{ 3, "\"db-3\" is no longer member 3 of cluster \"sales\", but 9" },
	{ 4,
	    "the state of \"n3\" has gone back in time: it is at write 9 and "
	    "was at 10; it needs a new identity" },
	{ 1, "the key of \"n3\" is not the one pinned for that member" },
	{ 1, "it has to be given a new identity" },
	{ 1, "" },
};
#define SAID_COUNT (sizeof(said) / sizeof(said[0]))

static size_t
older_writes(const char *text)
{
	struct buf buf;

	buf_init(&buf, memory, sizeof(memory));
	buf_put_u8(&buf, 1);
	buf_put_string(&buf, text);
	return buf.len;
}

/*
 * Decodes a frame as an older agent would.  Returns the code that corresponds
 * to the agent's reaction, or -1 if the agent cannot read the frame.
 */
static int
older_reads(size_t len)
{
	struct reader reader;
	char text[1024];

	reader_init(&reader, memory, len);
	if (reader_get_u8(&reader) != 1)
		return -1;
	reader_get_string(&reader, text, sizeof(text));
	if (!reader_is_done(&reader))
		return -1;
	if (strstr(text, "is not a member of cluster") != NULL)
		return 2;
	if (strstr(text, "is no longer member") != NULL)
		return 3;
	return strstr(text, "has gone back in time") != NULL ? 4 : 1;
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
	return wire_refusal_code(&refusal);
}

static void
test_both_ages(void)
{
	char longest[ERRMSG_MAX];

	for (size_t i = 0; i < SAID_COUNT; i++) {
		const char *text = said[i].text;
		uint8_t code = said[i].code;

		ok(we_read(older_writes(text), text) == code,
		    "from an older agent: %s", text);
		is_int(older_reads(we_write(code, text)), code, "to one");
		is_int(we_read(we_write(code, "no"), "no"), code,
		    "between newer ones the words do not matter");
	}
	memset(longest, 'x', sizeof(longest) - 1);
	longest[sizeof(longest) - 1] = '\0';
	is_int(older_reads(we_write(REFUSED_OTHER, longest)), 1,
	    "the longest text is not too long for an older agent");
	is_int(we_read(we_write(255, "new"), "new"), 255,
	    "a code of the future is read as none of ours");
}

/*
 * A refusal can contain names, addresses and certificate subjects, which must
 * not be able to fake a code.
 */
static void
test_no_faking(void)
{
	static const char *const quoting[] = {
		"node \"is not a member of cluster\" belongs to another",
		"address \"\"n3\" is not a member of cluster \"\" is too long",
		"\"x is no longer member 1\" is not valid",
		"\"n3\" of \"n3\" is no longer member 1",
		"the state of \"a b\" has gone back in time: or not",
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
		ok(we_read(older_writes(quoting[i]), quoting[i]) ==
			REFUSED_OTHER,
		    "no code in: %s", quoting[i]);
	for (size_t i = 0; i < SAID_COUNT; i++)
		is_int(we_read(we_write(REFUSED_OTHER, said[i].text),
			   said[i].text),
		    REFUSED_OTHER, "a code goes before words");
	is_int(we_read(we_write(REFUSED_OTHER, "[002] x"), "[002] x"),
	    REFUSED_OTHER, "and before a text that looks like one");
}

int
main(void)
{
	test_both_ages();
	test_no_faking();
	return done_testing();
}
