/*
 * texts_test.c - tests appending, hashing and the tables of JSON fields.
 */
#include "core/texts.h"

#include <stdlib.h>

#include "core/limits.h"
#include "lib/json_fields.h"
#include "tap.h"

static void
test_add(void)
{
	char text[12] = "";

	ok(text_join(text, sizeof(text), ", ", "n%d", 1) &&
		text_join(text, sizeof(text), ", ", "n2") &&
		text_append(text, sizeof(text), " more"),
	    "the last byte can be used");
	ok(!text_join(text, sizeof(text), ", ", "n3") &&
		!text_append(text, sizeof(text), "!"),
	    "but no more");
	is_text(text, "n1, n2 more", "a separator stands only between items");
	text[5] = '\0';
	ok(!text_append(text, sizeof(text), "ääää"), "a long addition");
	is_text(text, "n1, n...ä",
	    "shows its gap, and keeps its characters whole");
	is_text(text_hex(text, (const uint8_t *)"\x0a\xf1", 2), "0af1", "hex");
}

static void
test_fnv(void)
{
	ok(fnv_add(FNV_BEGIN, "foobar", 6) == UINT64_C(0x85944171f73967e8),
	    "the hash is FNV-1a");
	ok(fnv_add_text(FNV_BEGIN, "foobar") ==
		UINT64_C(0x85944171f73967e8) * FNV_PRIME,
	    "a text includes its NUL");
}

static struct stored_path {
	uint64_t id;
	char path[4];
} stored;

static const struct json_field fields[] = { JSON_FIELD(DIGITS,
						struct stored_path, id),
	JSON_FIELD(BYTES, struct stored_path, path), { 0 } };

static bool
reads(const char *text)
{
	json_t *object = json_loads(text, 0, NULL);
	char errmsg[ERRMSG_MAX];
	const int result = json_fields_read(fields, object, &stored, errmsg);

	json_decref(object);
	return result == 0;
}

static void
test_fields(void)
{
	const char *released =
	    "{\"id\":\"18446744073709551615\",\"path\":\"/aÿ\"}";
	json_t *object;
	char *text;

	ok(reads(released) && stored.id == UINT64_MAX, "a number has 64 bits");
	is_text(stored.path, "/a\xff", "a path need not be UTF-8");
	object = json_fields_write(fields, &stored, 0, json_object());
	text = json_dumps(object, JSON_COMPACT);
	is_text(text, released, "both are written as they were read");
	free(text);
	json_decref(object);
	ok(!reads("{\"id\":\"1\"}"), "a missing key is refused");
	ok(!reads("{\"id\":\"1\",\"path\":\"/abc\"}"), "so is a long text");
	ok(!reads("{\"id\":\"1\",\"path\":\"€\"}"),
	    "and a character that is no byte");
}

static void
test_clean(void)
{
	static const char *const rows[][3] = {
		{ "a\xc3\xa4\xe2\x82\xac\xf0\x9f\x90\x98",
		    "a\xc3\xa4\xe2\x82\xac\xf0\x9f\x90\x98", "letters stay" },
		{ "a\n\r\t\033[\177", "a    [ ", "control characters" },
		{ "\xc2\x9b\xc2\x85\xc2\xa0", "    \xc2\xa0",
		    "those of 8 bits" },
		{ "\xe2\x80\xa8", "   ", "a line separator" },
		{ "\xe2\x80\xae\xe2\x80\xac", "      ", "writing directions" },
		{ "\xc3\xa4\xff\x9b", "\xc3\xa4??", "stray bytes" },
		{ "a\xe2\x82", "a??", "a character that was cut" },
		{ "\xc0\x8a\xe0\x80\x8a", "?????",
		    "line breaks in long forms" },
		{ "\xed\xa0\x80", "???", "a surrogate" },
		{ "\xf4\x90\x80\x80", "????", "a code beyond Unicode" },
	};
	char text[32];

	for (size_t i = 0; i < COUNT_OF(rows); i++) {
		snprintf(text, sizeof(text), "%s", rows[i][0]);
		is_text(text_clean(text), rows[i][1], rows[i][2]);
	}
}

int
main(void)
{
	test_add();
	test_clean();
	test_fnv();
	test_fields();
	return done_testing();
}
