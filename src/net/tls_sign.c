/*
 * tls_sign.c - the cluster's small PKI: CAs, requests, certificates.
 *
 * Decides what a certificate of ours looks like.  Must never let a private key
 * leave its file, and never sign a name that was not asked for.
 */
#include "tls_internal.h"

#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "lib/conf.h"
#include "lib/fail.h"

#define DAY		(24L * 60 * 60)
#define CA_LIFE		(3653 * DAY)	/* ten years */
#define NODE_LIFE	(730 * DAY)	/* two years */
#define CLOCK_SKEW	DAY		/* notBefore stands this far back */

/* Text of a BIO into a PEM_MAX buffer. */
int
tls_take_pem(BIO *bio, char text[PEM_MAX], char *errmsg)
{
	char *data;
	long len = BIO_get_mem_data(bio, &data);

	if (len <= 0 || len >= PEM_MAX)
		return fail(errmsg, "PEM data of %ld bytes is too long",
		    len);
	memcpy(text, data, (size_t)len);
	text[len] = '\0';
	return 0;
}

static bool
add_extension(X509 *cert, X509 *issuer, int nid, const char *value)
{
	X509V3_CTX ctx;
	X509_EXTENSION *extension;
	int rc = 0;

	X509V3_set_ctx(&ctx, issuer, cert, NULL, NULL, 0);
	extension = X509V3_EXT_conf_nid(NULL, &ctx, nid, value);
	if (extension != NULL)
		rc = X509_add_ext(cert, extension, -1);
	X509_EXTENSION_free(extension);
	return rc == 1;
}

/* Random, positive, below 128 bits: nobody has to count certificates. */
static bool
set_serial(X509 *cert)
{
	unsigned char bytes[16];
	BIGNUM *number;
	bool done;

	if (RAND_bytes(bytes, sizeof(bytes)) != 1)
		return false;
	bytes[0] = (unsigned char)((bytes[0] & 0x7f) | 0x40);
	number = BN_bin2bn(bytes, sizeof(bytes), NULL);
	done = number != NULL &&
	    BN_to_ASN1_INTEGER(number, X509_get_serialNumber(cert)) != NULL;
	BN_free(number);
	return done;
}

static X509_NAME *
make_name(const char *text)
{
	X509_NAME *name = X509_NAME_new();

	if (name == NULL || X509_NAME_add_entry_by_txt(name, "CN",
	    MBSTRING_ASC, (const unsigned char *)text, -1, -1, 0) != 1) {
		X509_NAME_free(name);
		return NULL;
	}
	return name;
}

/* Everything but the extensions and the signature. */
X509 *
tls_make_certificate(const char *subject, const X509_NAME *issuer,
    EVP_PKEY *key, long life)
{
	X509_NAME *name = make_name(subject);
	X509 *cert = X509_new();

	if (name == NULL || cert == NULL ||
	    X509_set_version(cert, X509_VERSION_3) != 1 ||
	    !set_serial(cert) ||
	    X509_set_subject_name(cert, name) != 1 ||
	    X509_set_issuer_name(cert, issuer != NULL ? issuer : name) != 1 ||
	    X509_gmtime_adj(X509_getm_notBefore(cert), -CLOCK_SKEW) == NULL ||
	    X509_gmtime_adj(X509_getm_notAfter(cert), life) == NULL ||
	    X509_set_pubkey(cert, key) != 1) {
		X509_free(cert);
		cert = NULL;
	}
	X509_NAME_free(name);
	return cert;
}

/* pathlen 1: a later CA is introduced by a certificate of this one. */
bool
tls_add_ca_extensions(X509 *cert, X509 *issuer, const char *constraints)
{
	return add_extension(cert, issuer, NID_basic_constraints,
	    constraints) &&
	    add_extension(cert, issuer, NID_key_usage,
	    "critical,keyCertSign,cRLSign") &&
	    add_extension(cert, issuer, NID_subject_key_identifier, "hash");
}

/* An Ed25519 key has its digest built in. */
static const EVP_MD *
digest_of(const EVP_PKEY *key)
{
	return EVP_PKEY_get_id(key) == EVP_PKEY_ED25519 ? NULL : EVP_sha256();
}

int
tls_make_ca(const char *cluster, const char *key_file, const char *cert_file,
    char *errmsg)
{
	EVP_PKEY *key = EVP_PKEY_Q_keygen(NULL, NULL, "ED25519");
	BIO *bio = BIO_new(BIO_s_mem());
	char subject[64];
	X509 *cert = NULL;
	int rc = -1;

	if (!conf_is_name(cluster)) {
		fail(errmsg, "\"%s\" is not a valid cluster name", cluster);
		goto out;
	}
	snprintf(subject, sizeof(subject), CA_PREFIX "%s", cluster);
	if (key != NULL)
		cert = tls_make_certificate(subject, NULL, key, CA_LIFE);
	if (bio == NULL || cert == NULL ||
	    !tls_add_ca_extensions(cert, cert, "critical,CA:TRUE,pathlen:1") ||
	    X509_sign(cert, key, NULL) == 0 ||
	    PEM_write_bio_X509(bio, cert) != 1) {
		fail(errmsg, "could not create the CA certificate: %s",
		    tls_reason());
		goto out;
	}
	/* The key last: who finds it finds its certificate too. */
	if (tls_write_new(cert_file, bio, errmsg) == 0 &&
	    (rc = tls_write_key(key_file, key, errmsg)) != 0)
		unlink(cert_file);
out:
	X509_free(cert);
	EVP_PKEY_free(key);
	BIO_free(bio);
	return rc;
}

static int
request_for(const char *node, EVP_PKEY *key, char csr[PEM_MAX], char *errmsg)
{
	BIO *bio = BIO_new(BIO_s_mem());
	X509_NAME *name = make_name(node);
	X509_REQ *request = X509_REQ_new();
	int rc = -1;

	csr[0] = '\0';
	if (!conf_is_name(node))
		fail(errmsg, "\"%s\" is not a valid node name", node);
	else if (key == NULL || bio == NULL || name == NULL ||
	    request == NULL ||
	    X509_REQ_set_version(request, X509_REQ_VERSION_1) != 1 ||
	    X509_REQ_set_subject_name(request, name) != 1 ||
	    X509_REQ_set_pubkey(request, key) != 1 ||
	    X509_REQ_sign(request, key, NULL) == 0 ||
	    PEM_write_bio_X509_REQ(bio, request) != 1)
		fail(errmsg, "could not create a signing request: %s",
		    tls_reason());
	else
		rc = tls_take_pem(bio, csr, errmsg);
	X509_REQ_free(request);
	X509_NAME_free(name);
	BIO_free(bio);
	return rc;
}

int
tls_make_request(const char *node, const char *key_file, char csr[PEM_MAX],
    char *errmsg)
{
	EVP_PKEY *key = EVP_PKEY_Q_keygen(NULL, NULL, "ED25519");
	int rc = request_for(node, key, csr, errmsg);

	if (rc == 0)
		rc = tls_write_key(key_file, key, errmsg);
	if (rc != 0)
		csr[0] = '\0';
	EVP_PKEY_free(key);
	return rc;
}

int
tls_repeat_request(const char *node, const char *key_file, char csr[PEM_MAX],
    char *errmsg)
{
	EVP_PKEY *key = tls_read_key(key_file, errmsg);
	int rc = key == NULL ? -1 : request_for(node, key, csr, errmsg);

	EVP_PKEY_free(key);
	return rc;
}

/* The one common name of a subject; -1 if it has none, two or a strange one. */
int
tls_common_name(const X509_NAME *subject, char name[NAME_MAX_LEN + 1])
{
	const ASN1_STRING *text;
	int at, len;

	name[0] = '\0';
	if (X509_NAME_entry_count(subject) != 1)
		return -1;
	at = X509_NAME_get_index_by_NID(subject, NID_commonName, -1);
	if (at < 0)
		return -1;
	text = X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, at));
	len = ASN1_STRING_length(text);
	if (len <= 0 || len > NAME_MAX_LEN)
		return -1;
	memcpy(name, ASN1_STRING_get0_data(text), (size_t)len);
	name[len] = '\0';
	if (strlen(name) != (size_t)len || !conf_is_name(name)) {
		name[0] = '\0';
		return -1;
	}
	return 0;
}

int
tls_hash_of_key(X509 *cert, uint8_t key_hash[KEY_HASH_LEN], char *errmsg)
{
	unsigned char *der = NULL;
	int len = i2d_X509_PUBKEY(X509_get_X509_PUBKEY(cert), &der);
	int rc = 0;

	memset(key_hash, 0, KEY_HASH_LEN);
	if (len <= 0 || EVP_Digest(der, (size_t)len, key_hash, NULL,
	    EVP_sha256(), NULL) != 1)
		rc = fail(errmsg, "could not hash a public key: %s",
		    tls_reason());
	OPENSSL_free(der);
	return rc;
}

/* Only what we ask for ourselves: an Ed25519 key that signed for this name. */
static X509_REQ *
read_request(const char *csr, const char *node, char *errmsg)
{
	BIO *bio = BIO_new_mem_buf(csr, -1);
	X509_REQ *request = NULL;
	char name[NAME_MAX_LEN + 1];
	EVP_PKEY *key;

	if (bio != NULL)
		request = PEM_read_bio_X509_REQ(bio, NULL, tls_no_passphrase,
		    NULL);
	BIO_free(bio);
	if (request == NULL) {
		fail(errmsg, "the signing request of node \"%s\" is invalid: "
		    "%s", node, tls_reason());
		return NULL;
	}
	key = X509_REQ_get0_pubkey(request);
	if (key == NULL || EVP_PKEY_get_id(key) != EVP_PKEY_ED25519)
		fail(errmsg, "the signing request of node \"%s\" has no "
		    "Ed25519 key", node);
	else if (X509_REQ_verify(request, key) != 1)
		fail(errmsg, "the signing request of node \"%s\" was not "
		    "signed with its own key", node);
	else if (tls_common_name(X509_REQ_get_subject_name(request),
	    name) != 0 || strcmp(name, node) != 0)
		fail(errmsg, "the signing request is for node \"%s\", not for "
		    "\"%s\"", name, node);
	else
		return request;
	ERR_clear_error();
	X509_REQ_free(request);
	return NULL;
}

bool
tls_add_leaf_extensions(X509 *cert, X509 *ca, const char *usage,
    const char *names)
{
	return add_extension(cert, ca, NID_basic_constraints,
	    "critical,CA:FALSE") &&
	    add_extension(cert, ca, NID_key_usage,
	    "critical,digitalSignature") &&
	    add_extension(cert, ca, NID_ext_key_usage, usage) &&
	    add_extension(cert, ca, NID_subject_alt_name, names) &&
	    add_extension(cert, ca, NID_subject_key_identifier, "hash") &&
	    add_extension(cert, ca, NID_authority_key_identifier,
	    "keyid:always");
}

static bool
add_node_extensions(X509 *cert, X509 *ca, const char *node)
{
	char dns[NAME_MAX_LEN + 8];

	snprintf(dns, sizeof(dns), "DNS:%s", node);
	return tls_add_leaf_extensions(cert, ca, "serverAuth,clientAuth", dns);
}

X509 *
tls_self_signed(const char *node, EVP_PKEY *key, long life)
{
	X509 *cert = tls_make_certificate(node, NULL, key, life);

	if (cert != NULL && add_node_extensions(cert, cert, node) &&
	    X509_sign(cert, key, digest_of(key)) != 0)
		return cert;
	X509_free(cert);
	return NULL;
}

int
tls_sign_request(const char *ca_key_file, const char *ca_cert_file,
    const char *node, const char *csr, char cert_text[PEM_MAX],
    uint8_t key_hash[KEY_HASH_LEN], char *errmsg)
{
	EVP_PKEY *ca_key = NULL;
	X509_REQ *request = NULL;
	X509 *ca = NULL, *cert = NULL;
	BIO *bio = BIO_new(BIO_s_mem());
	int rc = -1;

	cert_text[0] = '\0';
	memset(key_hash, 0, KEY_HASH_LEN);
	if (!conf_is_name(node)) {
		fail(errmsg, "\"%s\" is not a valid node name", node);
		goto out;
	}
	if ((ca_key = tls_read_key(ca_key_file, errmsg)) == NULL ||
	    (ca = tls_read_certificate(ca_cert_file, errmsg)) == NULL)
		goto out;
	if (X509_check_private_key(ca, ca_key) != 1) {
		fail(errmsg, "the key in \"%s\" does not match the certificate "
		    "in \"%s\"", ca_key_file, ca_cert_file);
		goto out;
	}
	if ((request = read_request(csr, node, errmsg)) == NULL)
		goto out;
	cert = tls_make_certificate(node, X509_get_subject_name(ca),
	    X509_REQ_get0_pubkey(request), NODE_LIFE);
	if (bio == NULL || cert == NULL ||
	    !add_node_extensions(cert, ca, node) ||
	    X509_sign(cert, ca_key, digest_of(ca_key)) == 0 ||
	    PEM_write_bio_X509(bio, cert) != 1) {
		fail(errmsg, "could not sign the certificate of node \"%s\": "
		    "%s", node, tls_reason());
		goto out;
	}
	if (tls_hash_of_key(cert, key_hash, errmsg) == 0)
		rc = tls_take_pem(bio, cert_text, errmsg);
out:
	ERR_clear_error();
	X509_free(cert);
	X509_free(ca);
	X509_REQ_free(request);
	EVP_PKEY_free(ca_key);
	BIO_free(bio);
	return rc;
}

int
tls_cross_sign(const char *old_key_file, const char *old_cert_file,
    const char *new_cert_file, char cross_text[PEM_MAX], char *errmsg)
{
	EVP_PKEY *key = tls_read_key(old_key_file, errmsg);
	X509 *old = key == NULL ? NULL : tls_read_certificate(old_cert_file,
	    errmsg);
	X509 *new = old == NULL ? NULL : tls_read_certificate(new_cert_file,
	    errmsg);
	BIO *bio = BIO_new(BIO_s_mem());
	int rc = -1;

	cross_text[0] = '\0';
	while (new != NULL && X509_get_ext_count(new) > 0)
		X509_EXTENSION_free(X509_delete_ext(new, 0));
	if (new != NULL && bio != NULL && set_serial(new) &&
	    X509_set_issuer_name(new, X509_get_subject_name(old)) == 1 &&
	    tls_add_ca_extensions(new, old, "critical,CA:TRUE,pathlen:0") &&
	    add_extension(new, old, NID_authority_key_identifier,
	    "keyid:always") && X509_sign(new, key, digest_of(key)) != 0 &&
	    PEM_write_bio_X509(bio, new) == 1)
		rc = tls_take_pem(bio, cross_text, errmsg);
	else if (new != NULL)
		fail(errmsg, "could not cross-sign the new CA with the old "
		    "one: %s", tls_reason());
	X509_free(new);
	X509_free(old);
	EVP_PKEY_free(key);
	BIO_free(bio);
	return rc;
}

bool
tls_is_issued_by(const char *cert_file, const char *ca_cert_file)
{
	char errmsg[ERRMSG_MAX];
	X509 *cert = tls_read_certificate(cert_file, errmsg);
	X509 *ca = tls_read_certificate(ca_cert_file, errmsg);
	bool issued = cert != NULL && ca != NULL &&
	    X509_verify(cert, X509_get0_pubkey(ca)) == 1;

	ERR_clear_error();
	X509_free(cert);
	X509_free(ca);
	return issued;
}

int
tls_key_hash(const char *cert_file, uint8_t key_hash[KEY_HASH_LEN],
    char *errmsg)
{
	X509 *cert = tls_read_certificate(cert_file, errmsg);
	int rc = -1;

	memset(key_hash, 0, KEY_HASH_LEN);
	if (cert != NULL)
		rc = tls_hash_of_key(cert, key_hash, errmsg);
	X509_free(cert);
	return rc;
}

static int64_t
seconds_of(const ASN1_TIME *when)
{
	struct tm tm;

	if (ASN1_TIME_to_tm(when, &tm) != 1)
		return 0;
	return (int64_t)timegm(&tm);
}

int
tls_validity(const char *cert_file, int64_t *not_before, int64_t *not_after,
    char *errmsg)
{
	X509 *cert = tls_read_certificate(cert_file, errmsg);

	*not_before = *not_after = 0;
	if (cert == NULL)
		return -1;
	*not_before = seconds_of(X509_get0_notBefore(cert));
	*not_after = seconds_of(X509_get0_notAfter(cert));
	X509_free(cert);
	return 0;
}
