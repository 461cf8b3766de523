/*
 * gateway_conf.h - the keys of a gateway, from its file and the environment.
 */
#ifndef FAILOVER_GATEWAY_CONF_H
#define FAILOVER_GATEWAY_CONF_H

#include "clients/gateway_message.h"
#include "lib/ip_address.h"
#include "lib/path.h"
#include "lib/secret.h"

/* Lists have one blank after each entry.  No text needs quoting for a proxy. */
struct gateway_conf {
	char cluster[NAME_MAX_LEN + 1], name[GATEWAY_NAME_MAX + 1];
	char peers[CONF_PEERS_MAX * (ADDRESS_MAX_LEN + 1) + 1];
	char secret[SECRET_TEXT_MAX], cluster_key[GATEWAY_KEY_SIZE];
	char listen[ADDRESS_MAX_LEN + 1], allow[4096];
	char state_dir[80]; /* The paths of sockets in it must fit sun_path. */
	unsigned read_port, direct_port, health_port, pool_size, max_clients;
	unsigned max_host_clients;
	bool pool, pool_require_tls, pool_reset;

	char secret_file
	    [PATH_BUFFER_SIZE]; /* or "" if a variable has the secret */

	/* These follow from listen. */
	struct ip_address host;
	unsigned port;
	bool is_shared; /* with clients on other hosts */
	bool is_wildcard;
	char pool_host[INET6_ADDRSTRLEN]; /* where PgBouncer listens */
	unsigned all_clients; /* max_clients, and the room for further hosts */
};

/* Goes through a list; the entry has len bytes. */
#define LIST_EACH(list, entry, len)                                            \
	for (const char *(entry) = (list);                                     \
	     ((len) = (int)strcspn(entry, " ")) > 0; (entry) += (len) + 1)

/* path may be NULL.  No message quotes the secret. */
int gateway_conf_load(struct gateway_conf *conf, const char *path,
    char *errmsg);

#endif
