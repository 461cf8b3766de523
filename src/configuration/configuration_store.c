/*
 * configuration_store.c - stores versions of the cluster-wide configuration on
 * this node.
 *
 * Each file is named after its version and digest, and gets that name only once
 * it is complete and durable.  A version that could still be committed is never
 * pruned.
 */
#include "configuration/configuration_store.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/texts.h"
#include "lib/allocate.h"
#include "lib/directory.h"
#include "lib/fail.h"
#include "lib/file.h"

static char *
path_of(const char *state_dir, const struct configuration_id *id,
    const char *ending, char path[PATH_BUFFER_SIZE])
{
	char hex[CONFIGURATION_HEX_SIZE];

	return path_format(path,
	    "%s/" CONFIGURATION_DIRECTORY "/%" PRIu64 "-%s.%s", state_dir,
	    id->version - id->taken_back,
	    text_hex(hex, id->digest, CONFIGURATION_DIGEST_LEN), ending);
}

static char *
read_text(const char *path, char *errmsg)
{
	struct stat st;
	char *text;

	if (stat(path, &st) != 0) {
		file_fail(errmsg, "open file", path);
		return NULL;
	}
	text = malloc((size_t)st.st_size + 1);
	if (text == NULL)
		fail(errmsg, "out of memory");
	else if (file_read_text(path, text, (size_t)st.st_size + 1, errmsg) >=
	    0)
		return text;
	free(text);
	return NULL;
}

static int
write_piece(const char *path, size_t offset, const char *piece, char *errmsg)
{
	const int fd = open(path,
	    O_WRONLY | O_CLOEXEC | O_NOFOLLOW |
		(offset == 0 ? O_CREAT | O_TRUNC : 0),
	    0600);
	int result = 0;

	if (fd < 0 || lseek(fd, (off_t)offset, SEEK_SET) < 0 ||
	    file_write_all(fd, piece, strlen(piece)) != 0)
		result = file_fail(errmsg, "write file", path);
	file_close(fd);
	return result;
}

int
configuration_store_piece(const char *state_dir,
    const struct configuration_id *id, size_t offset, size_t size,
    const char *piece, char *errmsg)
{
	char path[PATH_BUFFER_SIZE];
	SCOPED_FREE char *text = NULL;
	json_auto_t *document = NULL;

	if (size > CONFIGURATION_TEXT_MAX || offset > size ||
	    piece[0] == '\0' || strlen(piece) > size - offset)
		return fail(errmsg,
		    "received a chunk of the cluster's configuration with an "
		    "invalid offset or size");
	if (directory_make(PATH_JOIN(state_dir, CONFIGURATION_DIRECTORY), 0700,
		errmsg) != 0)
		return -1;
	if (write_piece(path_of(state_dir, id, "part", path), offset, piece,
		errmsg) != 0)
		return -1;
	if (offset + strlen(piece) < size)
		return 0;
	text = read_text(path, errmsg);
	(void)unlink(path);
	document = text != NULL ? configuration_load(text, id, errmsg) : NULL;
	if (document == NULL ||
	    file_write_text(path_of(state_dir, id, "json", path), text,
		errmsg) != 0)
		return -1;
	return 1;
}

char *
configuration_store_text(const char *state_dir,
    const struct configuration_id *id, char *errmsg)
{
	char path[PATH_BUFFER_SIZE];

	return read_text(path_of(state_dir, id, "json", path), errmsg);
}

json_t *
configuration_store_load(const char *state_dir,
    const struct configuration_id *id, char *errmsg)
{
	SCOPED_FREE char *text = configuration_store_text(state_dir, id,
	    errmsg);

	return text != NULL ? configuration_load(text, id, errmsg) : NULL;
}

void
configuration_store_discard(const char *state_dir,
    const struct configuration_id *id)
{
	char path[PATH_BUFFER_SIZE];

	(void)unlink(path_of(state_dir, id, "json", path));
}

void
configuration_store_prune(const char *state_dir,
    const struct configuration_id *agreed)
{
	char path[PATH_BUFFER_SIZE], *end;
	struct walk walk = directory_walk(PATH_JOIN(state_dir,
					      CONFIGURATION_DIRECTORY),
	    "*", NULL);
	const char *kept;

	kept = strrchr(path_of(state_dir, agreed, "json", path), '/') + 1;
	while (walk_next(&walk))
		if (strtoull(walk.name, &end, 10) <= agreed->version &&
		    *end == '-' && strcmp(walk.name, kept) != 0)
			(void)unlink(walk.path);
}

int
configuration_store_clear(const char *state_dir, char *errmsg)
{
	return entry_remove(PATH_JOIN(state_dir, CONFIGURATION_DIRECTORY),
	    errmsg);
}
