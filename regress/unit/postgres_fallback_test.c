/*
 * postgres_fallback_test.c - tests which configuration PostgreSQL is started with
 * when it rejects its own files.  A script stands in for PostgreSQL, and
 * rejects any file that contains the word WRONG.
 */
#include "postgres/postgres_fallback.h"

#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "lib/directory.h"
#include "lib/file.h"
#include "postgres/postgres.h"
#include "tap.h"

static struct postgres pg, started;
static char scratch[] = "/tmp/good_test.XXXXXX";
static char words[TEXT_MAX_LEN + 1], errmsg[ERRMSG_MAX];

static const char program[] =
    "#!/bin/sh\n"
    "# -D DATA -c config_file=FILE -C data_directory\n"
    "file=${4#config_file=}\n"
    "for f in \"$file\" $(sed -n \"s/^include '\\(.*\\)'.*/\\1/p\" \"$file\") "
    "\"$2/postgresql.auto.conf\"; do\n"
    "	if grep -q WRONG \"$f\"; then\n"
    "		echo \"2026-01-01 UTC [1] LOG:  syntax error in file $f\" >&2\n"
    "		exit 1\n"
    "	fi\n"
    "done\n";

static char *
at(const char *name)
{
	static char paths[4][CONF_PATH_MAX];
	static unsigned next;
	char *path = paths[next++ % 4];

	snprintf(path, CONF_PATH_MAX, "%s/%s", scratch, name);
	return path;
}

static void
put(const char *name, const char *text)
{
	FILE *file = fopen(at(name), "w");

	if (file == NULL || fputs(text, file) < 0 || fclose(file) != 0) {
		printf("Bail out! could not write %s\n", name);
		exit(1);
	}
}

static bool
has(const char *name, const char *text)
{
	char *whole;
	bool found;

	if (file_load(at(name), &whole, errmsg) != 0)
		return false;
	found = strstr(whole, text) != NULL;
	free(whole);
	return found;
}

static void
make(void)
{
	if (mkdtemp(scratch) == NULL) {
		printf("Bail out! no scratch directory\n");
		exit(1);
	}
	mkdir(at("data"), 0700);
	mkdir(at("state"), 0700);
	mkdir(at("state/markers"), 0700);
	snprintf(pg.data_dir, sizeof(pg.data_dir), "%s", at("data"));
	snprintf(pg.state_dir, sizeof(pg.state_dir), "%s", at("state"));
	snprintf(pg.bin_dir, sizeof(pg.bin_dir), "%s", scratch);
	snprintf(pg.log_file, sizeof(pg.log_file), "%s", at("log"));
	snprintf(pg.config_file, sizeof(pg.config_file), "%s", at("user.conf"));
	snprintf(pg.owned_file, sizeof(pg.owned_file), "%s",
	    at("state/owned.conf"));
	put("postgres", program);
	chmod(at("postgres"), 0755);
	put("state/owned.conf", "port = 5432\n");
	put("user.conf", "work_mem = '8MB'\ninclude 'more.conf'\n");
	put("more.conf", "a = 1\n");
	put("data/postgresql.auto.conf", "b = 1\n");
}

static const char *
pick(void)
{
	is_int(postgres_pick_conf(&pg, 0, &started, words, sizeof(words),
		   errmsg),
	    0, "a choice");
	return started.config_file;
}

static void
keep(int64_t asked_us)
{
	is_int(postgres_keep_conf(&pg, "work_mem = '8MB'\n", true, asked_us,
		   errmsg),
	    0, "what it runs with is kept");
}

static void
test_broken(void)
{
	put("user.conf", "WRONG\n");
	is_text(pick(), pg.config_file,
	    "nothing was kept: PostgreSQL says what is wrong");
	is_int(postgres_fall_back_conf(&pg, pg.config_file, errmsg), -1,
	    "... and no start would help one that runs");
	put("user.conf", "work_mem = '8MB'\ninclude 'more.conf'\n");
	keep((time(NULL) - 60) * INT64_C(1000000));
	ok(access(at("state/kept.conf"), F_OK) != 0,
	    "not while the files have changed since it was asked");
	keep((time(NULL) + 60) * INT64_C(1000000));
	ok(has("state/kept.conf", "work_mem = '8MB'"), "then it is");
	is_text(pick(), pg.config_file, "right files are in force");
	is_text(words, "", "... and nothing is said");

	put("more.conf", "WRONG\n");
	put("user.conf", "WRONG\n");
	is_text(pick(), at("state/started.conf"), "wrong ones are not");
	ok(has("state/started.conf", "kept.conf'") &&
		has("state/started.conf", "owned.conf'"),
	    "what was kept is, and ours behind it");
	ok(strstr(words, "syntax error in file") == words, "why: %s", words);
	is_int(postgres_fall_back_conf(&pg, pg.config_file, errmsg), 1,
	    "one that runs with them has to be started again for that");
	is_int(postgres_fall_back_conf(&pg, at("state/started.conf"), errmsg),
	    0, "... but for one that was before");
	is_int(postgres_return_conf(&pg, words, sizeof(words), errmsg), 1,
	    "they are not right yet");
	ok(strstr(words, "user.conf") != NULL, "which: %s", words);
	put("user.conf", "work_mem = '9MB'\n");
	is_int(postgres_return_conf(&pg, words, sizeof(words), errmsg), 0,
	    "they are right again");
	ok(has("state/started.conf", "user.conf'") &&
		!has("state/started.conf", "kept.conf'"),
	    "... and followed");
	is_text(pick(), pg.config_file, "... and in force at the next start");
}

static void
test_system(void)
{
	put("data/postgresql.auto.conf", "WRONG\n");
	is_text(pick(), pg.config_file, "ALTER SYSTEM alone was wrong");
	ok(has("data/postgresql.auto.conf", "b = 1") &&
		has("data/postgresql.auto.conf.refused", "WRONG"),
	    "the one of before is there, the other beside it");
}

static void
test_gone(void)
{
	is_int(postgres_restore_conf(&pg, errmsg), 0, "a file that is there");
	ok(has("user.conf", "9MB"), "... stays as it is");
	unlink(at("user.conf"));
	is_int(postgres_restore_conf(&pg, errmsg), 0, "one that is gone");
	ok(has("user.conf", "work_mem = '8MB'"), "... is made again");
	unlink(at("user.conf"));
	ok(symlink("nowhere", at("user.conf")) == 0 &&
		postgres_restore_conf(&pg, errmsg) == 0 &&
		has("user.conf", "work_mem = '8MB'"),
	    "so is a link to nowhere");
}

/* PostgreSQL is asked to stop before it reads the data. */
static void
test_stopped(void)
{
	put("user.conf", "max_connections = 123\n");
	is_text(pick(), pg.config_file, "new files are tried");
	is_int(postgres_forget_attempt(&pg, errmsg), 0, "a requested stop");
	is_int(postgres_forget_attempt(&pg, errmsg), 0, "... and another");
	is_text(pick(), pg.config_file, "... do not count against them");
	is_text(pick(), at("state/started.conf"), "an exit of its own does");
}

/* PostgreSQL accepts the files, but exits before it reads the data. */
static void
test_refused(void)
{
	put("user.conf", "shared_preload_libraries = 'none'\n");
	is_text(pick(), pg.config_file, "nothing is known against them");
	put("log", "x FATAL:  could not access file \"none\"\n");
	is_text(pick(), at("state/started.conf"), "it has ended with them");
	is_text(words, "could not access file \"none\"", "... for this");
	is_int(postgres_return_conf(&pg, words, sizeof(words), errmsg), 1,
	    "as they are they are not tried while it runs");
	is_text(words, "could not access file \"none\"", "... nor forgotten");
	put("data/postmaster.opts", "postgres\n");
	is_text(pick(), pg.config_file, "with the next restart they are");
	put("user.conf", "work_mem = '8MB'\n");
	is_int(postgres_return_conf(&pg, words, sizeof(words), errmsg), 0,
	    "and so are others at once");
}

/* "postgres -C" accepts all of these files. */
static void
test_log_file(void)
{
	put("user.conf", "log_directory = 'no/such'\n");
	is_text(pick(), pg.config_file, "an unused log_directory is no error");
	put("user.conf", "logging_collector = on\nlog_directory = 'new/'\n");
	is_text(pick(), pg.config_file, "PostgreSQL creates one directory");
	put("user.conf", "logging_collector = on\nlog_directory = 'no/such'\n");
	is_text(pick(), at("state/started.conf"), "but not its parent");
	put("user.conf", "logging_collector = on\nlog_filename = '%Y/log'\n");
	is_text(pick(), at("state/started.conf"), "nor one in log_filename");
}

int
main(void)
{
	make();
	test_broken();
	test_system();
	test_gone();
	test_stopped();
	test_refused();
	test_log_file();
	ok(entry_remove(scratch, NULL) == 0, "cleared up");
	return done_testing();
}
