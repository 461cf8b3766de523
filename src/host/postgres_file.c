/*
 * postgres_file.c - the files of the local cluster, written whole or not at
 * all.
 *
 * Decides nothing.  Must never leave half a file under its final name, and
 * never answer before what it wrote is on disk.
 */
#include "host/postgres_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/conf.h"
#include "lib/fail.h"
#include "lib/file.h"

int
postgres_path(char *path, const char *directory, const char *name,
    char *errmsg)
{
	int n = snprintf(path, CONF_PATH_MAX, "%s/%s", directory, name);

	if (n < 0 || n >= CONF_PATH_MAX)
		return fail(errmsg, "path \"%.200s/%.200s\" is longer "
		    "than %d bytes", directory, name, CONF_PATH_MAX - 1);
	return 0;
}

int
postgres_file_read(const char *path, char **text, char *errmsg)
{
	size_t len = 0;
	struct stat st;
	ssize_t n = 0;
	int fd, missing;

	*text = NULL;
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd == -1) {
		missing = errno == ENOENT;
		fail(errmsg, "could not open file \"%.300s\": %s",
		    path, strerror(errno));
		return missing ? 1 : -1;
	}
	if (fstat(fd, &st) == -1 || st.st_size > POSTGRES_FILE_MAX) {
		fail(errmsg, "file \"%.300s\" is larger than %d "
		    "bytes", path, POSTGRES_FILE_MAX);
		goto fail;
	}
	/* Room to grow: it may be appended to while it is read. */
	*text = malloc((size_t)st.st_size + 4096);
	if (*text == NULL) {
		fail(errmsg, "out of memory");
		goto fail;
	}
	while (len < (size_t)st.st_size + 4095) {
		n = read(fd, *text + len, (size_t)st.st_size + 4095 - len);
		if (n == -1 && errno == EINTR)
			continue;
		if (n <= 0)
			break;
		len += (size_t)n;
	}
	if (n == -1) {
		fail(errmsg, "could not read file \"%.300s\": %s",
		    path, strerror(errno));
		goto fail;
	}
	(*text)[len] = '\0';
	close(fd);
	return 0;
fail:
	free(*text);
	*text = NULL;
	close(fd);
	return -1;
}

mode_t
postgres_file_mode(const char *data_dir)
{
	struct stat st;

	return stat(data_dir, &st) == 0 && (st.st_mode & 0750) == 0750 ? 0640 :
	    0600;
}

static int
write_file(const char *path, const char *text, mode_t mode,
    const char *temporary, enum file_sync sync, char *errmsg)
{
	const struct file_writing how = { .bytes = text, .len = strlen(text),
	    .mode = mode, .inherit = true, .temporary = temporary,
	    .sync = sync };

	return file_write(path, &how, errmsg);
}

int
postgres_file_write(const char *path, const char *text, mode_t mode,
    const char *temporary, char *errmsg)
{
	return write_file(path, text, mode, temporary, FILE_SYNC_ALL, errmsg);
}

int
postgres_file_show(const char *path, const char *text, mode_t mode,
    char *errmsg)
{
	return write_file(path, text, mode, NULL, FILE_SYNC_NONE, errmsg);
}

int
postgres_file_share(const char *path, const char *text, mode_t mode,
    const char *temporary, char *errmsg)
{
	return write_file(path, text, mode, temporary, FILE_SYNC_NONE, errmsg);
}

int
postgres_file_remove(const char *path, char *errmsg)
{
	if (unlink(path) == -1 && errno != ENOENT)
		return fail(errmsg, "could not remove file "
		    "\"%.300s\": %s", path, strerror(errno));
	return file_sync_parent(path, errmsg);
}

int
postgres_file_copy(const char *from, const char *to, char *errmsg)
{
	char *block = malloc(65536);
	int in = open(from, O_RDONLY | O_CLOEXEC), result = -1;
	int out = open(to, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	ssize_t n = -1;

	if (block == NULL || in == -1 || out == -1)
		goto out;
	while ((n = read(in, block, 65536)) > 0)
		if (file_write_all(out, block, (size_t)n) != 0)
			goto out;
	if (n == 0 && fsync(out) == 0)
		result = 0;
out:
	if (result != 0)
		fail(errmsg, "could not copy file \"%.300s\": %s", from,
		    strerror(errno));
	if (in != -1)
		close(in);
	if (out != -1)
		close(out);
	free(block);
	return result;
}
