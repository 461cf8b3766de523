/*
 * tls_stranger.c - recognizes an agent of some cluster by its certificate, which
 * agents of every release show to any caller.
 */
#include "net/tls_stranger.h"

#include <fcntl.h>
#include <openssl/err.h>
#include <string.h>
#include <sys/socket.h>

#include "core/shorten.h"
#include "core/texts.h"
#include "lib/file.h"
#include "lib/ip_address.h"
#include "tls_internal.h"

#define ANSWER_S 3

bool
tls_describe_stranger(X509 *cert, struct tls_stranger *found)
{
	char issuer[TEXT_MAX_LEN + 1] = "?", errmsg[ERRMSG_MAX];

	/* An agent that has no cluster yet signs its own certificate. */
	if (cert == NULL ||
	    X509_NAME_cmp(X509_get_subject_name(cert),
		X509_get_issuer_name(cert)) == 0 ||
	    tls_common_name(X509_get_subject_name(cert), found->node) != 0 ||
	    tls_hash_of_key(cert, found->key_hash, errmsg) != 0)
		return false;
	(void)X509_NAME_get_text_by_NID(X509_get_issuer_name(cert),
	    NID_commonName, issuer, sizeof(issuer));
	text_clean(issuer);
	shorten_copy(found->cluster, sizeof(found->cluster),
	    issuer + (text_starts(issuer, CA_PREFIX) ? strlen(CA_PREFIX) : 0));
	return true;
}

bool
tls_stranger_find(const char *address, struct tls_stranger *found)
{
	const struct timeval timeout = { .tv_sec = ANSWER_S };
	char errmsg[ERRMSG_MAX];
	const int fd = ip_connect_agent(address, ANSWER_S * 1000, errmsg);
	SSL_CTX *ctx = fd >= 0 ? SSL_CTX_new(TLS_client_method()) : NULL;
	SSL *ssl = ctx != NULL ? SSL_new(ctx) : NULL;
	const bool is_agent = ssl != NULL && fcntl(fd, F_SETFL, 0) == 0 &&
	    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout,
		sizeof(timeout)) == 0 &&
	    SSL_set_fd(ssl, fd) == 1 && tls_shake_hands(ssl, SSL_connect) &&
	    tls_describe_stranger(SSL_get0_peer_certificate(ssl), found);

	SSL_free(ssl);
	SSL_CTX_free(ctx);
	ERR_clear_error();
	file_close(fd);
	return is_agent;
}
