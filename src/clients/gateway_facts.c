/*
 * gateway_facts.c - what gateways must know about this node's PostgreSQL.
 *
 * The verifier of a role that has, or can take on, the rights of a superuser or of
 * replication must never leave the server.  Before PostgreSQL 16, a role with
 * CREATEROLE can give itself those.
 */
#include "gateway_facts.h"

#include <string.h>

#include "checks/check.h"
#include "clients/gateway_message.h"
#include "clients/gateway_roles.h"
#include "clients/haproxy_file.h"
#include "core/texts.h"
#include "execute/server.h"
#include "execute/server_certificate.h"
#include "lib/allocate.h"
#include "lib/fail.h"
#include "lib/ip_address.h"
#include "lib/json_text.h"
#include "lib/log.h"
#include "lib/path.h"
#include "net/server_ca.h"
#include "postgres/hba_rules.h"
#include "postgres/probe.h"

#define ASK_EVERY_MS 2000
#define STALE_MS     30000
#define QUERY_MS     4000
#define MONTH_US     (30 * INT64_C(86400000000))

static const char facts_sql[] =
    "WITH roles AS (SELECT r.oid, name, rolpassword, CASE"
    " WHEN r.oid IS NULL THEN 'does not exist'"
    " WHEN name = 'pgbouncer' THEN 'has a name that PgBouncer reserves'"
    " WHEN EXISTS (SELECT FROM pg_authid s WHERE (s.rolsuper"
    "  OR s.rolreplication OR s.rolname ~ '^pg_.*_server_(files|program)$')"
    "  AND pg_has_role(r.oid, s.oid, 'MEMBER'))"
    "  THEN 'has the rights of a superuser or of replication'"
    " WHEN current_setting('server_version_num')::int < 160000"
    "  AND EXISTS (SELECT FROM pg_authid s WHERE s.rolcreaterole"
    "  AND pg_has_role(r.oid, s.oid, 'MEMBER'))"
    "  THEN 'has CREATEROLE, with which it can become a superuser'"
    " WHEN NOT rolcanlogin THEN 'may not log in'"
    " WHEN rolvaliduntil < now() THEN 'has an expired password'"
    " WHEN (rolpassword LIKE 'SCRAM-SHA-256$%') IS NOT TRUE"
    "  THEN 'has no SCRAM password'"
    " WHEN octet_length(rolpassword) > $2::int"
    "  OR rolpassword !~ '^[-A-Za-z0-9+/=$:]*$'"
    "  THEN 'has an unusual SCRAM verifier; set its password again' END AS flaw"
    " FROM (SELECT DISTINCT coalesce(replace(m[1], '\"\"', '\"'), m[2]) AS name"
    "  FROM regexp_matches($1, '\"((?:[^\"]|\"\")+)\"|([^, \"]+)', 'g') m) "
    "listed"
    " LEFT JOIN pg_authid r ON rolname::text = name),"
    /* The databases and networks are written as PgBouncer understands them. */
    " rules AS (SELECT n, type, auth_method <> 'reject' AS admits,"
    "  coalesce(address || '/' || masklen(inet_merge(netmask::inet,"
    "   netmask::inet | ~netmask::inet)), address) AS network,"
    "  ARRAY(SELECT CASE WHEN is_odd THEN 'all' ELSE d END"
    "   FROM unnest(database) d, LATERAL (SELECT d ~"
    "    '^/|^same(role|group)$|[[:cntrl:]\"]' AS is_odd) o"
    "   WHERE d <> 'replication' AND (NOT is_odd OR type = 'hostssl'"
    "    OR auth_method = 'reject')) AS databases,"
    "  ARRAY(SELECT name FROM roles WHERE flaw IS NULL AND EXISTS ("
    "   SELECT FROM unnest(user_name) u WHERE u IN ('all', name) OR CASE"
    "   WHEN u ~ '^[+].' THEN pg_has_role(roles.oid, (SELECT oid FROM pg_authid"
    "    WHERE rolname::text = substr(u, 2)), 'MEMBER')"
    "   WHEN u ~ '^/' AND current_setting('server_version_num')::int >= 160000"
    "    THEN name ~ substr(u, 2) END) ORDER BY 1) AS roles"
    "  FROM (SELECT *, row_number() OVER () n FROM pg_hba_file_rules()) r"
    "  WHERE type IN ('host', 'hostssl', 'hostnossl', 'hostnogssenc'))"
    "SELECT json_build_object('trusting_rule', (" SQL_TRUSTING_RULE
    "),"
    " 'rules', (SELECT json_agg(to_jsonb(rules) - 'n' ORDER BY n) FROM rules"
    "  WHERE roles <> '{}' AND databases <> '{}'),"
    " 'connections', current_setting('max_connections')::int -"
    "  current_setting('superuser_reserved_connections')::int,"
    " 'defaults_mark', hashtext(concat(version(), current_setting('TimeZone'),"
    /* PostgreSQL checks who may connect only when the pool logs in. */
    "  (SELECT sum(hashtext((to_jsonb(rules) - 'n')::text) * rank::int8) FROM"
    "   (SELECT *, rank() OVER (ORDER BY n) FROM rules WHERE roles <> '{}') "
    "rules), ' ',"
    "  (SELECT sum(hashtext(concat(d.oid, name))) FROM pg_database d, roles"
    "   WHERE NOT (datallowconn AND has_database_privilege(roles.oid, d.oid, "
    "'CONNECT'))), ' ',"
    "  (SELECT sum(hash_array(setconfig) + setrole::int8 + setdatabase::int8)"
    "  FROM pg_db_role_setting WHERE pg_column_size(setconfig) < 10000"
    "  AND (setrole = 0 OR setrole IN (SELECT oid FROM roles))))),"
    " 'users', json_object_agg(name, rolpassword ORDER BY name) FILTER (WHERE "
    "flaw IS NULL),"
    " 'unserved', string_agg('role \"' || name || '\" ' || flaw, ', '"
    "  ORDER BY name)) FROM roles";

void
gateway_roles_ask(struct probe *probe, const char *roles, probe_result_fn *done,
    void *arg)
{
	const char *const params[] = { roles,
		PATH_FORMAT("%d", GATEWAY_VERIFIER_MAX) };

	probe_command_on(probe, PROBE_SLOW, facts_sql, 2, params, QUERY_MS,
	    done, arg);
}

/* The month is part of a mark, so that each gateway's certificate is renewed. */
static json_t *
pool_json(const struct gateway_facts *facts)
{
	const struct state *state = &facts->parts->local->state;
	char ca[PEM_MAX];
	const bool has_ca = server_ca_certificate(state, ca);
	/* With "auto", the next primary may have another certificate, or none. */
	const bool verifies = has_ca &&
	    (state->settings.server_certificates == SWITCH_ON ||
		state->settings.tls.offered == SSLMODE_VERIFY_FULL) &&
	    server_certificate_is_served(facts->parts->server);
	const int64_t numbers[] = { has_ca ? clock_wall_us() / MONTH_US : 0,
		verifies };
	const uint64_t mark = fnv_add_text(fnv_add(FNV_BEGIN, numbers,
					       sizeof(numbers)),
	    state->settings.server_names);

	return json_pack("{s:I,s:O?,s:O?,s:O?,s:s,s:b,s:I}", "pause_max_ms",
	    (json_int_t)facts->pause_max_ms, "clear_rules",
	    json_object_get(facts->found, "rules"), "users",
	    json_object_get(facts->found, "users"), "defaults_mark",
	    json_object_get(facts->found, "defaults_mark"), "ca",
	    has_ca ? ca : "", "verifies", verifies, "tls_mark",
	    (json_int_t)(fnv_add_text(mark, has_ca ? ca : "") >> 1));
}

static void
answered(void *arg, const char *error, int row_count, int column_count,
    const char *const *rows)
{
	struct gateway_facts *facts = arg;
	struct local *local = facts->parts->local;
	json_auto_t *text = NULL;
	SCOPED_FREE char *line = NULL;

	facts->is_asking = false;
	facts->failures = error != NULL ? facts->failures + 1 : 0;
	if (error != NULL)
		fail(facts->error,
		    "could not read the roles and pg_hba.conf for the "
		    "gateways: %s",
		    error);
	if (error != NULL || row_count != 1 || column_count != 1)
		return;
	text = control_text(rows[0]);
	json_decref(facts->found);
	facts->found = json_loads(json_string_value(text), 0, NULL);
	line = json_line(pool_json(facts));
	facts->pool_mark = fnv_add_text(FNV_BEGIN, line != NULL ? line : "") >>
	    1;
	local_ask_turn(local, TURN_STEP);
}

void
gateway_facts_turn(struct gateway_facts *facts)
{
	const struct local *local = facts->parts->local;
	struct server *server = facts->parts->server;

	if (facts->is_asking || server->probe == NULL ||
	    guarded_state(server) != PG_RUNNING ||
	    state_phase(&local->state) != REIGN_OPEN ||
	    (!monotime_is_never(facts->ask_at) &&
		monotime_before(local->now, facts->ask_at)))
		return;
	if (monotime_diff_ms(local->now, facts->ask_at) > STALE_MS) {
		json_decref(facts->found);
		facts->found = NULL;
	}
	facts->is_asking = true;
	facts->ask_at = monotime_add_ms(local->now, ASK_EVERY_MS);
	gateway_roles_ask(server->probe, local->state.settings.pool_roles,
	    answered, facts);
}

/*
 * PostgreSQL sees only the pool's own TLS, so the pool must apply the rules for
 * clients without it.  Returns those that match the gateway, or NULL if no rule
 * demands TLS.  A host name is not resolved, so it can only shut clients out.
 */
static json_t *
find_clear_rules(const json_t *rules, const char *host)
{
	json_t *found = json_array(), *rule;
	bool demands_tls = false;
	size_t i;

	json_array_foreach(rules, i, rule) {
		const char *network = json_text(rule, "network");
		const char *type = json_text(rule, "type");
		const bool admits = json_flag(rule, "admits");
		const bool is_tls = strcmp(type, "hostssl") == 0;
		const bool is_local = strcmp(network, "localhost") == 0 ||
		    strcmp(network, "samehost") == 0;
		const bool matches = strcmp(network, "all") == 0 ||
		    hba_network_contains(network, host) ||
		    (is_local && ip_is_loopback(host));

		if (!matches && (ip_is_network(network) || (admits && !is_tls)))
			continue;
		demands_tls |= admits ? is_tls : strcmp(type, "hostnossl") == 0;
		if (!is_tls)
			json_array_append(found, rule);
	}
	if (demands_tls)
		return found;
	json_decref(found);
	return NULL;
}

json_t *
gateway_facts_for_pool(const struct gateway_facts *facts, const char *host)
{
	/* A certificate that was not looked at yet must not turn verification off. */
	const bool is_known =
	    !facts->parts->local->state.settings.server_certificates ||
	    server_certificate_facts(facts->parts->server) != NULL;
	json_t *pool = facts->found != NULL && is_known ? pool_json(facts) :
							  NULL;
	char pem[PEM_MAX] = "", errmsg[ERRMSG_MAX];

	if (json_text(pool, "ca")[0] != '\0' &&
	    server_ca_issue_for_gateway(&facts->parts->local->state, pem,
		errmsg) != 0)
		log_error("gateway", "%s", errmsg);
	json_object_set_new(pool, "certificate", json_string(pem));
	/* While the coordinator's agent is older, no CA is made yet. */
	json_object_set_new(pool, "clear_rules",
	    json_pack("o?",
		pem[0] == '\0' &&
			facts->parts->local->state.settings
			    .server_certificates ?
		    NULL :
		    find_clear_rules(json_object_get(pool, "clear_rules"),
			host)));
	json_object_set_new(pool, "mark",
	    json_integer((json_int_t)facts->pool_mark));
	return json_pack("{s:o}", "pool", pool);
}

void
gateway_facts_judge(const struct gateway_facts *facts, json_int_t pool_size)
{
	struct checker *checker = facts->parts->checker;
	const enum check_level good = pool_size > 0 && facts->found != NULL ?
	    CHECK_PASS :
	    CHECK_NONE;
	const char *unserved = json_text(facts->found, "unserved");
	const json_int_t room = json_number_of(facts->found, "connections");
	const json_int_t wanted = pool_size *
	    (json_int_t)json_object_size(json_object_get(facts->found,
		"users"));

	if (good == CHECK_PASS && (unserved[0] != '\0' || wanted == 0))
		check_note(checker, CHECK_POOL_ROLES,
		    wanted == 0 ? CHECK_FAIL : CHECK_WARN,
		    "Correct the role, or list the applications' roles with "
		    "\"failoverctl config set pool_roles=ROLE,...\".",
		    "pooling gateways refuse logins, because %s",
		    unserved[0] != '\0' ? unserved :
					  "the setting pool_roles is empty");
	else
		check_note(checker, CHECK_POOL_ROLES, good, "",
		    "the gateways can serve every role in pool_roles");
	check_note(checker, CHECK_POOL_SIZE, wanted > room ? CHECK_WARN : good,
	    wanted > room ?
		"Lower pool_size on the gateways, or raise max_connections." :
		"",
	    "the gateways' pools may open %lld connections, and PostgreSQL "
	    "accepts %lld",
	    wanted, room);
}
