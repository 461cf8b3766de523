/*
 * certificate_files.h - manages the files with this node's key and certificate.
 *
 * All functions may block on disk I/O, so a running agent calls them in a
 * WORKERS_STATE thread.  They return 0, or -1 with errmsg set.
 */
#ifndef FAILOVERD_CERTIFICATE_FILES_H
#define FAILOVERD_CERTIFICATE_FILES_H

#include "lib/conf.h"
#include "net/tls.h"

struct certificate;

/* A certificate that was loaded successfully. */
struct certificate_files {
	struct ssl_ctx_st *ssl;	  /* TLS context, owned by the caller */
	int64_t begins_s, ends_s; /* validity period, in Unix time */
	uint8_t key_hash[KEY_HASH_LEN];
	bool old_issuer; /* not signed by the current CA */
};

int certificate_files_load(const struct conf *conf,
    struct certificate_files *files, char *errmsg);

/*
 * Like certificate_files_load(), but first completes or undoes an interrupted
 * replacement of the certificate.
 */
int certificate_files_recover(const struct conf *conf,
    struct certificate_files *files, char *errmsg);

/*
 * Installs a certificate from the coordinator, together with the new key if the
 * certificate was issued for a new key.
 */
int certificate_files_install(const struct conf *conf, const char *cert,
    struct certificate_files *files, char *errmsg);

/*
 * Installs a certificate from an external CA.  The certificate must be for the
 * key with own_key_hash.
 */
int certificate_files_import(const struct conf *conf, const char *cert,
    const uint8_t own_key_hash[KEY_HASH_LEN], struct certificate_files *files,
    char *errmsg);

/*
 * Installs the file node.crt.next, which an operator has obtained from an
 * external CA.  If the file does not exist, returns 0 and leaves *files
 * unchanged.
 */
int certificate_files_install_next(const struct conf *conf,
    struct certificate_files *files, char *errmsg);

/*
 * Creates a certificate signing request for the current key or for a new key.
 */
int certificate_files_request(const struct conf *conf, bool new_key,
    char csr[PEM_MAX], char *errmsg);

/*
 * Makes new links use this certificate, and takes ownership of files->ssl.
 * Called in the event loop.
 */
void certificate_use(struct certificate *own,
    const struct certificate_files *files);

#endif
