/*
 * saved.c - saves in the data directory what a restore on a new host needs: the
 * configuration of PostgreSQL and of the agent, the cluster settings and the
 * epoch history.  Also installs the saved files after such a restore.
 *
 * The agent's secrets must never be saved.
 */
#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backup_run.h"
#include "host/postgres_file.h"
#include "lib/file.h"
#include "net/password.h"
#include "postgres/postgres_access.h"
#include "postgres/postgres_cluster_files.h"

#define PARTS	     "conf.d" /* Debian's include_dir */
#define NAME_SIZE    32
#define KEPT_SUFFIX  ".before-restore"
#define WHOLE_SUFFIX ".whole" /* a file with its references expanded */

/* Copies a file into a directory.  A missing source file is not an error. */
static int
copy_file(struct backup_run *run, const char *from, const char *directory,
    const char *name)
{
	char to[CONF_PATH_MAX];

	if (access(from, R_OK) != 0)
		return 0;
	return postgres_path(to, directory, name, run->errmsg) != 0 ?
	    -1 :
	    postgres_file_copy(from, to, run->errmsg);
}

/* ---- included files ---- */

/*
 * Returns true if line is one of the user's include directives, in a file of
 * directory dir.  Then sets target to the included path, and name to the name
 * under which the included settings are saved.
 */
static bool
read_include(const char *line, const char *dir, char target[2 * PATH_SIZE],
    char name[NAME_SIZE])
{
	char word[128], value[PATH_SIZE];

	if (strstr(line, POSTGRES_OWN_MARK) != NULL ||
	    !postgres_parse_setting(line, word, sizeof(word), value,
		sizeof(value)) ||
	    (strcasecmp(word, "include") != 0 &&
		strcasecmp(word, "include_dir") != 0 &&
		strcasecmp(word, "include_if_exists") != 0))
		return false;
	snprintf(target, 2 * PATH_SIZE, "%s%s%s", value[0] == '/' ? "" : dir,
	    value[0] == '/' ? "" : "/", value);
	snprintf(name, NAME_SIZE, "included-%016" PRIx64, secrets_mark(line));
	return true;
}

static void
put_setting(void *out, const char *name, const char *value)
{
	fprintf(out, "%s = '", name);
	for (; *value != '\0'; value++)
		if (*value == '\n')
			fputs("\\n", out);
		else if (*value == '\'' || *value == '\\')
			fprintf(out, "%c%c", *value, *value);
		else
			fputc(*value, out);
	fputs("'\n", out);
}

/*
 * Saves all settings that target provides.  The saved file first holds just an
 * include of target, so that reading it follows nested includes.
 */
static int
save_included(struct backup_run *run, const char *target, const char *name)
{
	char path[PATH_SIZE], *text = NULL;
	size_t size = 0, head;
	struct stat st;
	FILE *out;
	int result = -1;

	if (stat(target, &st) != 0)
		return 0;
	snprintf(path, sizeof(path), "%s/" SAVED_DIRECTORY "/%s",
	    run->pg.data_dir, name);
	fail(run->errmsg, "out of memory");
	if ((out = open_memstream(&text, &size)) == NULL)
		return -1;
	put_setting(out, S_ISDIR(st.st_mode) ? "include_dir" : "include",
	    target);
	if (fflush(out) == 0)
		result = postgres_file_show(path, text, 0600, run->errmsg);
	head = size;
	postgres_each_setting(path, run->pg.owned_file, put_setting, out);
	result = fclose(out) != 0 || result != 0 ?
	    -1 :
	    postgres_file_show(path, text + head, 0600, run->errmsg);
	free(text);
	return result;
}

/*
 * Saves a configuration file, and the settings of the files that it includes.
 */
static int
save_config(struct backup_run *run, const char *from, const char *directory,
    const char *name, json_t *unused)
{
	char dir[CONF_PATH_MAX], target[2 * PATH_SIZE], included[NAME_SIZE];
	char errmsg[ERRMSG_MAX], *text = NULL, *rest;
	int result = copy_file(run, from, directory, name);

	(void)unused;
	file_directory_of(from, dir, sizeof(dir));
	(void)postgres_file_read(from, &text, errmsg);
	for (rest = text; rest != NULL && result == 0;)
		if (read_include(strsep(&rest, "\n"), dir, target, included))
			result = save_included(run, target, included);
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
	char path[PATH_SIZE], errmsg[ERRMSG_MAX], *raw = NULL, *whole;
	int result = copy_file(run, from, directory, name);

	if (result != 0 || postgres_file_read(from, &raw, errmsg) != 0)
		return result;
	snprintf(path, sizeof(path), "%s/%s" WHOLE_SUFFIX, directory, name);
	whole = whole_rules(&run->pg, from, raw);
	result = whole == NULL ?
	    fail(run->errmsg, "out of memory") :
	    postgres_file_show(path, whole, 0600, run->errmsg);
	free(whole);
	free(raw);
	return result;
}

/* ---- before a backup ---- */

static int
copy_parts(struct backup_run *run, const char *from, const char *to,
    json_t *notes,
    int (*copy)(struct backup_run *run, const char *from, const char *directory,
	const char *name, json_t *notes))
{
	char source[CONF_PATH_MAX], target[CONF_PATH_MAX], path[CONF_PATH_MAX];
	const struct dirent *entry;
	const char *dot;
	int result = 0;
	DIR *dir;

	if (postgres_path(source, from, PARTS, run->errmsg) != 0 ||
	    postgres_path(target, to, PARTS, run->errmsg) != 0)
		return -1;
	dir = opendir(source);
	if (dir == NULL)
		return 0;
	(void)mkdir(target, 0700);
	while (result == 0 && (entry = readdir(dir)) != NULL) {
		dot = strrchr(entry->d_name, '.');
		if (dot != NULL && strcmp(dot, ".conf") == 0)
			result = postgres_path(path, source, entry->d_name,
				     run->errmsg) != 0 ?
			    -1 :
			    copy(run, path, target, entry->d_name, notes);
	}
	closedir(dir);
	return result;
}

/*
 * Saves cluster.json without the command settings, which may contain passwords
 * and are specific to the current hosts.
 */
static int
save_cluster(struct backup_run *run, const char *saved)
{
	json_t *cluster = json_deep_copy(run->cluster);
	char path[CONF_PATH_MAX], *text;
	int result = -1;

	json_object_del(json_object_get(cluster, "settings"),
	    "archive_command");
	json_object_del(json_object_get(cluster, "settings"),
	    "restore_command");
	json_object_del(json_object_get(cluster, "settings"), "clone_command");
	text = json_dumps(cluster, JSON_INDENT(1));
	fail(run->errmsg, "out of memory");
	if (text != NULL &&
	    postgres_path(path, saved, "cluster.json", run->errmsg) == 0)
		result = postgres_file_show(path, text, 0600, run->errmsg);
	free(text);
	json_decref(cluster);
	return result;
}

int
saved_write(struct backup_run *run)
{
	char saved[CONF_PATH_MAX], beside[CONF_PATH_MAX], path[CONF_PATH_MAX];
	const struct postgres *pg = &run->pg;
	struct conf conf = run->conf;

	if (postgres_path(saved, pg->data_dir, SAVED_DIRECTORY, run->errmsg) !=
		0 ||
	    postgres_path(path, saved, "failoverd.conf", run->errmsg) != 0 ||
	    file_empty_directory(saved, run->errmsg) != 0)
		return -1;
	if (mkdir(saved, 0700) != 0 && errno != EEXIST)
		return fail(run->errmsg,
		    "could not create directory \"%s\": %s", saved,
		    strerror(errno));
	file_directory_of(pg->config_file, beside, sizeof(beside));
	conf.pgbouncer_admin[0] = conf.pgbouncer_databases[0] = '\0';
	if (save_config(run, pg->config_file, saved, "postgresql.conf", NULL) !=
		0 ||
	    save_rules(run, pg->user_hba_file, saved, "pg_hba.conf") != 0 ||
	    save_rules(run, pg->ident_file, saved, "pg_ident.conf") != 0 ||
	    copy_parts(run, beside, saved, NULL, save_config) != 0 ||
	    conf_write(&conf, path, run->errmsg) != 0)
		return -1;
	return save_cluster(run, saved);
}

/* ---- on the new host ---- */

static bool
is_of_host(const char *name)
{
	static const char *const names[] = { "data_directory", "hba_file",
		"ident_file", "external_pid_file" };
	size_t i;

	for (i = 0; i < sizeof(names) / sizeof(names[0]); i++)
		if (strcasecmp(name, names[i]) == 0)
			return true;
	return false;
}

/*
 * Writes either the lines that set host-specific paths or all other lines,
 * depending on of_host.  failoverd's own include lines are left out.
 */
static void
put_lines(FILE *out, char *text, bool of_host)
{
	char name[128], value[PATH_SIZE];
	const char *line;

	while (text != NULL) {
		line = strsep(&text, "\n");
		if (strstr(line, POSTGRES_INCLUDE_MARK) == NULL &&
		    strstr(line, POSTGRES_CLUSTER_MARK) == NULL &&
		    of_host ==
			(postgres_parse_setting(line, name, sizeof(name), value,
			     sizeof(value)) &&
			    is_of_host(name)))
			fprintf(out, "%s\n", line);
	}
}

/*
 * Writes a configuration file.  An existing file outside the data directory is
 * first copied to a name with KEPT_SUFFIX.
 */
static int
install(struct backup_run *run, const struct postgres *pg, const char *path,
    const char *text)
{
	char kept[PATH_SIZE], directory[CONF_PATH_MAX];

	snprintf(kept, sizeof(kept), "%s" KEPT_SUFFIX, path);
	file_directory_of(path, directory, sizeof(directory));
	if (!file_is_same(directory, pg->data_dir) && access(path, F_OK) == 0 &&
	    access(kept, F_OK) != 0 &&
	    postgres_file_copy(path, kept, run->errmsg) != 0)
		return -1;
	return postgres_file_write(path, text, 0600, NULL, run->errmsg);
}

/*
 * Returns the text of a saved file, or NULL.  A backup taken without failoverd
 * has no saved files, so the file in the data directory is used instead.
 */
static char *
read_saved(const struct postgres *pg, const char *name)
{
	char path[PATH_SIZE], errmsg[ERRMSG_MAX], *text = NULL;

	snprintf(path, sizeof(path), "%s/" SAVED_DIRECTORY "/%s", pg->data_dir,
	    name);
	if (postgres_file_read(path, &text, errmsg) == 0)
		return text;
	snprintf(path, sizeof(path), "%s/%s", pg->data_dir, name);
	return postgres_file_read(path, &text, errmsg) == 0 ? text : NULL;
}

/*
 * Writes a configuration file.  If an included file is missing on this host,
 * its saved settings replace the include directive.
 */
static void
put_config(const struct postgres *pg, FILE *out, char *text, const char *dir,
    json_t *notes)
{
	char target[2 * PATH_SIZE], name[NAME_SIZE], note[3 * PATH_SIZE];
	char *line, *included;

	while (text != NULL && *text != '\0') {
		line = strsep(&text, "\n");
		if (!read_include(line, dir, target, name) ||
		    access(target, F_OK) == 0) {
			put_lines(out, line, false);
			continue;
		}
		included = read_saved(pg, name);
		if (included == NULL &&
		    strcasestr(line, "include_if_exists") != NULL) {
			put_lines(out, line, false);
			continue;
		}
		fprintf(out, "# not on this host: %s\n", line);
		put_lines(out, included, false);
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
	char path[CONF_PATH_MAX], *saved = NULL, *text = NULL;
	size_t size = 0;
	int result;
	FILE *out;

	if (postgres_path(path, directory, name, run->errmsg) != 0 ||
	    postgres_file_read(from, &saved, run->errmsg) != 0)
		return -1;
	result = fail(run->errmsg, "out of memory");
	if ((out = open_memstream(&text, &size)) != NULL) {
		put_config(&run->pg, out, saved, directory, notes);
		if (fclose(out) == 0)
			result = install(run, &run->pg, path, text);
	}
	free(saved);
	free(text);
	return result;
}

static int
install_main(struct backup_run *run, const struct postgres *pg,
    const char *beside, json_t *notes)
{
	char *saved = read_saved(pg, "postgresql.conf"), *own = NULL,
	     *text = NULL;
	size_t size = 0;
	FILE *out = open_memstream(&text, &size);
	int result = fail(run->errmsg, "out of memory");

	if (saved == NULL || !file_is_same(beside, pg->data_dir))
		(void)postgres_file_read(pg->config_file, &own, run->errmsg);
	if (out != NULL) {
		if (saved == NULL && own != NULL)
			fputs(own, out);
		if (saved == NULL)
			json_array_append_new(notes,
			    json_string("The backup has no postgresql.conf, so "
					"that file is NOT restored."));
		put_config(pg, out, saved, beside, notes);
		put_lines(out, saved != NULL ? own : NULL, true);
		cluster_files_put_include(pg, out);
		if (fclose(out) == 0)
			result = install(run, pg, pg->config_file, text);
	}
	free(saved);
	free(own);
	free(text);
	return result;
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
	char file[NAME_SIZE], *here = whole_rules(pg, path, text), *whole;

	snprintf(file, sizeof(file), "%s" WHOLE_SUFFIX, name);
	whole = read_saved(pg, file);
	if (here != NULL && whole != NULL && strcmp(here, whole) == 0) {
		free(whole);
		whole = NULL;
	}
	free(here);
	return whole;
}

/*
 * Adds a note if the backup does not have a rules file, or the files that it
 * refers to.  This happens with older and adopted backups.
 */
static void
note_unsaved_rules(const struct postgres *pg, const char *name,
    const char *path, const char *text, json_t *notes)
{
	char file[NAME_SIZE], *whole;

	snprintf(file, sizeof(file), "%s" WHOLE_SUFFIX, name);
	whole = read_saved(pg, file);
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
	free(whole);
}

static int
install_rules(struct backup_run *run, const struct postgres *pg,
    const char *name, const char *path, json_t *notes)
{
	char *text = read_saved(pg, name);
	char *whole = text != NULL ? read_replacement(pg, name, path, text) :
				     NULL;
	const char *rules = whole != NULL ? whole : text;
	const int result = rules == NULL && access(path, F_OK) == 0 ?
	    0 :
	    install(run, pg, path, rules != NULL ? rules : "");

	if (whole != NULL)
		json_array_append_new(notes,
		    json_sprintf("%s referred to files that are missing or "
				 "different on this host. The references were "
				 "replaced with the contents from the backup.",
			name));
	note_unsaved_rules(pg, name, path, text, notes);
	free(whole);
	free(text);
	return result;
}

static void
note_node_value(void *notes, const char *name, const char *value)
{
	(void)value;
	json_array_append_new(notes,
	    json_sprintf("%s was set with \"failoverctl config set --node\" "
			 "and is not restored. Its value is "
			 "in " POSTGRES_NODE_CONF KEPT_SUFFIX " in the data "
			 "directory.",
		name));
}

/*
 * Disables the values of `config set --node`, which were meant for the lost
 * host.
 */
static int
set_node_values_aside(struct backup_run *run, const struct postgres *pg,
    json_t *notes)
{
	char path[CONF_PATH_MAX], kept[PATH_SIZE];

	if (postgres_path(path, pg->data_dir, POSTGRES_NODE_CONF,
		run->errmsg) != 0)
		return -1;
	snprintf(kept, sizeof(kept), "%s" KEPT_SUFFIX, path);
	postgres_each_setting(path, NULL, note_node_value, notes);
	if (rename(path, kept) == 0)
		return postgres_file_write(path, "", 0640, NULL, run->errmsg);
	return errno == ENOENT ?
	    0 :
	    fail(run->errmsg, "could not rename \"%s\": %s", path,
		strerror(errno));
}

/*
 * Warns of the user's own archive_command, which the lost cluster had
 * overridden with its repository.
 */
static void
note_archive_command(const struct postgres *pg, json_t *notes)
{
	char mode[16], command[PATH_SIZE];

	postgres_user_value(pg, "archive_mode", "off", mode, sizeof(mode));
	postgres_user_value(pg, "archive_command", "", command,
	    sizeof(command));
	if (strcasecmp(mode, "off") != 0 && command[0] != '\0')
		json_array_append_new(notes,
		    json_string("The restored configuration has an "
				"archive_command, which stays in effect until "
				"you run \"failoverctl backup setup\". If the "
				"old cluster is still running, the two "
				"clusters must not archive to the same "
				"location."));
}

int
saved_install(struct backup_run *run, const struct postgres *pg, json_t *notes)
{
	char saved[CONF_PATH_MAX], beside[CONF_PATH_MAX];

	file_directory_of(pg->config_file, beside, sizeof(beside));
	/*
	 * postgresql.conf is installed first, because it gives the locations of
	 * pg_hba.conf and pg_ident.conf.
	 */
	if (postgres_path(saved, pg->data_dir, SAVED_DIRECTORY, run->errmsg) !=
		0 ||
	    copy_parts(run, saved, beside, notes, install_part) != 0 ||
	    set_node_values_aside(run, pg, notes) != 0 ||
	    install_main(run, pg, beside, notes) != 0 ||
	    postgres_locate(&run->pg, &run->conf, run->errmsg) != 0 ||
	    install_rules(run, pg, "pg_hba.conf", run->pg.user_hba_file,
		notes) != 0)
		return -1;
	note_archive_command(&run->pg, notes);
	return install_rules(run, pg, "pg_ident.conf", run->pg.ident_file,
	    notes);
}
