/*
 * others_test.c - tests the handling of entries in a data directory that do not
 * belong to PostgreSQL.
 */
#include "postgres/postgres_others.h"

#include <stdlib.h>
#include <unistd.h>

#include "lib/directory.h"
#include "tap.h"

#define NOBODY 65534

static char scratch[] = "/tmp/others_test.XXXXXX";
static struct postgres pg;
static char others[CONF_PATH_MAX], errmsg[ERRMSG_MAX];

static const char *
at(const char *name)
{
	static char path[2 * CONF_PATH_MAX];

	snprintf(path, sizeof(path), "%s/%s", scratch, name);
	return path;
}

static void
make(const char *name, mode_t mode)
{
	if (mkdir(at(name), mode) != 0) {
		printf("Bail out! could not make %s\n", name);
		exit(1);
	}
}

static bool
is_there(const char *name)
{
	struct stat st;

	return lstat(at(name), &st) == 0;
}

static void
test_tidy(void)
{
	make("data", 0700);
	make("data/lost+found", 0);
	make("data/pg_wal", 0700);
	make("data/pg_wal/lost+found", 0);
	make("data/pg_tblspc", 0700);
	make("disk", 0700);
	make("disk/lost+found", 0);
	make("data/full", 0700);
	make("data/full/lost+found", 0700);
	make("data/full/lost+found/found", 0700);
	chmod(at("data/full/lost+found"), 0);
	make("data/mine", 0700);
	make("data/mine/lost+found", 0700);
	ok(symlink("../../disk", at("data/pg_tblspc/16401")) == 0,
	    "a tablespace");
	postgres_remove_lost_found(&pg);
	ok(!is_there("data/lost+found"), "an empty lost+found is removed");
	ok(!is_there("data/pg_wal/lost+found"), "... where the WAL is");
	ok(!is_there("disk/lost+found"), "... and in a tablespace");
	ok(is_there("data/full/lost+found"), "one that is not empty stays");
	ok(is_there("data/mine/lost+found"), "... and one that can be read");
	chmod(at("data/full/lost+found"), 0700);
}

static void
test_others(void)
{
	char before[POSTGRES_LOOK_MAX], after[POSTGRES_LOOK_MAX];
	struct stat st;

	is_int(postgres_look_of(&pg, before, others, errmsg), 0, "a look");
	is_text(others, "", "everything is PostgreSQL's");
	ok(lstat(at("data/mine"), &st) == 0 &&
		!postgres_is_foreign_dir("mine", &st, st.st_dev),
	    "its own directory");
	ok(postgres_is_foreign_dir("mine", &st, st.st_dev + 1),
	    "a file system that is mounted there");
	ok(!postgres_is_foreign_dir("pg_wal", &st, st.st_dev + 1),
	    "... unless it is for what every server has");
	st.st_uid++;
	ok(postgres_is_foreign_dir("mine", &st, st.st_dev), "somebody else's");
	st.st_mode = S_IFREG | 0600;
	ok(!postgres_is_foreign_dir("notes", &st, st.st_dev),
	    "a file is passed");
	make("data/mine/more", 0700);
	is_int(postgres_look_of(&pg, after, others, errmsg), 0, "later");
	ok(strcmp(before, after) != 0, "what has changed is seen");
}

int
main(void)
{
	/* Drop privileges, because root can read every directory. */
	if (geteuid() == 0 && (setgid(NOBODY) != 0 || setuid(NOBODY) != 0))
		return 1;
	if (mkdtemp(scratch) == NULL)
		return 1;
	snprintf(pg.data_dir, sizeof(pg.data_dir), "%s", at("data"));
	test_tidy();
	test_others();
	ok(entry_remove(scratch, NULL) == 0, "nothing is left");
	return done_testing();
}
