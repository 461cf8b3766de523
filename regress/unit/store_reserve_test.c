/*
 * store_reserve_test.c - the store and other files are written on a disk that
 * gives out no more blocks, not even those that were just freed.
 */
#include "lib/reserve.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "consensus/store.h"
#include "lib/directory.h"
#include "lib/file.h"
#include "tap.h"

static char dir[] = "/tmp/reserve_test.XXXXXX", errmsg[ERRMSG_MAX];
static bool full;
static unsigned syncs;

ssize_t
write(int fd, const void *buf, size_t n)
{
	struct stat st;

	errno = ENOSPC;
	if (full && fd > 2 && fstat(fd, &st) == 0 &&
	    lseek(fd, 0, SEEK_CUR) + (off_t)n > st.st_blocks * 512)
		return -1;
	return syscall(SYS_write, fd, buf, n);
}

int
fallocate(int fd, int mode, off_t offset, off_t len)
{
	errno = ENOSPC;
	return full ? -1 : (int)syscall(SYS_fallocate, fd, mode, offset, len);
}

int
fsync(int fd)
{
	syncs += fd >= 0;
	return 0;
}

/* The log grows, and is compacted after 128 entries. */
static void
test_store(void)
{
	static uint8_t body[STORE_MAX];
	struct store_identity identity = { .member_id = 1 };
	uint64_t generation = 0, loaded;
	enum store_found found;
	size_t len;

	while (++generation <= 600) {
		identity.promise = generation;
		if (store_save(dir, &identity, generation, body,
			20000 + generation % 128 * 200, errmsg) != 0 ||
		    file_write_text(PATH_JOIN(dir, "small"),
			generation % 3 ? "longer" : "a", errmsg) != 0 ||
		    store_load(dir, &identity, &loaded, &found, body, &len,
			errmsg) != 0 ||
		    found != STORE_WHOLE || identity.promise != generation)
			break;
	}
	is_int(generation, 601, "the store is written and read 600 times");
}

static void
test_readers(const char *path)
{
	const int fd = open(path, O_RDONLY | O_CLOEXEC);
	char text[8] = "";

	syncs = 0;
	ok(file_write_text(path, "second", errmsg) == 0 && syncs == 3,
	    "the reserve, the file and its name are synced");
	ok(link(path, PATH_JOIN(dir, "link")) == 0 &&
		file_write_text(path, "third.", errmsg) == 0 &&
		file_write_text(path, "fourth", errmsg) == 0 &&
		file_has_text(path, "fourth"),
	    "a file is replaced repeatedly");
	ok(read(fd, text, 7) > 0 && strcmp(text, "first") == 0,
	    "a reader keeps what it has opened");
	ok(file_has_text(PATH_JOIN(dir, "link"), "second"),
	    "so does a hard link");
	file_close(fd);
}

int
main(void)
{
	const char *path = PATH_JOIN(mkdtemp(dir), "file");

	reserve_open(dir);
	(void)file_write_text(path, "first", errmsg);
	full = true;
	ok(file_write_text(path, "x", errmsg) != 0 && errno == ENOSPC &&
		file_has_text(path, "first"),
	    "without a reserve, a write fails and changes nothing");
	full = false;
	reserve_refill();
	full = true;
	test_readers(path);
	reserve_refill();
	test_store();
	full = false;
	reserve_refill();
	ok(!reserve_is_drawn(), "the reserve is refilled when there is room");
	(void)entry_remove(dir, errmsg);
	return done_testing();
}
