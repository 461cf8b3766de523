/*
 * first_data.h - gives a new cluster what the official PostgreSQL image would: a
 * role and a database from the POSTGRES_* variables, and the first scripts.
 *
 * Without those variables and FIRST_SCRIPTS, the result is that of a plain initdb.
 * A function that fails returns -1 with errmsg.  [worker]
 */
#ifndef FAILOVERD_FIRST_DATA_H
#define FAILOVERD_FIRST_DATA_H

#include "postgres/postgres.h"

#define FIRST_SCRIPTS "/docker-entrypoint-initdb.d"
/* Only the server of the scripts uses this file, which is in run_dir. */
#define FIRST_HBA_FILE "first.hba"

/*
 * Fails in a new container whose volume is not writable.  Also fails if one of the
 * official image's places is in use, because the user expects the data there,
 * and if a single server cannot follow its variables.
 */
int first_data_check_volume(const struct conf *conf, char *errmsg);
/* Checks the variables, and changes nothing. */
int first_data_check(const struct postgres *pg, char *errmsg);
/* Runs initdb with POSTGRES_INITDB_ARGS. */
int first_data_initdb(const struct postgres *pg, char *errmsg);
/*
 * Creates the role and the database, runs the scripts, and adds a rule for remote
 * clients to pg_hba.conf.  PostgreSQL is stopped before and afterwards, and no
 * client can reach it in between.  After a failure, the data must not be used.
 */
int first_data_fill(const struct postgres *pg, char *errmsg);

#endif
