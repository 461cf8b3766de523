/*
 * conf_check.c - checks that the keys of failoverd.conf fit together.
 */
#include "lib/conf.h"

#include <string.h>
#include <sys/un.h>

#include "conf_keys.h"
#include "core/texts.h"
#include "lib/fail.h"
#include "lib/path.h"

/* Copies a path with "//" and "/./" taken out and no "/" at the end. */
static void
plain_path(const char *path, char *plain, size_t size)
{
	size_t len = 0;

	while (*path != '\0' && len + 1 < size) {
		if (path[0] == '/' && (path[1] == '/' || path[1] == '\0'))
			path++;
		else if (text_starts(path, "/./") || strcmp(path, "/.") == 0)
			path += 2;
		else
			plain[len++] = *path++;
	}
	plain[len] = '\0';
}

static bool
is_inside(const char *path, const char *dir)
{
	char a[CONF_PATH_MAX], b[CONF_PATH_MAX];

	plain_path(path, a, sizeof(a));
	plain_path(dir, b, sizeof(b));
	return strcmp(a, b) == 0 || path_is_below(a, b);
}

/* An address that others dial cannot be a wildcard. */
static int
check_reachable(const char *path, const char *address, const char *default_port,
    char *errmsg)
{
	char host[ADDRESS_MAX_LEN + 1], port[8];

	if (address[0] == '\0')
		return 0;
	if (conf_split_address(address, default_port, host, sizeof(host), port,
		sizeof(port), errmsg) != 0)
		return -1;
	if (strcmp(host, "0.0.0.0") == 0 || strcmp(host, "::") == 0)
		return fail(errmsg,
		    "key \"%s\": \"%s\" is not an address that "
		    "other hosts can reach; specify the address or name of "
		    "this host",
		    path, address);
	return 0;
}

static int
check_outside(const struct conf *conf, const char *key, const char *path,
    char *errmsg)
{
	if (path[0] == '\0' || !is_inside(path, conf->data_dir))
		return 0;
	return fail(errmsg,
	    "key \"%s\": \"%s\" is inside data_dir \"%s\", where a clone would "
	    "remove it and a base backup would copy it",
	    key, path, conf->data_dir);
}

static int
check_directories(const struct conf *conf, char *errmsg)
{
	if (check_outside(conf, "state_dir", conf->state_dir, errmsg) != 0)
		return -1;
	if (is_inside(conf->data_dir, conf->state_dir))
		return fail(errmsg,
		    "key \"postgresql.data_dir\": \"%s\" is inside state_dir "
		    "\"%s\"",
		    conf->data_dir, conf->state_dir);
	if (check_outside(conf, "postgresql.passfile", conf->passfile,
		errmsg) != 0 ||
	    check_outside(conf, "postgresql.log_file", conf->log_file,
		errmsg) != 0 ||
	    check_outside(conf, "run_dir", conf->run_dir, errmsg) != 0)
		return -1;
	return check_outside(conf, "known_hosts", conf->known_hosts, errmsg);
}

int
conf_check(const struct conf *conf, char *errmsg)
{
	const size_t socket_max =
	    sizeof(((struct sockaddr_un *)NULL)->sun_path) - 1;
	const struct conf_key *key;

	for (unsigned i = 0; (key = conf_key_at(i)) != NULL; i++)
		if (key->fallback == NULL &&
		    conf_key_value(conf, key)[0] == '\0' &&
		    (strcmp(key->path, "cluster") == 0 ||
			!conf_takes_defaults(conf)) &&
		    (conf_key_in_group(key) == NULL || conf->has_postgresql))
			return fail(errmsg, "key \"%s\" is missing (%s)",
			    key->path, key->help);
	if (check_reachable("advertise", conf->advertise, PORT_AGENT, errmsg) !=
	    0)
		return -1;
	for (unsigned i = 0; i < conf->peer_count; i++) {
		if (check_reachable("peers", conf->peers[i], PORT_AGENT,
			errmsg) != 0)
			return -1;
	}
	if (strlen(conf->run_dir) + strlen("/control.sock") > socket_max)
		return fail(errmsg,
		    "key \"run_dir\": \"%s\" is too long for a "
		    "Unix-domain socket path (maximum %zu bytes in total)",
		    conf->run_dir, socket_max);
	if (!conf->has_postgresql)
		return 0;
	if (strlen(conf->socket_dir) + strlen("/.s.PGSQL.65535") > socket_max)
		return fail(errmsg,
		    "key \"postgresql.socket_dir\": \"%s\" is "
		    "too long for a Unix-domain socket path (maximum %zu bytes "
		    "in total)",
		    conf->socket_dir, socket_max);
	if (check_reachable("postgresql.advertise", conf->pg_advertise,
		PORT_POSTGRES, errmsg) != 0)
		return -1;
	return conf->data_dir[0] != '\0' ? check_directories(conf, errmsg) : 0;
}
