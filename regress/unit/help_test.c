/*
 * help_test.c - tests that each command of failoverctl has an example that its
 * option parser accepts.
 */
#include <wordexp.h>

#include "../../src/bin/failoverctl/options.h"
#include "core/limits.h"
#include "tap.h"

static void
test_example(const struct cli_command *command)
{
	char errmsg[ERRMSG_MAX] = "";
	struct options options;
	wordexp_t words;
	int result;

	if (command->example == NULL ||
	    wordexp(command->example, &words, WRDE_NOCMD) != 0) {
		ok(false, "%s has an example for a shell", command->name);
		return;
	}
	result = options_read(&options, (const char *const *)words.we_wordv,
	    (unsigned)words.we_wordc, errmsg);
	ok(result == 0 && options.command == command &&
		options_check(&options, errmsg) == 0,
	    "%s %s", command->example, errmsg);
	options_free(&options);
	wordfree(&words);
}

int
main(void)
{
	ok(cli_command_heading(0) != NULL, "the first command begins a group");
	for (unsigned i = 0; cli_command(i) != NULL; i++)
		test_example(cli_command(i));
	return done_testing();
}
