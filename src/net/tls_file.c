/*
 * tls_file.c - keys and certificates as files.
 *
 * Must never write over a key, never leave a copy of one in memory that is
 * given back, and never ask a terminal for a passphrase.
 */
#include "tls_internal.h"

#include <errno.h>
#include <fcntl.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/allocate.h"
#include "lib/conf.h"
#include "lib/fail.h"
#include "lib/file.h"
#include "lib/secret_file.h"

#define FILE_MAX	(CHAIN_MAX * PEM_MAX)

/* OpenSSL's reason for what just failed; empties its queue. */
const char *
tls_reason(void)
{
	const char *text = ERR_reason_error_string(ERR_peek_last_error());

	ERR_clear_error();
	return text != NULL ? text : "unknown reason";
}

int
tls_no_passphrase(char *text, int size, int writing, void *arg)
{
	(void)text;
	(void)size;
	(void)writing;
	(void)arg;
	return -1;
}

/*
 * Files
 */

static BIO *
read_into_bio(int fd, const char *path, size_t size, char *errmsg)
{
	char *text = allocate(size);
	const ssize_t n = file_read_all(fd, text, size);
	BIO *bio = NULL;

	if (n != (ssize_t)size) {
		fail(errmsg, "could not read file \"%s\": %s", path,
		    n < 0 ? strerror(errno) : "the file shrank while it was "
		    "being read");
	} else if ((bio = BIO_new(BIO_s_secmem())) == NULL ||
	    BIO_write(bio, text, (int)size) != (int)size) {
		fail(errmsg, "could not read file \"%s\": %s", path,
		    tls_reason());
		BIO_free(bio);
		bio = NULL;
	}
	explicit_bzero(text, size);
	free(text);
	return bio;
}

BIO *
tls_read_bio(const char *path, bool secret, char *errmsg)
{
	struct stat st;
	BIO *bio = NULL;
	int fd;

	if (file_before_read(path, errmsg) != 0)
		return NULL;
	fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	if (fd < 0 || fstat(fd, &st) != 0)
		file_fail(errmsg, "open file", path);
	else if (!S_ISREG(st.st_mode) || st.st_size <= 0 ||
	    st.st_size > FILE_MAX)
		fail(errmsg, "\"%s\" is not a regular file with a size between "
		    "1 and %d bytes", path, FILE_MAX);
	else if (!secret || secret_file_check(path, geteuid(),
	    SECRET_FILE_STRICT, errmsg, NULL) == 0)
		bio = read_into_bio(fd, path, (size_t)st.st_size, errmsg);
	file_close(fd);
	return bio;
}

int
tls_write_new(const char *path, BIO *content, char *errmsg)
{
	char *data;
	long len = BIO_get_mem_data(content, &data);
	const struct file_writing how = { .bytes = data, .len = (size_t)len,
	    .mode = 0600, .exclusive = true, .unique = true };

	if (strlen(path) > CONF_PATH_MAX)
		return fail(errmsg, "path \"%.200s...\" is too long", path);
	return file_write(path, &how, errmsg);
}

int
tls_write_key(const char *path, EVP_PKEY *key, char *errmsg)
{
	BIO *bio = BIO_new(BIO_s_secmem());
	int rc;

	if (bio == NULL || PEM_write_bio_PKCS8PrivateKey(bio, key, NULL, NULL,
	    0, NULL, NULL) != 1)
		rc = fail(errmsg, "could not write a private key: %s",
		    tls_reason());
	else
		rc = tls_write_new(path, bio, errmsg);
	BIO_free(bio);
	return rc;
}

EVP_PKEY *
tls_read_key(const char *path, char *errmsg)
{
	BIO *bio = tls_read_bio(path, true, errmsg);
	EVP_PKEY *key;

	if (bio == NULL)
		return NULL;
	key = PEM_read_bio_PrivateKey(bio, NULL, tls_no_passphrase, NULL);
	if (key == NULL)
		fail(errmsg, "file \"%s\" contains no unencrypted private key: "
		    "%s", path, tls_reason());
	BIO_free(bio);
	return key;
}

/* The first certificate of a file. */
X509 *
tls_read_certificate(const char *path, char *errmsg)
{
	BIO *bio = tls_read_bio(path, false, errmsg);
	X509 *cert;

	if (bio == NULL)
		return NULL;
	cert = PEM_read_bio_X509(bio, NULL, tls_no_passphrase, NULL);
	if (cert == NULL)
		fail(errmsg, "file \"%s\" contains no certificate: %s", path,
		    tls_reason());
	BIO_free(bio);
	return cert;
}
