/*
 * archive_command.h - parses and builds archive_command strings.  Pure.
 */
#ifndef FAILOVERD_ARCHIVE_COMMAND_H
#define FAILOVERD_ARCHIVE_COMMAND_H

#include <stddef.h>

/*
 * Name of the shell variable that archive_command and restore_command use to
 * find the local node's RUN_DIR/backup directory.
 */
#define REPOSITORY_VARIABLE  "FAILOVERD_BACKUP"
#define REPOSITORY_DIRECTORY "backup"
/* This program in that directory fails if another cluster owns the stanza. */
#define OWNER_CHECK_LINK "check-owner"

/*
 * Finds the program that a shell would run for the command, so that the caller
 * can check that it exists.  Returns false if the text alone does not determine
 * the program, or if the first word is a shell builtin or keyword.
 */
bool archive_program(const char *command, char *program, size_t size);

/*
 * Extracts PATH from a command that begins with "test ! -f PATH && ".  Returns
 * false for any other command.
 */
bool archive_tested_path(const char *command, char *path, size_t size);

/*
 * Each of the following functions writes a command into the caller's buffer,
 * and returns false if the buffer is too small.
 */
/* Copies the command, replacing %p with path and %f with name. */
bool archive_fill_in(const char *command, const char *path, const char *name,
    char *filled, size_t size);
/*
 * Copies the command, preceded by an assignment to REPOSITORY_VARIABLE if the
 * command uses that variable.  A push to the repository is also preceded by
 * OWNER_CHECK_LINK.
 */
bool archive_with_run_dir(const char *command, const char *run_dir, char *line,
    size_t size);
/*
 * Builds the archive_command that PostgreSQL runs: a call of program, which
 * asks the agent at socket_path for permission and then runs command.
 */
bool archive_behind_gate(const char *program, const char *socket_path,
    const char *command, char *line, size_t size);

#endif
