/*
 * config.c - installs the source's PostgreSQL configuration files on a new host
 * when they are outside the data directory, as on Debian.
 *
 * Must never overwrite an existing file.
 */
#include "config.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/texts.h"
#include "default_cluster.h"
#include "host/postgres_setting.h"
#include "lib/directory.h"
#include "lib/file.h"
#include "lib/json_text.h"

#define NAME   "postgresql.conf"
#define DEBIAN "/etc/postgresql"

/* Returns true if a cluster configured under /etc/postgresql uses data_dir. */
static bool
is_configured(const char *data_dir)
{
	struct walk walk = directory_search(DEBIAN, "/*/*/" NAME);
	char value[CONF_PATH_MAX];

	while (walk_next(&walk))
		walk.result = postgres_find_setting(walk.path, "data_directory",
				  NULL, value, sizeof(value)) &&
		    file_is_same(value, data_dir);
	return walk.result > 0;
}

bool
config_is_of_source(const struct job *job)
{
	return job->conf.config_file[0] == '\0' &&
	    (!is_configured(job->conf.data_dir) ||
		(job->unused && unused_has_plain_config(job)));
}

void
config_find_directory(const struct job *job, char dir[PATH_BUFFER_SIZE])
{
	char version[16], name[64];

	dir[0] = '\0';
	if (!job->conf.has_postgresql || job->adopt ||
	    json_array_size(json_object_get(job->facts, "config")) == 0 ||
	    !config_is_of_source(job))
		return;
	/*
	 * Prefer the directory in which Debian's tools look, if it is writable
	 * and no cluster in use has its configuration there.
	 */
	if (sscanf(job->conf.data_dir, "/var/lib/postgresql/%15[0-9]/%63[^/]",
		version, name) == 2) {
		path_format(dir, DEBIAN "/%s/%s", version, name);
		if ((access(PATH_JOIN(dir, NAME), F_OK) != 0 || job->unused) &&
		    access(PATH_EXISTING(dir), W_OK | X_OK) == 0)
			return;
	}
	path_format(dir, "%s/postgresql", job->conf.state_dir);
}

/* Decodes, in place, text produced by SQL's encode(..., 'escape'). */
static void
decode(char *text)
{
	char *to = text;

	for (; *text != '\0'; text++) {
		if (text[0] == '\\' && text[1] == '\\')
			text++;
		else if (text[0] == '\\' && isdigit((unsigned char)text[1]) &&
		    isdigit((unsigned char)text[2]) &&
		    isdigit((unsigned char)text[3])) {
			*to++ = (char)((text[1] - '0') * 64 +
			    (text[2] - '0') * 8 + text[3] - '0');
			text += 3;
			continue;
		}
		*to++ = *text;
	}
	*to = '\0';
}

/*
 * Maps the path of the source's file number i to a path in "dir" on this host.
 * A file below the directory of the source's postgresql.conf keeps its relative
 * path; any other file goes directly into "dir".
 */
static const char *
local_path_of(const json_t *files, size_t i, const char *dir,
    char local_path[PATH_BUFFER_SIZE])
{
	const char *first = json_text(json_array_get(files, 0), "path");
	const char *path = json_text(json_array_get(files, i), "path");
	const size_t len = (size_t)(basename(first) - first);

	return path_format(local_path, "%s/%s", dir,
	    len > 0 && strncmp(path, first, len) == 0 ? path + len :
							basename(path));
}

static bool
has_other_text(const char *local_path, const char *encoded)
{
	char errmsg[ERRMSG_MAX], *own = NULL, *text = strdup(encoded);
	const int found = file_load(local_path, &own, errmsg);
	bool other = found != 1;

	if (found == 0 && text != NULL) {
		decode(text);
		other = strcmp(own, text) != 0;
	}
	free(own);
	free(text);
	return other;
}

/*
 * Reports included files that already exist on this host and differ from the
 * source's.  install_one() would not overwrite them.
 */
static void
check_kept_files(const struct job *job, const char *dir,
    struct findings *findings)
{
	const json_t *files = json_object_get(job->facts, "config"), *file;
	char local_path[PATH_BUFFER_SIZE];
	size_t i;

	/*
	 * No file can conflict if the whole configuration of an unused cluster
	 * is going to be set aside.
	 */
	if (job->unused && unused_has_plain_config(job))
		return;
	json_array_foreach(files, i, file) {
		local_path_of(files, i, dir, local_path);
		if (json_is_false(json_object_get(file, "directory")) &&
		    has_other_text(local_path, json_text(file, "text")))
			finding_fail(findings,
			    "Move the file away so that the source's file can "
			    "be installed.",
			    "\"%s\" already exists on this host and differs "
			    "from the source's file",
			    local_path);
	}
}

void
config_check(const struct job *job, struct findings *findings)
{
	const char *large = json_text(job->facts, "config_too_large");
	char dir[PATH_BUFFER_SIZE];

	if (large[0] != '\0' && job->conf.has_postgresql && !job->adopt &&
	    config_is_of_source(job))
		finding_fail(findings,
		    "Copy the source's configuration directory to this host. "
		    "If pg_hba.conf is the large file, you can instead run "
		    "\"failoverctl config share\" on a member.",
		    "the source's configuration in \"%s\" is larger than the "
		    "%d kB that can be sent to a new host",
		    PATH_PARENT(large), PROVISION_CONFIG_MAX / 1024);
	config_find_directory(job, dir);
	if (dir[0] == '\0')
		return;
	finding_pass(findings,
	    "the source's configuration files, which are outside its data "
	    "directory, will be copied to \"%s\"%s",
	    dir,
	    json_object_get(job->facts, "config_without_comments") != NULL ?
		", without the comment lines of " NAME :
		"");
	check_kept_files(job, dir, findings);
}

/*
 * Writes one configuration file with the permissions that Debian's tools use:
 * 0640 for authentication rules, and world-readable otherwise.
 */
static int
write_one(struct job *job, const char *local_path, const char *text,
    const char *end, bool has_rules, struct problem *problem)
{
	const size_t len = strlen(local_path);
	const bool rules = has_rules ||
	    (len > 8 && strcmp(local_path + len - 8, "hba.conf") == 0) ||
	    (len > 10 && strcmp(local_path + len - 10, "ident.conf") == 0);
	char *whole, *decoded = strdup(text);
	int rc;

	if (decoded != NULL)
		decode(decoded);
	if (decoded == NULL || asprintf(&whole, "%s%s", decoded, end) < 0) {
		free(decoded);
		return problem_set(problem, "out of memory");
	}
	rc = marker_make_directory(&job->marker, PATH_PARENT(local_path), 0755,
		 problem) != 0 ?
	    -1 :
	    marker_write_file(&job->marker, local_path, whole, problem);
	if (rc == 0 && chmod(local_path, rules ? 0640 : 0644) != 0)
		rc = problem_set(problem, "could not set permissions of \"%s\"",
		    local_path);
	free(decoded);
	free(whole);
	return rc;
}

static int
install_one(struct job *job, const json_t *file, const char *local_path,
    struct problem *problem)
{
	const json_t *rules = json_object_get(file, "rules");

	/* Do not overwrite an included file that this host already has. */
	if (rules != NULL && access(local_path, F_OK) == 0)
		return 0;
	if (json_flag(file, "directory"))
		return marker_make_directory(&job->marker, local_path, 0755,
		    problem);
	return write_one(job, local_path, json_text(file, "text"), "",
	    json_is_true(rules), problem);
}

/*
 * Creates the directories that postgresql.conf names in include_dir.
 * PostgreSQL does not start if one is missing, and an empty directory does not
 * appear in the list of the source's files.
 */
static int
make_include_dirs(struct job *job, const char *text, const char *dir,
    struct problem *problem)
{
	CONFIG_EACH_LINE(line, text) {
		if (line.include != INCLUDE_DIR || line.value[0] == '/' ||
		    strstr(line.value, "..") != NULL)
			continue;
		if (marker_make_directory(&job->marker,
			PATH_JOIN(dir, line.value), 0755, problem) != 0)
			return -1;
	}
	return 0;
}

/*
 * Formats the data_directory, hba_file and ident_file settings for this node,
 * which are appended to postgresql.conf.  The caller frees the text.
 */
static char *
format_path_settings(const struct job *job, const json_t *files,
    const char *dir)
{
	static const char *const settings[] = { NULL, "hba_file",
		"ident_file" };
	struct text_buffer out = { 0 };
	char local_path[PATH_BUFFER_SIZE];
	size_t i;

	text_add(&out, "\n# File locations on this node.\n");
	postgres_put_setting(&out, "data_directory", job->conf.data_dir);
	for (i = 1; i < 3 && i < json_array_size(files); i++)
		postgres_put_setting(&out, settings[i],
		    local_path_of(files, i, dir, local_path));
	return text_finish(&out, NULL);
}

/*
 * The source's list of files starts with postgresql.conf, pg_hba.conf and
 * pg_ident.conf, in that order.
 */
int
config_install(struct job *job, struct problem *problem)
{
	const json_t *files = json_object_get(job->facts, "config"), *file;
	char dir[PATH_BUFFER_SIZE], local_path[PATH_BUFFER_SIZE];
	char errmsg[ERRMSG_MAX], *own;
	int result;
	const char *text;
	size_t i;

	config_find_directory(job, dir);
	if (dir[0] == '\0')
		return 0;
	json_array_foreach(files, i, file) {
		text = json_text(file, "text");
		local_path_of(files, i, dir, local_path);
		if (i == 0 && make_include_dirs(job, text, dir, problem) != 0)
			return -1;
		/*
		 * postgresql.conf (entry 0) is written last, because its
		 * presence shows that the configuration is complete.
		 */
		if (i != 0 && install_one(job, file, local_path, problem) != 0)
			return -1;
	}
	local_path_of(files, 0, dir, local_path);
	if ((own = format_path_settings(job, files, dir)) == NULL)
		return problem_set(problem, "out of memory");
	result = write_one(job, local_path,
	    json_text(json_array_get(files, 0), "text"), own, false, problem);
	free(own);
	if (result != 0)
		return -1;
	/* "failoverctl detach" later restores Debian's default start.conf. */
	if (text_starts(dir, DEBIAN "/"))
		return write_one(job, PATH_JOIN(dir, "start.conf"), "auto\n",
		    "", false, problem);
	if (conf_set(&job->conf, "postgresql.config_file", local_path,
		errmsg) != 0)
		return problem_set(problem, "%s", errmsg);
	return 0;
}
