/*
 * credentials_file.c - reads the credentials for an object store from a file.
 *
 * This code must never guess between two accounts, mix the values of two
 * profiles, or put a secret into a message.
 */
#include "pgbackrest/credentials_file.h"

#include <ctype.h>
#include <string.h>

#include "core/texts.h"
#include "core/typed.h"
#include "lib/allocate.h"
#include "lib/fail.h"
#include "lib/json_text.h"
#include "lib/text_lines.h"
#include "pgbackrest/repository_conf.h"

#define NO_BREAK_SPACE "\xC2\xA0"
#define NO_PROFILE     "(no profile)"

struct credentials_reader {
	json_t *profiles; /* all profiles, keyed by name */
	json_t *profile;  /* profile that is being read */
	size_t line;
	bool after_secret; /* the previous line set a secret */
	bool has_aws_names;
};

static const char *const aliases[][2] = {
	{ "aws-access-key-id", "s3-key" },
	{ "access-key-id", "s3-key" },
	{ "aws-secret-access-key", "s3-key-secret" },
	{ "secret-access-key", "s3-key-secret" },
	{ "aws-session-token", "s3-token" },
	{ "aws-security-token", "s3-token" },
	{ "session-token", "s3-token" },
	{ "azure-storage-key", "azure-key" },
	{ "region", "region" },
	{ "aws-region", "region" },
	{ "aws-default-region", "region" },
	{ "endpoint-url", "endpoint" },
	{ "aws-endpoint-url", "endpoint" },
	{ "aws-endpoint-url-s3", "endpoint" },
	{ "role-arn", "role" },
};

/*
 * Returns failoverd's name for a setting, or NULL if the setting is not needed.
 */
static const char *
known_name(struct credentials_reader *reader, char *name)
{
	name = typed_bare(name);
	for (char *c = name; *c != '\0'; c++)
		*c = (char)(*c == '_' || *c == ' ' ?
			'-' :
			tolower((unsigned char)*c));
	reader->has_aws_names |= text_starts(name, "aws-");
	(void)text_skip(&name, "pgbackrest-");
	if (!text_skip(&name, "repo1-"))
		(void)text_skip(&name, "repo-");
	for (size_t i = 0; i < COUNT_OF(aliases); i++)
		if (strcmp(name, aliases[i][0]) == 0)
			return aliases[i][1];
	return repository_is_secret(name) ? name : NULL;
}

/*
 * Records an error in the current profile.  The error is reported only if this
 * profile is chosen.
 */
static void
set_error(struct credentials_reader *reader, const char *cause)
{
	if (json_object_get(reader->profile, "error") == NULL)
		json_object_set_new(reader->profile, "error",
		    json_sprintf("line %zu %s", reader->line, cause));
}

static void
enter_profile(struct credentials_reader *reader, const char *name)
{
	if (json_object_get(reader->profiles, name) == NULL)
		json_object_set_new(reader->profiles, name,
		    json_pack("{s:{}}", "secrets"));
	reader->profile = json_object_get(reader->profiles, name);
}

/* A passphrase is free text, in which "#" and "$" have no special meaning. */
static bool
is_passphrase(const char *name)
{
	return strstr(name, "-pass") != NULL;
}

static void
set_secret(struct credentials_reader *reader, const char *name,
    const char *value)
{
	json_t *secrets = json_object_get(reader->profile, "secrets");
	const size_t len = strlen(value);

	if (json_object_get(secrets, name) != NULL &&
	    strcmp(json_text(secrets, name), value) != 0)
		set_error(reader,
		    "sets the same key a second time, with a "
		    "different value");
	else if (len == 0 && text_starts(name, "s3-key"))
		set_error(reader, "has an empty key");
	else if (len > 0 && !is_passphrase(name) &&
	    (!isascii(value[0]) || !isascii(value[len - 1]) ||
		strstr(value, NO_BREAK_SPACE) != NULL || value[0] == '"' ||
		value[0] == '\''))
		set_error(reader,
		    "has an unmatched quote, or a non-ASCII character such as "
		    "a typographic quote or no-break space");
	json_object_set_new(secrets, name, json_string(value));
}

/* Removes a trailing comment, and the semicolon that ends a shell command. */
static char *
cut_comment(char *value, bool shell)
{
	char *first = value + strspn(value, " \t"), *rest = NULL;
	size_t len;

	if (*first == '"' || *first == '\'')
		rest = strchr(first + 1, *first);
	if (rest == NULL)
		rest = first;
	rest[text_lines_comment_offset(rest)] = '\0';
	value = text_lines_trim(value);
	len = strlen(value);
	if (shell && len > 0 && value[len - 1] == ';')
		value[len - 1] = '\0';
	return value;
}

static bool
needs_shell(const char *value, bool shell)
{
	if (value[0] == '\'')
		return false;
	if (shell)
		return strpbrk(value, value[0] == '"' ? "$`\\" : "$`\\ \t") !=
		    NULL;
	return strstr(value, "${") != NULL || strstr(value, "$(") != NULL;
}

/*
 * Returns whether a line looks like the rest of a wrapped base64 key, rather
 * than an empty setting such as "output=".
 */
static bool
is_base64(const char *line)
{
	bool lowercase = true;

	for (; isalnum((unsigned char)*line) || *line == '+' || *line == '/';
	     line++)
		if (!islower((unsigned char)*line) &&
		    !isdigit((unsigned char)*line))
			lowercase = false;
	return line[strspn(line, "=")] == '\0' &&
	    !(lowercase && strcmp(line, "=") == 0);
}

static void
read_assignment(struct credentials_reader *reader, char *line,
    bool after_secret)
{
	const bool shell = text_skip(&line, "export ") ||
	    text_skip(&line, "export\t") || text_skip(&line, "set ") ||
	    text_skip(&line, "declare -x ") || text_skip(&line, "$env:");
	const bool continues = after_secret && is_base64(line);
	char *value = line;
	const char *name = known_name(reader, strsep(&value, "=:"));

	if (name == NULL && continues)
		set_error(reader,
		    "seems to continue the key on the previous line; put each "
		    "key on one line");
	if (name == NULL || value == NULL)
		return;
	if (!is_passphrase(name))
		value = cut_comment(value, shell);
	if (!repository_is_secret(name)) {
		json_object_set_new(reader->profile, name,
		    json_string(typed_bare(value)));
		return;
	}
	if (!is_passphrase(name) && needs_shell(value, shell))
		set_error(reader,
		    "uses shell syntax that is not supported; write one "
		    "NAME='VALUE' per line, with the literal key");
	set_secret(reader, name, typed_bare(value));
	reader->after_secret = true;
}

static void
read_line(struct credentials_reader *reader, char *line)
{
	const bool after_secret = reader->after_secret;

	reader->after_secret = false;
	if (line[0] == '[') {
		line[strcspn(line, "]")] = '\0';
		line = text_lines_trim(line + 1);
		(void)text_skip(&line, "profile ");
		enter_profile(reader, typed_bare(line));
	} else if (!text_lines_is_comment(line))
		read_assignment(reader, line, after_secret);
}

/* ---- the CSV file of the AWS console ---- */

/*
 * If the line is the header of an AWS credentials CSV file, returns the field
 * separator.  Otherwise returns 0.
 */
static char
csv_separator(const char *line)
{
	const char *title = strcasestr(line, "access key id");

	if (title == NULL || line[0] == '#' ||
	    strcasestr(line, "secret access key") == NULL)
		return '\0';
	return line[strcspn(line, ",;\t")];
}

static char *
next_field(char **row, char separator)
{
	char *field = *row, *end = field;
	bool quoted = false;

	for (; *end != '\0' && (quoted || *end != separator); end++)
		if (*end == '"' && field[0] == '"')
			quoted = !quoted;
	*row = *end != '\0' ? end + 1 : NULL;
	*end = '\0';
	return field;
}

static void
read_row(struct credentials_reader *reader, const char *header, char *row)
{
	const char separator = csv_separator(header);
	SCOPED_FREE char *copy = allocate_text(header);
	char *titles = copy;

	if (row[strspn(row, ",;\t\" ")] == '\0' || row[0] == '#')
		return;
	while (titles != NULL && row != NULL) {
		const char *name = known_name(reader,
		    next_field(&titles, separator));
		const char *value = typed_bare(next_field(&row, separator));

		if (name != NULL && repository_is_secret(name))
			set_secret(reader, name, value);
	}
	if (titles != NULL || (row != NULL && row[strspn(row, ",;")] != '\0'))
		set_error(reader,
		    "does not have the same columns as the header");
}

/* ---- choosing a profile ---- */

/* Returns the name of the profile to use, or NULL with errmsg. */
static const char *
choose_profile(const struct credentials_reader *reader, const char *wanted,
    char *errmsg)
{
	json_auto_t *usable = json_object();
	json_t *profile;
	const char *name, *last = NULL;
	char names[ERRMSG_MAX / 2];

	json_object_foreach(reader->profiles, name, profile)
		if (json_object_size(json_object_get(profile, "secrets")) > 0)
			json_object_set(usable, last = name, profile);
	json_join(usable, ", ", names, sizeof(names));
	if (wanted != NULL && !reader->has_aws_names &&
	    json_object_get(usable, wanted) == NULL)
		wanted = NULL;
	if (wanted == NULL &&
	    json_object_get(reader->profiles, "default") != NULL)
		wanted = "default";
	if (last == NULL)
		fail(errmsg,
		    "the file contains no credentials, such as "
		    "aws_access_key_id=... and aws_secret_access_key=...; "
		    "role_arn, SSO and credential_process are not supported");
	else if (json_object_size(usable) == 1 &&
	    (wanted == NULL || strcmp(last, NO_PROFILE) == 0))
		return last;
	else if (json_object_get(usable, NO_PROFILE) != NULL)
		fail(errmsg,
		    "the file has keys both before and after its first "
		    "[profile] line; put all keys under a profile");
	else if (wanted == NULL)
		fail(errmsg,
		    "the file has several profiles and no [default]; set "
		    "AWS_PROFILE to one of: %s",
		    names);
	else if (json_object_get(usable, wanted) == NULL)
		fail(errmsg,
		    "the file has no keys for profile \"%s\"; set AWS_PROFILE "
		    "to one of: %s",
		    wanted, names);
	else
		return wanted;
	return NULL;
}

static int
read_lines(struct credentials_reader *reader, const json_t *lines, char *errmsg)
{
	const char *header = NULL;

	while (reader->line < json_array_size(lines)) {
		const char *text = json_string_value(json_array_get(lines,
		    reader->line++));
		SCOPED_FREE char *line = allocate_text(text);

		if (text[0] == '{')
			return fail(errmsg,
			    "the file is in JSON format; write the keys as "
			    "aws_access_key_id=... and "
			    "aws_secret_access_key=..., or pass a Google Cloud "
			    "key file with --option gcs-key=FILE");
		if (json_object_size(reader->profiles) == 1 && text[0] != ';' &&
		    csv_separator(text) != '\0')
			header = text;
		else if (header != NULL)
			read_row(reader, header, line);
		else
			read_line(reader, line);
	}
	return 0;
}

json_t *
credentials_file_parse(const json_t *lines, const char *profile, char *errmsg)
{
	json_auto_t *profiles = json_object();
	struct credentials_reader reader = { .profiles = profiles };
	const char *name;
	json_t *found;

	enter_profile(&reader, NO_PROFILE);
	if (read_lines(&reader, lines, errmsg) != 0 ||
	    (name = choose_profile(&reader, profile, errmsg)) == NULL)
		return NULL;
	found = json_object_get(profiles, name);
	if (strcmp(name, NO_PROFILE) != 0)
		json_object_set_new(found, "profile", json_string(name));
	if (json_object_get(found, "error") == NULL)
		return json_incref(found);
	fail(errmsg, "%s", json_text(found, "error"));
	return NULL;
}
