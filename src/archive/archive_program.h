/*
 * archive_program.h - what the files of failoverd-archive share.
 */
#ifndef FAILOVERD_ARCHIVE_PROGRAM_H
#define FAILOVERD_ARCHIVE_PROGRAM_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "backup/pgbackrest_log.h"

/* In the environment of a command that the agent runs: no lease is needed. */
#define OVERDUE_VARIABLE	"FAILOVERD_ARCHIVE_OVERDUE"
/* ... and of one that the gate runs. */
#define SOCKET_VARIABLE		"FAILOVERD_ARCHIVE_SOCKET"

/* ---- agent_ask.c ---- */
/* Prints one line; -1. */
__attribute__((format(printf, 1, 2)))
int	complain(const char *format, ...);
/*
 * The data of the agent's answer, for the caller to release; takes args.  NULL:
 * it has said no, or nothing, and that is printed unless it was the last time.
 */
json_t	*agent_ask(const char *socket_path, const char *cmd, json_t *args);
/* The same for news, and in silence. */
void	agent_tell(const char *socket_path, const char *cmd, json_t *args);
/* 0: this node may archive now. */
int	agent_check_lease(const char *socket_path);

/* ---- directory.c ---- */
/* Never replaces a file; 0 also if the same one is there. */
int	directory_push(const char *socket_path, const char *directory,
	    const char *source_path, const char *name);
enum likeness {
	LIKENESS_UNKNOWN,	/* one of them cannot be read */
	LIKENESS_SAME,		/* and it is on its disk */
	LIKENESS_CUT_SHORT,	/* it is the beginning of the source */
	LIKENESS_OTHER
};
enum likeness directory_compare(const char *source_path, const char *path);

/* ---- push.c: both return an exit status ---- */
/* For PostgreSQL's archiver, which has put path and name into command. */
int	gate_push(const char *socket_path, const char *path, const char *name,
	    const char *command);
/* For the agent; command has %p and %f still. */
int	gate_push_overdue(const char *data_dir, const char *path,
	    const char *name, const char *command);

/* ---- pgbackrest.c ---- */

struct pgbackrest_messages {
	char warning[PGBACKREST_WARNING_MAX];	/* "" = none that matters */
	bool dropped;		/* it has reported success and pushed nothing */
	bool has_error;		/* in the log that was read last */
};

/* Changes the command and our environment so that one file is pushed. */
void	pgbackrest_prepare(char *command);
/* Adds what the file, a command's stdout or stderr, says. */
void	pgbackrest_read_log(int fd, struct pgbackrest_messages *messages);

#endif
