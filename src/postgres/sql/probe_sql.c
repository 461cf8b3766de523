/*
 * probe_sql.c - the statements that cannot take what they need as parameters.
 *
 * Decides what may be written into SQL text.  Must never put a password
 * there.
 */
#include "postgres/probe_sql.h"

#include <stdio.h>
#include <string.h>

#include "core/texts.h"
#include "lib/fail.h"

#define SCRAM		"SCRAM-SHA-256$"
#define SCRAM_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVW" \
	"XYZ0123456789+/=$:-"

int
probe_sql_replication_role(const char *verifier, char *sql, size_t size,
    char *errmsg)
{
	static const char attributes[] = "LOGIN REPLICATION NOSUPERUSER "
	    "NOCREATEDB NOCREATEROLE NOBYPASSRLS CONNECTION LIMIT -1 "
	    "VALID UNTIL 'infinity'";
	int n;

	sql[0] = '\0';
	if (!text_starts(verifier, SCRAM) ||
	    verifier[strspn(verifier, SCRAM_CHARACTERS)] != '\0')
		return fail(errmsg,
		    "the password for role \"%s\" is not a SCRAM-SHA-256 "
		    "verifier",
		    REPLICATION_ROLE);
	n = snprintf(sql, size, "ALTER ROLE %s %s PASSWORD '%s'",
	    REPLICATION_ROLE, attributes, verifier);
	if (n > 0 && (size_t)n < size)
		return 0;
	sql[0] = '\0';
	return fail(errmsg,
	    "the SCRAM password verifier for role \"%s\" is too long",
	    REPLICATION_ROLE);
}

int
probe_sql_reset_setting(const char *name, char *sql, size_t size,
    char *errmsg)
{
	sql[0] = '\0';
	if (!postgres_is_owned_setting(name) ||
	    snprintf(sql, size, "ALTER SYSTEM RESET %s", name) >= (int)size)
		return fail(errmsg,
		    "cannot reset setting \"%.100s\": it is not managed by "
		    "failoverd",
		    name);
	return 0;
}

int
probe_sql_grant_connect(const char *database, char *sql, size_t size)
{
	size_t len = (size_t)snprintf(sql, size, "GRANT CONNECT ON DATABASE "
	    "\"");

	for (; *database != '\0' && len + 3 < size; database++) {
		if (*database == '"')
			sql[len++] = '"';
		sql[len++] = *database;
	}
	if (*database == '\0' && (size_t)snprintf(sql + len, size - len,
	    "\" TO %s", REPLICATION_ROLE) < size - len)
		return 0;
	sql[0] = '\0';
	return -1;
}
