/*
 * pgbackrest_replaced.h - lists the pgBackRest options that failoverd does not
 * adopt, and explains what happens instead.
 */
#ifndef FAILOVERD_PGBACKREST_REPLACED_H
#define FAILOVERD_PGBACKREST_REPLACED_H

#include "pgbackrest/pgbackrest_conf.h"

/*
 * If failoverd deliberately does not adopt this option, returns a text that
 * explains the consequence.  Otherwise returns NULL.
 */
const char *pgbackrest_replaced(const struct pgbackrest_option *option);

#endif
