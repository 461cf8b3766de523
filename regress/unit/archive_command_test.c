/*
 * archive_command_test.c - parsing and building archive_command strings.
 */
#include "core/archive_command.h"

#include <string.h>

#include "tap.h"

static void
test_program(void)
{
	static const struct {
		/* program is NULL if it cannot be determined */
		const char *command, *program;
	} cases[] = {
		{ "cp %p /archive/%f", "cp" },
		{ "  /usr/bin/pgbackrest --stanza=x archive-push %p",
		    "/usr/bin/pgbackrest" },
		{ "'cp %p /archive/%f'", "cp %p /archive/%f" },
		{ "\"/opt/my tools/push\" %p", "/opt/my tools/push" },
		{ "gzip < %p > /archive/%f", "gzip" },
		{ "gzip<%p", "gzip" },
		{ "test ! -f /archive/%f && cp %p /archive/%f", NULL },
		{ "[ -f %p ] && true", NULL },
		{ "AWS_PROFILE=x wal-g push %p", NULL },
		{ "$HOME/push %p", NULL },
		{ "~/push %p", NULL },
		{ "(cp %p x)", NULL },
		{ "'cp %p", NULL },
		{ "", NULL },
	};
	char program[64];
	size_t i;

	for (i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
		if (cases[i].program == NULL)
			ok(!archive_program(cases[i].command, program,
			       sizeof(program)),
			    "not told: %s", cases[i].command);
		else if (ok(archive_program(cases[i].command, program,
				sizeof(program)),
			     "told: %s", cases[i].command))
			is_text(program, cases[i].program, "... this");
	ok(!archive_program("cp %p", program, 2),
	    "one that does not fit is none");
}

static void
test_tested_path(void)
{
	static const struct {
		/* path is "" if the command tests none */
		const char *command, *path;
	} cases[] = {
		{ "test ! -f /a/1 && cp pg_wal/1 /a/1", "/a/1" },
		{ " [ ! -e \"/my archive/1\" ] && cp x y", "/my archive/1" },
		{ "test  !  -f '/a/1'&&cp x y", "/a/1" },
		{ "test -f /a/1 && cp x y", "" },
		{ "test ! -f /a/1 || cp x y", "" },
		{ "test ! -f $HOME/1 && cp x y", "" },
		{ "ssh far test ! -f /a/1 && scp x y", "" },
		{ "test ! -f", "" },
	};
	char path[64];
	size_t i;

	for (i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
		is_text(archive_tested_path(cases[i].command, path,
			    sizeof(path)) ?
			path :
			"",
		    cases[i].path, cases[i].command);
}

static void
test_writing(void)
{
	char line[128];

	ok(archive_fill_in("a %p %f %%p %x 5%", "P", "F", line, sizeof(line)),
	    "filled in");
	is_text(line, "a P F %p %x 5%", "... as PostgreSQL does it");
	ok(!archive_fill_in("%p%p", "long", "F", line, 8),
	    "too long is refused");
	ok(archive_behind_gate("/100%/it's", "/run/s", "sh -c 'cp %p x'", line,
	       sizeof(line)),
	    "behind the gate");
	is_text(line,
	    "'/100%%/it'\\''s' -S '/run/s' -g %p %f "
	    "'sh -c '\\''cp %p x'\\''"
	    "'",
	    "... each of them one word");
	ok(!archive_behind_gate("p", "s", "command", line, 20),
	    "too long is refused");
}

int
main(void)
{
	test_program();
	test_tested_path();
	test_writing();
	return done_testing();
}
