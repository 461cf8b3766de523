/*
 * postgres_access.c - reads the user's pg_hba.conf and pg_ident.conf with all
 * referenced files expanded.
 *
 * References to other files are resolved as PostgreSQL resolves them.  This
 * file validates no rules and never writes to the user's files.
 */
#include "postgres/postgres_access.h"

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/texts.h"
#include "lib/fail.h"
#include "lib/file.h"

#define DEPTH_MAX 10 /* PostgreSQL's limit for nested includes */
/* longest line before PostgreSQL 14; later versions have no limit */
#define LIST_MAX_13 4000

struct reading {
	FILE *out;
	unsigned major;
	unsigned depth;
	/* called for each referenced file, or NULL */
	postgres_access_fn *found;
	void *arg;
	/* set if a file is unreadable, or NULL */
	bool *lacks_file;
};

static void put_file(struct reading *r, const char *path, const char *text);

/*
 * Resolves a file name relative to the directory of the referring file, path.
 */
static void
resolve(const char *path, const char *name, size_t len,
    char resolved[CONF_PATH_MAX])
{
	char directory[CONF_PATH_MAX] = "";

	if (len == 0 || name[0] != '/')
		file_directory_of(path, directory, sizeof(directory));
	/* A truncated path could name a different file. */
	if (snprintf(resolved, CONF_PATH_MAX, "%s%s%.*s", directory,
		directory[0] != '\0' ? "/" : "", (int)len,
		name) >= CONF_PATH_MAX)
		resolved[0] = '\0';
}

static void
note_found(const struct reading *r, const char *path, const char *text)
{
	if (r->found != NULL)
		r->found(r->arg, path, text);
}

static void
note_missing(const struct reading *r)
{
	if (r->lacks_file != NULL)
		*r->lacks_file = true;
}

/* Finds a possibly quoted word and returns its length.  *end points past it. */
static size_t
word(const char *at, const char *stops, const char **begin, const char **end)
{
	size_t len;

	*begin = at[0] == '"' ? at + 1 : at;
	len = at[0] == '"' ? strcspn(*begin, "\"\r\n") : strcspn(*begin, stops);
	*end = *begin + len + (at[0] == '"' && (*begin)[len] == '"');
	return len;
}

/* --- @files --------------------------------------------------------------- */

static bool put_names(struct reading *r, FILE *out, const char *path,
    const char *text, bool begun);

/* Expands the @file reference at `at` into a comma-separated list of names. */
static const char *
put_list(struct reading *r, FILE *out, const char *path, const char *at,
    bool *begun)
{
	char resolved[CONF_PATH_MAX], errmsg[ERRMSG_MAX];
	char *text = NULL, *names = NULL;
	const char *begin, *end;
	size_t len = word(at + 1, " \t\r\n,#", &begin, &end), size = 0;
	FILE *list = NULL;

	resolve(path, begin, len, resolved);
	if (r->depth < DEPTH_MAX && file_load(resolved, &text, errmsg) == 0 &&
	    (list = open_memstream(&names, &size)) != NULL) {
		note_found(r, resolved, text);
		r->depth++;
		put_names(r, list, resolved, text, false);
		r->depth--;
	} else
		note_missing(r);
	if (list != NULL && fclose(list) == 0 &&
	    (r->major >= 14 || size <= LIST_MAX_13)) {
		if (*begun && size > 0)
			fputc(',', out);
		fputs(names, out);
		*begun = *begun || size > 0;
	} else {
		fprintf(out, "%s@\"%s\"", *begun ? "," : "", resolved);
		*begun = true;
	}
	free(names);
	free(text);
	return end;
}

static bool
put_names(struct reading *r, FILE *out, const char *path, const char *text,
    bool begun)
{
	const char *begin, *end;

	for (text += strspn(text, " \t\r\n,"); *text != '\0';
	     text = end + strspn(end, " \t\r\n,")) {
		if (*text == '#') {
			end = text + strcspn(text, "\n");
			continue;
		}
		if (*text == '@') {
			end = put_list(r, out, path, text, &begun);
			continue;
		}
		(void)word(text, " \t\r\n,#", &begin, &end);
		fprintf(out, "%s%.*s", begun ? "," : "", (int)(end - text),
		    text);
		begun = true;
	}
	return begun;
}

/* --- Lines ---------------------------------------------------------------- */

static void
put_line(struct reading *r, const char *path, const char *line, size_t len)
{
	bool quoted = false, begins = true, begun;
	const char *at = line, *end = line + len;

	for (; at < end && (*at != '#' || quoted); at++) {
		if (*at == '@' && begins && !quoted && at + 1 < end) {
			begun = false;
			at = put_list(r, r->out, path, at, &begun) - 1;
			begins = false;
			continue;
		}
		fputc(*at, r->out);
		if (*at == '"')
			quoted = !quoted;
		begins = strchr(", \t", *at) != NULL;
	}
	if (at < end)
		fwrite(at, 1, (size_t)(end - at), r->out);
	fputc('\n', r->out);
}

/* --- Included files ------------------------------------------------------- */

enum include {
	INCLUDE_NOT,
	INCLUDE,
	INCLUDE_IF_EXISTS,
	INCLUDE_DIR
};

static enum include
parse_include(const char *path, const char *line, char target[CONF_PATH_MAX])
{
	static const char *const words[] = { [INCLUDE] = "include",
		[INCLUDE_IF_EXISTS] = "include_if_exists",
		[INCLUDE_DIR] = "include_dir" };
	const char *begin, *end;
	enum include kind;
	size_t len;

	line += strspn(line, " \t");
	len = strcspn(line, " \t\r\n");
	for (kind = INCLUDE; kind <= INCLUDE_DIR; kind++)
		if (strlen(words[kind]) == len &&
		    strncmp(words[kind], line, len) == 0)
			break;
	line += len;
	line += strspn(line, " \t");
	if (kind > INCLUDE_DIR || strcspn(line, "\r\n") == 0)
		return INCLUDE_NOT;
	len = word(line, " \t\r\n#", &begin, &end);
	resolve(path, begin, len, target);
	return kind;
}

static int
is_conf(const struct dirent *entry)
{
	size_t len = strlen(entry->d_name);

	return entry->d_name[0] != '.' && len > 5 &&
	    strcmp(entry->d_name + len - 5, ".conf") == 0;
}

static int
by_bytes(const struct dirent **a, const struct dirent **b)
{
	return strcmp((*a)->d_name, (*b)->d_name);
}

/*
 * Expands an included file.  Returns 0, 1 if the file does not exist, or -1 if
 * it is unreadable or nested too deeply.
 */
static int
put_included(struct reading *r, const char *path)
{
	char errmsg[ERRMSG_MAX], *text = NULL;
	int result;

	if (r->depth >= DEPTH_MAX)
		return -1;
	result = file_load(path, &text, errmsg);
	if (result == 0) {
		note_found(r, path, text);
		r->depth++;
		fprintf(r->out, ACCESS_FROM, 1, path);
		put_file(r, path, text);
		r->depth--;
	}
	free(text);
	return result;
}

static int
put_directory(struct reading *r, const char *directory)
{
	struct dirent **entries;
	int i, count = scandir(directory, &entries, is_conf, by_bytes);
	int result = count < 0 ? -1 : 0;

	if (count >= 0)
		note_found(r, directory, NULL);
	for (i = 0; i < count; i++) {
		if (put_included(r, PATH_JOIN(directory, entries[i]->d_name)) !=
		    0)
			result = -1;
		free(entries[i]);
	}
	if (count >= 0)
		free(entries);
	return result;
}

static void
put_file(struct reading *r, const char *path, const char *text)
{
	static const char *const words[] = { "", "include", "include_if_exists",
		"include_dir" };
	char target[CONF_PATH_MAX];
	const char *line, *end;
	enum include kind;
	unsigned number = 0;
	int result;

	for (line = text; *line != '\0'; line = *end ? end + 1 : end) {
		end = strchrnul(line, '\n');
		number++;
		kind = r->major < 16 ? INCLUDE_NOT :
				       parse_include(path, line, target);
		if (kind == INCLUDE_NOT) {
			put_line(r, path, line, (size_t)(end - line));
			continue;
		}
		result = kind == INCLUDE_DIR ? put_directory(r, target) :
					       put_included(r, target);
		if (result != 0)
			note_missing(r);
		/*
		 * Keep a failed include, so that PostgreSQL reports the error.
		 */
		if (result < 0 || (result > 0 && kind == INCLUDE)) {
			fprintf(r->out, ACCESS_FROM, number, path);
			fprintf(r->out, "%s \"%s\"\n", words[kind], target);
		} else
			fprintf(r->out, ACCESS_FROM, number + 1, path);
	}
}

static char *
read_whole(struct reading reading, const char *path, const char *raw)
{
	char *text = NULL;
	size_t size = 0;

	reading.out = open_memstream(&text, &size);
	if (reading.out == NULL)
		return NULL;
	put_file(&reading, path, raw);
	if (fclose(reading.out) == 0)
		return text;
	free(text);
	return NULL;
}

char *
postgres_access_text(const char *path, unsigned major, const char *raw)
{
	return read_whole((struct reading){ .major = major }, path, raw);
}

bool
postgres_access_lacks_file(const char *path, unsigned major, const char *raw)
{
	bool lacks = false;

	free(read_whole((struct reading){ .major = major,
			    .lacks_file = &lacks },
	    path, raw));
	return lacks;
}

void
postgres_access_each_file(const char *path, unsigned major,
    postgres_access_fn *found, void *arg)
{
	char errmsg[ERRMSG_MAX], *raw;

	if (file_load(path, &raw, errmsg) != 0)
		return;
	free(read_whole((struct reading){ .major = major,
			    .found = found,
			    .arg = arg },
	    path, raw));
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
