/*
 * conf_environment.c - puts a node's configuration together from its file, the
 * variables FAILOVERD_* and the defaults that it has stored.
 *
 * A complete file without a join secret must load whatever the environment holds,
 * because its owner may use these names for purposes of their own.
 */
#include "lib/conf.h"

#include <ctype.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/shorten.h"
#include "core/texts.h"
#include "core/typed.h"
#include "lib/conf_text.h"
#include "lib/fail.h"
#include "lib/file.h"
#include "lib/secret.h"
#include "lib/spelling.h"

#define PREFIX	      "FAILOVERD_"
#define VARIABLE_MAX  128
#define DEFAULTS_FILE "defaults.conf"

/* These have a variable, but are not keys. */
static const char *const other_names[] = { "config", "join_secret",
	"gateway_secret", "pool_secret", "postgresql" };

/* These patterns match what follows the prefix in variables of other programs. */
static const char *const foreign[] = {
	/* The agent sets these for its children. */
	"ARCHIVE_*", "BACKUP=*", "BODY=*", "HEALTH=*", "SUBJECT=*",
	/* The image's entry script sets this for the agent. */
	"SERVER_SETTINGS=*",
	/* Builds, the sandbox and the tests use these. */
	"BINDIR=*", "BUILD=*", "CACHE=*", "IMAGE=*", "LOGS=*", "NOTES=*",
	"PATIENCE=*", "PGBACKREST=*", "PROCESSORS=*", "SRC=*", "STANDSTILLS=*",
	"TEST_*", "VERSION=*",
	/* Kubernetes and Docker set these for a service named failoverd. */
	"*SERVICE_HOST=*", "*SERVICE_PORT*", "*PORT=*://*", "*PORT_[0-9]*",
	"*NAME=/*", "ENV_*", "*_ENV_*"
};

static const char *
variable_of(const char *key, char variable[VARIABLE_MAX])
{
	shorten_format(variable, VARIABLE_MAX, PREFIX "%s", key);
	for (char *at = variable; *at != '\0'; at++)
		*at = (char)(*at == '.' ? '_' : toupper((unsigned char)*at));
	return variable;
}

/* A name with a word too few or too many counts as two mistakes. */
static void
find_nearest(const char *name, char nearest[VARIABLE_MAX])
{
	const unsigned others = COUNT_OF(other_names);
	char typed[VARIABLE_MAX], variable[VARIABLE_MAX];
	const char *a = variable_of(name, typed) + strlen(PREFIX), *key;
	unsigned best = UINT_MAX;

	for (unsigned i = 0;
	     (key = i < others ? other_names[i] : conf_key_name(i - others)) !=
	     NULL;
	     i++) {
		const char *b = variable_of(key, variable) + strlen(PREFIX);
		unsigned cost = 100 * text_distance(a, b);

		if (cost > 200 &&
		    (strstr(a, b) != NULL || strstr(b, a) != NULL))
			cost = 200 + cost / 100;
		if (cost < best) {
			best = cost;
			variable_of(key, nearest);
		}
	}
}

int
conf_check_variables(char *errmsg)
{
	char name[VARIABLE_MAX], nearest[VARIABLE_MAX] = "";

	for (char **entry = environ; *entry != NULL; entry++) {
		bool is_ours = text_starts(*entry, PREFIX);

		for (size_t i = 0; is_ours && i < COUNT_OF(foreign); i++)
			is_ours = fnmatch(foreign[i], *entry + strlen(PREFIX),
				      0) != 0;
		if (!is_ours)
			continue;
		shorten_format(name, sizeof(name), "%.*s",
		    (int)strcspn(*entry, "="), *entry);
		find_nearest(name + strlen(PREFIX), nearest);
		if (strcmp(name, nearest) != 0)
			return fail(errmsg,
			    "unknown environment variable %s; the nearest "
			    "name is %s",
			    name, nearest);
	}
	return 0;
}

/* The variable of the group says whether the node has PostgreSQL. */
static int
set_group(struct conf *conf, const char *value, char *errmsg)
{
	conf->has_postgresql = true;
	if (!typed_is(value, "{}") &&
	    typed_flag(value, &conf->has_postgresql) != 0)
		return fail(errmsg, "must be \"on\", or \"off\" for a witness");
	if (!conf->has_postgresql)
		conf->data_dir[0] = conf->pg_advertise[0] = '\0';
	return 0;
}

/* An empty variable counts as unset, because templates leave them so. */
static int
take_variable(struct conf *conf, const char *key, char *errmsg)
{
	char variable[VARIABLE_MAX], value[CONF_LIST_MAX], why[ERRMSG_MAX];
	const char *given = secret_variable(variable_of(key, variable));
	const size_t len = strlen(given);

	if (len >= sizeof(value))
		return fail(errmsg, "%s is too long", variable);
	memcpy(value, given, len + 1);
	if (conf_text_normalize(variable, value, len, errmsg) != 0)
		return -1;
	for (char *at = value; (at = strpbrk(at, "\t\n")) != NULL;)
		*at = ' ';
	if (typed_bare(value)[0] == '\0')
		return 0;
	conf->uses_environment = true;
	if ((strcmp(key, "postgresql") == 0 ?
		    set_group(conf, value, why) :
		    conf_set(conf, key, value, why)) != 0)
		return fail(errmsg, "%s: %s", variable, why);
	return 0;
}

int
conf_take_environment(struct conf *conf, char *errmsg)
{
	if (secret_variable(JOIN_SECRET_VARIABLE)[0] != '\0' ||
	    secret_variable(JOIN_SECRET_VARIABLE "_FILE")[0] != '\0')
		conf->has_join_secret = conf->uses_environment = true;
	const char *admin = getenv(PREFIX "PGBOUNCER_ADMIN");

	conf->names_pgbouncer |= admin != NULL && admin[0] != '\0';
	for (unsigned i = 0; conf_key_name(i) != NULL; i++)
		if (take_variable(conf, conf_key_name(i), errmsg) != 0)
			return -1;
	return take_variable(conf, "postgresql", errmsg);
}

static void
note_overrides(const struct conf *file, const struct conf *conf,
    void (*note)(const char *))
{
	char variable[VARIABLE_MAX];
	struct conf plain;
	const char *key;

	if (!file->has_postgresql && conf->has_postgresql &&
	    secret_variable(PREFIX "POSTGRESQL")[0] == '\0')
		note(
		    "the file describes a witness, but the environment gives "
		    "this "
		    "node PostgreSQL; set " PREFIX
		    "POSTGRESQL to \"off\" or \"on\"");
	conf_init(&plain);
	for (size_t at = 0;
	     (key = conf_next_change(file, conf, &at)) != NULL;) {
		size_t same = at - 1;

		if (conf_next_change(&plain, file, &same) == key &&
		    secret_variable(variable_of(key, variable))[0] != '\0')
			note(
			    PATH_FORMAT("%s overrides the key \"%s\" of \"%s\"",
				variable, key, conf->file));
	}
}

/* Copies the keys that are stored, where to has no value for them. */
static void
copy_stored_keys(struct conf *to, const struct conf *from)
{
	if (to->node[0] == '\0')
		memcpy(to->node, from->node, sizeof(to->node));
	if (to->has_postgresql && to->data_dir[0] == '\0')
		memcpy(to->data_dir, from->data_dir, sizeof(to->data_dir));
}

int
conf_store_defaults(const struct conf *conf, char *errmsg)
{
	struct conf stored;

	if (!conf_takes_defaults(conf))
		return 0;
	conf_init(&stored);
	stored.has_postgresql = conf->has_postgresql;
	copy_stored_keys(&stored, conf);
	memcpy(stored.advertise, conf->advertise, sizeof(stored.advertise));
	memcpy(stored.pg_advertise, conf->pg_advertise,
	    sizeof(stored.pg_advertise));
	return conf_write(&stored, PATH_JOIN(conf->state_dir, DEFAULTS_FILE),
	    errmsg);
}

int
conf_store_data_dir(const char *state_dir, const char *data_dir, char *errmsg)
{
	const char *path = PATH_JOIN(state_dir, DEFAULTS_FILE);
	const int exists = file_exists(path, errmsg);
	struct conf stored;

	if (exists != 1)
		return exists;
	conf_init(&stored);
	if (conf_read_over(&stored, path, errmsg) != 0 ||
	    conf_set(&stored, "postgresql.data_dir", data_dir, errmsg) != 0)
		return -1;
	return conf_write(&stored, path, errmsg);
}

/* Members of control_group cannot enter state_dir, and need nothing from it. */
static int
take_stored(struct conf *conf, char *errmsg)
{
	const char *path = PATH_JOIN(conf->state_dir, DEFAULTS_FILE);
	char host[ADDRESS_MAX_LEN + 1];
	struct conf stored;

	if (!conf_takes_defaults(conf) || access(path, F_OK) != 0)
		return 0;
	conf_init(&stored);
	if (conf_read_over(&stored, path, errmsg) != 0)
		return -1;
	copy_stored_keys(conf, &stored);
	memcpy(conf->stored_advertise, stored.advertise,
	    sizeof(stored.advertise));
	(void)conf_split_address(stored.pg_advertise, "5432", host,
	    sizeof(host), conf->stored_pg_port, sizeof(conf->stored_pg_port),
	    errmsg);
	return 0;
}

/* A key may be missing because its variable is misspelt. */
static int
check_whole(const struct conf *conf, bool has_file, char *errmsg)
{
	char why[ERRMSG_MAX], misspelt[ERRMSG_MAX];

	if (conf_check(conf, why) == 0)
		return 0;
	if (conf_check_variables(misspelt) != 0)
		text_join(why, sizeof(why), "; ", "%s", misspelt);
	else if (!has_file && conf->cluster[0] == '\0')
		return fail(errmsg,
		    "file \"%s\" does not exist, and " PREFIX
		    "CLUSTER is not set",
		    conf->file);
	return fail(errmsg, "%s: %s", has_file ? conf->file : "environment",
	    why);
}

int
conf_load(struct conf *conf, const char *path, void (*note)(const char *),
    char *errmsg)
{
	char why[ERRMSG_MAX];
	const bool has_file = file_exists(path, why) != 0;
	struct conf file;
	int result;

	conf_init(&file);
	file.has_postgresql = !has_file;
	if (conf_read_over(&file, path, errmsg) != 0 && has_file)
		return -1;
	*conf = file;
	result = conf_take_environment(conf, errmsg);
	if (!has_file && !conf->uses_environment)
		return -1;
	/* The agent may have had variables that this program lacks. */
	if (conf_check(conf, why) != 0 &&
	    access(PATH_JOIN(conf->state_dir, DEFAULTS_FILE), F_OK) == 0)
		conf->uses_environment = true;
	if (result == 0)
		result = check_whole(conf, has_file, errmsg);
	if (!conf->has_join_secret && conf_check(&file, why) == 0 &&
	    (result != 0 || strcmp(file.cluster, conf->cluster) != 0 ||
		strcmp(file.node, conf->node) != 0)) {
		if (note != NULL)
			note(PATH_FORMAT("ignoring the environment: %s",
			    result != 0 ?
				errmsg :
				"it names another node or "
				"cluster than the configuration file"));
		*conf = file;
		return 0;
	}
	if (result == 0 && note != NULL)
		note_overrides(&file, conf, note);
	return result == 0 ? take_stored(conf, errmsg) : -1;
}
