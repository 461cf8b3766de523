/*
 * postgres_pidfile.c - reads postmaster.pid to find how to connect to a running
 * server.
 *
 * The file has the first entry of unix_socket_directories as it was written: it
 * may be relative to the data directory, abstract ("@name") or missing.
 */
#include <errno.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/un.h>
#include <unistd.h>

#include "lib/allocate.h"
#include "lib/fail.h"
#include "lib/file.h"
#include "postgres/postgres.h"

#define LINK_NAME "pg-link"
/*
 * limit on reads of postmaster.pid, which a starting server rewrites about six
 * times
 */
#define READS_MAX 20

/* The line numbers of postmaster.pid, from PostgreSQL's pidfile.h. */
enum {
	LINE_PID = 1,
	LINE_PORT = 4,
	LINE_SOCKET,
	LINE_ADDRESS,
	LINE_STATUS = 8
};

/*
 * Reads postmaster.pid until two reads agree.  PostgreSQL rewrites the file in
 * place and inserts text in the middle, so one read can return the beginning of
 * an old version with the end of a new one.  The caller frees the result.
 */
static char *
read_one_version(const char *path, char *errmsg)
{
	char *earlier = NULL, *text;

	for (int reads = 0; reads < READS_MAX; reads++) {
		if (file_load(path, &text, errmsg) != 0 ||
		    (earlier != NULL && strcmp(earlier, text) == 0)) {
			free(earlier);
			return text;
		}
		free(earlier);
		earlier = text;
	}
	free(earlier);
	fail(errmsg,
	    "could not read file \"%s\": its contents keep "
	    "changing",
	    path);
	return NULL;
}

/*
 * Copies the n-th line of text, counted from 1, or "" if there is no such line.
 */
static void
nth_line(const char *text, int n, char *line, size_t size)
{
	size_t len;

	while (--n > 0 && text != NULL) {
		text = strchr(text, '\n');
		if (text != NULL)
			text++;
	}
	/* A line without a newline is still being written. */
	if (text == NULL || strchr(text, '\n') == NULL) {
		line[0] = '\0';
		return;
	}
	len = strcspn(text, "\n");
	snprintf(line, size, "%.*s", (int)len, text);
}

/*
 * Returns true if libpq can use this socket directory.  libpq splits a host at
 * commas, and the length of a socket path is limited.
 */
static bool
is_usable_by_libpq(const char *directory, const char *port)
{
	return strchr(directory, ',') == NULL &&
	    strlen(directory) + strlen("/.s.PGSQL.") + strlen(port) <
	    sizeof(((struct sockaddr_un *)NULL)->sun_path);
}

static void
find_directory(const struct postgres *pg, const char *written, const char *port,
    char *host, size_t size)
{
	const char *link = PATH_JOIN(pg->run_dir, LINK_NAME);

	if (written[0] == '/' || written[0] == '@')
		snprintf(host, size, "%s", written);
	else if (strcmp(written, ".") == 0)
		snprintf(host, size, "%s", pg->data_dir);
	else
		snprintf(host, size, "%s/%s", pg->data_dir, written);
	if (host[0] == '@' || is_usable_by_libpq(host, port))
		return;
	if (!file_is_same(link, host))
		(void)unlink(link);
	if (symlink(host, link) == 0 || errno == EEXIST)
		snprintf(host, size, "%s", link);
}

/*
 * Converts a listen address to a numeric address to connect to, so that the
 * main loop does not have to resolve a name.
 */
static void
find_address(const char *written, char *host, size_t size)
{
	const struct addrinfo hints = { .ai_socktype = SOCK_STREAM };
	struct addrinfo *found;

	if (strcmp(written, "*") == 0 || strcmp(written, "0.0.0.0") == 0 ||
	    strcmp(written, "localhost") == 0)
		written = "127.0.0.1";
	else if (strcmp(written, "::") == 0)
		written = "::1";
	if (written[0] == '\0' ||
	    getaddrinfo(written, NULL, &hints, &found) != 0)
		return;
	if (getnameinfo(found->ai_addr, found->ai_addrlen, host,
		(socklen_t)size, NULL, 0, NI_NUMERICHOST) != 0)
		host[0] = '\0';
	freeaddrinfo(found);
}

int
postgres_read_pidfile(const struct postgres *pg, pid_t *pid, char *host,
    size_t size, char *port, size_t port_size, char *errmsg)
{
	const char *path = PATH_JOIN(pg->data_dir, "postmaster.pid");
	char line[CONF_PATH_MAX], status[16];
	SCOPED_FREE char *text = read_one_version(path, errmsg);
	long value;

	*pid = 0;
	host[0] = port[0] = '\0';
	if (text == NULL)
		return -1;
	nth_line(text, LINE_PID, line, sizeof(line));
	value = strtol(line, NULL, 10);
	/* A negative pid means a single-user server. */
	if (value <= 0 || value > 0x7fffffff)
		return fail(errmsg,
		    "file \"%s\" does not contain the PID of a postmaster",
		    path);
	*pid = (pid_t)value;
	nth_line(text, LINE_PORT, port, port_size);
	nth_line(text, LINE_SOCKET, line, sizeof(line));
	/* The server writes its status after it has opened all its sockets. */
	nth_line(text, LINE_STATUS, status, sizeof(status));
	if (port[0] != '\0' && line[0] != '\0')
		find_directory(pg, line, port, host, size);
	else if (port[0] != '\0' && status[0] != '\0') {
		nth_line(text, LINE_ADDRESS, line, sizeof(line));
		find_address(line, host, size);
	}
	return 0;
}
