/*
 * settings_convert.c - edits a node's configuration files for another version.
 *
 * A setting that the version rejects becomes a comment, and a path that
 * changes with the version is replaced.  No line is ever removed, and a rollback
 * turns those comments into settings again.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "postgres/postgres_cluster_files.h"
#include "upgrade_run.h"

#define COMMENT_FORMAT POSTGRES_UNKNOWN_MARK "%u: "
/* The record of how PostgreSQL ran before its adoption; see postgres_alone.c. */
#define RAN_BEFORE "ran.before-failoverd"

static int
convert_lines(void *arg, const char *text, struct text_buffer *out)
{
	const struct upgrade_run *run = arg;
	char left[64];
	const size_t len = (size_t)snprintf(left, sizeof(left), COMMENT_FORMAT,
	    run->marker.from.major);

	CONFIG_EACH_LINE(line, text) {
		char *copy, *rewritten = NULL;

		if (strncmp(line.text, left, len) == 0)
			(void)config_line_read(&line, line.text + len);
		copy = strndup(line.text, (size_t)(line.next - line.text));
		if (line.is_comment)
			postgres_put_line(out, &line);
		else if (copy != NULL &&
		    json_object_get(run->unknown, line.name) != NULL)
			text_add(out, COMMENT_FORMAT "%s", run->marker.to.major,
			    copy);
		else if (copy != NULL &&
		    (rewritten = paths_rewrite(&run->marker, copy)) != NULL)
			text_add(out, "%s", rewritten);
		else
			out->failed = true;
		free(rewritten);
		free(copy);
	}
	return 0;
}

/* Returns 1 if the file changes, 0 if it does not or does not exist, or -1. */
static int
convert_file(struct upgrade_run *run, const char *file, bool dry_run)
{
	const struct config_edit edit = { convert_lines, run, .at_once = true,
		.dry_run = dry_run };

	return postgres_edit(file, edit, run->errmsg);
}

static void
add_file(void *files, const char *file, const char *text)
{
	char *real = text != NULL ? realpath(file, NULL) : NULL;

	/* Writing to a symbolic link would replace the link. */
	if (real != NULL)
		json_array_insert_new(files, 0, json_string_nocheck(real));
	free(real);
}

/* An included file comes before the file that includes it. */
static json_t *
list_files(const struct postgres *pg)
{
	json_t *files = json_array();
	struct config_walk walk = { .file = add_file, .arg = files };

	postgres_walk(&walk, pg->config_file);
	postgres_walk(&walk, PATH_JOIN(pg->data_dir, POSTGRES_AUTO_CONF));
	return files;
}

void
settings_check_files(struct upgrade_run *run)
{
	json_t *files = list_files(&run->pg), *value;
	char unused[2];
	const char *name;
	size_t i;

	json_object_foreach(run->unknown, name, value)
		if (json_is_true(value) &&
		    postgres_user_value(&run->pg, name, "", unused,
			sizeof(unused)))
			finding_remark(
			    "setting %s is commented out, because "
			    "PostgreSQL %u does not know it",
			    name, run->marker.to.major);
	json_array_foreach(files, i, value) {
		name = json_string_value(value);
		if (convert_file(run, name, true) != 0 &&
		    access(PATH_PARENT(name), W_OK) != 0)
			finding_obstacle(run,
			    "Give PostgreSQL's operating system user write "
			    "access to its directory.",
			    "%s has to be edited for PostgreSQL %u, but cannot "
			    "be replaced",
			    name, run->marker.to.major);
	}
	json_decref(files);
}

int
settings_convert(struct upgrade_run *run)
{
	json_t *files = list_files(&run->pg), *file;
	int result = convert_file(run, PATH_JOIN(run->pg.state_dir, RAN_BEFORE),
	    false);
	size_t i;

	json_array_foreach(files, i, file)
		if (result >= 0)
			result = convert_file(run, json_string_value(file),
			    false);
	json_decref(files);
	return result < 0 ? -1 : 0;
}
