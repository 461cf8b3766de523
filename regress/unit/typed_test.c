/*
 * typed_test.c - parsing sizes, times, Booleans and names as users type them.
 */
#include "core/typed.h"

#include "tap.h"

#define KB  INT64_C(1024)
#define MIN INT64_C(60000)

static void
test_sizes(void)
{
	static const struct {
		const char *text;
		int64_t bytes;
	} good[] = {
		{ "0", 0 },
		{ "42", 42 },
		{ "7B", 7 },
		{ "7 bytes", 7 },
		{ "16kB", 16 * KB },
		{ "16KB", 16 * KB },
		{ "16k", 16 * KB },
		{ "16 KiB", 16 * KB },
		{ "32M", 32 * KB * KB },
		{ "32MB", 32 * KB * KB },
		{ "32mb", 32 * KB * KB },
		{ " 32 MB ", 32 * KB * KB },
		{ "1.5g", 3 * KB * KB * KB / 2 },
		{ "2GB", 2 * KB * KB * KB },
		{ "1T", KB * KB * KB * KB },
	};
	static const char *const bad[] = { "", " ", "M", "-1", "+1", "1,5GB",
		"1.5", "1.", ".5M", "1.5B", "1 2", "1MB 2kB", "16MBs", "0x10",
		"16 s", "99999999999999999999", "99999999999GB", "1.5.5M" };
	int64_t bytes;
	size_t i;

	for (i = 0; i < sizeof(good) / sizeof(good[0]); i++)
		ok(typed_size(good[i].text, 1, &bytes) == 0 &&
			bytes == good[i].bytes,
		    "\"%s\" is %lld bytes", good[i].text, (long long)bytes);
	for (i = 0; i < sizeof(bad) / sizeof(bad[0]); i++)
		ok(typed_size(bad[i], 1, &bytes) == -1 && bytes == 0,
		    "\"%s\" is no size", bad[i]);
	ok(typed_size("512", KB, &bytes) == 0 && bytes == 512 * KB,
	    "a number alone counts what its reader says");
}

static void
test_times(void)
{
	static const struct {
		const char *text;
		int64_t ms;
	} good[] = {
		{ "0", 0 },
		{ " 0 ", 0 },
		{ "500ms", 500 },
		{ "90s", 90000 },
		{ "90 S", 90000 },
		{ "30min", 30 * MIN },
		{ "30 min", 30 * MIN },
		{ "30 Minutes", 30 * MIN },
		{ "5m", 5 * MIN },
		{ "2h", 120 * MIN },
		{ "2H", 120 * MIN },
		{ "1.5h", 90 * MIN },
		{ "2h30min", 150 * MIN },
		{ "2h 30min 5s", 150 * MIN + 5000 },
		{ "1d", 1440 * MIN },
		{ "0.5 days", 720 * MIN },
		{ "1.001s", 1001 },
	};
	static const char *const bad[] = { "", "2", "h", "-2h", "1,5h", "5M",
		"2h 30", "30min 2h", "2h 2h", "1.5ms", "2sx", "2h,", "ever",
		"1 week", "1e3s", "99999999999999999999s",
		"9223372036854775807d" };
	int64_t ms;
	size_t i;

	for (i = 0; i < sizeof(good) / sizeof(good[0]); i++)
		ok(typed_time(good[i].text, 0, &ms) == 0 && ms == good[i].ms,
		    "\"%s\" is %lld ms", good[i].text, (long long)ms);
	for (i = 0; i < sizeof(bad) / sizeof(bad[0]); i++)
		ok(typed_time(bad[i], 0, &ms) == -1 && ms == 0,
		    "\"%s\" is no time", bad[i]);
	ok(typed_time("30", 1000, &ms) == 0 && ms == 30000,
	    "a number alone counts what its reader says");
}

static void
test_words(void)
{
	char name[NAME_MAX_LEN + 1], key[16], bare[32];
	int64_t number;
	bool on;

	ok(typed_flag("ON", &on) == 0 && on && typed_flag("Yes", &on) == 0 &&
		on && typed_flag(" true ", &on) == 0 && on &&
		typed_flag("1", &on) == 0 && on,
	    "yes");
	ok(typed_flag("OFF", &on) == 0 && !on && typed_flag("no", &on) == 0 &&
		!on && typed_flag("False", &on) == 0 && !on &&
		typed_flag("0", &on) == 0 && !on,
	    "no");
	ok(typed_flag("", &on) == -1 && typed_flag("maybe", &on) == -1 &&
		typed_flag("of", &on) == -1 && typed_flag("on off", &on) == -1,
	    "neither");
	ok(typed_number("-7", &number) == 0 && number == -7 &&
		typed_number(" 12 ", &number) == 0 && number == 12,
	    "numbers");
	ok(typed_number("--7", &number) == -1 && number == 0 &&
		typed_number("1.5", &number) == -1 &&
		typed_number("7s", &number) == -1 &&
		typed_number("", &number) == -1,
	    "not numbers");
	is_int(typed_name(" DB-Berlin-1 ", name), 0, "a name");
	is_text(name, "db-berlin-1", "  has no capitals");
	ok(typed_name("", name) == -1 && typed_name("1a", name) == -1 &&
		typed_name("a_b", name) == -1 &&
		typed_name("a.b", name) == -1 &&
		typed_name("n1 n2", name) == -1 &&
		typed_name("a1234567890123456789012345678901", name) == -1 &&
		name[0] == '\0',
	    "not names");
	is_text(typed_key(" Lag-Warn ", key, sizeof(key)), "lag_warn", "a key");
	is_text(typed_key("much_longer_than_any", key, sizeof(key)),
	    "much_longer_tha", "  is cut");
	is_text(typed_bare(strcpy(bare, " '*' ")), "*", "quotes around all");
	is_text(typed_bare(strcpy(bare, "\"a b\"")), "a b", "  of both kinds");
	is_text(typed_bare(strcpy(bare, "'a' 'b'")), "'a' 'b'",
	    "  but not around each");
	is_text(typed_bare(strcpy(bare, "'")), "'", "  nor a single one");
	is_text(typed_bare(strcpy(bare, "  ")), "", "  nor around nothing");
}

static void
test_quote(void)
{
	char out[32];

	is_text(typed_quote("detect=2s", out, sizeof(out)), "detect=2s",
	    "a plain word stands as it is");
	is_text(typed_quote("cp %p /a", out, sizeof(out)), "'cp %p /a'",
	    "blanks in quotes");
	is_text(typed_quote("it's $x", out, sizeof(out)), "'it'\\''s $x'",
	    "a quote, and what a shell would replace");
	is_text(typed_quote("", out, sizeof(out)), "''", "nothing");
	is_text(typed_quote("a b", out, 5), "...", "too long");
}

int
main(void)
{
	test_sizes();
	test_times();
	test_words();
	test_quote();
	return done_testing();
}
