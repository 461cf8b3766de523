/*
 * pool_roles.c - decides which roles PgBouncer admits, and ends the sessions of
 * the others.
 *
 * PgBouncer never forgets a user.  One that leaves its file keeps its sessions, and
 * gets an empty password or keeps the old one, depending on the version.  So
 * hba.conf names the roles that are served.  PgBouncer consults that file only when
 * a login begins, so every other user also gets a password that cannot work.
 */
#include "gateway.h"

#include <openssl/rand.h>
#include <stdlib.h>
#include <string.h>

#include "core/texts.h"
#include "lib/allocate.h"
#include "lib/fail.h"
#include "lib/json_text.h"
#include "lib/log.h"
#include "lib/text_buffer.h"

#define MD5_LEN 16

static json_t *served; /* the verifier of each role */
/* If pg_hba.conf demands TLS, this is the array of its rules for other clients. */
static json_t *clear_rules;

static bool
is_former(const char *role)
{
	return json_object_get(served, role) == NULL &&
	    strcmp(role, "pgbouncer") != 0;
}

/* A file that an earlier release has stored may hold any text of a role. */
void
pool_roles_take(const json_t *given)
{
	json_t *users = json_object_get(given, "users");
	const char *name;
	json_t *verifier;

	json_decref(clear_rules);
	clear_rules = json_incref(json_object_get(given, "clear_rules"));
	json_decref(served);
	served = json_object();
	json_object_foreach(users, name, verifier) {
		if (gateway_role_is_usable(name, json_text(users, name)))
			json_object_set(served, name, verifier);
		else
			log_warning("gateway",
			    "role \"%s\" is not served, because PgBouncer "
			    "might misread its name or verifier",
			    name);
	}
}

/* ---- the files ---- */

static void
add_quoted(struct text_buffer *out, const char *text, char end)
{
	text_add(out, "\"");
	for (; *text != '\0'; text++)
		text_add(out, *text == '"' ? "\"%c" : "%c", *text);
	text_add(out, "\"%c", end);
}

/* With an MD5 hash, PgBouncer refuses SCRAM both to clients and to the server. */
static char *
users_text(int known_count, const char *hash)
{
	struct text_buffer out = { 0 };
	const char *name;
	json_t *verifier;

	text_add(&out,
	    ";; The primary has sent these for the setting pool_roles.\n");
	json_object_foreach(served, name, verifier) {
		add_quoted(&out, name, ' ');
		add_quoted(&out, json_string_value(verifier), '\n');
	}
	text_add(&out, ";; Any that follow are no longer served.\n");
	for (int row = 0; row < known_count; row++) {
		name = pgbouncer_cell(row, "name");
		if (!is_former(name))
			continue;
		add_quoted(&out, name, ' ');
		text_add(&out, "\"md5%s\"\n", hash);
	}
	return text_finish(&out, NULL);
}

static void
add_clear_rule(struct text_buffer *out, const json_t *rule, const char *network,
    int len)
{
	json_t *database, *role;
	size_t i, j;

	json_array_foreach(json_object_get(rule, "databases"), i, database)
		json_array_foreach(json_object_get(rule, "roles"), j, role) {
			const char *name = json_string_value(database);

			if (name == NULL ||
			    json_object_get(served, json_string_value(role)) ==
				NULL)
				continue;
			text_add(out, "hostnossl ");
			if (strcmp(name, "all") == 0 ||
			    strcmp(name, "sameuser") == 0)
				text_add(out, "%s ", name);
			else
				add_quoted(out, name, ' ');
			add_quoted(out, json_string_value(role), ' ');
			text_add(out, "%.*s %s\n", len, network,
			    json_flag(rule, "admits") ? "scram-sha-256" :
							"reject");
		}
}

static char *
hba_text(const struct gateway_conf *conf)
{
	struct text_buffer out = { 0 };
	const char *name;
	json_t *verifier, *rule;
	size_t i;
	int len;

	text_add(&out, "# failover-gateway wrote this.\n");
	LIST_EACH(conf->allow, network, len) {
		size_t left = json_object_size(served);

		if (left == 0)
			break;
		if (!conf->pool_require_tls)
			json_array_foreach(clear_rules, i, rule)
				add_clear_rule(&out, rule, network, len);
		text_add(&out, "%s all ",
		    conf->pool_require_tls || json_is_array(clear_rules) ?
			"hostssl" :
			"host");
		json_object_foreach(served, name, verifier)
			add_quoted(&out, name, --left > 0 ? ',' : ' ');
		text_add(&out, "%.*s scram-sha-256\n", len, network);
	}
	return text_finish(&out, NULL);
}

int
pool_roles_write(const struct gateway *g, bool is_running, char *errmsg)
{
	const int known_count = is_running ?
	    pgbouncer_ask(g, "SHOW USERS", POOL_ANSWER_MS, errmsg) :
	    0;
	SCOPED_FREE char *users = NULL;
	SCOPED_FREE char *hba = NULL;
	char hash[2 * MD5_LEN + 1];
	uint8_t bytes[MD5_LEN];

	if (known_count < 0)
		return -1;
	if (RAND_bytes(bytes, sizeof(bytes)) != 1)
		return fail(errmsg, "could not generate random bytes");
	users = users_text(known_count, text_hex(hash, bytes, sizeof(bytes)));
	hba = hba_text(&g->conf);
	if (proxy_write(g, POOL_HBA_FILE, hba, errmsg) < 0 ||
	    proxy_write(g, POOL_USERS_FILE, users, errmsg) < 0)
		return -1;
	return 0;
}

/* ---- the sessions ---- */

/* Returns true if a former role has a number above 0 in such a column of SHOW POOLS. */
static bool
has_sessions(int pool_count, const char *const *columns)
{
	for (int row = 0; row < pool_count; row++)
		for (const char *const *each = columns; *each != NULL; each++)
			if (is_former(pgbouncer_cell(row, "user")) &&
			    strtol(pgbouncer_cell(row, *each), NULL, 10) > 0)
				return true;
	return false;
}

/* Returns the former roles' values of a column as the keys of an object. */
static json_t *
list_sessions(const struct gateway *g, const char *statement,
    const char *column)
{
	char errmsg[ERRMSG_MAX];
	const int count = pgbouncer_ask(g, statement, POOL_ANSWER_MS, errmsg);
	json_t *found = json_object();

	for (int row = 0; row < count; row++)
		if (is_former(pgbouncer_cell(row, "user")))
			json_object_set_new(found, pgbouncer_cell(row, column),
			    json_true());
	return found;
}

static void
end_clients(const struct gateway *g)
{
	json_t *clients = list_sessions(g, "SHOW CLIENTS", "id"), *unused;
	char errmsg[ERRMSG_MAX];
	const char *id;

	/* Whoever is left after a failure is found again in the next round. */
	json_object_foreach(clients, id, unused)
		if (pgbouncer_ask(g, PATH_FORMAT("KILL_CLIENT %s", id),
			POOL_ANSWER_MS, errmsg) < 0)
			break;
	json_decref(clients);
}

/*
 * PgBouncer can close only the servers of a whole database, so HAProxy closes them.
 * That ends a client in a transaction, and any other at its next request.
 */
static void
end_servers(struct gateway *g)
{
	json_t *ports = list_sessions(g, "SHOW SERVERS", "local_port");

	if (json_object_size(ports) > 0)
		haproxy_end_pooled(g, ports);
	json_decref(ports);
}

void
pool_roles_end_sessions(struct gateway *g, bool can_kill_clients)
{
	static const char *const clients[] = { "cl_active", "cl_waiting",
		NULL };
	static const char *const servers[] = { "sv_active", "sv_idle",
		"sv_used", "sv_tested", NULL };
	char errmsg[ERRMSG_MAX];
	const int count = pgbouncer_ask(g, "SHOW POOLS", POOL_ANSWER_MS,
	    errmsg);
	const bool has_clients = can_kill_clients &&
	    has_sessions(count, clients);
	const bool has_servers = has_sessions(count, servers);

	if (has_clients || has_servers)
		log_info("gateway",
		    "closing the sessions of roles that are no longer served");
	if (has_servers)
		end_servers(g);
	if (has_clients)
		end_clients(g);
}
