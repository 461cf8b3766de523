/*
 * pgbackrest_version.c - which version of pgBackRest knows which PostgreSQL.
 */
#include "pgbackrest/pgbackrest_version.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "lib/child.h"

int
pgbackrest_installed_version(char version[32], unsigned timeout_ms,
    char *errmsg)
{
	static const char *const argv[] = { "/usr/bin/env", "pgbackrest",
		"version", NULL };
	char output[256];
	const int status = child_run(argv, (const char *const *)environ, NULL,
	    timeout_ms, output, sizeof(output), errmsg);

	if (status == 0 && sscanf(output, "pgBackRest %31s", version) == 1)
		return 0;
	if (status > 0)
		memcpy(version, "none", sizeof("none"));
	return -1;
}

const char *
pgbackrest_required_version(const char *version, unsigned major)
{
	static const char *const first[] = { "2.41", "2.46", "2.53.1", "2.55",
		"2.59.1" };
	const size_t since = major > 15 ? major - 15 : 0;
	const size_t last = sizeof(first) / sizeof(first[0]) - 1;
	const char *needed = first[since < last ? since : last];

	return strverscmp(version, needed) >= 0 ? NULL : needed;
}
