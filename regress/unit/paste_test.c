/*
 * paste_test.c - tests that suggested commands address the same agent as the
 * command that the user ran.
 */
#include "../../src/bin/failoverctl/paste.h"

#include "../../src/bin/failoverctl/cli.h"
#include "tap.h"

/*
 * A stub for failoverctl's command table, which is not linked into this test.
 */
const struct cli_command *
cli_command(unsigned number)
{
	static const struct cli_command commands[] = { { .name = "status" },
		{ .name = "restart" } };

	return number < 2 ? &commands[number] : NULL;
}

int
main(void)
{
	static char *argv[] = { "/x/failoverctl", "-c", "/my files/b",
		"status" };
	const char *options = " -c /etc/b.conf";
	char out[256];
	json_t *answer;

	is_text(paste_options("Run \"failoverctl status\", or failoverctl "
			      "restart n2.",
		    options, out, sizeof(out)),
	    "Run \"failoverctl -c /etc/b.conf status\", or failoverctl -c "
	    "/etc/b.conf restart n2.",
	    "stands in each command");
	is_text(paste_options("run failoverctl as root", options, out,
		    sizeof(out)),
	    "run failoverctl as root", "and nowhere else");
	is_text(paste_options(out, options, out, 8), out, "nor half of it");
	answer = json_pack("{s:[{s:s}]}", "warnings", "fix",
	    "failoverctl restart n1");
	paste_answer(answer, options);
	is_text(json_string_value(json_object_get(
		    json_array_get(json_object_get(answer, "warnings"), 0),
		    "fix")),
	    "failoverctl -c /etc/b.conf restart n1", "anywhere in an answer");
	json_decref(answer);
	is_text(paste_line(4, argv, out, sizeof(out)),
	    "failoverctl -c '/my files/b' status", "what was typed, again");
	is_text(paste_line(4, argv, out, 20), "failoverctl ...", "or short");
	return done_testing();
}
