/*
 * archive_program.h - declarations shared by the files of failoverd-archive.
 */
#ifndef FAILOVERD_ARCHIVE_PROGRAM_H
#define FAILOVERD_ARCHIVE_PROGRAM_H

#include <jansson.h>
#include <stddef.h>
#include <stdint.h>

#include "pgbackrest/pgbackrest_log.h"

/*
 * Set in the environment when the agent itself archives an overdue file.  No
 * lease is needed in that case.
 */
#define OVERDUE_VARIABLE "FAILOVERD_ARCHIVE_OVERDUE"
/*
 * Set in the environment of the command that gate_push() runs.  Holds the path
 * of the agent's socket.
 */
#define SOCKET_VARIABLE "FAILOVERD_ARCHIVE_SOCKET"

/* ---- agent_ask.c ---- */
/* Prints an error message to stderr and returns -1. */
__attribute__((format(printf, 1, 2))) int complain(const char *format, ...);
/*
 * Sends a request to the agent and returns the data of its answer, which the
 * caller must release.  Takes ownership of args.  Returns NULL if the agent
 * refused or did not answer; the reason is printed unless the previous request
 * failed too.
 */
json_t *agent_ask(const char *socket_path, const char *cmd, json_t *args);
/*
 * Sends a notification to the agent, ignoring the answer and any error.  Takes
 * ownership of args.
 */
void agent_tell(const char *socket_path, const char *cmd, json_t *args);
/* Returns 0 if this node is allowed to archive WAL now, or -1 if not. */
int agent_check_lease(const char *socket_path);

/* ---- directory.c ---- */
/*
 * Copies a WAL file into an archive directory, never replacing an existing
 * file.  Returns 0 on success, which includes finding an identical file already
 * there.
 */
int directory_push(const char *socket_path, const char *directory,
    const char *source_path, const char *name);
enum likeness {
	LIKENESS_UNKNOWN, /* one of the files cannot be read */
	/* the archived file is identical, and durable */
	LIKENESS_SAME,
	LIKENESS_CUT_SHORT, /* the archived file is a truncated copy */
	LIKENESS_OTHER
};
enum likeness directory_compare(const char *source_path, const char *path);

/* ---- push.c: both functions return an exit status ---- */
/*
 * Archives a file for PostgreSQL's archiver, which has already substituted %p
 * and %f in command.
 */
int gate_push(const char *socket_path, const char *path, const char *name,
    const char *command);
/* Archives an overdue file for the agent.  command still contains %p and %f. */
int gate_push_overdue(const char *data_dir, const char *path, const char *name,
    const char *command);

/* ---- pgbackrest.c ---- */

struct pgbackrest_messages {
	/* a significant warning, or "" */
	char warning[PGBACKREST_WARNING_MAX];
	/* pgBackRest reported success but dropped the file */
	bool dropped;
};

/*
 * Adjusts the command and the environment so that pgBackRest pushes only one
 * file, synchronously.
 */
void pgbackrest_prepare(char *command);
/*
 * Scans a command's captured stdout or stderr for pgBackRest warnings,
 * and records them in messages.
 */
void pgbackrest_read_log(const char *log, struct pgbackrest_messages *messages);

#endif
