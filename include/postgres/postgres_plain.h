/*
 * postgres_plain.h - converts a stopped server back to PostgreSQL without
 * failoverd.
 */
#ifndef FAILOVERD_POSTGRES_PLAIN_H
#define FAILOVERD_POSTGRES_PLAIN_H

#include "postgres/postgres.h"

struct postgres_plain {
	/* The caller sets this to server_ca_was_asked_for(). */
	bool keeps_certificate;
	/* one line per change to the user's files */
	char changes[4096];
	/* names of the user's remaining slots: "a, b" */
	char slots[ERRMSG_MAX / 2];
};

/*
 * Drops failoverd's roles and slots and restores the user's files, except for
 * settings that postgres_make_startable() has to add.  The user's data is not
 * touched.  Returns 0, or -1 with errmsg.  [worker]
 */
int postgres_make_plain(const struct postgres *pg, struct postgres_plain *plain,
    char *errmsg);

#endif
