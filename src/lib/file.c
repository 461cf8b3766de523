/*
 * file.c - what writing a file so that it stays takes.
 *
 * Decides nothing.  Must never say that something is on the disk when it may
 * not be.
 */
#include "file.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "fail.h"

#define TREE_DEPTH_MAX	64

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

int
file_exists(const char *path, char *errmsg)
{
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
		return fail(errmsg, "could not empty directory "
		    "\"%.300s\": %s", path, strerror(errno));
	return file_sync_directory(path, errmsg);
}

int
file_read_text(const char *path, char *text, size_t size, char *errmsg)
{
	ssize_t got = -1;
	int fd;

	text[0] = '\0';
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

int
file_write_text(const char *path, const char *text, char *errmsg)
{
	char temporary[PATH_MAX];
	int fd, result = -1;

	snprintf(temporary, sizeof(temporary), "%s.tmp", path);
	fd = open(temporary, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	if (fd < 0 || file_write_all(fd, text, strlen(text)) != 0 ||
	    fsync(fd) != 0 || rename(temporary, path) != 0) {
		fail(errmsg, "could not write file \"%s\": %s", path,
		    strerror(errno));
		unlink(temporary);
	} else {
		result = file_sync_parent(path, errmsg);
	}
	if (fd >= 0)
		close(fd);
	return result;
}
