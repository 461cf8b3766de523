/*
 * init_conf.c - reads the failoverd.conf of the first node, or writes one.
 */
#include "init.h"

#include <errno.h>
#include <libconfig.h>
#include <netdb.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "../argument.h"
#include "core/shorten.h"
#include "lib/file.h"
#include "lib/ip_address.h"
#include "membership/node_defaults.h"
#include "net/control.h"
#include "takeover/manager_account.h"

int
init_fail(struct init *init, int exit, const char *hint, const char *text)
{
	answer_set(&init->answer, exit, hint, "%s", text);
	return -1;
}

/* The agent changes its directory, so the path must be absolute. */
int
init_find_path(struct init *init)
{
	const char *path = conf_default_path(cli_value(init->cli, "-c"));
	char *here = path[0] == '/' ? NULL : getcwd(NULL, 0);
	int len = snprintf(init->path, sizeof(init->path), "%s%s%s",
	    here != NULL ? here : "", here != NULL ? "/" : "", path);

	free(here);
	if (len < (int)sizeof(init->path))
		return 0;
	return init_fail(init, EXIT_USAGE_ERROR, NULL,
	    "the path of the configuration file is too long");
}

/* Of the data, by whichever option; NULL: by none. */
static const char *
directory_given(const struct init *init)
{
	const struct cli *cli = init->cli;

	if (cli_has(cli, "--observe"))
		return cli_value(cli, "--observe");
	return cli_has(cli, "--adopt") ? cli_value(cli, "--adopt") :
					 cli_value(cli, "--data-dir");
}

/* The value of a key as the file has it, for an error message. */
static void
value_in_file(const struct init *init, const char *key, char *out, size_t size)
{
	const char *text;
	config_t config;

	snprintf(out, size, "another value");
	config_init(&config);
	if (config_read_file(&config, init->path) &&
	    config_lookup_string(&config, key, &text))
		snprintf(out, size, "\"%s\"", text);
	else if (config_lookup(&config, key) == NULL)
		snprintf(out, size, "the default");
	config_destroy(&config);
}

/* An option against the file that is there: both values, by name. */
static int
compare_key(struct init *init, const char *key, const char *value)
{
	struct conf changed;
	char errmsg[ERRMSG_MAX], have[CONF_PATH_MAX];
	char text[ERRMSG_MAX + 2 * CONF_PATH_MAX];

	memcpy(&changed, &init->conf, sizeof(changed));
	if (conf_set(&changed, key, value, errmsg) == -1)
		return init_fail(init, EXIT_USAGE_ERROR, NULL, errmsg);
	if (memcmp(&changed, &init->conf, sizeof(changed)) == 0)
		return 0;
	if (conf_takes_defaults(&init->conf))
		return init_fail(init, EXIT_USAGE_ERROR,
		    "Omit the option, or set the "
		    "key in the file or the environment and restart the agent. "
		    "\"failoverd -T\" shows its value.",
		    PATH_FORMAT("this "
				"node's key \"%s\" is not \"%s\"",
			key, value));
	value_in_file(init, key, have, sizeof(have));
	shorten_format(text, sizeof(text),
	    "\"%s\" exists and has %s for \"%s\", but "
	    "the command line specifies \"%s\"",
	    init->path, have, key, value);
	return init_fail(init, EXIT_USAGE_ERROR,
	    "Omit the option, or change the "
	    "configuration file.",
	    text);
}

/* The same for addresses, where a port may be left out on either side. */
static int
compare_address(struct init *init, const char *key, const char *value,
    const char *have, const char *default_port)
{
	char a[ADDRESS_MAX_LEN + 1], b[ADDRESS_MAX_LEN + 1];
	char errmsg[ERRMSG_MAX];

	if (value == NULL)
		return 0;
	if (argument_address(value, default_port, a, errmsg) == -1)
		return init_fail(init, EXIT_USAGE_ERROR, NULL, errmsg);
	if (argument_address(have, default_port, b, errmsg) == 0 &&
	    strcmp(a, b) == 0)
		return 0;
	return compare_key(init, key, a);
}

static int
compare_options(struct init *init)
{
	const struct cli *cli = init->cli;
	const char *data_dir = directory_given(init);
	const char *text;
	char key[128];
	unsigned i;

	if ((cli_has(cli, "--cluster") &&
		compare_key(init, "cluster", cli_value(cli, "--cluster")) ==
		    -1) ||
	    (cli_has(cli, "--node") &&
		compare_key(init, "node", cli_value(cli, "--node")) == -1) ||
	    compare_address(init, "advertise", cli_value(cli, "--advertise"),
		init->conf.advertise, PORT_AGENT) == -1 ||
	    compare_address(init, "postgresql.advertise",
		cli_value(cli, "--pg-advertise"), init->conf.pg_advertise,
		PORT_POSTGRES) == -1 ||
	    (data_dir != NULL &&
		compare_key(init, "postgresql.data_dir", data_dir) == -1))
		return -1;
	for (i = 0; (text = cli_value_at(cli, "--conf", i)) != NULL; i++) {
		text = argument_split(text, key, sizeof(key));
		if (compare_key(init, key, text) == -1)
			return -1;
	}
	return 0;
}

static int
set_given(struct init *init, const char *key, const char *value, char *errmsg)
{
	return value != NULL ? conf_set(&init->conf, key, value, errmsg) : 0;
}

static int
set_options(struct init *init, char *errmsg)
{
	const struct cli *cli = init->cli;
	const char *text = cli_value(cli, "--advertise");
	char address[ADDRESS_MAX_LEN + 1], key[128];

	if (set_given(init, "cluster", cli_value(cli, "--cluster"), errmsg) ==
		-1 ||
	    set_given(init, "node", cli_value(cli, "--node"), errmsg) == -1 ||
	    argument_address(text, PORT_AGENT, address, errmsg) == -1 ||
	    set_given(init, "advertise", address, errmsg) == -1 ||
	    (init->conf.peer_count == 0 &&
		set_given(init, "peers", address, errmsg) == -1) ||
	    set_given(init, "postgresql.data_dir", directory_given(init),
		errmsg) == -1)
		return -1;
	manager_keep_health_checks(&init->conf, true);
	for (unsigned i = 0; (text = cli_value_at(cli, "--conf", i)) != NULL;
	     i++) {
		text = argument_split(text, key, sizeof(key));
		if (set_given(init, key, text, errmsg) == -1)
			return -1;
	}
	return 0;
}

/* Without a port, --pg-advertise gets that of the default. */
static int
fill_defaults(struct init *init, char *errmsg)
{
	const char *given = cli_value(init->cli, "--pg-advertise");
	char address[ADDRESS_MAX_LEN + 1];
	struct conf *conf = &init->conf;

	conf->has_postgresql = true;
	if (given != NULL)
		conf->pg_advertise[0] = '\0';
	if (node_defaults_fill(conf, NULL, 0, errmsg) == -1)
		return -1;
	if (given != NULL &&
	    (argument_address(given, strrchr(conf->pg_advertise, ':') + 1,
		 address, errmsg) == -1 ||
		conf_set(conf, "postgresql.advertise", address, errmsg) == -1))
		return -1;
	return conf_check(conf, errmsg);
}

/* A name that was mistyped would be everybody's way to this node. */
static int
resolve(struct init *init, const char *address)
{
	char host[ADDRESS_MAX_LEN + 1], port[16], errmsg[ERRMSG_MAX];
	struct addrinfo *found = NULL;
	int error;

	if (argument_host_port(address, PORT_AGENT, host, sizeof(host), port,
		sizeof(port), errmsg) == -1)
		return init_fail(init, EXIT_USAGE_ERROR, NULL, errmsg);
	error = getaddrinfo(host, NULL, NULL, &found);
	if (error == 0) {
		freeaddrinfo(found);
		return 0;
	}
	shorten_format(errmsg, sizeof(errmsg),
	    "could not resolve \"%s\", the "
	    "advertised address of this node: %s",
	    host, gai_strerror(error));
	return init_fail(init, EXIT_REFUSED,
	    "Use a host name that all hosts can "
	    "resolve, or an IP address.",
	    errmsg);
}

/* A new configuration from the options. */
static int
build_conf(struct init *init)
{
	const struct cli *cli = init->cli;
	char errmsg[ERRMSG_MAX];

	node_defaults_begin(&init->conf);
	memcpy(init->conf.file, init->path, sizeof(init->path));
	if (!cli_has(cli, "--cluster") || !cli_has(cli, "--advertise"))
		return init_fail(init, EXIT_USAGE_ERROR,
		    "For example: failoverctl "
		    "init --cluster sales --node n1 --advertise 10.0.0.11",
		    "a new cluster needs --cluster and --advertise");
	if (set_options(init, errmsg) == -1 ||
	    fill_defaults(init, errmsg) == -1)
		return init_fail(init, EXIT_USAGE_ERROR, NULL, errmsg);
	return resolve(init, init->conf.advertise) == -1 ||
		resolve(init, init->conf.pg_advertise) == -1 ?
	    -1 :
	    0;
}

/* Does the environment stand for the file, as it does in a container? */
static bool
needs_no_file(struct init *init)
{
	char errmsg[ERRMSG_MAX];

	if (conf_load(&init->conf, init->path, NULL, errmsg) == -1)
		return false;
	return init->conf.has_join_secret || !cli_has(init->cli, "--cluster") ||
	    agent_pid(init->conf.run_dir) != -1;
}

/* Reads the file that is there, or writes a new one. */
int
init_settle_conf(struct init *init)
{
	char errmsg[ERRMSG_MAX];
	int error;

	if (needs_no_file(init) || access(init->path, F_OK) == 0) {
		if (conf_load(&init->conf, init->path, NULL, errmsg) == -1 ||
		    node_defaults_fill(&init->conf, NULL, 0, errmsg) == -1)
			return init_fail(init, EXIT_BAD_CONFIG, NULL, errmsg);
		return compare_options(init);
	}
	error = errno;
	if (error != ENOENT) {
		shorten_format(errmsg, sizeof(errmsg),
		    "could not access file "
		    "\"%s\": %s",
		    init->path, strerror(error));
		return init_fail(init,
		    error == EACCES ? EXIT_NOT_PERMITTED : EXIT_BAD_CONFIG,
		    NULL, errmsg);
	}
	if (build_conf(init) == -1)
		return -1;
	snprintf(init->cli->socket, sizeof(init->cli->socket),
	    "%s/control.sock", init->conf.run_dir);
	if (agent_pid(init->conf.run_dir) != -1)
		return init_fail(init, EXIT_REFUSED,
		    "Specify that agent's "
		    "configuration file with -c, or use another run_dir with "
		    "--conf run_dir=DIR.",
		    "another agent is already listening on the control socket "
		    "in run_dir");
	if (conf_write(&init->conf, init->path, errmsg) == -1)
		return init_fail(init, EXIT_REFUSED,
		    "The directory must exist and "
		    "be writable by this user. The package creates it; use -c "
		    "FILE for another location.",
		    errmsg);
	init->wrote = true;
	cli_note("wrote \"%s\"", init->path);
	return 0;
}
