/*
 * first_variables.c - reads the variables of the official PostgreSQL image.
 *
 * A variable that cannot be followed is an error, and never ignored.  No message
 * may contain the password.
 */
#include "first_variables.h"

#include <fnmatch.h>
#include <string.h>
#include <unistd.h>
#include <wordexp.h>

#include "core/texts.h"
#include "lib/fail.h"
#include "lib/file.h"
#include "postgres/first_data.h"

#define OWN_OPTIONS "@(-[DUWX]|--@(pgdata|username|pw|waldir))*"

/* Reads NAME, or the file in NAME_FILE. */
static int
read_value(const char *name, char *value, size_t size, char *errmsg)
{
	const char *path = secret_variable(PATH_FORMAT("%s_FILE", name));
	char text[SECRET_TEXT_MAX];

	if (secret_from_environment(name, text, errmsg) != 0)
		return -1;
	if (text[0] == '\0' && path[0] != '\0')
		return fail(errmsg, "%s_FILE: \"%s\" is empty", name, path);
	if (strlen(text) >= size)
		return fail(errmsg, "%s is longer than %zu bytes", name,
		    size - 1);
	memcpy(value, text, strlen(text) + 1);
	return 0;
}

/* Splits the options as a shell would, but runs no command. */
static int
read_options(struct arguments *options, char *errmsg)
{
	char text[SECRET_TEXT_MAX] = "";
	wordexp_t words;
	int result = 0;

	if (read_value("POSTGRES_INITDB_ARGS", text, sizeof(text), errmsg) != 0)
		return -1;
	for (char *at = text; (at = strchr(at, '\n')) != NULL;)
		*at = ' ';
	if (wordexp(text, &words, WRDE_NOCMD) != 0)
		return fail(errmsg,
		    "POSTGRES_INITDB_ARGS has an unclosed quote, "
		    "or a special character of the shell outside single "
		    "quotes");
	for (size_t i = 0; i < words.we_wordc; i++) {
		if (fnmatch(OWN_OPTIONS, words.we_wordv[i], FNM_EXTMATCH) == 0)
			result = fail(errmsg,
			    "POSTGRES_INITDB_ARGS cannot have "
			    "\"%s\", because failoverd gives initdb the "
			    "directories and the superuser",
			    words.we_wordv[i]);
		ARGUMENTS_ADD(options, words.we_wordv[i]);
	}
	wordfree(&words);
	return result;
}

static int
refuse_others(const struct postgres *pg, char *errmsg)
{
	const char *method = secret_variable("POSTGRES_HOST_AUTH_METHOD");
	const char *data_dir = secret_variable("PGDATA");

	if (method[0] != '\0' && strcmp(method, "scram-sha-256") != 0)
		return fail(errmsg,
		    "POSTGRES_HOST_AUTH_METHOD=%s is not "
		    "supported; remove it, set POSTGRES_PASSWORD, and add "
		    "other "
		    "rules later with \"failoverctl hba add\"",
		    method);
	if (secret_variable("POSTGRES_INITDB_WALDIR")[0] != '\0')
		return fail(errmsg,
		    "POSTGRES_INITDB_WALDIR is not supported, "
		    "because it would apply to one node only; remove it");
	/* The image itself sets PGDATA, for the user's shell. */
	if (data_dir[0] != '\0' && strcmp(data_dir, VOLUME "/pgdata") != 0 &&
	    !file_is_same(data_dir, pg->data_dir))
		return fail(errmsg,
		    "PGDATA is not supported, and the data "
		    "directory is \"%s\"; set FAILOVERD_POSTGRESQL_DATA_DIR "
		    "instead",
		    pg->data_dir);
	return 0;
}

int
first_variables_read(struct first_variables *first, const struct postgres *pg,
    char *errmsg)
{
	memset(first, 0, sizeof(*first));
	if (read_value("POSTGRES_USER", first->user, sizeof(first->user),
		errmsg) != 0 ||
	    read_value("POSTGRES_PASSWORD", first->password,
		sizeof(first->password), errmsg) != 0 ||
	    read_value("POSTGRES_DB", first->database, sizeof(first->database),
		errmsg) != 0 ||
	    read_options(&first->initdb, errmsg) != 0)
		return -1;
	if (first->user[0] == '\0' && first->password[0] == '\0' &&
	    first->database[0] == '\0' && access(FIRST_SCRIPTS, F_OK) != 0)
		return 0;
	if (refuse_others(pg, errmsg) != 0)
		return -1;
	if (first->password[0] == '\0')
		return fail(errmsg,
		    "the superuser needs a password; set "
		    "POSTGRES_PASSWORD or POSTGRES_PASSWORD_FILE");
	if (text_starts(first->user, "failoverd_") ||
	    text_starts(first->user, "pg_"))
		return fail(errmsg,
		    "POSTGRES_USER: role name \"%s\" is reserved", first->user);
	if (first->user[0] == '\0')
		memcpy(first->user, pg->superuser, sizeof(first->user));
	if (first->database[0] == '\0')
		memcpy(first->database, first->user, sizeof(first->database));
	return 0;
}
