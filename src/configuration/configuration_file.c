/*
 * configuration_file.c - parses the file given to `config apply`, however the
 * user's editor saved it.
 *
 * A line is either understood completely or rejected; no part of it is silently
 * ignored.
 */
#include "configuration/configuration_file.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/typed.h"
#include "host/postgres_setting.h"
#include "lib/conf_text.h"
#include "lib/fail.h"
#include "lib/file.h"
#include "lib/json_text.h"

#define BLANKS " \t"

char *
configuration_file_read(const char *path, char *errmsg)
{
	const bool is_stdin = strcmp(path, "-") == 0;
	FILE *in = is_stdin ? stdin : fopen(path, "re");
	char *text = in != NULL ? malloc(CONFIGURATION_FILE_MAX + 2) : NULL;
	size_t len = text != NULL ?
	    fread(text, 1, CONFIGURATION_FILE_MAX + 1, in) :
	    0;
	int result = -1;

	if (text == NULL || ferror(in))
		file_fail(errmsg, "read file", path);
	else if (len > CONFIGURATION_FILE_MAX)
		fail(errmsg, "file \"%s\" is longer than %d bytes", path,
		    CONFIGURATION_FILE_MAX);
	else
		result = conf_text_normalize(path, text, len, errmsg);
	if (in != NULL && !is_stdin)
		(void)fclose(in);
	if (result != 0) {
		free(text);
		return NULL;
	}
	len = strlen(text);
	if (len > 0 && text[len - 1] != '\n')
		memcpy(text + len, "\n", 2);
	return text;
}

struct file_parser {
	json_t *result;
	/* settings of the current section, or NULL in a rules section */
	json_t *values;
	const char *rules;	/* name of the current rules section, or NULL */
	const char *rules_from; /* first line of the current rules section */
	struct config_walk walk;
	bool skips; /* the current section has a bad header */
	char errmsg[ERRMSG_MAX];
};

static void
add_message(struct file_parser *p, const char *key, const char *text)
{
	if (json_object_get(p->result, key) == NULL)
		json_object_set_new(p->result, key, json_array());
	json_array_append_new(json_object_get(p->result, key),
	    control_text(text));
}

static void
add_error(struct file_parser *p, const char *file,
    const struct config_line *line)
{
	char text[ERRMSG_MAX];

	fail(text, "file \"%s\", line %u: %s", file, line->number, p->errmsg);
	add_message(p, "errors", text);
}

static bool
is_comment(const char *text)
{
	return strchr("#\n", text[strspn(text, BLANKS "\r")]) != NULL;
}

/* ---- settings ---- */

static int
check_ascii(struct file_parser *p, const char *text, size_t len)
{
	char character[CHARACTER_TEXT_MAX];
	size_t i;

	for (i = 0; i < len; i++)
		if ((unsigned char)text[i] >= 0x80)
			return fail(p->errmsg,
			    "%s is allowed only inside single quotes",
			    conf_text_character(text + i, character));
	return 0;
}

static int
add_setting(struct file_parser *p, const char *name, const char *value)
{
	const char *before = json_string_value(json_object_get(p->values,
	    name));

	if (configuration_check_syntax(name, value, p->errmsg) != 0)
		return -1;
	if (before != NULL && strcmp(before, value) != 0) {
		/* Tuning tools append their values to a postgresql.conf. */
		if (p->values != json_object_get(p->result, "loose"))
			return fail(p->errmsg,
			    "%s is set twice, to different values", name);
		fail(p->errmsg,
		    "%s is set twice; as in PostgreSQL, the last value counts.",
		    name);
		add_message(p, "notes", p->errmsg);
	}
	if (json_object_set_new(p->values, name, json_string(value)) != 0)
		return fail(p->errmsg, "the value of %s is not UTF-8", name);
	return 0;
}

static int
check_include(struct file_parser *p, const char *file,
    const struct config_line *line)
{
	char path[PATH_MAX];

	if (strcmp(file, "-") == 0)
		return fail(p->errmsg, "%s cannot be used in standard input",
		    line->name);
	if (p->walk.depth >= POSTGRES_DEPTH_MAX)
		return fail(p->errmsg, "includes are nested too deeply");
	if (access(postgres_include_path(file, line->value, path), R_OK) != 0 &&
	    (errno != ENOENT || line->include != INCLUDE_IF_EXISTS))
		return fail(p->errmsg, "could not open \"%s\" for %s: %s", path,
		    line->name, strerror(errno));
	return 0;
}

/* Parses one setting, written as in postgresql.conf. */
static int
read_setting(struct file_parser *p, const char *file,
    const struct config_line *line)
{
	const char *rest = line->rest;

	if (check_ascii(p, line->text, strcspn(line->text, "'#\n")) != 0 ||
	    (rest != NULL && check_ascii(p, rest, strcspn(rest, "#\n")) != 0))
		return -1;
	if (rest == NULL)
		return fail(p->errmsg, "the closing quote is missing");
	/* Only a value in single quotes may hold a quote or a semicolon. */
	if (line->name[0] == '\0' || !is_comment(rest) ||
	    strlen(line->name) != strcspn(line->word, BLANKS "='") ||
	    (strpbrk(line->value, "\"';") != NULL && !line->is_quoted))
		return fail(p->errmsg,
		    "write a setting as name = 'value', using single quotes; "
		    "only a comment may follow the value");
	return line->include != INCLUDE_NONE ?
	    check_include(p, file, line) :
	    add_setting(p, line->name, line->value);
}

static void
take_setting(void *p, const char *file, const struct config_line *line)
{
	if (read_setting(p, file, line) != 0)
		add_error(p, file, line);
}

/* check_include() reports the files that are missing. */
static void
take_file(void *p, const char *path, const char *text)
{
	char errmsg[ERRMSG_MAX];

	fail(errmsg, "could not read included file \"%s\"", path);
	if (text == NULL && access(path, F_OK) == 0)
		add_message(p, "errors", errmsg);
}

/* ---- sections ---- */

static void
end_rules(struct file_parser *p, const char *end)
{
	char *text;

	if (p->rules == NULL)
		return;
	text = strndup(p->rules_from, (size_t)(end - p->rules_from));
	json_object_set_new(p->result, p->rules, json_from_bytes(text));
	free(text);
	p->rules = NULL;
}

static int
begin_section(struct file_parser *p, const char *at)
{
	const size_t len = strcspn(at, "]\n");
	char title[80], node[NAME_MAX_LEN + 1];
	json_t *parent = p->result;
	const char *key = title;

	if (at[len] != ']' || !is_comment(at + len + 1))
		return fail(p->errmsg, "a section header must end with \"]\"");
	snprintf(title, sizeof(title), "%.*s", (int)len, at);
	typed_word(title, title, sizeof(title));
	if (strcmp(title, RULES_FILE(false)) == 0 ||
	    strcmp(title, RULES_FILE(true)) == 0)
		p->rules = RULES_FILE(strcmp(title, RULES_FILE(true)) == 0);
	else if (strncmp(title, "postgresql", 10) == 0 &&
	    (title[10] == '\0' ||
		(strchr(BLANKS, title[10]) != NULL &&
		    typed_name(title + 11, node) == 0))) {
		parent = json_child(p->result, "settings");
		key = title[10] == '\0' ? CONFIGURATION_ALL : node;
	} else if (strcmp(title, "failoverd") != 0)
		return fail(p->errmsg,
		    "there is no section [%s]; the sections are [failoverd], "
		    "[postgresql], [postgresql NODE], [pg_hba.conf] and "
		    "[pg_ident.conf]",
		    title);
	if (json_object_get(parent, key) != NULL)
		return fail(p->errmsg, "section [%s] appears twice", title);
	p->values = p->rules == NULL ? json_child(parent, key) : NULL;
	return 0;
}

static void
read_line(struct file_parser *p, const char *file,
    const struct config_line *line)
{
	if (line->word[0] == '[') {
		end_rules(p, line->text);
		p->rules_from = line->next;
		p->skips = begin_section(p, line->word + 1) != 0;
		if (p->skips)
			add_error(p, file, line);
		return;
	}
	/* A node's postgresql.conf ends by including failoverd's own files. */
	if (p->skips || p->rules != NULL || line->is_comment ||
	    (line->include != INCLUDE_NONE &&
		config_line_has(line, POSTGRES_OWN_MARK)))
		return;
	if (p->values == NULL)
		p->values = json_child(p->result, "loose");
	if (read_setting(p, file, line) != 0)
		add_error(p, file, line);
	else
		postgres_walk_include(&p->walk, file, line);
}

json_t *
configuration_file_parse(const char *path, const char *text)
{
	struct file_parser p = { .result = json_object(),
		.walk = { .skip = "",
		    .file = take_file,
		    .line = take_setting,
		    .arg = &p } };

	CONFIG_EACH_LINE(line, text)
		read_line(&p, path, &line);
	end_rules(&p, text + strlen(text));
	return p.result;
}
