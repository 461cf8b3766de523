/*
 * crowd_client.c - simulates hundreds of clients that search for the primary,
 * as connection pools do.  Each client tries the servers in turn, stays
 * connected to the first read-write server, and searches again when it loses
 * the connection.
 *
 * Usage: crowd_client CLIENTS PAUSE_MS ADDRESS PORT [ADDRESS PORT]...
 *
 * The clients speak the protocol without libpq and without TLS, so that they
 * load the servers more than they load this process.  Like libpq's
 * target_session_attrs, they recognize a standby by the in_hot_standby
 * parameter that PostgreSQL 14 and later send at login.  With older versions
 * they stay on any server that accepts them.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>
#include <poll.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#define CLIENTS_MAX 1000
#define SERVERS_MAX 16
#define ANSWER_US   10000000

static const char startup[] =
    "\0\0\0\0\0\003\0\0"
    "user\0ledger\0"
    "database\0postgres\0";
static const char standby[] = "in_hot_standby\0on";

enum client_state {
	AWAY,
	CONNECTING,
	GREETED,
	HERE
};

struct client {
	int fd;
	enum client_state state;
	unsigned server;
	int64_t at; /* time of the next attempt, or this attempt's deadline */
	size_t len;
	char heard[4096];
};

static struct client clients[CLIENTS_MAX];
static struct sockaddr_in servers[SERVERS_MAX];
static unsigned client_count, server_count;
static int64_t pause_us;

static int64_t
now_us(void)
{
	struct timespec ts;

	clock_gettime(CLOCK_MONOTONIC, &ts);
	return (int64_t)ts.tv_sec * 1000000 + ts.tv_nsec / 1000;
}

static void
leave(struct client *client)
{
	close(client->fd);
	client->fd = -1;
	client->state = AWAY;
	client->server = (client->server + 1) % server_count;
	client->at = now_us() + pause_us;
}

static void
greet(struct client *client)
{
	char text[sizeof(startup)];

	memcpy(text, startup, sizeof(text));
	text[3] = (char)sizeof(text);
	client->state = GREETED;
	if (write(client->fd, text, sizeof(text)) != (ssize_t)sizeof(text))
		leave(client);
}

static void
ask(struct client *client)
{
	client->len = 0;
	client->fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK,
	    0);
	client->state = CONNECTING;
	client->at = now_us() + ANSWER_US;
	if (connect(client->fd,
		(const struct sockaddr *)&servers[client->server],
		sizeof(servers[0])) != 0 &&
	    errno != EINPROGRESS)
		leave(client);
}

/*
 * Reads the server's answer to the startup packet.  An error message starts
 * with 'E'.  ReadyForQuery consists of 'Z', the length and 'I'.
 */
static void
hear(struct client *client)
{
	static const char ready[] = { 'Z', 0, 0, 0, 5, 'I' };
	ssize_t n = read(client->fd, client->heard + client->len,
	    sizeof(client->heard) - client->len);

	if (n <= 0 || client->state == HERE) {
		leave(client);
		return;
	}
	client->len += (size_t)n;
	if (client->heard[0] == 'E' ||
	    memmem(client->heard, client->len, standby, sizeof(standby)) !=
		NULL)
		leave(client);
	else if (memmem(client->heard, client->len, ready, sizeof(ready)) !=
	    NULL)
		client->state = HERE;
}

static void
turn(void)
{
	struct pollfd fds[CLIENTS_MAX];
	int64_t now = now_us();
	unsigned i;

	for (i = 0; i < client_count; i++) {
		if (clients[i].state != HERE && now > clients[i].at) {
			if (clients[i].state == AWAY)
				ask(&clients[i]);
			else
				leave(&clients[i]);
		}
		fds[i].fd = clients[i].fd;
		fds[i].events = clients[i].state == CONNECTING ? POLLOUT :
								 POLLIN;
		fds[i].revents = 0;
	}
	if (poll(fds, client_count, 1) <= 0)
		return;
	for (i = 0; i < client_count; i++)
		if (fds[i].revents != 0 && clients[i].state == CONNECTING)
			greet(&clients[i]);
		else if (fds[i].revents != 0)
			hear(&clients[i]);
}

int
main(int argc, char **argv)
{
	pid_t parent = getppid();
	int i;

	if (argc < 5 || argc % 2 == 0 || argc > 3 + 2 * SERVERS_MAX ||
	    atoi(argv[1]) < 1 || atoi(argv[1]) > CLIENTS_MAX) {
		fprintf(stderr,
		    "usage: crowd_client CLIENTS PAUSE_MS ADDRESS "
		    "PORT...\n");
		return 64;
	}
	client_count = (unsigned)atoi(argv[1]);
	pause_us = (int64_t)atoi(argv[2]) * 1000;
	for (i = 3; i < argc; i += 2) {
		struct sockaddr_in *server = &servers[server_count++];

		server->sin_family = AF_INET;
		server->sin_port = htons((uint16_t)atoi(argv[i + 1]));
		if (inet_pton(AF_INET, argv[i], &server->sin_addr) != 1) {
			fprintf(stderr, "crowd_client: \"%s\" is no address\n",
			    argv[i]);
			return 64;
		}
	}
	for (i = 0; i < (int)client_count; i++) {
		clients[i].fd = -1;
		clients[i].server = (unsigned)i % server_count;
	}
	while (getppid() == parent)
		turn();
	return 0;
}
