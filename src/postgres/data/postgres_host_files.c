/*
 * postgres_host_files.c - handles the files in a data directory that belong to
 * the host rather than to the database.
 *
 * lost+found, other users' directories and mount points must never be touched.
 */
#include "postgres/postgres_host_files.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/directory.h"
#include "lib/fail.h"
#include "lib/file.h"
#include "lib/log.h"
#include "postgres/postgres_others.h"
#include "postgres/tablespaces.h"

#define SMALL_BYTES (UINT64_C(1) << 20)

/* ---- the rule ---- */

static int
add_host_path(const struct postgres *pg, struct data_rule *rule,
    const char *path)
{
	if (path_is_below(path, pg->data_dir))
		path += strlen(pg->data_dir) + 1;
	return path[0] == '/' ? 0 : data_rule_add_host_path(rule, path);
}

int
host_files_read_rule(const struct postgres *pg, struct data_rule *rule,
    char *errmsg)
{
	static const char *const libraries[] = { "shared_preload_libraries",
		"session_preload_libraries" };
	/*
	 * These settings name files of the host.  They are recorded so that a
	 * directory that happens to be named like a preloaded library is not
	 * mistaken for that library's data.
	 */
	static const char *const paths[] = { "log_directory", "ssl_ca_file",
		"ssl_cert_file", "ssl_crl_dir", "ssl_crl_file",
		"ssl_key_file" };
	char value[DATA_RULE_MAX];
	int result = 0;
	size_t i;

	rule->text[0] = '\0';
	if (!postgres_is_empty(pg->data_dir) &&
	    access(pg->config_file, F_OK) == 0 &&
	    access(pg->user_hba_file, F_OK) == 0)
		result = data_rule_add_configured(rule);
	for (i = 0; i < sizeof(libraries) / sizeof(libraries[0]); i++)
		if (result == 0 &&
		    postgres_user_value(pg, libraries[i], "", value,
			sizeof(value)))
			result = data_rule_add_libraries(rule, value);
	for (i = 0; i < sizeof(paths) / sizeof(paths[0]); i++)
		if (result == 0 &&
		    postgres_user_value(pg, paths[i], "", value, sizeof(value)))
			result = add_host_path(pg, rule, value);
	return result == 0 ? 0 :
			     fail(errmsg,
				 "configuration file \"%s\" preloads too many "
				 "libraries",
				 pg->config_file);
}

/* ---- the host's entries ---- */

/*
 * Advances to the next entry of the host.  An entry that cannot be inspected
 * counts as the host's, so that the operation on it fails and reports the error.
 */
static bool
next_of_host(struct walk *walk, const struct data_rule *rule)
{
	struct stat st, parent;

	while (walk_next(walk)) {
		if (data_rule_is_database(rule, walk->name) ||
		    strcmp(walk->name, ENTRY_MOVING) == 0)
			continue;
		if (lstat(walk->path, &st) != 0 ||
		    stat(PATH_PARENT(walk->path), &parent) != 0 ||
		    !postgres_is_foreign_dir(walk->name, &st, parent.st_dev))
			return true;
	}
	return false;
}

int
host_files_count(const struct data_rule *rule, const char *directory,
    uint64_t *bytes, char *errmsg)
{
	struct walk walk = directory_walk(directory, MATCH_CONTENTS, errmsg);
	int count = 0;

	for (*bytes = 0; next_of_host(&walk, rule); count++)
		*bytes += entry_measure(walk.path).bytes;
	return walk.result == 0 ? count : -1;
}

int
host_files_move(const struct data_rule *rule, const char *from, const char *to,
    char *errmsg)
{
	struct walk walk = directory_walk(from, MATCH_CONTENTS, errmsg);

	/* An interrupted attempt may have left the directory unsynced. */
	if (directory_make_unsynced(to, 0700, errmsg) != 0 ||
	    file_sync_parent(to, errmsg) != 0)
		walk.result = -1;
	while (next_of_host(&walk, rule))
		walk.result = entry_move(from, to, walk.name, errmsg);
	if (walk.result != 0 ||
	    entry_remove(PATH_JOIN(from, ENTRY_MOVING), errmsg) != 0 ||
	    file_sync_directory(to, errmsg) != 0)
		return -1;
	return access(from, F_OK) == 0 ? file_sync_directory(from, errmsg) : 0;
}

int
host_files_remove(const struct data_rule *rule, const char *directory,
    char *errmsg)
{
	struct walk walk = directory_walk(directory, MATCH_CONTENTS, errmsg);

	while (next_of_host(&walk, rule))
		walk.result = entry_remove(walk.path, errmsg);
	return walk.result != 0 ? -1 : file_sync_directory(directory, errmsg);
}

void
host_files_copy_small(const struct data_rule *rule, const char *from,
    const char *to)
{
	char errmsg[ERRMSG_MAX];
	struct walk walk = directory_walk(from, MATCH_CONTENTS, errmsg);

	while (next_of_host(&walk, rule))
		if (!entry_exists(to, walk.name) &&
		    entry_measure(walk.path).bytes <= SMALL_BYTES &&
		    entry_copy(walk.path, PATH_JOIN(to, walk.name), errmsg) !=
			0)
			log_info("act", "could not copy \"%s\" to \"%s\": %s",
			    walk.name, to, errmsg);
	if (walk.result != 0)
		log_info("act", "%s", errmsg);
}

void
host_files_complete(const struct postgres *pg)
{
	(void)mkdir(PATH_JOIN(pg->data_dir, "pg_stat_tmp"), 0700);
}

/* ---- removing the database ---- */

int
host_files_remove_database(const struct data_rule *rule,
    const struct postgres *pg, char *errmsg)
{
	struct walk walk;

	if (postgres_check_stopped(pg, errmsg) != 0)
		return -1;
	postgres_remove_lost_found(pg);
	/*
	 * Empty the tablespaces and pg_wal before removing the links to them.
	 */
	if (directory_clear(pg->data_dir, MATCH_TABLESPACE_DATA(pg->major),
		errmsg) != 0 ||
	    directory_clear(PATH_JOIN(pg->data_dir, "pg_wal"), MATCH_CONTENTS,
		errmsg) != 0)
		return -1;
	walk = directory_walk(pg->data_dir, "*", errmsg);
	while (walk_next(&walk))
		if (data_rule_is_database(rule, walk.name))
			walk.result = entry_remove(walk.path, errmsg);
	if (walk.result != 0 || walk.error == ENOENT)
		return walk.result;
	return file_sync_directory(pg->data_dir, errmsg);
}
