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

#include "host/postgres_file.h"
#include "lib/child.h"
#include "lib/fail.h"
#include "lib/file.h"
#include "lib/log.h"
#include "postgres/postgres_entries.h"
#include "postgres/postgres_others.h"

#define SMALL_BYTES (UINT64_C(1) << 20)

/* ---- the rule ---- */

static int
add_host_path(const struct postgres *pg, struct data_rule *rule,
    const char *path)
{
	const size_t len = strlen(pg->data_dir);

	if (strncmp(path, pg->data_dir, len) == 0 && path[len] == '/')
		path += len + 1;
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

struct walk {
	const struct data_rule *rule;
	const char *to;
	int count;
	uint64_t bytes;
};

static bool
is_host_entry(const struct walk *walk, const char *directory, const char *name)
{
	char path[CONF_PATH_MAX], errmsg[ERRMSG_MAX];
	struct stat st, parent;

	if (data_rule_is_database(walk->rule, name) ||
	    strcmp(name, "lost+found") == 0 || strcmp(name, ENTRY_MOVING) == 0)
		return false;
	/*
	 * An entry that cannot be inspected counts as the host's, so that the
	 * operation on it fails and reports the error.
	 */
	return postgres_path(path, directory, name, errmsg) != 0 ||
	    lstat(path, &st) != 0 || stat(directory, &parent) != 0 ||
	    !postgres_is_foreign_dir(name, &st, parent.st_dev);
}

static int
count_one(const char *directory, const char *name, void *arg, char *errmsg)
{
	struct walk *walk = arg;

	errmsg[0] = '\0';
	if (is_host_entry(walk, directory, name)) {
		walk->count++;
		walk->bytes += entry_bytes(directory, name);
	}
	return 0;
}

int
host_files_count(const struct data_rule *rule, const char *directory,
    uint64_t *bytes, char *errmsg)
{
	struct walk walk = { .rule = rule };
	const int result = entry_each(directory, count_one, &walk, errmsg);

	*bytes = walk.bytes;
	return result == 0 ? walk.count : -1;
}

static int
move_one(const char *directory, const char *name, void *arg, char *errmsg)
{
	const struct walk *walk = arg;

	return is_host_entry(walk, directory, name) ?
	    entry_move(directory, walk->to, name, errmsg) :
	    0;
}

int
host_files_move(const struct data_rule *rule, const char *from, const char *to,
    char *errmsg)
{
	struct walk walk = { .rule = rule, .to = to };

	if (mkdir(to, 0700) != 0 && errno != EEXIST)
		return fail(errmsg, "could not create directory \"%s\": %s", to,
		    strerror(errno));
	if (file_sync_parent(to, errmsg) != 0 ||
	    entry_each(from, move_one, &walk, errmsg) != 0 ||
	    entry_remove(from, ENTRY_MOVING, errmsg) != 0 ||
	    file_sync_directory(to, errmsg) != 0)
		return -1;
	return access(from, F_OK) == 0 ? file_sync_directory(from, errmsg) : 0;
}

static int
remove_one(const char *directory, const char *name, void *arg, char *errmsg)
{
	return is_host_entry(arg, directory, name) ?
	    entry_remove(directory, name, errmsg) :
	    0;
}

int
host_files_remove(const struct data_rule *rule, const char *directory,
    char *errmsg)
{
	struct walk walk = { .rule = rule };

	if (entry_each(directory, remove_one, &walk, errmsg) != 0)
		return -1;
	return file_sync_directory(directory, errmsg);
}

static int
copy_small_one(const char *directory, const char *name, void *arg, char *errmsg)
{
	const struct walk *walk = arg;
	char source[CONF_PATH_MAX], target[CONF_PATH_MAX];
	const char *const argv[] = { "/bin/cp", "-a", "--", source, target,
		NULL };
	const char *const env[] = { "LC_ALL=C", NULL };

	if (!is_host_entry(walk, directory, name) ||
	    entry_exists(walk->to, name) ||
	    entry_bytes(directory, name) > SMALL_BYTES)
		return 0;
	if (postgres_path(source, directory, name, errmsg) != 0 ||
	    postgres_path(target, walk->to, name, errmsg) != 0 ||
	    child_run(argv, env, NULL, 0, NULL, 0, errmsg) != 0)
		log_info("act", "could not copy \"%s\" to \"%s\": %s", name,
		    walk->to, errmsg);
	return 0;
}

void
host_files_copy_small(const struct data_rule *rule, const char *from,
    const char *to)
{
	struct walk walk = { .rule = rule, .to = to };
	char errmsg[ERRMSG_MAX];

	if (entry_each(from, copy_small_one, &walk, errmsg) != 0)
		log_info("act", "%s", errmsg);
}

void
host_files_complete(const struct postgres *pg)
{
	char path[CONF_PATH_MAX], errmsg[ERRMSG_MAX];

	if (postgres_path(path, pg->data_dir, "pg_stat_tmp", errmsg) == 0)
		(void)mkdir(path, 0700);
}

/* ---- removing the database ---- */

static int
empty_tablespace(const char *directory, const char *name, void *arg,
    char *errmsg)
{
	char path[CONF_PATH_MAX];

	return postgres_path(path, directory, name, errmsg) != 0 ?
	    -1 :
	    postgres_remove_tablespace(arg, path, errmsg);
}

static int
remove_data(const char *directory, const char *name, void *arg, char *errmsg)
{
	const struct walk *walk = arg;

	return data_rule_is_database(walk->rule, name) ?
	    entry_remove(directory, name, errmsg) :
	    0;
}

int
host_files_remove_database(const struct data_rule *rule,
    const struct postgres *pg, char *errmsg)
{
	struct walk walk = { .rule = rule };
	struct postgres stopped = *pg;
	char path[CONF_PATH_MAX];

	if (postgres_check_stopped(pg, errmsg) != 0)
		return -1;
	postgres_remove_lost_found(pg);
	/*
	 * Empty the tablespaces and pg_wal before removing the links to them.
	 */
	if (postgres_path(path, pg->data_dir, "pg_tblspc", errmsg) != 0 ||
	    entry_each(path, empty_tablespace, &stopped, errmsg) != 0 ||
	    postgres_path(path, pg->data_dir, "pg_wal", errmsg) != 0 ||
	    file_empty_directory(path, errmsg) != 0 ||
	    entry_each(pg->data_dir, remove_data, &walk, errmsg) != 0)
		return -1;
	return access(pg->data_dir, F_OK) == 0 ?
	    file_sync_directory(pg->data_dir, errmsg) :
	    0;
}
