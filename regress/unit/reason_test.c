/*
 * reason_test.c - tests which part of a program's output explains its failure.
 */
#include "lib/reason.h"

#include "tap.h"

static const struct {
	const char *name, *output, *reason;
} cases[] = {
	{ "no output", NULL, "" },
	{ "the last line of an unknown program", "one\r\ntwo\n\n", "two" },
	{ "an indented line alone", "  no room\n", "no room" },
	{ "a syntax error has no label", "x.conf:5: syntax error: no value\n",
	    "x.conf:5: syntax error: no value" },
	{ "a token of postgresql.conf is left out",
	    "LOG:  syntax error in file \"a\" line 5, near token \"hush\"\n"
	    "FATAL:  configuration file \"a\" contains errors\n",
	    "syntax error in file \"a\" line 5" },
	{ "the first error of a client program",
	    "pg_basebackup: error: could not write: No space left on device\n"
	    "pg_basebackup: error: background process terminated\n"
	    "pg_basebackup: removing data directory\n",
	    "could not write: No space left on device" },
	{ "libpq without its advice",
	    "connection to server failed: Connection refused\n"
	    "\tIs the server running on that host?\n",
	    "connection to server failed: Connection refused" },
	{ "a refused login",
	    "connection to server failed: FATAL:  53300: too many clients\n"
	    "LOCATION:  InitProcess, proc.c:359\n",
	    "too many clients" },
	{ "libpq's attempt with TLS counts, and not that without",
	    "failed: FATAL:  28P01: wrong password\nfailed: FATAL:  28000: no "
	    "entry\n",
	    "wrong password" },
	{ "a translated label", "FEHLER:  42704: kein Slot\nLINE 1: x\n",
	    "kein Slot" },
	{ "pgBackRest with its second line, but no hint",
	    "P00  ERROR: [103]: unable to find a valid repository:\n"
	    "            repo1: [FileOpenError] Permission denied\n"
	    "            HINT: has a stanza-create been performed?\n"
	    "P00   INFO: archive-push command end: aborted with exception\n",
	    "unable to find a valid repository: repo1: [FileOpenError] "
	    "Permission denied" },
	{ "pgBackRest only warns of the cause",
	    "WARN: unable to check pg2: ERROR:  cannot use serializable mode\n"
	    "ERROR: [056]: unable to find standby cluster\n",
	    "unable to find standby cluster: unable to check pg2: ERROR:  "
	    "cannot use serializable mode" },
	{ "an invalid setting",
	    "LOG:  skipping missing configuration file \"a\"\n"
	    "LOG:  invalid value for parameter \"work_mem\": \"x\"\n"
	    "LOG:  invalid value for parameter \"port\": \"y\"\n"
	    "FATAL:  configuration file \"b\" contains errors\n",
	    "invalid value for parameter \"work_mem\": \"x\"" },
	{ "an invalid rule",
	    "LOG:  listening on Unix socket \"s\"\n"
	    "LOG:  hostssl record cannot match because SSL is disabled\n"
	    "LOG:  invalid authentication method \"x\"\n"
	    "CONTEXT:  line 3 of configuration file \"h\"\n"
	    "FATAL:  could not load pg_hba.conf\n"
	    "LOG:  database system is shut down\n",
	    "could not load pg_hba.conf: invalid authentication method \"x\": "
	    "line 3 of configuration file \"h\"" },
	{ "a failed restore_command",
	    "ERROR: [042]: unable to get 0001:\n       zlib threw error\n"
	    "FATAL:  could not restore file \"0001\"\n",
	    "could not restore file \"0001\": unable to get 0001: zlib threw "
	    "error" },
	{ "a statement that quotes a label",
	    "   [1] FATAL:  no room\n   [2] STATEMENT:  SELECT 'PANIC: a',\n"
	    "\t'PANIC:  b'\n",
	    "no room" },
	{ "a crash of recovery, after an earlier start",
	    "PANIC:  old\nLOG:  starting PostgreSQL 15.14\n"
	    "LOG:  startup process (PID 2) was terminated by signal 11\n"
	    "LOG:  database system is shut down\n",
	    "startup process (PID 2) was terminated by signal 11" },
};

#define FAILED                                                                 \
	"[7] LOG:  archive command failed with exit code 1\n"                  \
	"[7] DETAIL:  The failed archive command was: KEY=secret push\n"

static void
archiver_says(const char *log, const char *reason, const char *name)
{
	char text[ERRMSG_MAX];

	is_text(reason_of_archiver(log, text, sizeof(text)), reason, name);
}

int
main(void)
{
	char text[ERRMSG_MAX];

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
		is_text(reason_find(cases[i].output, text, sizeof(text)),
		    cases[i].reason, cases[i].name);
	archiver_says("cp: old\n" FAILED
		      "cp: new\n[8] ERROR:  no table\n"
		      "[8] STATEMENT:  SELECT\n\tprivate\n" FAILED "later\n",
	    "cp: new",
	    "the last failure of archive_command, among other sessions");
	archiver_says("cp: of a restore\n[1] LOG:  ready\n" FAILED,
	    "archive command failed with exit code 1", "a silent command");
	archiver_says(
	    "P00  ERROR: [103]: no repository:\n       repo1: gone\n"
	    "P00   INFO: aborted\n" FAILED,
	    "no repository: repo1: gone", "pgBackRest as the command");
	archiver_says(
	    "sh: 1: push: not found\n"
	    "FATAL:  XX000: archive command failed with exit code 127\n",
	    "sh: 1: push: not found", "a command that ends the archiver");
	archiver_says("x\nLOG:  statement: archive command failed\n", "",
	    "no failure");
	return done_testing();
}
