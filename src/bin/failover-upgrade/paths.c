/*
 * paths.c - decides which paths change with the version.
 *
 * A path that names the version gets the new number, because purging Debian's
 * package of the old version deletes that version's clusters.  A data directory
 * keeps its path if it could not be renamed, or if something depends on the path
 * that this node cannot change.
 */
#include <ctype.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/directory.h"
#include "lib/file.h"
#include "postgres/control_file.h"
#include "postgres/postgres_cluster_files.h"
#include "postgres/tablespaces.h"
#include "upgrade_run.h"

/* ---- paths in text ---- */

static bool
is_name_character(char c)
{
	return isalnum((unsigned char)c) || c == '_' || c == '-' || c == '.';
}

/* Finds path in text, where it is not just a part of a longer name. */
static const char *
find_path(const char *text, const char *path)
{
	const size_t len = strlen(path);

	for (const char *at = text; len > 0 && (at = strstr(at, path)) != NULL;
	     at++)
		if ((at == text || !is_name_character(at[-1])) &&
		    !is_name_character(at[len]))
			return at;
	return NULL;
}

/* Replaces every from in text, and frees text.  Returns NULL without memory. */
static char *
replace(char *text, const char *from, const char *to)
{
	struct text_buffer out = { 0 };
	const char *rest = text, *at;

	if (text == NULL)
		return NULL;
	for (; (at = find_path(rest, from)) != NULL; rest = at + strlen(from))
		text_add(&out, "%.*s%s", (int)(at - rest), rest, to);
	text_add(&out, "%s", rest);
	free(text);
	return text_finish(&out, NULL);
}

/* Debian also names the version in cluster_name, a pid file and a unit. */
static char *
replace_debian_names(char *text, const struct upgrade_marker *marker)
{
	static const char *const forms[][3] = { { "'", "/", "'" },
		{ "", "-", ".pid" }, { "postgresql@", "-", ".service" },
		{ "postgresql-", "-", ".log" } };
	const char *name = strrchr(marker->from.debian_dir, '/');
	char from[PATH_BUFFER_SIZE], to[PATH_BUFFER_SIZE];

	for (size_t i = 0; name != NULL && i < sizeof(forms) / sizeof(forms[0]);
	     i++) {
		path_format(from, "%s%u%s%s%s", forms[i][0], marker->from.major,
		    forms[i][1], name + 1, forms[i][2]);
		path_format(to, "%s%u%s%s%s", forms[i][0], marker->to.major,
		    forms[i][1], name + 1, forms[i][2]);
		text = replace(text, from, to);
	}
	return text;
}

char *
paths_rewrite(const struct upgrade_marker *marker, const char *text)
{
	const struct upgrade_side *from = &marker->from, *to = &marker->to;
	char *result = replace(strdup(text), from->data_dir, to->data_dir);
	char ignored[CONF_PATH_MAX];

	result = replace(result, from->debian_dir, to->debian_dir);
	/* A directory such as /usr/bin holds other programs too. */
	if (upgrade_renumber_path(from->bin_dir, from->major, to->major,
		ignored))
		result = replace(result, from->bin_dir, to->bin_dir);
	return replace_debian_names(result, marker);
}

/* ---- whether the data directory can be renamed ---- */

/* Returns true if a value that all nodes share names the path. */
static bool
is_named_by_cluster(const struct upgrade_run *run, const char *path)
{
	struct text_buffer out = { 0 };
	char ignored[ERRMSG_MAX];
	bool named;

	text_add(&out, "%s\n%s\n", run->request.commands,
	    run->request.tls.rootcert);
	(void)cluster_files_put_values(&run->pg, &out, ignored);
	named = out.failed || find_path(out.text, path) != NULL;
	free(out.text);
	return named;
}

static bool
has_link_inside(const char *data_dir, const char *pattern)
{
	struct walk walk = directory_walk(data_dir, pattern, NULL);
	char target[PATH_BUFFER_SIZE];

	while (walk_next(&walk))
		walk.result = file_read_link(walk.path, target,
				  sizeof(target)) &&
		    find_path(target, data_dir) == target;
	return walk.result != 0;
}

/* A file is renamed as a test, because stat() cannot detect a bind mount. */
static bool
can_move_to(const char *data_dir, const char *target)
{
	const char *parent = path_existing(PATH_PARENT(target));
	const char *inside = PATH_JOIN(data_dir, WORK_NAME ".probe");
	const char *outside = PATH_JOIN(parent, "." WORK_NAME ".probe");
	bool moved;

	if (access(PATH_PARENT(data_dir), W_OK) != 0)
		return false;
	file_close(open(inside, O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
	moved = rename(inside, outside) == 0;
	(void)unlink(moved ? outside : inside);
	return moved;
}

/* Returns why the data directory keeps its path, or NULL if it does not. */
static const char *
why_data_stays(struct upgrade_run *run, const char *target)
{
	char *data_dir = run->marker.from.data_dir;
	struct stat st;

	if (lstat(data_dir, &st) != 0 || S_ISLNK(st.st_mode))
		return "it is a symbolic link";
	if (strpbrk(data_dir, "'\"\\") != NULL)
		return "its name contains a quote or a backslash";
	if (is_named_by_cluster(run, data_dir))
		return "a setting of the whole cluster names it";
	if (find_path(run->conf.state_dir, data_dir) == run->conf.state_dir ||
	    has_link_inside(data_dir, "*") ||
	    has_link_inside(data_dir, MATCH_TABLESPACES))
		return "a symbolic link or state_dir points into it";
	if (!can_move_to(data_dir, target))
		return "it is on a file system of its own, or its parent "
		       "directory is not writable";
	return NULL;
}

/* ---- the plan ---- */

static void
plan_directories(struct upgrade_run *run)
{
	const struct upgrade_side *from = &run->marker.from;
	struct upgrade_side *to = &run->marker.to;
	const char *why = upgrade_renumber_path(from->data_dir, from->major,
			      to->major, to->data_dir) ?
	    why_data_stays(run, to->data_dir) :
	    NULL;

	if (why != NULL) {
		memcpy(to->data_dir, from->data_dir, sizeof(to->data_dir));
		finding_remark("the data directory stays at %s, because %s",
		    from->data_dir, why);
	}
	if (upgrade_renumber_path(from->debian_dir, from->major, to->major,
		to->debian_dir) &&
	    is_named_by_cluster(run, from->debian_dir))
		finding_obstacle(run,
		    "Move the file to a directory that does not name the "
		    "version, and change the setting with failoverctl config "
		    "set.",
		    "a setting of the whole cluster names a file in %s, which "
		    "becomes %s",
		    from->debian_dir, to->debian_dir);
	if (strcmp(from->data_dir, to->data_dir) != 0)
		finding_remark("%s becomes %s", from->data_dir, to->data_dir);
	if (to->debian_dir[0] != '\0')
		finding_remark("%s becomes %s", from->debian_dir,
		    to->debian_dir);
}

static int
rewrite_path(struct upgrade_run *run, const char *from, char to[CONF_PATH_MAX])
{
	char *text = paths_rewrite(&run->marker, from);
	const int len = snprintf(to, CONF_PATH_MAX, "%s",
	    text != NULL ? text : from);

	free(text);
	if (len >= CONF_PATH_MAX)
		return fail(run->errmsg,
		    "path \"%s\" would be longer than %d bytes in the new "
		    "version",
		    from, CONF_PATH_MAX - 1);
	return 0;
}

/* A node that gets a copy may have lost its data or its programs. */
static int
identify_remains(struct upgrade_run *run, struct upgrade_side *from)
{
	char path[PATH_BUFFER_SIZE], version[32];
	struct control_file control;

	if (control_file_read(run->pg.data_dir, &control, run->errmsg) < 0)
		return -1;
	from->system_identifier = control.values.system_identifier;
	from->catalog_version = run->request.previous_catalog_version;
	if (from->major != 0)
		return 0;
	/* Without PG_VERSION, only the paths show what the node is set up for. */
	from->major = run->request.previous_major;
	if (!upgrade_renumber_path(run->pg.data_dir, from->major,
		run->request.major, path) &&
	    postgres_program_version(run->pg.bin_dir, version, run->errmsg) ==
		run->request.major)
		from->major = run->request.major;
	return 0;
}

static int
identify_database(struct upgrade_run *run, struct upgrade_side *from)
{
	struct postgres_control control;
	const int read = postgres_read_control(&run->pg, &control, run->errmsg);

	from->major = run->pg.major;
	from->catalog_version = control.catalog_version;
	from->system_identifier = control.system_identifier;
	if (control.exists)
		return 0;
	if (run->request.work == UPGRADE_WORK_ADAPT ||
	    run->request.work == UPGRADE_WORK_VERIFY)
		return identify_remains(run, from);
	return read != 0 ? -1 :
			   fail(run->errmsg, "there is no database in \"%s\"",
			       run->pg.data_dir);
}

static int
describe_node(struct upgrade_run *run, struct upgrade_side *from)
{
	const struct postgres *pg = &run->pg;
	size_t len = strlen(pg->data_dir);

	if (identify_database(run, from) != 0)
		return -1;
	while (len > 1 && pg->data_dir[len - 1] == '/')
		len--;
	memcpy(from->data_dir, pg->data_dir, len);
	memcpy(from->bin_dir, pg->bin_dir, sizeof(from->bin_dir));
	if (pg->start_conf[0] != '\0')
		file_directory_of(pg->start_conf, from->debian_dir,
		    sizeof(from->debian_dir));
	memcpy(from->conf_bin_dir, run->conf.bin_dir, CONF_PATH_MAX);
	memcpy(from->conf_config_file, run->conf.config_file, CONF_PATH_MAX);
	memcpy(from->conf_log_file, run->conf.log_file, CONF_PATH_MAX);
	return 0;
}

int
paths_plan(struct upgrade_run *run)
{
	struct upgrade_marker *marker = &run->marker;
	char remedy[ERRMSG_MAX];

	*marker = (struct upgrade_marker){ .job_id = run->request.job_id,
		.to.major = run->request.major };
	if (describe_node(run, &marker->from) != 0)
		return -1;
	if (programs_find(run) != 0) {
		snprintf(remedy, sizeof(remedy),
		    "Install PostgreSQL %u and the same extensions, for "
		    "example with apt install postgresql-%u, or name its "
		    "programs with --bin-dir.",
		    marker->to.major, marker->to.major);
		finding_obstacle(run, remedy, "%s", run->errmsg);
		return -1;
	}
	plan_directories(run);
	if (rewrite_path(run, marker->from.conf_config_file,
		marker->to.conf_config_file) != 0 ||
	    rewrite_path(run, marker->from.conf_log_file,
		marker->to.conf_log_file) != 0)
		return -1;
	paths_check_vacant(run);
	return 0;
}
