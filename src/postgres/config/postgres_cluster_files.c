/*
 * postgres_cluster_files.c - the two files that hold the values of `config
 * set`.
 *
 * The files count as the user's configuration and not as part of owned.conf, so
 * that a server that does not start with them falls back to the previous
 * values.
 */
#include "postgres/postgres_cluster_files.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/texts.h"
#include "lib/file.h"
#include "lib/json_text.h"

#define HEAD                                                                   \
	"# Written by failoverd; edits are lost.  "                            \
	"Use \"failoverctl config set\".\n"
#define TAIL "include_if_exists '" POSTGRES_NODE_CONF "'\n"

static const char *const names[] = { POSTGRES_CLUSTER_CONF,
	POSTGRES_NODE_CONF };

/* Reads a line again behind its POSTGRES_UNKNOWN_MARK, if it has one. */
static bool
skip_mark(struct config_line *line)
{
	const char *colon = memchr(line->text, ':', (size_t)line->len);

	return colon != NULL &&
	    text_starts(line->text, POSTGRES_UNKNOWN_MARK) &&
	    config_line_read(line, colon + 1);
}

json_t *
cluster_files_read(const struct postgres *pg, const char *name)
{
	char errmsg[ERRMSG_MAX], *text = NULL;
	json_t *values = json_object();

	(void)file_load(PATH_JOIN(pg->data_dir, name), &text, errmsg);
	CONFIG_EACH_LINE(line, text) {
		(void)skip_mark(&line);
		if (line.name[0] != '\0' && line.include == INCLUDE_NONE)
			json_object_set_new(values, line.name,
			    control_text(line.value));
	}
	free(text);
	return values;
}

struct cluster_file {
	json_t *values;
	const char *tail;
};

/*
 * A setting that a major upgrade has commented out stays a comment until it gets
 * another value, or PostgreSQL would not start.
 */
static int
compose(void *arg, const char *before, struct text_buffer *out)
{
	const struct cluster_file *file = arg;
	json_t *values = json_copy(file->values);

	out->failed = json_object_size(values) !=
	    json_object_size(file->values);
	text_add(out, HEAD);
	CONFIG_EACH_LINE(line, before) {
		const char *mark = line.text;

		if (skip_mark(&line) &&
		    strcmp(json_text(values, line.name), line.value) == 0 &&
		    json_object_del(values, line.name) == 0)
			text_add(out, "%.*s\n", (int)strcspn(mark, "\n"), mark);
	}
	postgres_put_settings(out, values);
	text_add(out, "%s", file->tail);
	json_decref(values);
	return 0;
}

static int
write_one(const struct postgres *pg, const char *name, json_t *values,
    const char *tail, char *errmsg)
{
	struct cluster_file file = { values, tail };
	const struct config_edit edit = { compose, &file, .mode = 0640,
		.at_once = true };
	const char *path = PATH_JOIN(pg->data_dir, name);

	/* PostgreSQL cannot read it either, and the cluster has its values. */
	if (access(path, R_OK) != 0 && errno == EACCES)
		(void)unlink(path);
	return postgres_edit(path, edit, errmsg);
}

int
cluster_files_write(const struct postgres *pg, json_t *cluster, json_t *node,
    char *errmsg)
{
	const int own = write_one(pg, POSTGRES_NODE_CONF, node, "", errmsg);
	const int all = own < 0 ?
	    -1 :
	    write_one(pg, POSTGRES_CLUSTER_CONF, cluster, TAIL, errmsg);

	return all != 0 ? all : own;
}

void
cluster_files_put_include(const struct postgres *pg, struct text_buffer *out)
{
	const char *path = PATH_JOIN(pg->data_dir, names[0]);
	char errmsg[ERRMSG_MAX];

	if (file_exists(path, errmsg) == 1)
		postgres_put_include(out, "include_if_exists", path,
		    POSTGRES_CLUSTER_MARK);
}

int
cluster_files_put_values(const struct postgres *pg, struct text_buffer *out,
    char *errmsg)
{
	char *text;

	text_add(out,
	    "\n# These values were set with \"failoverctl config\".\n");
	for (size_t i = 0; i < 2; i++) {
		if (file_load(PATH_JOIN(pg->data_dir, names[i]), &text,
			errmsg) < 0)
			return -1;
		CONFIG_EACH_LINE(line, text)
			if (!line.is_comment && line.include == INCLUDE_NONE)
				postgres_put_line(out, &line);
		free(text);
	}
	return 0;
}

int
cluster_files_remove(const struct postgres *pg, char *errmsg)
{
	for (size_t i = 0; i < 2; i++) {
		const char *path = PATH_JOIN(pg->data_dir, names[i]);

		if (file_exists(path, errmsg) == 1 &&
		    file_remove(path, errmsg) != 0)
			return -1;
	}
	return 0;
}
