/*
 * file.c - what writing a file so that it stays takes.
 *
 * Decides nothing.  Must never say that something is on the disk when it may
 * not be.
 */
#include "lib/file.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/fail.h"

#define TREE_DEPTH_MAX	64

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
	const char *slash = strrchr(path, '/');
	size_t len = slash == NULL ? 0 : (size_t)(slash - path);

	if (slash == path)
		len = 1;
	if (slash == NULL)
		snprintf(directory, size, ".");
	else
		snprintf(directory, size, "%.*s", (int)len, path);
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
	return fail(errmsg, "could not access file \"%.300s\": %s", path,
	    strerror(errno));
}

int
file_sync_directory(const char *directory, char *errmsg)
{
	int fd, error = 0;

	before_write(directory);
	fd = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd < 0 || fsync(fd) != 0)
		error = errno;
	if (fd >= 0)
		close(fd);
	if (error == 0)
		return 0;
	errno = error;
	return fail(errmsg, "could not fsync directory \"%.300s\": %s",
	    directory, strerror(error));
}

int
file_sync_parent(const char *path, char *errmsg)
{
	char directory[4096];	/* PATH_MAX: longer ones cannot be opened */

	file_directory_of(path, directory, sizeof(directory));
	return file_sync_directory(directory, errmsg);
}

/*
 * Removes what is below the directory dirfd, following no link and crossing
 * into no other file system.  Closes dirfd.
 */
static int
remove_below(int dirfd, dev_t device, int depth)
{
	struct dirent *entry;
	int result = 0, fd, error;
	struct stat st;
	DIR *dir;

	dir = depth > 0 ? fdopendir(dirfd) : NULL;
	if (dir == NULL) {
		close(dirfd);
		return -1;
	}
	while (result == 0 && (errno = 0, entry = readdir(dir)) != NULL) {
		if (strcmp(entry->d_name, ".") == 0 ||
		    strcmp(entry->d_name, "..") == 0)
			continue;
		if (fstatat(dirfd, entry->d_name, &st,
		    AT_SYMLINK_NOFOLLOW) == -1) {
			result = -1;
		} else if (!S_ISDIR(st.st_mode)) {
			result = unlinkat(dirfd, entry->d_name, 0);
		} else if (st.st_dev != device) {
			errno = EXDEV;
			result = -1;
		} else {
			fd = openat(dirfd, entry->d_name, O_RDONLY |
			    O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
			result = fd == -1 ? -1 : remove_below(fd, device,
			    depth - 1);
			if (result == 0)
				result = unlinkat(dirfd, entry->d_name,
				    AT_REMOVEDIR);
		}
	}
	if (errno != 0)
		result = -1;
	error = errno;
	closedir(dir);
	errno = error;
	return result;
}

int
file_empty_directory(const char *path, char *errmsg)
{
	struct stat st;
	int fd;

	before_write(path);
	fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd == -1 && errno == ENOENT)
		return 0;
	if (fd == -1 || fstat(fd, &st) == -1) {
		fail(errmsg, "could not open directory \"%.300s\": "
		    "%s", path, strerror(errno));
		if (fd != -1)
			close(fd);
		return -1;
	}
	if (remove_below(fd, st.st_dev, TREE_DEPTH_MAX) != 0)
		return fail(errmsg, "could not remove the contents of "
		    "directory \"%.300s\": %s", path, strerror(errno));
	return file_sync_directory(path, errmsg);
}

int
file_read_text(const char *path, char *text, size_t size, char *errmsg)
{
	ssize_t got = -1;
	int fd;

	text[0] = '\0';
	if (file_before_read(path, errmsg) != 0)
		return -1;
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd >= 0)
		got = read(fd, text, size - 1);
	if (got < 0)
		snprintf(errmsg, ERRMSG_MAX, "could not read file \"%s\": %s",
		    path, strerror(errno));
	else
		text[got] = '\0';
	if (fd >= 0)
		close(fd);
	return got < 0 ? -1 : 0;
}

static int
could_not(const char *verb, const char *path, char *errmsg)
{
	return fail(errmsg, "could not %s file \"%.600s\": %s", verb, path,
	    strerror(errno));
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
		return could_not("create", path, errmsg);
	}
	fd = how->unique ? mkostemp(temporary, O_CLOEXEC) :
	    open(temporary, flags, 0600);
	/* Left over from a crash: it may be a link, or open to others. */
	if (fd < 0 && errno == EEXIST && !how->unique) {
		if (unlink(temporary) != 0 && errno != ENOENT)
			return could_not("remove", temporary, errmsg);
		fd = open(temporary, flags, 0600);
	}
	return fd < 0 ? could_not("create", temporary, errmsg) : fd;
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
	int error;

	if (set_access(fd, path, how) != 0 ||
	    file_write_all(fd, how->head, how->head_len) != 0 ||
	    file_write_all(fd, how->bytes, how->len) != 0)
		could_not("write", temporary, errmsg);
	else if ((how->sync == FILE_SYNC_ALL && fsync(fd) != 0) ||
	    (how->sync == FILE_SYNC_DATA && fdatasync(fd) != 0))
		could_not("fsync", temporary, errmsg);
	else
		return close(fd) == 0 ? 0 :
		    could_not("close", temporary, errmsg);
	error = errno;
	close(fd);
	errno = error;
	return -1;
}

static int
name_temporary(const char *temporary, const char *path, bool exclusive,
    char *errmsg)
{
	if (exclusive)
		return link(temporary, path) == 0 ? 0 :
		    could_not("create", path, errmsg);
	if (renameat(AT_FDCWD, temporary, AT_FDCWD, path) != 0)
		return fail(errmsg, "could not rename file \"%.400s\" to "
		    "\"%.400s\": %s", temporary, path, strerror(errno));
	return 0;
}

int
file_write(const char *path, const struct file_writing *how, char *errmsg)
{
	char temporary[PATH_MAX];
	int fd, result, error;

	before_write(path);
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
	if (result != 0 || how->sync == FILE_SYNC_NONE)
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

void
file_remove_unfinished(const char *path)
{
	char temporary[PATH_MAX];

	if (snprintf(temporary, sizeof(temporary), "%s.tmp", path) < PATH_MAX)
		(void)unlink(temporary);
}
