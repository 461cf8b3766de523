/*
 * haproxy_file.h - the configuration file that `failoverctl haproxy` prints.
 */
#ifndef FAILOVERCTL_HAPROXY_FILE_H
#define FAILOVERCTL_HAPROXY_FILE_H

#include <stdint.h>
#include <stdio.h>

#include "core/limits.h"

#define HAPROXY_NETWORKS_MAX	64
#define HAPROXY_NETWORK_SIZE	64

/* IPv6 addresses have no brackets here. */
struct haproxy_endpoint {
	char host[ADDRESS_MAX_LEN + 1];
	long port;
};

struct haproxy_server {
	const char *name;
	struct haproxy_endpoint postgres;
	struct haproxy_endpoint http;	/* host "": the same as postgres */
};

/* The caller has checked every text: none needs quotes in the file. */
struct haproxy_file {
	const char *cluster;
	int64_t detect_ms;
	struct haproxy_endpoint listen;	/* standbys get the next port */
	unsigned network_count, server_count;
	char networks[HAPROXY_NETWORKS_MAX][HAPROXY_NETWORK_SIZE];
	struct haproxy_server servers[MEMBERS_MAX];
};

void	haproxy_file_print(FILE *out, const struct haproxy_file *file);

#endif
