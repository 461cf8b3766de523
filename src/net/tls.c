/*
 * tls.c - the TLS contexts of a cluster.
 *
 * Decides which peers a handshake lets through.  Must never judge by a date
 * alone: see verify().
 */
#include "tls_internal.h"

#include <errno.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <stdlib.h>
#include <string.h>

#include "core/texts.h"
#include "lib/allocate.h"
#include "lib/fail.h"
#include "secret_proof.h"

/* What verify() saw; hangs on the SSL. */
struct note {
	bool expired;
	char subject[TEXT_MAX_LEN + 1];
	char issuer[TEXT_MAX_LEN + 1];
	struct tls_stranger stranger;
};

static void
tls_free_data(void *parent, void *ptr, CRYPTO_EX_DATA *data, int index,
    long argl, void *argp)
{
	(void)parent;
	(void)data;
	(void)index;
	(void)argl;
	(void)argp;
	free(ptr);
}

static int
note_index(void)
{
	static int index = -1;

	if (index < 0)
		index = SSL_get_ex_new_index(0, NULL, NULL, NULL,
		    tls_free_data);
	return index;
}

static struct note *
get_note(SSL *ssl)
{
	struct note *note = SSL_get_ex_data(ssl, note_index());

	if (note == NULL) {
		note = allocate(sizeof(*note));
		if (SSL_set_ex_data(ssl, note_index(), note) != 1) {
			free(note);
			note = NULL;
		}
	}
	return note;
}

static bool
is_date_error(int error)
{
	return error == X509_V_ERR_CERT_HAS_EXPIRED ||
	    error == X509_V_ERR_CERT_NOT_YET_VALID;
}

/*
 * A date is noted and passed on, because peers that pinned each other's keys
 * need no date and a wrong clock must not end a cluster.  Everything else
 * that OpenSSL objects to ends the handshake.
 */
static int
verify(int good, X509_STORE_CTX *store_ctx)
{
	SSL *ssl = X509_STORE_CTX_get_ex_data(store_ctx,
	    SSL_get_ex_data_X509_STORE_CTX_idx());
	X509 *cert = X509_STORE_CTX_get_current_cert(store_ctx);
	struct note *note;

	if (good)
		return 1;
	note = ssl == NULL ? NULL : get_note(ssl);
	if (note == NULL)
		return 0;
	if (is_date_error(X509_STORE_CTX_get_error(store_ctx))) {
		note->expired = true;
		X509_STORE_CTX_set_error(store_ctx, X509_V_OK);
		return 1;
	}
	if (cert != NULL) {
		X509_NAME_oneline(X509_get_subject_name(cert), note->subject,
		    sizeof(note->subject));
		X509_NAME_oneline(X509_get_issuer_name(cert), note->issuer,
		    sizeof(note->issuer));
	}
	if (X509_STORE_CTX_get_error(store_ctx) != X509_V_ERR_INVALID_PURPOSE)
		(void)tls_describe_stranger(X509_STORE_CTX_get0_cert(store_ctx),
		    &note->stranger);
	return 0;
}

const char *
tls_peer_cluster(const SSL *ssl)
{
	const struct note *note = SSL_get_ex_data(ssl, note_index());

	return note != NULL ? note->stranger.cluster : "";
}

bool
tls_peer_expired(const SSL *ssl)
{
	const struct note *note = SSL_get_ex_data(ssl, note_index());

	return note != NULL && note->expired;
}

static void
explain_verify(const SSL *ssl, char *errmsg)
{
	const struct note *note = SSL_get_ex_data(ssl, note_index());
	long result = SSL_get_verify_result(ssl);
	const char *subject = note == NULL ? "" : note->subject;
	const char *issuer = note == NULL ? "" : note->issuer;

	switch (result) {
	case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
	case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
	case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
	case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
	case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
	case X509_V_ERR_CERT_SIGNATURE_FAILURE:
		fail(errmsg, "its certificate (subject \"%.100s\", issuer "
		    "\"%.100s\") was not issued by the CA of this cluster",
		    subject, issuer);
		break;
	case X509_V_ERR_INVALID_PURPOSE:
		fail(errmsg, "its certificate (subject \"%.100s\") is not "
		    "valid for both TLS client and TLS server use", subject);
		break;
	default:
		fail(errmsg, "its certificate (subject \"%.100s\") was "
		    "refused: %s", subject,
		    X509_verify_cert_error_string(result));
	}
}

/* What OpenSSL says, and what it means to somebody who runs databases. */
static const struct {
	int reason;
	const char *text;
} meanings[] = {
	{ SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE,
	    "the peer sent no certificate" },
	{ SSL_R_UNSUPPORTED_PROTOCOL, "the peer does not support TLS 1.3" },
	{ SSL_R_WRONG_VERSION_NUMBER, "the peer is not using TLS" },
	{ SSL_R_HTTP_REQUEST, "the peer is using HTTP, not TLS" },
	{ SSL_R_TLSV1_ALERT_PROTOCOL_VERSION, "the peer does not support TLS "
	    "1.3" },
	{ SSL_R_TLSV1_ALERT_UNKNOWN_CA,
	    "the peer does not accept our certificate, which was not issued by "
	    "the CA of its cluster" },
	{ SSL_R_TLSV13_ALERT_CERTIFICATE_REQUIRED,
	    "the peer received no certificate from this node" },
	{ SSL_R_SSLV3_ALERT_CERTIFICATE_EXPIRED,
	    "the peer does not accept our certificate, which has expired" },
	{ SSL_R_SSLV3_ALERT_BAD_CERTIFICATE,
	    "the peer does not accept our certificate" },
	{ SSL_R_SSLV3_ALERT_CERTIFICATE_UNKNOWN,
	    "the peer does not accept our certificate" },
	{ SSL_R_SSLV3_ALERT_UNSUPPORTED_CERTIFICATE,
	    "the peer does not accept our certificate, which is not valid for "
	    "this purpose" },
	{ SSL_R_TLSV1_ALERT_DECRYPT_ERROR,
	    "the peer does not accept our certificate, which was not issued by "
	    "the CA of its cluster" },
};

bool
tls_shake_hands(SSL *ssl, int (*side)(SSL *))
{
	do {
		errno = 0;
		if (side(ssl) == 1)
			return true;
	} while (errno == EINTR);
	return false;
}

void
tls_explain(const SSL *ssl, char *errmsg)
{
	unsigned long error = ERR_peek_error();
	int code = ERR_GET_REASON(error);
	const bool is_of_tls = ERR_GET_LIB(error) == ERR_LIB_SSL;
	const char *meaning = NULL;

	for (size_t i = 0; is_of_tls && i < COUNT_OF(meanings); i++)
		if (meanings[i].reason == code)
			meaning = meanings[i].text;
	if (error == 0)
		fail(errmsg, "the TLS connection was closed unexpectedly");
	else if (is_of_tls && code == SSL_R_CERTIFICATE_VERIFY_FAILED)
		explain_verify(ssl, errmsg);
	else if (meaning != NULL)
		fail(errmsg, "%s", meaning);
	else
		fail(errmsg, "TLS error: %s", tls_reason());
	ERR_clear_error();
}

/* The one name that CN and subjectAltName agree upon. */
static int
certificate_name(X509 *cert, char name[NAME_MAX_LEN + 1], char *errmsg)
{
	STACK_OF(GENERAL_NAME) *names =
	    X509_get_ext_d2i(cert, NID_subject_alt_name, NULL, NULL);
	const GENERAL_NAME *only;
	int rc = -1;

	name[0] = '\0';
	if (names == NULL || sk_GENERAL_NAME_num(names) != 1 ||
	    (only = sk_GENERAL_NAME_value(names, 0))->type != GEN_DNS)
		fail(errmsg, "the certificate does not have exactly one name "
		    "(one DNS subjectAltName)");
	else if (tls_common_name(X509_get_subject_name(cert), name) != 0)
		fail(errmsg, "the certificate's common name is not a valid "
		    "node name");
	else if ((size_t)ASN1_STRING_length(only->d.dNSName) !=
	    strlen(name) || memcmp(ASN1_STRING_get0_data(only->d.dNSName),
	    name, strlen(name)) != 0)
		fail(errmsg, "the certificate's common name \"%s\" differs "
		    "from its subjectAltName", name);
	else
		rc = 0;
	if (rc != 0)
		name[0] = '\0';
	GENERAL_NAMES_free(names);
	return rc;
}

int
tls_certificate_name(const char *cert_file, char name[NAME_MAX_LEN + 1],
    char *errmsg)
{
	X509 *cert = tls_read_certificate(cert_file, errmsg);
	const int rc = cert != NULL ? certificate_name(cert, name, errmsg) : -1;

	X509_free(cert);
	return rc;
}

int
tls_peer_identity(SSL *ssl, char name[NAME_MAX_LEN + 1],
    uint8_t key_hash[KEY_HASH_LEN], char *errmsg)
{
	X509 *cert = SSL_get0_peer_certificate(ssl);

	name[0] = '\0';
	memset(key_hash, 0, KEY_HASH_LEN);
	if (cert == NULL || SSL_get_verify_result(ssl) != X509_V_OK)
		return fail(errmsg, "the peer has no verified certificate");
	if (certificate_name(cert, name, errmsg) != 0)
		return -1;
	return tls_hash_of_key(cert, key_hash, errmsg);
}

/* Every certificate of ca_file becomes an anchor: two while a CA changes. */
static int
load_anchors(SSL_CTX *ctx, const char *ca_file, char *errmsg)
{
	X509_STORE *store = SSL_CTX_get_cert_store(ctx);
	BIO *bio = tls_read_bio(ca_file, false, errmsg);
	int count = 0, rc = 0;
	X509 *ca;

	if (bio == NULL)
		return -1;
	while (rc == 0 && (ca = PEM_read_bio_X509(bio,
	    NULL, tls_no_passphrase, NULL)) != NULL) {
		if (X509_STORE_add_cert(store, ca) != 1 ||
		    SSL_CTX_add_client_CA(ctx, ca) != 1)
			rc = fail(errmsg, "could not use the CA in \"%s\": %s",
			    ca_file, tls_reason());
		X509_free(ca);
		count++;
	}
	if (count == 0)
		rc = fail(errmsg, "file \"%s\" contains no certificate: %s",
		    ca_file, tls_reason());
	ERR_clear_error();
	BIO_free(bio);
	return rc;
}

/* Own certificate first, then what stands between it and the CA. */
static int
load_certificate(SSL_CTX *ctx, const char *cert_file, const char *node,
    char *errmsg)
{
	BIO *bio = tls_read_bio(cert_file, false, errmsg);
	char name[NAME_MAX_LEN + 1], inner[ERRMSG_MAX];
	X509 *cert, *extra;
	int rc = -1;

	if (bio == NULL)
		return -1;
	cert = PEM_read_bio_X509(bio, NULL, tls_no_passphrase, NULL);
	if (cert == NULL)
		fail(errmsg, "file \"%s\" contains no certificate: %s",
		    cert_file,
		    tls_reason());
	else if (certificate_name(cert, name, inner) != 0)
		fail(errmsg, "file \"%s\": %s", cert_file, inner);
	else if (strcmp(name, node) != 0)
		fail(errmsg, "the certificate in \"%s\" belongs to node "
		    "\"%s\", but this node is \"%s\"", cert_file, name, node);
	else if (SSL_CTX_use_certificate(ctx, cert) != 1)
		fail(errmsg, "could not use the certificate in \"%s\": %s",
		    cert_file, tls_reason());
	else
		rc = 0;
	while (rc == 0 && (extra =
	    PEM_read_bio_X509(bio, NULL, tls_no_passphrase, NULL)) != NULL) {
		if (SSL_CTX_add0_chain_cert(ctx, extra) != 1) {
			X509_free(extra);
			rc = fail(errmsg, "could not use the certificate chain "
			    "in \"%s\": %s", cert_file, tls_reason());
		}
	}
	ERR_clear_error();
	X509_free(cert);
	BIO_free(bio);
	return rc;
}

/* Returns NULL, or why the certificate does not lead to an anchor of ctx. */
static const char *
chain_fault(SSL_CTX *ctx, X509 *cert, STACK_OF(X509) *chain,
    unsigned long flags)
{
	X509_STORE_CTX *check = X509_STORE_CTX_new();
	const char *fault = NULL;

	if (check == NULL || X509_STORE_CTX_init(check,
	    SSL_CTX_get_cert_store(ctx), cert, chain) != 1) {
		fault = tls_reason();
	} else {
		X509_STORE_CTX_set_flags(check, flags);
		if (X509_verify_cert(check) != 1)
			fault = X509_verify_cert_error_string(
			    X509_STORE_CTX_get_error(check));
	}
	X509_STORE_CTX_free(check);
	return fault;
}

/* Better to say it at start than to be refused by every peer. */
static int
check_own_chain(SSL_CTX *ctx, const char *ca_file, const char *cert_file,
    char *errmsg)
{
	STACK_OF(X509) *chain = NULL;
	const char *fault;

	SSL_CTX_get0_chain_certs(ctx, &chain);
	fault = chain_fault(ctx, SSL_CTX_get0_certificate(ctx), chain,
	    X509_V_FLAG_NO_CHECK_TIME);
	if (fault != NULL)
		return fail(errmsg, "the certificate in \"%s\" was not issued "
		    "by the CA in \"%s\": %s", cert_file, ca_file, fault);
	return 0;
}

/* The certificates behind the first one of a text; the caller frees them. */
static STACK_OF(X509) *
read_chain(BIO *bio)
{
	STACK_OF(X509) *chain = sk_X509_new_null();
	X509 *extra;

	while (chain != NULL && sk_X509_num(chain) < CHAIN_MAX &&
	    (extra = PEM_read_bio_X509(bio, NULL, tls_no_passphrase, NULL)) !=
	    NULL)
		if (sk_X509_push(chain, extra) == 0)
			X509_free(extra);
	return chain;
}

/* NULL, or why a certificate of that use will not do. */
static const char *
wrong_use(X509 *cert)
{
	if (X509_check_purpose(cert, X509_PURPOSE_SSL_CLIENT, 0) != 1)
		return "TLS client authentication (clientAuth)";
	if (X509_check_purpose(cert, X509_PURPOSE_SSL_SERVER, 0) != 1)
		return "TLS server authentication (serverAuth)";
	return NULL;
}

static int
judge_chain(SSL_CTX *anchors, const char *ca_file, X509 *cert,
    STACK_OF(X509) *chain, char *errmsg)
{
	const char *fault = chain_fault(anchors, cert, chain, 0);

	if (fault != NULL)
		return fail(errmsg, "the certificate does not chain to a CA in "
		    "\"%s\": %s; append any intermediate certificates to the "
		    "certificate file", ca_file, fault);
	return 0;
}

int
tls_judge_certificate(const char *ca_file, const char *node, const char *pem,
    uint8_t key_hash[KEY_HASH_LEN], char *errmsg)
{
	SSL_CTX *anchors = SSL_CTX_new(TLS_method());
	BIO *bio = BIO_new_mem_buf(pem, -1);
	X509 *cert = bio == NULL ? NULL : PEM_read_bio_X509(bio, NULL,
	    tls_no_passphrase, NULL);
	STACK_OF(X509) *chain = cert == NULL ? NULL : read_chain(bio);
	char name[NAME_MAX_LEN + 1], inner[ERRMSG_MAX];
	int rc = -1;

	if (anchors == NULL || cert == NULL)
		fail(errmsg, "invalid certificate: %s", tls_reason());
	else if (certificate_name(cert, name, inner) != 0)
		fail(errmsg, "%s; both names must be \"%s\"", inner, node);
	else if (strcmp(name, node) != 0)
		fail(errmsg, "the certificate is for \"%s\", but this node is "
		    "\"%s\"", name, node);
	else if (wrong_use(cert) != NULL)
		fail(errmsg, "the certificate is not valid for %s; a node acts "
		    "as both client and server", wrong_use(cert));
	else if (load_anchors(anchors, ca_file, errmsg) == 0 &&
	    judge_chain(anchors, ca_file, cert, chain, errmsg) == 0)
		rc = tls_hash_of_key(cert, key_hash, errmsg);
	ERR_clear_error();
	sk_X509_pop_free(chain, X509_free);
	X509_free(cert);
	BIO_free(bio);
	SSL_CTX_free(anchors);
	return rc;
}

bool
tls_peer_has_secret(const SSL *ssl)
{
	const char *name = SSL_get_servername(ssl, TLSEXT_NAMETYPE_host_name);

	return name != NULL && strcmp(name, SECRET_SERVER_NAME) == 0;
}

/* Such a caller has no identity, so tls_peer_identity() fails for it. */
static int
on_server_name(SSL *ssl, int *alert, void *arg)
{
	(void)alert;
	(void)arg;
	if (SSL_is_server(ssl) && tls_peer_has_secret(ssl))
		SSL_set_verify(ssl, SSL_VERIFY_NONE, NULL);
	return SSL_TLSEXT_ERR_OK;
}

/* No resumption: every link shows its certificate again. */
static bool
set_policy(SSL_CTX *ctx)
{
	SSL_CTX_set_verify(ctx, SSL_VERIFY_PEER |
	    SSL_VERIFY_FAIL_IF_NO_PEER_CERT, verify);
	SSL_CTX_set_tlsext_servername_callback(ctx, on_server_name);
	SSL_CTX_set_session_cache_mode(ctx, SSL_SESS_CACHE_OFF);
	SSL_CTX_set_options(ctx, SSL_OP_NO_TICKET | SSL_OP_NO_COMPRESSION |
	    SSL_OP_NO_RENEGOTIATION);
	/* The peer has the CA already; who does not shall not get it. */
	SSL_CTX_set_mode(ctx, SSL_MODE_RELEASE_BUFFERS |
	    SSL_MODE_NO_AUTO_CHAIN);
	return SSL_CTX_set_min_proto_version(ctx, TLS1_3_VERSION) == 1 &&
	    SSL_CTX_set_max_proto_version(ctx, TLS1_3_VERSION) == 1 &&
	    SSL_CTX_set_num_tickets(ctx, 0) == 1;
}

SSL_CTX *
tls_context(const char *ca_file, const char *cert_file, const char *key_file,
    const char *node, char *errmsg)
{
	SSL_CTX *ctx = SSL_CTX_new(TLS_method());
	EVP_PKEY *key = NULL;
	int rc = -1;

	if (ctx == NULL || note_index() < 0 || !set_policy(ctx)) {
		fail(errmsg, "could not set up TLS: %s", tls_reason());
		goto out;
	}
	if (load_anchors(ctx, ca_file, errmsg) != 0 ||
	    load_certificate(ctx, cert_file, node, errmsg) != 0 ||
	    (key = tls_read_key(key_file, errmsg)) == NULL)
		goto out;
	if (SSL_CTX_use_PrivateKey(ctx, key) != 1 ||
	    SSL_CTX_check_private_key(ctx) != 1) {
		fail(errmsg, "the key in \"%s\" does not match the certificate "
		    "in \"%s\"", key_file, cert_file);
		goto out;
	}
	rc = check_own_chain(ctx, ca_file, cert_file, errmsg);
out:
	ERR_clear_error();
	EVP_PKEY_free(key);
	if (rc != 0) {
		SSL_CTX_free(ctx);
		ctx = NULL;
	}
	return ctx;
}

SSL_CTX *
tls_stateless_context(char *errmsg)
{
	SSL_CTX *ctx = SSL_CTX_new(TLS_method());
	EVP_PKEY *key = EVP_PKEY_Q_keygen(NULL, NULL, "ED25519");
	X509 *cert = key == NULL ? NULL : tls_self_signed(TLS_STATELESS_NAME,
	    key, 365L * 24 * 60 * 60);

	if (ctx == NULL || cert == NULL || note_index() < 0 ||
	    !set_policy(ctx) || SSL_CTX_use_certificate(ctx, cert) != 1 ||
	    SSL_CTX_use_PrivateKey(ctx, key) != 1) {
		fail(errmsg, "could not set up TLS: %s", tls_reason());
		SSL_CTX_free(ctx);
		ctx = NULL;
	}
	X509_free(cert);
	EVP_PKEY_free(key);
	return ctx;
}

int
tls_random_secret(char text[44], char *errmsg)
{
	static const char digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
	    "abcdefghijklmnopqrstuvwxyz0123456789-_";
	unsigned char bytes[33];

	text[0] = '\0';
	if (RAND_priv_bytes(bytes, 32) != 1)
		return fail(errmsg, "could not get random bytes: %s",
		    tls_reason());
	bytes[32] = 0;
	for (int i = 0, o = 0; i < 33; i += 3) {
		unsigned bits = (unsigned)bytes[i] << 16 |
		    (unsigned)bytes[i + 1] << 8 | bytes[i + 2];

		for (int shift = 18; shift >= 0 && o < 43; shift -= 6)
			text[o++] = digits[bits >> shift & 63];
	}
	text[43] = '\0';
	OPENSSL_cleanse(bytes, sizeof(bytes));
	return 0;
}
