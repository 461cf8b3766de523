/*
 * saved_configuration.c - saves in the data directory what a restore on a new
 * host needs: the configuration of PostgreSQL and of the agent, the cluster
 * settings and the epoch history.  Also installs the saved files after such a
 * restore.
 *
 * The agent's secrets must never be saved.  The server CA comes encrypted.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backup_run.h"
#include "core/texts.h"
#include "lib/allocate.h"
#include "lib/directory.h"
#include "lib/file.h"
#include "net/password.h"
#include "net/server_ca.h"
#include "postgres/postgres_access.h"
#include "postgres/postgres_cluster_files.h"
#include "postgres/postgres_isolate.h"

#define PARTS	     "conf.d" /* Debian's include_dir */
#define NAME_SIZE    32
#define KEPT_SUFFIX  ".before-restore"
#define WHOLE_SUFFIX ".whole" /* a file with its references expanded */

/* Copies a file into a directory.  A missing source file is not an error. */
static int
copy_file(struct backup_run *run, const char *from, const char *directory,
    const char *name)
{
	if (access(from, R_OK) != 0)
		return 0;
	return file_copy(from, PATH_JOIN(directory, name), run->errmsg);
}

/* ---- included files ---- */

/*
 * Returns true if line is one of the user's include directives in file.  Then
 * sets target to the included path, and name to the name under which the
 * included settings are saved.
 */
static bool
read_include(const struct config_line *line, const char *file,
    char target[PATH_BUFFER_SIZE], char name[NAME_SIZE])
{
	if (line->include == INCLUDE_NONE ||
	    config_line_has(line, POSTGRES_OWN_MARK))
		return false;
	path_format(target, "%.*s", line->len, line->text);
	snprintf(name, NAME_SIZE, "included-%016" PRIx64, secrets_mark(target));
	postgres_include_path(file, line->value, target);
	return true;
}

/* Writes a setting of an included file. */
static void
put_included(void *out, const char *file, const struct config_line *line)
{
	const char *quote = line->is_quoted ? "" : "'";

	(void)file;
	if (line->name[0] != '\0' && line->include == INCLUDE_NONE)
		text_add(out, "%s = %s%.*s%s\n", line->name, quote,
		    (int)(line->rest - line->literal), line->literal, quote);
}

/* Saves a configuration file, and the settings of the files that it includes. */
static int
save_config(struct backup_run *run, const char *from, const char *directory,
    const char *name, json_t *unused)
{
	char path[PATH_BUFFER_SIZE], included[NAME_SIZE], errmsg[ERRMSG_MAX],
	    *text;
	int result = copy_file(run, from, directory, name);

	(void)unused;
	(void)file_load(from, &text, errmsg);
	CONFIG_EACH_LINE(line, text) {
		struct text_buffer out = { 0 };
		struct config_walk walk = { run->pg.owned_file,
			.line = put_included, .arg = &out };

		if (result != 0 || !read_include(&line, from, path, included) ||
		    access(path, F_OK) != 0)
			continue;
		postgres_walk_include(&walk, from, &line);
		path_format(path, "%s/" SAVED_DIRECTORY "/%s", run->pg.data_dir,
		    included);
		result = text_finish_file(&out, path, FILE_SYNC_NONE,
		    run->errmsg);
	}
	free(text);
	return result;
}

/*
 * Returns the rules of the pg_hba.conf or pg_ident.conf at path, with
 * referenced files expanded, or NULL.  The caller frees the result.
 */
static char *
whole_rules(const struct postgres *pg, const char *path, const char *raw)
{
	char *text = postgres_access_text(path, pg->major, raw), *to = text;
	size_t len;

	if (text == NULL)
		return NULL;
	/* Remove the "From line" comments, whose paths differ between hosts. */
	for (const char *line = text; *line != '\0'; line += len) {
		len = strcspn(line, "\n");
		len += line[len] != '\0';
		if (strncmp(line, ACCESS_FROM, strcspn(ACCESS_FROM, "%")) != 0)
			to = (char *)memmove(to, line, len) + len;
	}
	*to = '\0';
	return text;
}

static int
save_rules(struct backup_run *run, const char *from, const char *directory,
    const char *name)
{
	SCOPED_FREE char *raw = NULL;
	SCOPED_FREE char *whole = NULL;
	int result = copy_file(run, from, directory, name);

	if (result != 0 || file_load(from, &raw, NULL) != 0)
		return result;
	whole = whole_rules(&run->pg, from, raw);
	if (whole == NULL)
		return fail(run->errmsg, "out of memory");
	return file_replace_unsynced(PATH_FORMAT("%s/%s" WHOLE_SUFFIX,
					 directory, name),
	    whole, 0600, run->errmsg);
}

/* ---- before a backup ---- */

static int
copy_parts(struct backup_run *run, const char *from, const char *to,
    json_t *notes,
    int (*copy)(struct backup_run *run, const char *from, const char *directory,
	const char *name, json_t *notes))
{
	const char *target = PATH_JOIN(to, PARTS);
	json_auto_t *paths = postgres_include_dir(PATH_JOIN(from, PARTS));
	json_t *path;
	int result = 0;
	size_t i;

	if (paths != NULL)
		(void)mkdir(target, 0700);
	json_array_foreach(paths, i, path)
		if (result == 0)
			result = copy(run, json_string_value(path), target,
			    basename(json_string_value(path)), notes);
	return result;
}

/*
 * Saves cluster.json without the command settings, which may contain passwords
 * and are specific to the current hosts.
 */
static int
save_cluster(struct backup_run *run, const char *saved)
{
	json_auto_t *cluster = json_deep_copy(run->cluster);
	json_t *settings = json_object_get(cluster, "settings");
	SCOPED_FREE char *text = NULL;

	json_object_del(settings, "archive_command");
	json_object_del(settings, "restore_command");
	json_object_del(settings, "clone_command");
	text = json_dumps(cluster, JSON_INDENT(1));
	if (text == NULL)
		return fail(run->errmsg, "out of memory");
	return file_replace_unsynced(PATH_JOIN(saved, "cluster.json"), text,
	    0600, run->errmsg);
}

int
saved_write(struct backup_run *run)
{
	const struct postgres *pg = &run->pg;
	const char *saved = PATH_JOIN(pg->data_dir, SAVED_DIRECTORY);

	if (directory_clear(saved, "*", run->errmsg) != 0 ||
	    directory_make(saved, 0700, run->errmsg) != 0)
		return -1;
	if (save_config(run, pg->config_file, saved, "postgresql.conf", NULL) !=
		0 ||
	    save_rules(run, pg->user_hba_file, saved, "pg_hba.conf") != 0 ||
	    save_rules(run, pg->ident_file, saved, "pg_ident.conf") != 0 ||
	    copy_parts(run, PATH_PARENT(pg->config_file), saved, NULL,
		save_config) != 0 ||
	    conf_write(&run->conf, PATH_JOIN(saved, "failoverd.conf"),
		run->errmsg) != 0)
		return -1;
	for (unsigned i = 1; i <= REPOSITORIES_MAX; i++) {
		const char *name = PATH_FORMAT(SERVER_CA_SAVED, i);

		if (copy_file(run, PATH_JOIN(run->dir, name), saved, name) != 0)
			return -1;
	}
	return save_cluster(run, saved);
}

/* ---- on the new host ---- */

static bool
is_of_host(const char *name)
{
	static const char *const names[] = { "data_directory", "hba_file",
		"ident_file", "external_pid_file" };

	for (size_t i = 0; i < COUNT_OF(names); i++)
		if (strcasecmp(name, names[i]) == 0)
			return true;
	return false;
}

/*
 * Writes a configuration file.  An existing file outside the data directory is
 * first copied to a name with KEPT_SUFFIX.
 */
static int
install(struct backup_run *run, const struct postgres *pg, const char *path,
    struct text_buffer *out)
{
	const char *kept = PATH_FORMAT("%s" KEPT_SUFFIX, path);

	if (!file_is_same(PATH_PARENT(path), pg->data_dir) &&
	    access(path, F_OK) == 0 && access(kept, F_OK) != 0 &&
	    file_copy(path, kept, run->errmsg) != 0) {
		free(out->text);
		return -1;
	}
	return text_finish_file(out, path, FILE_SYNC_ALL, run->errmsg);
}

/*
 * Returns the text of a saved file, or NULL.  A backup taken without failoverd
 * has no saved files, so the file in the data directory is used instead.
 */
static char *
read_saved(const struct postgres *pg, const char *name)
{
	char *text;

	if (file_load(PATH_FORMAT("%s/" SAVED_DIRECTORY "/%s", pg->data_dir,
			  name),
		&text, NULL) != 0)
		(void)file_load(PATH_JOIN(pg->data_dir, name), &text, NULL);
	return text;
}

/*
 * Writes a configuration file without host-specific paths and failoverd's own
 * include lines.  If an included file is missing on this host, its saved
 * settings replace the include directive.
 */
static void
put_config(const struct postgres *pg, struct text_buffer *out, const char *text,
    const char *file, json_t *notes)
{
	char target[PATH_BUFFER_SIZE], name[NAME_SIZE],
	    note[2 * PATH_BUFFER_SIZE];

	CONFIG_EACH_LINE(line, text) {
		const bool missing = read_include(&line, file, target, name) &&
		    access(target, F_OK) != 0;
		char *included = missing ? read_saved(pg, name) : NULL;

		if (!missing ||
		    (included == NULL && line.include == INCLUDE_IF_EXISTS)) {
			if (!is_of_host(line.name) &&
			    !config_line_has(&line, POSTGRES_INCLUDE_MARK) &&
			    !config_line_has(&line, POSTGRES_CLUSTER_MARK))
				postgres_put_line(out, &line);
			continue;
		}
		text_add(out, "# not on this host: %.*s\n", line.len,
		    line.text);
		put_config(pg, out, included, file, notes);
		snprintf(note, sizeof(note),
		    "The configuration included \"%s\", which is missing on "
		    "this host. %s",
		    target,
		    included != NULL ?
			"The include line was replaced with that file's "
			"settings from the backup." :
			"The backup does not contain that file, so its "
			"settings are NOT restored.");
		json_array_append_new(notes, control_text(note));
		free(included);
	}
}

static int
install_part(struct backup_run *run, const char *from, const char *directory,
    const char *name, json_t *notes)
{
	const char *path = PATH_JOIN(directory, name);
	char *saved;
	struct text_buffer out = { 0 };

	if (file_load(from, &saved, run->errmsg) != 0)
		return -1;
	put_config(&run->pg, &out, saved, path, notes);
	free(saved);
	return install(run, &run->pg, path, &out);
}

static int
install_main(struct backup_run *run, const struct postgres *pg,
    const char *beside, json_t *notes)
{
	SCOPED_FREE char *saved = read_saved(pg, "postgresql.conf");
	SCOPED_FREE char *own = NULL;
	struct text_buffer out = { 0 };

	if (saved == NULL || !file_is_same(beside, pg->data_dir))
		(void)file_load(pg->config_file, &own, run->errmsg);
	if (saved == NULL)
		json_array_append_new(notes,
		    json_string("The backup has no postgresql.conf, so "
				"that file is NOT restored."));
	put_config(pg, &out, saved, pg->config_file, notes);
	CONFIG_EACH_LINE(line, own)
		if (saved == NULL || is_of_host(line.name))
			postgres_put_line(&out, &line);
	cluster_files_put_include(pg, &out);
	return install(run, pg, pg->config_file, &out);
}

/*
 * text is the pg_hba.conf or pg_ident.conf of the backup.  If the files that it
 * refers to are missing or different on this host, returns the backup's version
 * with those files expanded, which the caller frees.  Otherwise returns NULL.
 */
static char *
read_replacement(const struct postgres *pg, const char *name, const char *path,
    const char *text)
{
	SCOPED_FREE char *here = whole_rules(pg, path, text);
	char *whole = read_saved(pg, PATH_FORMAT("%s" WHOLE_SUFFIX, name));

	if (here == NULL || whole == NULL || strcmp(here, whole) != 0)
		return whole;
	free(whole);
	return NULL;
}

/*
 * Adds a note if the backup does not have a rules file, or the files that it
 * refers to.  This happens with older and adopted backups.
 */
static void
note_unsaved_rules(const struct postgres *pg, const char *name,
    const char *path, const char *text, json_t *notes)
{
	SCOPED_FREE char *whole = read_saved(pg,
	    PATH_FORMAT("%s" WHOLE_SUFFIX, name));

	if (text == NULL)
		json_array_append_new(notes,
		    json_sprintf("The backup has no %s, so that file is NOT "
				 "restored. Check that your applications can "
				 "log in.",
			name));
	else if (whole == NULL &&
	    postgres_access_lacks_file(path, pg->major, text))
		json_array_append_new(notes,
		    json_sprintf("%s refers to a file that is neither on this "
				 "host nor in the backup, so its contents are "
				 "NOT restored. Check that your applications "
				 "can log in.",
			name));
}

static int
install_rules(struct backup_run *run, const struct postgres *pg,
    const char *name, const char *path, json_t *notes)
{
	SCOPED_FREE char *text = read_saved(pg, name);
	SCOPED_FREE char *whole = text != NULL ?
	    read_replacement(pg, name, path, text) :
	    NULL;
	const char *rules = whole != NULL ? whole : text;
	struct text_buffer out = { 0 };
	int result = 0;

	if (rules != NULL || access(path, F_OK) != 0) {
		text_add(&out, "%s", rules != NULL ? rules : "");
		result = install(run, pg, path, &out);
	}
	if (whole != NULL)
		json_array_append_new(notes,
		    json_sprintf("%s referred to files that are missing or "
				 "different on this host. The references were "
				 "replaced with the contents from the backup.",
			name));
	note_unsaved_rules(pg, name, path, text, notes);
	return result;
}

static void
note_node_value(void *notes, const char *file, const struct config_line *line)
{
	(void)file;
	json_array_append_new(notes,
	    json_sprintf("%s was set with \"failoverctl config set --node\" "
			 "and is not restored. Its value is "
			 "in " POSTGRES_NODE_CONF KEPT_SUFFIX " in the data "
			 "directory.",
		line->name));
}

/*
 * Disables the values of `config set --node`, which were meant for the lost
 * host.
 */
static int
set_node_values_aside(struct backup_run *run, const struct postgres *pg,
    json_t *notes)
{
	struct config_walk walk = { .line = note_node_value, .arg = notes };
	const char *path = PATH_JOIN(pg->data_dir, POSTGRES_NODE_CONF);

	postgres_walk(&walk, path);
	if (rename(path, PATH_FORMAT("%s" KEPT_SUFFIX, path)) == 0)
		return file_replace(path, "", 0640, run->errmsg);
	return errno == ENOENT ? 0 : file_fail(run->errmsg, "rename", path);
}

int
saved_install(struct backup_run *run, const struct postgres *pg, json_t *notes)
{
	const char *beside = PATH_PARENT(pg->config_file);

	/*
	 * postgresql.conf is installed first, because it gives the locations of
	 * pg_hba.conf and pg_ident.conf.
	 */
	if (copy_parts(run, PATH_JOIN(pg->data_dir, SAVED_DIRECTORY), beside,
		notes, install_part) != 0 ||
	    set_node_values_aside(run, pg, notes) != 0 ||
	    install_main(run, pg, beside, notes) != 0 ||
	    postgres_locate(&run->pg, &run->conf, run->errmsg) != 0 ||
	    install_rules(run, pg, "pg_hba.conf", run->pg.user_hba_file,
		notes) != 0 ||
	    isolate_archive(&run->pg,
		json_text(run->request.settings, "archive_command")[0] != '\0',
		notes, run->errmsg) != 0)
		return -1;
	return install_rules(run, pg, "pg_ident.conf", run->pg.ident_file,
	    notes);
}
