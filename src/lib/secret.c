/*
 * secret.c - reads the secrets that the user gives in a file or a variable.
 */
#include "lib/secret.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/texts.h"
#include "core/typed.h"
#include "lib/allocate.h"
#include "lib/conf_text.h"
#include "lib/fail.h"
#include "lib/file.h"

#define HIDDEN_MAX 8

/* These entries of the first environment are followed by NULL. */
static char *hidden[HIDDEN_MAX + 1];
static size_t hidden_count;

static char *
find_entry(char *const *entries, const char *variable)
{
	for (; entries != NULL && *entries != NULL; entries++)
		if (text_starts(*entries, variable) &&
		    (*entries)[strlen(variable)] == '=')
			return *entries;
	return NULL;
}

void
secret_hide(const char *variable)
{
	char *entry = find_entry(environ, variable);

	if (entry == NULL || hidden_count == HIDDEN_MAX)
		return;
	hidden[hidden_count++] = entry;
	(void)unsetenv(variable);
}

const char *
secret_variable(const char *variable)
{
	const char *entry = find_entry(environ, variable);

	if (entry == NULL)
		entry = find_entry(hidden, variable);
	return entry != NULL ? entry + strlen(variable) + 1 : "";
}

char **
secret_whole_environment(void)
{
	static thread_local char **whole;
	size_t count = 0;

	while (environ[count] != NULL)
		count++;
	free(whole);
	whole = allocate((count + hidden_count + 1) * sizeof(*whole));
	memcpy(whole, environ, count * sizeof(*whole));
	memcpy(whole + count, hidden, hidden_count * sizeof(*whole));
	return whole;
}

static int
read_secret(const char *variable, const char *file,
    char secret[SECRET_TEXT_MAX], char *errmsg)
{
	const char *value = secret_variable(variable);
	size_t len = strlen(value);

	secret[0] = '\0';
	if (len > 0 && file[0] != '\0')
		return fail(errmsg,
		    "both %s and the file \"%s\" are given; use only one of "
		    "them",
		    variable, file);
	if (len >= SECRET_TEXT_MAX)
		return fail(errmsg, "%s is longer than %d bytes", variable,
		    SECRET_TEXT_MAX - 1);
	if (file[0] != '\0' && access(file, R_OK) != 0)
		return file_fail(errmsg, "open secret file", file);
	memcpy(secret, value, len + 1);
	if ((file[0] != '\0' ?
		    conf_text_read(file, secret, SECRET_TEXT_MAX, errmsg) :
		    conf_text_normalize(variable, secret, len, errmsg)) != 0)
		return -1;
	for (len = strlen(secret); len > 0 && secret[len - 1] == '\n';)
		secret[--len] = '\0';
	return 0;
}

int
secret_from_environment(const char *variable, char secret[SECRET_TEXT_MAX],
    char *errmsg)
{
	return read_secret(variable,
	    secret_variable(PATH_FORMAT("%s_FILE", variable)), secret, errmsg);
}

/* Returns how many characters of the secret's alphabet can hold 128 bits. */
static size_t
least_length(const char *secret)
{
	if (secret[strspn(secret, "0123456789abcdefABCDEF")] == '\0')
		return 32;
	if (secret[strspn(secret, "abcdefghijklmnopqrstuvwxyz")] == '\0')
		return 28;
	return 22;
}

int
secret_normalize(char *secret, char *errmsg)
{
	char *to = secret;

	for (const char *from = secret; *from != '\0'; from++)
		if (!isspace((unsigned char)*from))
			*to++ = *from;
	*to = '\0';
	if (strlen(typed_bare(secret)) >= least_length(secret))
		return 0;
	return fail(errmsg,
	    "the secret is %s; make one with \"head -c 32 /dev/urandom | "
	    "base64\", and give the same one to every machine",
	    secret[0] == '\0' ? "empty" : "too short for 128 bits");
}

int
secret_read_shared(const char *variable, const char *file,
    char secret[SECRET_TEXT_MAX], char *errmsg)
{
	char why[ERRMSG_MAX];

	if (read_secret(variable, file, secret, errmsg) != 0)
		return -1;
	if (secret_normalize(secret, why) != 0)
		return fail(errmsg, "%s: %s", file[0] != '\0' ? file : variable,
		    why);
	return 0;
}

int
conf_join_secret(const struct conf *conf, char secret[SECRET_TEXT_MAX],
    char *errmsg)
{
	return secret_read_shared(JOIN_SECRET_VARIABLE, conf->join_secret_file,
	    secret, errmsg);
}
