/*
 * fingerprint.h - notices that files have changed, without reading them.
 */
#ifndef FAILOVERD_FINGERPRINT_H
#define FAILOVERD_FINGERPRINT_H

#include <stdint.h>
#include <sys/stat.h>

#include "core/limits.h"
#include "core/monotime.h"

/* Hashes a name, and what changes with a file's contents, mode or owner. */
uint64_t fingerprint_of(const char *path, const struct stat *st);
/* The same for the file that path leads to, which need not exist.  [worker] */
uint64_t fingerprint_file(const char *path);

/* The result of an expensive test of some files.  It is all zero at first. */
struct fingerprint_result {
	uint64_t fingerprint;
	monotime_t tested;
	char error[ERRMSG_MAX]; /* "" if the files have passed */
};

/*
 * Returns true if the test has to be repeated, and then clears the error.  No
 * fingerprint covers every cause, so a result also expires.
 */
bool fingerprint_is_due(struct fingerprint_result *last, uint64_t fingerprint);

#endif
