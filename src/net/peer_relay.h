/*
 * peer_relay.h - carries the stream of a member between TLS and a local socket.
 */
#ifndef FAILOVERD_PEER_RELAY_H
#define FAILOVERD_PEER_RELAY_H

#include <openssl/ssl.h>

/*
 * ssl has finished its handshake and has memory BIOs; outer is its TCP socket.
 * 0: a thread owns all three, and frees them when either side ends.  -1: they
 * remain the caller's.
 */
int	relay_start(SSL *ssl, int outer, int inner);

#endif
