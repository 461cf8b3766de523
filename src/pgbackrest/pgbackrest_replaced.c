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
	    "failoverd tells pgBackRest where the servers are, so this option "
	    "is not needed" },
	{ { "db-host", "db-socket-path", "db-ssh-port", "db-user" },
	    "failoverd tells pgBackRest where the servers are, so this option "
	    "is not needed" },
	{ { "cmd", "cmd-ssh", "db-cmd", "db-config" },
	    "each agent runs the pgbackrest program found in its PATH and does "
	    "not use SSH" },
	{ { "tls-server-*" },
	    "the nodes connect to each other through their agents, so no "
	    "pgBackRest TLS server is used" },
	{ { "log-*" },
	    "pgBackRest writes no log file; failoverd reports its errors" },
	{ { "lock-path" },
	    "failoverd uses its own lock directory, so a pgbackrest that is "
	    "started manually does not see the locks" },
	{ { "archive-async", "spool-path", "archive-get-queue-max" },
	    "WAL files are transferred one at a time, which can be slower" },
	{ { "archive-push-queue-max", "archive-queue-max" },
	    "pgBackRest no longer drops WAL when its queue reaches this size; "
	    "see failover-backup(7)" },
	{ { "archive-check", "archive-header-check", "page-header-check" },
	    "this check is always on when failoverd runs pgBackRest" },
	{ { "archive-mode-check" }, "failoverd manages archive_mode" },
	{ { "checksum-page" },
	    "data pages are checked during a backup whenever data checksums "
	    "are enabled" },
	{ { "start-fast" },
	    "every backup starts with an immediate checkpoint" },
	{ { "stop-auto" },
	    "only PostgreSQL versions before 9.6 need this "
	    "option" },
	{ { "backup-standby" },
	    "backups are taken from a standby if possible, otherwise from the "
	    "primary" },
	{ { "delta" },
	    "backups compare file checksums only if the source node or the "
	    "timeline has changed; restores always copy every file" },
	{ { "annotation" },
	    "new backups are annotated only with the name of the node they "
	    "were taken from" },
	{ { "db-include", "db-exclude" },
	    "a restore always includes all "
	    "databases; single databases cannot be selected" },
	{ { "link-all", "link-map", "tablespace-map*" },
	    "failoverd chooses the directories during a restore; see "
	    "failover-backup(7)" },
	{ { "recovery-option", "archive-mode" },
	    "failoverd writes the recovery settings" },
	{ { "archive-missing-retry", "pg-version-force", "beta", "job-retry*" },
	    "pgBackRest's default applies instead of the configured value" },
	{ { "stanza", "type", "repo", "config*" },
	    "pgBackRest ignores this option in a configuration file" },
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
