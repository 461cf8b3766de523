/*
 * stage_test.c - tests that staged changes are applied completely, however
 * often the process is interrupted.
 */
#include "postgres/stage.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/directory.h"
#include "lib/file.h"
#include "tap.h"

static char dir[] = "/tmp/failoverd-stage-XXXXXX";
static char errmsg[ERRMSG_MAX];

/* Aborts the test when its own setup fails. */
static void
bail_out(const char *why)
{
	printf("Bail out! %s\n", why);
	exit(1);
}

static const char *
at(const char *name)
{
	static char path[PATH_BUFFER_SIZE];

	path_format(path, "%s/%s", dir, name);
	return path;
}

static const char *
staged(const char *name)
{
	static char path[PATH_BUFFER_SIZE];

	stage_path(dir, name, path);
	return path;
}

static void
put(const char *path, const char *text)
{
	FILE *file = fopen(path, "w");

	if (file == NULL || fputs(text, file) < 0 || fclose(file) != 0)
		bail_out(path);
}

/* Returns the contents of a file, or "" if the file does not exist. */
static const char *
get(const char *name)
{
	static char text[64];
	FILE *file = fopen(at(name), "r");

	text[file != NULL ? fread(text, 1, sizeof(text) - 1, file) : 0] = '\0';
	if (file != NULL)
		fclose(file);
	return text;
}

static void
make_old(void)
{
	if (directory_clear(dir, "*", errmsg) != 0)
		bail_out(errmsg);
	mkdir(at("base"), 0700);
	mkdir(at("gone"), 0700);
	put(at("base/1"), "aaaabbbbcccc");
	put(at("base/2"), "aaaabbbbcccc");
	put(at("conf"), "old");
	put(at("gone/x"), "x");
	put(at("lost"), "x");
}

static void
make_stage(bool whole)
{
	struct stage_journal journal;

	if (stage_begin(&journal, dir, errmsg) != 0)
		bail_out(errmsg);
	mkdir(staged("base"), 0700);
	mkdir(staged("new"), 0700);
	put(staged("base/1"), "----BBBBCCCC");
	put(staged("base/2"), "--------CCCCDDDD");
	put(staged("conf"), "new");
	put(staged("new/y"), "y");
	if (symlink("conf", staged("link")) != 0)
		bail_out("symlink");
	stage_range(&journal, "base/1", 4, 2);
	stage_range(&journal, "base/1", 6, 2);
	stage_length(&journal, "base/1", 8);
	stage_range(&journal, "base/2", 8, 8);
	stage_file(&journal, "conf");
	stage_file(&journal, "new/y");
	stage_directory(&journal, "new");
	fputs("l 0 0 link\n", journal.out); /* as an earlier release does */
	stage_remove(&journal, "gone");
	stage_remove(&journal, "lost");
	if (whole && stage_end(&journal, errmsg) != 0)
		bail_out(errmsg);
	stage_close(&journal);
}

static bool
is_old(void)
{
	return strcmp(get("base/1"), "aaaabbbbcccc") == 0 &&
	    strcmp(get("base/2"), "aaaabbbbcccc") == 0 &&
	    strcmp(get("conf"), "old") == 0 &&
	    strcmp(get("gone/x"), "x") == 0 && strcmp(get("lost"), "x") == 0 &&
	    access(at("new"), F_OK) != 0 && access(at("link"), F_OK) != 0;
}

static bool
is_new(void)
{
	return strcmp(get("base/1"), "aaaaBBBB") == 0 &&
	    strcmp(get("base/2"), "aaaabbbbCCCCDDDD") == 0 &&
	    strcmp(get("conf"), "new") == 0 && strcmp(get("new/y"), "y") == 0 &&
	    strcmp(get("link"), "new") == 0 && access(at("gone"), F_OK) != 0 &&
	    access(at("lost"), F_OK) != 0;
}

static bool
has_steps(void *arg)
{
	int *left = arg;

	return (*left)-- > 0;
}

static void
test_not_whole(void)
{
	make_old();
	is_int(stage_forget(dir, errmsg), 0, "there is none to forget");
	make_stage(false);
	is_int(stage_is_complete(dir, errmsg), 0, "one without its end");
	ok(stage_put_in_place(dir, NULL, NULL, errmsg) != 0, "is not used");
	ok(is_old(), "nothing was changed");
	make_stage(false);
	is_int(stage_forget(dir, errmsg), 0, "and can be forgotten");
	ok(is_old() && access(at(STAGE_NAME), F_OK) != 0, "without a trace");
}

/* Each attempt starts over and is interrupted one step later than the last. */
static void
test_broken_off(void)
{
	int steps, left, broken = 0;

	for (steps = 0; steps < 100; steps++) {
		make_old();
		make_stage(true);
		left = steps;
		if (stage_put_in_place(dir, has_steps, &left, errmsg) == 0)
			break;
		broken++;
		if (stage_is_complete(dir, errmsg) != 1 ||
		    stage_forget(dir, errmsg) == 0 ||
		    stage_put_in_place(dir, NULL, NULL, errmsg) != 0 ||
		    !is_new())
			break;
	}
	is_int(broken, 9, "broken off before every step, and gone on with");
	ok(is_new(), "at last in one go");
	ok(access(at(STAGE_NAME), F_OK) != 0, "nothing is left of it");
}

int
main(void)
{
	if (mkdtemp(dir) == NULL)
		bail_out("mkdtemp");
	test_not_whole();
	test_broken_off();
	(void)directory_clear(dir, "*", errmsg);
	rmdir(dir);
	return done_testing();
}
