/*
 * pgbackrest_version.c - which version of pgBackRest knows which PostgreSQL.
 */
#include "pgbackrest/pgbackrest_version.h"

#include <string.h>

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
