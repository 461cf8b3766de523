/*
 * stage.h - a data directory is replaced by what stands ready beside it.
 *
 * In STAGE_NAME of the data directory lies a tree that has all that is to
 * change in it, and a journal that says what to do with that.  The data
 * directory is what it was until the journal is whole; from then on nothing but
 * this host is needed to come to its end, however often that is broken off, by
 * a power cut as well.  Everything here blocks; -1 with errmsg.
 */
#ifndef FAILOVERD_STAGE_H
#define FAILOVERD_STAGE_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#include "core/limits.h"
#include "lib/conf.h"

#define STAGE_NAME	"pg_failoverd_stage"
#define STAGE_TREE	"tree"		/* in it, like the data directory */
/* In the marker of a rewind; what older programs began wrote to the data
 * directory itself. */
#define STAGE_MARK	"what is to change is fetched into a stage"

/* path[CONF_PATH_MAX * 2]: of a file of the data directory, in the tree. */
void	stage_path(const char *data_dir, const char *relative, char *path);

struct stage_journal {
	FILE *out;
	char data_dir[CONF_PATH_MAX];
	/* a range that goes on is one line */
	char path[CONF_PATH_MAX];
	uint64_t at, len;
};

/* Makes an empty tree, in the place of any that was not whole. */
int	stage_begin(struct stage_journal *journal, const char *data_dir,
	    char *errmsg);
/*
 * What is to be done, in any order, by paths of the data directory.  Nothing
 * that is removed may be made again.
 */
void	stage_remove(struct stage_journal *journal, const char *path);
void	stage_directory(struct stage_journal *journal, const char *path);
void	stage_link(struct stage_journal *journal, const char *path);
void	stage_file(struct stage_journal *journal, const char *path);
/* Only that of a file that is there, and how long it is after that. */
void	stage_range(struct stage_journal *journal, const char *path,
	    uint64_t at, uint64_t len);
void	stage_length(struct stage_journal *journal, const char *path,
	    uint64_t len);
/* Has all of it on the disk: from now on it is to be put in place. */
int	stage_end(struct stage_journal *journal, char *errmsg);
/* Closes a journal that is given up. */
void	stage_close(struct stage_journal *journal);

/* Is there one that is whole?  1, 0, or -1. */
int	stage_is_whole(const char *data_dir, char *errmsg);
/*
 * Puts it in place and removes it.  go_on, which may be NULL, is asked before
 * every step: when it says no the rest is left for the next time, and that is
 * an error.
 */
int	stage_put_in_place(const char *data_dir, bool (*go_on)(void *arg),
	    void *arg, char *errmsg);
/* Removes one that is not whole; none is success. */
int	stage_forget(const char *data_dir, char *errmsg);

#endif
