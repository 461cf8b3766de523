/*
 * upgrade_files.h - the list of a new cluster's files, which the primary writes
 * and the standbys read.
 *
 * Each line is "KIND SIZE PATH", with a path relative to the data directory.  A
 * directory comes before its entries.
 */
#ifndef FAILOVERD_UPGRADE_FILES_H
#define FAILOVERD_UPGRADE_FILES_H

#include <stddef.h>
#include <stdint.h>

#include "upgrade/upgrade_marker.h"

enum upgrade_file_kind {
	UPGRADE_FILE_DIRECTORY = 'd',
	UPGRADE_FILE_TABLESPACE = 't', /* a symbolic link in pg_tblspc */
	/* the first file of a relation that pg_upgrade has linked */
	UPGRADE_FILE_LINKED = 'l',
	UPGRADE_FILE_NEW = 'f'
};

struct upgrade_file {
	enum upgrade_file_kind kind;
	uint64_t size;
	char path[256];
};

/*
 * Parses the line at *text, and advances *text.  Returns 1, 0 at the end of the
 * text, or -1 if the line is invalid or its path could lead out of the database.
 */
int upgrade_files_next(const char **text, struct upgrade_file *file);

/* Stores the path that a file or directory of the new cluster had in the old. */
void upgrade_files_old_path(const struct upgrade_marker *marker,
    const char *path, char *old_path, size_t size);

#endif
