/*
 * cmd_haproxy.c - failoverctl haproxy: prints an HAProxy configuration that
 * gives clients a single address for the cluster.
 *
 * PostgreSQL sees HAProxy's address instead of the client's.  This command must
 * therefore never print a configuration that would let other hosts connect
 * without a password.
 */
#include <arpa/inet.h>
#include <netdb.h>
#include <stdlib.h>
#include <string.h>

#include "../cli.h"
#include "clients/haproxy_file.h"
#include "core/shorten.h"
#include "lib/ip_address.h"
#include "lib/json_text.h"
#include "net/control.h"

/*
 * Resolves a host name to one numeric address, preferring non-loopback
 * addresses and then IPv4.  Returns false if the host has no address.
 */
static bool
resolve(const char *host, int flags, char address[ADDRESS_MAX_LEN + 1])
{
	const struct addrinfo hints = { .ai_socktype = SOCK_STREAM,
		.ai_flags = flags };
	struct addrinfo *found, *each;
	char text[INET6_ADDRSTRLEN];
	int best = 0, rank;

	if (getaddrinfo(host, NULL, &hints, &found) != 0)
		return false;
	for (each = found; each != NULL; each = each->ai_next) {
		if (getnameinfo(each->ai_addr, each->ai_addrlen, text,
			sizeof(text), NULL, 0, NI_NUMERICHOST) != 0 ||
		    strchr(text, '%') != NULL)
			continue;
		rank = (ip_is_loopback(text) ? 1 : 3) +
		    (each->ai_family == AF_INET);
		if (rank > best) {
			best = rank;
			shorten_copy(address, ADDRESS_MAX_LEN + 1, text);
		}
	}
	freeaddrinfo(found);
	return best > 0;
}

/* ---- parsing the options; the read functions return an exit status ---- */

static int
read_networks(struct cli *cli, const char *list, struct haproxy_file *file)
{
	list += strspn(list, ", \t");
	do {
		const size_t len = strcspn(list, ", \t");
		char *network;

		if (file->network_count == HAPROXY_NETWORKS_MAX)
			return cli_fail(cli, EXIT_USAGE_ERROR, NULL,
			    "--allow accepts at most %d networks",
			    HAPROXY_NETWORKS_MAX);
		network = file->networks[file->network_count++];
		shorten_format(network, HAPROXY_NETWORK_SIZE, "%.*s", (int)len,
		    list);
		if (len >= HAPROXY_NETWORK_SIZE || !ip_is_network(network))
			return cli_fail(cli, EXIT_USAGE_ERROR,
			    "Use a form such as 10.0.1.0/24, 10.0.1.7 or "
			    "fd00:1::/64.",
			    "--allow: \"%s\" is not a network", network);
		list += len + strspn(list + len, ", \t");
	} while (*list != '\0');
	return EXIT_DONE;
}

static int
read_listen(struct cli *cli, const char *typed, struct haproxy_endpoint *listen)
{
	char address[ADDRESS_MAX_LEN + 1], host[ADDRESS_MAX_LEN + 1], port[8];
	char errmsg[ERRMSG_MAX];

	if (conf_read_address(typed, "5432", true, address, errmsg) != 0 ||
	    conf_split_address(address, "5432", host, sizeof(host), port,
		sizeof(port), errmsg) != 0)
		return cli_fail(cli, EXIT_USAGE_ERROR, NULL, "--listen: %s",
		    errmsg);
	if (!resolve(host, 0, listen->host))
		return cli_fail(cli, EXIT_USAGE_ERROR,
		    "Give an IP address of the host that runs HAProxy.",
		    "--listen: could not resolve \"%s\"", host);
	listen->port = strtol(port, NULL, 10);
	/*
	 * The generated configuration needs port 1 to be closed, and uses the
	 * port after this one for the standbys.
	 */
	if (listen->port == 1 || listen->port == UINT16_MAX)
		return cli_fail(cli, EXIT_USAGE_ERROR,
		    "HAProxy also needs the following port number, for "
		    "connections to the standbys.",
		    "--listen: the port must be between 2 and 65534");
	return EXIT_DONE;
}

static int
read_options(struct cli *cli, struct haproxy_file *file)
{
	const char *listen = cli_value(cli, "--listen"), *list;
	int status = read_listen(cli, listen != NULL ? listen : "127.0.0.1",
	    &file->listen);
	unsigned i;

	for (i = 0; status == EXIT_DONE &&
	     (list = cli_value_at(cli, "--allow", i)) != NULL;
	     i++)
		status = read_networks(cli, list, file);
	if (status != EXIT_DONE)
		return status;
	if (!ip_is_loopback(file->listen.host) && file->network_count == 0)
		return cli_fail(cli, EXIT_USAGE_ERROR,
		    "Specify the clients' network, for example --allow "
		    "10.0.1.0/24. To change only the port, use a loopback "
		    "address, for example --listen 127.0.0.1:6000.",
		    "--listen needs --allow, because pg_hba.conf will see only "
		    "the address of HAProxy");
	if (ip_is_loopback(file->listen.host) && file->network_count > 0)
		return cli_fail(cli, EXIT_USAGE_ERROR, NULL,
		    "--allow needs --listen with an address that other hosts "
		    "can reach");
	return EXIT_DONE;
}

/* ---- checking the nodes; these functions return an exit status ---- */

static int
find_postgres(struct cli *cli, const char *host, bool shared,
    struct haproxy_server *server)
{
	char *address = server->postgres.host;

	if (!resolve(host, 0, address))
		return cli_fail(cli, EXIT_CANNOT_TELL, NULL,
		    "could not resolve \"%s\", the address of %s", host,
		    server->name);
	if (!ip_is_loopback(address))
		return EXIT_DONE;
	/*
	 * Debian resolves a host's own name to 127.0.1.1.  In that case, write
	 * the name into the configuration and let the application's host
	 * resolve it.  This is safe because HAProxy serves only local clients
	 * there, which gain no extra access through a loopback address.
	 */
	if (!shared && strcasecmp(host, "localhost") != 0 &&
	    !resolve(host, AI_NUMERICHOST, address)) {
		shorten_copy(address, sizeof(server->postgres.host), host);
		return EXIT_DONE;
	}
	return cli_fail(cli, EXIT_REFUSED,
	    "pg_hba.conf would treat every client as local. Correct "
	    "postgresql.advertise in that node's failoverd.conf, or correct "
	    "the host name's entry in /etc/hosts.",
	    "the address of %s, \"%s\", is a loopback address", server->name,
	    host);
}

static int
find_http(struct cli *cli, const json_t *facts, struct haproxy_server *server)
{
	const char *http = json_text(facts, "http");
	const char *bound = json_text(facts, "listens"), *fault = NULL;
	const bool ipv6 = strchr(server->postgres.host, ':') != NULL;
	char host[ADDRESS_MAX_LEN + 1], port[8], hint[ERRMSG_MAX];

	if (conf_split_address(http, "8008", host, sizeof(host), port,
		sizeof(port), hint) != 0) {
		shorten_copy(port, sizeof(port), "8008");
		fault = "is turned off";
	} else if (bound[0] == '\0')
		return cli_fail(cli, EXIT_REFUSED,
		    "See that agent's log for the reason.",
		    "HAProxy would be unable to check %s: its agent is not "
		    "listening on \"%s\"",
		    server->name, http);
	else if (ip_is_loopback(bound))
		fault = "listens on loopback only";
	else if (ipv6 && strcmp(bound, "0.0.0.0") == 0)
		fault = "listens on IPv4 only";
	if (fault != NULL) {
		shorten_format(hint, sizeof(hint),
		    "Add the line http = \"%s:%s\"; to failoverd.conf on %s, "
		    "replacing any existing http line. Then run \"failoverctl "
		    "agent-restart\" on that node.",
		    ipv6 ? "[::]" : "0.0.0.0", port, server->name);
		return cli_fail(cli, EXIT_REFUSED, hint,
		    "HAProxy would be unable to check %s: its HTTP server %s",
		    server->name, fault);
	}
	server->http.port = strtol(port, NULL, 10);
	if (strcmp(bound, "0.0.0.0") != 0 && strcmp(bound, "::") != 0)
		shorten_copy(server->http.host, sizeof(server->http.host),
		    bound);
	return EXIT_DONE;
}

static int
add_server(struct cli *cli, const json_t *node, struct haproxy_file *file)
{
	struct haproxy_server *server = &file->servers[file->server_count++];
	const bool shared = !ip_is_loopback(file->listen.host);
	SCOPED_ANSWER struct answer answer = { 0 };
	const json_t *facts;
	int status;

	server->name = json_text(node, "name");
	server->postgres.port = (long)json_number_of(node, "port");
	if (json_flag(node, "observed"))
		return cli_fail(cli, EXIT_REFUSED,
		    "Run failoverctl adopt first.",
		    "%s is only observed (monitored but not managed), so its "
		    "agent does not answer health checks",
		    server->name);
	status = find_postgres(cli, json_text(node, "host"), shared, server);
	if (status != EXIT_DONE)
		return status;
	status = cli_call(cli, "haproxy",
	    json_pack("{s:s,s:b}", "node", server->name, "hba", shared), NULL,
	    &answer);
	facts = answer_data(&answer);
	if (status != EXIT_DONE)
		status = cli_fail(cli, EXIT_CANNOT_TELL,
		    "Every data node must be up. Run failoverctl status "
		    "--verbose.",
		    "could not query %s: %s", server->name,
		    answer_text(&answer));
	else if (json_text(facts, "trusting_rule")[0] != '\0')
		status = cli_fail(cli, EXIT_REFUSED,
		    "Change the rule's method to scram-sha-256, or run HAProxy "
		    "on each application host without --listen.",
		    "this rule in pg_hba.conf on %s could let any client of "
		    "HAProxy connect without a password: %s",
		    server->name, json_text(facts, "trusting_rule"));
	else
		status = find_http(cli, facts, server);
	if (file->cluster_id[0] == '\0')
		shorten_copy(file->cluster_id, sizeof(file->cluster_id),
		    json_text(facts, "cluster_id"));
	file->detect_ms = json_number_of(facts, "detect_ms");
	return status;
}

static void
print_connection_hint(const struct haproxy_endpoint *listen)
{
	if (ip_is_loopback(listen->host))
		cli_note(
		    "Run HAProxy with this file on each application host. "
		    "Connect to %s:%ld,\n"
		    "or to port %ld for a standby.",
		    strcmp(listen->host, "::1") == 0 ? "[::1]" : listen->host,
		    listen->port, listen->port + 1);
	else
		cli_note(
		    "Run HAProxy with this file, and allow its host in "
		    "pg_hba.conf. Connect to port %ld\n"
		    "of that host, or to port %ld for a standby.",
		    listen->port, listen->port + 1);
}

static int
cmd_haproxy(struct cli *cli)
{
	struct haproxy_file file = { 0 };
	SCOPED_ANSWER struct answer answer = { 0 };
	json_t *nodes, *node;
	int status;
	size_t i;

	if (cli->json)
		return cli_fail(cli, EXIT_USAGE_ERROR, NULL,
		    "\"failoverctl haproxy\" does not support --format json");
	status = read_options(cli, &file);
	if (status != EXIT_DONE)
		return status;
	cli_call(cli, "status", NULL, NULL, &answer);
	nodes = json_object_get(answer_data(&answer), "nodes");
	if (json_array_size(nodes) == 0)
		return cli_finish(cli, &answer);
	file.cluster = json_text(answer_data(&answer), "cluster");
	/*
	 * Continue after an error, so that the problems of all nodes are
	 * reported at once.
	 */
	json_array_foreach(nodes, i, node)
		if (i < MEMBERS_MAX &&
		    strcmp(json_text(node, "role"), "witness") != 0) {
			const int result = add_server(cli, node, &file);

			status = status != EXIT_DONE ? status : result;
		}
	if (status == EXIT_DONE) {
		haproxy_file_print(stdout, &file);
		print_connection_hint(&file.listen);
	}
	return status;
}

static const struct option_rule haproxy_options[] = {
	{ "--listen", "ADDRESS",
	    .help = "address on which HAProxy accepts clients (default: "
		    "127.0.0.1:5432)" },
	{ "--allow", "NETWORK", .repeatable = true,
	    .help = "network from which clients on other hosts may connect to "
		    "HAProxy" },
	{ 0 }
};

const struct cli_command command_haproxy = {
	.name = "haproxy",
	.run = cmd_haproxy,
	.usage = "[--listen ADDRESS] [--allow NETWORK]",
	.help = "print an HAProxy configuration that follows the primary",
	.example = "haproxy --listen 127.0.0.1:6432",
	.about =
	    "Save the output as /etc/haproxy/haproxy.cfg on each application "
	    "host. HAProxy then forwards port 5432 to the primary, and the "
	    "next port to a standby. Run the command again after adding a "
	    "node.",
	.options = haproxy_options,
};
