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
way_found(struct session_way *way, const char *run_dir, const char *socket_dir,
    const char *port)
{
	memset(way, 0, sizeof(*way));
	snprintf(way->sockets[0], sizeof(way->sockets[0]), "%.*s/%s",
	    CONF_PATH_MAX - 8, run_dir, WAY_IN_DIRECTORY);
	snprintf(way->sockets[1], sizeof(way->sockets[1]), "%s", socket_dir);
	snprintf(way->port, sizeof(way->port), "%s", port);
}

void
way_as_observer(struct session_way *way)
{
	way->at[WAY_SOCKET] = way->at[WAY_USER] = 1;
}

const char *
way_socket(const struct session_way *way)
{
	return way->sockets[way->at[WAY_SOCKET]];
}

const char *
way_database(const struct session_way *way)
{
	unsigned at = way->at[WAY_DATABASE];

	if (at == 0)
		return HOME;
	return at <= way->name_count ? way->names[at - 1] : LAST_RESORT;
}

bool
way_is_own(const struct session_way *way)
{
	return way->at[WAY_USER] == 0;
}

bool
way_is_home(const struct session_way *way)
{
	return way->at[WAY_DATABASE] == 0;
}

static unsigned
count_of(const struct session_way *way, enum way_part part)
{
	return part == WAY_DATABASE ? way->name_count + 2 : 2;
}

/*
 * Returns which connection parameter (socket, role or database) caused an
 * error, or WAY_PARTS if the server itself is the cause.
 */
static enum way_part
part_of(const struct session_way *way, const char *state)
{
	if (state == NULL)
		return WAY_SOCKET;
	/* The role does not exist, or pg_hba.conf rejects it. */
	if (strncmp(state, "28", 2) == 0)
		return WAY_USER;
	/*
	 * The database does not exist, allows no connections, or denies this
	 * role.
	 */
	if (strncmp(state, "3D000", 5) == 0 ||
	    strncmp(state, "55000", 5) == 0 || strncmp(state, "42501", 5) == 0)
		return WAY_DATABASE;
	/*
	 * The database needs a locale or library that this host does not have,
	 * or its files are damaged.
	 */
	if (!way->client && login_classify(state, false) == LOGIN_BROKEN)
		return WAY_DATABASE;
	return WAY_PARTS;
}

bool
way_next(struct session_way *way, const char *state, uint8_t tried[WAY_PARTS])
{
	enum way_part part = part_of(way, state);
	unsigned count;

	if (part == WAY_PARTS)
		return false;
	count = count_of(way, part);
	way->at[part] = (uint8_t)((way->at[part] + 1u) % count);
	if (++tried[part] < count)
		return true;
	if (part != WAY_USER)
		return false;
	way->refused = true;
	/* The agent's socket may have been opened since it was last tried. */
	if (!way->client)
		way->at[WAY_SOCKET] = 0;
	return false;
}

void
way_worked(struct session_way *way)
{
	way->refused = false;
}

bool
way_learn(struct session_way *way, const char *names)
{
	char now[WAY_NAME_MAX];
	bool has_home = false;
	const char *end;
	unsigned i;

	snprintf(now, sizeof(now), "%s", way_database(way));
	way->name_count = 0;
	for (; *names != '\0' && way->name_count < WAY_NAMES_MAX;
	     names = *end != '\0' ? end + 1 : end) {
		end = strchrnul(names, WAY_NAME_END);
		if ((size_t)(end - names) == strlen(HOME) &&
		    text_starts(names, HOME))
			has_home = true;
		else
			snprintf(way->names[way->name_count++], WAY_NAME_MAX,
			    "%.*s", (int)(end - names), names);
	}
	way->at[WAY_DATABASE] = 0;
	for (i = 0; !has_home && i < way->name_count; i++)
		if (strcmp(way->names[i], now) == 0)
			way->at[WAY_DATABASE] = (uint8_t)(i + 1);
	/*
	 * Without "postgres", use the first other database, or else template1.
	 */
	if (!has_home && way->at[WAY_DATABASE] == 0)
		way->at[WAY_DATABASE] = 1;
	return strcmp(way_database(way), now) != 0;
}

void
way_leave(struct session_way *way)
{
	way->at[WAY_DATABASE] = (uint8_t)((way->at[WAY_DATABASE] + 1u) %
	    count_of(way, WAY_DATABASE));
}

void
way_try_own(struct session_way *way)
{
	way->at[WAY_USER] = 0;
}

/* --- As a client ---------------------------------------------------------- */

void
way_as_client(struct session_way *client, const struct session_way *way)
{
	*client = *way;
	client->client = true;
	(void)way_choose_database(client, 0);
}

bool
way_is_own_socket(const struct session_way *client)
{
	return client->at[WAY_SOCKET] == 0 &&
	    strcmp(client->sockets[0], client->sockets[1]) != 0;
}

bool
way_choose_database(struct session_way *client, unsigned number)
{
	if (number > client->name_count)
		return false;
	client->at[WAY_SOCKET] = 1;
	client->at[WAY_DATABASE] = (uint8_t)number;
	return true;
}

void
way_name_database(struct session_way *client, const char *name)
{
	snprintf(client->names[0], sizeof(client->names[0]), "%s", name);
	client->name_count = 1;
	(void)way_choose_database(client, 1);
}
