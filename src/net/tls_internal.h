/*
 * tls_internal.h - what the files of tls.h share.
 */
#ifndef FAILOVERD_TLS_INTERNAL_H
#define FAILOVERD_TLS_INTERNAL_H

#include <openssl/bio.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>

#include "net/tls.h"
#include "net/tls_stranger.h"

#define CA_PREFIX	"failoverd CA "	/* the cluster's name follows */
#define CHAIN_MAX	8		/* certificates in one file */

/* ---- tls_file.c ---- */
/* OpenSSL's reason for what just failed; empties its queue. */
const char *tls_reason(void);
/* For PEM_read_*: there is nobody to ask. */
int	tls_no_passphrase(char *text, int size, int writing, void *arg);
/* Each is the caller's to free; NULL with errmsg. */
BIO	*tls_read_bio(const char *path, bool secret, char *errmsg);
EVP_PKEY *tls_read_key(const char *path, char *errmsg);
/* The first certificate of a file. */
X509	*tls_read_certificate(const char *path, char *errmsg);
/* Never over a file that exists. */
int	tls_write_new(const char *path, BIO *content, char *errmsg);
int	tls_write_key(const char *path, EVP_PKEY *key, char *errmsg);

/* ---- tls_sign.c ---- */
/* The one common name of a subject; -1 if it has none, two or a strange one. */
int	tls_common_name(const X509_NAME *subject,
	    char name[NAME_MAX_LEN + 1]);
int	tls_hash_of_key(X509 *cert, uint8_t key_hash[KEY_HASH_LEN],
	    char *errmsg);

/* These are the steps of signing.  The texts follow x509v3_config(5). */
X509	*tls_make_certificate(const char *subject, const X509_NAME *issuer,
	    EVP_PKEY *key, long life);
bool	tls_add_ca_extensions(X509 *cert, X509 *issuer, const char *constraints);
bool	tls_add_leaf_extensions(X509 *cert, X509 *ca, const char *usage,
	    const char *names);
int	tls_take_pem(BIO *bio, char text[PEM_MAX], char *errmsg);

/* Signed by its own key, for a node of that name; life in seconds. */
X509	*tls_self_signed(const char *node, EVP_PKEY *key, long life);

/* ---- tls_stranger.c ---- */
/* Returns true if cert, which may be NULL, is that of an agent in some cluster. */
bool	tls_describe_stranger(X509 *cert, struct tls_stranger *found);

/* ---- tls.c ---- */

#endif
