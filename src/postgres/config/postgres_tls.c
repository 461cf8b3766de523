/*
 * postgres_tls.c - checks the files that TLS between members needs on this
 * host.
 *
 * A running server may still use a certificate that has since been replaced on
 * disk, so a handshake does not tell what happens after the next reload.  The
 * rules here follow libpq's fe-secure-openssl.c.
 */
#include "postgres/postgres_tls.h"

#include <libpq-fe.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "host/postgres_setting.h"
#include "host/postgres_value.h"
#include "lib/fail.h"
#include "lib/file.h"
#include "lib/json_text.h"
#include "lib/log.h"
#include "lib/owner.h"

json_t *
replication_tls_json(const struct replication_tls *tls)
{
	return json_pack("{s:s,s:o,s:i}", "sslmode", sslmode_name(tls->mode),
	    "sslrootcert", control_text(tls->rootcert), "offered",
	    tls->offered);
}

struct replication_tls
replication_tls_from_json(const json_t *object)
{
	struct replication_tls tls = {
		.offered = (uint8_t)json_number_of(object, "offered")
	};
	char errmsg[ERRMSG_MAX];

	(void)replication_tls_set(&tls, SETTING_SSLMODE,
	    json_text(object, "sslmode"), errmsg);
	(void)replication_tls_set(&tls, SETTING_SSLROOTCERT,
	    json_text(object, "sslrootcert"), errmsg);
	return tls;
}

/* ---- the root certificate ---- */

static void
save_text(const char *path, const char *text)
{
	char errmsg[ERRMSG_MAX];

	if (!file_has_text(path, text) &&
	    file_replace(path, text, 0600, errmsg) != 0)
		log_warning("act", "%s", errmsg);
}

void
postgres_tls_save_ca(const struct postgres *pg)
{
	if (pg->tls.ca[0] != '\0')
		save_text(PATH_JOIN(pg->state_dir, TLS_CA_FILE), pg->tls.ca);
}

void
postgres_tls_save_root(const struct postgres *pg)
{
	char paths[2][TLS_PATH_MAX], errmsg[ERRMSG_MAX];
	const char *from = postgres_tls_root(pg, false, paths[0]);
	const char *to = postgres_tls_root(pg, true, paths[1]);
	char *text = NULL;

	if (strcmp(from, to) == 0 || file_load(from, &text, errmsg) != 0)
		return;
	save_text(to, text);
	free(text);
}

static const char *
default_root(char path[TLS_PATH_MAX])
{
	snprintf(path, TLS_PATH_MAX, "%s/.postgresql/root.crt", owner_home(""));
	return path;
}

static int
load_root(SSL_CTX *context, const char *root, char *errmsg)
{
	if (strcmp(root, TLS_SYSTEM_ROOTS) == 0)
		return SSL_CTX_set_default_verify_paths(context) == 1 ?
		    0 :
		    fail(errmsg,
			"could not load the system's root certificates");
	if (access(root, R_OK) != 0)
		return file_fail(errmsg, "read root certificate file", root);
	if (SSL_CTX_load_verify_locations(context, root, NULL) != 1)
		return fail(errmsg,
		    "root certificate file \"%s\" contains no certificate in "
		    "PEM format",
		    root);
	return 0;
}

/* ---- the server's certificate ---- */

static bool
has_ip_name(X509 *certificate)
{
	GENERAL_NAMES *names = X509_get_ext_d2i(certificate,
	    NID_subject_alt_name, NULL, NULL);
	bool found = false;
	int i;

	for (i = 0; i < sk_GENERAL_NAME_num(names); i++)
		found = found ||
		    sk_GENERAL_NAME_value(names, i)->type == GEN_IPADD;
	GENERAL_NAMES_free(names);
	return found;
}

/*
 * As in libpq, the common name is used only if the certificate has no subject
 * alternative name of the same type (DNS or IP) as the host.
 */
bool
postgres_tls_names_host(X509 *certificate, const char *host)
{
	const int as_address = X509_check_ip_asc(certificate, host, 0);
	unsigned flags = X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS;

	if (as_address == 0)
		flags |= has_ip_name(certificate) ?
		    X509_CHECK_FLAG_NEVER_CHECK_SUBJECT :
		    X509_CHECK_FLAG_ALWAYS_CHECK_SUBJECT;
	return as_address == 1 ||
	    X509_check_host(certificate, host, 0, flags, NULL) == 1;
}

/*
 * Before version 15, libpq treats an IP address as a DNS name.  A server that
 * ships its own libpq may therefore reject a certificate that the agent's libpq
 * accepts.
 */
static bool
old_libpq_rejects(const struct postgres *pg, X509 *certificate)
{
	return (PQlibVersion() < 150000 ||
		   (pg->major < 15 &&
		       access(PATH_JOIN(pg->bin_dir, "../lib/libpq.so.5"),
			   F_OK) == 0)) &&
	    X509_check_host(certificate, pg->host, 0, 0, NULL) != 1;
}

/* PostgreSQL completes the chain that it sends from ssl_ca_file. */
static void
complete_chain(const struct postgres *pg, SSL_CTX *context, const char *file)
{
	char configured[CONF_PATH_MAX], path[TLS_PATH_MAX];
	STACK_OF(X509) *chain = NULL;
	X509 *certificate;
	FILE *in;

	SSL_CTX_get0_chain_certs(context, &chain);
	if (file == NULL) {
		postgres_user_value(pg, "ssl_ca_file", "", configured,
		    sizeof(configured));
		file = configured;
	}
	if (sk_X509_num(chain) > 0 || file[0] == '\0')
		return;
	in = fopen(postgres_tls_path(pg, file, path), "re");
	if (in == NULL)
		return;
	while ((certificate = PEM_read_X509(in, NULL, NULL, NULL)) != NULL)
		if (SSL_CTX_add0_chain_cert(context, certificate) != 1)
			X509_free(certificate);
	fclose(in);
}

/*
 * Returns X509_V_OK, or the reason why a client would reject the certificate.
 */
static int
verify_chain(SSL_CTX *context)
{
	X509_STORE_CTX *verifier = X509_STORE_CTX_new();
	STACK_OF(X509) *chain = NULL;
	int error = X509_V_ERR_OUT_OF_MEM;

	SSL_CTX_get0_chain_certs(context, &chain);
	if (verifier != NULL &&
	    X509_STORE_CTX_init(verifier, SSL_CTX_get_cert_store(context),
		SSL_CTX_get0_certificate(context), chain) == 1 &&
	    X509_STORE_CTX_set_default(verifier, "ssl_server") == 1)
		error = X509_verify_cert(verifier) == 1 ?
		    X509_V_OK :
		    X509_STORE_CTX_get_error(verifier);
	X509_STORE_CTX_free(verifier);
	return error;
}

static int
check_in_context(const struct postgres *pg, SSL_CTX *context, const char *file,
    const char *ca_file, char *errmsg)
{
	char path[TLS_PATH_MAX];
	const char *root = postgres_tls_root(pg, false, path);
	int error;

	if (access(file, R_OK) != 0)
		return file_fail(errmsg, "read server certificate file", file);
	if (SSL_CTX_use_certificate_chain_file(context, file) != 1)
		return fail(errmsg,
		    "server certificate file \"%s\" contains no usable "
		    "certificate in PEM format",
		    file);
	if (root[0] == '\0' && pg->tls.mode <= SSLMODE_REQUIRE)
		return 0;
	if (root[0] == '\0')
		root = default_root(path);
	if (load_root(context, root, errmsg) != 0)
		return -1;
	complete_chain(pg, context, ca_file);
	error = verify_chain(context);
	if (error != X509_V_OK)
		return fail(errmsg,
		    "server certificate \"%s\" fails verification against "
		    "\"%s\": %s",
		    file, root, X509_verify_cert_error_string(error));
	if (pg->tls.mode == SSLMODE_VERIFY_FULL &&
	    !postgres_tls_names_host(SSL_CTX_get0_certificate(context),
		pg->host))
		return fail(errmsg,
		    "server certificate \"%s\" lacks the host name \"%s\" that "
		    "members connect to",
		    file, pg->host);
	if (pg->tls.mode == SSLMODE_VERIFY_FULL &&
	    old_libpq_rejects(pg, SSL_CTX_get0_certificate(context)))
		return fail(errmsg,
		    "server certificate \"%s\" does not list \"%s\" as a DNS "
		    "name, which libpq before version 15 requires",
		    file, pg->host);
	return 0;
}

int
postgres_tls_check_certificate(const struct postgres *pg, const char *file,
    const char *ca_file, char *errmsg)
{
	SSL_CTX *context = SSL_CTX_new(TLS_method());
	char path[TLS_PATH_MAX];
	int result;

	if (context == NULL)
		return fail(errmsg, "out of memory");
	result = check_in_context(pg, context,
	    postgres_tls_path(pg, file, path), ca_file, errmsg);
	SSL_CTX_free(context);
	ERR_clear_error();
	return result;
}

int
postgres_tls_check_users_files(const struct postgres *pg, char *errmsg)
{
	char value[CONF_PATH_MAX];

	if (pg->tls.mode == SSLMODE_PREFER)
		return 0;
	postgres_user_value(pg, "ssl", "off", value, sizeof(value));
	if (postgres_boolean(value) != 1)
		return fail(errmsg, "ssl is off in PostgreSQL's configuration");
	postgres_user_value(pg, "ssl_cert_file", "server.crt", value,
	    sizeof(value));
	return postgres_tls_check_certificate(pg, value, NULL, errmsg);
}

int
postgres_tls_check_files(const struct postgres *pg, char *errmsg)
{
	return pg->tls.mode != SSLMODE_PREFER && postgres_tls_is_issued(pg) ?
	    postgres_tls_check_certificate(pg, TLS_ISSUED_PATH(pg), NULL,
		errmsg) :
	    postgres_tls_check_users_files(pg, errmsg);
}

bool
postgres_tls_is_issued(const struct postgres *pg)
{
	return access(TLS_ISSUED_PATH(pg), F_OK) == 0;
}

enum tls_source
postgres_tls_source(const struct postgres *pg)
{
	const char *altered = PATH_JOIN(pg->data_dir, POSTGRES_AUTO_CONF);
	char value[CONF_PATH_MAX], path[TLS_PATH_MAX];
	const size_t size = sizeof(value);

	/* ALTER SYSTEM takes precedence over owned.conf. */
	if (postgres_find_setting(altered, "ssl_cert_file", NULL, value,
		size) ||
	    postgres_find_setting(altered, "ssl_key_file", NULL, value, size))
		return TLS_SOURCE_USER;
	if (!postgres_user_value(pg, "ssl", "off", value, size))
		return TLS_SOURCE_NONE;
	if (postgres_boolean(value) != 1)
		return postgres_find_setting(altered, "ssl", NULL, value,
			   size) ?
		    TLS_SOURCE_USER :
		    TLS_SOURCE_OFF;
	if (!postgres_user_value(pg, "ssl_cert_file", "server.crt", value,
		size))
		return access(postgres_tls_path(pg, value, path), F_OK) == 0 ?
		    TLS_SOURCE_USER :
		    TLS_SOURCE_MISSING;
	if (strstr(value, "/ssl-cert-snakeoil.pem") == NULL)
		return TLS_SOURCE_USER;
	return access(value, F_OK) == 0 ? TLS_SOURCE_NONE : TLS_SOURCE_MISSING;
}
