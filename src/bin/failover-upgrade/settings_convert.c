/*
 * settings_convert.c - edits a node's configuration files for another version.
 *
 * A setting that the version rejects becomes a comment, and a path that
 * changes with the version is replaced.  No line is ever removed, and a rollback
 * turns those comments into settings again.
 */
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "host/postgres_file.h"
#include "lib/file.h"
#include "postgres/postgres_cluster_files.h"
#include "upgrade_run.h"

#define COMMENT_FORMAT POSTGRES_UNKNOWN_MARK "%u: "
/* The record of how PostgreSQL ran before its adoption; see postgres_alone.c. */
#define RAN_BEFORE "ran.before-failoverd"

static bool
is_unknown(const struct upgrade_run *run, const char *line)
{
	static char value[POSTGRES_FILE_MAX];
	char name[128];

	if (!postgres_parse_setting(line, name, sizeof(name), value,
		sizeof(value)))
		return false;
	for (char *at = name; *at != '\0'; at++)
		*at = (char)tolower((unsigned char)*at);
	return json_object_get(run->unknown, name) != NULL;
}

static bool
put_line(const struct upgrade_run *run, const char *line, FILE *out)
{
	const struct upgrade_marker *marker = &run->marker;
	char left[64], *rewritten;
	const size_t len = (size_t)snprintf(left, sizeof(left), COMMENT_FORMAT,
	    marker->from.major);

	if (strncmp(line, left, len) == 0)
		line += len;
	if (is_unknown(run, line))
		fprintf(out, COMMENT_FORMAT, marker->to.major);
	if (line[strspn(line, " \t")] == '#' || is_unknown(run, line))
		return fputs(line, out) >= 0;
	rewritten = paths_rewrite(marker, line);
	if (rewritten != NULL)
		fputs(rewritten, out);
	free(rewritten);
	return rewritten != NULL;
}

/*
 * Stores the converted text of a file, for the caller to free.  Returns 1 if it
 * differs from the file, 0 if it does not or there is no such file, or -1.
 */
static int
convert_text(struct upgrade_run *run, const char *file, char **converted)
{
	char *text, *line = NULL;
	size_t size, line_size = 0;
	int result = postgres_file_read(file, &text, run->errmsg);
	FILE *in, *out;

	*converted = NULL;
	if (result != 0 || text[0] == '\0') {
		free(text);
		return result < 0 ? -1 : 0;
	}
	in = fmemopen(text, strlen(text), "r");
	out = open_memstream(converted, &size);
	result = in != NULL && out != NULL ? 0 : -1;
	while (result == 0 && getline(&line, &line_size, in) > 0)
		result = put_line(run, line, out) ? 0 : -1;
	if (in != NULL)
		(void)fclose(in);
	if (out == NULL || fclose(out) != 0 || result != 0)
		result = fail(run->errmsg, "out of memory");
	else
		result = strcmp(text, *converted) != 0;
	free(line);
	free(text);
	return result;
}

static void
add_file(void *files, const char *file)
{
	char *real = realpath(file, NULL);

	/* Writing to a symbolic link would replace the link. */
	if (real != NULL)
		json_array_append_new(files, json_string_nocheck(real));
	free(real);
}

/* An included file comes before the file that includes it. */
static json_t *
list_files(const struct postgres *pg)
{
	json_t *files = json_array();
	char path[LONG_PATH_MAX];

	add_file(files, path_join(path, pg->data_dir, "postgresql.auto.conf"));
	postgres_each_file(pg->config_file, add_file, files);
	return files;
}

static bool
is_set_by_user(const struct postgres *pg, const char *name)
{
	char value[2];

	postgres_user_value(pg, name, "\n", value, sizeof(value));
	return value[0] != '\n';
}

void
settings_check_files(struct upgrade_run *run)
{
	json_t *files = list_files(&run->pg), *value;
	char directory[CONF_PATH_MAX], *converted;
	const char *name;
	size_t i;

	json_object_foreach(run->unknown, name, value)
		if (json_is_true(value) && is_set_by_user(&run->pg, name))
			finding_remark(
			    "setting %s is commented out, because "
			    "PostgreSQL %u does not know it",
			    name, run->marker.to.major);
	json_array_foreach(files, i, value) {
		name = json_string_value(value);
		file_directory_of(name, directory, sizeof(directory));
		if (convert_text(run, name, &converted) != 0 &&
		    access(directory, W_OK) != 0)
			finding_obstacle(run,
			    "Give PostgreSQL's operating system user write "
			    "access to its directory.",
			    "%s has to be edited for PostgreSQL %u, but cannot "
			    "be replaced",
			    name, run->marker.to.major);
		free(converted);
	}
	json_decref(files);
}

static int
convert_file(struct upgrade_run *run, const char *file)
{
	char *converted;
	int result = convert_text(run, file, &converted);

	if (result > 0)
		result = postgres_file_write(file, converted, 0600, NULL,
		    run->errmsg);
	free(converted);
	return result;
}

int
settings_convert(struct upgrade_run *run)
{
	json_t *files = list_files(&run->pg), *file;
	char path[LONG_PATH_MAX];
	int result = convert_file(run,
	    path_join(path, run->pg.state_dir, RAN_BEFORE));
	size_t i;

	json_array_foreach(files, i, file)
		if (result == 0)
			result = convert_file(run, json_string_value(file));
	json_decref(files);
	return result;
}
