/*
 * pgbackrest_replaced.c - lists the pgBackRest options that failoverd does not
 * adopt, and explains what happens instead.
 */
#include "pgbackrest_replaced.h"

#include <fnmatch.h>

#define PATTERNS_MAX 4

static const struct {
	const char *patterns[PATTERNS_MAX];
	const char *consequence;
} replaced[] = {
	{ { "pg[0-9]*-*", "db[0-9]*-*", "db-path", "db-port" },
	    "failoverd tells pgBackRest where the servers are" },
	{ { "db-host", "db-socket-path", "db-ssh-port", "db-user" },
	    "failoverd tells pgBackRest where the servers are" },
	{ { "cmd", "cmd-ssh", "db-cmd", "db-config" },
	    "the agents run the pgbackrest found in their PATH, without SSH" },
	{ { "tls-server-*" },
	    "the members connect through their agents, not a pgBackRest "
	    "server" },
	{ { "log-*" },
	    "pgBackRest writes no log file; failoverd reports its errors" },
	{ { "lock-path" },
	    "failoverd uses its own lock directory, so a pgbackrest that is "
	    "started manually does not see the locks" },
	{ { "archive-async", "spool-path", "archive-get-queue-max" },
	    "WAL files are transferred one at a time, which can be slower" },
	{ { "archive-push-queue-max", "archive-queue-max" },
	    "pgBackRest no longer drops WAL when its queue reaches this size; "
	    "see failover-archive(7)" },
	{ { "archive-check", "archive-header-check", "page-header-check" },
	    "this check is always on" },
	{ { "archive-mode-check" }, "failoverd manages archive_mode" },
	{ { "checksum-page" },
	    "pages are checked whenever the database has checksums" },
	{ { "start-fast" },
	    "every backup starts with an immediate checkpoint" },
	{ { "stop-auto" },
	    "only PostgreSQL versions before 9.6 need this "
	    "option" },
	{ { "backup-standby" },
	    "backups are taken from a standby if possible, otherwise from the "
	    "primary" },
	{ { "delta" },
	    "a backup compares checksums only after the node or the timeline "
	    "has changed, and a restore always copies every file" },
	{ { "annotation" },
	    "new backups are annotated only with the name of "
	    "their node" },
	{ { "db-include", "db-exclude" }, "a restore contains all databases" },
	{ { "link-all", "link-map", "tablespace-map*" },
	    "failoverd chooses the directories during a restore; see "
	    "failover-backup(7)" },
	{ { "recovery-option", "archive-mode" },
	    "failoverd writes the recovery settings" },
	{ { "archive-missing-retry", "pg-version-force", "beta", "job-retry*" },
	    "pgBackRest's default applies" },
	{ { "stanza", "type", "repo", "config*" },
	    "pgBackRest ignores this option in a file" },
};

const char *
pgbackrest_replaced(const struct pgbackrest_option *option)
{
	if (option->repo != 0)
		return fnmatch("host-*", option->name, 0) != 0 ?
		    NULL :
		    "the repository host is reached through its agent, which "
		    "must run as the owner of the repository";
	for (size_t i = 0; i < sizeof(replaced) / sizeof(replaced[0]); i++)
		for (size_t p = 0;
		     p < PATTERNS_MAX && replaced[i].patterns[p] != NULL; p++)
			if (fnmatch(replaced[i].patterns[p], option->name, 0) ==
			    0)
				return replaced[i].consequence;
	return NULL;
}
