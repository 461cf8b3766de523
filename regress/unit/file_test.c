/*
 * file_test.c - tests that a file is written atomically and as durably as
 * requested.
 *
 * The test replaces fsync, fdatasync and renameat, to check their order and to
 * make each of them fail.
 */
#include "lib/file.h"

#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "lib/child_process.h"
#include "lib/directory.h"
#include "tap.h"

#define OTHER 65534 /* ID of another user and group */

static char errmsg[ERRMSG_MAX];
/*
 * The calls made so far: f = fsync, d = fdatasync, r = rename, D = sync of the
 * directory.
 */
static char calls[16];
static char failing; /* letter of the call that should fail */

static bool
note_call(char call)
{
	size_t len = strlen(calls);

	snprintf(calls + len, sizeof(calls) - len, "%c", call);
	if (call == failing)
		errno = EIO;
	return call != failing;
}

int
fsync(int fd)
{
	struct stat st;

	return fstat(fd, &st) == 0 &&
		note_call(S_ISDIR(st.st_mode) ? 'D' : 'f') ?
	    0 :
	    -1;
}

int
fdatasync(int fd)
{
	(void)fd;
	return note_call('d') ? 0 : -1;
}

int
renameat(int from_dir, const char *from, int to_dir, const char *to)
{
	return note_call('r') ?
	    (int)syscall(SYS_renameat2, from_dir, from, to_dir, to, 0) :
	    -1;
}

static int
put(const char *path, const char *text, struct file_writing how)
{
	calls[0] = '\0';
	how.bytes = text;
	how.len = strlen(text);
	if (how.mode == 0)
		how.mode = 0600;
	return file_write(path, &how, errmsg);
}
#define PUT(path, text, ...)                                                   \
	put(path, text, (struct file_writing){ __VA_ARGS__ })

static bool
holds(const char *path, const char *want)
{
	char text[64], error[ERRMSG_MAX];

	return file_read_text(path, text, sizeof(text), error) == 0 &&
	    strcmp(text, want) == 0;
}

static struct stat
stat_of(const char *path)
{
	struct stat st;

	if (lstat(path, &st) != 0)
		abort();
	return st;
}

static int
file_count(void)
{
	DIR *dir = opendir(".");
	int count = -2;

	if (dir == NULL)
		abort();
	while (readdir(dir) != NULL)
		count++;
	closedir(dir);
	return count;
}

static void
test_durability(void)
{
	ok(file_write_text("a", "one", errmsg) == 0 && holds("a", "one") &&
		(stat_of("a").st_mode & 07777) == 0600,
	    "a text, for its owner");
	is_text(calls, "frD", "synced, named, and the name synced");
	ok(PUT("a", "body", .head = "head ", .head_len = 5,
	       .sync = FILE_SYNC_DATA) == 0 &&
		holds("a", "head body"),
	    "two pieces");
	is_text(calls, "drD", "only the data are synced");
	ok(PUT("a", "", .sync = FILE_SYNC_NONE) == 0 && holds("a", ""),
	    "an empty one");
	is_text(calls, "r", "nothing is synced");
	is_int(file_count(), 1, "no other file is left");
}

static void
test_access(void)
{
	umask(077);
	PUT("a", "x", .mode = 0644);
	is_int(stat_of("a").st_mode & 07777, 0644, "the umask has no say");
	/* Only root can change the owner of a file. */
	if (geteuid() == 0 && chown("a", OTHER, OTHER) != 0)
		abort();
	PUT("a", "y", .inherit = true);
	ok(holds("a", "y") && (stat_of("a").st_mode & 07777) == 0644 &&
		stat_of("a").st_uid == (geteuid() == 0 ? OTHER : geteuid()),
	    "mode and owner are handed on");
	PUT("a", "z", .inherit = false);
	ok((stat_of("a").st_mode & 07777) == 0600 &&
		stat_of("a").st_uid == geteuid(),
	    "... only when that is asked for");
	PUT("b", "x", .mode = 0640, .inherit = true);
	is_int(stat_of("b").st_mode & 07777, 0640, "a new one gets the mode");
}

static void
test_names(void)
{
	PUT("b", "other", .mode = 0600);
	ok(symlink("b", "a.tmp") == 0 && PUT("a", "new", .mode = 0600) == 0 &&
		holds("a", "new") && holds("b", "other") && file_count() == 2,
	    "a leftover is removed, and not followed");
	PUT("a.tmp", "theirs", .mode = 0600);
	ok(PUT("a", "1", .unique = true) == 0 && holds("a", "1") &&
		PUT("a", "2", .temporary = "mine") == 0 && holds("a", "2") &&
		holds("a.tmp", "theirs"),
	    "the temporary file of another stays");
	unlink("a.tmp");
	ok(PUT("a", "3", .exclusive = true) == -1 && errno == EEXIST &&
		holds("a", "2"),
	    "exclusive: what is there stays");
	unlink("b");
	ok(PUT("b", "4", .exclusive = true, .unique = true) == 0 &&
		holds("b", "4") && strcmp(calls, "fD") == 0,
	    "... else it is made");
	is_int(file_count(), 2, "no other file is left");
}

static void
fails(int result, int error, const char *words)
{
	ok(result == -1 && errno == error && strstr(errmsg, words) == errmsg &&
		holds("a", "old") && file_count() == 2,
	    "%s: all is as it was", words);
}

static void
test_failures(void)
{
	struct rlimit limit, small;
	char path[PATH_MAX];
	int result;

	PUT("a", "old", .mode = 0600);
	fails(PUT("none/a", "new", .mode = 0600), ENOENT,
	    "could not create file \"none/a.tmp\"");
	memset(path, 'x', sizeof(path) - 1);
	path[sizeof(path) - 1] = '\0';
	fails(PUT(path, "new", .mode = 0600), ENAMETOOLONG, "could not create");

	if (signal(SIGXFSZ, SIG_IGN) == SIG_ERR ||
	    getrlimit(RLIMIT_FSIZE, &limit) != 0)
		abort();
	small = (struct rlimit){ 2, limit.rlim_max };
	setrlimit(RLIMIT_FSIZE, &small);
	result = PUT("a", "new", .mode = 0600);
	setrlimit(RLIMIT_FSIZE, &limit);
	fails(result, EFBIG, "could not write file \"a.tmp\"");

	failing = 'f';
	fails(PUT("a", "new", .unique = true), EIO, "could not fsync file");
	failing = 'd';
	fails(PUT("a", "new", .sync = FILE_SYNC_DATA), EIO,
	    "could not fsync file \"a.tmp\"");
	failing = 'r';
	fails(PUT("a", "new", .mode = 0600), EIO, "could not rename file");
	failing = 'D';
	ok(PUT("a", "new", .mode = 0600) == -1 &&
		strstr(errmsg, "could not fsync directory") != NULL,
	    "a name that may not last is no success");
	failing = 0;
}

static void
test_paths(void)
{
	char slashes[PATH_MAX] = "";

	is_text(PATH_PARENT("/a/b//"), "/a", "final slashes are no name");
	is_text(PATH_PARENT("/a"), "/", "the root as a parent");
	is_text(PATH_PARENT("a"), ".", "the parent of a bare name");
	is_text(PATH_EXISTING("/proc/none/x/"), "/proc",
	    "the part that exists");
	memset(slashes, '/', sizeof(slashes) - 1);
	ok(access(PATH_JOIN(slashes, "x"), F_OK) != 0 && errno == ENAMETOOLONG,
	    "a path that was cut names no other file");
}

static void
is_tail(off_t from, const char *want, const char *name)
{
	char *text = child_read_log("log", from, 4);

	ok(text != NULL && strcmp(text, want) == 0, "%s", name);
	free(text);
}

static void
test_reading(void)
{
	char text[5], *whole;
	size_t len;

	if (file_write_text("log", "0123456789", errmsg) != 0 ||
	    symlink("12345", "long") != 0)
		abort();
	is_tail(0, "6789", "the end of a log");
	is_tail(8, "89", "... from an offset");
	is_tail(99, "6789", "... after a rotation");
	ok(!file_read_link("long", text, sizeof(text)),
	    "a link's target is never cut");
	ok(file_copy("none", "log", errmsg) == -1 && holds("log", "0123456789"),
	    "copying a missing file destroys nothing");
	ok(file_load_bytes("/proc/self/smaps", &whole, &len, errmsg) == 0 &&
		len > 8192 && len == strlen(whole),
	    "a file without a size is read to its end");
	free(whole);
	whole = child_read_log("/proc/self/smaps", 0, 8192);
	ok(whole != NULL && strlen(whole) == 8192, "... or up to a limit");
	free(whole);
	is_int(file_load("/dev/zero", &whole, errmsg), -1,
	    "an endless one is refused");
	is_int(file_load(".", &whole, errmsg), -1, "and a directory");
	is_int(file_load("none", &whole, NULL), FILE_MISSING, "a missing file");
}

int
main(void)
{
	char scratch[] = "/tmp/file_test.XXXXXX";

	if (mkdtemp(scratch) == NULL || chdir(scratch) != 0)
		abort();
	test_durability();
	test_access();
	test_names();
	test_failures();
	test_paths();
	test_reading();
	if (directory_clear(scratch, "*", errmsg) != 0 || rmdir(scratch) != 0)
		abort();
	return done_testing();
}
