/*
 * saving_test.c - no edit is lost when a user saves a file while the agent is
 * changing it.
 *
 * This program plays the editor.  It acts when the code under test sleeps, or
 * just before or after that code exchanges two files; see nanosleep() and
 * renameat2() below.
 */
#include "lib/file_shared.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "../../src/execute/tasks/work_internal.h"
#include "../../src/membership/authorized.h"
#include "host/postgres_setting.h"
#include "lib/directory.h"
#include "lib/file.h"
#include "postgres/postgres.h"
#include "postgres/postgres_fallback.h"
#include "tap.h"

#define CONF	"postgresql.conf"
#define INCLUDE "include 'owned.conf'\t" POSTGRES_INCLUDE_MARK "\n"
#define OLD_KEY "ssh-ed25519 0123456789012345678901234567890123456789old"
#define NEW_KEY "ssh-ed25519 0123456789012345678901234567890123456789new"

const char *mutant;

static char dir[] = "/tmp/saving_test.XXXXXX";
static char errmsg[ERRMSG_MAX], changes[4096];
static struct postgres pg;

/* ---- the editor ---- */

static const char *edited, *rest; /* the file, and its unsaved text */
static int editor = -1;
static void (*at_pause)(void), (*before_exchange)(void),
    (*after_exchange)(void);
static unsigned pauses;
static bool cannot_exchange;

static void
once(void (**hook)(void))
{
	void (*act)(void) = *hook;

	*hook = NULL;
	if (act != NULL)
		act();
}

int
nanosleep(const struct timespec *pause, struct timespec *left)
{
	pauses++;
	once(&at_pause);
	return clock_nanosleep(CLOCK_MONOTONIC, 0, pause, left);
}

/*
 * Fakes the time, so that an emptied or removed file looks freshly changed
 * however slow this machine is.
 */
int
clock_gettime(clockid_t clock, struct timespec *now)
{
	struct stat st;

	if (clock != CLOCK_REALTIME || at_pause == NULL || editor >= 0 ||
	    (stat(edited, &st) != 0 && stat(".", &st) != 0))
		return (int)syscall(SYS_clock_gettime, clock, now);
	*now = st.st_mtim;
	return 0;
}

int
renameat2(int from_dir, const char *from, int to_dir, const char *to,
    unsigned flags)
{
	int result;

	if (cannot_exchange) {
		errno = EINVAL;
		return -1;
	}
	once(&before_exchange);
	result = (int)syscall(SYS_renameat2, from_dir, from, to_dir, to, flags);
	if (result == 0)
		once(&after_exchange);
	return result;
}

static void
must(bool good)
{
	if (good)
		return;
	printf("Bail out! %s: %s\n", edited, strerror(errno));
	exit(1);
}

/* Starts a save that can be detected only by its open file descriptor. */
static void
begin(const char *name, const char *first, const char *second)
{
	const struct timespec long_ago[2] = { { 1, 0 }, { 1, 0 } };

	edited = name;
	rest = second;
	editor = open(name, O_WRONLY | O_CREAT | O_TRUNC, 0600);
	must(editor >= 0 && file_write_all(editor, first, strlen(first)) == 0 &&
	    futimens(editor, long_ago) == 0);
}

static void
finish(void)
{
	if (editor < 0)
		editor = open(edited, O_WRONLY | O_CREAT | O_APPEND, 0600);
	must(editor >= 0 && file_write_all(editor, rest, strlen(rest)) == 0 &&
	    close(editor) == 0);
	editor = -1;
}

/* Writes a file with an old modification time.  finish() appends to it. */
static void
put(const char *name, const char *text, const char *later)
{
	begin(name, text, "");
	finish();
	rest = later;
}

static void
open_to_append(void)
{
	editor = open(edited, O_WRONLY | O_APPEND);
}

static void
save_by_rename(void)
{
	must(file_write_text(edited, rest, errmsg) == 0);
}

static void
rename_away(void)
{
	must(rename(edited, "backup~") == 0);
}

static const char *
get(const char *name)
{
	static char text[8192];

	return file_read_text(name, text, sizeof(text), errmsg) == 0 ?
	    text :
	    "no file";
}

/* ---- a file and its replacement ---- */

static int
replace(const char *was)
{
	return file_replace_saved("file", was, "ours\n", 0600, errmsg);
}

static void
test_look(void)
{
	const struct timespec far_ahead[2] = { { 0, UTIME_OMIT },
		{ time(NULL) + 3600, 0 } };

	put("file", "a\n", "");
	put("file.tmp", "a tool's\n", "");
	is_int(replace("b\n"), FILE_BEING_SAVED, "changed since it was read");
	is_int(replace("a"), FILE_BEING_SAVED, "grown");
	is_int(replace("a\nb\n"), FILE_BEING_SAVED, "cut");
	is_int(replace(NULL), FILE_BEING_SAVED, "created");
	is_int(replace("a\n"), 0, "as it was read");
	is_text(get("file"), "ours\n", "... it is replaced");
	is_text(get("file.tmp"), "a tool's\n", "... and file.tmp is not ours");

	begin("file", "a\n", "");
	is_int(replace("a\n"), FILE_BEING_SAVED, "open for writing");
	finish();
	must(utimensat(AT_FDCWD, "file", far_ahead, 0) == 0);
	cannot_exchange = true;
	is_int(replace("a\n"), 0, "another clock, another file system");
	is_text(get("file"), "ours\n", "... it is replaced");
	cannot_exchange = false;
}

/*
 * Lets the editor act during a replacement, which must fail.  Returns the
 * file's contents after the editor has finished.
 */
static const char *
crossed_by(void (*act)(void))
{
	put("file", "a\n", "b\n");
	before_exchange = act;
	if (replace("a\n") != FILE_BEING_SAVED)
		return "replaced";
	if (editor >= 0)
		finish();
	return get("file");
}

static void
test_last_moment(void)
{
	const char *text;

	text = crossed_by(finish);
	is_text(text, "a\nb\n", "written to after the last look");
	text = crossed_by(open_to_append);
	is_text(text, "a\nb\n", "opened then, and written to much later");
	text = crossed_by(save_by_rename);
	is_text(text, "b\n", "replaced then");
	text = crossed_by(rename_away);
	is_text(text, "no file", "renamed away then: the name stays free");
	is_text(get("file.failoverd-new"), "no file", "nothing of ours stays");

	put("file", "a\n", "b\n");
	before_exchange = after_exchange = finish;
	ok(replace("a\n") == -1 && strstr(errmsg, "file.failoverd-crossed"),
	    "the old and the new one are written to: %s", errmsg);
	is_text(get("file"), "a\nb\n", "the one save is there");
	is_text(get("file.failoverd-crossed"), "ours\nb\n", "so is the other");
}

/* ---- the files that the agent changes ---- */

static void
taken_over(const char *what)
{
	at_pause = finish;
	(void)unlink(CONF ".before-failoverd");
	ok(postgres_take_over(&pg, false, changes, sizeof(changes), errmsg) ==
		    0 &&
		at_pause == NULL,
	    "%s is waited for", what);
	is_text(get(CONF), "a = 1\nb = 2\n" INCLUDE, "... all of it is there");
	is_text(get(CONF ".before-failoverd"), "a = 1\nb = 2\n",
	    "... and in the copy");
	ok(strchr(changes, '\n') == strrchr(changes, '\n'), "... said once");
}

static void
test_take_over(void)
{
	begin(CONF, "", "a = 1\nb = 2\n");
	taken_over("an emptied postgresql.conf");
	begin(CONF, "a = 1\nb", " = 2\n");
	taken_over("a half written one");
	put(CONF, "", "a = 1\nb = 2\n");
	taken_over("one that was emptied and closed");
	rename_away();
	taken_over("one that was renamed away");

	pauses = 0;
	begin(CONF, "a = 1\n" INCLUDE, "");
	ok(postgres_take_over(&pg, false, changes, sizeof(changes), errmsg) ==
		    0 &&
		pauses == 0,
	    "one that needs no change is not");
	finish();

	begin("postgresql.auto.conf", "port = 1\n", "a = 1\n");
	at_pause = finish;
	(void)postgres_take_over(&pg, false, changes, sizeof(changes), errmsg);
	is_text(get("postgresql.auto.conf"), "a = 1\n", "postgresql.auto.conf");

	begin(CONF, "a = 1\n", INCLUDE "b = 2\n");
	at_pause = finish;
	is_int(postgres_give_back(&pg, changes, sizeof(changes), errmsg), 0,
	    "given back during a save");
	is_text(get(CONF), "a = 1\nb = 2\n", "... only the include is gone");
}

static void
test_rewrite(void)
{
	static struct promotion_work promotion;
	static const struct files files = { .self_name = "n1",
		.hba_stands = true };

	begin(CONF, "a = 1\n", "b = 2\n");
	ok(work_rewrite(&pg, &files, errmsg) == -1 &&
		strstr(errmsg, "is being written") != NULL,
	    "a primary does not load half a file");
	must(postgres_set_standby(&pg, true, errmsg) == 0);
	ok(work_prepare_promotion(&pg, &promotion, errmsg) == -1 &&
		strstr(errmsg, "is being written") != NULL,
	    "nor does a standby that is to become one");
	is_text(get("owned.conf"), "no file", "... and nothing is written");
	pauses = 0;
	ok(work_rewrite(&pg, &files, errmsg) == -1 && pauses == 0 &&
		strstr(errmsg, "could not reload") != NULL,
	    "a seal goes on to its reload at once: %s", errmsg);
	finish();
	is_text(get(CONF), "a = 1\nb = 2\n", "the save is whole");
}

static void
test_reload(void)
{
	static struct hba_work hba = { .work.task.kind = TASK_TRY_HBA };

	begin(CONF, "a = 1\n", INCLUDE);
	ok(postgres_reload(&pg, errmsg) == -1 &&
		strstr(errmsg, "is being written") != NULL,
	    "half a postgresql.conf is not reloaded");
	is_int(work_hba(&pg, &hba, errmsg), FILE_BEING_SAVED,
	    "... and a change of pg_hba.conf waits for it");
	finish();
	begin(CONF, "a = 1\n" INCLUDE, "");
	is_int(postgres_check_include(&pg, errmsg), 0,
	    "a whole file that stays open delays nothing");
	finish();
	begin(CONF, "a = 1\n", "#" INCLUDE);
	finish();
	must(file_await_saved(CONF, FILE_PATIENTLY_MS, errmsg) == 0);
	ok(postgres_reload(&pg, errmsg) == -1 &&
		strstr(errmsg, "lacks the line include 'owned.conf'") != NULL,
	    "a saved file without the include is not reloaded");
	put("postmaster.opts",
	    PATH_FORMAT("\"config_file=%s/shielded.conf\"", dir), "");
	is_int(postgres_check_include(&pg, errmsg), 0,
	    "... unless the server was started with a substitute");
	must(unlink("postmaster.opts") == 0);
	(void)work_hba(&pg, &hba, errmsg);
	is_text(get(CONF), "a = 1\n#" INCLUDE INCLUDE,
	    "... and a change of pg_hba.conf restores the include first");
	begin(CONF, INCLUDE, "synchronous_standby_names = ''\n");
	finish();
	must(file_await_saved(CONF, FILE_PATIENTLY_MS, errmsg) == 0);
	ok(postgres_reload(&pg, errmsg) == -1 &&
		strstr(errmsg, "because line 2 of") != NULL,
	    "an appended synchronous_standby_names is not loaded");
	(void)work_hba(&pg, &hba, errmsg);
	is_text(get(CONF), "synchronous_standby_names = ''\n" INCLUDE,
	    "... until the include has been moved behind it");
	is_int(postgres_check_include(&pg, errmsg), 0, "... where it wins");
}

static int
keep(const char *lines)
{
	return postgres_keep_conf(&pg, lines, true, INT64_MAX, errmsg);
}

static void
test_last_good(void)
{
	unsigned line;

	ok(keep("a = 1\nb = 2\n") == 0, "what PostgreSQL runs with is kept");
	begin(CONF, "a = 1\n", "b = 3\n");
	ok(keep("a = 1\n") == 0 && strstr(get(POSTGRES_KEPT_CONF), "b = 2"),
	    "... and not replaced by half a file");
	finish();
	rename_away();
	at_pause = finish;
	is_int(postgres_restore_conf(&pg, errmsg), 0, "a file that is away");
	is_text(get(CONF), "b = 3\n", "... is the editor's to create");

	begin("user_hba.conf", "local all all peer\n",
	    "host all all all md5\n");
	is_int(postgres_try_hba(&pg, NULL, 0, &line, errmsg), FILE_BEING_SAVED,
	    "half a pg_hba.conf is not tried");
	finish();
	ok(postgres_try_hba(&pg, NULL, 0, &line, errmsg) == 0 &&
		strstr(get("pg_hba.conf"), "md5") != NULL,
	    "all of it is");
}

static void
test_authorized_keys(void)
{
	begin("keys", OLD_KEY "\n", "another\n");
	is_int(authorized_replace("keys", OLD_KEY, NEW_KEY, errmsg), -1,
	    "authorized_keys stays open: that is said");
	finish();
	is_text(get("keys"), OLD_KEY "\nanother\n",
	    "... and the save is whole");
	begin("keys", "another\n", OLD_KEY "\n");
	at_pause = finish;
	is_int(authorized_replace("keys", OLD_KEY, NEW_KEY, errmsg), 1,
	    "the key is in the part that comes later");
	is_text(get("keys"), "another\n" NEW_KEY "\n", "... and is replaced");
	is_int(authorized_replace("none", OLD_KEY, NEW_KEY, errmsg), 0,
	    "no such file is no error");
}

int
main(void)
{
	mutant = getenv("MUTANT");
	edited = dir;
	must(mkdtemp(dir) != NULL && chdir(dir) == 0);
	pg.major = 15;
	snprintf(pg.data_dir, sizeof(pg.data_dir), "%s", dir);
	snprintf(pg.state_dir, sizeof(pg.state_dir), "%s", dir);
	snprintf(pg.owned_file, sizeof(pg.owned_file), "owned.conf");
	snprintf(pg.config_file, sizeof(pg.config_file), "%s/" CONF, dir);
	snprintf(pg.hba_file, sizeof(pg.hba_file), "pg_hba.conf");
	snprintf(pg.user_hba_file, sizeof(pg.user_hba_file), "user_hba.conf");
	test_look();
	test_last_moment();
	test_take_over();
	test_rewrite();
	test_last_good();
	test_reload();
	test_authorized_keys();
	must(directory_clear(dir, "*", errmsg) == 0 && rmdir(dir) == 0);
	return done_testing();
}
