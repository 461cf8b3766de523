/*
 * file_move_test.c - tests that a moved directory keeps all its contents.
 */
#include "lib/file.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/limits.h"
#include "lib/directory.h"
#include "tap.h"

static char errmsg[ERRMSG_MAX];

/* Creates a path below the test's working directory. */
static void
make(const char *path)
{
	FILE *file = fopen(path, "w");

	if (file == NULL || fputs(path, file) < 0 || fclose(file) != 0)
		abort();
}

/* Moves Debian's configuration from /etc to a data directory's disk. */
static void
test_other_file_system(const char *from)
{
	char other[] = "/dev/shm/file_move_test.XXXXXX";

	if (mkdtemp(other) == NULL)
		abort();
	make("data/" ENTRY_MOVING);
	is_int(file_move_entries(from, other, errmsg), 0,
	    "entries move to another file system");
	ok(entry_exists(other, "base/1") && rmdir("data") == 0,
	    "... all of them");
	ok(!entry_exists(other, ENTRY_MOVING),
	    "... but not the remains of an interrupted move");
	(void)entry_remove(other, NULL);
}

int
main(void)
{
	char scratch[] = "/tmp/file_move_test.XXXXXX";
	struct stat st;

	if (mkdtemp(scratch) == NULL || chdir(scratch) != 0 ||
	    mkdir("data", 0750) != 0 || mkdir("data/base", 0700) != 0)
		abort();
	make("data/PG_VERSION");
	make("data/base/1");

	is_int(file_move_directory("data", "aside", errmsg), 0, "moved");
	ok(access("data", F_OK) != 0, "it is not there any more");
	is_int(access("aside/base/1", F_OK), 0, "with all that was in it");

	/* Test the fallback for a directory that cannot be renamed itself. */
	is_int(file_move_entries("aside", "data", errmsg), 0,
	    "moved back, entry by entry");
	is_int(access("data/base/1", F_OK), 0, "with all that was in it");
	ok(stat("data", &st) == 0 && (st.st_mode & 07777) == 0750,
	    "and with its mode");
	is_int(rmdir("aside"), 0, "nothing is left behind");

	is_int(file_move_directory("nowhere", "aside", errmsg), -1,
	    "what is not there cannot be moved");
	ok(strstr(errmsg, "nowhere") != NULL, "and is named");
	test_other_file_system(PATH_JOIN(scratch, "data"));

	if (directory_clear(scratch, "*", errmsg) != 0 || rmdir(scratch) != 0)
		abort();
	return done_testing();
}
