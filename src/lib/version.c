/*
 * version.c - formats a version together with its commit.
 */
#include "lib/version.h"

#include <stdio.h>
#include <string.h>

bool
version_is_too_old(const char *version)
{
	return strverscmp(version, VERSION_OLDEST) < 0;
}

const char *
version_format(const char *version, const char *commit,
    char text[VERSION_TEXT_MAX])
{
	if (commit[0] == '\0')
		snprintf(text, VERSION_TEXT_MAX, "%.40s", version);
	else
		snprintf(text, VERSION_TEXT_MAX, "%.40s (commit %.40s)",
		    version, commit);
	return text;
}
