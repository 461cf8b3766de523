/*
 * configuration_file_test.c - tests the parser for the file of `config apply`.
 */
#include "configuration/configuration_file.h"

#include "tap.h"

/*
 * Parses text, and checks that "expected" occurs in the resulting JSON.
 */
static void
gives(const char *text, const char *expected)
{
	json_t *file = configuration_file_parse("-", text);
	char *dump = configuration_dump(file);

	ok(strstr(dump, expected) != NULL, "%s", expected);
	free(dump);
	json_decref(file);
}

int
main(void)
{
	gives("Work_Mem\t64MB # why", "{\"loose\":{\"work_mem\":\"64MB\"}}");
	gives(" [ PostgreSQL  N3 ]\na.b='it''s'",
	    "{\"n3\":{\"a.b\":\"it's\"}}");
	gives("[pg_hba.conf]\nx y\n[failoverd]", "\"pg_hba.conf\":\"x y\\n\"");
	gives("work_mem = 64 MB", "line 1: write a setting as");
	gives("\nsearch_path = a, b", "line 2: write a setting as");
	gives("work-mem = 1", "write a setting as");
	gives("a.b = 'x", "the closing quote is missing");
	gives("a.b = \xe2\x80\x98x\xe2\x80\x99", "a typographic quote");
	gives("[postgresql]\na.b = 1\nA.B = 2", "line 3: a.b is set twice");
	gives("a.b = 1\nA.B = 2", "\"2\"},\"notes\":[\"a.b is set twice");
	gives("a b c\nd e f", "line 2: write a setting as");
	gives("include 'x' # failoverd: keep this the last line", "{}");
	gives("a.b = 'x\\ny'", "a line break");
	gives("include 'other'", "include cannot be used in standard input");
	gives("[postgres]", "there is no section [postgres]");
	gives("[pg_hba.conf]\n[pg_hba.conf]", "appears twice");
	return done_testing();
}
