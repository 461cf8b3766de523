/*
 * postgres_plain.h - a stopped server of ours becomes a plain one.
 */
#ifndef FAILOVERD_POSTGRES_PLAIN_H
#define FAILOVERD_POSTGRES_PLAIN_H

#include "postgres/postgres.h"

struct postgres_plain {
	char changes[4096];		/* in the user's files, a line each */
	char slots[ERRMSG_MAX / 2];	/* of others, which stay: "a, b" */
};

/*
 * Our roles and slots go, and the user's files are as they were, except for
 * what postgres_make_startable() has to add.  Its data are not touched.  0, or
 * -1 with errmsg.  [worker]
 */
int	postgres_make_plain(const struct postgres *pg, struct postgres_plain *plain,
	    char *errmsg);

#endif
