/*
 * server_ca.c - makes the CA for applications, and the certificates that it signs.
 *
 * The keys are ECDSA P-256, because SCRAM's channel binding and older drivers do
 * not work with Ed25519.
 */
#include "net/server_ca.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <string.h>

#include "core/texts.h"
#include "lib/fail.h"
#include "lib/ip_address.h"
#include "tls_internal.h"

#define DAY_S	86400L
#define CA_DAYS 7305 /* twenty years */

struct key_pair {
	EVP_PKEY *key;
	X509 *cert;
};

static bool
pair_read(struct key_pair *pair, const char *pem, char *password)
{
	BIO *bio = BIO_new_mem_buf(pem, -1);

	if (bio == NULL)
		return false;
	pair->key = PEM_read_bio_PrivateKey(bio, NULL,
	    password != NULL ? NULL : tls_no_passphrase, password);
	pair->cert = PEM_read_bio_X509(bio, NULL, tls_no_passphrase, NULL);
	BIO_free(bio);
	return pair->key != NULL && pair->cert != NULL &&
	    X509_check_private_key(pair->cert, pair->key) == 1;
}

static void
pair_free(struct key_pair *pair)
{
	EVP_PKEY_free(pair->key);
	X509_free(pair->cert);
	ERR_clear_error();
}

static bool
pair_write(const struct key_pair *pair, char *password, char pem[PEM_MAX])
{
	BIO *bio = BIO_new(BIO_s_secmem());
	char errmsg[ERRMSG_MAX];
	const bool done = bio != NULL &&
	    PEM_write_bio_PKCS8PrivateKey(bio, pair->key,
		password != NULL ? EVP_aes_256_cbc() : NULL, NULL, 0, NULL,
		password) &&
	    PEM_write_bio_X509(bio, pair->cert) &&
	    tls_take_pem(bio, pem, errmsg) == 0;

	BIO_free(bio);
	return done;
}

/* Without a CA, this makes a CA. */
static int
make_pair(const struct key_pair *ca, const char *subject, const char *names,
    char pem[PEM_MAX], char *errmsg)
{
	struct key_pair new = { EVP_PKEY_Q_keygen(NULL, NULL, "EC", "P-256"),
		NULL };
	int result;

	if (new.key != NULL)
		new.cert = tls_make_certificate(subject,
		    ca != NULL ? X509_get_subject_name(ca->cert) : NULL,
		    new.key,
		    DAY_S * (ca != NULL ? SERVER_CERTIFICATE_DAYS : CA_DAYS));
	if (new.cert != NULL &&
	    (ca != NULL ? tls_add_leaf_extensions(new.cert, ca->cert,
			      "serverAuth", names) :
			  tls_add_ca_extensions(new.cert, new.cert,
			      "critical,CA:TRUE,pathlen:0")) &&
	    X509_sign(new.cert, ca != NULL ? ca->key : new.key, EVP_sha256()) &&
	    pair_write(&new, NULL, pem))
		result = 0;
	else
		result = fail(errmsg, "could not create certificate \"%s\": %s",
		    subject, tls_reason());
	pair_free(&new);
	return result;
}

int
server_ca_create(const char *cluster, struct section_row *row, char *errmsg)
{
	char subject[64], pem[PEM_MAX];

	*row = (struct section_row){ SECTION_SECRETS, .key = SERVER_CA_ROW };
	snprintf(subject, sizeof(subject), "failoverd server CA %s", cluster);
	if (make_pair(NULL, subject, NULL, pem, errmsg) != 0)
		return -1;
	text_append(row->value, sizeof(row->value), "%s", pem);
	return 0;
}

bool
server_ca_was_asked_for(const struct settings *settings)
{
	return settings->server_certificates == SWITCH_ON ||
	    settings->server_names[0] != '\0';
}

static bool
find_row(const struct state *state, struct section_row *row)
{
	return state->settings.server_certificates &&
	    section_find(&state->sections, SECTION_SECRETS, SERVER_CA_ROW, row);
}

bool
server_ca_certificate(const struct state *state, char pem[PEM_MAX])
{
	snprintf(pem, PEM_MAX, "%s",
	    state->settings.server_certificates ? state->settings.tls.ca : "");
	return pem[0] != '\0';
}

/*
 * libpq before version 15 looks for an address among the DNS names.  Those copies
 * come last, because some verifiers stop at a name that they cannot parse.
 */
static void
list_alt_names(const char *names, char list[PEM_MAX])
{
	char name[ADDRESS_MAX_LEN + 1], copies[PEM_MAX] = "";
	struct ip_address address;

	while (settings_next_name(&names, name)) {
		const bool is_address = ip_address_parse(name, &address);

		text_join(list, PEM_MAX, ",", "%s:%s",
		    is_address ? "IP" : "DNS", name);
		if (is_address)
			text_append(copies, sizeof(copies), ",DNS:%s", name);
	}
	text_append(list, PEM_MAX, "%s", copies);
}

int
server_ca_issue(const char *ca, const char *node, const char *names,
    char pem[PEM_MAX], char *errmsg)
{
	struct key_pair signer = { 0 };
	char list[PEM_MAX] = "";
	int result;

	pem[0] = '\0';
	list_alt_names(names, list);
	result = pair_read(&signer, ca, NULL) ?
	    make_pair(&signer, node != NULL ? node : "failoverd gateway", list,
		pem, errmsg) :
	    fail(errmsg, "the cluster has no CA for server certificates");
	pair_free(&signer);
	return result;
}

int
server_ca_issue_for_gateway(const struct state *state, char pem[PEM_MAX],
    char *errmsg)
{
	char names[PEM_MAX] = SERVER_LOCAL_NAMES, name[ADDRESS_MAX_LEN + 1];
	const char *rest = state->settings.server_names;
	struct section_row row;

	while (settings_next_name(&rest, name))
		if (strcmp(name, SERVER_ONLY_ADDRESS) != 0)
			text_append(names, sizeof(names), ",%s", name);
	return server_ca_issue(find_row(state, &row) ? row.value : "", NULL,
	    names, pem, errmsg);
}

bool
server_ca_accepts(const char *ca, const char *pem)
{
	time_t due = time(NULL) + SERVER_CERTIFICATE_DAYS * DAY_S / 2;
	struct key_pair pair = { 0 };
	bool good = pair_read(&pair, pem, NULL);

	if (good && ca != NULL)
		good = server_ca_has_signed(ca, pair.cert) &&
		    X509_cmp_time(X509_get0_notBefore(pair.cert), NULL) < 0 &&
		    X509_cmp_time(X509_get0_notAfter(pair.cert), &due) > 0;
	pair_free(&pair);
	return good;
}

bool
server_ca_is_valid_now(const char *ca)
{
	struct key_pair pair = { 0 };
	const bool is_valid = pair_read(&pair, ca, NULL) &&
	    X509_cmp_timeframe(NULL, X509_get0_notBefore(pair.cert),
		X509_get0_notAfter(pair.cert)) == 0;

	pair_free(&pair);
	return is_valid;
}

bool
server_ca_has_signed(const char *ca, X509 *cert)
{
	struct key_pair signer = { 0 };
	const bool has = cert != NULL && pair_read(&signer, ca, NULL) &&
	    X509_verify(cert, signer.key) == 1;

	pair_free(&signer);
	return has;
}

bool
server_ca_recode(const char *ca, const char *secret, bool encrypt,
    char pem[PEM_MAX])
{
	struct key_pair pair = { 0 };
	char key[PEM_BUFSIZE];

	pem[0] = '\0';
	if (sscanf(secret, "%1000[^\n]", key) == 1 && pair_read(&pair, ca, key))
		(void)pair_write(&pair, encrypt ? key : NULL, pem);
	explicit_bzero(key, sizeof(key));
	pair_free(&pair);
	return pem[0] != '\0';
}
