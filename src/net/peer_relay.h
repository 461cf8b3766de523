/*
 * peer_relay.h - relays a member's backup stream between TLS and a local
 * socket.
 */
#ifndef FAILOVERD_PEER_RELAY_H
#define FAILOVERD_PEER_RELAY_H

#include <openssl/ssl.h>

/*
 * Starts relaying between the TCP socket outer and the local socket inner.  ssl
 * must have finished its handshake and use memory BIOs.  On success (0), a
 * thread owns ssl and both sockets, and frees them when either side closes.  On
 * failure (-1), the caller still owns them.
 */
int peer_relay_start(SSL *ssl, int outer, int inner);

#endif
