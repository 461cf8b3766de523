/*
 * gateway_conf.c - the keys of a gateway, from its file and the environment.
 */
#include "gateway_conf.h"

#include <libconfig.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/shorten.h"
#include "core/texts.h"
#include "core/typed.h"
#include "lib/conf_text.h"
#include "lib/fail.h"
#include "lib/path.h"
#include "lib/spelling.h"

#define PREFIX	   "FAILOVERD_GATEWAY_"
#define SEPARATORS ",; \t\r\n\"'"

struct gateway_key {
	const char *name;
	size_t offset, size;
	/* This may change text, which has room for CONF_LIST_MAX bytes. */
	int (*read)(const struct gateway_key *key, char *text, void *value,
	    char *errmsg);
	const char *characters;
	unsigned max;
};

static int
read_text(const struct gateway_key *key, char *text, void *value, char *errmsg)
{
	const char *bad = key->characters != NULL ?
	    text + strspn(text, key->characters) :
	    "";
	char character[CHARACTER_TEXT_MAX];

	if (*bad != '\0')
		return fail(errmsg, "must not contain %s",
		    conf_text_character(bad, character));
	if (strlen(text) >= key->size)
		return fail(errmsg, "must not be longer than %zu bytes",
		    key->size - 1);
	shorten_copy(value, key->size, text);
	return 0;
}

static int
read_name(const struct gateway_key *key, char *text, void *value, char *errmsg)
{
	return typed_name(text, value) == 0 ?
	    0 :
	    fail(errmsg, "\"%s\" is not the name of a %s", text, key->name);
}

static int
read_secret(const struct gateway_key *key, char *text, void *value,
    char *errmsg)
{
	return secret_normalize(text, errmsg) != 0 ?
	    -1 :
	    read_text(key, text, value, errmsg);
}

static int
read_number(const struct gateway_key *key, char *text, void *value,
    char *errmsg)
{
	int64_t number;

	if (typed_number(text, &number) != 0 || number < 1 || number > key->max)
		return fail(errmsg, "\"%s\" is not a number from 1 to %u", text,
		    key->max);
	*(unsigned *)value = (unsigned)number;
	return 0;
}

static int
read_flag(const struct gateway_key *key, char *text, void *value, char *errmsg)
{
	(void)key;
	return typed_flag(text, value) == 0 ?
	    0 :
	    fail(errmsg, "\"%s\" is neither true nor false", text);
}

/* A port alone must not open the gateway to other hosts. */
static int
read_listen(const struct gateway_key *key, char *text, void *value,
    char *errmsg)
{
	const bool is_port = text[strspn(text, "0123456789")] == '\0';

	(void)key;
	return conf_read_address(PATH_FORMAT("%s%s",
				     is_port ? "127.0.0.1:" : "", text),
	    "5432", true, value, errmsg);
}

static int
read_list(const struct gateway_key *key, char *text, void *value, char *errmsg)
{
	const bool has_peers = strcmp(key->name, "peers") == 0;
	char entry[ADDRESS_MAX_LEN + 1], *word, *rest;
	unsigned count = 0;

	*(char *)value = '\0';
	for (; (word = strtok_r(text, SEPARATORS, &rest)) != NULL;
	     text = NULL) {
		if (has_peers &&
		    conf_read_address(word, "7432", false, entry, errmsg) != 0)
			return -1;
		if (!has_peers && !ip_is_network(word))
			return fail(errmsg,
			    "\"%s\" is not a network, such as 10.0.1.0/24",
			    word);
		if (!has_peers)
			shorten_format(entry, sizeof(entry), "%s%s", word,
			    strchr(word, '/') != NULL	  ? "" :
				strchr(word, ':') != NULL ? "/128" :
							    "/32");
		if (++count > key->max ||
		    !text_append(value, key->size, "%s ", entry))
			return fail(errmsg,
			    "must not have more than %u entries", key->max);
	}
	return 0;
}

#define KEY(member, ...)                                                       \
	{                                                                      \
		(#member), offsetof(struct gateway_conf, member),              \
		    sizeof(((struct gateway_conf *)0)->member),                \
		    .read = __VA_ARGS__                                        \
	}
static const struct gateway_key keys[] = {
	KEY(cluster, read_name),
	KEY(peers, read_list, .max = CONF_PEERS_MAX),
	KEY(secret, read_secret),
	KEY(cluster_key, read_text, .characters = "0123456789abcdef"),
	KEY(name, read_text, .characters = GATEWAY_NAME_CHARACTERS),
	KEY(listen, read_listen),
	KEY(allow, read_list, .max = 64),
	KEY(read_port, read_number, .max = UINT16_MAX),
	KEY(direct_port, read_number, .max = UINT16_MAX),
	KEY(health_port, read_number, .max = UINT16_MAX),
	KEY(max_clients, read_number, .max = 100000),
	KEY(max_host_clients, read_number, .max = 100000),
	KEY(pool, read_flag),
	KEY(pool_require_tls, read_flag),
	KEY(pool_reset, read_flag),
	KEY(pool_size, read_number, .max = GATEWAY_POOL_MAX),
	KEY(state_dir, read_text, .characters = GATEWAY_NAME_CHARACTERS "/+"),
};

/* An empty value counts as unset, because templates leave them so. */
static int
set_key(struct gateway_conf *conf, const char *where, const char *typed,
    const char *given, char *errmsg)
{
	const struct gateway_key *key = keys;
	char name[64], text[CONF_LIST_MAX], why[ERRMSG_MAX];

	typed_key(typed, name, sizeof(name));
	for (size_t i = 1; i < COUNT_OF(keys); i++)
		if (text_distance(name, keys[i].name) <
		    text_distance(name, key->name))
			key = &keys[i];
	if (strcmp(name, key->name) != 0)
		return fail(errmsg,
		    "%s: a gateway has no key \"%s\"; the nearest is \"%s\"",
		    where, name, key->name);
	shorten_copy(text, sizeof(text), given);
	for (char *at = text; (at = strpbrk(at, "\t\r\n")) != NULL;)
		*at = ' ';
	if (typed_bare(text)[0] != '\0' &&
	    key->read(key, text, (char *)conf + key->offset, why) != 0)
		return fail(errmsg, "%s: key \"%s\": %s", where, name, why);
	return 0;
}

static void
append_scalar(char text[CONF_LIST_MAX], const config_setting_t *setting)
{
	const int type = config_setting_type(setting);
	const char *word = "?";

	if (type == CONFIG_TYPE_STRING)
		word = config_setting_get_string(setting);
	else if (type == CONFIG_TYPE_BOOL)
		word = config_setting_get_bool(setting) ? "true" : "false";
	if (type == CONFIG_TYPE_INT)
		text_join(text, CONF_LIST_MAX, " ", "%d",
		    config_setting_get_int(setting));
	else
		text_join(text, CONF_LIST_MAX, " ", "%s", word);
}

static int
read_file(struct gateway_conf *conf, const char *path, char *errmsg)
{
	const config_setting_t *setting;
	config_t config;
	int result;

	if (access(path, R_OK) != 0)
		return fail(errmsg,
		    "could not read file \"%s\": %m; \"failoverctl gateway "
		    "config\" prints such a file",
		    path);
	result = conf_text_parse(path, &config, errmsg);
	for (unsigned i = 0; result == 0 &&
	     (setting = config_setting_get_elem(config_root_setting(&config),
		  i)) != NULL;
	     i++) {
		char text[CONF_LIST_MAX] = "";

		if (config_setting_is_scalar(setting))
			append_scalar(text, setting);
		for (int k = 0; k < config_setting_length(setting); k++)
			append_scalar(text,
			    config_setting_get_elem(setting, (unsigned)k));
		result = set_key(conf,
		    PATH_FORMAT("%s:%u", path,
			config_setting_source_line(setting)),
		    config_setting_name(setting), text, errmsg);
	}
	config_destroy(&config);
	return result;
}

static int
read_environment(struct gateway_conf *conf, char *errmsg)
{
	/* Kubernetes sets the last two for a service named failoverd-gateway. */
	static const char *const others[] = { PREFIX "SECRET=",
		PREFIX "SECRET_FILE=", PREFIX "SERVICE_", PREFIX "PORT_" };
	char secret[SECRET_TEXT_MAX];

	for (char **entry = environ; *entry != NULL; entry++) {
		const char *value = strchr(*entry, '='), *variable;

		if (!text_starts(*entry, PREFIX) || value == NULL ||
		    text_starts(value, "=tcp://") ||
		    text_starts_with_any(*entry, others, COUNT_OF(others)))
			continue;
		variable = PATH_FORMAT("%.*s", (int)(value - *entry), *entry);
		if (set_key(conf, variable, variable + strlen(PREFIX),
			value + 1, errmsg) != 0)
			return -1;
	}
	if (secret_from_environment(GATEWAY_SECRET_VARIABLE, secret, errmsg) !=
	    0)
		return -1;
	return set_key(conf, GATEWAY_SECRET_VARIABLE, "secret", secret, errmsg);
}

static int
check_ports(const struct gateway_conf *conf, char *errmsg)
{
	const unsigned ports[] = { conf->port, conf->read_port,
		conf->pool ? conf->direct_port : 0, conf->health_port };

	for (size_t i = 0; i < COUNT_OF(ports); i++)
		for (size_t k = 0; k < i; k++)
			if (ports[i] > UINT16_MAX ||
			    (ports[i] != 0 && ports[i] == ports[k]))
				return fail(errmsg,
				    "port %u is too high or is used twice; see "
				    "the keys listen, "
				    "read_port, direct_port and health_port",
				    ports[i]);
	return 0;
}

static int
complete_addresses(struct gateway_conf *conf, char *errmsg)
{
	char host[ADDRESS_MAX_LEN + 1], port[8];

	if (conf_split_address(conf->listen, "5432", host, sizeof(host), port,
		sizeof(port), errmsg) != 0)
		return -1;
	if (!ip_address_parse(typed_is(host, "localhost") ? "127.0.0.1" : host,
		&conf->host))
		return fail(errmsg,
		    "key \"listen\": \"%s\" is not an IP address", host);
	conf->is_shared = !ip_is_loopback(conf->host.text);
	if (conf->is_shared && conf->allow[0] == '\0')
		return fail(errmsg,
		    "listening on %s needs the key \"allow\" with the clients' "
		    "networks, "
		    "because pg_hba.conf will see only the gateway's address",
		    host);
	if (!conf->is_shared && conf->allow[0] != '\0')
		return fail(errmsg,
		    "the key \"allow\" needs the key \"listen\" with an "
		    "address that other hosts can reach");
	text_append(conf->allow, sizeof(conf->allow), "127.0.0.0/8 ::1/128 ");
	conf->port = (unsigned)strtol(port, NULL, 10);
	if (conf->read_port == 0)
		conf->read_port = conf->port + 1;
	if (conf->direct_port == 0 || !conf->pool)
		conf->direct_port = conf->port + (conf->pool ? 2 : 0);
	conf->is_wildcard = strcmp(conf->host.text, "0.0.0.0") == 0 ||
	    strcmp(conf->host.text, "::") == 0;
	/* No two gateways on a host can have the same direct_port. */
	shorten_copy(conf->pool_host, sizeof(conf->pool_host),
	    conf->is_shared ?
		PATH_FORMAT("127.86.%u.%u", conf->direct_port / 256,
		    conf->direct_port % 256) :
		conf->host.text);
	return check_ports(conf, errmsg);
}

/* A load balancer may bring all clients from one address, so the others get more. */
static int
complete_limits(struct gateway_conf *conf, char *errmsg)
{
	conf->all_clients = conf->max_clients;
	if (conf->max_host_clients == 0) {
		conf->max_host_clients = conf->max_clients;
		conf->all_clients += conf->is_shared ?
		    (conf->max_clients + 9) / 10 :
		    0;
	}
	if (conf->max_host_clients > conf->max_clients)
		return fail(errmsg,
		    "key \"max_host_clients\" must not be above max_clients, "
		    "which is %u",
		    conf->max_clients);
	if (conf->pool_require_tls && !conf->pool)
		return fail(errmsg,
		    "the key \"pool_require_tls\" needs the key \"pool\"; on "
		    "other ports, pg_hba.conf demands TLS");
	return 0;
}

/* The package gives the gateway a copy of the user's file. */
static const char *
find_secret_file(const struct gateway_conf *conf, const char *path)
{
	const char *original = secret_variable("FAILOVERD_ORIGINAL_FILE");

	if (conf->secret[0] == '\0')
		return secret_variable(PREFIX "SECRET_FILE");
	return original[0] != '\0' ? original : path;
}

int
gateway_conf_load(struct gateway_conf *conf, const char *path, char *errmsg)
{
	*conf = (struct gateway_conf){ .listen = "127.0.0.1:5432",
		.pool_reset = true,
		.pool_size = 20,
		.max_clients = 4000 };
	(void)gethostname(conf->name, sizeof(conf->name) - 1);
	conf->name[strspn(conf->name, GATEWAY_NAME_CHARACTERS)] = '\0';
	if (set_key(conf, "STATE_DIRECTORY", "state_dir",
		secret_variable("STATE_DIRECTORY"), errmsg) != 0 ||
	    (path != NULL && read_file(conf, path, errmsg) != 0))
		return -1;
	shorten_copy(conf->secret_file, sizeof(conf->secret_file),
	    find_secret_file(conf, path));
	if (read_environment(conf, errmsg) != 0)
		return -1;
	for (size_t i = 0; i < 3; i++)
		if (*((char *)conf + keys[i].offset) == '\0')
			return fail(errmsg,
			    "%s: key \"%s\" is missing; \"failoverctl gateway "
			    "config\" prints a whole file",
			    path != NULL ? path : "environment", keys[i].name);
	if (conf->name[0] == '\0')
		shorten_copy(conf->name, sizeof(conf->name), "gateway");
	if (conf->state_dir[0] == '\0')
		shorten_format(conf->state_dir, sizeof(conf->state_dir),
		    "/var/lib/failover-gateway/%s", conf->cluster);
	if (conf->state_dir[0] != '/')
		return fail(errmsg,
		    "key \"state_dir\": \"%s\" is not an absolute path",
		    conf->state_dir);
	if (strlen(conf->cluster_key) % (GATEWAY_KEY_SIZE - 1) != 0)
		return fail(errmsg, "key \"cluster_key\" was cut short");
	return complete_addresses(conf, errmsg) != 0 ?
	    -1 :
	    complete_limits(conf, errmsg);
}
