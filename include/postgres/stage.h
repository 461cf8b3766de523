/*
 * stage.h - stages changes to a data directory and applies them crash-safely.
 *
 * The staging area, STAGE_NAME in the data directory, holds a tree with all new
 * data and a journal that says how to apply it.  The data directory is
 * unchanged until the journal is complete.  From then on the changes can be
 * applied without any other host, however often this is interrupted, even by a
 * power failure.  All functions block, and return -1 with errmsg on failure.
 */
#ifndef FAILOVERD_STAGE_H
#define FAILOVERD_STAGE_H

#include <stdint.h>
#include <stdio.h>

#include "core/limits.h"
#include "lib/conf.h"
#include "lib/path.h"

#define STAGE_NAME "pg_failoverd_stage"
/* subdirectory laid out like the data directory */
#define STAGE_TREE "tree"
/*
 * This text in a rewind's marker file shows that the rewind is staged.  Rewinds
 * by older versions wrote directly to the data directory.
 */
#define STAGE_MARK "what is to change is fetched into a stage"

/* Computes the path of a data file in the staged tree. */
void stage_path(const char *data_dir, const char *relative,
    char path[PATH_BUFFER_SIZE]);

struct stage_journal {
	FILE *out;
	char data_dir[CONF_PATH_MAX];
	/* The pending byte range; adjacent ranges are merged into one line. */
	char path[CONF_PATH_MAX];
	uint64_t at, len;
};

/* Creates an empty staging area, replacing any incomplete one. */
int stage_begin(struct stage_journal *journal, const char *data_dir,
    char *errmsg);
/*
 * These functions add steps to the journal, in any order.  Paths are relative
 * to the data directory.  A path that is removed must not be created again.
 */
void stage_remove(struct stage_journal *journal, const char *path);
void stage_directory(struct stage_journal *journal, const char *path);
void stage_file(struct stage_journal *journal, const char *path);
/*
 * These two functions overwrite a byte range of an existing file and set the
 * file's final length.
 */
void stage_range(struct stage_journal *journal, const char *path, uint64_t at,
    uint64_t len);
void stage_length(struct stage_journal *journal, const char *path,
    uint64_t len);
/*
 * Flushes the tree and completes the journal.  From now on the staged changes
 * must be applied.
 */
int stage_end(struct stage_journal *journal, char *errmsg);
/* Closes a journal that is abandoned. */
void stage_close(struct stage_journal *journal);

/* Returns 1 if a complete journal exists, 0 if not, or -1. */
int stage_is_complete(const char *data_dir, char *errmsg);
/*
 * Applies the staged changes and removes the staging area.  go_on, if not NULL,
 * is called before every step.  If it returns false, this function fails and
 * leaves the remaining steps for the next call.
 */
int stage_put_in_place(const char *data_dir, bool (*go_on)(void *arg),
    void *arg, char *errmsg);
/* Removes an incomplete staging area.  Succeeds if there is none. */
int stage_forget(const char *data_dir, char *errmsg);

#endif
