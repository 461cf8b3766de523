/*
 * drift_settings.c - decides which settings are compared between two nodes, and
 * when two values are equal.
 *
 * The values come from the configuration files.  pg_settings would show the
 * overrides of the agent's own session, and would not show values that are
 * waiting for a restart.
 */
#include <fnmatch.h>
#include <stdio.h>
#include <string.h>

#include "configuration/configuration.h"
#include "configuration/drift.h"
#include "core/typed.h"
#include "host/postgres_value.h"
#include "lib/json_text.h"
#include "postgres/postgres_cluster_files.h"

#define VALUE_SIZE (CONFIGURATION_VALUE_MAX + 1)

enum {
	NAME,
	TEXT,
	TYPE,
	UNIT,
	BUILT_IN,
	OWN,
	WRONG
};

/*
 * pg_file_settings shows the same error for a value that needs a restart as for
 * an invalid value, so errors on postmaster settings are ignored.
 */
const char drift_settings_sql[] =
    "WITH files AS MATERIALIZED (SELECT * FROM pg_show_all_file_settings()"
    "  WHERE sourcefile <> $1)"
    " SELECT DISTINCT ON (1) lower(f.name), f.setting, s.vartype, s.unit,"
    "  s.boot_val, lower(f.name) IN (SELECT name FROM files"
    "   WHERE sourcefile LIKE '%/" POSTGRES_NODE_CONF
    "'),"
    "  f.error IS NOT NULL AND s.context IS DISTINCT FROM 'postmaster'"
    " FROM files f LEFT JOIN pg_show_all_settings() s ON lower(s.name) = "
    "lower(f.name)"
    " ORDER BY 1, f.seqno DESC";

static bool
matches(const char *name, const char *const *patterns)
{
	for (; *patterns != NULL; patterns++)
		if (fnmatch(*patterns, name, FNM_CASEFOLD) == 0)
			return true;
	return false;
}

bool
drift_is_trust_file(const char *name)
{
	return fnmatch("ssl_@(ca_file|crl_file|crl_dir)", name, FNM_EXTMATCH) ==
	    0;
}

static bool
is_compared(const char *name)
{
	static const char *const of_host[] = { "*_file", "*_directory", "*_dir",
		"*_keyfile", "*library_path", "extension_control_path",
		"unix_socket_*", "ssl_passphrase_command", "cluster_name",
		"bonjour*", "log_filename", "syslog_ident", "cron.host", NULL };
	/*
	 * Settings that depend on a node's role.  archive_mode is compared by a
	 * separate check.
	 */
	static const char *const of_role[] = { "recovery_*", "archive_mode",
		"archive_cleanup_command", "hot_standby_feedback",
		"max_standby_*", "wal_receiver_create_temp_slot", "failoverd.*",
		NULL };
	/*
	 * These settings are compared even though failoverd manages them,
	 * because it only raises them or leaves the user's value alone.
	 */
	static const char *const of_user[] = { "wal_level", "wal_keep_size",
		"max_*", "wal_*_timeout", "archive_library", NULL };

	if (drift_is_trust_file(name))
		return true;
	return !matches(name, of_host) && !matches(name, of_role) &&
	    (!postgres_is_owned_setting(name) || matches(name, of_user));
}

/* ---- normalizing values ---- */

static void
spell_string(const char *name, const char *text, char value[VALUE_SIZE])
{
	static const char *const lists[] = { "*_libraries", "search_path",
		"datestyle", "log_destination", "temp_tablespaces", NULL };
	static const char *const any_case[] = { "datestyle", "*timezone",
		"log_destination", NULL };
	const bool is_list = matches(name, lists);
	bool quoted = false;
	size_t len = 0;

	for (; *text != '\0' && len < VALUE_SIZE - 1; text++) {
		quoted ^= *text == '"';
		if (!is_list || quoted || *text != ' ')
			value[len++] = *text;
	}
	value[len] = '\0';
	if (matches(name, any_case))
		typed_word(value, value, VALUE_SIZE);
}

static char *
spell(const char *const *row, const char *text, char value[VALUE_SIZE])
{
	const char *type = row[TYPE] != NULL ? row[TYPE] : "string";
	const char *unit = row[UNIT] != NULL ? row[UNIT] : "";
	const int on = postgres_boolean(text);

	if (drift_is_trust_file(row[NAME]))
		snprintf(value, VALUE_SIZE, "%d", text[0] != '\0');
	else if (strcmp(type, "integer") == 0)
		snprintf(value, VALUE_SIZE, "%lld",
		    (long long)postgres_integer(text, unit));
	else if (strcmp(type, "real") == 0)
		snprintf(value, VALUE_SIZE, "%g", postgres_real(text, unit));
	else if (strcmp(type, "string") == 0)
		spell_string(row[NAME], text, value);
	else
		typed_word(on < 0 ? text :
			on	  ? "on" :
				    "off",
		    value, VALUE_SIZE);
	return value;
}

json_t *
drift_settings(int row_count, const char *const *rows)
{
	char value[VALUE_SIZE], built_in[VALUE_SIZE];
	json_t *settings = json_object();
	const char *fallback;

	for (; row_count > 0; row_count--, rows += DRIFT_SETTINGS_COLUMNS) {
		if (rows[NAME] == NULL || rows[TEXT] == NULL ||
		    rows[WRONG][0] == 't') {
			json_decref(settings);
			return NULL;
		}
		if (!is_compared(rows[NAME]))
			continue;
		fallback = rows[BUILT_IN] != NULL ? rows[BUILT_IN] : "";
		spell(rows, rows[TEXT], value);
		json_object_set_new(settings, rows[NAME],
		    json_pack("{s:o,s:o,s:o,s:b,s:b}", "text",
			control_text(rows[TEXT]), "value", control_text(value),
			"default", control_text(fallback), "is_default",
			strcmp(value, spell(rows, fallback, built_in)) == 0,
			"own", rows[OWN] != NULL && rows[OWN][0] == 't'));
	}
	return settings;
}

/* ---- comparing ---- */

/*
 * Compares one setting between two nodes.  Either model or other may be NULL,
 * which means that the node uses the default value.
 */
static void
compare_one(const char *name, const json_t *model, const json_t *other,
    json_t *differences)
{
	if (json_flag(model, "own") || json_flag(other, "own"))
		return;
	if (model == NULL || other == NULL ?
		json_flag(model, "is_default") ||
		    json_flag(other, "is_default") :
		strcmp(json_text(model, "value"), json_text(other, "value")) ==
			0 ||
		    strcmp(json_text(model, "text"),
			json_text(other, "text")) == 0)
		return;
	json_object_set_new(differences, name,
	    json_pack("{s:s,s:s}", "from",
		other != NULL ? json_text(other, "text") :
				json_text(model, "default"),
		"to",
		model != NULL ? json_text(model, "text") :
				json_text(other, "default")));
}

void
drift_compare_settings(json_t *model, json_t *other, json_t *differences)
{
	const char *name;
	json_t *setting;

	if (model == NULL || other == NULL)
		return;
	json_object_foreach(model, name, setting)
		compare_one(name, setting, json_object_get(other, name),
		    differences);
	json_object_foreach(other, name, setting)
		if (json_object_get(model, name) == NULL)
			compare_one(name, NULL, setting, differences);
}
