/*
 * pgbackrest_version.h - which version of pgBackRest knows which PostgreSQL.
 */
#ifndef FAILOVERD_PGBACKREST_VERSION_H
#define FAILOVERD_PGBACKREST_VERSION_H

/*
 * Returns NULL if that version of pgBackRest knows the major version of
 * PostgreSQL, or else the first version that does.
 */
const char *pgbackrest_required_version(const char *version, unsigned major);
/*
 * Gets the version on this host, such as "2.45".  If the program is missing or
 * fails, the version is "none"; after a timeout, it is unchanged.  Blocks.
 */
int pgbackrest_installed_version(char version[32], unsigned timeout_ms,
    char *errmsg);

#endif
