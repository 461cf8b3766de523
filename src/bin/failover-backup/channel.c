/*
 * channel.c - connections between the failover-backup processes of two members.
 *
 * No data may be sent or accepted before the peer has presented a key that the
 * cluster has pinned for a member.
 */
#include "channel.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/texts.h"
#include "lib/allocate.h"
#include "lib/file.h"
#include "lib/ip_address.h"
#include "net/peer.h"
#include "net/tls.h"

#define GREETING_S     10
#define SILENT_MS      60000 /* detects a vanished host */
#define LINE_MAX_BYTES ((size_t)16 * 1024 * 1024)
#define RELAY_BYTES    65536

struct channel {
	int fd;
	SSL *ssl; /* NULL if the agent handles TLS */
};

void
channel_close(struct channel *channel)
{
	SSL_free(channel->ssl);
	(void)close(channel->fd);
	free(channel);
}

/* ---- the handshake ---- */

/* Sets the timeout of each blocking read or write; 0 means no timeout. */
static void
set_deadline(int fd, int seconds)
{
	const struct timeval limit = { .tv_sec = seconds };

	(void)setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof(limit));
	(void)setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof(limit));
}

static void
tune(int fd)
{
	static const int options[][3] = { { SOL_SOCKET, SO_KEEPALIVE, 1 },
		{ IPPROTO_TCP, TCP_NODELAY, 1 },
		{ IPPROTO_TCP, TCP_KEEPIDLE, GREETING_S },
		{ IPPROTO_TCP, TCP_KEEPINTVL, GREETING_S },
		{ IPPROTO_TCP, TCP_USER_TIMEOUT, SILENT_MS } };

	(void)fcntl(fd, F_SETFL, 0);
	for (size_t i = 0; i < COUNT_OF(options); i++)
		(void)setsockopt(fd, options[i][0], options[i][1],
		    &options[i][2], sizeof(int));
	set_deadline(fd, GREETING_S);
}

static SSL *
new_session(struct backup_run *run)
{
	const char *dir = run->conf.state_dir;
	SSL_CTX *context = tls_context(PATH_JOIN(dir, "tls/ca.crt"),
	    PATH_JOIN(dir, "tls/node.crt"), PATH_JOIN(dir, "tls/node.key"),
	    run->conf.node, run->errmsg);
	SSL *ssl = context != NULL ? SSL_new(context) : NULL;

	SSL_CTX_free(context);
	return ssl;
}

bool
channel_is_member_key(const struct backup_run *run, const char *node,
    const uint8_t hash[KEY_HASH_LEN])
{
	const json_t *member = run_member(run, node);
	char key[2 * KEY_HASH_LEN + 1];

	text_hex(key, hash, KEY_HASH_LEN);
	return strcmp(key, json_text(member, "key")) == 0 ||
	    strcmp(key, json_text(member, "next_key")) == 0;
}

/* Checks that the peer is the given member. */
static int
check_member(struct backup_run *run, SSL *ssl, const char *node)
{
	char name[NAME_MAX_LEN + 1];
	uint8_t hash[KEY_HASH_LEN];

	if (tls_peer_identity(ssl, name, hash, run->errmsg) != 0)
		return -1;
	if (strcmp(name, node) != 0)
		return fail(run->errmsg,
		    "the node's address is in use by a different node, %s",
		    name);
	if (!channel_is_member_key(run, name, hash))
		return fail(run->errmsg,
		    "%s is not a member, or presented the wrong key when "
		    "connecting",
		    name);
	return 0;
}

/* Does the TLS handshake and checks the peer.  Takes ownership of fd. */
static struct channel *
secure(struct backup_run *run, int fd, const char *node)
{
	struct channel *channel = allocate(sizeof(*channel));

	fail(run->errmsg, "out of memory");
	*channel = (struct channel){ fd, new_session(run) };
	if (channel->ssl == NULL || SSL_set_fd(channel->ssl, fd) != 1) {
		channel_close(channel);
		return NULL;
	}
	if (!tls_shake_hands(channel->ssl, SSL_connect)) {
		tls_explain(channel->ssl, run->errmsg);
	} else if (check_member(run, channel->ssl, node) == 0) {
		set_deadline(fd, 0);
		return channel;
	}
	channel_close(channel);
	return NULL;
}

/* The peer answers the first byte with one byte when it is ready for TLS. */
struct channel *
channel_dial(struct backup_run *run, const char *node)
{
	const json_t *member = run_member(run, node);
	struct channel *channel = NULL;
	char byte = PEER_STREAM;
	const int fd = member == NULL ?
	    fail(run->errmsg, "the node is not a member of the cluster") :
	    ip_connect_agent(json_text_or(member, "known_address",
				 json_text(member, "address")),
		GREETING_S * 1000, run->errmsg);

	if (fd != -1)
		tune(fd);
	if (fd != -1 && write(fd, &byte, 1) == 1 &&
	    file_read_all(fd, &byte, 1) == 1)
		channel = secure(run, fd, node);
	else if (fd != -1) {
		fail(run->errmsg,
		    "its agent is not responding, or is too busy");
		(void)close(fd);
	}
	if (channel == NULL)
		run_prefix_error(run, PATH_FORMAT("could not reach %s", node));
	return channel;
}

struct channel *
channel_from_agent(void)
{
	static struct channel channel = { .fd = STDIN_FILENO };

	return &channel;
}

/* ---- sending and receiving ---- */

/*
 * Returns the number of bytes read, 0 if none is available yet, or -1 if the
 * connection is closed.
 */
static int
receive_bytes(struct channel *channel, char *bytes, int size)
{
	int len;

	if (channel->ssl == NULL) {
		len = (int)read(channel->fd, bytes, (size_t)size);
		return len > 0 ? len : -1;
	}
	len = SSL_read(channel->ssl, bytes, size);
	if (len > 0)
		return len;
	return SSL_get_error(channel->ssl, len) == SSL_ERROR_WANT_READ ? 0 : -1;
}

static int
send_bytes(struct channel *channel, const char *bytes, size_t len)
{
	size_t written;

	if (channel->ssl == NULL)
		return file_write_all(channel->fd, bytes, len);
	for (; len > 0; bytes += written, len -= written)
		if (SSL_write_ex(channel->ssl, bytes, len, &written) != 1)
			return -1;
	return 0;
}

int
channel_send(struct channel *channel, json_t *value)
{
	SCOPED_FREE char *line = json_line(value);

	return line != NULL ? send_bytes(channel, line, strlen(line)) : -1;
}

/*
 * Reads one byte at a time, because the data after the line belong to
 * pgBackRest.
 */
json_t *
channel_receive(struct channel *channel)
{
	SCOPED_FREE char *line = malloc(LINE_MAX_BYTES);

	for (size_t len = 0; line != NULL && len < LINE_MAX_BYTES &&
	     receive_bytes(channel, line + len, 1) == 1;
	     len++)
		if (line[len] == '\n')
			return json_loadb(line, len, 0, NULL);
	return NULL;
}

/*
 * A blocking write cannot deadlock, because pgBackRest's protocol alternates
 * between request and response.
 */
void
channel_relay(struct channel *channel, int in, int out)
{
	struct pollfd fds[2] = { { channel->fd, POLLIN, 0 },
		{ in, POLLIN, 0 } };
	static char bytes[RELAY_BYTES];
	bool pending;
	ssize_t len;

	if (channel->ssl != NULL)
		SSL_clear_mode(channel->ssl, SSL_MODE_AUTO_RETRY);
	for (;;) {
		pending = channel->ssl != NULL &&
		    SSL_has_pending(channel->ssl) == 1;
		if (poll(fds, 2, pending ? 0 : -1) == -1)
			return;
		if (pending || fds[0].revents != 0) {
			len = receive_bytes(channel, bytes, sizeof(bytes));
			if (len < 0 ||
			    file_write_all(out, bytes, (size_t)len) != 0)
				return;
		}
		if (fds[1].revents != 0) {
			len = read(in, bytes, sizeof(bytes));
			if (len <= 0 ||
			    send_bytes(channel, bytes, (size_t)len) != 0)
				return;
		}
	}
}
