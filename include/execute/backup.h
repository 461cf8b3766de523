/*
 * backup.h - clone_command: a program of the user fills a data directory.
 *
 * It is run without a shell, gets what it has to know as one JSON object on
 * standard input, and an empty directory that is its own.  When it has ended
 * with 0 there is a data directory as a base backup leaves it; what it wrote
 * about recovery counts for nothing.
 */
#ifndef FAILOVERD_BACKUP_H
#define FAILOVERD_BACKUP_H

#include <stdint.h>

#include "core/argv_split.h"
#include "postgres/postgres.h"

struct backup_order {
	const char *purpose;		/* "clone" or "found" */
	const char *cluster, *node;
	const char *data_dir;
	uint64_t system_identifier;	/* 0 = whichever it is */
	unsigned major;			/* of PostgreSQL */
	const char *host, *port;	/* of the primary; NULL = there is none */
	const struct postgres_copy *copy;	/* places; may be NULL */
};

struct backup_child {
	struct words words;
	struct arguments env;
	char *request;			/* to be freed */
};

/* -1: the command cannot be one, or there is no memory.  [worker or loop] */
int	backup_child(const char *command, const struct backup_order *order,
	    struct backup_child *child, char *errmsg);

#endif
