/*
 * first_variables.h - reads the variables of the official PostgreSQL image.
 */
#ifndef FAILOVERD_FIRST_VARIABLES_H
#define FAILOVERD_FIRST_VARIABLES_H

#include "lib/secret.h"
#include "postgres/postgres.h"

#define VOLUME "/var/lib/postgresql"

struct first_variables {
	char user[64], database[64];
	char password[SECRET_TEXT_MAX]; /* "" if nothing is to be created */
	struct arguments initdb;
};

/* Fills in the defaults too.  Returns 0, or -1 with errmsg. */
int first_variables_read(struct first_variables *first,
    const struct postgres *pg, char *errmsg);

#endif
