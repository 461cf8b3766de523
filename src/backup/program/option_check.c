/*
 * option_check.c - has the installed pgBackRest check the options of a
 * repository.
 *
 * pgBackRest only warns of an unknown option, and checks a value only in the
 * commands that use it.  So a backup is started with a stop file in a private
 * lock directory: it reads all its options and ends before it does anything.
 */
#include "option_check.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "host/postgres_file.h"

/* Exit statuses of pgBackRest. */
#define STATUS_STOPPED		62
#define STATUS_WRONG_HOST	72

#define FIRST_WITH_SFTP	"2.46"
#define UNKNOWN_OPTION	"contains invalid option '"
#define SFTP_HINT	"SFTP needs --option sftp-private-key-file=FILE and " \
			"--option sftp-host-key-hash-type=sha256; see " \
			"failover-backup(7)."

/* Returns the exit status, or -1. */
static int
run_stopped_backup(struct engine *engine)
{
	struct run *run = engine->run;
	char directory[CONF_PATH_MAX], stop_file[CONF_PATH_MAX];
	char lock_path[PATH_SIZE], pg_path[PATH_SIZE];
	const char *const argv[] = { ENGINE, engine->config,
		"--stanza=option-check", lock_path, pg_path, "backup", NULL };

	if (run_scratch(run, "option-check", directory) != 0 ||
	    postgres_path(stop_file, directory, "all.stop", run->errmsg) != 0)
		return -1;
	(void)mkdir(directory, 0700);
	if (postgres_file_show(stop_file, "\n", 0600, run->errmsg) != 0)
		return -1;
	snprintf(lock_path, sizeof(lock_path), "--lock-path=%s", directory);
	snprintf(pg_path, sizeof(pg_path), "--pg1-path=%s", directory);
	return program_run(run, argv, NULL);
}

static int
refuse_unknown(struct run *run, const char *version, const char *name)
{
	char hint[ERRMSG_MAX];
	int len;

	if (strncmp(name, "repo1-", strlen("repo1-")) == 0)
		name += strlen("repo1-");
	len = (int)strcspn(name, "'");
	snprintf(hint, sizeof(hint), "Correct its spelling, or install a newer "
	    "pgBackRest. To drop a stored or adopted option, add --option %.*s=",
	    len < 200 ? len : 200, name);
	return run_refuse(run, hint, "pgBackRest %s does not know the option "
	    "\"%.*s\"", version, len, name);
}

int
option_check(struct engine *engine)
{
	struct run *run = engine->run;
	const bool sftp = strcmp(engine->place.type, "sftp") == 0;
	char version[VERSION_SIZE], cause[ERRMSG_MAX];
	const char *unknown;
	int status;

	if (engine_version(run, version) != 0)
		return -1;
	if (sftp && strverscmp(version, FIRST_WITH_SFTP) < 0)
		return run_refuse(run, "The packages of postgresql.org have the "
		    "newest. " SFTP_HINT, "sftp:// needs pgBackRest "
		    FIRST_WITH_SFTP " or later, and %s has %s", run->conf.node,
		    version);
	status = run_stopped_backup(engine);
	unknown = strstr(run->warnings, UNKNOWN_OPTION);
	if (unknown != NULL)
		return refuse_unknown(run, version,
		    unknown + strlen(UNKNOWN_OPTION));
	/* The other warnings are about a backup that is not taken. */
	run->warnings[0] = '\0';
	if (status == STATUS_STOPPED || status == STATUS_WRONG_HOST)
		return 0;
	if (status < 0)
		return -1;
	memcpy(cause, run->errmsg, sizeof(cause));
	return run_refuse(run, sftp ? SFTP_HINT : "Set an option with --option "
	    "NAME=VALUE, or remove it with --option NAME=", "pgBackRest %s "
	    "refuses the options: %s", version, cause);
}
