/*
 * peer_relay.c - relays a member's backup stream between TLS and a local
 * socket.
 *
 * A TLS session cannot be passed to another process, so the agent, which has
 * authenticated the caller, decrypts for failover-backup.  Each stream has its
 * own thread, because a backup must never delay the main loop.  The thread
 * shares nothing with the loop.  Its writes may safely block, because the two
 * ends take turns sending requests and answers.
 */
#include "peer_relay.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#define RELAY_BYTES 65536
#define STACK_BYTES ((size_t)512 * 1024)
#define SILENT_MS   60000 /* TCP timeout that detects a dead host */

struct peer_relay {
	SSL *ssl;
	int outer, inner;
	char bytes[RELAY_BYTES];
};

/*
 * OpenSSL frees its tables when the process exits.  This lock keeps the relay
 * threads out of OpenSSL from then on.
 */
static pthread_rwlock_t openssl_lock = PTHREAD_RWLOCK_INITIALIZER;

static void
stop_threads(void)
{
	(void)pthread_rwlock_wrlock(&openssl_lock);
}

static void
watch_exit(void)
{
	(void)atexit(stop_threads);
}

static bool
send_all(int fd, const char *bytes, size_t len)
{
	while (len > 0) {
		ssize_t n = send(fd, bytes, len, MSG_NOSIGNAL);

		if (n < 0 && errno == EINTR)
			continue;
		if (n <= 0)
			return false;
		bytes += n;
		len -= (size_t)n;
	}
	return true;
}

/*
 * Decrypts every complete TLS record that has arrived and sends it to the local
 * socket.  Returns false when the stream has ended.
 */
static bool
pass_inward(struct peer_relay *relay)
{
	for (;;) {
		int n, error;

		(void)pthread_rwlock_rdlock(&openssl_lock);
		ERR_clear_error();
		n = SSL_read(relay->ssl, relay->bytes, RELAY_BYTES);
		error = SSL_get_error(relay->ssl, n);
		(void)pthread_rwlock_unlock(&openssl_lock);
		if (n <= 0)
			return error == SSL_ERROR_WANT_READ;
		if (!send_all(relay->inner, relay->bytes, (size_t)n))
			return false;
	}
}

static bool
pass_outward(struct peer_relay *relay)
{
	for (;;) {
		int n;

		(void)pthread_rwlock_rdlock(&openssl_lock);
		n = BIO_read(SSL_get_wbio(relay->ssl), relay->bytes,
		    RELAY_BYTES);
		(void)pthread_rwlock_unlock(&openssl_lock);
		if (n <= 0)
			return true;
		if (!send_all(relay->outer, relay->bytes, (size_t)n))
			return false;
	}
}

/* Reads once from one of the two sockets, and passes the bytes to OpenSSL. */
static bool
take_from(struct peer_relay *relay, int fd)
{
	const int n = (int)read(fd, relay->bytes, RELAY_BYTES);
	int taken;

	if (n <= 0)
		return n < 0 && errno == EINTR;
	(void)pthread_rwlock_rdlock(&openssl_lock);
	taken = fd == relay->inner ?
	    SSL_write(relay->ssl, relay->bytes, n) :
	    BIO_write(SSL_get_rbio(relay->ssl), relay->bytes, n);
	(void)pthread_rwlock_unlock(&openssl_lock);
	return taken == n;
}

/*
 * Relays data until either side closes.  Buffered data is passed on before the
 * first poll(), because it may have arrived with the end of the handshake.
 */
static void
carry(struct peer_relay *relay)
{
	struct pollfd fds[2] = { { relay->inner, POLLIN, 0 },
		{ relay->outer, POLLIN, 0 } };

	while (pass_outward(relay) && pass_inward(relay)) {
		if (poll(fds, 2, -1) < 0) {
			if (errno == EINTR)
				continue;
			return;
		}
		if (!take_from(relay,
			fds[0].revents != 0 ? relay->inner : relay->outer))
			return;
	}
}

static void
free_relay(struct peer_relay *relay)
{
	(void)close(relay->inner);
	(void)close(relay->outer);
	SSL_free(relay->ssl);
	free(relay);
}

static void *
run(void *arg)
{
	carry(arg);
	(void)pthread_rwlock_rdlock(&openssl_lock);
	free_relay(arg);
	OPENSSL_thread_stop();
	(void)pthread_rwlock_unlock(&openssl_lock);
	return NULL;
}

/*
 * Starts the relay thread with all signals blocked, because the main loop
 * handles them.
 */
static int
start_thread(struct peer_relay *relay)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;
	pthread_attr_t attributes;
	sigset_t all, before;
	pthread_t thread;
	int error = pthread_attr_init(&attributes);

	if (error != 0)
		return error;
	(void)pthread_once(&once, watch_exit);
	(void)pthread_attr_setdetachstate(&attributes, PTHREAD_CREATE_DETACHED);
	(void)pthread_attr_setstacksize(&attributes, STACK_BYTES);
	(void)sigfillset(&all);
	(void)pthread_sigmask(SIG_SETMASK, &all, &before);
	error = pthread_create(&thread, &attributes, run, relay);
	(void)pthread_sigmask(SIG_SETMASK, &before, NULL);
	(void)pthread_attr_destroy(&attributes);
	return error;
}

int
peer_relay_start(SSL *ssl, int outer, int inner)
{
	const unsigned silent_ms = SILENT_MS;
	struct peer_relay *relay = malloc(sizeof(*relay));

	if (relay == NULL)
		return -1;
	relay->ssl = ssl;
	relay->outer = outer;
	relay->inner = inner;
	(void)fcntl(outer, F_SETFL, 0);
	(void)setsockopt(outer, IPPROTO_TCP, TCP_USER_TIMEOUT, &silent_ms,
	    sizeof(silent_ms));
	if (start_thread(relay) == 0)
		return 0;
	free(relay);
	return -1;
}
