/*
 * directory_walk_test.c - tests walking, measuring and removing directories.
 *
 * The test replaces readdir, to make it fail or to remove a file under it, and
 * unlinkat and fstatat, to imitate a mount point and a subvolume.
 */
#include "lib/directory.h"

#include <dirent.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "postgres/postgres_restored.h"
#include "postgres/tablespaces.h"
#include "tap.h"

const char *mutant;

static char errmsg[ERRMSG_MAX], scratch[] = "/tmp/directory_test.XXXXXX";

struct dirent *
readdir(DIR *dir)
{
	void *symbol = dlsym(RTLD_NEXT, "readdir");
	struct dirent *(*real)(DIR *), *entry;

	memcpy((void *)&real, (void *)&symbol, sizeof(real));
	entry = real(dir);
	if (entry != NULL && strcmp(entry->d_name, "vanishing") == 0)
		(void)unlinkat(dirfd(dir), entry->d_name, 0);
	if (entry == NULL || strcmp(entry->d_name, "bad-block") != 0)
		return entry;
	errno = EIO;
	return NULL;
}

int
unlinkat(int at, const char *name, int flags)
{
	if (flags != AT_REMOVEDIR || strcmp(basename(name), "mounted") != 0)
		return (int)syscall(SYS_unlinkat, at, name, flags);
	errno = EBUSY;
	return -1;
}

int
fstatat(int at, const char *name, struct stat *st, int flags)
{
	const int fd = openat(at, name,
	    O_PATH | O_CLOEXEC |
		(flags & AT_SYMLINK_NOFOLLOW ? O_NOFOLLOW : 0));
	const int result = fd >= 0 ? fstat(fd, st) : -1;

	file_close(fd);
	if (result == 0 && faccessat(at, "on-subvolume", F_OK, 0) == 0)
		st->st_dev++;
	return result;
}

static void
need(int result)
{
	if (result != 0)
		abort();
}

static void
put(const char *path)
{
	need(directory_make_all(PATH_PARENT(path), 0700, NULL));
	need(file_replace_unsynced(path, "0123456789", 0600, NULL));
}

static const char *
names(struct walk walk, enum walk_order order)
{
	static char text[PATH_BUFFER_SIZE];

	text[0] = '\0';
	walk.order = order;
	while (walk_next(&walk))
		path_format(text, "%s", PATH_FORMAT("%s %s", text, walk.name));
	return walk.result == 0 ? text : "error";
}
#define NAMES(directory, pattern)                                              \
	names(directory_walk(directory, pattern, errmsg), WALK_ASCENDING)

static void
test_walks(void)
{
	put("w[1]/9");
	put("w[1]/10");
	put("w[1]/.dot");
	put("w[1]/a\\x2d");
	put("w[1]/lost+found/#1");
	is_text(NAMES("w[1]", "*"), " .dot 10 9 a\\x2d lost+found",
	    "all entries");
	is_text(NAMES("w[1]", MATCH_CONTENTS), " .dot 10 9 a\\x2d",
	    "the contents");
	is_text(NAMES("w[1]", MATCH_VISIBLE), " 10 9 a\\x2d",
	    "the visible ones");
	is_text(NAMES("w[1]", "*/*"), " #1", "only directories are descended");
	is_text(names(directory_walk("w[1]", MATCH_NUMBER, NULL), WALK_NUMERIC),
	    " 9 10", "numbers");
	is_text(names(directory_search("w[1]", "/{a\\x2d,1*}"), WALK_AS_FOUND),
	    " a\\x2d 10",
	    "a search takes its directory and backslashes literally");
	is_int(directory_count("none", "*"), 0, "a missing directory is empty");
	is_text(names(directory_walk_existing("none", "*", NULL),
		    WALK_ASCENDING),
	    "error", "... unless it must exist");
	is_int(directory_count("w[1]/9", "*"), -1, "a file is not");
	for (int i = 0; i < 600; i++)
		put(PATH_FORMAT("many/%d", i));
	is_int(directory_count("many/", "*"), 600, "many entries");
}

static void
test_read_errors(void)
{
	put("e/good/file");
	put("e/bad/bad-block");
	is_int(directory_count("e/bad", "*"), -1,
	    "a read error is not the end");
	is_int(directory_clear("e", "*/*", errmsg), -1, "... nor further down");
	ok(strstr(errmsg, "\"e/bad\": Input/output") != NULL, "%s", errmsg);
	ok(entry_exists("e/good", "file"), "... and nothing is removed");
	ok(entry_remove("e", errmsg) == -1 && errno == EIO,
	    "a removal reports it");
	need(unlink("e/bad/bad-block"));
}

static void
test_removal(void)
{
	put("keep/file");
	put("r/sub/vanishing");
	need(symlink("../../keep", "r/sub/link"));
	need(symlink("../keep", "r/link"));
	ok(entry_measure("r/link").bytes == strlen("../keep"),
	    "a link is not measured through");
	is_int(directory_clear("r", "*", errmsg), 0, "a file may vanish");
	ok(rmdir("r") == 0 && entry_exists("keep", "file"),
	    "links are not followed");
	is_int(entry_remove("r", errmsg), 0,
	    "a missing entry is removed already");

	put("r/mounted/file");
	is_int(entry_remove("r", errmsg), -1, "a bind mount stops a removal");
	is_int(entry_remove("r/mounted", errmsg), -1, "... also at the top");
	ok(entry_exists("r/mounted", "file"), "... and keeps its files");
	is_int(directory_clear("r/mounted", "*", errmsg), 0,
	    "it can be cleared by name");
	need(rmdir("r/mounted"));

	put("r/sub/on-subvolume");
	ok(entry_remove("r", errmsg) == -1 && errno == EXDEV,
	    "another device stops a removal");
	is_int(unlink("r/sub/on-subvolume"), 0, "... and keeps its files");
}

static void
test_tablespaces(void)
{
	static struct postgres pg = { .major = 15, .data_dir = "data" };

	put("data/PG_VERSION");
	put("data/pg_tblspc/1/PG_15_1/5/in-place");
	put("data/pg_tblspc/lost+found/#1");
	put("space/PG_15_1/5/ours");
	put("space/PG_16_1/5/of-another-version");
	put("space/2024/PG_15_1/5/of-another-cluster");
	need(symlink("../../space", "data/pg_tblspc/2"));
	need(symlink("../../unmounted", "data/pg_tblspc/3"));
	is_text(NAMES("data", MATCH_TABLESPACES), " 1 2 3",
	    "in-place, relative and dangling tablespaces");
	is_text(NAMES("data", PATH_JOIN(MATCH_TABLESPACE_DATA(15), "5/*")),
	    " in-place ours", "the cluster's files in them");
	put("data/pg_wal/file");
	put("data/zoo/bad-block");
	is_int(postgres_remove_data(&pg, errmsg), -1,
	    "a removal that breaks off");
	need(unlink("data/zoo/bad-block"));
	is_int(postgres_remove_data(&pg, errmsg), 0, "... can be repeated");
	is_text(NAMES("space", "*/*"), " PG_15_1 5",
	    "the files of others stay");
}

static void
test_markers(void)
{
	static struct postgres pg = { .state_dir = "." };
	char text[8] = "x";

	ok(marker_read(".", MARKER_CLONE, text, sizeof(text), errmsg) ==
		    FILE_MISSING &&
		text[0] == '\0',
	    "a missing marker");
	is_int(marker_remove(".", MARKER_CLONE, errmsg), 0,
	    "... can be removed");
	need(marker_write(".", "restore", PATH_FORMAT("2 %s/disk\n", scratch),
	    errmsg));
	need(symlink("clone", "markers/clone"));
	is_int(marker_read(".", MARKER_CLONE, text, sizeof(text), errmsg), -1,
	    "an unreadable marker is not missing");
	put("disk/data/PG_VERSION");
	put("disk/lost+found/#1");
	is_int(restored_discard(&pg, MARKER_RESTORE_COPY, errmsg), 0,
	    "a copy on its own disk is discarded");
	is_text(NAMES("disk", "*"), " lost+found", "... except lost+found");
	is_text(NAMES("markers", "*"), " clone", "... and so is its marker");
}

int
main(void)
{
	mutant = getenv("MUTANT");
	need(mkdtemp(scratch) == NULL || chdir(scratch) != 0);
	test_walks();
	test_read_errors();
	test_removal();
	test_tablespaces();
	test_markers();
	need(entry_remove(scratch, NULL));
	return done_testing();
}
