/*
 * postgres_cluster_files.c - the two files that hold the values of `config
 * set`.
 *
 * The files count as the user's configuration and not as part of owned.conf, so
 * that a server that does not start with them falls back to the previous
 * values.
 */
#include "postgres/postgres_cluster_files.h"

#include <stdlib.h>
#include <string.h>

#include "host/postgres_file.h"
#include "lib/fail.h"
#include "lib/file.h"

#define HEAD                                                                   \
	"# Written by failoverd; edits are lost.  "                            \
	"Use \"failoverctl config set\".\n"
#define TAIL "include_if_exists '" POSTGRES_NODE_CONF "'\n"

static const char *const names[] = { POSTGRES_CLUSTER_CONF,
	POSTGRES_NODE_CONF };

/* Returns the length of the comment mark that the line has in before, or 0. */
static size_t
find_mark(const char *before, const char *line, const char **mark)
{
	const size_t line_len = strcspn(line, "\n") + 1;

	for (; (*mark = strstr(before, "\n" POSTGRES_UNKNOWN_MARK)) != NULL;
	     before = *mark) {
		const size_t len = strcspn(++*mark, ":") + strlen(": ");

		if (len < strcspn(*mark, "\n") &&
		    strncmp(*mark + len, line, line_len) == 0)
			return len;
	}
	return 0;
}

/*
 * Returns the text of a file, for the caller to free.  A setting that a major
 * upgrade has commented out stays a comment until it gets another value, or
 * PostgreSQL would not start.
 */
static char *
compose(const char *before, const char *lines, const char *tail)
{
	char *text = NULL;
	size_t size, len;
	FILE *out = open_memstream(&text, &size);

	if (out == NULL)
		return NULL;
	fputs(HEAD, out);
	for (; *lines != '\0'; lines += len) {
		const char *mark = "";
		const size_t mark_len = find_mark(before, lines, &mark);

		len = strcspn(lines, "\n");
		len += lines[len] == '\n';
		fprintf(out, "%.*s%.*s", (int)mark_len,
		    mark_len > 0 ? mark : "", (int)len, lines);
	}
	fputs(tail, out);
	if (fclose(out) == 0)
		return text;
	free(text);
	return NULL;
}

static int
write_one(const struct postgres *pg, const char *name, const char *lines,
    const char *tail, char *errmsg)
{
	char path[CONF_PATH_MAX], *text, *before = NULL;
	int result = 0;

	if (postgres_path(path, pg->data_dir, name, errmsg) != 0)
		return -1;
	(void)postgres_file_read(path, &before, errmsg);
	text = lines != NULL ?
	    compose(before != NULL ? before : "", lines, tail) :
	    NULL;
	if (text == NULL)
		result = fail(errmsg, "out of memory");
	else if (before == NULL || strcmp(before, text) != 0)
		result = postgres_file_write(path, text, 0640, NULL, errmsg) ==
			0 ?
		    1 :
		    -1;
	free(before);
	free(text);
	return result;
}

int
cluster_files_write(const struct postgres *pg, const char *cluster_lines,
    const char *node_lines, char *errmsg)
{
	const int node = write_one(pg, POSTGRES_NODE_CONF, node_lines, "",
	    errmsg);
	const int cluster = node < 0 ?
	    -1 :
	    write_one(pg, POSTGRES_CLUSTER_CONF, cluster_lines, TAIL, errmsg);

	return cluster != 0 ? cluster : node;
}

void
cluster_files_put_include(const struct postgres *pg, FILE *out)
{
	char path[CONF_PATH_MAX], quoted[2 * CONF_PATH_MAX], errmsg[ERRMSG_MAX];

	if (postgres_path(path, pg->data_dir, POSTGRES_CLUSTER_CONF, errmsg) ==
		0 &&
	    file_exists(path, errmsg) == 1 &&
	    postgres_quote_setting(path, quoted, sizeof(quoted)) == 0)
		fprintf(out, "include_if_exists %s\t%s\n", quoted,
		    POSTGRES_CLUSTER_MARK);
}

int
cluster_files_put_values(const struct postgres *pg, FILE *out)
{
	char path[CONF_PATH_MAX], errmsg[ERRMSG_MAX], *text, *rest, *line;
	size_t i;

	fputs("\n# These values were set with \"failoverctl config\".\n", out);
	for (i = 0; i < 2; i++) {
		if (postgres_path(path, pg->data_dir, names[i], errmsg) != 0 ||
		    postgres_file_read(path, &text, errmsg) < 0)
			return -1;
		for (rest = text; (line = strsep(&rest, "\n")) != NULL;)
			if (line[0] != '\0' && line[0] != '#' &&
			    strncmp(line, TAIL, strlen(TAIL) - 1) != 0)
				fprintf(out, "%s\n", line);
		free(text);
	}
	return 0;
}

int
cluster_files_remove(const struct postgres *pg, char *errmsg)
{
	char path[CONF_PATH_MAX];
	size_t i;

	for (i = 0; i < 2; i++)
		if (postgres_path(path, pg->data_dir, names[i], errmsg) != 0 ||
		    (file_exists(path, errmsg) == 1 &&
			postgres_file_remove(path, errmsg) != 0))
			return -1;
	return 0;
}
