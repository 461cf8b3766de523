/*
 * postgres_file_test.c - tests the syntax, values and includes of
 * postgresql.conf.
 */
#include "host/postgres_setting.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "host/postgres_value.h"
#include "tap.h"

static char scratch[] = "/tmp/postgres_file_test.XXXXXX";

static const char *
at(const char *name)
{
	static char paths[2][128];
	static unsigned turn;
	char *path = paths[turn++ % 2];

	snprintf(path, sizeof(paths[0]), "%s/%s", scratch, name);
	return path;
}

static void
put(const char *name, const char *text)
{
	FILE *file = fopen(at(name), "w");

	if (file == NULL || fputs(text, file) < 0 || fclose(file) != 0) {
		printf("Bail out! could not write %s\n", name);
		exit(1);
	}
}

static void
test_values(void)
{
	static const struct {
		const char *value, *unit;
		int64_t expected;
	} rows[] = { { "1.5GB", "MB", 1536 }, { "1048576B", "MB", 1 },
		{ " 1 TB ", "MB", 1048576 }, { "1GB", "8kB", 131072 },
		{ "0x1B", "MB", 27 }, { "0100", "", 64 }, { "1e3", "", 1000 },
		{ "2.5", "", 2 }, { "-1MB", "MB", -1 },
		{ "200000us", "ms", 200 }, { "0.51h", "s", 1860 },
		{ "1s", "MB", POSTGRES_NO_INTEGER },
		{ "", "", POSTGRES_NO_INTEGER },
		{ "1e99", "", POSTGRES_NO_INTEGER } };
	static const char *const flags[] = { "o", "of", "tR", "", "N", "ye",
		"always", "0", "ON" };
	const char *list = " a b ,\"c,\"\"d\" , e";
	char item[8];

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
		ok(postgres_integer(rows[i].value, rows[i].unit) ==
			rows[i].expected,
		    "integer '%s'", rows[i].value);
	for (int i = 0; i < 9; i++)
		ok(postgres_boolean(flags[i]) == i % 3 - 1, "Boolean '%s'",
		    flags[i]);
	postgres_next_item(&list, item, sizeof(item));
	is_text(item, "a b", "an item keeps its inner blanks");
	postgres_next_item(&list, item, sizeof(item));
	is_text(item, "c,\"d", "and in quotes its commas");
}

static void
test_syntax(void)
{
	char bytes[256] = "", value[256], errmsg[ERRMSG_MAX];
	struct stat st;

	for (int i = 1; i < 256; i++)
		bytes[i - 1] = (char)i;
	put("real", "included.caf\xc3\xa9 = '\\1011'");
	ok(symlink("real", at(POSTGRES_AUTO_CONF)) == 0 &&
		postgres_alter_system(scratch, "a.b", bytes, errmsg) == 0,
	    "a setting is added to a file without a last newline");
	ok(lstat(at(POSTGRES_AUTO_CONF), &st) == 0 && S_ISLNK(st.st_mode),
	    "a link stays a link");
	postgres_find_setting(at("real"), "a.b", NULL, value, sizeof(value));
	ok(strcmp(value, bytes) == 0, "every byte is read back");
	postgres_find_setting(at("real"), "included.caf\xc3\xa9", NULL, value,
	    sizeof(value));
	is_text(value, "A1",
	    "a name may be any word, an escape has three digits");
	unlink(at("real"));
	unlink(at(POSTGRES_AUTO_CONF));
}

static void
test_long_value(void)
{
	static char value[3 * POSTGRES_VALUE_MAX], found[sizeof(value)];
	char errmsg[ERRMSG_MAX];

	memset(value, '\'', sizeof(value) - 1);
	postgres_alter_system(scratch, "a.b", value, errmsg);
	postgres_find_setting(at(POSTGRES_AUTO_CONF), "a.b", NULL, found,
	    sizeof(found));
	ok(strcmp(found, value) == 0, "a long value is read whole");
	unlink(at(POSTGRES_AUTO_CONF));
}

int
main(void)
{
	char value[128];

	if (mkdtemp(scratch) == NULL)
		return 1;
	test_values();
	test_syntax();
	test_long_value();
	put("users.conf", "hba_file = '/users'\n");
	put("n2.conf", "hba_file = '/of/n2'\n");
	put("postgresql.conf",
	    "include 'users.conf'\n"
	    "include 'n2.conf'\t" POSTGRES_INCLUDE_MARK "\n");
	ok(postgres_find_setting(at("postgresql.conf"), "hba_file",
	       at("n1.conf"), value, sizeof(value)),
	    "the user has set it");
	is_text(value, "/users",
	    "what the other node's failoverd wrote is no word of the user's");
	ok(postgres_find_setting(at("postgresql.conf"), "hba_file", NULL, value,
	       sizeof(value)),
	    "what PostgreSQL would read");
	is_text(value, "/of/n2", "is the last line");
	unlink(at("users.conf"));
	unlink(at("n2.conf"));
	unlink(at("postgresql.conf"));
	rmdir(scratch);
	return done_testing();
}
