/*
 * file_record_test.c - which changes to a stopped server's files raise a doubt.
 *
 * The files are real.  This process plays the server and its guard, and a script
 * plays pg_controldata.
 */
#include "postgres/file_record.h"

#include <fcntl.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include "../../src/postgres/data/file_survey.h"
#include "core/shorten.h"
#include "lib/directory.h"
#include "lib/fail.h"
#include "lib/json_text.h"
#include "lib/marker.h"
#include "tap.h"

#ifdef MUTANTS
const char *mutant;
#endif

#define SPACE  "space/PG_15_202209061"
#define SECOND INT64_C(1000000000)

enum ending {
	STOPPED,
	CRASHED,
	POWER_CUT
};

static struct postgres pg = { .major = 15 };
static char top[] = "/var/tmp/file_record_test.XXXXXX", errmsg[ERRMSG_MAX];
static struct file_verdict verdict;

static void
must(int result)
{
	if (result != 0)
		abort();
}

/* Runs in the top directory. */
static void
shell(const char *command)
{
	/* NOLINTNEXTLINE(cert-env33-c, bugprone-command-processor) */
	must(system(PATH_FORMAT("cd %s && %s", top, command)));
}

static int64_t
now_ns(void)
{
	struct timespec now;

	clock_gettime(CLOCK_REALTIME, &now);
	return timespec_ns(now);
}

/* The times of files advance in ticks. */
static void
await_file_time(int64_t at_ns)
{
	const char *path = PATH_JOIN(top, "state");
	struct stat st;

	do
		must(utimensat(AT_FDCWD, path, NULL, 0) | stat(path, &st));
	while (timespec_ns(st.st_mtim) <= at_ns);
}

static void
set_alive(int64_t at_ns, bool has_ended)
{
	must(marker_write(pg.state_dir, MARKER_ALIVE,
	    PATH_FORMAT("%lld %d\n", (long long)at_ns, has_ended), errmsg));
}

static void
checkpoint(const char *state)
{
	await_file_time(now_ns());
	shell(
	    PATH_FORMAT("echo '%s' >data/global/pg_control && "
			"echo row >>data/base/5/16384 && "
			"echo row >>" SPACE "/5/16390",
		state));
}

/* The copy is from before the last checkpoint. */
static void
run_server(enum ending ending)
{
	shell(
	    "rm -rf data space copy state/markers && mkdir -p copy "
	    "data/global data/base/5 data/pg_wal data/pg_xact "
	    "data/pg_tblspc " SPACE
	    "/5 && ln -s ../../space data/pg_tblspc/16389 && "
	    "touch data/pg_xact/0000 data/base/5/1259");
	checkpoint("in production");
	must(file_record_begin(&pg, &(struct file_verdict){ 0 }, errmsg));
	must(chdir(pg.data_dir));
	shell(PATH_FORMAT("echo %d >data/postmaster.pid", (int)getpid()));
	must(file_record_stamp(&pg, errmsg));
	shell("cp -a data space copy");
	checkpoint("in production");
	must(file_record_stamp(&pg, errmsg));
	if (ending == STOPPED) {
		checkpoint("shut down");
		shell("rm data/postmaster.pid");
	}
	must(chdir(top));
	/* A file whose two times are close together counts as written. */
	await_file_time(now_ns() + SECOND / 10);
	set_alive(now_ns(), ending != POWER_CUT);
	if (ending != POWER_CUT)
		must(!file_record_examine(&pg, FILES_ONLY_RECORD, &verdict));
	await_file_time(now_ns());
}

static enum doubt_kind
examine(void)
{
	must(!file_record_examine(&pg, FILES_EXAMINE, &verdict));
	return verdict.doubt.kind;
}

static void
change_record(const char *key, json_t *value)
{
	const char *path = MARKER_PATH(pg.state_dir, MARKER_FILES);
	json_t *record = json_load_file(path, 0, NULL);

	must(json_object_set_new(record, key, value));
	must(json_dump_file(record, path, 0));
	json_decref(record);
}

/* clang-format off */
static const struct {
	const char *what, *command;
	enum doubt_kind after_stop, after_power_cut;
} changes[] = {
	{ "nothing", "true", DOUBT_NONE, DOUBT_NONE },
	{ "an archive and an edited configuration",
	    "tar cf copy/tar data && echo >>data/postgresql.conf",
	    DOUBT_NONE, DOUBT_NONE },
	{ "old WAL is removed", "touch data/pg_wal/1 && rm data/pg_wal/1",
	    DOUBT_NONE, DOUBT_NONE },
	{ "chmod -R", "chmod -R g+r data space", DOUBT_NONE, DOUBT_TOUCHED },
	{ "a move by cp -a", "cp -a data new && rm -r data && mv new data",
	    DOUBT_NONE, DOUBT_TOUCHED },
	{ "an older file, copied in place", "cp -p copy/data/base/5/16384 data/base/5",
	    DOUBT_CHANGED, DOUBT_CHANGED },
	{ "a write that keeps the size and the time",
	    "cp -p data/base/5/16384 good && printf x | dd of=data/base/5/16384 "
	    "conv=notrunc status=none && touch -r good data/base/5/16384",
	    DOUBT_CHANGED, DOUBT_CHANGED },
	{ "hard links to all files", "cp -al data space copy/data/base",
	    DOUBT_NONE, DOUBT_CHANGED },
	{ "an older directory", "rm -r data/base/5 && cp -a copy/data/base/5 data/base",
	    DOUBT_CHANGED, DOUBT_CHANGED },
	{ "an older tablespace", "rm -r space && mv copy/space .",
	    DOUBT_CHANGED, DOUBT_CHANGED },
	{ "an older WAL disk", "rm -r data/pg_wal && mv copy/data/pg_wal data",
	    DOUBT_CHANGED, DOUBT_CHANGED },
	{ "an older data disk", "rm -r data && mv copy/data .",
	    DOUBT_CHANGED, DOUBT_CHANGED },
	{ "pg_resetwal", "rm -f data/postmaster.pid && "
	    "echo 'shut down' >data/global/pg_control", DOUBT_RUN, DOUBT_RUN },
};
/* clang-format on */

static void
test_changes(void)
{
	for (size_t i = 0; i < sizeof(changes) / sizeof(changes[0]); i++) {
		run_server(STOPPED);
		shell(changes[i].command);
		is_int(examine(), changes[i].after_stop,
		    PATH_FORMAT("after a stop: %s", changes[i].what));
		run_server(POWER_CUT);
		shell(changes[i].command);
		is_int(examine(), changes[i].after_power_cut,
		    "... and after a power cut");
	}
}

static void
test_times(void)
{
	run_server(POWER_CUT);
	shell("echo row >>data/base/5/16384");
	is_int(examine(), DOUBT_NONE,
	    "a server may write just after its last sign of life");

	run_server(POWER_CUT);
	change_record("time", json_integer(now_ns() - 10 * SECOND));
	set_alive(now_ns() - 5 * SECOND, false);
	shell(
	    "touch -d '1 minute ago' data/postmaster.pid && "
	    "echo 'in production' >data/global/pg_control");
	is_int(examine(), DOUBT_CHANGED, "... but not for seconds");
	change_record("boot", json_string("another"));
	is_int(examine(), DOUBT_NONE,
	    "... unless the host lost that sign in a power cut");

	run_server(POWER_CUT);
	shell("touch -d tomorrow data/base/5/16384");
	set_alive(now_ns(), false);
	is_int(examine(), DOUBT_NONE, "a clock that was set back is no change");

	run_server(STOPPED);
	shell("echo row >>data/base/5/16384");
	set_alive(now_ns() + 3600 * SECOND, true);
	is_int(examine(), DOUBT_CHANGED, "... and hides none after a stop");

	run_server(STOPPED);
	shell("echo row >>data/base/5/16384");
	must(!file_record_examine(&pg, FILES_SKIP, &verdict));
	is_int(verdict.doubt.kind, DOUBT_NONE,
	    "a restart does not wait for an examination");
	await_file_time(now_ns() + SECOND / 10);
	checkpoint("shut down");
	must(!file_record_examine(&pg, FILES_SKIP, &verdict));
	is_int(verdict.doubt.kind, DOUBT_RUN, "... unless pg_control is newer");

	run_server(CRASHED);
	change_record("digest", json_integer(1));
	is_int(examine(), DOUBT_NONE, "a power cut may follow a crash");
	shell("cp -p copy/data/base/5/16384 data/base/5");
	is_int(examine(), DOUBT_CHANGED, "... but no older file");
}

static void
test_life_of_doubt(void)
{
	run_server(STOPPED);
	shell("mv data/base/5 copy/5");
	is_int(examine(), DOUBT_CHANGED, "a directory is removed");
	is_int(examine(), DOUBT_CHANGED, "... which a second look finds too");
	shell("mv copy/5 data/base");
	is_int(examine(), DOUBT_NONE, "the doubt ends when it is back");

	shell("rm data/pg_xact/0000");
	examine();
	must(file_record_begin(&pg, &verdict, errmsg));
	is_int(examine(), DOUBT_CHANGED, "a start does not end a doubt");
	must(file_record_forget(pg.state_dir, errmsg));
	is_int(examine(), DOUBT_NONE, "files without a record are trusted");

	run_server(STOPPED);
	shell("echo garbage >state/markers/files");
	is_int(examine(), DOUBT_TOUCHED, "a damaged record proves nothing");

	run_server(STOPPED);
	shell("rm -r " SPACE);
	ok(examine() == DOUBT_NONE && verdict.is_unreadable,
	    "a missing disk is awaited");

	run_server(STOPPED);
	shell("rm -r state/markers && ln -s markers state/markers");
	ok(examine() == DOUBT_NONE && verdict.is_unreadable,
	    "a record that cannot be read is awaited");
}

static void
test_moved(void)
{
	run_server(STOPPED);
	examine();
	is_int(marker_exists(pg.state_dir, MARKER_UNPROVED, errmsg), 0,
	    "a clean stop is no cause to compare the pages");
	shell("cp -a data new && rm -r data && mv new data");
	examine();
	is_int(marker_exists(pg.state_dir, MARKER_UNPROVED, errmsg), 1,
	    "a move of all files is, because it could hide a change");
}

static void
test_temporary_tablespace(void)
{
	run_server(POWER_CUT);
	shell(
	    "echo 'temp_tablespaces = other' >data/postgresql.auto.conf && "
	    "rm -r " SPACE " && mkdir " SPACE " && chmod 700 " SPACE);
	is_int(examine(), DOUBT_NONE,
	    "a tablespace for temporary files may be made anew");
}

/* Returns true if the change under a running server has the pages compared. */
static bool
is_compared_after(const char *command)
{
	run_server(POWER_CUT);
	shell("touch data/global/pg_control");
	must(chdir(pg.data_dir));
	must(file_record_stamp(&pg, errmsg));
	await_file_time(now_ns());
	shell(command);
	must(file_record_stamp(&pg, errmsg));
	must(chdir(top));
	return marker_exists(pg.state_dir, MARKER_UNPROVED, errmsg) == 1;
}

static void
test_running(void)
{
	ok(!is_compared_after("mkdir " SPACE "/6 && touch " SPACE "/6/16400"),
	    "a new database in a tablespace is no cause to compare");
	ok(is_compared_after("rm -r " SPACE " && mkdir -p " SPACE
			     "/5 && touch " SPACE "/5/16390"),
	    "a directory that replay has made anew is");
	ok(is_compared_after("mv space gone && mv copy/space . && rm -r gone"),
	    "... and so is an older one");
}

int
main(void)
{
#ifdef MUTANTS
	mutant = getenv("MUTANT");
#endif
	must(mkdtemp(top) == NULL);
	shorten_copy(pg.bin_dir, sizeof(pg.bin_dir), top);
	shorten_format(pg.data_dir, sizeof(pg.data_dir), "%s/data", top);
	shorten_format(pg.state_dir, sizeof(pg.state_dir), "%s/state", top);
	must(directory_make(pg.state_dir, 0700, errmsg));
	must(file_replace(PATH_JOIN(top, "pg_controldata"),
	    "#!/bin/sh\n"
	    "echo 'Database system identifier: 7'\n"
	    "echo 'Catalog version number: 202209061'\n"
	    "echo \"Database cluster state: $(cat $2/global/pg_control)\"\n",
	    0700, errmsg));
	test_changes();
	test_times();
	test_life_of_doubt();
	test_moved();
	test_temporary_tablespace();
	test_running();
	(void)entry_remove(top, errmsg);
	return done_testing();
}
