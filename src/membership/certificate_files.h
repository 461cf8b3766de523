/*
 * certificate_files.h - the key and the certificate of this node as files.
 *
 * All functions may wait for a disk, so a running agent calls them in a
 * WORKERS_STATE thread.  They return 0, or -1 with errmsg.
 */
#ifndef FAILOVERD_CERTIFICATE_FILES_H
#define FAILOVERD_CERTIFICATE_FILES_H

#include "lib/conf.h"
#include "net/tls.h"

struct certificate;

/* A certificate that was loaded and works. */
struct certificate_files {
	struct ssl_ctx_st *ssl;		/* the caller owns it */
	int64_t begins_s, ends_s;	/* unix time */
	uint8_t key_hash[KEY_HASH_LEN];
	bool old_issuer;		/* not signed by the CA in force */
};

int	certificate_files_load(const struct conf *conf,
	    struct certificate_files *files, char *errmsg);

/* The same, after completing or undoing an exchange that was interrupted. */
int	certificate_files_recover(const struct conf *conf,
	    struct certificate_files *files, char *errmsg);

/* Installs a certificate from the coordinator, and the new key that it names. */
int	certificate_files_install(const struct conf *conf, const char *cert,
	    struct certificate_files *files, char *errmsg);

/* Installs a certificate of an external CA, which must be for that key. */
int	certificate_files_bring(const struct conf *conf, const char *cert,
	    const uint8_t own_key_hash[KEY_HASH_LEN],
	    struct certificate_files *files, char *errmsg);

/*
 * Installs the node.crt.next that the operator of an external CA has written.
 * If there is none, returns 0 and leaves files alone.
 */
int	certificate_files_take_brought(const struct conf *conf,
	    struct certificate_files *files, char *errmsg);

/* A signing request for the present key, or for a new one. */
int	certificate_files_request(const struct conf *conf, bool new_key,
	    char csr[PEM_MAX], char *errmsg);

/* Called in the loop: new links use these files.  Takes files->ssl over. */
void	certificate_use(struct certificate *own,
	    const struct certificate_files *files);

#endif
