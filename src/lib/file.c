/*
 * file.c - what writing a file so that it stays takes.
 *
 * Decides nothing.  Must never say that something is on the disk when it may
 * not be.
 */
#include "lib/file.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/fail.h"
#include "lib/reserve.h"

#define COPY_BYTES	((size_t)256 * 1024)

static _Thread_local const struct file_watcher *thread_watcher;

const struct file_watcher *
file_watch(const struct file_watcher *watcher)
{
	const struct file_watcher *previous = thread_watcher;

	thread_watcher = watcher;
	return previous;
}

int
file_before_read(const char *path, char *errmsg)
{
	return thread_watcher != NULL ?
	    thread_watcher->before_read(path, errmsg) :
	    0;
}

static void
before_write(const char *path)
{
	if (thread_watcher != NULL)
		thread_watcher->before_write(path);
}

int
file_fail(char *errmsg, const char *what, const char *path)
{
	if (errmsg != NULL)
		fail(errmsg, "could not %s \"%.600s\": %s", what, path,
		    strerror(errno));
	return -1;
}

void
file_close(int fd)
{
	const int error = errno;

	if (fd >= 0)
		close(fd);
	errno = error;
}

int
file_write_all(int fd, const void *bytes, size_t len)
{
	const char *next = bytes;
	ssize_t n;

	while (len > 0) {
		n = write(fd, next, len);
		if (n < 0 && errno == EINTR)
			continue;
		if (n <= 0) {
			if (n == 0)
				errno = ENOSPC;
			return -1;
		}
		next += n;
		len -= (size_t)n;
	}
	return 0;
}

void
file_directory_of(const char *path, char *directory, size_t size)
{
	snprintf(directory, size, "%s", PATH_PARENT(path));
}

static size_t
length_without_slashes(const char *path)
{
	size_t len = strlen(path);

	while (len > 1 && path[len - 1] == '/')
		len--;
	return len;
}

bool
file_is_same(const char *a, const char *b)
{
	const size_t len = length_without_slashes(a);
	struct stat sa, sb;

	if (len == length_without_slashes(b) && strncmp(a, b, len) == 0)
		return true;
	return stat(a, &sa) == 0 && stat(b, &sb) == 0 &&
	    sa.st_dev == sb.st_dev && sa.st_ino == sb.st_ino;
}

int
file_exists(const char *path, char *errmsg)
{
	if (file_before_read(path, errmsg) != 0)
		return -1;
	if (access(path, F_OK) == 0)
		return 1;
	if (errno == ENOENT || errno == ENOTDIR)
		return 0;
	return file_fail(errmsg, "access file", path);
}

static int
sync_with(int (*flush)(int fd), const char *what, const char *path,
    char *errmsg)
{
	int fd, result;

	before_write(path);
	fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	result = fd >= 0 && flush(fd) == 0 ? 0 : file_fail(errmsg, what, path);
	file_close(fd);
	return result;
}

int
file_sync(const char *path, bool file_system, char *errmsg)
{
	return sync_with(file_system ? syncfs : fsync, "fsync", path, errmsg);
}

int
file_sync_directory(const char *directory, char *errmsg)
{
	return sync_with(fsync, "fsync directory", directory, errmsg);
}

int
file_sync_parent(const char *path, char *errmsg)
{
	return file_sync_directory(PATH_PARENT(path), errmsg);
}

/* Its name goes into temporary[PATH_MAX].  Nobody else may read it yet. */
static int
create_temporary(const char *path, const struct file_writing *how,
    char *temporary, char *errmsg)
{
	const int flags = O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC;
	bool named = how->temporary != NULL && !how->unique;
	int fd;

	if (snprintf(temporary, PATH_MAX, "%s%s", named ? how->temporary : path,
	    named ? "" : how->unique ? ".XXXXXX" : ".tmp") >= PATH_MAX) {
		errno = ENAMETOOLONG;
		return file_fail(errmsg, "create file", path);
	}
	fd = how->unique ? mkostemp(temporary, O_CLOEXEC) :
	    open(temporary, flags, 0600);
	/* Left over from a crash: it may be a link, or open to others. */
	if (fd < 0 && errno == EEXIST && !how->unique) {
		if (unlink(temporary) != 0 && errno != ENOENT)
			return file_fail(errmsg, "remove file", temporary);
		fd = open(temporary, flags, 0600);
	}
	return fd < 0 ? file_fail(errmsg, "create file", temporary) : fd;
}

static int
set_access(int fd, const char *path, const struct file_writing *how)
{
	struct stat st;

	if (!how->inherit || stat(path, &st) != 0)
		return fchmod(fd, how->mode);
	if (fchmod(fd, st.st_mode & 07777) != 0)
		return -1;
	if (st.st_uid == geteuid() && st.st_gid == getegid())
		return 0;
	return fchown(fd, st.st_uid, st.st_gid) == 0 || errno == EPERM ? 0 : -1;
}

/* Closes fd. */
static int
fill_temporary(int fd, const char *temporary, const char *path,
    const struct file_writing *how, char *errmsg)
{
	if (set_access(fd, path, how) != 0 ||
	    file_write_all(fd, how->head, how->head_len) != 0 ||
	    file_write_all(fd, how->bytes, how->len) != 0)
		file_fail(errmsg, "write file", temporary);
	else if ((how->sync == FILE_SYNC_ALL && fsync(fd) != 0) ||
	    (how->sync == FILE_SYNC_DATA && fdatasync(fd) != 0))
		file_fail(errmsg, "fsync file", temporary);
	else
		return close(fd) == 0 ? 0 :
		    file_fail(errmsg, "close file", temporary);
	file_close(fd);
	return -1;
}

static int
rename_failed(const char *from, const char *to, char *errmsg)
{
	return file_fail(errmsg, PATH_FORMAT("rename file \"%.300s\" to", from),
	    to);
}

static int
name_temporary(const char *temporary, const char *path, bool exclusive,
    char *errmsg)
{
	if (exclusive)
		return link(temporary, path) == 0 ? 0 :
		    file_fail(errmsg, "create file", path);
	return renameat(AT_FDCWD, temporary, AT_FDCWD, path) == 0 ? 0 :
	    rename_failed(temporary, path, errmsg);
}

static int
write_new(const char *path, const struct file_writing *how, char *errmsg)
{
	char temporary[PATH_MAX];
	int fd, result, error;

	fd = create_temporary(path, how, temporary, errmsg);
	if (fd < 0)
		return -1;
	result = fill_temporary(fd, temporary, path, how, errmsg);
	if (result == 0 && how->prepare)
		return 0;
	if (result == 0)
		result = name_temporary(temporary, path, how->exclusive,
		    errmsg);
	if (result != 0 || how->exclusive) {
		error = errno;
		unlink(temporary);
		errno = error;
	}
	return result;
}

/* Always syncs, lest a crash show what the spare file held.  Keeps errno. */
static int
write_spare(const char *path, struct file_writing how)
{
	char spare[PATH_MAX];
	const int error = errno;
	const int fd = reserve_begin(how.head_len + how.len, spare);
	int result = -1;

	how.sync = FILE_SYNC_ALL;
	if (fd >= 0) {
		result = fill_temporary(fd, spare, path, &how, NULL);
		result = reserve_end(spare, result == 0 ? path : NULL);
	}
	errno = error;
	return result;
}

int
file_write(const char *path, const struct file_writing *how, char *errmsg)
{
	const bool has_reserve = !how->prepare && !how->exclusive &&
	    reserve_serves(path, how->head_len + how->len);
	int result = -1;

	before_write(path);
	/* A new file would give the room of the former one to other writers. */
	if (has_reserve && reserve_is_drawn())
		result = write_spare(path, *how);
	if (result != 0)
		result = write_new(path, how, errmsg);
	if (result != 0 && has_reserve && (errno == ENOSPC || errno == EDQUOT)) {
		result = write_spare(path, *how);
		if (result == 0 && errmsg != NULL)
			errmsg[0] = '\0';
	}
	if (result != 0 || how->prepare || how->sync == FILE_SYNC_NONE)
		return result;
	return file_sync_parent(path, errmsg);
}

int
file_write_text(const char *path, const char *text, char *errmsg)
{
	const struct file_writing how = { .bytes = text, .len = strlen(text),
	    .mode = 0600 };

	return file_write(path, &how, errmsg);
}

int
file_replace(const char *path, const char *text, mode_t mode, char *errmsg)
{
	const struct file_writing how = { .bytes = text, .len = strlen(text),
	    .mode = mode, .inherit = true };

	return file_write(path, &how, errmsg);
}

int
file_replace_unsynced(const char *path, const char *text, mode_t mode,
    char *errmsg)
{
	const struct file_writing how = { .bytes = text, .len = strlen(text),
	    .mode = mode, .inherit = true, .sync = FILE_SYNC_NONE };

	return file_write(path, &how, errmsg);
}

void
file_remove_unfinished(const char *path)
{
	(void)unlink(PATH_FORMAT("%s.tmp", path));
}

int
file_remove(const char *path, char *errmsg)
{
	if (reserve_unlink(path) != 0 && errno != ENOENT)
		return file_fail(errmsg, "remove file", path);
	return file_sync_parent(path, errmsg);
}

int
file_rename_unsynced(const char *from, const char *to, char *errmsg)
{
	if (rename(from, to) == 0)
		return 0;
	rename_failed(from, to, errmsg);
	return errno == ENOENT ? FILE_MISSING : -1;
}

int
file_rename(const char *from, const char *to, char *errmsg)
{
	const int result = file_rename_unsynced(from, to, errmsg);

	return result == 0 ? file_sync_parent(to, errmsg) : result;
}

int
file_copy_all(int from_fd, int to_fd)
{
	char *block = malloc(COPY_BYTES);
	ssize_t len;

	if (block == NULL)
		return -1;
	do
		len = file_read_all(from_fd, block, COPY_BYTES);
	while (len > 0 && file_write_all(to_fd, block, (size_t)len) == 0);
	free(block);
	return len == 0 ? 0 : -1;
}

int
file_copy(const char *from, const char *to, char *errmsg)
{
	const int in = open(from, O_RDONLY | O_CLOEXEC);
	const int out = in < 0 ? -1 :
	    open(to, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	int result = 0;

	if (out < 0 || file_copy_all(in, out) != 0 || fsync(out) != 0)
		result = file_fail(errmsg, "copy file", from);
	file_close(in);
	file_close(out);
	return result;
}
