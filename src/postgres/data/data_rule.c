/*
 * data_rule.c - decides which entries of a data directory belong to the
 * database.
 *
 * This is the only list of PostgreSQL's own file names, for versions 13 to 19.
 */
#include "postgres/data_rule.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "core/texts.h"
#include "host/postgres_value.h"
#include "postgres/stage.h"

#define CONFIGURED "configured"
#define LIBRARY	   "library "
#define HOST_PATH  "host "

/*
 * See "Database File Layout" in PostgreSQL's documentation.  pg_stat_tmp is
 * left out on purpose: its contents do not survive a restart, and it is often a
 * link to an in-memory file system.
 */
static const char *const postgres_names[] = { "PG_VERSION", "base", "global",
	"pg_commit_ts", "pg_dynshmem", "pg_logical", "pg_multixact",
	"pg_notify", "pg_replslot", "pg_serial", "pg_snapshots", "pg_stat",
	"pg_subtrans", "pg_tblspc", "pg_twophase", "pg_wal", "pg_xact",
	/*
	 * These files record the state of the database, such as whether it is
	 * in recovery.
	 */
	"backup_label", "backup_label.old", "backup_manifest",
	"backup_manifest.tmp", "tablespace_map", "tablespace_map.old",
	"postmaster.opts", "postmaster.pid", "promote", "recovery.signal",
	"standby.signal", STAGE_NAME };

static int
add_line(struct data_rule *rule, const char *kind, const char *name, size_t len)
{
	if (strlen(rule->text) + strlen(kind) + len + 2 > sizeof(rule->text))
		return -1;
	text_append(rule->text, sizeof(rule->text), "%s%.*s\n", kind, (int)len,
	    name);
	return 0;
}

static bool
has_line(const struct data_rule *rule, const char *kind, const char *name,
    size_t len)
{
	const size_t kind_len = strlen(kind);
	const char *line, *end;

	for (line = rule->text; (end = strchr(line, '\n')) != NULL;
	     line = end + 1)
		if ((size_t)(end - line) == kind_len + len &&
		    strncmp(line, kind, kind_len) == 0 &&
		    strncmp(line + kind_len, name, len) == 0)
			return true;
	return false;
}

/*
 * Strips "pg_", which may be in the name of a library but not of its directory,
 * or the reverse.
 */
static const char *
without_prefix(const char *name)
{
	return strncmp(name, "pg_", 3) == 0 ? name + 3 : name;
}

int
data_rule_add_configured(struct data_rule *rule)
{
	return add_line(rule, CONFIGURED, "", 0);
}

int
data_rule_add_libraries(struct data_rule *rule, const char *list)
{
	char item[DATA_RULE_MAX];

	while (postgres_next_item(&list, item, sizeof(item))) {
		const char *name = without_prefix(basename(item));
		const size_t len = strcspn(name, ".- \t\n");

		if (len > 0 && add_line(rule, LIBRARY, name, len) != 0)
			return -1;
	}
	return 0;
}

int
data_rule_add_host_path(struct data_rule *rule, const char *path)
{
	while (strncmp(path, "./", 2) == 0)
		path += 2;
	return add_line(rule, HOST_PATH, path, strcspn(path, "/\n"));
}

/*
 * Extensions name their directories after their library: pg_tde has pg_tde,
 * orioledb has orioledb_data.  A name with a dot is a file like repmgr.conf.
 */
static bool
is_of_extension(const struct data_rule *rule, const char *name)
{
	const char *stem = without_prefix(name);
	size_t len;

	if (strchr(name, '.') != NULL ||
	    has_line(rule, HOST_PATH, name, strlen(name)))
		return false;
	for (len = strlen(stem); len > 0; len--)
		if ((stem[len] == '\0' || stem[len] == '_') &&
		    has_line(rule, LIBRARY, stem, len))
			return true;
	return false;
}

bool
data_rule_is_database(const struct data_rule *rule, const char *path)
{
	char name[NAME_MAX + 1];

	snprintf(name, sizeof(name), "%.*s", (int)strcspn(path, "/"), path);
	if (text_is_among(name, postgres_names, COUNT_OF(postgres_names)))
		return true;
	return is_of_extension(rule, name);
}

bool
data_rule_is_configured(const struct data_rule *rule)
{
	return has_line(rule, CONFIGURED, "", 0);
}

bool
data_rule_is_copied(const struct data_rule *rule, const char *data_dir,
    const char *path)
{
	struct stat st;

	if (data_rule_is_database(rule, path))
		return true;
	if (data_rule_is_configured(rule))
		return false;
	return lstat(PATH_FORMAT("%s/%.*s", data_dir, (int)strcspn(path, "/"),
			 path),
		   &st) != 0 &&
	    errno == ENOENT;
}
