/*
 * archive_command.h - reading and writing an archive_command.  Pure.
 */
#ifndef FAILOVERD_ARCHIVE_COMMAND_H
#define FAILOVERD_ARCHIVE_COMMAND_H

#include <stdbool.h>
#include <stddef.h>

/* In the cluster's commands: each node puts RUN_DIR/backup there. */
#define REPOSITORY_VARIABLE	"FAILOVERD_BACKUP"
#define REPOSITORY_DIRECTORY	"backup"

/*
 * The program that a shell runs for that command, to look whether it is there.
 * False where the words alone do not tell, or where the shell does it itself.
 */
bool	archive_program(const char *command, char *program, size_t size);

/* PATH of "test ! -f PATH && ..."; false if it does not begin so. */
bool	archive_tested_path(const char *command, char *path, size_t size);

/* These are false when the result does not fit. */
/* With path for %p and name for %f. */
bool	archive_fill_in(const char *command, const char *path, const char *name,
	    char *filled, size_t size);
/* With REPOSITORY_VARIABLE set in front of it, if it has a use for that. */
bool	archive_with_run_dir(const char *command, const char *run_dir,
	    char *line, size_t size);
/* What PostgreSQL is to run, so that program asks at that socket first. */
bool	archive_behind_gate(const char *program, const char *socket_path,
	    const char *command, char *line, size_t size);

#endif
