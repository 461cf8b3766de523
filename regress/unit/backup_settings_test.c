/*
 * backup_settings_test.c - tests that a restored copy has the settings of its
 * backup, except those that could harm the cluster.
 */
/* NOLINTNEXTLINE(bugprone-suspicious-include) */
#include "../../src/bin/failover-backup/copy_settings.c"

#include <sys/stat.h>

#include "host/postgres_setting.h"
#include "lib/directory.h"
#include "tap.h"

const char *mutant;

static char scratch[] = "/tmp/backup_settings_test.XXXXXX";
static struct backup_run test_run = { .dir = "/run/x",
	.conf.node = "n1",
	.pg = { .data_dir = "node", .config_file = "node/postgresql.conf" } };
static struct restored_copy test_copy = { .run = &test_run,
	.port = "1",
	.beside = true,
	.place = { .dir = ".", .pg = { .data_dir = "data", .major = 15 } } };

static void
put_file(const char *path, const char *text)
{
	if (file_write_text(path, text, test_run.errmsg) != 0)
		ok(false, "%s", test_run.errmsg);
}

static void
configure(uint64_t segment_mb)
{
	const struct postgres_control control = { .max_connections = 100,
		.segment_bytes = segment_mb * MB };

	json_decref(test_copy.settings);
	copy_settings_read(&test_copy, &control);
}

static void
expect(const char *name, const char *expected)
{
	char value[256];

	if (copy_settings_write(&test_copy, "ours", NULL) != 0 ||
	    !postgres_find_setting("postgresql.conf", name, NULL, value,
		sizeof(value)))
		snprintf(value, sizeof(value), "(not set)");
	is_text(value, expected, name);
}

static void
test_harmless(void)
{
	put_file("data/postgresql.conf",
	    "Data_Directory = '/live'\r\n"
	    "archive_command = 'cp %p /archive'\n"
	    "listen_addresses = '*'\n"
	    "recovery_end_command = 'rm x'\n"
	    "shared_buffers = 1048576\n"
	    "max_wal_size = '64 GB'\n"
	    "include 'base.conf'\n");
	put_file("data/base.conf",
	    "work_mem = 1MB\napp.text = 'a''b\\\\c\\n\xe4'");
	put_file("data/postgresql.auto.conf",
	    "WORK_MEM = '2MB'\n"
	    "archive_cleanup_command = 'rm y'\n"
	    "max_worker_processes = 8\n");
	configure(16);
	expect("data_directory", "(not set)");
	expect("archive_command", "");
	expect("archive_cleanup_command", "(not set)");
	expect("recovery_end_command", "(not set)");
	expect("listen_addresses", "");
	expect("max_worker_processes", "0");
	expect("shared_buffers", "256MB");
	expect("max_wal_size", "1024MB");
	expect("work_mem", "2MB");
	expect("app.text", "a'b\\c\n\xe4");
	configure(1024);
	expect("min_wal_size", "2048MB");
	expect("max_wal_size", "2048MB");
}

static void
test_sources(void)
{
	put_file("node/postgresql.conf",
	    "timezone = UTC\nwork_mem = 3MB\n"
	    "max_replication_slots = 30\n" LIBRARIES " = 'citus , a'\n");
	configure(16);
	expect("timezone", "UTC");
	expect("work_mem", "2MB");
	put_file("data/" SAVED_SETTINGS, LIBRARIES " = 'a, \"b c\"'\n");
	configure(16);
	expect("timezone", "(not set)");
	expect("max_replication_slots", "30");
	expect(LIBRARIES, "citus,a,\"b c\"");
}

static void
test_log(void)
{
	put_file(COPY_LOG,
	    "FATAL:  could not load library \"/l/citus.so\": x\n");
	ok(copy_log_fix_cause(&test_copy), "a broken library is left out");
	ok(!copy_log_fix_cause(&test_copy), "... once");
	expect(LIBRARIES, "a,\"b c\"");
	put_file(COPY_LOG,
	    "LOG:  invalid value for parameter \"Work_Mem\": \"x\"\n"
	    "FATAL:  configuration file \"x\" contains errors\n");
	ok(copy_log_fix_cause(&test_copy), "an invalid value is left out");
	expect("work_mem", "(not set)");
	ok(strstr(test_copy.notes, "citus") != NULL &&
		strstr(test_copy.notes, "work_mem") != NULL,
	    "both are named");
	put_file(COPY_LOG,
	    "LOG:  restored log file \"000000010000000100000002\" from "
	    "archive\n"
	    "LOG:  last completed transaction was at log time 1970-01-01 "
	    "00:00:07.25-03:30\n");
	ok(copy_log_last_commit_us(&test_copy) == INT64_C(12607250000),
	    "the time of the last commit");
	ok(copy_log_position(&test_copy, 64 * MB).value ==
		UINT64_C(0x108000000),
	    "the position of recovery");
	ok(!copy_log_fix_cause(&test_copy), "other failures are final");
}

int
main(void)
{
	mutant = getenv("MUTANT");
	if (!ok(mkdtemp(scratch) != NULL && chdir(scratch) == 0 &&
		    mkdir("node", 0700) == 0 && mkdir("data", 0700) == 0 &&
		    mkdir("data/" SAVED_DIRECTORY, 0700) == 0,
		"a node and a copy"))
		return done_testing();
	test_harmless();
	test_sources();
	test_log();
	ok(directory_clear(scratch, "*", test_run.errmsg) == 0 &&
		rmdir(scratch) == 0,
	    "removed");
	return done_testing();
}
