/*
 * pgbackrest_log_test.c - tests the extraction of warnings from pgBackRest's
 * log, and the removal of archive-async from its command line.
 */
#include <stdio.h>
#include <string.h>

#include "pgbackrest/pgbackrest_async.h"
#include "pgbackrest/pgbackrest_log.h"
#include "tap.h"

static void
test_warnings(void)
{
	static const char *const cases[][3] = {
		{ "WARN: a\n      HINT: b\nERROR: c\n", "a HINT: b",
		    "on stderr" },
		{ "P00   WARN: a", "a", "on stdout" },
		{ "2026-03-01 02:00:00.123 P01   WARN: a\r\n", "a",
		    "with a time" },
		{ "P00   INFO: WARN: a\n", "", "not within another message" }
	};
	char text[PGBACKREST_WARNING_MAX], lengthy[2 * PGBACKREST_WARNING_MAX];
	const char *log;
	size_t i;

	for (i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		log = cases[i][0];
		is_text(pgbackrest_next_warning(&log, text) ? text : "",
		    cases[i][1], cases[i][2]);
	}
	snprintf(lengthy, sizeof(lengthy), "WARN: %02000d", 0);
	log = lengthy;
	ok(pgbackrest_next_warning(&log, text) && strstr(text, "0...") != NULL,
	    "a long one shows that it is cut");
	ok(pgbackrest_log_length("P00   WARN: a\n[]") == 14, "output follows");
	ok(!pgbackrest_is_harmless("something new"), "an unknown one matters");
}

static void
test_async(void)
{
	static const char *const cases[][2] = {
		{ "p --archive-async archive-push f", "p  archive-push f" },
		{ "p archive-push f --archive-async=y;x",
		    "p archive-push f ;x" },
		{ "p --spool-path '/a b' archive-push", "p  archive-push" },
		{ "p \"--spool-path=/a b\" archive-push", "p  archive-push" },
		{ "sh -c 'p archive-push --spool-path=/a'",
		    "sh -c 'p archive-push '" },
		{ "PGBACKREST_ARCHIVE_ASYNC=y p",
		    "PGBACKREST_ARCHIVE_ASYNC=n p" },
		{ "p --no-archive-async archive-push",
		    "p --no-archive-async archive-push" },
		{ "other --spool-path=/a", "other --spool-path=/a" }
	};
	char command[80];
	size_t i;

	for (i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		snprintf(command, sizeof(command), "%s", cases[i][0]);
		pgbackrest_remove_async(command);
		is_text(command, cases[i][1], cases[i][0]);
	}
}

int
main(void)
{
	test_warnings();
	test_async();
	return done_testing();
}
