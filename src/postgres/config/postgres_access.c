/*
 * postgres_access.c - reads the user's pg_hba.conf and pg_ident.conf with all
 * referenced files expanded.
 *
 * References to other files are resolved as PostgreSQL resolves them.  This
 * file validates no rules and never writes to the user's files.
 */
#include "postgres/postgres_access.h"

#include <stdlib.h>
#include <string.h>

#include "host/postgres_setting.h"
#include "lib/fail.h"
#include "postgres/hba_rules.h"

/* longest line before PostgreSQL 14; later versions have no limit */
#define LIST_MAX_13 4000

struct reading {
	struct text_buffer out;
	unsigned major;
	unsigned depth;
	/* called for each referenced file, or NULL */
	postgres_access_fn *found;
	void *arg;
	bool lacks_file;
};

/* Copies a token without its quotes, within which two quotes stand for one. */
static char *
unquote(const char *token, size_t len, char name[PATH_MAX])
{
	bool quoted = false;
	size_t used = 0;

	for (size_t i = 0; i < len && len < PATH_MAX; i++) {
		if (token[i] != '"' ||
		    (!quoted && i > 0 && token[i - 1] == '"'))
			name[used++] = token[i];
		quoted ^= token[i] == '"';
	}
	name[used] = '\0';
	return name;
}

/* PostgreSQL 13 has no continuation lines. */
static const char *
take_line(struct reading *r, const char *text, struct text_buffer *line,
    unsigned *number)
{
	const size_t len = strcspn(text, "\n");

	line->len = 0;
	if (r->major >= 14)
		text = hba_take_line(text, line, number);
	else {
		text_add(line, "%.*s", (int)len, text);
		text += len + (text[len] == '\n');
	}
	r->out.failed |= line->failed;
	return line->failed ? NULL : text;
}

/* Returns 0, 1 if the file does not exist, or -1 if it cannot be used. */
static int
read_referenced(struct reading *r, const char *path, char **text)
{
	char errmsg[ERRMSG_MAX];
	const int result = r->depth < POSTGRES_DEPTH_MAX ?
	    file_load(path, text, errmsg) :
	    -1;

	r->lacks_file |= result != 0;
	if (result == 0 && r->found != NULL)
		r->found(r->arg, path, *text);
	return result;
}

/* ---- @files ---- */

/* Adds a token, or each name in the @file that it refers to, after a comma. */
static void
put_names(struct reading *r, struct text_buffer *out, const char *file,
    const char *token, size_t len)
{
	char name[PATH_MAX], path[PATH_MAX], *text = NULL;
	struct text_buffer line = { 0 };
	const size_t begin = out->len;
	unsigned number = 0;

	if (token[0] != '@' || len == 1) {
		text_add(out, ",%.*s", (int)len, token);
		return;
	}
	postgres_include_path(file, unquote(token + 1, len - 1, name), path);
	(void)read_referenced(r, path, &text);
	r->depth++;
	for (const char *at = text; at != NULL && *at != '\0' &&
	     (at = take_line(r, at, &line, &number)) != NULL;)
		for (token = line.text; (len = hba_next_token(&token)) > 0;
		     token += len)
			put_names(r, out, path, token, len);
	r->depth--;
	if (text == NULL ||
	    (r->major < 14 && out->len > begin + LIST_MAX_13 + 1)) {
		out->len = begin;
		text_add(out, ",@\"%s\"", path);
	}
	free(line.text);
	free(text);
}

/* Writes a line with its @files expanded.  Returns false if it has none. */
static bool
put_expanded(struct reading *r, const char *file, const char *line)
{
	const char *at = line, *done = line;
	struct text_buffer *out = &r->out, names = { 0 };

	for (size_t len; (len = hba_next_token(&at)) > 0; at += len) {
		if (*at != '@')
			continue;
		names.len = 0;
		put_names(r, &names, file, at, len);
		text_add(out, "%.*s%s", (int)(at - done), done,
		    names.len > 0 ? names.text + 1 : "");
		/* The comma before an empty file must not join two fields. */
		while (names.len == 0 && at[len] != ',' && out->len > 0 &&
		    strchr(", \t", out->text[out->len - 1]) != NULL)
			out->len--;
		done = at + len;
	}
	if (done != line)
		text_add(out, "%s", done);
	out->failed |= names.failed;
	free(names.text);
	return done != line;
}

/* ---- included files ---- */

static void put_file(struct reading *r, const char *path, const char *text);

static int
put_included(struct reading *r, const char *path)
{
	char *text = NULL;
	const int result = read_referenced(r, path, &text);

	if (result == 0) {
		r->depth++;
		text_add(&r->out, ACCESS_FROM, 1, path);
		put_file(r, path, text);
		r->depth--;
	}
	free(text);
	return result;
}

static int
put_directory(struct reading *r, const char *directory)
{
	json_t *paths = postgres_include_dir(directory), *path;
	int result = paths != NULL ? 0 : -1;
	size_t i;

	r->lacks_file |= paths == NULL;
	if (paths != NULL && r->found != NULL)
		r->found(r->arg, directory, NULL);
	json_array_foreach(paths, i, path)
		if (put_included(r, json_string_value(path)) != 0)
			result = -1;
	json_decref(paths);
	return result;
}

/* Returns false unless the line is a directive, which has exactly two fields. */
static bool
put_include(struct reading *r, const char *file, const char *line,
    unsigned number)
{
	char word[PATH_MAX], name[PATH_MAX], path[PATH_MAX];
	size_t len = hba_next_token(&line);
	const enum include_kind kind = postgres_include_kind(unquote(line, len,
	    word));
	int result;

	line += len;
	len = hba_next_token(&line);
	postgres_include_path(file, unquote(line, len, name), path);
	line += len;
	if (kind == INCLUDE_NONE || len == 0 || hba_next_token(&line) > 0)
		return false;
	result = kind == INCLUDE_DIR ? put_directory(r, path) :
				       put_included(r, path);
	/* Keep a failed include, so that PostgreSQL reports the error. */
	if (result < 0 || (result > 0 && kind == INCLUDE_FILE))
		text_add(&r->out, ACCESS_FROM "%s \"%s\"\n", number, file, word,
		    path);
	else
		text_add(&r->out, ACCESS_FROM, number + 1, file);
	return true;
}

static void
put_file(struct reading *r, const char *path, const char *text)
{
	struct text_buffer *out = &r->out, line = { 0 };
	unsigned first = 1, last = 0;
	const char *next;

	for (;
	     *text != '\0' && (next = take_line(r, text, &line, &last)) != NULL;
	     text = next, first = last + 1) {
		size_t end;

		if (r->major >= 16 && put_include(r, path, line.text, last))
			continue;
		if (put_expanded(r, path, line.text))
			/* Blank lines keep the numbers of the later ones. */
			for (; first < last; first++)
				text_add(out, "\n");
		else
			text_add(out, "%.*s",
			    (int)(next - text) - (next[-1] == '\n'), text);
		/* A last backslash must not join this line with the next. */
		for (end = out->len; end > 0 && out->text[end - 1] == '\r';)
			end--;
		if (end > 0 && out->text[end - 1] == '\\')
			text_add(out, r->major < 14 ? " " : "\n");
		text_add(out, "\n");
	}
	free(line.text);
}

char *
postgres_access_text(const char *path, unsigned major, const char *raw)
{
	struct reading r = { .major = major };

	put_file(&r, path, raw);
	return text_finish(&r.out, NULL);
}

bool
postgres_access_lacks_file(const char *path, unsigned major, const char *raw)
{
	struct reading r = { .major = major };

	put_file(&r, path, raw);
	free(r.out.text);
	return r.lacks_file;
}

void
postgres_access_each_file(const char *path, unsigned major,
    postgres_access_fn *found, void *arg)
{
	struct reading r = { .major = major, .found = found, .arg = arg };
	char errmsg[ERRMSG_MAX], *raw;

	if (file_load(path, &raw, errmsg) == 0)
		put_file(&r, path, raw);
	free(r.out.text);
	free(raw);
}

int
postgres_access_read(const char *path, unsigned major, char **text,
    char *errmsg)
{
	char *raw;
	int result = file_load(path, &raw, errmsg);

	*text = NULL;
	if (result != 0)
		return result;
	*text = postgres_access_text(path, major, raw);
	free(raw);
	return *text != NULL ? 0 : fail(errmsg, "out of memory");
}
