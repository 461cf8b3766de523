/*
 * probe_login.c - chooses the socket, role and database with which the agent
 * connects to the local PostgreSQL.
 *
 * A connection error shows which of the three to change.  While another
 * database is available, the agent must never stay in one that a user wants to
 * drop or copy, least of all template1.
 */
#include "probe_login.h"

#include <stdio.h>
#include <string.h>

#include "core/login_check.h"
#include "core/texts.h"
#include "postgres/postgres_agent_access.h"

#define HOME	    "postgres"
#define LAST_RESORT "template1"

void
probe_login_reset(struct probe_login *login, const char *run_dir,
    const char *socket_dir, const char *port)
{
	memset(login, 0, sizeof(*login));
	snprintf(login->sockets[0], sizeof(login->sockets[0]), "%.*s/%s",
	    CONF_PATH_MAX - 8, run_dir, WAY_IN_DIRECTORY);
	snprintf(login->sockets[1], sizeof(login->sockets[1]), "%s",
	    socket_dir);
	snprintf(login->port, sizeof(login->port), "%s", port);
}

void
probe_login_as_observer(struct probe_login *login)
{
	login->at[PROBE_LOGIN_SOCKET] = login->at[PROBE_LOGIN_USER] = 1;
}

const char *
probe_login_socket(const struct probe_login *login)
{
	return login->sockets[login->at[PROBE_LOGIN_SOCKET]];
}

const char *
probe_login_database(const struct probe_login *login)
{
	unsigned at = login->at[PROBE_LOGIN_DATABASE];

	if (at == 0)
		return HOME;
	return at <= login->name_count ? login->names[at - 1] : LAST_RESORT;
}

bool
probe_login_has_own_role(const struct probe_login *login)
{
	return login->at[PROBE_LOGIN_USER] == 0;
}

bool
probe_login_is_in_postgres(const struct probe_login *login)
{
	return login->at[PROBE_LOGIN_DATABASE] == 0;
}

static unsigned
count_of(const struct probe_login *login, enum probe_login_part part)
{
	return part == PROBE_LOGIN_DATABASE ? login->name_count + 2 : 2;
}

/*
 * Returns which connection parameter (socket, role or database) caused an
 * error, or PROBE_LOGIN_PARTS if the server itself is the cause.
 */
static enum probe_login_part
part_of(const struct probe_login *login, const char *state)
{
	if (state == NULL)
		return PROBE_LOGIN_SOCKET;
	/*
	 * The role does not exist, pg_hba.conf rejects it, or it is the agent's and
	 * no superuser any more.
	 */
	if (strncmp(state, "28", 2) == 0 ||
	    (strncmp(state, "42501", 5) == 0 &&
		login->at[PROBE_LOGIN_USER] == 0))
		return PROBE_LOGIN_USER;
	/*
	 * The database does not exist, allows no connections, or denies this
	 * role.
	 */
	if (strncmp(state, "3D000", 5) == 0 ||
	    strncmp(state, "55000", 5) == 0 || strncmp(state, "42501", 5) == 0)
		return PROBE_LOGIN_DATABASE;
	/*
	 * The database needs a locale or library that this host does not have,
	 * or its files are damaged.
	 */
	if (!login->client && login_classify(state, false) == LOGIN_BROKEN)
		return PROBE_LOGIN_DATABASE;
	return PROBE_LOGIN_PARTS;
}

bool
probe_login_try_next(struct probe_login *login, const char *state,
    uint8_t tried[PROBE_LOGIN_PARTS])
{
	enum probe_login_part part = part_of(login, state);
	unsigned count;

	if (part == PROBE_LOGIN_PARTS)
		return false;
	count = count_of(login, part);
	login->at[part] = (uint8_t)((login->at[part] + 1u) % count);
	if (++tried[part] < count)
		return true;
	if (part != PROBE_LOGIN_USER)
		return false;
	login->refused = true;
	/* The agent's socket may have been opened since it was last tried. */
	if (!login->client)
		login->at[PROBE_LOGIN_SOCKET] = 0;
	return false;
}

void
probe_login_succeeded(struct probe_login *login)
{
	login->refused = false;
}

bool
probe_login_set_databases(struct probe_login *login, const char *names)
{
	char now[PROBE_LOGIN_NAME_MAX];
	bool has_home = false;
	const char *end;
	unsigned i;

	snprintf(now, sizeof(now), "%s", probe_login_database(login));
	login->name_count = 0;
	for (; *names != '\0' && login->name_count < PROBE_LOGIN_NAMES_MAX;
	     names = *end != '\0' ? end + 1 : end) {
		end = strchrnul(names, PROBE_LOGIN_NAME_END);
		if ((size_t)(end - names) == strlen(HOME) &&
		    text_starts(names, HOME))
			has_home = true;
		else
			snprintf(login->names[login->name_count++],
			    PROBE_LOGIN_NAME_MAX, "%.*s", (int)(end - names),
			    names);
	}
	login->at[PROBE_LOGIN_DATABASE] = 0;
	for (i = 0; !has_home && i < login->name_count; i++)
		if (strcmp(login->names[i], now) == 0)
			login->at[PROBE_LOGIN_DATABASE] = (uint8_t)(i + 1);
	/*
	 * Without "postgres", use the first other database, or else template1.
	 */
	if (!has_home && login->at[PROBE_LOGIN_DATABASE] == 0)
		login->at[PROBE_LOGIN_DATABASE] = 1;
	return strcmp(probe_login_database(login), now) != 0;
}

void
probe_login_leave_database(struct probe_login *login)
{
	login->at[PROBE_LOGIN_DATABASE] =
	    (uint8_t)((login->at[PROBE_LOGIN_DATABASE] + 1u) %
		count_of(login, PROBE_LOGIN_DATABASE));
}

void
probe_login_try_own_role(struct probe_login *login)
{
	login->at[PROBE_LOGIN_USER] = 0;
}

/* --- As a client ---------------------------------------------------------- */

void
probe_login_as_client(struct probe_login *client,
    const struct probe_login *login)
{
	*client = *login;
	client->client = true;
	(void)probe_login_choose_database(client, 0);
}

bool
probe_login_has_own_socket(const struct probe_login *client)
{
	return client->at[PROBE_LOGIN_SOCKET] == 0 &&
	    strcmp(client->sockets[0], client->sockets[1]) != 0;
}

bool
probe_login_choose_database(struct probe_login *client, unsigned number)
{
	if (number > client->name_count)
		return false;
	client->at[PROBE_LOGIN_SOCKET] = 1;
	client->at[PROBE_LOGIN_DATABASE] = (uint8_t)number;
	return true;
}

void
probe_login_name_database(struct probe_login *client, const char *name)
{
	snprintf(client->names[0], sizeof(client->names[0]), "%s", name);
	client->name_count = 1;
	(void)probe_login_choose_database(client, 1);
}
