/*
 * conf.c - failoverd.conf: the table of keys, and the reading of their values.
 *
 * Decides what a key may hold.  Must never guess: a key it does not know, a
 * wrong type and a value out of range are errors with file, line and key,
 * because a setting that is silently ignored is found out during a failover.
 */
#include "lib/conf.h"

#include <libconfig.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "conf_keys.h"
#include "conf_list.h"
#include "core/sites.h"
#include "core/texts.h"
#include "core/typed.h"
#include "lib/conf_text.h"
#include "lib/fail.h"
#include "lib/file.h"
#include "lib/log.h"

#define STATE_DIR_MAX	400	/* room for the names of the files inside */
#define TEXT_SIZE	CONF_LIST_MAX	/* of any one value */
#define VALUE_MAX	(CONF_PEERS_MAX * (ADDRESS_MAX_LEN + 2))
#define PEER_SEPARATORS	",; \t\r\n\"'"

#define AT(member)	offsetof(struct conf, member)
#define FIT(member)	(sizeof(((struct conf *)NULL)->member) - 1)

static const struct conf_key keys[] = {
	{ "cluster", TYPE_NAME, NULL, 1, NAME_MAX_LEN,
	    "name of the cluster, the same on every node", AT(cluster) },
	{ "node", TYPE_NAME, NULL, 1, NAME_MAX_LEN,
	    "name of this node, as it appears in its certificate", AT(node) },
	{ "listen", TYPE_AGENT, "0.0.0.0:7432", 1, ADDRESS_MAX_LEN,
	    "address to listen on for other agents (mutual TLS); \"[::]:7432\" "
	    "for IPv4 and IPv6", AT(listen) },
	{ "advertise", TYPE_AGENT, NULL, 1, ADDRESS_MAX_LEN,
	    "address at which other agents reach this one; may be a host name",
	    AT(advertise) },
	{ "peers", TYPE_PEERS, "", 0, CONF_PEERS_MAX,
	    "agents to contact, besides the members that the cluster lists",
	    AT(peers) },
	{ "join_secret_file", TYPE_PATH, "", 0, FIT(join_secret_file),
	    "file with the secret by which the peers form or join the cluster",
	    AT(join_secret_file) },
	{ "gateway_secret_file", TYPE_PATH, "", 0, FIT(gateway_secret_file),
	    "file with a secret of your own by which gateways follow the cluster",
	    AT(gateway_secret_file) },
	{ "pool_secret_file", TYPE_PATH, "", 0, FIT(pool_secret_file),
	    "the same for gateways that pool connections", AT(pool_secret_file) },
	{ "site", TYPE_SITE, "", 0, FIT(site),
	    "site that this node is given when it becomes a member", AT(site) },
	{ "create", TYPE_CHOICE, "auto", 1, FIT(create),
	    "whether empty peers create the cluster: yes, no, or auto for "
	    "three or more", AT(create) },
	{ "initial_config", TYPE_PATH, "", 0, FIT(initial_config),
	    "file for \"failoverctl config apply\", applied when the peers "
	    "create the cluster", AT(initial_config) },
	{ "backup_repository", TYPE_TEXT, "", 0, FIT(backup_repository),
	    "backup repository that is set up when the peers create the "
	    "cluster", AT(backup_repository) },
	{ "backup_credentials_file", TYPE_PATH, "", 0,
	    FIT(backup_credentials_file),
	    "file with the credentials of that repository's object store",
	    AT(backup_credentials_file) },
	{ "backup_key_file", TYPE_PATH, "", 0, FIT(backup_key_file),
	    "file with the key that encrypts that repository",
	    AT(backup_key_file) },
	{ "backup_options", TYPE_TAGS, "", 0, FIT(backup_options),
	    "pgBackRest options of that repository: \"region=eu-west-1, "
	    "process-max=4\"", AT(backup_options) },
	{ "postgresql.advertise", TYPE_POSTGRES, NULL, 1, ADDRESS_MAX_LEN,
	    "address at which standbys and clients reach PostgreSQL",
	    AT(pg_advertise) },
	{ "postgresql.data_dir", TYPE_PATH, NULL, 1, 400,
	    "the data directory", AT(data_dir) },
	{ "postgresql.config_file", TYPE_PATH, "", 0, FIT(config_file),
	    "path of postgresql.conf; if empty, "
	    "/etc/postgresql/VERSION/NAME/postgresql.conf for a Debian "
	    "cluster, otherwise the file in data_dir", AT(config_file) },
	{ "postgresql.bin_dir", TYPE_PATH, "", 0, 400,
	    "directory of the PostgreSQL binaries; if empty, it is found from "
	    "the version in data_dir/PG_VERSION, or else through PATH",
	    AT(bin_dir) },
	{ "postgresql.user", TYPE_TEXT, "postgres", 1, FIT(pg_user),
	    "superuser role for the agent's sessions (Unix socket, peer "
	    "authentication)",
	    AT(pg_user) },
	{ "postgresql.passfile", TYPE_PATH, "", 0, FIT(passfile),
	    "password file, if the Unix socket requires a password (mode 0600)",
	    AT(passfile) },
	{ "postgresql.log_file", TYPE_PATH, "", 0, FIT(log_file),
	    "file for PostgreSQL's stdout and stderr; if empty, "
	    "/var/log/postgresql/postgresql-VERSION-NAME.log for a Debian "
	    "cluster, otherwise state_dir/postgresql.log", AT(log_file) },
	{ "postgresql.listen_addresses", TYPE_TEXT, "", 0,
	    FIT(listen_addresses),
	    "if empty, the value in postgresql.conf is used",
	    AT(listen_addresses) },
	{ "postgresql.socket_dir", TYPE_PATH, "", 0, FIT(socket_dir),
	    "if empty, the value in postgresql.conf is used", AT(socket_dir) },
	{ "state_dir", TYPE_PATH, "/var/lib/failoverd", 1, STATE_DIR_MAX,
	    "directory for the agent's state and secrets (mode 0700); must not "
	    "be inside data_dir", AT(state_dir) },
	{ "run_dir", TYPE_PATH, "/run/failoverd", 1, FIT(run_dir),
	    "directory for control.sock and guard.sock; must survive a restart "
	    "of the agent",
	    AT(run_dir) },
	{ "control_group", TYPE_WORD, "", 0, FIT(control_group),
	    "group that may use failoverctl, besides root and the agent's user",
	    AT(control_group) },
	{ "http", TYPE_HTTP, "127.0.0.1:8008", 0, ADDRESS_MAX_LEN,
	    "address for health checks, metrics and the read-only web UI; "
	    "empty disables them",
	    AT(http) },
	{ "http_names", TYPE_NAMES, "", 0, FIT(http_names),
	    "additional host names for /ui, /cluster and /metrics",
	    AT(http_names) },
	{ "http_clusters", TYPE_CLUSTERS, "", 0, FIT(http_clusters),
	    "clusters to list in the web UI; for each cluster, give the HTTP "
	    "addresses of its agents",
	    AT(http_clusters) },
	{ "tags", TYPE_TAGS, "", 0, FIT(tags),
	    "tags for health checks with ?tag_NAME=VALUE: \"region=eu, "
	    "noloadbalance\"", AT(tags) },
	{ "watchdog", TYPE_PATH, "", 0, FIT(watchdog),
	    "watchdog device, e.g. \"/dev/watchdog\" (needs a udev rule for "
	    "the agent's user)",
	    AT(watchdog) },
	{ "log_level", TYPE_LEVEL, "info", 1, FIT(log_level),
	    "log level: error, warning, info or debug; \"failoverctl set\" "
	    "changes it at run time",
	    AT(log_level) },
	{ "known_hosts", TYPE_PATH, "/var/lib/failoverd/known_hosts", 1,
	    FIT(known_hosts),
	    "file of SSH host keys, read in addition to ~/.ssh/known_hosts; by "
	    "default in state_dir",
	    AT(known_hosts) },
	{ "authorized_keys", TYPE_PATH, "", 0, FIT(authorized_keys),
	    "file in which \"failoverctl rotate ssh-key\" replaces the SSH "
	    "key; if empty, ~/.ssh/authorized_keys", AT(authorized_keys) },
	{ "hooks", TYPE_PATH, "", 0, 400,
	    "directory of programs to run on cluster events; if empty, none "
	    "are run",
	    AT(hooks) },
};

#define KEY_COUNT	(sizeof(keys) / sizeof(keys[0]))

static char *
slot(struct conf *conf, const struct conf_key *key)
{
	return (char *)conf + key->offset;
}

const char *
conf_key_value(const struct conf *conf, const struct conf_key *key)
{
	return (const char *)conf + key->offset;
}

static const struct conf_key *
find_key(const char *path)
{
	char name[64];

	typed_key(path, name, sizeof(name));
	for (size_t i = 0; i < KEY_COUNT; i++) {
		if (strcmp(keys[i].path, name) == 0)
			return &keys[i];
	}
	return NULL;
}

/* Says where such a key belongs, if there is one. */
static int
refuse_key(const char *path, char *errmsg)
{
	char inside[128];
	const char *dot = strchr(path, '.');

	snprintf(inside, sizeof(inside), "postgresql.%.100s", path);
	if (find_key(inside) != NULL)
		return fail(errmsg, "unknown key \"%s\"; it belongs in the "
		    "group: postgresql: { %s = \"...\"; };", path, path);
	if (dot != NULL && find_key(dot + 1) != NULL)
		return fail(errmsg, "unknown key \"%s\"; \"%s\" belongs "
		    "outside the \"postgresql\" group", path, dot + 1);
	if (find_key(PATH_FORMAT("%.100s_file", path)) != NULL)
		return fail(errmsg, "unknown key \"%s\"; name a file with the "
		    "key \"%s_file\"", path, path);
	return fail(errmsg, "unknown key \"%s\"; \"failoverd -T\" lists the "
	    "node-local keys, and \"failoverctl config set\" changes cluster "
	    "settings", path);
}

const char *
conf_key_in_group(const struct conf_key *key)
{
	const char *dot = strchr(key->path, '.');

	return dot == NULL ? NULL : dot + 1;
}

bool
conf_is_name(const char *name)
{
	size_t len = strlen(name);

	if (len == 0 || len > NAME_MAX_LEN || name[0] < 'a' || name[0] > 'z')
		return false;
	for (size_t i = 1; i < len; i++) {
		if (strchr("abcdefghijklmnopqrstuvwxyz0123456789-",
		    name[i]) == NULL)
			return false;
	}
	return true;
}

/* Absolute, and nothing in it that makes two spellings of one place. */
static int
check_path(const char *path, char *errmsg)
{
	size_t len = strlen(path);

	if (path[0] != '/')
		return fail(errmsg, "\"%s\" is not an absolute path", path);
	if (strstr(path, "/../") != NULL ||
	    (len >= 3 && strcmp(path + len - 3, "/..") == 0))
		return fail(errmsg, "\"%s\" must not contain \"..\"", path);
	return 0;
}

/* "DB_1" could be db-1. */
static int
refuse_name(const char *text, char *errmsg)
{
	char form[NAME_MAX_LEN + 2], *p;

	typed_word(text, form, sizeof(form));
	for (p = form; *p != '\0'; p++)
		if (strchr("_. ", *p) != NULL)
			*p = '-';
	return fail(errmsg, "\"%s\" is not a valid name: use a letter, then at "
	    "most %d of a-z, 0-9 and \"-\"%s%s%s", text, NAME_MAX_LEN - 1,
	    conf_is_name(form) ? "; write \"" : "", conf_is_name(form) ?
	    form : "", conf_is_name(form) ? "\"" : "");
}

static int
read_http(const char *text, char *value, char *errmsg)
{
	bool on;

	if (typed_is(text, "none") || (typed_flag(text, &on) == 0 && !on)) {
		value[0] = '\0';
		return 0;
	}
	if (strncasecmp(text, "https:", 6) == 0)
		return fail(errmsg, "\"%s\" is not supported: health checks "
		    "use plain HTTP", text);
	if (text[strspn(text, "0123456789")] == '\0')
		return fail(errmsg, "\"%s\" is a port without a host; write "
		    "\"127.0.0.1:%s\" for local access only, or \"0.0.0.0:%s\" "
		    "to allow other hosts", text, text, text);
	return conf_read_address(text, PORT_HTTP, true, value, errmsg);
}

static int
read_choice(char *value, char *errmsg)
{
	bool on;

	if (typed_flag(value, &on) == 0)
		strcpy(value, on ? "yes" : "no");
	else if (typed_is(value, "auto"))
		strcpy(value, "auto");
	else
		return fail(errmsg, "\"%s\" is not one of auto, yes, no", value);
	return 0;
}

static int
check_tags(const char *text, char *errmsg)
{
	size_t name, len;

	for (;; text += len + 1) {
		text += strspn(text, " ");
		len = strcspn(text, ",");
		name = strspn(text, "abcdefghijklmnopqrstuvwxyz"
		    "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-.");
		if (name == 0 || (name < len && text[name + strspn(text +
		    name, " ")] != '=' && strspn(text + name, " ") !=
		    len - name))
			return fail(errmsg, "\"%.*s\" is not a valid tag; "
			    "write \"NAME=VALUE, NAME\"", (int)len, text);
		if (text[len] == '\0')
			return 0;
	}
}

/* What all kinds of values have to keep. */
static int
check_text(const struct conf_key *key, const char *text, char *errmsg)
{
	char character[CHARACTER_TEXT_MAX];
	size_t len = strlen(text);

	for (size_t i = 0; i < len; i++) {
		if ((unsigned char)text[i] < 0x20 || text[i] == 0x7f)
			return fail(errmsg, "must not contain control "
			    "characters");
		if ((unsigned char)text[i] >= 0x80 && key->type != TYPE_PATH &&
		    key->type != TYPE_TEXT && key->type != TYPE_TAGS)
			return fail(errmsg, "\"%s\" contains %s", text,
			    conf_text_character(text + i, character));
	}
	if (len < key->min && key->type != TYPE_PEERS)
		return fail(errmsg, "must not be empty");
	if (len > key->max && key->type != TYPE_PEERS)
		return fail(errmsg, "must not be longer than %zu bytes",
		    key->max);
	return 0;
}

/*
 * One value by its type, from what was typed to what is kept, which is no
 * longer but for a host in front of a port.  What needs other keys is in
 * conf_check().
 */
static int
read_value(const struct conf_key *key, const char *text,
    char value[TEXT_SIZE], char *errmsg)
{
	enum log_level level;
	size_t len;
	bool on;

	value[0] = '\0';
	if (check_text(key, text, errmsg) != 0)
		return -1;
	snprintf(value, TEXT_SIZE, "%s", text);
	if (text[0] == '\0' && key->type != TYPE_PEERS)
		return 0;
	/* A path may end in a blank, and text begin with one. */
	if (key->type != TYPE_TEXT ? text[0] != '/' :
	    strchr("\"'", text[strspn(text, " ")]) != NULL)
		typed_bare(value);
	switch (key->type) {
	case TYPE_NAME:
		return typed_name(text, value) == 0 ? 0 :
		    refuse_name(text, errmsg);
	case TYPE_AGENT:
	case TYPE_PEERS:
		return conf_read_address(text, PORT_AGENT, key->offset ==
		    AT(listen), value, errmsg);
	case TYPE_POSTGRES:
		return conf_read_address(text, PORT_POSTGRES, false, value,
		    errmsg);
	case TYPE_HTTP:
		return read_http(text, value, errmsg);
	case TYPE_PATH:
		if ((key->offset == AT(watchdog) || key->offset == AT(hooks)) &&
		    (typed_is(text, "none") ||
		    (typed_flag(text, &on) == 0 && !on))) {
			value[0] = '\0';
			return 0;
		}
		/* The value may be the secret itself, so it is not shown. */
		if (strstr(key->path, "secret") != NULL && value[0] != '/')
			return fail(errmsg, "must be the absolute path of a "
			    "file that contains the secret");
		/* A shell completes a directory with one. */
		for (len = strlen(value); len > 1 && value[len - 1] == '/'; )
			value[--len] = '\0';
		return value[0] != '\0' ? check_path(value, errmsg) : 0;
	case TYPE_WORD:
		if (strpbrk(value, " \"'\\/:,") != NULL)
			return fail(errmsg, "\"%s\" is not a single word",
			    text);
		return 0;
	case TYPE_LEVEL:
		if (log_level_parse(text, &level) != 0)
			return fail(errmsg, "\"%s\" is not one of error, "
			    "warning, info, debug", text);
		typed_word(text, value, TEXT_SIZE);
		return 0;
	case TYPE_SITE:
		return site_parse(text, value, errmsg);
	case TYPE_CHOICE:
		return read_choice(value, errmsg);
	case TYPE_TAGS:
		return check_tags(value, errmsg);
	case TYPE_TEXT:
		return 0;
	case TYPE_NAMES:
	case TYPE_CLUSTERS:
		break;
	}
	return fail(errmsg, "has an unknown type");
}

/* known_hosts stands in state_dir unless it was given. */
static void
default_of(const struct conf *conf, const struct conf_key *key, char *text,
    size_t size)
{
	if (key->offset == AT(known_hosts))
		snprintf(text, size, "%.*s/known_hosts", STATE_DIR_MAX,
		    conf->state_dir);
	else
		snprintf(text, size, "%s",
		    key->fallback == NULL ? "" : key->fallback);
}

bool
conf_key_is_default(const struct conf *conf, const struct conf_key *key)
{
	char text[CONF_PATH_MAX + 16];

	if (key->type == TYPE_PEERS)
		return conf->peer_count == 0;
	default_of(conf, key, text, sizeof(text));
	return strcmp(conf_key_value(conf, key), text) == 0;
}

static int
add_peer(struct conf *conf, const struct conf_key *key, const char *text,
    char *errmsg)
{
	char value[TEXT_SIZE], bracketed[ADDRESS_MAX_LEN + 16];

	if (conf->peer_count >= key->max)
		return fail(errmsg, "must not have more than %zu entries",
		    key->max);
	if (strlen(text) > ADDRESS_MAX_LEN)
		return fail(errmsg, "must not have entries longer than %d "
		    "bytes", ADDRESS_MAX_LEN);
	conf_add_brackets(text, PORT_AGENT, bracketed, sizeof(bracketed));
	if (read_value(key, bracketed, value, errmsg) != 0)
		return -1;
	/* conf_read_address() gave no more than fits. */
	strcpy(conf->peers[conf->peer_count++], value);
	return 0;
}

/* "a:7432, b:7432" as --conf gives it, or a list of JSON or YAML. */
static int
set_peers(struct conf *conf, const struct conf_key *key, const char *text,
    char *errmsg)
{
	char copy[VALUE_MAX], *save = NULL, *entry, *list;
	size_t len;

	if (strlen(text) >= sizeof(copy))
		return fail(errmsg, "is too long");
	snprintf(copy, sizeof(copy), "%s", text);
	conf->peer_count = 0;
	memset(conf->peers, 0, sizeof(conf->peers));
	list = typed_bare(copy);
	len = strlen(list);
	if (list[0] == '[' && list[len - 1] == ']' &&
	    (strchr(list, ']') == list + len - 1 ?
	    strpbrk(list, PEER_SEPARATORS) != NULL :
	    list[1 + strcspn(list + 1, "[]")] == '[')) {
		list[len - 1] = '\0';
		list++;
	}
	for (entry = strtok_r(list, PEER_SEPARATORS, &save); entry != NULL;
	    entry = strtok_r(NULL, PEER_SEPARATORS, &save)) {
		if (add_peer(conf, key, entry, errmsg) != 0)
			return -1;
	}
	return 0;
}

static bool
is_list(const struct conf_key *key)
{
	return key->type == TYPE_NAMES || key->type == TYPE_CLUSTERS;
}

static int
set_list(struct conf *conf, const struct conf_key *key, const char *text,
    char *errmsg)
{
	char kept[CONF_LIST_MAX];

	if (check_text(key, text, errmsg) != 0 || (key->type == TYPE_NAMES ?
	    conf_list_read_names : conf_list_read_clusters)(text, kept,
	    errmsg) != 0 || check_text(key, kept, errmsg) != 0)
		return -1;
	strncpy(slot(conf, key), kept, key->max + 1);
	return 0;
}

static int
set_value(struct conf *conf, const struct conf_key *key, const char *text,
    char *errmsg)
{
	const struct conf_key *known_hosts = find_key("known_hosts");
	bool follow = key->offset == AT(state_dir) &&
	    conf_key_is_default(conf, known_hosts);
	char value[TEXT_SIZE];

	if (is_list(key))
		return set_list(conf, key, text, errmsg);
	if (read_value(key, text, value, errmsg) != 0)
		return -1;
	memset(slot(conf, key), 0, key->max + 1);
	memcpy(slot(conf, key), value, strlen(value));
	if (conf_key_in_group(key) != NULL)
		conf->has_postgresql = true;
	if (key->offset == AT(join_secret_file))
		conf->has_join_secret = value[0] != '\0';
	if (follow)
		default_of(conf, known_hosts, conf->known_hosts,
		    sizeof(conf->known_hosts));
	return 0;
}

int
conf_set(struct conf *conf, const char *path, const char *text, char *errmsg)
{
	const struct conf_key *key = find_key(path);
	char inner[ERRMSG_MAX];
	int rc;

	if (key == NULL)
		return refuse_key(path, errmsg);
	if (key->type == TYPE_PEERS)
		rc = set_peers(conf, key, text, inner);
	else
		rc = set_value(conf, key, text, inner);
	if (rc != 0)
		return fail(errmsg, "key \"%s\": %s", key->path, inner);
	return 0;
}

void
conf_init(struct conf *conf)
{
	memset(conf, 0, sizeof(*conf));
	for (size_t i = 0; i < KEY_COUNT; i++) {
		if (keys[i].type != TYPE_PEERS && keys[i].fallback != NULL)
			memcpy(slot(conf, &keys[i]), keys[i].fallback,
			    strlen(keys[i].fallback) + 1);
	}
}

static const char *
type_name(const config_setting_t *setting)
{
	switch (config_setting_type(setting)) {
	case CONFIG_TYPE_GROUP:
		return "a group";
	case CONFIG_TYPE_LIST:
	case CONFIG_TYPE_ARRAY:
		return "a list";
	case CONFIG_TYPE_STRING:
		return "text";
	case CONFIG_TYPE_BOOL:
		return "a boolean";
	default:
		return "a number";
	}
}

static int
load_peers(struct conf *conf, const struct conf_key *key,
    config_setting_t *setting, char *errmsg)
{
	int type = config_setting_type(setting);

	if (type == CONFIG_TYPE_STRING)
		return set_peers(conf, key, config_setting_get_string(setting),
		    errmsg);
	if (type != CONFIG_TYPE_ARRAY && type != CONFIG_TYPE_LIST)
		return fail(errmsg, "must be a list like [ \"10.0.0.11:7432\" "
		    "], not %s", type_name(setting));
	for (int i = 0; i < config_setting_length(setting); i++) {
		config_setting_t *entry =
		    config_setting_get_elem(setting, (unsigned)i);

		if (config_setting_type(entry) != CONFIG_TYPE_STRING)
			return fail(errmsg, "must contain quoted strings, not "
			    "%s", type_name(entry));
		if (add_peer(conf, key, config_setting_get_string(entry),
		    errmsg) != 0)
			return -1;
	}
	return 0;
}

/* "listen = 7432" and "http = false" need no quotes to be understood. */
static const char *
text_of(config_setting_t *setting, const struct conf_key *key,
    char text[32])
{
	int type = config_setting_type(setting);

	if (type == CONFIG_TYPE_STRING)
		return config_setting_get_string(setting);
	if (type == CONFIG_TYPE_INT && (key->type == TYPE_AGENT ||
	    key->type == TYPE_POSTGRES || key->type == TYPE_HTTP)) {
		snprintf(text, 32, "%d", config_setting_get_int(setting));
		return text;
	}
	if (type == CONFIG_TYPE_BOOL && key->type == TYPE_CHOICE)
		return config_setting_get_bool(setting) ? "yes" : "no";
	return type == CONFIG_TYPE_BOOL && (key->type == TYPE_HTTP ||
	    key->type == TYPE_PATH) && !config_setting_get_bool(setting) ?
	    "off" : NULL;
}

static int
load_setting(struct conf *conf, config_setting_t *setting, const char *group,
    char *errmsg)
{
	char path[128], inner[ERRMSG_MAX], number[32], joined[CONF_LIST_MAX];
	const struct conf_key *key;
	const char *text;
	int rc;

	snprintf(path, sizeof(path), "%s%s", group,
	    config_setting_name(setting));
	key = find_key(path);
	/* The database has to start with a file that still has these keys. */
	if (strncasecmp(path, "pgbouncer", strlen("pgbouncer")) == 0) {
		text = config_setting_get_string(setting);
		conf->names_pgbouncer |= strcasestr(path, "admin") != NULL &&
		    text != NULL && text[0] != '\0';
		return 0;
	}
	if (key == NULL && typed_is(path, "postgresql"))
		return fail(errmsg, "key \"postgresql\": must be a group like "
		    "{ data_dir = \"...\"; }, not %s", type_name(setting));
	if (key == NULL)
		return refuse_key(path, errmsg);
	if (key->type == TYPE_PEERS)
		rc = load_peers(conf, key, setting, inner);
	else if (is_list(key) && (config_setting_is_array(setting) ||
	    config_setting_is_list(setting)))
		rc = conf_list_join(setting, joined, inner) != 0 ? -1 :
		    set_list(conf, key, joined, inner);
	else if ((text = text_of(setting, key, number)) == NULL)
		rc = fail(inner, "must be a quoted string, not %s",
		    type_name(setting));
	else
		rc = set_value(conf, key, text, inner);
	if (rc != 0)
		return fail(errmsg, "key \"%s\": %s", key->path, inner);
	return 0;
}

/* "Node" beside "node": libconfig takes them for two. */
static bool
stands_twice(config_setting_t *group, int number)
{
	char name[64], other[64];

	typed_key(config_setting_name(config_setting_get_elem(group,
	    (unsigned)number)), name, sizeof(name));
	for (int i = 0; i < number; i++)
		if (strcmp(name, typed_key(config_setting_name(
		    config_setting_get_elem(group, (unsigned)i)), other,
		    sizeof(other))) == 0)
			return true;
	return false;
}

static int
load_group(struct conf *conf, config_setting_t *group, bool is_root,
    const char *path, char *errmsg)
{
	char inner[ERRMSG_MAX];

	for (int i = 0; i < config_setting_length(group); i++) {
		config_setting_t *setting =
		    config_setting_get_elem(group, (unsigned)i);

		if (stands_twice(group, i))
			return fail(errmsg, "%s:%u: duplicate key \"%s\"",
			    path, config_setting_source_line(setting),
			    config_setting_name(setting));
		if (is_root && typed_is(config_setting_name(setting),
		    "postgresql") &&
		    config_setting_type(setting) == CONFIG_TYPE_GROUP) {
			conf->has_postgresql = true;
			if (load_group(conf, setting, false, path,
			    errmsg) != 0)
				return -1;
		} else if (load_setting(conf, setting,
		    is_root ? "" : "postgresql.", inner) != 0) {
			return fail(errmsg, "%s:%u: %s", path,
			    config_setting_source_line(setting), inner);
		}
	}
	return 0;
}

int
conf_read_over(struct conf *conf, const char *path, char *errmsg)
{
	config_t config;
	int rc = -1;

	if (strlen(path) >= sizeof(conf->file))
		return fail(errmsg, "the path of the configuration file is "
		    "longer than %zu bytes", sizeof(conf->file) - 1);
	memcpy(conf->file, path, strlen(path) + 1);
	if (conf_text_parse(path, &config, errmsg) == 0)
		rc = load_group(conf, config_root_setting(&config), true, path,
		    errmsg);
	config_destroy(&config);
	return rc;
}

int
conf_read(struct conf *conf, const char *path, char *errmsg)
{
	char inner[ERRMSG_MAX];

	conf_init(conf);
	if (conf_read_over(conf, path, errmsg) != 0)
		return -1;
	if (conf_check(conf, inner) != 0)
		return fail(errmsg, "%s: %s", path, inner);
	return 0;
}

/* ---- a file that is read again ---- */

static bool
same_value(const struct conf *a, const struct conf *b,
    const struct conf_key *key)
{
	unsigned i;

	if (key->type != TYPE_PEERS)
		return strcmp(conf_key_value(a, key),
		    conf_key_value(b, key)) == 0;
	for (i = 0; i < a->peer_count && i < b->peer_count; i++)
		if (strcmp(a->peers[i], b->peers[i]) != 0)
			return false;
	return a->peer_count == b->peer_count;
}

const struct conf_key *
conf_key_at(unsigned number)
{
	return number < KEY_COUNT ? &keys[number] : NULL;
}

const char *
conf_key_name(unsigned number)
{
	return number < KEY_COUNT ? keys[number].path : NULL;
}

const char *
conf_next_change(const struct conf *before, const struct conf *after,
    size_t *at)
{
	while (*at < KEY_COUNT) {
		const struct conf_key *key = &keys[(*at)++];

		if (!same_value(before, after, key))
			return key->path;
	}
	return NULL;
}

/* watchdog: of the next PostgreSQL that is started. */
static const char *const live_keys[] = { "log_level", "watchdog",
	"known_hosts", "authorized_keys", "hooks", "tags", "http_names",
	"http_clusters" };

bool
conf_is_live(const char *key)
{
	return text_is_among(key, live_keys, COUNT_OF(live_keys));
}

void
conf_take_live(struct conf *conf, const struct conf *after)
{
	const struct conf_key *key;
	size_t i;

	for (i = 0; i < sizeof(live_keys) / sizeof(live_keys[0]); i++) {
		key = find_key(live_keys[i]);
		memcpy(slot(conf, key), conf_key_value(after, key),
		    key->max + 1);
	}
}

/* Returns "" if FAILOVERD_STATE_DIR is not set, as outside the image. */
static const char *
single_path(void)
{
	static _Thread_local char path[CONF_PATH_MAX];
	const char *state_dir = getenv("FAILOVERD_STATE_DIR");
	char errmsg[ERRMSG_MAX];

	if (path[0] == '\0' && state_dir != NULL && state_dir[0] == '/' &&
	    path_store(path, state_dir, "single.conf", errmsg) != 0)
		path[0] = '\0';
	return path;
}

const char *
conf_default_path(const char *option)
{
	const char *path = option;

	if (path == NULL || path[0] == '\0')
		path = getenv("FAILOVERD_CONFIG");
	if (path != NULL && path[0] != '\0')
		return path;
	if (getenv("FAILOVERD_CLUSTER") == NULL &&
	    access(FAILOVERD_CONF_PATH, F_OK) != 0 &&
	    access(single_path(), F_OK) == 0)
		return single_path();
	return FAILOVERD_CONF_PATH;
}

bool
conf_is_single(const struct conf *conf)
{
	return single_path()[0] != '\0' && strcmp(conf->file, single_path()) == 0;
}

bool
conf_resumes_backups(const struct conf *conf)
{
	return (conf->has_join_secret || conf_is_single(conf)) &&
	    conf->backup_repository[0] != '\0' &&
	    strstr(conf->backup_repository, "://") == NULL;
}

bool
conf_takes_defaults(const struct conf *conf)
{
	return conf->has_join_secret || conf->uses_environment;
}
