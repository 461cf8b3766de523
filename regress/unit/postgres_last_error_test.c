/*
 * postgres_last_error_test.c - tests which log message explains a server's
 * exit, and whether the data or the host is the cause.  The log lines are real
 * PostgreSQL output.
 */
#include "../../src/postgres/postgres_last_error.h"

#include "tap.h"

static struct postgres_last_error words;

static void
read_log(const char *text)
{
	char log[2048];

	snprintf(log, sizeof(log), "%s", text);
	postgres_find_last_error(log, &words);
}

/* Checks whether a single error line is attributed to the host. */
static void
judges(const char *error, bool of_host)
{
	char line[512];

	snprintf(line, sizeof(line),
	    "2026-12-23 UTC [7] FATAL:  %s\n"
	    "2026-12-23 UTC [7] LOCATION:  StartupXLOG, xlog.c:1\n",
	    error);
	read_log(line);
	is_int(postgres_is_host_error(&words, "/data"), of_host, error);
}

static void
test_find(void)
{
	read_log(
	    "[1] LOG:  00000: starting PostgreSQL 15.14 on x86_64\n"
	    "[3] FATAL:  57P03: the database system is starting up\n"
	    "[2] FATAL:  58P01: directory \"/srv/ts\" does not exist\n"
	    "[2] HINT:  Create this directory for the tablespace\n"
	    "[4] FATAL:  57P01: terminating walreceiver process due to\n"
	    "[1] LOG:  00000: startup process (PID 2) exited with exit code 1\n"
	    "[5] FATAL:  42501: permission denied for database \"x\"\n");
	is_text(words.text, "directory \"/srv/ts\" does not exist",
	    "the startup process's error counts");
	is_text(words.code, "58P01", "with its code");
	is_text(words.path, "/srv/ts", "and the place that it names");
	read_log(
	    "FATAL:  58P01: of an earlier start\n"
	    "LOG:  00000: starting PostgreSQL 15.14\n");
	is_text(words.text, "", "what an earlier start said is over");
	read_log(
	    "[1] PANIC:  could not locate a valid checkpoint record\n"
	    "[1] LOG:  startup process (PID 2) was terminated by signal 6\n"
	    "[3] FATAL:  another\n");
	is_text(words.text, "could not locate a valid checkpoint record",
	    "a PANIC comes first");
	is_text(words.code, "", "without a code");
	is_int(postgres_is_host_error(&words, "/data"), false,
	    "... nobody knows, and it is not for the host");
	read_log(
	    "FATAL:  42501: could not access status of transaction 733\n"
	    "DETAIL:  Could not open file \"pg_xact/0000\": Permission "
	    "denied.\n");
	is_text(words.text,
	    "could not access status of transaction 733: Could not open file "
	    "\"pg_xact/0000\": Permission denied.",
	    "the detail says why");
	read_log(
	    "LOG:  00000: startup process (PID 2) was terminated by signal 9: "
	    "Killed\n");
	is_int(postgres_is_host_error(&words, "/data"), true,
	    "killed: for want of memory, or by somebody");
	read_log(
	    "LOG:  00000: startup process (PID 2) was terminated by signal 11: "
	    "Segmentation fault\n");
	is_int(postgres_is_host_error(&words, "/data"), false, "crashed");
}

int
main(void)
{
	test_find();
	judges("58P01: directory \"/srv/ts\" does not exist", true);
	judges("58P01: could not open file \"/database/x\": No such file",
	    true);
	judges("58P01: could not access file \"my_rmgr\": No such file", true);
	judges(
	    "42501: could not open file \"global/pg_filenode.map\": Permission "
	    "denied",
	    true);
	judges(
	    "53100: could not write to file \"pg_wal/xlogtemp.7\": No space "
	    "left on device",
	    true);
	judges("53200: out of memory", true);
	judges("58030: could not read file \"base/1/1259\": Input/output error",
	    true);
	judges(
	    "22023: recovery aborted because of insufficient parameter "
	    "settings",
	    true);
	judges("XX000: could not load /state/pg_hba.conf", true);
	judges("XX000: could not load library \"/lib/x.so\": no symbol", true);
	judges("XX000: resource manager with ID 128 not registered", true);
	judges("58P01: could not open file \"pg_xact/0000\": No such file",
	    false);
	judges(
	    "58P01: could not open file \"/data/global/pg_control\": No such "
	    "file",
	    false);
	judges("XX001: invalid page in block 7 of relation base/1/1259", false);
	judges("XX000: could not access status of transaction 733", false);
	judges(
	    "XX000: requested timeline 3 is not a child of this server's "
	    "history",
	    false);
	return done_testing();
}
