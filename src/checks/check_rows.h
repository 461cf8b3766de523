/*
 * check_rows.h - queries PostgreSQL for the facts that the checks need.
 *
 * Used by check.c.  Each result row has three columns: kind, name and value.
 * The facts that change only through a file edit or an ALTER command take ten
 * times as long to query as the rest, so periodic checks cache them for a
 * while.
 */
#ifndef FAILOVERD_CHECK_ROWS_H
#define FAILOVERD_CHECK_ROWS_H

#include "checks/check.h"

/*
 * Query for all facts.  Its two parameters are the paths of owned.conf and
 * kept.conf.
 */
extern const char check_rows_all[];
/* Query for the frequently changing facts only.  It has no parameters. */
extern const char check_rows_often[];

void check_rows_take(struct check_facts *facts, const char *kind,
    const char *name, const char *value);

#endif
