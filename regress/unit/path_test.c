/*
 * path_test.c - tests the search for a program.
 */
#include "lib/path.h"

#include <stdlib.h>

#include "lib/conf.h"
#include "tap.h"

int
main(void)
{
	char slashes[CONF_PATH_MAX] = "", found[PATH_BUFFER_SIZE];

	for (size_t i = 0; i + 1 < sizeof(slashes); i++)
		slashes[i] = '/';
	if (setenv("PATH", PATH_FORMAT("%sbin::/bin", slashes), 1) != 0)
		abort();
	ok(path_find_program("sh", found), "a program is found in PATH");
	is_text(found, "/bin/sh",
	    "... in a directory whose name can be stored");
	ok(!path_find_program("no such program", found),
	    "a missing one is not");
	return done_testing();
}
