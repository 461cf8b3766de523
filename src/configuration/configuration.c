/*
 * configuration.c - the cluster-wide PostgreSQL configuration, as a JSON
 * document.
 *
 * Names and values are validated whenever a document is loaded, so that no
 * setting can inject a line or an include directive into postgresql.conf.
 */
#include "configuration/configuration.h"

#include <ctype.h>
#include <openssl/sha.h>
#include <string.h>

#include "core/texts.h"
#include "host/postgres_setting.h"
#include "lib/fail.h"
#include "lib/json_text.h"

static const char hex_digits[] = "0123456789abcdef";

json_t *
configuration_scope(const json_t *document, const char *part, const char *scope)
{
	return json_object_get(json_object_get(document, part), scope);
}

const char *
configuration_value(const json_t *document, const char *scope, const char *name)
{
	return json_string_value(json_object_get(configuration_scope(document,
						     "settings", scope),
	    name));
}

const char *
configuration_value_for(const json_t *document, const char *node,
    const char *name)
{
	const char *value = configuration_value(document, node, name);

	return value != NULL ?
	    value :
	    configuration_value(document, CONFIGURATION_ALL, name);
}

void
configuration_set(json_t *document, const char *scope, const char *name,
    const char *value)
{
	json_t *scopes = json_child(document, "settings");
	json_t *values = json_child(scopes, scope);

	if (value != NULL)
		json_object_set_new(values, name, json_string(value));
	else
		json_object_del(values, name);
	if (json_object_size(values) == 0)
		json_object_del(scopes, scope);
}

/* ---- names and values ---- */

static bool
is_name(const char *name)
{
	const size_t len = strlen(name);

	return len > 0 && len <= CONFIGURATION_NAME_MAX &&
	    strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789_.") == len &&
	    postgres_include_kind(name) == INCLUDE_NONE;
}

int
configuration_check_syntax(const char *name, const char *value, char *errmsg)
{
	if (!is_name(name))
		return fail(errmsg, "there is no setting \"%.200s\"", name);
	if (strlen(value) > CONFIGURATION_VALUE_MAX)
		return fail(errmsg, "the value of %s is longer than %d bytes",
		    name, CONFIGURATION_VALUE_MAX);
	for (; *value != '\0'; value++)
		if (iscntrl((unsigned char)*value) && *value != '\t')
			return fail(errmsg,
			    "the value of %s contains a line break or another "
			    "control character",
			    name);
	return 0;
}

/* ---- the document as text ---- */

char *
configuration_dump(const json_t *document)
{
	return json_dumps(document,
	    JSON_COMPACT | JSON_SORT_KEYS | JSON_ENSURE_ASCII);
}

static void
take_back(json_t *document)
{
	const char *scope, *name;
	json_t *values, *value;

	json_object_foreach(json_object_get(document, "before_restart"), scope,
	    values)
		json_object_foreach(values, name, value) {
			configuration_set(document, scope, name,
			    json_string_value(value));
			json_object_del(configuration_scope(document, "resets",
					    scope),
			    name);
		}
	json_object_del(document, "before_restart");
	json_object_del(document, "changes");
}

static int
check_document(const json_t *document, char *errmsg)
{
	const char *scope, *name;
	json_t *values, *value;

	if (json_number_of(document, "format") != CONFIGURATION_FORMAT)
		return fail(errmsg,
		    "the configuration is in a format that this version of "
		    "failoverd does not support");
	json_object_foreach(json_object_get(document, "settings"), scope,
	    values)
		json_object_foreach(values, name, value)
			if (configuration_check_syntax(name,
				json_text(values, name), errmsg) != 0)
				return -1;
	return 0;
}

json_t *
configuration_load(const char *text, const struct configuration_id *id,
    char *errmsg)
{
	uint8_t digest[CONFIGURATION_DIGEST_LEN];
	json_t *document;

	SHA256((const unsigned char *)text, strlen(text), digest);
	if (memcmp(digest, id->digest, sizeof(digest)) != 0) {
		fail(errmsg,
		    "the configuration is damaged: its checksum does not match "
		    "its contents");
		return NULL;
	}
	document = json_loads(text, 0, NULL);
	if (id->taken_back)
		take_back(document);
	if (check_document(document, errmsg) == 0)
		return document;
	json_decref(document);
	return NULL;
}

/* ---- digests ---- */

char *
configuration_digest(const char *text, char hex[CONFIGURATION_HEX_SIZE])
{
	uint8_t digest[CONFIGURATION_DIGEST_LEN];

	SHA256((const unsigned char *)text, strlen(text), digest);
	return text_hex(hex, digest, CONFIGURATION_DIGEST_LEN);
}

json_t *
configuration_id_json(const struct configuration_id *id)
{
	char hex[CONFIGURATION_HEX_SIZE];

	return json_pack("{s:I,s:s,s:b}", "version", (json_int_t)id->version,
	    "digest", text_hex(hex, id->digest, CONFIGURATION_DIGEST_LEN),
	    "taken_back", id->taken_back);
}

bool
configuration_id_parse(const json_t *json, struct configuration_id *id)
{
	const char *hex = json_text(json, "digest");
	size_t i;

	memset(id, 0, sizeof(*id));
	if (strlen(hex) != CONFIGURATION_HEX_SIZE - 1 ||
	    hex[strspn(hex, hex_digits)] != '\0')
		return false;
	for (i = 0; hex[i] != '\0'; i++)
		id->digest[i / 2] = (uint8_t)(id->digest[i / 2] << 4 |
		    (strchr(hex_digits, hex[i]) - hex_digits));
	id->version = (uint64_t)json_number_of(json, "version");
	id->taken_back = json_flag(json, "taken_back");
	return true;
}

/* ---- files in any encoding ---- */
