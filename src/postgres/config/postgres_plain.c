/*
 * postgres_plain.c - a stopped server of ours becomes a plain one.
 *
 * Must never touch the data, nor a slot that is not ours.
 */
#include "postgres/postgres_plain.h"

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "host/postgres_file.h"
#include "lib/fail.h"
#include "lib/log.h"
#include "postgres/child.h"
#include "postgres/postgres_way_in.h"
#include "postgres_startable.h"
#include "takeover/manager.h"

#define SINGLE_MS	60000	/* a single-user session */

/*
 * What standbys came as.  It may have rights in either database, and goes with
 * the last of them.
 */
static void
drop_replication_role(const struct postgres *pg)
{
	static const char *const databases[] = { "postgres", "template1" };
	static const char *const env[] = {
		"PATH=/usr/local/bin:/usr/bin:/bin", "LC_ALL=C", NULL
	};
	char program[CONF_PATH_MAX + 16], config[CONF_PATH_MAX + 16];
	const char *argv[] = { program, "--single", "-D", pg->data_dir, "-c",
		config, "-c", "synchronous_standby_names=", "-c",
		"default_transaction_read_only=off", "-c",
		"exit_on_error=off", NULL, NULL };
	char errmsg[ERRMSG_MAX];
	size_t i;

	snprintf(program, sizeof(program), "%s/postgres", pg->bin_dir);
	snprintf(config, sizeof(config), "config_file=%s", pg->config_file);
	for (i = 0; i < sizeof(databases) / sizeof(databases[0]); i++) {
		argv[sizeof(argv) / sizeof(argv[0]) - 2] = databases[i];
		/* A database that is not there has no rights of it. */
		if (child_run(argv, env, "DROP OWNED BY " REPLICATION_ROLE
		    "\nDROP ROLE IF EXISTS " REPLICATION_ROLE "\n", SINGLE_MS,
		    NULL, 0, errmsg) != 0)
			log_info("stop", "%s", errmsg);
	}
}

/*
 * Ours would hold WAL back for ever.  As PostgreSQL itself does it: one that
 * is called .tmp is removed by the next start.
 */
static int
drop_slot(const char *directory, const char *name, char *errmsg)
{
	char path[CONF_PATH_MAX], gone[CONF_PATH_MAX + 8];

	if (postgres_path(path, directory, name, errmsg) != 0)
		return -1;
	snprintf(gone, sizeof(gone), "%s.tmp", path);
	return rename(path, gone) == 0 ? 0 : fail(errmsg, "could not rename "
	    "\"%.300s\": %s", path, strerror(errno));
}

/* PostgreSQL is stopped.  What others made stays, and is named. */
static int
look_at_slots(const struct postgres *pg, char *others, size_t size,
    char *errmsg)
{
	char directory[CONF_PATH_MAX];
	const struct dirent *entry;
	size_t len = 0;
	int result = 0;
	DIR *dir;

	if (postgres_path(directory, pg->data_dir, "pg_replslot",
	    errmsg) != 0)
		return -1;
	dir = opendir(directory);
	while (dir != NULL && result == 0 && (entry = readdir(dir)) != NULL) {
		if (entry->d_name[0] == '.' ||
		    strstr(entry->d_name, ".tmp") != NULL)
			continue;
		if (strncmp(entry->d_name, "failoverd_", 10) == 0)
			result = drop_slot(directory, entry->d_name,
			    errmsg);
		else if (len < size)
			len += (size_t)snprintf(others + len, size - len,
			    "%s%s", len > 0 ? ", " : "", entry->d_name);
	}
	if (dir != NULL)
		(void)closedir(dir);
	return result;
}

int
postgres_make_plain(const struct postgres *pg, struct postgres_plain *plain,
    char *errmsg)
{
	struct postgres_control control;

	/* In a standby they stay until that is promoted. */
	if (!postgres_is_standby_configured(pg)) {
		drop_replication_role(pg);
		if (postgres_make_agent_role(pg, false, errmsg) != 0)
			log_warning("stop", "%s", errmsg);
	}
	if (postgres_give_back(pg, plain->changes, sizeof(plain->changes),
	    errmsg) != 0 ||
	    manager_lock_out(pg->data_dir, pg->state_dir, false, errmsg) != 0)
		return -1;
	if (look_at_slots(pg, plain->slots, sizeof(plain->slots), errmsg) != 0)
		return -1;
	/* Damaged data are given back too; no setting would make them start. */
	if (postgres_read_control(pg, &control, errmsg) != 0) {
		log_warning("stop", "%s", errmsg);
		return 0;
	}
	return postgres_make_startable(pg, &control, plain->changes,
	    sizeof(plain->changes), errmsg);
}
