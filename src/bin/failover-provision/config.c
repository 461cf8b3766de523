/*
 * config.c - installs the source's PostgreSQL configuration files on a new host
 * when they are outside the data directory, as on Debian.
 *
 * Must never overwrite an existing file.
 */
#include "config.h"

#include <fnmatch.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/texts.h"
#include "default_cluster.h"
#include "host/postgres_setting.h"
#include "lib/allocate.h"
#include "lib/directory.h"
#include "lib/file.h"
#include "lib/json_text.h"

#define NAME   "postgresql.conf"
#define DEBIAN "/etc/postgresql"

/* The source's list of files starts with these three.  Included files follow. */
enum {
	MAIN_FILE,
	HBA_FILE,
	IDENT_FILE
};

/* A file or directory of that list. */
struct source_file {
	char path[PATH_BUFFER_SIZE]; /* on this host */
	const char *escaped;	     /* by SQL's encode(..., 'escape') */
	bool is_directory, has_rules;
	bool is_kept; /* a file of that name on this host stays as it is */
};

static size_t
count_files(const struct job *job)
{
	return json_array_size(json_object_get(job->facts, "config"));
}

/*
 * A file below the directory of the source's postgresql.conf keeps its relative
 * path; any other file goes directly into dir.
 */
static struct source_file
source_file(const struct job *job, size_t number, const char *dir)
{
	const json_t *files = json_object_get(job->facts, "config");
	const json_t *entry = json_array_get(files, number);
	const char *main_path = json_text(json_array_get(files, MAIN_FILE),
	    "path");
	const size_t dir_len = (size_t)(basename(main_path) - main_path);
	const char *path = json_text(entry, "path");
	const bool is_below = dir_len > 0 &&
	    strncmp(path, main_path, dir_len) == 0;
	struct source_file file = { .escaped = json_text(entry, "text"),
		.is_directory = json_flag(entry, "directory"),
		.is_kept = json_object_get(entry, "rules") != NULL };

	path_format(file.path, "%s/%s", dir,
	    is_below ? path + dir_len : basename(path));
	file.has_rules = json_flag(entry, "rules") ||
	    fnmatch("*@(hba|ident).conf", file.path, FNM_EXTMATCH) == 0;
	return file;
}

static void
add_unescaped(struct text_buffer *out, const char *escaped)
{
	while (*escaped != '\0') {
		char byte = *escaped++;

		if (byte == '\\' && *escaped == '\\')
			escaped++;
		else if (byte == '\\' && strspn(escaped, "01234567") >= 3) {
			byte = (char)((escaped[0] - '0') * 64 +
			    (escaped[1] - '0') * 8 + escaped[2] - '0');
			escaped += 3;
		}
		text_add(out, "%c", byte);
	}
}

/* ---- where the files go ---- */

/* Returns true if a cluster configured under /etc/postgresql uses data_dir. */
static bool
is_configured(const char *data_dir)
{
	struct walk walk = directory_search(DEBIAN, "/*/*/" NAME);
	char value[CONF_PATH_MAX];

	while (walk_next(&walk))
		if (postgres_find_setting(walk.path, "data_directory", NULL,
			value, sizeof(value)))
			walk.result = file_is_same(value, data_dir);
	return walk.result > 0;
}

/* Returns true if the whole configuration of an unused cluster will be set aside. */
static bool
is_set_aside(const struct job *job)
{
	return job->unused && unused_has_plain_config(job);
}

bool
config_is_of_source(const struct job *job)
{
	return job->conf.config_file[0] == '\0' &&
	    (!is_configured(job->conf.data_dir) || is_set_aside(job));
}

static bool
needs_files(const struct job *job)
{
	return job->conf.has_postgresql && !job->adopt &&
	    config_is_of_source(job);
}

/* Returns false if this host gets no files. */
static bool
find_directory(const struct job *job, char dir[PATH_BUFFER_SIZE])
{
	char version[16], name[64];

	if (count_files(job) == 0 || !needs_files(job))
		return false;
	/*
	 * Prefer the directory in which Debian's tools look, if it is writable
	 * and no cluster in use has its configuration there.
	 */
	if (sscanf(job->conf.data_dir, "/var/lib/postgresql/%15[0-9]/%63[^/]",
		version, name) == 2) {
		path_format(dir, DEBIAN "/%s/%s", version, name);
		if ((access(PATH_JOIN(dir, NAME), F_OK) != 0 || job->unused) &&
		    access(PATH_EXISTING(dir), W_OK | X_OK) == 0)
			return true;
	}
	path_format(dir, "%s/postgresql", job->conf.state_dir);
	return true;
}

/* ---- checking ---- */

/* Returns true if this host has the file with another text, or cannot tell. */
static bool
has_other_text(const struct source_file *file)
{
	struct text_buffer out = { 0 };
	SCOPED_FREE char *text = NULL;

	add_unescaped(&out, file->escaped);
	text = text_finish(&out, NULL);
	return !file_has_text(file->path, NULL) &&
	    !file_has_text(file->path, text);
}

static void
check_kept_files(const struct job *job, const char *dir,
    struct findings *findings)
{
	for (size_t i = 0; i < count_files(job); i++) {
		const struct source_file file = source_file(job, i, dir);

		if (file.is_kept && !file.is_directory && has_other_text(&file))
			finding_fail(findings,
			    "Move the file away so that the source's file can "
			    "be installed.",
			    "\"%s\" already exists on this host and differs "
			    "from the source's file",
			    file.path);
	}
}

void
config_check(const struct job *job, struct findings *findings)
{
	const char *large = json_text(job->facts, "config_too_large");
	const bool is_shortened = json_flag(job->facts,
	    "config_without_comments");
	char dir[PATH_BUFFER_SIZE];

	if (large[0] != '\0' && needs_files(job))
		finding_fail(findings,
		    "Copy the source's configuration directory to this host. "
		    "If pg_hba.conf is the large file, you can instead run "
		    "\"failoverctl config share\" on a member.",
		    "the source's configuration in \"%s\" is larger than the "
		    "%d kB that can be sent to a new host",
		    PATH_PARENT(large), PROVISION_CONFIG_MAX / 1024);
	if (!find_directory(job, dir))
		return;
	finding_pass(findings,
	    "the source's configuration files, which are outside its data "
	    "directory, will be copied to \"%s\"%s",
	    dir, is_shortened ? ", without the comment lines of " NAME : "");
	if (!is_set_aside(job))
		check_kept_files(job, dir, findings);
}

/* ---- installing ---- */

/* Ends the buffer.  The file gets the permissions that Debian's tools give it. */
static int
write_config(struct job *job, const struct source_file *file,
    struct text_buffer *out, struct problem *problem)
{
	SCOPED_FREE char *text = text_finish(out, NULL);

	if (text == NULL)
		return problem_set(problem, "out of memory");
	if (marker_make_directory(&job->marker, PATH_PARENT(file->path), 0755,
		problem) != 0 ||
	    marker_write_file(&job->marker, file->path, text, problem) != 0)
		return -1;
	if (chmod(file->path, file->has_rules ? 0640 : 0644) != 0)
		return problem_set(problem,
		    "could not set permissions of \"%s\"", file->path);
	return 0;
}

static int
install_file(struct job *job, const struct source_file *file,
    struct problem *problem)
{
	struct text_buffer out = { 0 };

	if (file->is_kept && access(file->path, F_OK) == 0)
		return 0;
	if (file->is_directory)
		return marker_make_directory(&job->marker, file->path, 0755,
		    problem);
	add_unescaped(&out, file->escaped);
	return write_config(job, file, &out, problem);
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

/* Writes postgresql.conf, with this node's paths at its end. */
static int
install_main_file(struct job *job, const struct source_file *file,
    const char *dir, struct problem *problem)
{
	static const char *const settings[] = {
		[HBA_FILE] = "hba_file", [IDENT_FILE] = "ident_file"
	};
	struct text_buffer out = { 0 };

	add_unescaped(&out, file->escaped);
	text_add(&out, "\n# File locations on this node.\n");
	postgres_put_setting(&out, "data_directory", job->conf.data_dir);
	for (size_t i = HBA_FILE; i <= IDENT_FILE && i < count_files(job);
	     i++) {
		const struct source_file rules = source_file(job, i, dir);

		postgres_put_setting(&out, settings[i], rules.path);
	}
	return write_config(job, file, &out, problem);
}

int
config_install(struct job *job, struct problem *problem)
{
	char dir[PATH_BUFFER_SIZE], errmsg[ERRMSG_MAX];
	struct source_file main_file, file;

	if (!find_directory(job, dir))
		return 0;
	main_file = source_file(job, MAIN_FILE, dir);
	if (make_include_dirs(job, main_file.escaped, dir, problem) != 0)
		return -1;
	for (size_t i = MAIN_FILE + 1; i < count_files(job); i++) {
		file = source_file(job, i, dir);
		if (install_file(job, &file, problem) != 0)
			return -1;
	}
	/* postgresql.conf comes last, and shows that the configuration is complete. */
	if (install_main_file(job, &main_file, dir, problem) != 0)
		return -1;
	/* "failoverctl detach" later restores Debian's default start.conf. */
	if (text_starts(dir, DEBIAN "/")) {
		file = (struct source_file){ .escaped = "auto\n" };
		path_format(file.path, "%s/start.conf", dir);
		return install_file(job, &file, problem);
	}
	if (conf_set(&job->conf, "postgresql.config_file", main_file.path,
		errmsg) != 0)
		return problem_set(problem, "%s", errmsg);
	return 0;
}
