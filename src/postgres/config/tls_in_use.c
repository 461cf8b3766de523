/*
 * tls_in_use.c - detects the TLS settings that a server uses for replication
 * before it is adopted.
 *
 * Only PostgreSQL's own configuration is read, so it does not matter which
 * manager wrote it.  A password must never appear in a message.
 */
#include "postgres/tls_in_use.h"

#include <libpq-fe.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/shorten.h"
#include "core/texts.h"
#include "lib/json_text.h"
#include "postgres/hba_rules.h"
#include "postgres/postgres_access.h"
#include "postgres/postgres_agent_access.h"
#include "postgres/postgres_tls.h"

#define CONNINFO_SIZE 8192
#define BLANKS	      " \t\n\r\f\v"

unsigned
replication_tls_strength(const struct replication_tls *tls)
{
	return tls->mode == SSLMODE_REQUIRE && tls->rootcert[0] != '\0' ?
	    SSLMODE_VERIFY_CA :
	    tls->mode;
}

void
replication_tls_weaken(struct replication_tls *tls)
{
	if (tls->mode != SSLMODE_PREFER)
		tls->mode = (uint8_t)(replication_tls_strength(tls) - 1);
	if (tls->mode < SSLMODE_VERIFY_CA)
		memset(tls->rootcert, 0, sizeof(tls->rootcert));
}

__attribute__((format(printf, 2, 3))) static void
not_kept(struct tls_in_use *use, const char *format, ...)
{
	char text[ERRMSG_MAX];

	SHORTEN_ARGUMENTS(text, sizeof(text), format);
	json_array_append_new(use->not_kept, control_text(text));
}

/* ---- pg_hba.conf ---- */

/* Neither "all" nor a quoted "replication" matches physical replication. */
static bool
is_for_replication(const struct hba_rule *rule)
{
	return strncmp(rule->type, "host", 4) == 0 &&
	    hba_field_has(rule->databases, "replication",
		strlen("replication"));
}

static bool
is_loopback(const char *address)
{
	return hba_network_contains("127.0.0.0/8", address) ||
	    strcmp(address, "::1/128") == 0 ||
	    strcmp(address, "localhost") == 0 ||
	    strcmp(address, "samehost") == 0;
}

/*
 * Returns true if a rule requires TLS.  A "host" rule does so if an earlier
 * "hostnossl" rule rejects the same clients.
 */
static bool
needs_tls(const struct hba_rules *rules, size_t number)
{
	const struct hba_rule *rule = &rules->rules[number], *earlier;

	if (strcmp(rule->type, "hostssl") == 0)
		return true;
	for (earlier = rules->rules; earlier < rule; earlier++)
		if (is_for_replication(earlier) &&
		    strcmp(earlier->type, "hostnossl") == 0 &&
		    strcmp(earlier->method, "reject") == 0 &&
		    (strcmp(earlier->users, "all") == 0 ||
			strcmp(earlier->users, rule->users) == 0) &&
		    (strcmp(earlier->address, "all") == 0 ||
			strcmp(earlier->address, rule->address) == 0 ||
			hba_network_contains(earlier->address, rule->address)))
			return true;
	return false;
}

static void
note_authentication(struct tls_in_use *use, const struct hba_rule *rule)
{
	const char *option = strstr(rule->text, " clientcert=");

	if (strcmp(rule->method, "cert") == 0 ||
	    (option != NULL &&
		strchr("0n", option[strlen(" clientcert=")]) == NULL))
		not_kept(use,
		    "the client certificate required by \"%s\" in pg_hba.conf "
		    "will not be used: members log in with a SCRAM password",
		    rule->shown);
	if (strcmp(rule->type, "hostgssenc") == 0 ||
	    strcmp(rule->method, "gss") == 0)
		not_kept(use,
		    "GSSAPI, required by \"%s\" in pg_hba.conf, will not be "
		    "used: members use a SCRAM password and " SETTING_SSLMODE,
		    rule->shown);
}

void
tls_in_use_read_hba(struct tls_in_use *use, const char *text)
{
	const struct hba_rule *rule, *with = NULL, *without = NULL;
	char errmsg[ERRMSG_MAX];
	struct hba_rules rules;
	size_t i;

	if (hba_rules_parse(&rules, text, false, errmsg) != 0) {
		not_kept(use,
		    "could not tell whether pg_hba.conf requires TLS for "
		    "replication: %s",
		    errmsg);
		return;
	}
	for (i = 0; i < rules.count; i++) {
		rule = &rules.rules[i];
		if (!is_for_replication(rule) ||
		    strcmp(rule->method, "reject") == 0)
			continue;
		note_authentication(use, rule);
		/* The loopback rules of initdb are often left in place. */
		if (needs_tls(&rules, i))
			with = rule;
		else if (!is_loopback(rule->address) &&
		    strcmp(rule->type, "hostgssenc") != 0)
			without = rule;
	}
	if (with != NULL && use->tls.mode == SSLMODE_PREFER) {
		use->tls.mode = SSLMODE_REQUIRE;
		snprintf(use->evidence, sizeof(use->evidence),
		    "accepts %sreplication connections only over TLS (hostssl)",
		    without != NULL ? "some " : "");
	}
	hba_rules_free(&rules);
}

/* ---- primary_conninfo ---- */

/*
 * Connection options that failoverd does not preserve.  A NULL value means that
 * any value of the option adds protection.
 */
static const struct {
	const char *name, *value, *instead;
} lost_options[] = {
	{ "sslcert", NULL,
	    "members log in with a SCRAM password, not a client certificate" },
	{ "sslcertmode", "require",
	    "cluster members connect without a client "
	    "certificate" },
	{ "sslcrl", NULL,
	    "members read the certificate revocation list only from "
	    "~/.postgresql/root.crl" },
	{ "sslcrldir", NULL,
	    "members read the certificate revocation list only from "
	    "~/.postgresql/root.crl" },
	{ "gssencmode", "require",
	    "cluster members connect with "
	    "gssencmode=disable" },
	{ "ssl_min_protocol_version", "TLSv1.3",
	    "set ssl_min_protocol_version in postgresql.conf instead" },
	{ "service", NULL, "members do not read a connection service file" },
};

static json_t *
parse_uri(const char *uri)
{
	PQconninfoOption *parsed = PQconninfoParse(uri, NULL), *option;
	json_t *options;

	if (parsed == NULL)
		return NULL;
	options = json_object();
	for (option = parsed; option->keyword != NULL; option++)
		if (option->val != NULL)
			json_object_set_new(options, option->keyword,
			    control_text(option->val));
	PQconninfoFree(parsed);
	return options;
}

/* Unquotes a value in place.  Returns the rest, or NULL for an open quote. */
static char *
cut_value(char *value)
{
	const bool quoted = value[0] == '\'';
	char *from = value + quoted, *rest;

	while (strchr(quoted ? "'" : BLANKS, *from) == NULL) {
		from += *from == '\\';
		if (*from != '\0')
			*value++ = *from++;
	}
	if (quoted && *from == '\0')
		return NULL;
	rest = from + (*from != '\0');
	*value = '\0';
	return rest;
}

/*
 * Parses a connection string into {keyword: value}; returns NULL on a syntax
 * error.  PQconninfoParse() would reject the options of a server that is newer
 * than the agent's libpq.
 */
static json_t *
parse_conninfo(const char *conninfo)
{
	char *text, *at, *value;
	json_t *options;

	if (text_starts(conninfo, "postgres"))
		return parse_uri(conninfo);
	options = json_object();
	at = text = strdup(conninfo);
	while (at != NULL && at[strspn(at, BLANKS)] != '\0') {
		char *name = at + strspn(at, BLANKS);

		at = strchr(name, '=');
		if (at == NULL)
			break;
		value = at + 1 + strspn(at + 1, BLANKS);
		name[strcspn(name, "=" BLANKS)] = '\0';
		at = cut_value(value);
		json_object_set_new(options, name, control_text(value));
	}
	if (at == NULL) {
		json_decref(options);
		options = NULL;
	}
	free(text);
	return options;
}

static void
read_mode(struct tls_in_use *use, const struct postgres *pg,
    const json_t *options)
{
	const char *mode = json_text(options, "sslmode");
	const char *root = json_text(options, "sslrootcert");
	const char *relative = postgres_tls_in_data_dir(pg, root);
	char errmsg[ERRMSG_MAX], path[TLS_PATH_MAX];
	struct postgres standby = *pg;
	struct replication_tls *tls = &standby.tls;

	memset(tls, 0, sizeof(*tls));
	if (mode[0] == '\0' && strcmp(root, "system") == 0)
		mode = "verify-full";
	if (mode[0] == '\0' && json_text(options, "requiressl")[0] == '1')
		mode = "require";
	(void)replication_tls_set(tls, SETTING_SSLMODE, mode, errmsg);
	/* From "require" on, members insist on SCRAM with channel binding. */
	if (tls->mode == SSLMODE_PREFER &&
	    (strcmp(json_text(options, "channel_binding"), "require") == 0 ||
		json_text(options, "require_auth")[0] != '\0'))
		tls->mode = SSLMODE_REQUIRE;
	if (tls->mode == SSLMODE_PREFER)
		return;
	/*
	 * Prefer a relative path, as other nodes may have different data
	 * directories.
	 */
	if (replication_tls_set(tls, SETTING_SSLROOTCERT,
		relative != NULL ? relative : root, errmsg) != 0)
		not_kept(use, "sslrootcert=%s will no longer be used: %s", root,
		    errmsg);
	/* With sslmode=require, libpq ignores a missing root certificate. */
	if (tls->mode == SSLMODE_REQUIRE &&
	    access(postgres_tls_root(&standby, false, path), F_OK) != 0)
		memset(tls->rootcert, 0, sizeof(tls->rootcert));
	if (replication_tls_strength(tls) < replication_tls_strength(&use->tls))
		return;
	use->tls = *tls;
	snprintf(use->evidence, sizeof(use->evidence),
	    "streams with sslmode=%s%s", sslmode_name(tls->mode),
	    replication_tls_strength(tls) > tls->mode ?
		" and a root certificate" :
		"");
}

void
tls_in_use_read_conninfo(struct tls_in_use *use, const struct postgres *pg,
    const char *conninfo)
{
	json_t *options = parse_conninfo(conninfo);
	const char *value;
	size_t i;

	if (options == NULL) {
		not_kept(use,
		    "primary_conninfo cannot be parsed, so failoverd will "
		    "ignore any sslmode that it specifies");
		return;
	}
	read_mode(use, pg, options);
	for (i = 0; i < sizeof(lost_options) / sizeof(lost_options[0]); i++) {
		value = json_text(options, lost_options[i].name);
		if (value[0] != '\0' &&
		    (lost_options[i].value == NULL ||
			strcasecmp(value, lost_options[i].value) == 0))
			not_kept(use,
			    "%s=%s in primary_conninfo will no longer be used: "
			    "%s",
			    lost_options[i].name, value,
			    lost_options[i].instead);
	}
	json_decref(options);
}

/*
 * Prints the TLS options of the running walreceiver, including those from its
 * environment or a service file.  pg_stat_wal_receiver shows the values
 * unquoted, so quotes are added here.
 */
static void
put_receiver_options(const struct postgres *pg, struct text_buffer *out)
{
	char errmsg[ERRMSG_MAX];
	PGconn *conn = postgres_connect(pg, SESSION_SUPERUSER, errmsg);
	PGresult *result = sql_query(conn,
	    "SELECT m[1], m[2] FROM "
	    "pg_stat_get_wal_receiver(), regexp_split_to_table(conninfo, "
	    "' (?=[a-z_]+=)') AS o, regexp_match(o, "
	    "'^(ssl[a-z_]*|channel_binding|"
	    "gssencmode|require_auth)=(.*)') AS m WHERE m IS NOT NULL AND "
	    "octet_length(conninfo) < 1023",
	    NULL, errmsg); /* not truncated */
	int row;

	for (row = 0; row < PQntuples(result); row++) {
		text_add(out, " %s=", PQgetvalue(result, row, 0));
		text_add_quoted(out, QUOTE_CONNINFO,
		    PQgetvalue(result, row, 1));
	}
	PQclear(result);
	PQfinish(conn);
}

static void
read_standby(struct tls_in_use *use, const struct postgres *pg)
{
	struct text_buffer running = { 0 };
	char conninfo[CONNINFO_SIZE];

	put_receiver_options(pg, &running);
	postgres_user_value(pg, "primary_conninfo", "", conninfo,
	    sizeof(conninfo));
	tls_in_use_read_conninfo(use, pg,
	    running.len > 0 ? running.text : conninfo);
	free(running.text);
}

/* ---- the whole server ---- */

json_t *
tls_in_use_describe(const struct postgres *pg)
{
	struct tls_in_use use = { .not_kept = json_array() };
	char errmsg[ERRMSG_MAX], *text;
	json_t *object;

	if (postgres_access_read(pg->user_hba_file, pg->major, &text, errmsg) ==
	    0)
		tls_in_use_read_hba(&use, text);
	free(text);
	if (postgres_is_standby_configured(pg))
		read_standby(&use, pg);
	object = replication_tls_json(&use.tls);
	json_object_set_new(object, "evidence", json_string(use.evidence));
	json_object_set_new(object, "not_kept", use.not_kept);
	return object;
}

void
tls_in_use_adopt_primary(const struct postgres *pg, bool mode_given,
    struct replication_tls *tls, struct findings *findings)
{
	json_t *use = tls_in_use_describe(pg), *line;
	char why[ERRMSG_MAX] = "that sslmode was specified with --set";
	struct postgres adopted = *pg;
	size_t i;

	json_array_foreach(json_object_get(use, "not_kept"), i, line)
		finding_warn(findings, NULL, "%s", json_string_value(line));
	adopted.tls = *tls;
	adopted.tls.mode = replication_tls_from_json(use).mode;
	if (adopted.tls.mode > tls->mode && !mode_given &&
	    postgres_tls_check_files(&adopted, why) == 0) {
		*tls = adopted.tls;
		finding_note(findings,
		    "PostgreSQL %s, so " SETTING_SSLMODE " becomes %s",
		    json_text(use, "evidence"), sslmode_name(tls->mode));
	} else if (adopted.tls.mode > tls->mode)
		finding_warn(findings, TLS_HINT_PAGE,
		    "PostgreSQL %s, but members will use sslmode=%s: %s",
		    json_text(use, "evidence"), sslmode_name(tls->mode), why);
	json_decref(use);
}
