/*
 * paths_move.c - moves a node's directories to the paths of the other version,
 * and updates failoverd.conf.
 *
 * A cluster that occupies those paths is never removed.  It is set aside if a
 * package created it and nobody has used it, and is an obstacle otherwise.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/texts.h"
#include "host/postgres_setting.h"
#include "lib/allocate.h"
#include "lib/directory.h"
#include "lib/file.h"
#include "postgres/since_initdb.h"
#include "upgrade_run.h"

#define UNUSED_SUFFIX ".unused"

static bool
moves(const char *from, const char *to)
{
	return strcmp(from, to) != 0;
}

static bool
data_is_occupied(const struct upgrade_marker *marker)
{
	return moves(marker->from.data_dir, marker->to.data_dir) &&
	    !postgres_is_empty(marker->to.data_dir);
}

static bool
configuration_is_occupied(const struct upgrade_marker *marker)
{
	return moves(marker->from.debian_dir, marker->to.debian_dir) &&
	    access(marker->to.debian_dir, F_OK) == 0;
}

/* ---- a cluster that is in the way ---- */

/* Finds the cluster at the new paths.  Returns false if there is none. */
static bool
find_occupant(const struct upgrade_run *run, struct postgres *occupant)
{
	const struct upgrade_side *to = &run->marker.to;

	*occupant = run->pg;
	memcpy(occupant->data_dir, to->data_dir, sizeof(occupant->data_dir));
	if (data_is_occupied(&run->marker))
		return true;
	return configuration_is_occupied(&run->marker) &&
	    postgres_find_setting(PATH_JOIN(to->debian_dir, "postgresql.conf"),
		"data_directory", NULL, occupant->data_dir,
		sizeof(occupant->data_dir)) &&
	    !postgres_is_empty(occupant->data_dir);
}

static void
check_writable(struct upgrade_run *run, const char *path)
{
	const char *directory = PATH_PARENT(path);

	if (access(directory, W_OK) != 0 && errno != ENOENT)
		finding_obstacle(run,
		    "Give PostgreSQL's operating system user write access to "
		    "that directory.",
		    "%s has to change, but directory %s is not writable", path,
		    directory);
}

/* Checks a key that may have to change, given its value in the environment. */
static void
check_key(struct upgrade_run *run, const char *key, const char *from,
    const char *to, const char *variable)
{
	if (moves(from, to) &&
	    (variable[0] != '\0' || access(run->conf.file, F_OK) != 0))
		finding_obstacle(run,
		    "Set the key in failoverd.conf instead of the environment, "
		    "or leave it at its default.",
		    "postgresql.%s has to become \"%s\", but does not come "
		    "from "
		    "a file",
		    key, to);
}

/* A data directory that the agent has chosen is stored in state_dir. */
static void
check_conf(struct upgrade_run *run)
{
	const struct upgrade_side *from = &run->marker.from;
	const struct upgrade_side *to = &run->marker.to;
	static struct conf file, variables;
	char why[ERRMSG_MAX];

	(void)conf_read(&file, run->conf.file, why);
	(void)conf_take_environment(&variables, why);
	if (variables.data_dir[0] != '\0')
		check_key(run, "data_dir", from->data_dir, to->data_dir,
		    variables.data_dir);
	check_key(run, "bin_dir", from->conf_bin_dir, to->conf_bin_dir,
	    variables.bin_dir);
	check_key(run, "config_file", from->conf_config_file,
	    to->conf_config_file, variables.config_file);
	check_key(run, "log_file", from->conf_log_file, to->conf_log_file,
	    variables.log_file);
	if ((file.data_dir[0] != '\0' && moves(from->data_dir, to->data_dir)) ||
	    moves(from->conf_bin_dir, to->conf_bin_dir) ||
	    moves(from->conf_config_file, to->conf_config_file) ||
	    moves(from->conf_log_file, to->conf_log_file))
		check_writable(run, run->conf.file);
}

void
paths_check_vacant(struct upgrade_run *run)
{
	const struct upgrade_side *from = &run->marker.from;
	const struct upgrade_side *to = &run->marker.to;
	char why[ERRMSG_MAX];
	struct postgres occupant;

	check_conf(run);
	if (moves(from->debian_dir, to->debian_dir)) {
		const char *parent = PATH_PARENT(to->debian_dir);

		check_writable(run, from->debian_dir);
		check_writable(run,
		    access(parent, F_OK) == 0 ? to->debian_dir : parent);
	}
	if (!find_occupant(run, &occupant))
		return;
	if (is_unused_since_initdb(occupant.data_dir, to->bin_dir, "postgres",
		why))
		finding_remark(
		    "the unused cluster in %s is stopped and renamed "
		    "to %s" UNUSED_SUFFIX,
		    occupant.data_dir, occupant.data_dir);
	else
		finding_obstacle(run,
		    "Move that cluster elsewhere, or remove it if nobody needs "
		    "it. Debian has pg_renamecluster and pg_dropcluster.",
		    "%s holds a cluster that is in use: %s", occupant.data_dir,
		    why);
}

/* Renames path to the first free name of path.unused, path.unused2 and so on. */
static int
set_aside(struct upgrade_run *run, const char *path, const char *beside)
{
	char aside[PATH_BUFFER_SIZE];

	path_format(aside, "%s" UNUSED_SUFFIX, beside);
	for (unsigned i = 2; access(aside, F_OK) == 0; i++)
		path_format(aside, "%s" UNUSED_SUFFIX "%u", beside, i);
	return file_move_directory(path, aside, run->errmsg);
}

/*
 * The caller has checked that the occupant is unused.  Its configuration leaves
 * /etc/postgresql/NN, where Debian's tools would take it for a cluster.
 */
int
paths_clear(struct upgrade_run *run)
{
	const struct upgrade_side *to = &run->marker.to;
	char beside[PATH_BUFFER_SIZE];
	struct postgres occupant;

	if (find_occupant(run, &occupant) &&
	    (postgres_stop_alone(&occupant, POSTGRES_ALONE_MS, run->errmsg) !=
		    0 ||
		set_aside(run, occupant.data_dir, occupant.data_dir) != 0))
		return -1;
	if (!configuration_is_occupied(&run->marker))
		return 0;
	path_format(beside, "%s-%s", PATH_PARENT(to->debian_dir),
	    strrchr(to->debian_dir, '/') + 1);
	return set_aside(run, to->debian_dir, beside);
}

/* ---- moving the directories ---- */

/* pg_lsclusters reads these directories as any user. */
static int
make_parents(struct upgrade_run *run, const char *path)
{
	return directory_make_all(PATH_PARENT(path), 0755, run->errmsg);
}

static int
move_directory(struct upgrade_run *run, const char *from, const char *to)
{
	if (!moves(from, to) || access(from, F_OK) != 0)
		return 0;
	if (make_parents(run, to) != 0 ||
	    file_move_directory(from, to, run->errmsg) != 0 ||
	    file_sync_parent(to, run->errmsg) != 0)
		return -1;
	return file_sync_parent(from, run->errmsg);
}

/* ---- failoverd.conf ---- */

static bool
has_paths(const struct conf *conf, const struct upgrade_side *side)
{
	return file_is_same(conf->data_dir, side->data_dir) &&
	    strcmp(conf->bin_dir, side->conf_bin_dir) == 0 &&
	    strcmp(conf->config_file, side->conf_config_file) == 0 &&
	    strcmp(conf->log_file, side->conf_log_file) == 0;
}

/* Returns the text with a line for bin_dir, which it did not have, or NULL. */
static char *
add_bin_dir(const char *text, const char *bin_dir)
{
	const char *line = text;
	char *result = NULL;
	size_t indent;

	for (;; line = strchr(line, '\n') + 1) {
		indent = strspn(line, " \t");
		if (text_starts(line + indent, "data_dir"))
			break;
		if (strchr(line, '\n') == NULL)
			return NULL;
	}
	return asprintf(&result, "%.*sbin_dir = \"%s\";\n%s",
		   (int)(line + indent - text), text, bin_dir, line) < 0 ?
	    NULL :
	    result;
}

/* Edits the text of failoverd.conf, so that its comments and layout stay. */
static int
edit_conf(struct upgrade_run *run, const struct conf *before, const char *path)
{
	const char *bin_dir = run->marker.to.conf_bin_dir;
	char *text, *edited;
	int result;

	if (file_load(run->conf.file, &text, run->errmsg) != 0)
		return -1;
	edited = paths_rewrite(&run->marker, text);
	free(text);
	if (edited != NULL && before->bin_dir[0] == '\0' &&
	    bin_dir[0] != '\0') {
		text = edited;
		edited = add_bin_dir(text, bin_dir);
		free(text);
	}
	result = edited != NULL ? file_write_text(path, edited, run->errmsg) :
				  -1;
	free(edited);
	return result;
}

/*
 * If the edited text does not give the right values, the file is written anew,
 * and the original is kept next to it.
 */
static int
update_conf(struct upgrade_run *run)
{
	static struct conf conf, edited;
	const char *file = run->conf.file;
	const char *trial = PATH_FORMAT("%s.upgrade", file);
	const char *original = PATH_FORMAT("%s.before-upgrade", file);
	SCOPED_FREE char *text = NULL;
	int result = -1;

	if (conf_store_data_dir(run->conf.state_dir, run->marker.to.data_dir,
		run->errmsg) != 0 ||
	    conf_load(&conf, file, NULL, run->errmsg) != 0)
		return -1;
	if (has_paths(&conf, &run->marker.to))
		return 0;
	if (edit_conf(run, &conf, trial) != 0 ||
	    conf_load(&edited, trial, NULL, run->errmsg) != 0 ||
	    !has_paths(&edited, &run->marker.to)) {
		upgrade_side_apply(&run->marker.to, &conf);
		if (file_copy(file, original, run->errmsg) != 0 ||
		    conf_write(&conf, trial, run->errmsg) != 0)
			return -1;
	}
	if (file_load(trial, &text, run->errmsg) == 0)
		result = file_replace(file, text, 0600, run->errmsg);
	(void)unlink(trial);
	return result;
}

int
paths_move(struct upgrade_run *run)
{
	const struct upgrade_side *from = &run->marker.from;
	const struct upgrade_side *to = &run->marker.to;

	if (move_directory(run, from->data_dir, to->data_dir) != 0 ||
	    move_directory(run, from->debian_dir, to->debian_dir) != 0)
		return -1;
	/* Purging a package removes its data directory. */
	if (run->marker.needs_copy &&
	    (make_parents(run, to->data_dir) != 0 ||
		path_make(run, to->data_dir) != 0))
		return -1;
	return update_conf(run);
}
