/*
 * bundle.c - a tar archive of texts out of which secrets were taken.
 *
 * Writes the ustar format of POSIX.1-1988, which every tar reads.  Must never
 * write a text as it was given: all of it goes through secrets_hide().
 */
#include "bundle.h"

#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "core/limits.h"
#include "lib/allocate.h"
#include "lib/fail.h"
#include "lib/file.h"

#define BLOCK		512

struct bundle {
	FILE *file;
	char path[4096];
	char directory[64];
	bool failed;
	const struct secrets *secrets;
};

struct header {				/* 512 bytes */
	char name[100], mode[8], uid[8], gid[8], size[12], mtime[12];
	char checksum[8], type, link[100], magic[6], version[2];
	char user[32], group[32], major[8], minor[8], prefix[155], pad[12];
};

struct bundle *
bundle_open(const char *path, const char *directory,
    const struct secrets *secrets, char *errmsg)
{
	struct bundle *bundle;
	FILE *file;
	int fd;

	if (strlen(path) >= sizeof(bundle->path)) {
		fail(errmsg, "file name is too long");
		return NULL;
	}
	fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (fd == -1 || (file = fdopen(fd, "w")) == NULL) {
		snprintf(errmsg, ERRMSG_MAX, "could not create file "
		    "\"%.300s\": %s", path, strerror(errno));
		file_close(fd);
		return NULL;
	}
	bundle = allocate(sizeof(*bundle));
	bundle->file = file;
	bundle->secrets = secrets;
	snprintf(bundle->path, sizeof(bundle->path), "%s", path);
	snprintf(bundle->directory, sizeof(bundle->directory), "%s",
	    directory);
	return bundle;
}

static void
write_header(struct bundle *bundle, const char *name, size_t len)
{
	const unsigned char *bytes;
	struct header h;
	unsigned sum = 0;
	size_t i;

	_Static_assert(sizeof(h) == BLOCK, "a tar header must be exactly one "
	    "block long");
	memset(&h, 0, sizeof(h));
	snprintf(h.name, sizeof(h.name), "%s/%s", bundle->directory, name);
	snprintf(h.mode, sizeof(h.mode), "%07o", 0600);
	snprintf(h.uid, sizeof(h.uid), "%07o", 0);
	snprintf(h.gid, sizeof(h.gid), "%07o", 0);
	snprintf(h.size, sizeof(h.size), "%011zo", len);
	snprintf(h.mtime, sizeof(h.mtime), "%011llo",
	    (unsigned long long)time(NULL));
	h.type = '0';
	memcpy(h.magic, "ustar", 6);
	memcpy(h.version, "00", 2);
	memset(h.checksum, ' ', sizeof(h.checksum));
	bytes = (const unsigned char *)&h;
	for (i = 0; i < sizeof(h); i++)
		sum += bytes[i];
	snprintf(h.checksum, sizeof(h.checksum), "%06o", sum);
	if (fwrite(&h, 1, sizeof(h), bundle->file) != sizeof(h))
		bundle->failed = true;
}

int
bundle_add(struct bundle *bundle, const char *name, const char *text,
    size_t len)
{
	static const char zeros[BLOCK];
	size_t out_len, pad;
	unsigned found;
	char *out = secrets_hide(bundle->secrets, text, len, &out_len,
	    &found);

	if (out == NULL) {
		bundle->failed = true;
		return -1;
	}
	pad = (BLOCK - out_len % BLOCK) % BLOCK;
	write_header(bundle, name, out_len);
	if (fwrite(out, 1, out_len, bundle->file) != out_len ||
	    fwrite(zeros, 1, pad, bundle->file) != pad)
		bundle->failed = true;
	free(out);
	return bundle->failed ? -1 : (int)found;
}

int
bundle_close(struct bundle *bundle, char *errmsg)
{
	static const char zeros[2 * BLOCK];
	bool failed = bundle->failed;

	if (fwrite(zeros, 1, sizeof(zeros), bundle->file) != sizeof(zeros) ||
	    fflush(bundle->file) != 0)
		failed = true;
	if (fclose(bundle->file) != 0)
		failed = true;
	if (failed) {
		snprintf(errmsg, ERRMSG_MAX, "could not write file "
		    "\"%.300s\"", bundle->path);
		unlink(bundle->path);
	}
	free(bundle);
	return failed ? -1 : 0;
}
