/*
 * tls_guest.c - whoever comes with a token: a key made from its secret, on
 * both sides of the first handshake.
 *
 * The cluster lets in a certificate that nobody has signed if its key is one
 * that was invited; the guest believes nobody before the CA that the token
 * names has vouched for him.  Must never keep the key in a file.
 */
#include "tls_internal.h"

#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <stdlib.h>
#include <string.h>

#include "lib/fail.h"

#define GUEST_LIFE	(2L * 24 * 60 * 60)

struct guests {
	unsigned count;
	uint8_t keys[GUESTS_MAX][KEY_HASH_LEN];
};

static int
guests_index(void)
{
	static int index = -1;

	if (index < 0)
		index = SSL_CTX_get_ex_new_index(0, NULL, NULL, NULL,
		    tls_free_data);
	return index;
}

void
tls_set_guests(SSL_CTX *ctx, const uint8_t (*keys)[KEY_HASH_LEN],
    unsigned count)
{
	struct guests *guests = SSL_CTX_get_ex_data(ctx, guests_index());

	if (guests == NULL) {
		if (count == 0)
			return;
		guests = calloc(1, sizeof(*guests));
		if (guests == NULL || SSL_CTX_set_ex_data(ctx, guests_index(),
		    guests) != 1) {
			free(guests);
			return;
		}
	}
	guests->count = count < GUESTS_MAX ? count : GUESTS_MAX;
	if (guests->count > 0)
		memcpy(guests->keys, keys, guests->count * KEY_HASH_LEN);
}

bool
tls_is_guest(const SSL_CTX *ctx, X509 *cert)
{
	const struct guests *guests = SSL_CTX_get_ex_data(ctx,
	    guests_index());
	uint8_t key_hash[KEY_HASH_LEN];
	char errmsg[ERRMSG_MAX];

	if (guests == NULL || cert == NULL || guests->count == 0 ||
	    tls_hash_of_key(cert, key_hash, errmsg) != 0)
		return false;
	for (unsigned i = 0; i < guests->count; i++)
		if (memcmp(guests->keys[i], key_hash, KEY_HASH_LEN) == 0)
			return true;
	return false;
}

/* ---- the guest ---- */

static EVP_PKEY *
key_of(const char *secret)
{
	uint8_t seed[EVP_MAX_MD_SIZE];
	EVP_PKEY *key = NULL;

	if (EVP_Digest(secret, strlen(secret), seed, NULL, EVP_sha256(),
	    NULL) == 1)
		key = EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, NULL,
		    seed, 32);
	OPENSSL_cleanse(seed, sizeof(seed));
	return key;
}

int
tls_guest_hash(const char *secret, const char *node,
    uint8_t key_hash[KEY_HASH_LEN], char *errmsg)
{
	EVP_PKEY *key = key_of(secret);
	X509 *cert = key == NULL ? NULL : tls_self_signed(node, key,
	    GUEST_LIFE);
	int rc = cert == NULL ? fail(errmsg, "could not generate the key for a "
	    "joining host: %s", tls_reason()) : tls_hash_of_key(cert, key_hash,
	    errmsg);

	X509_free(cert);
	EVP_PKEY_free(key);
	return rc;
}

/* Who that is turns out by what he sends: tls_check_server(). */
static int
believe(int good, X509_STORE_CTX *store_ctx)
{
	(void)good;
	(void)store_ctx;
	return 1;
}

SSL_CTX *
tls_guest_context(const char *secret, const char *node, char *errmsg)
{
	SSL_CTX *ctx = SSL_CTX_new(TLS_client_method());
	EVP_PKEY *key = key_of(secret);
	X509 *cert = key == NULL ? NULL : tls_self_signed(node, key,
	    GUEST_LIFE);

	if (ctx == NULL || cert == NULL ||
	    SSL_CTX_set_min_proto_version(ctx, TLS1_3_VERSION) != 1 ||
	    SSL_CTX_use_certificate(ctx, cert) != 1 ||
	    SSL_CTX_use_PrivateKey(ctx, key) != 1) {
		fail(errmsg, "could not set up TLS: %s", tls_reason());
		SSL_CTX_free(ctx);
		ctx = NULL;
	} else {
		SSL_CTX_set_verify(ctx, SSL_VERIFY_PEER, believe);
	}
	X509_free(cert);
	EVP_PKEY_free(key);
	return ctx;
}

/* The one certificate of that text with the key that the token names. */
static X509 *
find_ca(const char *text, const uint8_t ca_hash[KEY_HASH_LEN], char *errmsg)
{
	BIO *bio = BIO_new_mem_buf(text, -1);
	uint8_t key_hash[KEY_HASH_LEN];
	X509 *ca = NULL;

	while (bio != NULL && (ca = PEM_read_bio_X509(bio, NULL,
	    tls_no_passphrase, NULL)) != NULL) {
		if (tls_hash_of_key(ca, key_hash, errmsg) == 0 &&
		    memcmp(key_hash, ca_hash, KEY_HASH_LEN) == 0)
			break;
		X509_free(ca);
	}
	BIO_free(bio);
	ERR_clear_error();
	return ca;
}

int
tls_check_server(const SSL *ssl, const char *ca_text,
    const uint8_t ca_hash[KEY_HASH_LEN], char *errmsg)
{
	X509 *ca = find_ca(ca_text, ca_hash, errmsg);
	X509 *cert = SSL_get1_peer_certificate(ssl);
	X509_STORE *store = X509_STORE_new();
	X509_STORE_CTX *check = X509_STORE_CTX_new();
	int rc = -1;

	if (ca == NULL) {
		fail(errmsg, "the cluster's CA does not match the CA in the "
		    "token from \"failoverctl invite\"");
	} else if (cert == NULL || store == NULL || check == NULL ||
	    X509_STORE_add_cert(store, ca) != 1 ||
	    X509_STORE_CTX_init(check, store, cert,
	    SSL_get_peer_cert_chain(ssl)) != 1) {
		fail(errmsg, "could not check a certificate: %s",
		    tls_reason());
	} else {
		/* The clock of a new host may be wrong; that is told later. */
		X509_STORE_CTX_set_flags(check, X509_V_FLAG_NO_CHECK_TIME);
		rc = X509_verify_cert(check) == 1 ? 0 : fail(errmsg,
		    "the server's certificate was not issued by the CA in the "
		    "token from \"failoverctl invite\"");
	}
	ERR_clear_error();
	X509_STORE_CTX_free(check);
	X509_STORE_free(store);
	X509_free(cert);
	X509_free(ca);
	return rc;
}
