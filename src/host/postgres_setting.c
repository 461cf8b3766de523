/*
 * postgres_setting.c - reads and writes files in the syntax of postgresql.conf.
 *
 * The rules are those of PostgreSQL's guc-file.l.  Whether a line is valid is
 * left to PostgreSQL.  No value must ever be written so that it adds a line.
 */
#include "host/postgres_setting.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/typed.h"
#include "lib/allocate.h"
#include "lib/directory.h"
#include "lib/file.h"
#include "lib/file_shared.h"
#include "lib/json_text.h"

#define BLANKS " \t\r"

/* ---- lines ---- */

/* Reads what follows a backslash. */
static char
unescape(const char **at)
{
	static const char letters[] = "bfnrt";
	const char *letter = strchr(letters, **at);
	int digits = 0, code = 0;

	for (; digits < 3 && **at >= '0' && **at <= '7'; digits++)
		code = code * 8 + *(*at)++ - '0';
	if (digits > 0)
		return (char)code;
	++*at;
	return (char)(letter != NULL ? "\b\f\n\r\t"[letter - letters] :
				       (*at)[-1]);
}

/* Returns the end of the value, or NULL if the closing quote is missing. */
static const char *
read_value(const char *at, const char *end, char *value, size_t size)
{
	size_t len = strcspn(at, BLANKS "\n#");

	if (*at != '\'') {
		(void)snprintf(value, size, "%.*s", (int)len, at);
		return at + len;
	}
	for (at++, len = 0; at < end && (at[0] != '\'' || at[1] == '\'');) {
		value[len] = *at++;
		if (value[len] == '\'')
			at++;
		else if (value[len] == '\\' && at < end)
			value[len] = unescape(&at);
		len += len + 1 < size;
	}
	value[len] = '\0';
	return at < end ? at + 1 : NULL;
}

bool
config_line_read(struct config_line *line, const char *text)
{
	const char *at, *end;
	size_t len;

	if (text == NULL || *text == '\0')
		return false;
	end = strchrnul(text, '\n');
	line->text = text;
	line->len = (int)(end - text);
	line->next = end + (*end == '\n');
	line->number++;
	line->word = line->rest = at = text + strspn(text, BLANKS);
	line->is_comment = at == end || *at == '#';
	line->include = INCLUDE_NONE;
	line->name[0] = line->value[0] = '\0';
	while (at < end &&
	    (!isascii(*at) || isalnum((unsigned char)*at) ||
		strchr("_.$", *at) != NULL))
		at++;
	len = (size_t)(at - line->word);
	if (len == 0 || len >= sizeof(line->name))
		return true;
	at += strspn(at, BLANKS);
	at += *at == '=';
	at += strspn(at, BLANKS);
	line->is_quoted = *at == '\'';
	line->literal = at;
	line->rest = read_value(at, end, line->value, sizeof(line->value));
	if (line->rest == NULL || line->rest == at)
		return true;
	*(char *)mempcpy(line->name, line->word, len) = '\0';
	typed_word(line->name, line->name, sizeof(line->name));
	line->include = postgres_include_kind(line->name);
	return true;
}

char *
config_line_value(const struct config_line *line)
{
	const size_t size = (size_t)line->len + 1;
	char *value = malloc(size);

	if (value != NULL)
		(void)read_value(line->literal, line->rest, value, size);
	return value;
}

bool
config_line_has(const struct config_line *line, const char *mark)
{
	return memmem(line->text, (size_t)line->len, mark, strlen(mark)) !=
	    NULL;
}

bool
config_line_find(const char *text, const char *name, struct config_line *found)
{
	bool is_set = false;

	CONFIG_EACH_LINE(line, text)
		if (strcasecmp(line.name, name) == 0) {
			is_set = true;
			if (found != NULL)
				*found = line;
		}
	return is_set;
}

/* ---- includes ---- */

enum include_kind
postgres_include_kind(const char *word)
{
	if (strcmp(word, "include") == 0)
		return INCLUDE_FILE;
	if (strcmp(word, "include_if_exists") == 0)
		return INCLUDE_IF_EXISTS;
	return strcmp(word, "include_dir") == 0 ? INCLUDE_DIR : INCLUDE_NONE;
}

char *
postgres_include_path(const char *file, const char *name, char path[PATH_MAX])
{
	const char *slash = name[0] != '/' ? strrchr(file, '/') : NULL;

	/* A truncated path could name a different file. */
	if (name[0] == '\0' ||
	    snprintf(path, PATH_MAX, "%.*s%s",
		slash != NULL ? (int)(slash - file) + 1 : 0, file,
		name) >= PATH_MAX)
		path[0] = '\0';
	return path;
}

json_t *
postgres_include_dir(const char *directory)
{
	struct walk walk = directory_walk_existing(directory, "[!.]*.conf",
	    NULL);
	json_t *paths = walk.result == 0 ? json_array() : NULL;
	struct stat st;

	while (walk_next(&walk))
		if (stat(walk.path, &st) != 0 || !S_ISDIR(st.st_mode))
			json_array_append_new(paths,
			    json_string_nocheck(walk.path));
	return paths;
}

void
postgres_walk_include(struct config_walk *walk, const char *file,
    const struct config_line *line)
{
	char path[PATH_MAX];
	json_t *paths = NULL, *one;
	size_t i;

	if (line->include == INCLUDE_NONE || walk->depth >= POSTGRES_DEPTH_MAX)
		return;
	postgres_include_path(file, line->value, path);
	walk->depth++;
	if (line->include == INCLUDE_DIR)
		paths = postgres_include_dir(path);
	if (paths == NULL)
		postgres_walk(walk, path);
	json_array_foreach(paths, i, one)
		postgres_walk(walk, json_string_value(one));
	json_decref(paths);
	walk->depth--;
}

void
postgres_walk(struct config_walk *walk, const char *path)
{
	char errmsg[ERRMSG_MAX], *text = NULL;
	struct stat st;

	if (walk->skip != NULL && strcmp(walk->skip, path) == 0)
		return;
	/* Opening a pipe would block. */
	if (stat(path, &st) == 0 && S_ISREG(st.st_mode))
		(void)file_load(path, &text, errmsg);
	if (walk->file != NULL)
		walk->file(walk->arg, path, text);
	CONFIG_EACH_LINE(line, text) {
		if (line.is_comment ||
		    (walk->skip != NULL &&
			config_line_has(&line, POSTGRES_INCLUDE_MARK)))
			continue;
		if (walk->line != NULL)
			walk->line(walk->arg, path, &line);
		postgres_walk_include(walk, path, &line);
	}
	free(text);
}

static void
collect(void *settings, const char *file, const struct config_line *line)
{
	char *value;

	(void)file;
	if (line->name[0] == '\0' || line->include != INCLUDE_NONE)
		return;
	value = config_line_value(line);
	json_object_set_new_nocheck(settings, line->name,
	    json_string_nocheck(value));
	free(value);
}

json_t *
postgres_read_settings(json_t *settings, const char *file, const char *skip)
{
	struct config_walk walk = {
		.skip = skip, .line = collect, .arg = settings
	};

	postgres_walk(&walk, file);
	return settings;
}

bool
postgres_find_setting(const char *file, const char *name, const char *skip,
    char *value, size_t size)
{
	json_auto_t *settings = postgres_read_settings(json_object(), file,
	    skip);
	char key[128];

	typed_word(name, key, sizeof(key));
	(void)snprintf(value, size, "%s", json_text(settings, key));
	return json_object_get(settings, key) != NULL;
}

/* ---- writing ---- */

void
postgres_put_line(struct text_buffer *out, const struct config_line *line)
{
	text_end_line(out);
	text_add(out, "%.*s", (int)(line->next - line->text), line->text);
}

void
postgres_put_setting(struct text_buffer *out, const char *name,
    const char *value)
{
	text_end_line(out);
	text_add(out, "%s = ", name);
	text_add_quoted(out, QUOTE_SETTING, value != NULL ? value : "");
	text_end_line(out);
}

/* PostgreSQL orders files as in the C locale. */
static void
insert_sorted(json_t *array, const char *text)
{
	size_t i = json_array_size(array);

	while (i > 0 &&
	    strcmp(json_string_value(json_array_get(array, i - 1)), text) > 0)
		i--;
	json_array_insert_new(array, i, json_string_nocheck(text));
}

void
postgres_put_settings(struct text_buffer *out, json_t *settings)
{
	json_t *names = json_array(), *one;
	const char *name;
	size_t i;

	json_object_foreach(settings, name, one)
		insert_sorted(names, name);
	out->failed |= json_array_size(names) != json_object_size(settings);
	json_array_foreach(names, i, one)
		postgres_put_setting(out, json_string_value(one),
		    json_text(settings, json_string_value(one)));
	json_decref(names);
}

void
postgres_put_include(struct text_buffer *out, const char *directive,
    const char *path, const char *mark)
{
	text_end_line(out);
	text_add(out, "%s ", directive);
	text_add_quoted(out, QUOTE_SETTING, path);
	text_add(out, "%s%s\n", mark[0] != '\0' ? "\t" : "", mark);
}

static int
replace(const char *path, const struct config_edit *edit, const char *text,
    const char *edited, char *errmsg)
{
	const mode_t mode = edit->mode != 0 ? edit->mode : 0600;

	if (edit->at_once)
		return file_replace(path, edited, mode, errmsg);
	if (file_check_saved(path, text, errmsg) != 0)
		return FILE_BEING_SAVED;
	if (text != NULL && edit->keep_as != NULL &&
	    access(edit->keep_as, F_OK) != 0 &&
	    file_write_text(edit->keep_as, text, errmsg) != 0)
		return -1;
	return file_replace_saved(path, text, edited, mode, errmsg);
}

int
postgres_edit(const char *path, struct config_edit edit, char *errmsg)
{
	char real[PATH_MAX], *text, *edited;
	bool changed;
	int result;

	/* A rename must replace the file, not a link to it. */
	if (realpath(path, real) != NULL)
		path = real;
	do {
		struct text_buffer out = { 0 };

		if (file_load(path, &text, errmsg) < 0)
			return -1;
		result = edit.rewrite(edit.arg, text, &out);
		edited = text_finish(&out, errmsg);
		if (edited == NULL)
			result = -1;
		changed = result == 0 &&
		    strcmp(edited, text != NULL ? text : "") != 0;
		if (changed && !edit.dry_run)
			result = replace(path, &edit, text, edited, errmsg);
		free(edited);
		free(text);
	} while (file_try_again(result, &edit.patience_ms));
	return result != 0 ? result : changed;
}

static int
append_setting(void *arg, const char *text, struct text_buffer *out)
{
	const char *const *setting = arg;

	text_add(out, "%s", text != NULL ? text : "");
	postgres_put_setting(out, setting[0], setting[1]);
	return 0;
}

int
postgres_alter_system(const char *data_dir, const char *name, const char *value,
    char *errmsg)
{
	const char *setting[] = { name, value };
	const struct config_edit edit = { append_setting, setting,
		.patience_ms = FILE_PATIENTLY_MS };
	const char *path = PATH_JOIN(data_dir, POSTGRES_AUTO_CONF);

	return postgres_edit(path, edit, errmsg) < 0 ? -1 : 0;
}
