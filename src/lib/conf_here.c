/*
 * conf_here.c - checks for `failoverd -n` that failoverd.conf fits this host.
 *
 * The results may have changed by the next start, so a starting agent skips
 * these checks and simply tries to use the addresses.
 */
#include "lib/conf.h"

#include <errno.h>
#include <netdb.h>
#include <string.h>
#include <sys/socket.h>

#include "lib/fail.h"
#include "lib/file.h"

/*
 * Checks that a socket can be bound to the address.  No port is given, so that
 * a running agent does not make the check fail.
 */
static int
check_local(const char *key, const char *address, const char *default_port,
    char *errmsg)
{
	const struct addrinfo hints = { .ai_socktype = SOCK_STREAM,
		.ai_flags = AI_PASSIVE };
	char host[ADDRESS_MAX_LEN + 1], port[8];
	struct addrinfo *found;
	int fd, rc, error = 0;

	if (conf_split_address(address, default_port, host, sizeof(host), port,
		sizeof(port), errmsg) != 0)
		return -1;
	rc = getaddrinfo(host, NULL, &hints, &found);
	if (rc != 0)
		return fail(errmsg,
		    "key \"%s\": could not resolve host name \"%s\": %s; use "
		    "\"0.0.0.0:%s\" to listen on all addresses",
		    key, host, gai_strerror(rc), port);
	fd = socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (fd >= 0 && bind(fd, found->ai_addr, found->ai_addrlen) != 0)
		error = errno;
	file_close(fd);
	freeaddrinfo(found);
	if (error != EADDRNOTAVAIL)
		return 0;
	return fail(errmsg,
	    "key \"%s\": \"%s\" is not an address of this host; use "
	    "\"0.0.0.0:%s\" to listen on all addresses",
	    key, address, port);
}

/*
 * Returns whether two listen addresses conflict: the port is the same, and the
 * hosts are equal or one host is a wildcard.
 */
static bool
collide(const char *a, const char *default_a, const char *b,
    const char *default_b)
{
	char host[2][ADDRESS_MAX_LEN + 1], port[2][8], errmsg[ERRMSG_MAX];
	int i;

	if (conf_split_address(a, default_a, host[0], sizeof(host[0]), port[0],
		sizeof(port[0]), errmsg) != 0 ||
	    conf_split_address(b, default_b, host[1], sizeof(host[1]), port[1],
		sizeof(port[1]), errmsg) != 0 ||
	    strcmp(port[0], port[1]) != 0)
		return false;
	for (i = 0; i < 2; i++)
		if (strcmp(host[i], "0.0.0.0") == 0 ||
		    strcmp(host[i], "::") == 0)
			return true;
	return strcmp(host[0], host[1]) == 0;
}

int
conf_check_here(const struct conf *conf, char *errmsg)
{
	if (check_local("listen", conf->listen, "7432", errmsg) != 0)
		return -1;
	if (conf->http[0] == '\0')
		return 0;
	if (!collide(conf->listen, "7432", conf->http, "8008"))
		return check_local("http", conf->http, "8008", errmsg) != 0;
	fail(errmsg,
	    "key \"http\": \"%s\" conflicts with the key \"listen\"; choose "
	    "another port",
	    conf->http);
	return 1;
}
