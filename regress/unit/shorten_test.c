/*
 * shorten_test.c - a message that is too long keeps its reason.
 */
#include "core/shorten.h"

#include "lib/fail.h"
#include "tap.h"

static bool
ends_with(const char *text, const char *end)
{
	return strlen(text) >= strlen(end) &&
	    strcmp(text + strlen(text) - strlen(end), end) == 0;
}

/*
 * Returns true if text consists only of dots and whole three-byte euro signs.
 */
static bool
has_whole_characters(const char *text)
{
	while (*text == '.' || strncmp(text, "\xe2\x82\xac", 3) == 0)
		text += *text == '.' ? 1 : 3;
	return *text == '\0';
}

static void
test_characters(void)
{
	char euros[91] = "", text[sizeof(euros) + 1];
	bool good = true;
	size_t size;

	for (size = 0; size + 1 < sizeof(euros); size += 3)
		memcpy(euros + size, "\xe2\x82\xac", 4);
	for (size = 1; size <= sizeof(euros); size++) {
		text[size] = '!';
		shorten_copy(text, size, euros);
		good = good && strlen(text) < size && text[size] == '!' &&
		    has_whole_characters(text);
	}
	ok(good, "no size of the buffer cuts a character or is overrun");
}

int
main(void)
{
	char text[20], path[2 * ERRMSG_MAX], errmsg[ERRMSG_MAX];
	char report[TEXT_MAX_LEN + 1];

	shorten_copy(text, sizeof(text), "nineteen bytes long");
	is_text(text, "nineteen bytes long", "what just fits is unchanged");
	shorten_copy(text, sizeof(text),
	    "copy: a long way round: disk is full");
	is_text(text, "copy...disk is full", "the middle is left out");
	shorten_line(text, sizeof(text), "the reason\nand a hint that is long");
	is_text(text, "the reason", "one line can be taken alone");

	memset(path, 'p', sizeof(path) - 1);
	path[sizeof(path) - 1] = '\0';
	fail(errmsg, "could not write \"%s\": No space left on device", path);
	shorten_format(report, sizeof(report), "rewind: %s", errmsg);
	ok(strncmp(report, "rewind: could not write", 23) == 0 &&
		ends_with(report, ": No space left on device"),
	    "subject and cause survive being shortened twice: %s", report);
	test_characters();
	return done_testing();
}
