/*
 * option_check.h - whether the installed pgBackRest accepts the options of a
 * repository.
 */
#ifndef FAILOVER_BACKUP_OPTION_CHECK_H
#define FAILOVER_BACKUP_OPTION_CHECK_H

#include "engine.h"

/* Contacts neither the repository nor PostgreSQL.  -1 with errmsg and hint. */
int	option_check(struct engine *engine);

#endif
