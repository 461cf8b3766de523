/*
 * pgbackrest_replaced.h - the options of pgBackRest that failoverd does not
 * pass on, and what happens instead.
 */
#ifndef FAILOVERD_PGBACKREST_REPLACED_H
#define FAILOVERD_PGBACKREST_REPLACED_H

#include "backup/pgbackrest_conf.h"

/* The consequence of leaving the option out; NULL if it is not such an option. */
const char *pgbackrest_replaced(const struct pgbackrest_option *option);

#endif
