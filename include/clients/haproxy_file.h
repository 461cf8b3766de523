/*
 * haproxy_file.h - generates the configuration file that "failoverctl haproxy"
 * prints.
 */
#ifndef FAILOVERCTL_HAPROXY_FILE_H
#define FAILOVERCTL_HAPROXY_FILE_H

#include <stdint.h>
#include <stdio.h>

#include "core/limits.h"

#define HAPROXY_NETWORKS_MAX 64
#define HAPROXY_NETWORK_SIZE 64

/*
 * Finds the first pg_hba.conf rule that admits a host other than loopback
 * without a password or certificate.
 */
#define SQL_TRUSTING_RULE                                                      \
	"SELECT concat_ws(' ', type, array_to_string(database, ','),"          \
	"  array_to_string(user_name, ','), address, netmask, auth_method)"    \
	" FROM pg_hba_file_rules()"                                            \
	" WHERE type <> 'local' AND auth_method IN ('trust', 'ident')"         \
	"  AND (lower(address) = 'localhost'"                                  \
	"   OR (address LIKE '127.%' AND netmask LIKE '255.%')"                \
	"   OR (address = '::1' AND netmask = repeat('ffff:', 7) || 'ffff'))"  \
	"  IS NOT TRUE LIMIT 1"

/*
 * Clients wait while HAProxy retries a port that refuses them.  Nobody can listen on
 * port 0, which only a rule can name; it must be the first content rule of a section.
 * HAProxy would not pause after an error that connect() reports at once, as for a
 * Unix socket.  HOLD cannot clash with the name of a node, which is in lower case.
 */
#define HAPROXY_HOLD_LINES                                                     \
	"\t# Without a server, clients wait while port 0 is retried.\n"        \
	"\ttcp-request content set-dst-port int(0)\n"                          \
	"\tserver HOLD 127.0.0.1:+0 backup\n"

/* A host and port.  An IPv6 address is stored without brackets. */
struct haproxy_endpoint {
	char host[ADDRESS_MAX_LEN + 1];
	long port;
};

struct haproxy_server {
	const char *name;
	struct haproxy_endpoint postgres;
	/* the agent's HTTP address; an empty host means PostgreSQL's host */
	struct haproxy_endpoint http;
};

/*
 * The contents of an HAProxy configuration.  The caller must have validated all
 * strings, because they are written to the file without quoting.
 */
struct haproxy_file {
	const char *cluster;
	char cluster_id[33]; /* in hex */
	int64_t detect_ms;
	/*
	 * address on which clients reach the primary; standbys use the next
	 * port
	 */
	struct haproxy_endpoint listen;
	unsigned network_count, server_count;
	char networks[HAPROXY_NETWORKS_MAX][HAPROXY_NETWORK_SIZE];
	struct haproxy_server servers[MEMBERS_MAX];
};

void haproxy_file_print(FILE *out, const struct haproxy_file *file);

#endif
