/*
 * certificate_files.c - manages this node's key and certificate in
 * STATE_DIR/tls.
 *
 * Every function here may block on disk I/O, and none accesses the agent's
 * state.  A working key and certificate are never replaced before the new pair
 * has been tested.
 */
#include "certificate_files.h"

#include <openssl/ssl.h>
#include <string.h>
#include <unistd.h>

#include "lib/fail.h"
#include "lib/file.h"
#include "lib/log.h"
#include "membership/certificate.h"

#define CA     "tls/ca.crt"	/* all trusted CA certificates */
#define CA_OWN "secrets/ca.crt" /* certificate of the current CA */
#define CERT   "tls/node.crt"
#define KEY    "tls/node.key"
#define NEXT   ".next"

static bool
exists(const struct conf *conf, const char *name)
{
	return access(PATH_JOIN(conf->state_dir, name), F_OK) == 0;
}

static SSL_CTX *
try_pair(const struct conf *conf, const char *cert_name, const char *key_name,
    char *errmsg)
{
	return tls_context(PATH_JOIN(conf->state_dir, CA),
	    PATH_JOIN(conf->state_dir, cert_name),
	    PATH_JOIN(conf->state_dir, key_name), conf->node, errmsg);
}

static int
put_in_place(const struct conf *conf, const char *next, const char *name,
    char *errmsg)
{
	const char *to = PATH_JOIN(conf->state_dir, name);

	if (file_rename_unsynced(PATH_JOIN(conf->state_dir, next), to, errmsg) <
	    0)
		return -1;
	return file_sync_parent(to, errmsg);
}

/*
 * Replaces the current key and certificate with the ".next" files if those form
 * a working pair.  The certificate is renamed last, so node.crt.next exists
 * until the exchange is complete.
 */
static SSL_CTX *
exchange(const struct conf *conf, char *errmsg)
{
	bool new_key = exists(conf, KEY NEXT);
	SSL_CTX *ctx = try_pair(conf, CERT NEXT, new_key ? KEY NEXT : KEY,
	    errmsg);

	/* The new key may not be signed yet, so try the current key instead. */
	if (ctx == NULL && new_key) {
		new_key = false;
		ctx = try_pair(conf, CERT NEXT, KEY, errmsg);
	}
	if (ctx == NULL)
		return NULL;
	if ((!new_key || put_in_place(conf, KEY NEXT, KEY, errmsg) == 0) &&
	    put_in_place(conf, CERT NEXT, CERT, errmsg) == 0)
		return ctx;
	SSL_CTX_free(ctx);
	return NULL;
}

static void
remove_next(const struct conf *conf)
{
	unlink(PATH_JOIN(conf->state_dir, CERT NEXT));
}

/*
 * Fills in files from the TLS context.  ctx may be NULL after an error, in
 * which case the result is -1.
 */
static int
describe(const struct conf *conf, SSL_CTX *ctx, struct certificate_files *files)
{
	const char *path = PATH_JOIN(conf->state_dir, CERT);
	char errmsg[ERRMSG_MAX];

	memset(files, 0, sizeof(*files));
	if (ctx == NULL)
		return -1;
	files->ssl = ctx;
	if (tls_validity(path, &files->begins_s, &files->ends_s, errmsg) != 0 ||
	    tls_key_hash(path, files->key_hash, errmsg) != 0)
		log_error("join", "%s", errmsg);
	files->old_issuer = exists(conf, CA_OWN) &&
	    !tls_is_issued_by(path, PATH_JOIN(conf->state_dir, CA_OWN));
	return 0;
}

int
certificate_files_load(const struct conf *conf, struct certificate_files *files,
    char *errmsg)
{
	return describe(conf, try_pair(conf, CERT, KEY, errmsg), files);
}

int
certificate_files_recover(const struct conf *conf,
    struct certificate_files *files, char *errmsg)
{
	if (exists(conf, CERT NEXT)) {
		if (describe(conf, exchange(conf, errmsg), files) == 0)
			return 0;
		log_warning("join", "could not install the new certificate: %s",
		    errmsg);
		/* With an external CA, the file belongs to the operator. */
		if (!certificate_is_external(conf->state_dir))
			remove_next(conf);
	}
	return certificate_files_load(conf, files, errmsg);
}

int
certificate_files_install(const struct conf *conf, const char *cert,
    struct certificate_files *files, char *errmsg)
{
	if (file_write_text(PATH_JOIN(conf->state_dir, CERT NEXT), cert,
		errmsg) == 0 &&
	    describe(conf, exchange(conf, errmsg), files) == 0)
		return 0;
	remove_next(conf);
	return -1;
}

/*
 * Installs node.crt.next from an external CA.  The certificate must be for the
 * current key, because no other key is pinned for this member.
 */
static int
take_next(const struct conf *conf, struct certificate_files *files,
    char *errmsg)
{
	SSL_CTX *ctx = try_pair(conf, CERT NEXT, KEY, errmsg);

	if (ctx == NULL || put_in_place(conf, CERT NEXT, CERT, errmsg) != 0) {
		SSL_CTX_free(ctx);
		return -1;
	}
	log_info("join", "installed the new certificate from node.crt.next");
	return describe(conf, ctx, files);
}

int
certificate_files_install_next(const struct conf *conf,
    struct certificate_files *files, char *errmsg)
{
	if (!exists(conf, CERT NEXT) ||
	    !certificate_is_external(conf->state_dir))
		return 0;
	return take_next(conf, files, errmsg);
}

int
certificate_files_import(const struct conf *conf, const char *cert,
    const uint8_t own_key_hash[KEY_HASH_LEN], struct certificate_files *files,
    char *errmsg)
{
	uint8_t key_hash[KEY_HASH_LEN];

	if (tls_judge_certificate(PATH_JOIN(conf->state_dir, CA), conf->node,
		cert, key_hash, errmsg) != 0)
		return -1;
	if (memcmp(key_hash, own_key_hash, KEY_HASH_LEN) != 0)
		return fail(errmsg,
		    "the certificate does not match the key of %s", conf->node);
	if (file_write_text(PATH_JOIN(conf->state_dir, CERT NEXT), cert,
		errmsg) != 0)
		return -1;
	if (take_next(conf, files, errmsg) == 0)
		return 0;
	remove_next(conf);
	return -1;
}

/*
 * A new key is made only once, so that a repeated request is for the same key.
 */
int
certificate_files_request(const struct conf *conf, bool new_key,
    char csr[PEM_MAX], char *errmsg)
{
	const char *path = PATH_JOIN(conf->state_dir, new_key ? KEY NEXT : KEY);

	return !new_key || exists(conf, KEY NEXT) ?
	    tls_repeat_request(conf->node, path, csr, errmsg) :
	    tls_make_request(conf->node, path, csr, errmsg);
}
