/*
 * password.c - the replication password of this node, and the fingerprint
 * ("mark") that identifies a secret in the replicated state.
 */
#include "net/password.h"

#include <openssl/evp.h>
#include <string.h>

#include "lib/fail.h"
#include "lib/file.h"

int
password_read(const struct conf *conf, char *password, size_t size,
    char *errmsg)
{
	const char *path = PATH_JOIN(conf->state_dir,
	    "secrets/replication_password");
	size_t len;

	if (file_read_text(path, password, size, errmsg) != 0)
		return -1;
	len = strcspn(password, "\r\n");
	password[len] = '\0';
	if (len == 0)
		return fail(errmsg, "file \"%s\" is empty", path);
	return 0;
}

uint64_t
secrets_mark(const char *text)
{
	size_t len = strlen(text);
	uint8_t hash[EVP_MAX_MD_SIZE];
	uint64_t mark = 0;
	int i;

	while (len > 0 && (text[len - 1] == '\n' || text[len - 1] == '\r'))
		len--;
	if (len == 0 ||
	    EVP_Digest(text, len, hash, NULL, EVP_sha256(), NULL) != 1)
		return 0;
	for (i = 0; i < 8; i++)
		mark = mark << 8 | hash[i];
	return mark != 0 ? mark : 1;
}
