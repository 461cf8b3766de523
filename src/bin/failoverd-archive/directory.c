/*
 * directory.c - archives WAL files into a directory.
 *
 * Must never replace a file, or leave a partial file under its final name.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "archive_program.h"
#include "lib/clock.h"
#include "lib/file.h"

#define COPY_SIZE ((size_t)256 * 1024)

/*
 * Compares two open files.  Returns LIKENESS_UNKNOWN with errno set on error.
 */
static enum likeness
compare(int source, int other)
{
	static char block[2][COPY_SIZE];
	ssize_t len[2];

	if (lseek(source, 0, SEEK_SET) == -1 || lseek(other, 0, SEEK_SET) == -1)
		return LIKENESS_UNKNOWN;
	do {
		len[0] = file_read_all(source, block[0], COPY_SIZE);
		len[1] = file_read_all(other, block[1], COPY_SIZE);
		if (len[0] < 0 || len[1] < 0)
			return LIKENESS_UNKNOWN;
		if (len[0] < len[1] ||
		    memcmp(block[0], block[1], (size_t)len[1]) != 0)
			return LIKENESS_OTHER;
		if (len[0] > len[1])
			return LIKENESS_CUT_SHORT;
	} while (len[0] > 0);
	return LIKENESS_SAME;
}

/*
 * Handles a file that already exists in the archive.  After a crash, PostgreSQL
 * may archive a file a second time.  If the contents are identical, that counts
 * as success once the file has been flushed to disk.
 */
static int
accept_existing(int directory, const char *name, int source)
{
	const int fd = openat(directory, name, O_RDONLY | O_CLOEXEC);
	enum likeness likeness;
	int result = -1;

	if (fd == -1)
		return complain("could not open \"%s\" in the archive: %s",
		    name, strerror(errno));
	likeness = compare(source, fd);
	if (likeness == LIKENESS_UNKNOWN)
		complain("could not compare \"%s\": %s", name, strerror(errno));
	else if (likeness != LIKENESS_SAME)
		complain(
		    "\"%s\" already exists in the archive with different "
		    "content; nothing was changed",
		    name);
	else if (fsync(fd) == -1 || fsync(directory) == -1)
		complain("could not fsync \"%s\": %s", name, strerror(errno));
	else
		result = 0;
	close(fd);
	return result;
}

/*
 * Renames a file without replacing the target.  Returns -1 with errno EEXIST if
 * another process created the target first.
 */
static int
rename_new(int directory, const char *from, const char *to)
{
	if (renameat2(directory, from, directory, to, RENAME_NOREPLACE) == 0)
		return 0;
	if (errno != EINVAL && errno != ENOSYS)
		return -1;
	/*
	 * The file system does not support RENAME_NOREPLACE; linkat() never
	 * replaces a file either.
	 */
	if (linkat(directory, from, directory, to, 0) == -1)
		return -1;
	unlinkat(directory, from, 0);
	return 0;
}

static int
push(const char *socket_path, int directory, const char *name, int source)
{
	char temporary[512];
	struct stat st;
	int fd, result = -1;

	if (fstatat(directory, name, &st, 0) == 0)
		return accept_existing(directory, name, source);
	/*
	 * Host names and pids can repeat, so the clock is added to make the
	 * temporary name unique.
	 */
	snprintf(temporary, sizeof(temporary), ".%.200s.%d.%lld", name,
	    (int)getpid(), (long long)clock_now_ms());
	fd = openat(directory, temporary,
	    O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (fd == -1)
		return complain("could not create a file in the archive: %s",
		    strerror(errno));
	if (file_copy_all(source, fd) != 0 || fsync(fd) != 0)
		complain("could not copy \"%s\": %s", name, strerror(errno));
	/* The copy may have taken a while, so check the lease again. */
	else if (agent_check_lease(socket_path) == 0) {
		if (rename_new(directory, temporary, name) == 0 &&
		    fsync(directory) == 0)
			result = 0;
		else if (errno == EEXIST)
			result = accept_existing(directory, name, source);
		else
			complain(
			    "could not rename the temporary file to \"%s\" in "
			    "the archive: %s",
			    name, strerror(errno));
	}
	if (result == -1)
		unlinkat(directory, temporary, 0);
	close(fd);
	return result;
}

int
directory_push(const char *socket_path, const char *path,
    const char *source_path, const char *name)
{
	int directory, source, result = -1;

	if (name[0] == '\0' || name[0] == '.' || strchr(name, '/') != NULL)
		return complain("invalid file name \"%s\"", name);
	source = open(source_path, O_RDONLY | O_CLOEXEC);
	if (source == -1)
		return complain("could not open \"%s\": %s", source_path,
		    strerror(errno));
	directory = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (directory == -1)
		complain("could not open directory \"%s\": %s", path,
		    strerror(errno));
	else
		result = push(socket_path, directory, name, source);
	file_close(directory);
	close(source);
	return result;
}

enum likeness
directory_compare(const char *source_path, const char *path)
{
	const int source = open(source_path, O_RDONLY | O_CLOEXEC);
	const int other = open(path, O_RDONLY | O_CLOEXEC);
	enum likeness likeness = source != -1 && other != -1 ?
	    compare(source, other) :
	    LIKENESS_UNKNOWN;

	if (likeness == LIKENESS_SAME && fsync(other) != 0)
		likeness = LIKENESS_UNKNOWN;
	file_close(source);
	file_close(other);
	return likeness;
}
